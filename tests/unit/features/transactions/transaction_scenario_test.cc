// SPDX-License-Identifier: Apache-2.0
// Runs the stories of tests/unit/scenarios/transaction: each paragraph is a command, a line of dashes and what
// happened. The transactional id is `shop` unless id= says another; producers are written 100/0, id and
// epoch; v=2 is transaction version 2. Commands:
//
//   init NAME [id= timeout= resume=yes from=100/0]   resume: from what NAME has; from: from that
//   add NAME orders-0 ... [v= connection=]           verify NAME orders-0 ...
//   end NAME commit|abort [v= connection= as=100/0]  connection: a larger number is a younger one
//   became NAME 100/32765    many transactions later
//   markers-written          all that were ordered so far are in their partitions
//   describe ID ...          list [state= producer= older=]
//   after MILLISECONDS       time passes, and what is due happens
//   hold / committed / failed    what is written from now on waits for that
//   reject-next-write        it does not reach the log
//   restart                  another coordinator loads the log
//   set [version= patience= expiration=]
//
// A story that ends otherwise is written down as it went (group_scenario_test.cc).
//
// It covers features/transactions/state/transaction, features/transactions/state/transaction_rules,
// covers features/transactions/state/transactions, features/transactions/state/transactions_admin.
#include <gtest/gtest.h>

#include "tests/unit/coordinator/stories.h"
#include "tests/unit/features/transactions/transaction_story.h"

namespace ottla::coordinator {
namespace {

class TransactionScenario : public testing::TestWithParam<std::string> {};

TEST_P(TransactionScenario, TellsTheSameStory) {
    TransactionStory story;
    test::run_story(OTTLA_TRANSACTION_SCENARIOS, GetParam(),
                    [&story](const std::string& line) { return story.run(StoryCommand(line)); });
}

INSTANTIATE_TEST_SUITE_P(Stories,
                         TransactionScenario,
                         testing::ValuesIn(test::stories_in(OTTLA_TRANSACTION_SCENARIOS)),
                         test::story_name);

}  // namespace
}  // namespace ottla::coordinator
