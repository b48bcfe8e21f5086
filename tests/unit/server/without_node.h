// SPDX-License-Identifier: Apache-2.0
// The features of a shard, for tests that have no node around it.
#pragma once

#include "contracts/node_view.h"
#include "node/features.h"

namespace ottla::node {

class AbsentNode final : public broker::NodeView {
public:
    [[nodiscard]] health::Phase phase() const override { return health::Phase::starting; }
    [[nodiscard]] Task<health::NodeState> state() const override { co_return health::NodeState(); }
    [[nodiscard]] Task<bool> had_clean_shutdown() const override { co_return true; }
    [[nodiscard]] broker::Protections protections() const override { return {}; }
    [[nodiscard]] Task<broker::TrashListing> trash(Uuid /*held*/) const override {
        co_return broker::TrashListing();
    }
    [[nodiscard]] TlsProfilePtr mirror_profile(std::string_view /*mirror*/) const override {
        return nullptr;
    }
    [[nodiscard]] broker::MirrorKeys mirror_keys(std::string_view /*mirror*/) const override {
        return {};
    }
};

inline Features add_features_without_node(broker::Shard& shard) {
    static constexpr AbsentNode kNode;
    return add_features(shard, kNode);
}

}  // namespace ottla::node
