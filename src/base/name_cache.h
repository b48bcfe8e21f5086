// SPDX-License-Identifier: Apache-2.0
// NameCache: the addresses of host names, and when each name has to be looked up again (docs/adr/0103).
//
// Addresses are replaced only by a successful lookup. While the name servers are slow or fail, the last known ones are
// served however old they are.
//
// Invariants: at most one lookup of a name is in progress; at most kMaxNames names are kept, and the least recently
// used one is evicted first.
// pure
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla {

/// Literal addresses, in the order in which they are tried.
using Addresses = std::vector<std::string>;

class NameCache {
public:
    static constexpr size_t kMaxNames = 4096;
    /// How long the result of a lookup is used without another one. getaddrinfo does not report a record's TTL.
    static constexpr Duration kTimeToLive = std::chrono::seconds(5);
    /// The least time between two lookups of a name that has addresses, and of one that has none.
    static constexpr Duration kRefreshInterval = std::chrono::milliseconds(500);
    static constexpr Duration kRetryInterval = std::chrono::milliseconds(200);

    struct Entry {
        Addresses addresses;
        /// Of the last lookup, if it failed.
        std::optional<Error> error;
        /// Set while a lookup is in progress.
        std::optional<Instant> lookup_started;
        Instant next_lookup;
        Instant expires;
        Instant used;
        /// No address accepted a connection since the last successful lookup: the host may have moved.
        bool is_suspect = false;

        [[nodiscard]] bool has_expired(Instant now) const { return now >= expires; }
        [[nodiscard]] bool is_fresh(Instant now) const { return !is_suspect && !has_expired(now); }
    };

    /// An empty entry for an unknown name. The reference is valid until the next call with another name.
    const Entry& get(const std::string& name, Instant now) { return entry(name, now); }
    /// True if the caller has to start a lookup, and later report its result to `resolved`. With `force`, also for an
    /// entry that is fresh.
    bool begin_lookup(const std::string& name, Instant now, bool force = false);
    /// The lookup may have been started by another shard.
    void resolved(const std::string& name, const Result<Addresses>& result, Instant now);
    /// The address is tried first from now on.
    void connected(const std::string& name, const std::string& address, Instant now);
    void connect_failed(const std::string& name, Instant now) {
        entry(name, now).is_suspect = true;
    }
    [[nodiscard]] size_t size() const { return entries_.size(); }

private:
    Entry& entry(const std::string& name, Instant now);

    std::map<std::string, Entry> entries_;
};

}  // namespace ottla
