// SPDX-License-Identifier: Apache-2.0
// The simulated remote store, with every fault that the contract in ottla/object_store.h allows.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/background.h"
#include "ottla/object_store.h"
#include "tests/sim/world.h"

namespace ottla::sim {

/// Shared by all nodes.
struct SimBucket {
    struct Object {
        Buffer bytes;
        WallTime modified;
    };
    /// Per million requests.
    struct Faults {
        uint32_t slow = 0;
        uint32_t refused = 0;
        /// The request times out. It takes effect never, at once, or long afterwards.
        uint32_t lost = 0;
        /// A download has a flipped bit or is cut.
        uint32_t garbled = 0;
    };

    /// How the store treats one host.
    struct Service {
        Duration upload_delay{};
        bool is_denied = false;
    };

    explicit SimBucket(World& owner) : world(owner), random(owner.random_for("bucket")) {}

    World& world;
    Random random;
    std::map<std::string, Object> objects;
    Faults faults;
    Duration latency = std::chrono::milliseconds(20);
    /// A removal takes this much longer for each key, as in a store without batch deletion.
    Duration removal_time_per_key{};
    /// Of one link that all transfers share; 0: no limit.
    uint64_t bytes_per_second = 0;
    Duration link_free_at{};
    /// Of each transfer; 0: no limit.
    uint64_t connection_bytes_per_second = 0;
    size_t keys_per_page = 100;
    std::map<std::string, Service> services;
    /// By host: until when all its requests are lost.
    std::map<std::string, Duration> unreachable_until;
    uint64_t gets = 0;
    uint64_t puts = 0;
    uint64_t lists = 0;
    uint64_t transferred_bytes = 0;
    uint64_t uploaded_pack_bytes = 0;
};

class SimObjectStore final : public ObjectStore {
public:
    SimObjectStore(SimBucket& bucket, Runtime& runtime, std::string host)
        : bucket_(bucket), runtime_(runtime), host_(std::move(host)), waits_(runtime) {}

    Task<Status> put(std::string key, ObjectBody& body, Instant deadline) override;
    Task<Result<Buffer>> get(std::string key, ObjectRange range, Instant deadline) override;
    Task<Result<ObjectPage>> list(std::string folder, std::string page, Instant deadline) override;
    Task<Status> remove(std::vector<std::string> keys, Instant deadline) override;
    void close() override { waits_.stop(); }

private:
    /// Returns the deadline as the progress has moved it.
    Task<Result<Instant>> transfer(uint64_t bytes, Instant deadline);
    /// `effect` may outlive this process.
    Task<Status> request(Instant deadline, World::Action effect);

    SimBucket& bucket_;
    Runtime& runtime_;
    const std::string host_;
    Background waits_;
};

}  // namespace ottla::sim
