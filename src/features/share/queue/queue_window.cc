// SPDX-License-Identifier: Apache-2.0
#include "features/share/queue/queue_window.h"

#include <algorithm>

#include "ottla/check.h"

namespace ottla::share {

namespace {

/// A busy queue is nearly empty at times. Without this, others would take its memory and lose it again.
constexpr Duration kDemandDuration = std::chrono::seconds(30);

size_t charged(size_t records) { return records - std::min(records, QueueMemory::kMinRecords); }

}  // namespace

QueueWindow::QueueWindow(const StoredState& stored,
                         const DeliveryOptions& options,
                         DeliveryCounters& counters,
                         const TestFaults& faults,
                         std::shared_ptr<QueueMemory> memory,
                         std::string group)
    : options_(options),
      counters_(counters),
      faults_(faults),
      memory_(std::move(memory)),
      group_(std::move(group)),
      index_end_(stored.start),
      acquired_end_(stored.start) {
    CHECK(stored.start >= Offset{0}, "the start offset is resolved");
    for (const StateRange& range : combine_ranges(stored.ranges, stored.start)) {
        loaded_.push_back(range);
        max_deliveries_ = std::max(max_deliveries_, range.deliveries);
        if (is_finished(range.state)) loaded_finished_ += range.end - range.first;
    }
    move_index_end(index_end_);
    memory_->add(group_, *this);
}

QueueWindow::~QueueWindow() {
    memory_->release(charged(entries_.size()));
    memory_->remove(group_, *this);
}

void QueueWindow::configure(const DeliveryOptions& options) {
    options_ = options;
    for (auto next = entries_.begin(); next != entries_.end();) {
        auto& [offset, entry] = *next++;
        if (entry.place >= Place::acquired || entry.deliveries == 0) continue;
        Item& item = unlink(offset);
        entry.until = std::min(entry.until, retry_time(entry.deliveries));
        make_available(item);
    }
}

// The places of an entry.

void QueueWindow::set_linked(const Item& item, bool is_linked) {
    const auto& [offset, entry] = item;
    const auto update = [is_linked](auto& index, const auto& value) {
        const bool has_changed = is_linked ? index.insert(value).second : index.erase(value) == 1;
        CHECK(has_changed, "an entry is linked once");
    };
    const int step = is_linked ? 1 : -1;
    counts_[std::to_underlying(entry.place)] += step;
    WallTime alarm = entry.record.expires_at;
    switch (entry.place) {
        case Place::acquired: return update(locks_, std::pair(entry.until, offset));
        case Place::archiving: return update(archiving_, offset);
        case Place::ready: update(ready_, offset); break;
        case Place::retry: update(retries_, std::pair(entry.until, offset)); break;
        case Place::delay: alarm = std::min(alarm, entry.record.deliver_at); break;
        case Place::key: break;
    }
    if (entry.deliveries > 0) retried_ += step;
    if (alarm != kNoExpiry) update(alarms_, std::pair(alarm, offset));
}

QueueWindow::Item& QueueWindow::unlink(Offset offset) {
    const auto item = entries_.find(offset);
    CHECK(item != entries_.end(), "a finished record stays finished");
    set_linked(*item, false);
    return *item;
}

void QueueWindow::link(Item& item, Place place) {
    item.second.place = place;
    set_linked(item, true);
}

void QueueWindow::make_available(Item& item) {
    auto& [offset, entry] = item;
    entry.has_expired = entry.record.expires_at <= wall_;
    if (entry.has_expired) ++counters_.expired;
    if (entry.has_expired || entry.deliveries >= options_.delivery_limit) return give_up(item);
    if (offset < log_start_) {
        ++counters_.deleted;
        return finish(item);
    }
    if (entry.until > now_) return link(item, Place::retry);
    if (entry.record.deliver_at > wall_) return link(item, Place::delay);
    const uint64_t key = entry.record.key_hash;
    const bool is_first = key == 0 || keys_.lower_bound({key, Offset{0}})->second == offset;
    link(item, is_first || faults_.planted("ignore-key-order") ? Place::ready : Place::key);
}

Instant QueueWindow::retry_time(int16_t deliveries) const {
    if (deliveries == 0) return {};
    Duration wait = options_.backoff;
    for (int16_t i = 1; i < deliveries && wait < options_.max_backoff; ++i) wait *= 2;
    wait = std::min(wait, options_.max_backoff);
    // The jitter is a hash of the time, so records that fail together return in one fetch.
    const uint64_t hash = static_cast<uint64_t>(now_.since_start.count()) * 0x9e3779b97f4a7c15U;
    return now_ + wait + wait / 5 / 256 * static_cast<int64_t>(hash >> 56U);
}

void QueueWindow::release(Item& item, bool backs_off) {
    item.second.until = backs_off ? retry_time(item.second.deliveries) : Instant();
    mark_changed(item.first);
    make_available(item);
}

void QueueWindow::give_up(Item& item) {
    if (!options_.has_dead_letters) return finish(item);
    mark_changed(item.first);
    free_key_when_stored(item);
    link(item, Place::archiving);
}

void QueueWindow::finish(Item& item) {
    const Offset offset = item.first;
    mark_changed(offset);
    free_key_when_stored(item);
    erase(offset);
}

void QueueWindow::erase(Offset offset) {
    if (charged(entries_.size()) > 0) memory_->release(1);
    entries_.erase(offset);
}

void QueueWindow::mark_changed(Offset offset) {
    changed_.insert(offset);
    touch();
}

void QueueWindow::free_key_when_stored(Item& item) {
    const uint64_t key = std::exchange(item.second.record.key_hash, 0);
    if (key != 0) freed_keys_.emplace_back(version(), KeyedOffset(key, item.first));
}

void QueueWindow::set_stored(uint64_t version) {
    while (!freed_keys_.empty() && freed_keys_.front().first <= version) {
        const KeyedOffset freed = freed_keys_.front().second;
        freed_keys_.pop_front();
        const auto next = keys_.erase(keys_.find(freed));
        if (next == keys_.end() || next->first != freed.first) continue;
        const auto item = entries_.find(next->second);
        if (item != entries_.end() && item->second.place == Place::key)
            make_available(unlink(item->first));
    }
}

// Memory.

bool QueueWindow::lacks_memory() const {
    return entries_.size() >= QueueMemory::kMinRecords &&
           (memory_->is_full() || charged(entries_.size()) >= allowance_);
}

void QueueWindow::request_memory(Offset log_end) {
    wanted_ = std::min(entries_.size() + static_cast<size_t>(log_end - index_end_),
                       options_.max_unfinished);
    wanted_until_ = now_ + kDemandDuration;
    memory_->rebalance(now_);
}

size_t QueueWindow::demand(Instant now) const {
    return charged(std::max(entries_.size(), now < wanted_until_ ? wanted_ : 0));
}

size_t QueueWindow::set_allowance(size_t allowance, size_t max_evictions) {
    allowance_ = allowance;
    size_t evicted = 0;
    while (evicted < max_evictions && charged(entries_.size()) > allowance && evict_last())
        ++evicted;
    return evicted;
}

bool QueueWindow::evict_last() {
    const auto [offset, entry] = *entries_.rbegin();
    if (entry.place >= Place::acquired || changed_.lower_bound(offset) != changed_.end())
        return false;
    if (offset + 1 < index_end_) {
        loaded_.push_front({offset + 1, index_end_, RecordState::archived, max_deliveries_});
        loaded_finished_ += index_end_ - (offset + 1);
    }
    if (entry.deliveries > 0) {
        StateRange range{offset, offset + 1, RecordState::available, entry.deliveries};
        if (!loaded_.empty() && loaded_.front().first == range.end &&
            loaded_.front().state == range.state &&
            loaded_.front().deliveries == range.deliveries) {
            range.end = loaded_.front().end;
            loaded_.pop_front();
        }
        loaded_.push_front(range);
    }
    index_end_ = offset;
    unread_.put_back(offset, std::max(entry.record.deliver_at, wall_));
    keys_.erase({entry.record.key_hash, offset});
    unlink(offset);
    erase(offset);
    return true;
}

// Lateness.

bool QueueWindow::is_mostly_waiting() const {
    return 2 * (count(Place::retry) + count(Place::delay) + count(Place::key)) >
           std::ssize(entries_);
}

void QueueWindow::preview(Offset offset, WallTime deliver_at) {
    const auto known = std::ranges::upper_bound(loaded_, offset, {}, &StateRange::end);
    const bool is_done =
        known != loaded_.end() && known->first <= offset && is_finished(known->state);
    if (offset >= unread_.end() && !is_done) unread_.add(offset, std::max(deliver_at, wall_));
}

std::chrono::milliseconds QueueWindow::lateness() const {
    const WallTime due = is_mostly_waiting() ? unread_.first_due().value_or(wall_) : wall_;
    return std::chrono::milliseconds(wall_.value() - std::min(due, wall_).value());
}

// The log.

bool QueueWindow::has_capacity() const {
    // Expired and aborted records take no entry, but pile up while the coordinator is away.
    return !is_full() && !lacks_memory() && changed_.size() < options_.max_unfinished;
}

bool QueueWindow::wants_records() const {
    if (!has_capacity() || count(Place::ready) >= options_.max_locks) return false;
    return options_.max_unfinished - entries_.size() > ready_.size() / 2;
}

QueueWindow::Item& QueueWindow::insert(Offset offset,
                                       const QueuedRecord& record,
                                       int16_t deliveries) {
    if (charged(entries_.size() + 1) > 0) memory_->charge();
    const Entry entry{.record = record, .deliveries = std::max<int16_t>(deliveries, 0)};
    return *entries_.emplace_hint(entries_.end(), offset, entry);
}

/// It also passes the finished ranges that follow, so that they are not read.
void QueueWindow::move_index_end(Offset end) {
    index_end_ = end;
    for (; !loaded_.empty() && loaded_.front().first <= index_end_; loaded_.pop_front()) {
        StateRange& range = loaded_.front();
        if (is_finished(range.state)) {
            loaded_finished_ -= range.end - range.first;
            index_end_ = std::max(index_end_, range.end);
        } else if (range.end > index_end_) {
            range.first = index_end_;
            break;
        }
    }
    unread_.remove_below(index_end_);
}

void QueueWindow::skip_to(Offset end) {
    if (end <= index_end_) return;
    mark_changed(index_end_);
    for (auto range = loaded_.begin(); range != loaded_.end() && range->first < end; ++range) {
        const Offset range_end = std::min(range->end, end);
        if (range->state == RecordState::available) counters_.deleted += range_end - range->first;
        if (range->state != RecordState::archiving) continue;
        // These still get their dead letters.
        for (Offset at = range->first; at < range_end; at = at + 1) {
            Item& item = insert(at, {}, range->deliveries);
            item.second.was_rejected = range->deliveries < options_.delivery_limit;
            link(item, Place::archiving);
        }
        if (range_end < end) mark_changed(range_end);
    }
    skip_version_ = version();
    move_index_end(end);
}

void QueueWindow::add(Offset offset, const QueuedRecord& record) {
    skip_to(offset);
    if (offset < index_end_) return;
    const StateRange stored =
        !loaded_.empty() && loaded_.front().first == offset ? loaded_.front() : StateRange();
    move_index_end(offset + 1);
    Item& item =
        insert(offset, options_.obeys_headers ? record : QueuedRecord(), stored.deliveries);
    Entry& entry = item.second;
    const bool is_archiving = stored.state == RecordState::archiving;
    entry.record.key_hash = options_.orders_by_key && !is_archiving ? record.key_hash : 0;
    if (is_archiving) {
        entry.has_expired = entry.record.expires_at <= wall_;
        entry.was_rejected = entry.deliveries < options_.delivery_limit;
        return link(item, Place::archiving);
    }
    if (faults_.planted("deliver-before-due")) entry.record.deliver_at = WallTime{0};
    if (entry.record.key_hash != 0) keys_.emplace(record.key_hash, offset);
    entry.until = retry_time(entry.deliveries);
    make_available(item);
}

Offset QueueWindow::next_pending(Offset from) const {
    const auto found =
        std::find_if(entries_.lower_bound(from), entries_.end(),
                     [](const Item& item) { return item.second.place < Place::acquired; });
    return found == entries_.end() ? kNoOffset : found->first;
}

void QueueWindow::remove_pending(Offset first, Offset end) {
    for (auto next = entries_.lower_bound(first); next != entries_.end() && next->first < end;) {
        const auto& [offset, entry] = *next++;
        if (entry.place >= Place::acquired) continue;
        ++counters_.deleted;
        finish(unlink(offset));
    }
}

void QueueWindow::set_log_start(Offset log_start) {
    if (log_start <= log_start_) return;
    log_start_ = log_start;
    for (auto next = entries_.begin(); next != entries_.end() && next->first < log_start;) {
        const auto& [offset, entry] = *next++;
        if (entry.place < Place::acquired) make_available(unlink(offset));
    }
    skip_to(log_start);
}

// Time.

void QueueWindow::advance(Instant now, WallTime wall) {
    now_ = now;
    wall_ = wall;
    while (!locks_.empty() && locks_.begin()->first <= now) {
        ++counters_.expired_locks;
        release(unlink(locks_.begin()->second), /*backs_off=*/true);
    }
    while (!retries_.empty() && retries_.begin()->first <= now)
        make_available(unlink(retries_.begin()->second));
    while (!alarms_.empty() && alarms_.begin()->first <= wall)
        make_available(unlink(alarms_.begin()->second));
}

Instant QueueWindow::next_deadline() const {
    // The wall clock may be set forward meanwhile.
    constexpr int64_t kMaxSleepMs = 1000;
    Instant next = locks_.empty() ? kNever : locks_.begin()->first;
    if (!retries_.empty()) next = std::min(next, retries_.begin()->first);
    if (alarms_.empty()) return next;
    const int64_t wait = std::min(alarms_.begin()->first.value() - wall_.value(), kMaxSleepMs);
    return std::min(next, now_ + std::chrono::milliseconds(wait));
}

// Consumers.

Offset QueueWindow::next_available(Offset from) const {
    const auto next = ready_.lower_bound(from);
    return next == ready_.end() || in_flight() >= options_.max_locks ? kNoOffset : *next;
}

std::vector<size_t> QueueWindow::acquire(std::span<const LogBatch> batches,
                                         FetchBudget& budget,
                                         Acquisition& taken) {
    // A member that took the first record of every key would leave the others idle.
    const int64_t deliverable = std::min(count(Place::ready) + in_flight(), options_.max_locks);
    int64_t quota = std::max<int64_t>(deliverable / static_cast<int64_t>(taken.members), 1);
    for (const AcquiredRange& range : taken.ranges) quota -= range.end - range.first;

    std::vector<size_t> needed;
    for (size_t index = 0; !budget.is_spent && !taken.is_done;) {
        const Offset next = next_available(taken.cursor);
        while (index < batches.size() && batches[index].end <= next) ++index;
        if (next == kNoOffset || index == batches.size()) break;
        const LogBatch& batch = batches[index];
        if (next < batch.first || !batch.is_deliverable) {
            ++counters_.deleted;
            finish(unlink(next));
        } else if (batch.bytes > budget.bytes && (!budget.may_exceed || budget.has_taken)) {
            budget.is_spent = true;
        } else {
            const int64_t records = take(batch, std::min(quota, budget.records), budget, taken);
            if (records > 0) {
                needed.push_back(index);
                budget.bytes -= std::min(budget.bytes, batch.bytes);
            }
            taken.cursor = batch.end;
            quota -= records;
            budget.records -= records;
            taken.is_done = taken.is_done || quota <= 0;
            budget.is_spent = budget.is_spent || budget.records <= 0;
        }
    }
    return needed;
}

int64_t QueueWindow::take(const LogBatch& batch,
                          int64_t max_records,
                          FetchBudget& budget,
                          Acquisition& taken) {
    int64_t records = 0;
    while (records < max_records) {
        const Offset offset = next_available(taken.cursor);
        if (offset == kNoOffset || offset >= batch.end) break;
        Entry& entry = entries_.at(offset);
        if (entry.record.deliver_at > wall_) {  // The clock was set back.
            make_available(unlink(offset));
            continue;
        }
        // Records that have failed often go apart from the others.
        const int64_t limit = suspect_limit(options_, entry.deliveries, batch.end - batch.first);
        const bool is_like_last =
            !taken.ranges.empty() && taken.ranges.back().deliveries == entry.deliveries + 1;
        if (limit != 0) taken.is_done = true;
        if (taken.is_done && budget.has_taken && !is_like_last) break;
        if (limit != 0) {
            budget.is_spent = true;
            max_records = std::min(max_records, limit);
        }

        Item& item = unlink(offset);
        CHECK(wall_ < entry.record.expires_at && entry.until <= now_, "a ready record is due");
        if (entry.deliveries++ > 0) ++counters_.redeliveries;
        entry.holder = taken.holder;
        entry.until = taken.lock_end;
        link(item, Place::acquired);
        max_deliveries_ = std::max(max_deliveries_, entry.deliveries);
        acquired_end_ = std::max(acquired_end_, offset + 1);

        if (!is_like_last || taken.ranges.back().end != offset)
            taken.ranges.push_back({offset, offset, entry.deliveries});
        taken.ranges.back().end = taken.cursor = offset + 1;
        taken.expires_at = std::min(taken.expires_at, entry.record.expires_at);
        budget.has_taken = true;
        ++records;
    }
    return records;
}

void QueueWindow::cancel(const Acquisition& taken) {
    for (const AcquiredRange& range : taken.ranges) {
        for (auto next = entries_.lower_bound(range.first);
             next != entries_.end() && next->first < range.end;) {
            auto& [offset, entry] = *next++;
            if (entry.place != Place::acquired || entry.deliveries != range.deliveries) continue;
            Item& item = unlink(offset);
            --entry.deliveries;
            entry.until = {};
            make_available(item);
        }
    }
}

Status QueueWindow::acknowledge(Holder holder, std::span<const AckRange> ranges, Instant now) {
    now_ = now;
    const Offset first = start();
    for (const AckRange& range : ranges) {
        for (Offset at = std::max(range.first, first); at < range.end; at = at + 1) {
            TRY_STATUS(check_renewal(options_, range));
            const auto item = entries_.find(at);
            if (item == entries_.end() || item->second.place != Place::acquired ||
                item->second.holder != holder)
                return not_held(at);
        }
    }
    for (const AckRange& range : ranges) {
        for (Offset at = std::max(range.first, first); at < range.end; at = at + 1)
            apply(unlink(at), range.type);
    }
    return {};
}

void QueueWindow::apply(Item& item, AckType type) {
    switch (type) {
        case AckType::gap: ++counters_.deleted; return finish(item);
        case AckType::accept: ++counters_.accepted; return finish(item);
        case AckType::release: ++counters_.released; return release(item, /*backs_off=*/true);
        case AckType::reject:
            ++counters_.rejected;
            item.second.was_rejected = true;
            return give_up(item);
        case AckType::renew:
            item.second.until = now_ + options_.lock_duration;
            return link(item, Place::acquired);
    }
}

void QueueWindow::release_all(Holder holder) {
    for (auto next = locks_.begin(); next != locks_.end();) {
        const Offset offset = next++->second;
        if (entries_.at(offset).holder != holder) continue;
        ++counters_.released;
        release(unlink(offset), /*backs_off=*/false);
    }
}

// What is stored.

std::vector<DeadRecord> QueueWindow::archiving(size_t max_records) const {
    std::vector<DeadRecord> records;
    for (const Offset offset : archiving_) {
        if (records.size() == max_records) break;
        const Entry& entry = entries_.at(offset);
        records.push_back({offset, entry.deliveries, entry.was_rejected, entry.has_expired});
    }
    return records;
}

void QueueWindow::finish_archiving(std::span<const DeadRecord> records) {
    for (const DeadRecord& record : records) finish(unlink(record.offset));
}

int64_t QueueWindow::complete_count() const {
    return index_end_ - start() - std::ssize(entries_) + loaded_finished_;
}

StoredState QueueWindow::take_changes() {
    StoredState changes{
        .start = start(),
        .complete_count = static_cast<int32_t>(std::min<int64_t>(complete_count(), INT32_MAX))};
    std::vector<StateRange>& ranges = changes.ranges;
    for (const Offset offset : std::exchange(changed_, {})) {
        if (offset < (ranges.empty() ? changes.start : ranges.back().end)) continue;
        const auto next = entries_.lower_bound(offset);
        const Offset end = next == entries_.end() ? index_end_ : next->first;
        if (end > offset) {
            append_range(ranges,
                         {std::prev(next)->first + 1, end, RecordState::archived, max_deliveries_});
            continue;
        }
        StateRange range{offset, offset + 1, RecordState::available, next->second.deliveries};
        if (next->second.place == Place::archiving) range.state = RecordState::archiving;
        // It was released and acquired again, and only the release is stored.
        if (next->second.place == Place::acquired) --range.deliveries;
        append_range(ranges, range);
    }
    return changes;
}

}  // namespace ottla::share
