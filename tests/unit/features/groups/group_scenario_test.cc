// SPDX-License-Identifier: Apache-2.0
// Runs the stories of tests/unit/scenarios/group: each paragraph is a command, a line of dashes and what
// happened. Commands (options are name=value; the group is `shop`):
//
//   join NAME [id= instance= protocols= topics= session= rebalance= v= reason=]   `id=-`: a new one
//   sync NAME [assign=a:x,b:y generation=]       heartbeat NAME       leave NAME... | instance=I
//   commit NAME|nobody orders-0=17 [metadata= retention= v=]          fetch [orders-0] [stable=yes]
//   commit-in-transaction PRODUCER orders-0=17 [as= generation= v=]   marker PRODUCER commit|abort
//   delete-offsets orders-0   delete GROUP   describe GROUP   list [states= types=]   topics-gone T
//   topic NAME [partitions=3 incarnation=]   0: it is gone   configure GROUP consumer.session.timeout.ms=...
//   beat NAME [topics= matching= epoch= instance= id= keeps=yes assignor= rebalance= v=]   a heartbeat of the
//                               consumer protocol; `keeps`: it goes on reading what it should give up
//   quit NAME   pause NAME      it leaves, for good or for a while        describe-consumer GROUP
//   after MILLISECONDS          time passes, and what is due happens
//   hold / committed / failed CODE               what is written from now on waits for that
//   refuse CODE... [behind=N]   the log refuses an append with each code, after it has taken N more
//   restart                     another coordinator loads the log; set initial-delay= ... does it, too
//
// A story that ends otherwise is written down as it went, in the folder for temporary files: read the
// difference, and copy it if it is what should happen.
//
// It covers features/groups/consumer/consumer_change, features/groups/consumer/consumer_group,
// covers features/groups/consumer/consumer_groups, features/groups/consumer/consumer_groups_rules,
// covers features/groups/consumer/reconciliation, features/groups/groups_admin,
// covers features/groups/classic/classic_groups_join, features/groups/offsets/groups_offsets,
// covers features/groups/classic/classic_groups_members and
// covers features/groups/classic/classic_groups_rebalance.
#include <gtest/gtest.h>

#include "tests/unit/coordinator/stories.h"
#include "tests/unit/features/groups/group_story.h"

namespace ottla::coordinator {
namespace {

class GroupScenario : public testing::TestWithParam<std::string> {};

TEST_P(GroupScenario, TellsTheSameStory) {
    GroupStory story;
    test::run_story(OTTLA_SCENARIOS, GetParam(),
                    [&story](const std::string& line) { return story.run(StoryCommand(line)); });
}

INSTANTIATE_TEST_SUITE_P(Stories,
                         GroupScenario,
                         testing::ValuesIn(test::stories_in(OTTLA_SCENARIOS)),
                         test::story_name);

}  // namespace
}  // namespace ottla::coordinator
