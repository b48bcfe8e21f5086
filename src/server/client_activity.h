// SPDX-License-Identifier: Apache-2.0
// ClientActivity: who sends requests to one shard, and what they cause. A client is a principal, a client id, an address and a
// software version; its connections count together.
//
// A client may take a new id for each connection. When a short-lived id has to make way, its counts move to its source,
// which is the client without the id. So each request is counted in exactly one entry.
//
// Bounds: tables of fixed size, for clients, sources and topics. A newcomer replaces one of eight entries: a short-lived
// one, or else the least busy. So any number of idle or short-lived clients cannot push a busy one out. Known clients cause
// no allocation.
// pure
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/types.h"

namespace ottla::server {

/// Totals, and their rates over the last one to two windows. All have the same windows, so that their rates add up.
template <size_t Count>
class RecentCounts {
public:
    static constexpr Duration kWindow = std::chrono::seconds(10);

    explicit RecentCounts(Instant now = {})
        : first_at_(now), last_at_(now), window_start_{now.since_start / kWindow * kWindow} {}

    void add(size_t which, uint64_t amount, Instant now) {
        advance(now);
        totals_[which] += amount;
        last_at_ = now;
    }
    void absorb(RecentCounts other, Instant now) {
        advance(now);
        other.advance(now);
        for (size_t i = 0; i < Count; ++i) {
            totals_[i] += other.totals_[i];
            before_window_[i] += other.before_window_[i];
            before_previous_[i] += other.before_previous_[i];
        }
        first_at_ = std::min(first_at_, other.first_at_);
        last_at_ = std::max(last_at_, other.last_at_);
    }
    [[nodiscard]] uint64_t total(size_t which) const { return totals_[which]; }
    [[nodiscard]] uint64_t recent(size_t which, Instant now) const {
        const Duration age = now - window_start_;
        if (age >= 2 * kWindow) return 0;
        return totals_[which] - (age >= kWindow ? before_window_ : before_previous_)[which];
    }
    [[nodiscard]] double per_second(size_t which, Instant now) const {
        const Duration span = kWindow + ((now - window_start_) % kWindow);
        return static_cast<double>(recent(which, now)) /
               std::chrono::duration<double>(span).count();
    }
    [[nodiscard]] Instant first_at() const { return first_at_; }
    [[nodiscard]] Instant last_at() const { return last_at_; }

private:
    void advance(Instant now) {
        if (now - window_start_ < kWindow) return;
        const int64_t windows = (now - window_start_) / kWindow;
        before_previous_ = windows == 1 ? before_window_ : totals_;
        before_window_ = totals_;
        window_start_ = window_start_ + (windows * kWindow);
    }

    Instant first_at_;
    Instant last_at_;
    Instant window_start_;
    std::array<uint64_t, Count> totals_{};
    std::array<uint64_t, Count> before_window_{};
    std::array<uint64_t, Count> before_previous_{};
};

struct ClientName {
    std::string_view principal;
    std::string_view client_id;
    std::string_view host;
    std::string_view software_name;
    std::string_view software_version;
};

class ClientActivity {
public:
    // What is counted. Topics have the first two, which are bytes.
    static constexpr size_t kProduced = 0;
    static constexpr size_t kConsumed = 1;
    static constexpr size_t kRequests = 2;
    static constexpr size_t kErrors = 3;
    static constexpr size_t kThrottleMs = 4;
    /// client::Work::other_ns.
    static constexpr size_t kOtherWorkNs = 5;

    static constexpr size_t kMaxClients = 2048;
    static constexpr size_t kMaxSources = 512;
    static constexpr size_t kMaxTopicUses = 8192;
    static constexpr size_t kMaxNameBytes = 256;
    /// An entry that has been idle for longer is not listed.
    static constexpr Duration kRetention = std::chrono::minutes(15);
    /// Session::activity_hash after only the first ApiVersions request.
    static constexpr uint64_t kGreeted = 2;

    /// Or a source.
    struct Client {
        uint64_t key = 0;
        /// The key of its source.
        uint64_t source = 0;
        RecentCounts<kOtherWorkNs + 1> counts;
        /// Only a source has any. Its `client_id` is the latest of them.
        uint64_t short_lived_ids = 0;
        std::string principal;
        std::string client_id;
        bool is_cut = false;
        std::string host;
        std::string software;
        int16_t last_error = 0;
        /// The first topics that it used while it was short-lived.
        std::vector<Uuid> first_topics;

        [[nodiscard]] bool is_short_lived() const;
        [[nodiscard]] uint64_t weight(Instant now) const;
    };
    struct TopicUse {
        uint64_t client = 0;
        Uuid topic;
        RecentCounts<kConsumed + 1> counts;

        [[nodiscard]] uint64_t weight(Instant now) const;
    };

    /// Of all but the client id, which can differ between the requests of a connection.
    static uint64_t hash_connection(const ClientName& name);
    static bool is_hash(uint64_t value) { return value != 0 && value != kGreeted; }
    /// It is the same on all shards, and never 0.
    static uint64_t key_of(uint64_t connection_hash, std::string_view client_id);
    /// Returns the client's key.
    uint64_t count_request(uint64_t connection_hash, const ClientName& name, Instant now);
    // These do nothing if the key is 0, or the client was replaced meanwhile.
    void count_bytes(uint64_t key, size_t which, const Uuid& topic, uint64_t bytes, Instant now);
    void count_errors(uint64_t key, uint64_t count, int16_t last, Instant now);
    void count_throttling(uint64_t key, Duration time, Instant now);
    void count_work(uint64_t key, uint64_t nanoseconds, Instant now);

    /// By position, below kMaxClients + kMaxSources. Null if there is none.
    [[nodiscard]] const Client* client(size_t position) const;
    /// By position, below the maximum. Null if there is none.
    [[nodiscard]] const TopicUse* topic_use(size_t position) const {
        return topics_.entries[position].get();
    }
    /// Whether counts are lost that would still be listed.
    [[nodiscard]] bool has_evicted(Instant now) const { return now < incomplete_until_; }

private:
    template <class Entry, size_t Size>
    struct Table {
        static constexpr size_t kWays = 8;

        /// Size if there is none.
        [[nodiscard]] size_t position(uint64_t key) const;
        [[nodiscard]] Entry* find(uint64_t key) const;
        /// Gives the key a free place, or that of the entry with the lowest rank. The caller replaces that entry.
        std::unique_ptr<Entry>& take(uint64_t key, const auto& rank);

        std::array<uint64_t, Size> keys{};
        std::array<std::unique_ptr<Entry>, Size> entries;
    };

    Client& add_client(uint64_t connection_hash, const ClientName& name, Instant now);
    void move_to_source(const Client& client, Instant now);
    TopicUse& add_topic_use(uint64_t client, const Uuid& topic, Instant now);
    /// The counts of `use` go to its client's source if possible.
    void evict(const TopicUse& use, Instant now);
    void note_loss(Instant last_at);

    Table<Client, kMaxClients> clients_;
    Table<Client, kMaxSources> sources_;
    Table<TopicUse, kMaxTopicUses> topics_;
    Instant incomplete_until_;
};

}  // namespace ottla::server
