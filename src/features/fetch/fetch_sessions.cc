// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/fetch_sessions.h"

#include <algorithm>
#include <array>
#include <limits>
#include <memory_resource>
#include <tuple>

#include "ottla/check.h"

namespace ottla::broker {

namespace {

using namespace std::chrono_literals;

/// Before that a session makes no room for another consumer's, however large that is.
constexpr Duration kLeastAge = 2min;

constexpr int32_t kLastEpoch = std::numeric_limits<int32_t>::max();
/// From here on ids are those of followers' fetch sessions (follower_sessions.h).
constexpr int32_t kIdEnd = 1 << 30;
constexpr int32_t kOpens = 0;
constexpr int32_t kCloses = -1;

/// Of a partition in a request or a session; the topic lives there.
struct SessionName {
    const FetchTopic* topic;
    PartitionIndex index;

    bool operator<(const SessionName& other) const {
        if (topic == other.topic) return index < other.index;
        return std::tie(*topic, index) < std::tie(*other.topic, other.index);
    }
};

template <class Partition>
SessionName session_name(const Partition& partition) {
    return {partition.topic.get(), partition.index};
}

}  // namespace

void FetchSession::update(std::vector<NamedPartition> named,
                          const std::vector<ForgottenPartition>& forgotten) {
    epoch_ = epoch_ == kLastEpoch ? 1 : epoch_ + 1;
    change(std::move(named), forgotten);
}

void FetchSession::change(std::vector<NamedPartition> named,
                          const std::vector<ForgottenPartition>& forgotten) {
    if (named.empty() && forgotten.empty()) return;
    std::array<std::byte, 1024> first_nodes{};
    std::pmr::monotonic_buffer_resource nodes(first_nodes.data(), first_nodes.size());
    std::pmr::map<SessionName, NamedPartition*> latest(&nodes);
    for (NamedPartition& one : named) latest.insert_or_assign(session_name(one), &one);
    if (partitions_.empty()) partitions_.reserve(latest.size());
    for (Partition& partition : partitions_) {
        const auto found = latest.find(session_name(partition));
        if (found == latest.end()) continue;
        static_cast<NamedPartition&>(partition) = *found->second;
        latest.erase(found);
    }
    for (NamedPartition& one : named) {
        const auto found = latest.find(session_name(one));
        if (found != latest.end() && found->second == &one) partitions_.push_back({one});
    }
    std::set<SessionName> gone;
    for (const ForgottenPartition& one : forgotten) gone.insert(session_name(one));
    std::erase_if(partitions_,
                  [&gone](const Partition& one) { return gone.contains(session_name(one)); });
    bytes_ = sizeof(FetchSession);
    for (const Partition& one : partitions_) {
        bytes_ += sizeof(Partition) + sizeof(FetchTopic) + one.topic->name.size();
    }
}

std::vector<bool> FetchSession::tell(std::span<const FetchNews> news) {
    CHECK(news.size() == partitions_.size(), "each session partition needs one update");
    std::vector<bool> told;
    told.reserve(news.size());
    for (size_t i = 0; i < news.size(); ++i) {
        Partition& partition = partitions_[i];
        const bool moved = partition.high_watermark != news[i].high_watermark ||
                           partition.log_start != news[i].log_start;
        told.push_back(moved || news[i].has_records || news[i].is_error);
        // Who hears that its log diverges takes no notice of the ends beside that: they are told again.
        partition.high_watermark = news[i].is_error ? kNoOffset : news[i].high_watermark;
        partition.log_start = news[i].log_start;
    }
    rotate(news);
    return told;
}

void FetchSession::rotate(std::span<const FetchNews> news) {
    std::vector<Partition> served;
    size_t kept = 0;
    for (size_t i = 0; i < news.size(); ++i) {
        if (news[i].has_records) {
            served.push_back(std::move(partitions_[i]));
        } else if (kept++ != i) {
            partitions_[kept - 1] = std::move(partitions_[i]);
        }
    }
    std::ranges::move(served, partitions_.begin() + static_cast<std::ptrdiff_t>(kept));
}

FetchSessions::FetchSessions(Limits limits, ShardIndex shard, uint32_t shards)
    : limits_(limits),
      first_id_(static_cast<int32_t>(shard.value()) + 1),
      id_step_(static_cast<int32_t>(shards)) {}

std::expected<FetchSessions::Turn, ErrorCode> FetchSessions::begin(Request request, Instant now) {
    const auto known = sessions_.find(request.session_id);
    Turn turn{.names_ids = request.names_ids, .is_follower = request.is_follower};
    if (request.epoch == kOpens || request.epoch == kCloses) {
        if (known != sessions_.end()) remove(known);
        turn.opens = request.epoch == kOpens;
        turn.session = std::make_shared<FetchSession>(std::move(request.named));
        return turn;
    }
    if (known == sessions_.end()) {
        return std::unexpected(ErrorCode::fetch_session_id_not_found);
    }
    if (known->second.session->epoch() != request.epoch) {
        return std::unexpected(ErrorCode::invalid_fetch_session_epoch);
    }
    if (known->second.names_ids != request.names_ids) {
        return std::unexpected(ErrorCode::fetch_session_topic_id_error);
    }
    turn.session = known->second.session;
    turn.session->update(std::move(request.named), request.forgotten);
    turn.epoch = turn.session->epoch();
    if (turn.session->partitions().empty()) {
        remove(known);
        return turn;
    }
    touch(known, now);
    if (bytes_ > limits_.bytes) {
        remove(known);
        return std::unexpected(ErrorCode::fetch_session_id_not_found);
    }
    turn.is_full = false;
    turn.session_id = known->first;
    return turn;
}

FetchSessions::Outcome FetchSessions::end(const Turn& turn,
                                          std::span<const FetchNews> news,
                                          Instant now,
                                          uint64_t random) {
    Outcome outcome = end_throttled(turn);
    if (outcome.error != ErrorCode::none) return outcome;
    outcome.told = turn.session->tell(news);
    if (turn.is_full) outcome.told.assign(news.size(), true);
    if (turn.opens) outcome.session_id = open(turn, now, random);
    return outcome;
}

FetchSessions::Outcome FetchSessions::end_throttled(const Turn& turn) {
    const bool is_latest = turn.session->epoch() == turn.epoch;
    return {
        is_latest ? ErrorCode::none : ErrorCode::invalid_fetch_session_epoch, turn.session_id, {}};
}

int32_t FetchSessions::open(const Turn& turn, Instant now, uint64_t random) {
    const size_t partitions = turn.session->partitions().size();
    const Worth newcomer{turn.is_follower, partitions, 0};
    if (!make_room(newcomer, turn.session->bytes(), now)) return 0;
    const int32_t ids = (kIdEnd - first_id_) / id_step_;
    auto at = static_cast<int32_t>(random % static_cast<uint64_t>(ids));
    while (sessions_.contains(first_id_ + at * id_step_)) at = (at + 1) % ids;
    const int32_t id = first_id_ + at * id_step_;
    Known known{.session = turn.session,
                .names_ids = turn.names_ids,
                .is_follower = turn.is_follower,
                .opened = now,
                .place = by_use_.insert(by_use_.end(), id)};
    touch(sessions_.emplace(id, std::move(known)).first, now);
    return id;
}

std::optional<FetchSessions::Moved> FetchSessions::take(int32_t id) {
    const auto at = sessions_.find(id);
    if (at == sessions_.end() || at->second.is_follower) return std::nullopt;
    // A copy: a request of another connection may still be using it on this shard.
    Moved moved{*at->second.session, at->second.names_ids, at->second.opened};
    remove(at);
    return moved;
}

void FetchSessions::adopt(int32_t id, Moved moved, Instant now) {
    const Worth newcomer{false, moved.session.partitions().size(), 0};
    if (sessions_.contains(id) || !make_room(newcomer, moved.session.bytes(), now)) return;
    Known known{.session = std::make_shared<FetchSession>(std::move(moved.session)),
                .names_ids = moved.names_ids,
                .opened = moved.opened,
                .place = by_use_.insert(by_use_.end(), id)};
    touch(sessions_.emplace(id, std::move(known)).first, now);
}

bool FetchSessions::make_room(const Worth& newcomer, size_t bytes, Instant now) {
    if (bytes > limits_.bytes) return false;
    while (sessions_.size() >= limits_.sessions || bytes_ + bytes > limits_.bytes) {
        if (!evict_for(newcomer, now)) return false;
        if (evictions_ != nullptr) evictions_->add();
    }
    return true;
}

bool FetchSessions::evict_for(const Worth& newcomer, Instant now) {
    if (by_use_.empty()) return false;
    const auto unused = sessions_.find(by_use_.front());
    if (now - unused->second.used > kLeastAge) {
        remove(unused);
        return true;
    }
    const Worth* least = evictable_.empty() ? nullptr : &*evictable_.begin();
    if (std::get<0>(newcomer) && !young_.empty() &&
        (least == nullptr || *young_.begin() < *least)) {
        least = &*young_.begin();
    }
    if (least == nullptr || newcomer < *least) return false;
    remove(sessions_.find(std::get<2>(*least)));
    return true;
}

void FetchSessions::touch(Sessions::iterator at, Instant now) {
    Known& known = at->second;
    by_use_.splice(by_use_.end(), by_use_, known.place);
    evictable_.erase(known.worth);
    young_.erase(known.worth);
    known.used = now;
    known.worth = {known.is_follower, known.session->partitions().size(), at->first};
    if (now - known.opened > kLeastAge) {
        evictable_.insert(known.worth);
    } else if (!known.is_follower) {
        young_.insert(known.worth);
    }
    bytes_ += known.session->bytes() - known.bytes;
    known.bytes = known.session->bytes();
    if (open_ != nullptr) open_->set(std::ssize(sessions_));
}

void FetchSessions::remove(Sessions::iterator at) {
    by_use_.erase(at->second.place);
    evictable_.erase(at->second.worth);
    young_.erase(at->second.worth);
    bytes_ -= at->second.bytes;
    sessions_.erase(at);
    if (open_ != nullptr) open_->set(std::ssize(sessions_));
}

void FetchSessions::count_in(Metrics& metrics) {
    open_ = &metrics.gauge("ottla_fetch_sessions", "Incremental fetch sessions in the cache.");
    evictions_ = &metrics.counter("ottla_fetch_session_evictions_total",
                                  "Fetch sessions that were evicted to make room for others.");
}

}  // namespace ottla::broker
