// SPDX-License-Identifier: Apache-2.0
#include "server/client_activity.h"

#include <bit>
#include <functional>
#include <utility>

namespace ottla::server {

namespace {

uint64_t mixed_key(uint64_t seed, uint64_t value) {
    return ((std::rotl(seed, 29) ^ value) * 0x9e3779b97f4a7c15U) | 1U;
}

uint64_t mixed_key(uint64_t seed, std::string_view text) {
    return mixed_key(seed, std::hash<std::string_view>()(text));
}

}  // namespace

template <class Entry, size_t Size>
Entry* ClientActivity::Table<Entry, Size>::find(uint64_t key) {
    const size_t first = (key >> 48U) * kWays % Size;
    for (size_t i = first; i < first + kWays; ++i) {
        if (keys[i] == key) return entries[i].get();
    }
    return nullptr;
}

template <class Entry, size_t Size>
Entry& ClientActivity::Table<Entry, Size>::replace(uint64_t key, Instant now) {
    const size_t first = (key >> 48U) * kWays % Size;
    const auto rank = [&](size_t i) {
        return std::pair(entries[i]->weight(now), entries[i]->counts.last_at());
    };
    size_t least = first;
    for (size_t i = first + 1; i < first + kWays && entries[least]; ++i) {
        if (!entries[i] || rank(i) < rank(least)) least = i;
    }
    if (entries[least]) {
        incomplete_until =
            std::max(incomplete_until, entries[least]->counts.last_at() + kRetention);
    } else {
        entries[least] = std::make_unique<Entry>();
    }
    keys[least] = key;
    entries[least]->counts = decltype(Entry::counts)(now);
    return *entries[least];
}

uint64_t ClientActivity::Client::weight(Instant now) const {
    constexpr uint64_t kBytesPerRequest = 1024;
    return counts.recent(kProduced, now) + counts.recent(kConsumed, now) +
           (counts.recent(kRequests, now) * kBytesPerRequest);
}

uint64_t ClientActivity::TopicUse::weight(Instant now) const {
    return counts.recent(kProduced, now) + counts.recent(kConsumed, now);
}

uint64_t ClientActivity::hash_connection(const ClientName& name) {
    uint64_t hash = 0;
    for (const std::string_view part :
         {name.principal, name.host, name.software_name, name.software_version})
        hash = mixed_key(hash, part);
    return hash;
}

uint64_t ClientActivity::count_request(uint64_t connection_hash,
                                       const ClientName& name,
                                       Instant now) {
    const uint64_t key = mixed_key(connection_hash, name.client_id);
    Client* client = clients_.find(key);
    if (client == nullptr) {
        client = &clients_.replace(key, now);
        client->key = key;
        client->principal = name.principal.substr(0, kMaxNameBytes);
        client->client_id = name.client_id.substr(0, kMaxNameBytes);
        client->is_cut = std::max(name.principal.size(), name.client_id.size()) > kMaxNameBytes;
        client->host = name.host;
        client->software = name.software_name.substr(0, kMaxNameBytes / 4);
        if (name.software_version != "unknown")
            client->software.append(" ").append(name.software_version.substr(0, kMaxNameBytes / 4));
        client->last_error = 0;
    }
    client->counts.add(kRequests, 1, now);
    return key;
}

void ClientActivity::count_bytes(
    uint64_t key, size_t which, const Uuid& topic, uint64_t bytes, Instant now) {
    Client* const client = clients_.find(key);
    if (client == nullptr) return;
    client->counts.add(which, bytes, now);
    const auto halves = std::bit_cast<std::array<uint64_t, 2>>(topic.bytes);
    const uint64_t use_key = mixed_key(mixed_key(key, halves[0]), halves[1]);
    TopicUse* use = topics_.find(use_key);
    if (use == nullptr) {
        use = &topics_.replace(use_key, now);
        use->client = key;
        use->topic = topic;
    }
    use->counts.add(which, bytes, now);
}

void ClientActivity::count_errors(uint64_t key, uint64_t count, int16_t last, Instant now) {
    Client* const client = clients_.find(key);
    if (client == nullptr) return;
    client->counts.add(kErrors, count, now);
    client->last_error = last;
}

void ClientActivity::count_throttling(uint64_t key, Duration time, Instant now) {
    if (Client* const client = clients_.find(key))
        client->counts.add(kThrottleMs, static_cast<uint64_t>(time / std::chrono::milliseconds(1)),
                           now);
}

}  // namespace ottla::server
