// SPDX-License-Identifier: Apache-2.0
#include "raft/lineage.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "base/numbers.h"
#include "protocol/codec.h"
#include "protocol/raft_records.h"
#include "records/control.h"
#include "records/records.h"

namespace ottla::raft {

bool Lineage::add(const Term& term) {
    if (!entries_.empty() &&
        (term.epoch <= entries_.back().epoch || term.start <= entries_.back().start))
        return false;
    if (entries_.size() == kMaxEntries) {
        adopt_recovery(entries_.front());
        entries_.erase(entries_.begin());
    }
    entries_.push_back(term);
    return true;
}

bool Lineage::has(const Term& term) const {
    const auto found = std::ranges::lower_bound(entries_, term.epoch, {}, &Term::epoch);
    return found != entries_.end() && *found == term;
}

void Lineage::read(const BatchView& batch) {
    RecordIterator iterator(batch, batch.payload());
    Record record;
    if (!iterator.next(record)) return;
    const auto control = parse_control(record);
    if (!control || control->type != ControlType::leader_change) return;
    const auto change =
        protocol::decode<protocol::LeaderChangeMessage>(Buffer::copy_of(control->value), 0);
    add({batch.leader_epoch(), batch.base_offset(),
         std::clamp(batch.max_timestamp().value(), kFirstHistory, kMaxHistory),
         change && !change->voters.empty() && change->granting_voters.empty()});
}

void Lineage::truncate_end(Offset end) {
    std::erase_if(entries_, [end](const Term& term) { return term.start >= end; });
}

void Lineage::commit(Offset end) {
    for (const Term& term : entries_) {
        if (term.start < end) adopt_recovery(term);
    }
}

void Lineage::adopt_recovery(const Term& recovery) {
    if (recovery.is_recovery && recovery.timestamp > recovery_.timestamp) recovery_ = recovery;
}

void Lineage::inherit(const Lineage& other, const SnapshotId& snapshot) {
    adopt_recovery(other.recovery_);
    Lineage older = other;
    older.truncate_end(snapshot.end);
    if (!older.entries_.empty() && older.entries_.back().epoch == snapshot.epoch) {
        for (const Term& term : std::exchange(entries_, std::move(older.entries_))) add(term);
    }
    commit(snapshot.end);
}

Term Lineage::latest_recovery() const {
    Term latest = recovery_;
    for (const Term& term : entries_) {
        if (term.is_recovery && term.timestamp > latest.timestamp) latest = term;
    }
    return latest;
}

bool Lineage::may_hide(LeaderEpoch epoch, const LogEnd& log) const {
    if (entries_.empty()) return epoch <= log.epoch;
    return epoch < entries_.front().epoch && entries_.front().start > Offset{0};
}

Agreement Lineage::agreement(const LogEnd& log, const Lineage& other) const {
    Agreement agreement{log.end, false};
    if (other.entries_.empty()) return agreement;
    for (const Term& term : entries_) {
        if (other.has(term)) {
            agreement.is_exact = true;
        } else if (!other.may_hide(term.epoch, {})) {
            agreement.end = std::min(agreement.end, term.start);
        }
    }
    for (const Term& term : other.entries_) {
        if (!has(term) && !may_hide(term.epoch, log))
            agreement.end = std::min(agreement.end, term.start);
    }
    return agreement;
}

bool Lineage::may_continue(const LogEnd& log) const {
    const auto next = std::ranges::upper_bound(entries_, log.epoch, {}, &Term::epoch);
    if (next != entries_.end() && log.end > next->start) return false;
    return next == entries_.begin() || std::prev(next)->epoch == log.epoch;
}

std::string Lineage::to_text() const {
    std::string text;
    const auto write = [&text](const Term& term) {
        text += fmt::format("{}{} {} {} {:d}", text.empty() ? "" : " ", term.epoch.value(),
                            term.start.value(), term.timestamp, term.is_recovery);
    };
    write(recovery_);
    std::ranges::for_each(entries_, write);
    return text;
}

std::optional<Lineage> Lineage::parse(std::string_view text) {
    std::vector<int64_t> numbers;
    for (const auto word : std::views::split(text, ' ')) {
        const auto number = whole_number<int64_t>(std::string_view(word));
        if (!number || *number < 0 || numbers.size() == 4 * (kMaxEntries + 1)) return std::nullopt;
        numbers.push_back(*number);
    }
    if (numbers.empty() || numbers.size() % 4 != 0) return std::nullopt;
    Lineage lineage;
    for (size_t i = 0; i < numbers.size(); i += 4) {
        if (numbers[i] > INT32_MAX || numbers[i + 2] > kMaxHistory) return std::nullopt;
        const Term term{LeaderEpoch{static_cast<int32_t>(numbers[i])}, Offset{numbers[i + 1]},
                        numbers[i + 2], numbers[i + 3] != 0};
        if (i == 0) {
            lineage.adopt_recovery(term);
        } else if (!lineage.add(term)) {
            return std::nullopt;
        }
    }
    return lineage;
}

}  // namespace ottla::raft
