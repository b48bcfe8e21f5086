// SPDX-License-Identifier: Apache-2.0
// ConnectionQuota: how many connections a node has, in all and for each address. It lives on shard
// 0 and counts for every shard, also while there is no limit: one may be set at any time.
//
//   max.connections          beyond it a new connection waits, not served, until another one ends;
//                            never more than the process has descriptors for
//   max.connections.per.ip   beyond it, or beyond its override, a new one is closed at once
//   max.connection.creation.rate   more a second wait for their turn, those of one quiet second at once
//   connection_creation_rate       a quota of an address (KIP-612): more are kept waiting and then turned away, so that
//                                  a client that connects in a loop is slowed down
//   listener.name.NAME.max.connections and .max.connection.creation.rate   the same for one listener, in addition
// As Kafka does. Other nodes come in beyond max.connections and at any pace, on listeners of their own: clients that
// keep them out would stop replication. For the same reason their connections are counted apart from those of clients
// at the same address. Every limit that is reached is reported. `admit` holds a place until `release`; a lower limit ends no connection that is there.
#pragma once

#include <map>
#include <string>

#include "base/rates.h"
#include "base/recent.h"
#include "ottla/settings.h"
#include "ottla/sync.h"
#include "shard/limit_log.h"

namespace ottla::server {

class ConnectionQuota {
public:
    /// Whom a listener is for.
    enum class Guests : uint8_t {
        clients,
        peers,
        /// On the inter-broker listener, which clients may use too. Exempt from max.connections and the
        /// creation rate, but kept out of the descriptors that are reserved for peers.
        unverified_peers,
    };

    /// As what a connection is counted.
    struct Slot {
        Slot(Guests kind = Guests::clients, std::string name = {})
            : guests(kind), listener(std::move(name)) {}
        Guests guests;
        /// Empty for another node, which no listener's limit holds back.
        std::string listener;
    };

    /// `possible`: more connections than that have no descriptors.
    ConnectionQuota(Runtime& runtime,
                    const Settings& settings,
                    broker::LimitLog& limits,
                    int64_t possible = INT32_MAX,
                    broker::Limit out_of_descriptors = broker::Limit::open_files);
    ConnectionQuota(const ConnectionQuota&) = delete;
    ConnectionQuota& operator=(const ConnectionQuota&) = delete;

    /// The limits are others: who waits looks at them again.
    void configure(const Settings& settings);
    /// A place for a client at `address`. policy_violation names the limit that refuses it;
    /// cancelled after `close`.
    Task<Status> admit(std::string address, Slot slot = {});
    /// The same without waiting: would_block instead. A retry reports no limit.
    Status try_admit(const std::string& address, const Slot& slot, bool is_retry);
    /// The next of them would have to wait.
    [[nodiscard]] bool is_full(Guests guests) const;
    Task<Status> release(std::string address, Slot slot = {});
    /// Takes a descriptor for an HTTP connection, if a client could have it. It does not count for max.connections.
    [[nodiscard]] bool lend_descriptor();
    void return_descriptor();
    /// Zero: a new connection of `address` may ask for a place. Else it is one too many for `rate` a second, does not
    /// count, and should wait for so long before it is closed.
    Duration excess(const std::string& address, double rate);
    /// The limits, as they are now. The pace is the time between two new connections.
    [[nodiscard]] int64_t limit() const { return most_; }
    [[nodiscard]] int64_t limit_of(const std::string& address) const;
    [[nodiscard]] Duration pace() const { return pace_.interval; }
    /// Who waits for a place fails.
    void close();

private:
    /// Spaces new connections out to a rate.
    struct Pace {
        /// Between two new connections; zero without a limit.
        Duration interval{};
        /// When the last one would have come, if all had kept to the pace.
        Instant turn{};
    };
    struct ListenerLimits {
        int64_t max = INT32_MAX;
        int64_t count = 0;
        Pace pace;
    };

    ListenerLimits& limits_of(const std::string& listener);
    void configure_listener(const std::string& listener, ListenerLimits& limits);
    void set_pace(Pace& pace, int64_t per_second);
    Task<> wait_for_turn(Pace& pace);
    [[nodiscard]] Instant next_turn(const Pace& pace) const;
    /// Reports the limit unless `is_silent`.
    bool must_wait(const Slot& slot, bool is_silent);
    [[nodiscard]] int64_t capacity_for(Guests guests) const;
    void report_full(Guests guests);
    void report_rate(const Pace& pace);
    Status take_place(const std::string& address, const Slot& slot);
    std::map<std::string, int64_t>& counts_of(Guests guests) {
        return guests == Guests::peers ? peers_per_address_ : per_address_;
    }

    Runtime& runtime_;
    broker::LimitLog& limits_;
    const broker::Limit out_of_descriptors_;
    const int64_t possible_;
    int64_t most_ = 0;
    int64_t most_per_address_ = 0;
    std::map<std::string, int64_t> overrides_;
    Settings settings_;
    Pace pace_;
    /// By listener; entries stay, because coroutines hold references to them.
    std::map<std::string, ListenerLimits> listeners_;
    int64_t count_ = 0;
    int64_t lent_ = 0;
    std::map<std::string, int64_t> per_address_;
    std::map<std::string, int64_t> peers_per_address_;
    RateWindows windows_;
    Recent<std::string, RateMeter> creations_;  // of addresses that have a quota
    bool closed_ = false;
    Event changed_;
    Event pace_changed_;  // or closed
};

}  // namespace ottla::server
