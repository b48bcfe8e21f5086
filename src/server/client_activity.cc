// SPDX-License-Identifier: Apache-2.0
#include "server/client_activity.h"

#include <bit>
#include <functional>
#include <tuple>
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

uint64_t use_key(uint64_t client, const Uuid& topic) {
    const auto halves = std::bit_cast<std::array<uint64_t, 2>>(topic.bytes);
    return mixed_key(mixed_key(client, halves[0]), halves[1]);
}

constexpr size_t kMaxFirstTopics = 16;

bool is_expired(const auto& entry, Instant now) {
    return now >= entry.counts.last_at() + ClientActivity::kRetention;
}

/// The entry with the lowest one is replaced first.
auto busy_rank(const auto& entry, Instant now) {
    return std::pair(entry.weight(now), entry.counts.last_at());
}

/// For an entry that is new, or was another client's.
void set_name(ClientActivity::Client& client, const ClientName& name) {
    constexpr size_t kMaxBytes = ClientActivity::kMaxNameBytes;
    client.principal = name.principal.substr(0, kMaxBytes);
    client.client_id = name.client_id.substr(0, kMaxBytes);
    client.is_cut = std::max(name.principal.size(), name.client_id.size()) > kMaxBytes;
    client.host = name.host;
    client.software = name.software_name.substr(0, kMaxBytes / 4);
    if (name.software_version != "unknown")
        client.software.append(" ").append(name.software_version.substr(0, kMaxBytes / 4));
    client.last_error = 0;
    client.first_topics.clear();
}

}  // namespace

template <class Entry, size_t Size>
size_t ClientActivity::Table<Entry, Size>::position(uint64_t key) const {
    const size_t first = (key >> 48U) * kWays % Size;
    for (size_t i = first; i < first + kWays; ++i) {
        if (keys[i] == key) return i;
    }
    return Size;
}

template <class Entry, size_t Size>
Entry* ClientActivity::Table<Entry, Size>::find(uint64_t key) const {
    const size_t at = position(key);
    return at == Size ? nullptr : entries[at].get();
}

template <class Entry, size_t Size>
std::unique_ptr<Entry>& ClientActivity::Table<Entry, Size>::take(uint64_t key, const auto& rank) {
    const size_t first = (key >> 48U) * kWays % Size;
    size_t least = first;
    for (size_t i = first + 1; i < first + kWays && entries[least]; ++i) {
        if (!entries[i] || rank(*entries[i]) < rank(*entries[least])) least = i;
    }
    keys[least] = key;
    return entries[least];
}

bool ClientActivity::Client::is_short_lived() const {
    return counts.last_at() - counts.first_at() < client::kShortLife;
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

void ClientActivity::note_loss(Instant last_at) {
    incomplete_until_ = std::max(incomplete_until_, last_at + kRetention);
}

ClientActivity::Client& ClientActivity::add_client(uint64_t connection_hash,
                                                   const ClientName& name,
                                                   Instant now) {
    const uint64_t key = key_of(connection_hash, name.client_id);
    std::unique_ptr<Client>& client = clients_.take(key, [now](const Client& one) {
        // A younger id may still turn out to last.
        const bool has_ended =
            one.is_short_lived() && now - one.counts.first_at() >= client::kShortLife;
        return std::tuple(!is_expired(one, now), !has_ended, busy_rank(one, now));
    });
    if (!client) {
        client = std::make_unique<Client>();
    } else if (client->is_short_lived() && !is_expired(*client, now)) {
        move_to_source(*client, now);
    } else {
        note_loss(client->counts.last_at());
    }
    client->key = key;
    client->source = connection_hash;
    client->counts = decltype(client->counts)(now);
    set_name(*client, name);
    return *client;
}

void ClientActivity::move_to_source(const Client& client, Instant now) {
    Client* source = sources_.find(client.source);
    const bool is_new = source == nullptr || is_expired(*source, now);
    if (source == nullptr) {
        std::unique_ptr<Client>& place =
            sources_.take(client.source, [now](const Client& one) { return busy_rank(one, now); });
        if (place) note_loss(place->counts.last_at());
        if (!place) place = std::make_unique<Client>();
        source = place.get();
    }
    if (is_new) {
        *source = client;
        source->key = client.source;
        source->is_cut = client.is_cut && client.principal.size() == kMaxNameBytes;
    } else {
        source->counts.absorb(client.counts, now);
        source->client_id = client.client_id;
        if (client.last_error != 0) source->last_error = client.last_error;
    }
    ++source->short_lived_ids;
    for (const Uuid& topic : client.first_topics) {
        const size_t at = topics_.position(use_key(client.key, topic));
        if (at == kMaxTopicUses) continue;
        topics_.keys[at] = 0;
        const std::unique_ptr<TopicUse> use = std::move(topics_.entries[at]);
        if (TopicUse* const sum = topics_.find(use_key(source->key, topic))) {
            sum->counts.absorb(use->counts, now);
        } else {
            add_topic_use(source->key, topic, now).counts = use->counts;
        }
    }
    if (client.first_topics.size() == kMaxFirstTopics) note_loss(client.counts.last_at());
}

ClientActivity::TopicUse& ClientActivity::add_topic_use(uint64_t client,
                                                        const Uuid& topic,
                                                        Instant now) {
    std::unique_ptr<TopicUse>& use = topics_.take(
        use_key(client, topic), [now](const TopicUse& one) { return busy_rank(one, now); });
    if (use) evict(*use, now);
    if (!use) use = std::make_unique<TopicUse>();
    *use = {client, topic, decltype(use->counts)(now)};
    return *use;
}

void ClientActivity::evict(const TopicUse& use, Instant now) {
    const Client* const client = clients_.find(use.client);
    TopicUse* const sum = client != nullptr && client->is_short_lived()
                              ? topics_.find(use_key(client->source, use.topic))
                              : nullptr;
    // `use` already has the key of its successor.
    if (sum == nullptr || sum == &use) return note_loss(use.counts.last_at());
    sum->counts.absorb(use.counts, now);
}

uint64_t ClientActivity::count_request(uint64_t connection_hash,
                                       const ClientName& name,
                                       Instant now) {
    Client* client = clients_.find(key_of(connection_hash, name.client_id));
    if (client == nullptr) client = &add_client(connection_hash, name, now);
    client->counts.add(kRequests, 1, now);
    return client->key;
}

void ClientActivity::count_bytes(
    uint64_t key, size_t which, const Uuid& topic, uint64_t bytes, Instant now) {
    Client* const client = clients_.find(key);
    if (client == nullptr) return;
    client->counts.add(which, bytes, now);
    TopicUse* use = topics_.find(use_key(key, topic));
    if (use == nullptr) {
        use = &add_topic_use(key, topic, now);
        if (client->is_short_lived() && client->first_topics.size() < kMaxFirstTopics)
            client->first_topics.push_back(topic);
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

void ClientActivity::count_work(uint64_t key, uint64_t nanoseconds, Instant now) {
    if (Client* const client = clients_.find(key))
        client->counts.add(kOtherWorkNs, nanoseconds, now);
}

const ClientActivity::Client* ClientActivity::client(size_t position) const {
    return position < kMaxClients ? clients_.entries[position].get()
                                  : sources_.entries[position - kMaxClients].get();
}

}  // namespace ottla::server
