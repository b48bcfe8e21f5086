// SPDX-License-Identifier: Apache-2.0
// The feature that copies another cluster into this one, with equal offsets (docs/adr/0210).
//
//   copy/      on every shard: the records of the partitions that it leads
//   sync/      on one broker: topics, settings, group offsets, ACLs and schemas; promotions
//   findings/  what differs between the copy and its source
//   commands/  the verbs of `ottla mirror`
//
// Without a mirror it runs nothing, and costs one lookup for each metadata image.
#pragma once

#include <memory>

#include "contracts/mirror_report.h"
#include "contracts/mirrored_offsets.h"
#include "contracts/node_view.h"
#include "contracts/schema_registry.h"
#include "server/frontend.h"
#include "shard/feature.h"
#include "web/forwarded_calls.h"

namespace ottla::mirroring {

struct MirroringFeature {
    std::unique_ptr<broker::Feature> feature;
    const broker::MirrorReporter& reporter;
};

MirroringFeature make_mirroring(server::Frontend& frontend,
                                broker::MirroredOffsets& offsets,
                                broker::SchemaRegistry& registry,
                                web::ForwardedCalls& forwarded,
                                const broker::NodeView& node);

}  // namespace ottla::mirroring
