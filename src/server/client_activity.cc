// SPDX-License-Identifier: Apache-2.0
#include "server/client_activity.h"

#include <bit>
#include <functional>
#include <utility>

#include "client/client_work.h"

namespace ottla::server {

namespace {

/// Always odd.
uint64_t mixed_key(uint64_t seed, uint64_t value) {
    return ((std::rotl(seed, 29) ^ value) * 0x9e3779b97f4a7c15U) | 1U;
}

uint64_t mixed_key(uint64_t seed, std::string_view text) {
    return mixed_key(seed, std::hash<std::string_view>()(text));
}

/// For an entry that is new, or was another client's.
void set_name(ClientActivity::Client& client, uint64_t key, const ClientName& name) {
    constexpr size_t kMaxBytes = ClientActivity::kMaxNameBytes;
    client.key = key;
    client.principal = name.principal.substr(0, kMaxBytes);
    client.client_id = name.client_id.substr(0, kMaxBytes);
    client.is_cut = std::max(name.principal.size(), name.client_id.size()) > kMaxBytes;
    client.host = name.host;
    client.software = name.software_name.substr(0, kMaxBytes / 4);
    if (name.software_version != "unknown")
        client.software.append(" ").append(name.software_version.substr(0, kMaxBytes / 4));
    client.last_error = 0;
    client.short_lived_ids = 0;
}

}  // namespace

template <class Entry, size_t Size>
Entry* ClientActivity::Table<Entry, Size>::find(uint64_t key) const {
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
    const auto recent = [&](size_t which) {
        return static_cast<double>(counts.recent(which, now));
    };
    const client::Work work{recent(kRequests), recent(kProduced), recent(kConsumed),
                            recent(kOtherWorkNs)};
    return static_cast<uint64_t>(work.nanoseconds());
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

uint64_t ClientActivity::key_of(uint64_t connection_hash, std::string_view client_id) {
    return mixed_key(connection_hash, client_id);
}

ClientActivity::Client& ClientActivity::add_client(uint64_t connection_hash,
                                                   const ClientName& name,
                                                   Instant now) {
    Client* source = sources_.find(connection_hash);
    if (source == nullptr) {
        source = &sources_.replace(connection_hash, now);
        set_name(*source, connection_hash, name);
    } else if (now >= source->counts.last_at() + kRetention) {
        source->counts = decltype(source->counts)(now);
        set_name(*source, connection_hash, name);
    }
    source->client_id = name.client_id.substr(0, kMaxNameBytes);
    ++source->short_lived_ids;
    const uint64_t key = key_of(connection_hash, name.client_id);
    Client& client = clients_.replace(key, now);
    set_name(client, key, name);
    client.source = connection_hash;
    return client;
}

ClientActivity::Client* ClientActivity::source_of(const Client& client) const {
    if (client.source == 0) return nullptr;
    Client* const source = sources_.find(client.source);
    // A later entry of the same source has not counted this id.
    const bool has_counted =
        source != nullptr && source->counts.first_at() <= client.counts.first_at();
    return has_counted ? source : nullptr;
}

void ClientActivity::add(Client& client, size_t which, uint64_t amount, Instant now) {
    client.counts.add(which, amount, now);
    if (Client* const source = source_of(client)) source->counts.add(which, amount, now);
}

uint64_t ClientActivity::count_request(uint64_t connection_hash,
                                       const ClientName& name,
                                       Instant now) {
    Client* client = clients_.find(key_of(connection_hash, name.client_id));
    if (client == nullptr) client = &add_client(connection_hash, name, now);
    if (client->source != 0 && now - client->counts.first_at() >= client::kShortLife) {
        Client* const source = source_of(*client);
        if (source != nullptr && source->short_lived_ids > 0) --source->short_lived_ids;
        client->source = 0;
    }
    add(*client, kRequests, 1, now);
    return client->key;
}

void ClientActivity::add_to_topic(
    uint64_t key, size_t which, const Uuid& topic, uint64_t bytes, Instant now) {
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

void ClientActivity::count_bytes(
    uint64_t key, size_t which, const Uuid& topic, uint64_t bytes, Instant now) {
    Client* const client = clients_.find(key);
    if (client == nullptr) return;
    add(*client, which, bytes, now);
    add_to_topic(key, which, topic, bytes, now);
    const Client* const source = source_of(*client);
    if (source != nullptr && source->short_lived_ids >= kManyIds)
        add_to_topic(source->key, which, topic, bytes, now);
}

void ClientActivity::count_errors(uint64_t key, uint64_t count, int16_t last, Instant now) {
    Client* const client = clients_.find(key);
    if (client == nullptr) return;
    add(*client, kErrors, count, now);
    client->last_error = last;
    if (Client* const source = source_of(*client)) source->last_error = last;
}

void ClientActivity::count_throttling(uint64_t key, Duration time, Instant now) {
    if (Client* const client = clients_.find(key))
        add(*client, kThrottleMs, static_cast<uint64_t>(time / std::chrono::milliseconds(1)), now);
}

void ClientActivity::count_work(uint64_t key, uint64_t nanoseconds, Instant now) {
    if (Client* const client = clients_.find(key)) add(*client, kOtherWorkNs, nanoseconds, now);
}

const ClientActivity::Client* ClientActivity::client(size_t position) const {
    const auto has_many_ids = [](const Client* source) {
        return source != nullptr && source->short_lived_ids >= kManyIds;
    };
    if (position >= kMaxClients) {
        const Client* const source = sources_.entries[position - kMaxClients].get();
        return has_many_ids(source) ? source : nullptr;
    }
    const Client* const client = clients_.entries[position].get();
    return client != nullptr && has_many_ids(source_of(*client)) ? nullptr : client;
}

}  // namespace ottla::server
