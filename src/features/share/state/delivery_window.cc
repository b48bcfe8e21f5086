// SPDX-License-Identifier: Apache-2.0
#include "features/share/state/delivery_window.h"

#include <fmt/format.h>

#include <algorithm>

#include "ottla/check.h"

namespace ottla::share {

DeliveryWindow::DeliveryWindow(const StoredState& stored,
                               const DeliveryOptions& options,
                               DeliveryCounters& counters,
                               const TestFaults& faults)
    : counters_(counters), faults_(faults), start_(stored.start), end_(stored.start) {
    CHECK(start_ >= Offset{0}, "the start offset is resolved");
    const RecordState hole =
        faults_.planted("skip-share-state-holes") ? RecordState::archived : RecordState::available;
    for (const StateRange& range : combine_ranges(stored.ranges, start_)) {
        extend(range.first, {.state = hole});
        const bool is_archiving = range.state == RecordState::archiving;
        extend(range.end,
               {.state =
                    is_archiving || is_finished(range.state) ? range.state : RecordState::available,
                .count = std::max<int16_t>(range.deliveries, 0),
                .was_rejected = is_archiving && range.deliveries < options.delivery_limit});
    }
    configure(options);
}

void DeliveryWindow::configure(const DeliveryOptions& options) {
    options_ = options;
    for (auto& [end, run] : runs_) {
        Delivery& delivery = run.delivery;
        if (delivery.state == RecordState::available && delivery.count >= options_.delivery_limit) {
            give_up(delivery, /*was_rejected=*/false);
        }
    }
    settle();
}

DeliveryWindow::Slice DeliveryWindow::slice(Offset first, Offset end) {
    for (const Offset cut : {first, end}) {
        const auto at = runs_.upper_bound(cut);
        if (at == runs_.end() || at->second.first >= cut) continue;
        runs_.emplace_hint(at, cut, at->second);
        at->second.first = cut;
    }
    return {runs_.upper_bound(first), runs_.upper_bound(end)};
}

void DeliveryWindow::extend(Offset end, const Delivery& delivery) {
    if (end <= end_) return;
    if (!runs_.empty() && runs_.rbegin()->second.delivery == delivery) {
        auto last = runs_.extract(std::prev(runs_.end()));
        last.key() = end;
        runs_.insert(runs_.end(), std::move(last));
    } else {
        runs_.emplace_hint(runs_.end(), end, Run{end_, delivery});
    }
    end_ = end;
}

void DeliveryWindow::change(Delivery& delivery, RecordState state) {
    CHECK(!is_finished(delivery.state), "a finished record stays finished");
    delivery = {.state = state, .count = delivery.count, .is_dirty = true};
    touch();
}

void DeliveryWindow::give_up(Delivery& delivery, bool was_rejected) {
    change(delivery, options_.has_dead_letters ? RecordState::archiving : RecordState::archived);
    delivery.was_rejected = was_rejected && options_.has_dead_letters;
}

void DeliveryWindow::release(Delivery& delivery) {
    if (delivery.count >= options_.delivery_limit) return give_up(delivery, /*was_rejected=*/false);
    change(delivery, RecordState::available);
}

void DeliveryWindow::archive_available(Offset first, Offset end) {
    extend(end, {});
    for (auto& [run_end, run] : slice(first, end)) {
        if (run.delivery.state == RecordState::available)
            change(run.delivery, RecordState::archived);
    }
    advance_start();
}

void DeliveryWindow::advance_start() {
    while (!runs_.empty() && is_finished(runs_.begin()->second.delivery.state)) {
        start_ = runs_.begin()->first;
        runs_.erase(runs_.begin());
    }
}

void DeliveryWindow::settle() {
    advance_start();
    totals_ = {};
    Offset covered = start_;
    auto previous = runs_.end();
    for (auto at = runs_.begin(); at != runs_.end(); previous = at++) {
        auto& [first, delivery] = at->second;
        CHECK(first == covered && first < at->first, "the runs have no hole and no overlap");
        covered = at->first;
        if (delivery.state == RecordState::acquired) {
            totals_.acquired += covered - first;
            totals_.next_lock_end = std::min(totals_.next_lock_end, delivery.lock_end);
        }
        if (is_finished(delivery.state)) totals_.finished += covered - first;
        if (delivery.state == RecordState::archiving) totals_.has_archiving = true;
        if (previous != runs_.end() && previous->second.delivery == delivery) {
            first = previous->second.first;
            runs_.erase(previous);
        }
    }
    CHECK(covered == end_, "the runs cover the window");
}

Offset DeliveryWindow::next_available(Offset from) const {
    for (auto at = runs_.upper_bound(from); at != runs_.end(); ++at) {
        if (at->second.delivery.state == RecordState::available)
            return std::max(from, at->second.first);
    }
    return end_ - start_ < options_.max_locks ? end_ : kNoOffset;
}

std::vector<size_t> DeliveryWindow::acquire(std::span<const LogBatch> batches,
                                            FetchBudget& budget,
                                            Acquisition& taken) {
    std::vector<size_t> needed;
    size_t index = 0;
    while (!budget.is_spent && !taken.is_done) {
        const Offset next = next_available(taken.cursor);
        while (index < batches.size() && batches[index].end <= next) ++index;
        if (next == kNoOffset || index == batches.size()) break;
        const LogBatch& batch = batches[index];
        if (next < batch.first || !batch.is_deliverable) {
            taken.cursor = next < batch.first ? batch.first : batch.end;
            archive_available(next, taken.cursor);
            continue;
        }
        const Offset before = taken.batches_end;
        take(batch, next, budget, taken);
        if (taken.batches_end != before) needed.push_back(index);
    }
    if (budget.records <= 0) budget.is_spent = true;
    settle();
    return needed;
}

void DeliveryWindow::take(const LogBatch& batch,
                          Offset first,
                          FetchBudget& budget,
                          Acquisition& taken) {
    const bool starts_batch = taken.batches_end < batch.end;
    const bool fits = batch.bytes <= budget.bytes || (budget.may_exceed && !budget.has_taken);
    if ((starts_batch && !fits) || (budget.records <= 0 && (starts_batch || budget.is_exact))) {
        budget.is_spent = true;
        return;
    }
    const auto run = runs_.upper_bound(first);
    const bool is_new = run == runs_.end();
    Delivery delivery = is_new ? Delivery() : run->second.delivery;
    const int64_t max_width = budget.is_exact ? options_.max_locks : kMaxWidth;
    Offset end = std::min(batch.end, is_new ? start_ + max_width : run->first);
    if (budget.is_exact) end = std::min(end, first + budget.records);

    // A record that crashes its consumer must not use up the attempts of its neighbours.
    if (const int64_t limit = suspect_limit(options_, delivery.count, batch.end - batch.first);
        limit != 0) {
        taken.is_done = true;
        if (budget.has_taken) return;
        budget.is_spent = true;
        end = std::min(end, first + limit);
    }
    CHECK(delivery.state == RecordState::available, "a record has one holder");
    if (delivery.count > 0) counters_.redeliveries += end - first;
    ++delivery.count;
    delivery.state = RecordState::acquired;
    delivery.holder = taken.holder;
    delivery.lock_end = taken.lock_end;
    if (is_new) {
        extend(end, delivery);
    } else {
        slice(first, end).from->second.delivery = delivery;
    }

    const AcquiredRange* const last = taken.ranges.empty() ? nullptr : &taken.ranges.back();
    const bool extends = last != nullptr && last->end == first &&
                         last->deliveries == delivery.count &&
                         (!starts_batch || first - last->first < budget.range_size);
    if (!extends) taken.ranges.push_back({first, end, delivery.count});
    taken.ranges.back().end = taken.cursor = end;
    taken.batches_end = batch.end;
    if (starts_batch) budget.bytes -= std::min(budget.bytes, batch.bytes);
    budget.records -= end - first;
    budget.has_taken = true;
}

void DeliveryWindow::cancel(const Acquisition& taken) {
    for (const AcquiredRange& range : taken.ranges) {
        for (auto& [end, run] : slice(range.first, range.end)) {
            Delivery& delivery = run.delivery;
            if (delivery.state != RecordState::acquired || delivery.count != range.deliveries)
                continue;
            delivery = {.count = static_cast<int16_t>(delivery.count - 1),
                        .is_dirty = delivery.is_dirty};
        }
    }
    configure(options_);  // The delivery limit may have been lowered meanwhile.
}

Status DeliveryWindow::check_held(Holder holder, const AckRange& range) const {
    if (range.end <= start_) return {};
    if (range.end > end_) {
        return fail(runs_.empty() ? ErrorCode::invalid_record_state : ErrorCode::invalid_request,
                    fmt::format("offset {} was not acquired", range.end.value() - 1));
    }
    TRY_STATUS(check_renewal(options_, range));
    for (auto at = runs_.upper_bound(range.first);
         at != runs_.end() && at->second.first < range.end; ++at) {
        const auto& [first, delivery] = at->second;
        if (delivery.state == RecordState::acquired && delivery.holder == holder) continue;
        return not_held(std::max(first, range.first));
    }
    return {};
}

Status DeliveryWindow::acknowledge(Holder holder, std::span<const AckRange> ranges, Instant now) {
    for (const AckRange& range : ranges) TRY_STATUS(check_held(holder, range));
    for (const AckRange& range : ranges) {
        for (auto& [end, run] : slice(range.first, range.end)) {
            switch (range.type) {
                case AckType::gap: change(run.delivery, RecordState::archived); break;
                case AckType::accept:
                    counters_.accepted += end - run.first;
                    change(run.delivery, RecordState::acknowledged);
                    break;
                case AckType::release:
                    counters_.released += end - run.first;
                    release(run.delivery);
                    break;
                case AckType::reject:
                    counters_.rejected += end - run.first;
                    give_up(run.delivery, /*was_rejected=*/true);
                    break;
                case AckType::renew: run.delivery.lock_end = now + options_.lock_duration; break;
            }
        }
    }
    settle();
    return {};
}

void DeliveryWindow::release_all(Holder holder) {
    for (auto& [end, run] : runs_) {
        if (run.delivery.state != RecordState::acquired) continue;
        if (run.delivery.holder != holder && !faults_.planted("release-other-members")) continue;
        counters_.released += end - run.first;
        release(run.delivery);
    }
    settle();
}

void DeliveryWindow::advance(Instant now, WallTime /*wall*/) {
    if (now < totals_.next_lock_end) return;
    for (auto& [end, run] : runs_) {
        if (run.delivery.state != RecordState::acquired || now < run.delivery.lock_end) continue;
        counters_.expired_locks += end - run.first;
        if (faults_.planted("ignore-delivery-limit")) {
            change(run.delivery, RecordState::available);
        } else {
            release(run.delivery);
        }
    }
    settle();
}

void DeliveryWindow::set_log_start(Offset log_start) {
    if (log_start <= start_) return;
    archive_available(start_, log_start);
    settle();
}

std::vector<DeadRecord> DeliveryWindow::archiving(size_t max_records) const {
    std::vector<DeadRecord> records;
    for (const auto& [end, run] : runs_) {
        if (run.delivery.state != RecordState::archiving) continue;
        for (Offset at = run.first; at < end && records.size() < max_records; at = at + 1) {
            records.push_back({at, run.delivery.count, run.delivery.was_rejected});
        }
    }
    return records;
}

void DeliveryWindow::finish_archiving(std::span<const DeadRecord> records) {
    for (const DeadRecord& record : records) {
        for (auto& [end, run] : slice(record.offset, record.offset + 1)) {
            CHECK(run.delivery.state == RecordState::archiving,
                  "only a dead letter ends archiving");
            change(run.delivery, RecordState::archived);
        }
    }
    settle();
}

StoredState DeliveryWindow::take_changes() {
    StoredState changes{
        .start = start_,
        .complete_count = static_cast<int32_t>(std::min<int64_t>(totals_.finished, INT32_MAX))};
    for (auto& [end, run] : runs_) {
        if (!std::exchange(run.delivery.is_dirty, false)) continue;
        StateRange range{run.first, end, run.delivery.state, run.delivery.count};
        // It was released and acquired again, and only the release is stored.
        if (range.state == RecordState::acquired) {
            range.state = RecordState::available;
            --range.deliveries;
        }
        changes.ranges.push_back(range);
    }
    return changes;
}

}  // namespace ottla::share
