// SPDX-License-Identifier: Apache-2.0
// Setup: one run of `create` or `alter`. It tries the definition on the source, stores it, and creates
// or adopts the topics.
//
// Invariant: nothing is changed before the address, the login and the permissions have worked.
#pragma once

#include <vector>

#include "features/mirroring/commands/source_check.h"

namespace ottla::mirroring {

class Setup {
public:
    Setup(Destination& destination,
          broker::SchemaRegistry& registry,
          const client::MirrorCommand& command,
          Definition wanted,
          Report& report);

    /// `background` only tells when the broker stops.
    Task<Status> run(Background& background);

private:
    Task<Status> check_in_time();
    Task<Status> end_at_deadline(Background& background);
    Task<Status> check_source();
    Task<Status> choose_adopted();
    /// Whether `alter` makes a retention follow the source that has stayed local so far.
    [[nodiscard]] bool follows_more() const;
    void choose_following();
    Task<Status> read_settings(std::span<NewTopic> topics);
    /// Before anything is changed.
    Task<Assessment> assess_plan();
    Task<Status> apply(Background& background, Assessment& plan);
    Task<Status> change_acls(Operation operation, std::vector<Uuid> ids);
    Task<Status> adopt_acls(const MirrorView& view);
    Task<Status> store();
    void add_unconfirmed_adoptions();
    Task<Status> adopt(Background& background);
    /// Fails unless the source's log continues each adopted one.
    Task<Status> wait_for_comparison(Background& background, Instant began);
    void report_topics(bool is_done);

    Destination& destination_;
    const client::MirrorCommand& command_;
    const Instant deadline_;
    Definition mirror_;
    Report& report_;
    SourceCheck check_;
    std::vector<NewTopic> fresh_;
    std::vector<NewTopic> adopted_;
    /// The mirror's topics, if it `follows_more`.
    std::vector<NewTopic> following_;
    /// The settings that each of those two is going to copy, by its name.
    std::map<std::string, ConfigValues> copied_settings_;
    Event checked_;
};

}  // namespace ottla::mirroring
