// SPDX-License-Identifier: Apache-2.0
// The transition that makes mirrored topics writable, which `promote` and `failover` share. They
// differ in what they wait for before it.
#pragma once

#include <vector>

#include "client/mirrors.h"
#include "contracts/schema_registry.h"
#include "features/mirroring/destination.h"
#include "features/mirroring/findings/findings.h"

namespace ottla::mirroring {

/// The topics that a command names, also the promoted ones. An error if one is not the mirror's.
Result<Topics> named_topics(const MetadataImage& image, const client::MirrorCommand& command);

struct Assessment {
    MirrorView view;
    Findings findings;
};
/// Runs on a worker. It sets the times of `seen`.
Task<Assessment> assess(Destination& destination,
                        Definition mirror,
                        Observation seen,
                        std::vector<PlannedTopic> planned = {});
/// For Observation::named.
std::optional<std::set<std::string>> names_in(const client::MirrorCommand& command);

/// Whether a promotion of those topics would change nothing.
bool is_promoted(const MetadataImage& image, const client::MirrorCommand& command);

/// `before` has the ends to remember. It returns when the leaders that respond take records, with their new status.
Task<Result<Survey>> switch_over(Destination& destination,
                                 const Definition& mirror,
                                 const client::MirrorCommand& command,
                                 const Topics& topics,
                                 const Survey& before);

/// Makes the registry writable after a failover, if that is still to do.
Task<Status> skip_schema_ids(Destination& destination,
                             const Definition& mirror,
                             broker::SchemaRegistry& registry);

}  // namespace ottla::mirroring
