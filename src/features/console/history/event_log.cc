// SPDX-License-Identifier: Apache-2.0
#include "features/console/history/event_log.h"

#include <ranges>
#include <utility>

namespace ottla::console::history {

namespace {

constexpr size_t kMaxPendingChanges = 100;
/// Older events get no author, because a quorum recovery may use their offsets again.
constexpr int64_t kMaxAuthorDelayMs = 60'000;

void shorten(std::string& text) {
    if (text.size() > EventLog::kMaxTextBytes)
        text = text.substr(0, EventLog::kMaxTextBytes - 3) + "...";
}

void attribute(ClusterEvent& event, const broker::AuthoredChange& change) {
    const bool overlaps = event.from < change.to && change.from < event.to;
    if (!overlaps || !change.subjects.contains(event.subject)) return;
    if (event.authors == change.author) return;
    event.authors += (event.authors.empty() ? "" : "; ") + change.author;
    shorten(event.authors);
}

}  // namespace

void EventLog::add(ClusterEvent event) {
    for (const broker::AuthoredChange& change : pending_) attribute(event, change);
    for (std::string* const text : {&event.text, &event.subject, &event.values}) shorten(*text);
    std::deque<ClusterEvent>& of_kind = events_[event.kind];
    of_kind.push_back(std::move(event));
    if (of_kind.size() > kMaxEvents) of_kind.pop_front();
    ++revision_;
}

void EventLog::add_earlier(std::vector<ClusterEvent> events) {
    for (ClusterEvent& event : std::views::reverse(events)) {
        std::deque<ClusterEvent>& of_kind = events_[event.kind];
        if (of_kind.size() < kMaxEvents) of_kind.push_front(std::move(event));
    }
}

void EventLog::add_author(broker::AuthoredChange change, WallTime now) {
    // The request has changed nothing.
    if (change.from == change.to) return;
    shorten(change.author);
    for (auto& [kind, events] : events_) {
        for (ClusterEvent& event : std::views::reverse(events)) {
            if (now.value() - event.time.value() > kMaxAuthorDelayMs) break;
            attribute(event, change);
        }
    }
    ++revision_;
    if (change.to > complete_until_) pending_.push_back(std::move(change));
    if (pending_.size() > kMaxPendingChanges) pending_.pop_front();
}

void EventLog::set_complete_until(Offset end) {
    complete_until_ = end;
    std::erase_if(pending_, [end](const auto& change) { return change.to <= end; });
}

}  // namespace ottla::console::history
