// SPDX-License-Identifier: Apache-2.0
// Uploader: writes a broker's packs while its shards read the next ones (docs/adr/0342). It keeps as many bytes in
// flight as the link carries in about two seconds. So a fast link is full, and on a slow one a new record waits
// little behind old ones. The first shard has it.
//
// Invariant: every pack that was added is stored once `flush` has succeeded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "base/background.h"
#include "remote/backup/packs.h"

namespace ottla::backup {

class Uploader {
public:
    struct Limits {
        /// It begins with these bytes in flight.
        size_t min_bytes = 0;
        size_t max_bytes = 0;
        size_t max_uploads = 0;
    };

    Uploader(remote::BackupStore& store, Background& background, Limits limits)
        : store_(store), background_(background), limits_(limits), window_(limits.min_bytes) {}

    /// Returns when another pack could start. After an error, the next call writes what is left.
    Task<Status> add(std::vector<remote::Pack> packs);
    Task<Status> flush();
    /// Of a small object, after a flush. Its duration is taken for the store's latency.
    Task<Status> write(std::string key, Buffer bytes);

    /// How many bytes may be in flight.
    [[nodiscard]] size_t window() const;
    /// Returns when an upload ends, or at once without any.
    Task<> wait_for_one();

private:
    [[nodiscard]] bool has_capacity() const;
    Task<Status> run_until(bool is_flush);
    Task<> upload(remote::Pack pack, size_t size);
    void adapt(size_t size, uint64_t delivered, Duration took);

    remote::BackupStore& store_;
    Background& background_;
    const Limits limits_;
    std::deque<remote::Pack> waiting_;
    size_t uploads_ = 0;
    size_t bytes_in_flight_ = 0;
    size_t window_;
    uint64_t delivered_bytes_ = 0;
    Duration latency_{};
    Instant last_ended_;
    Status first_error_;
    Event ended_{store_.runtime()};
};

}  // namespace ottla::backup
