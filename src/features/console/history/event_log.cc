// SPDX-License-Identifier: Apache-2.0
#include "features/console/history/event_log.h"

#include <algorithm>
#include <functional>
#include <ranges>
#include <utility>

namespace ottla::console::history {

namespace {

constexpr size_t kMaxPendingSubjects = 10'000;
/// Of each kind, only so many latest events keep their subject_hashes. Authors come within moments.
constexpr size_t kMaxEventsWithHashes = 100;
/// Older events get no author, because a quorum recovery may use their offsets again.
constexpr int64_t kMaxAuthorDelayMs = 60'000;

void shorten(std::string& text) {
    if (text.size() > EventLog::kMaxTextBytes)
        text = text.substr(0, EventLog::kMaxTextBytes - 3) + "...";
}

bool is_about(const ClusterEvent& event, const broker::AuthoredChange& change) {
    if (event.to <= change.from || change.to <= event.from) return false;
    if (event.subject_hashes.empty()) return change.subjects.contains(event.subject);
    return std::ranges::any_of(change.subjects, [&event](const std::string& subject) {
        return std::ranges::binary_search(event.subject_hashes, std::hash<std::string>()(subject));
    });
}

void attribute(ClusterEvent& event, const broker::AuthoredChange& change) {
    if (!is_about(event, change)) return;
    if (("; " + event.authors + "; ").contains("; " + change.author + "; ")) return;
    event.authors += (event.authors.empty() ? "" : "; ") + change.author;
    shorten(event.authors);
}

}  // namespace

void EventLog::add(ClusterEvent event) {
    for (const broker::AuthoredChange& change : pending_) attribute(event, change);
    for (std::string* const text : {&event.text, &event.subject, &event.values}) shorten(*text);
    for (std::string& name : event.names) shorten(name);
    std::deque<ClusterEvent>& of_kind = events_[event.kind];
    of_kind.push_back(std::move(event));
    if (of_kind.size() > kMaxEventsWithHashes)
        of_kind[of_kind.size() - kMaxEventsWithHashes - 1].subject_hashes = std::vector<size_t>();
    if (of_kind.size() > kMaxEvents) of_kind.pop_front();
    ++revision_;
}

void EventLog::add_earlier(std::vector<ClusterEvent> events, std::set<std::string> faults) {
    faults_ = std::move(faults);
    for (ClusterEvent& event : std::views::reverse(events)) {
        std::deque<ClusterEvent>& of_kind = events_[event.kind];
        if (of_kind.size() < kMaxEvents) of_kind.push_front(std::move(event));
    }
}

void EventLog::set_fault(std::string name, bool exists, ClusterEvent event) {
    shorten(name);
    if (exists && faults_.size() >= kMaxFaults) return;
    if (exists ? faults_.insert(std::move(name)).second : faults_.erase(name) > 0)
        add(std::move(event));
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
    if (change.to <= complete_until_) return;
    pending_subjects_ += change.subjects.size();
    pending_.push_back(std::move(change));
    for (; pending_subjects_ > kMaxPendingSubjects; pending_.pop_front())
        pending_subjects_ -= pending_.front().subjects.size();
}

void EventLog::set_complete_until(Offset end) {
    complete_until_ = end;
    std::erase_if(pending_, [end](const auto& change) { return change.to <= end; });
    pending_subjects_ = 0;
    for (const broker::AuthoredChange& change : pending_)
        pending_subjects_ += change.subjects.size();
}

}  // namespace ottla::console::history
