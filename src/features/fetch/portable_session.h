// SPDX-License-Identifier: Apache-2.0
// PortableSession: takes a consumer's fetch session along when its connection moves to another shard.
#pragma once

#include <memory>
#include <optional>

#include "features/fetch/fetch.h"
#include "server/request.h"

namespace ottla::server {

class PortableSession final : public PortableState {
public:
    /// The client of `connection` uses the session `id` of `fetch`; 0: none.
    static void note(Session& connection, broker::Fetch& fetch, int32_t id) {
        if (id == 0) return connection.fetch_session.reset();
        if (!connection.fetch_session)
            connection.fetch_session = std::make_unique<PortableSession>(fetch);
        static_cast<PortableSession&>(*connection.fetch_session).id_ = id;
    }

    explicit PortableSession(broker::Fetch& fetch) : fetch_(&fetch) {}
    void leave() override { moved_ = fetch_->sessions().take(id_); }
    void arrive(ShardIndex here) override {
        fetch_ = &fetch_->instance_on(here);
        if (moved_) fetch_->sessions().adopt(id_, *std::move(moved_), fetch_->runtime().now());
        moved_.reset();
    }

private:
    broker::Fetch* fetch_;
    int32_t id_ = 0;
    std::optional<broker::FetchSessions::Moved> moved_;
};

}  // namespace ottla::server
