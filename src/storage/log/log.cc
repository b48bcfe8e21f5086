// SPDX-License-Identifier: Apache-2.0
#include "storage/log/log.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "base/prefetch.h"
#include "storage/log/log_truncate.h"
#include "storage/log/reshape.h"
#include "storage/state/producer_batches.h"

namespace ottla::storage {

Log::Log(std::unique_ptr<LogInstance> instance) : instance_(std::move(instance)) {
    instance_->set_owner(*this);
}
Log::~Log() = default;

const TopicPartition& Log::name() const { return instance_->state().identity().name; }
const Uuid& Log::topic_id() const { return instance_->state().identity().topic_id; }
const std::string& Log::path() const { return instance_->state().identity().path; }
const std::string& Log::log_dir() const { return instance_->state().identity().log_dir; }
bool Log::is_offline() const { return instance_->directory().error().has_value(); }

Offset Log::log_start() const { return instance_->state().ends().log_start(); }
Offset Log::local_log_start() const { return instance_->state().ends().start(); }
Offset Log::log_end() const { return instance_->state().ends().end(); }
Offset Log::durable_end() const { return instance_->state().ends().durable(); }
Offset Log::flushed_end() const { return instance_->state().ends().flushed(); }
Offset Log::synced_end() const { return instance_->state().ends().synced(); }
uint64_t Log::size_bytes() const { return instance_->state().segments().size_bytes(); }

void Log::observe(LogObserver* observer) { instance_->observe(observer); }
const LogConfig& Log::config() const { return instance_->state().config(); }

void Log::configure(const LogConfig& config) { instance_->state().configure(config); }
Result<AppendResult> Log::append(const AppendRequest& request) {
    return instance_->state().append(request);
}
JournalAdmission& Log::admission() const { return instance_->host().admission(); }
Status Log::delete_before(Offset offset) { return instance_->state().delete_before(offset); }
void Log::note_high_watermark(Offset high_watermark) {
    instance_->state().note_high_watermark(high_watermark);
}
void Log::expire_producers(WallTime now) { instance_->state().expire_producers(now); }
void Log::note_refused(const BatchView& batch) { instance_->state().note_refused(batch); }
void Log::begin_epoch(LeaderEpoch epoch) { instance_->state().begin_epoch(epoch); }

// Each loop follows one more pointer, and is short enough for the processor to run ahead in it.
void Log::prefetch_for_append(std::span<const Log* const> logs) {
    for (const Log* log : logs) prefetch(log->instance_->state().segments());
    for (const Log* log : logs) prefetch(log->instance_->state());
    for (const Log* log : logs) {
        const LogInstance& instance = *log->instance_;
        instance.state().flush().tail().prefetch_end();
        if (!instance.state().segments().empty()) prefetch(instance.state().segments().back());
        prefetch_bytes(instance.state().epochs().table().entries().data(), 1);
    }
    for (const Log* log : logs) {
        if (!log->instance_->state().segments().empty())
            prefetch(log->instance_->state().segments().active());
    }
}

Status Log::roll() {
    LogInstance& log = *instance_;
    TRY_STATUS(log.state().usable());
    if (log.state().segments().active().size() == 0) return {};
    log.state().roll_to(log.state().ends().end());
    return {};
}

Result<Offset> Log::delete_records(Offset before) {
    LogInstance& log = *instance_;
    const Offset wanted = before == kNoOffset ? log.state().ends().high_watermark() : before;
    if (wanted < Offset{0} || wanted > log.state().ends().high_watermark()) {
        return fail(
            ErrorCode::offset_out_of_range,
            fmt::format("{}: cannot delete records before offset {}, which is above the "
                        "high watermark {}",
                        path(), wanted.value(), log.state().ends().high_watermark().value()));
    }
    TRY_STATUS(delete_before(wanted));
    return log_start();
}

Task<Status> Log::sync_start() {
    // A copy that is about to take its place may have missed the start that is asked for.
    return reshape(*this, [](LogInstance& log) {
        return log.directory().journal().wait_durable(log.state().marked_group());
    });
}

Task<Status> Log::truncate_to(Offset offset) {
    return reshape(*this, [offset](LogInstance& log) { return truncate_log(log, offset); });
}

Offset Log::noted_high_watermark() const { return instance_->state().ends().high_watermark(); }

Offset Log::last_stable_offset() const { return instance_->state().last_stable_offset(); }

std::optional<Offset> Log::first_open_transaction() const {
    return instance_->state().producers().first_open_transaction();
}

const LeaderEpochs& Log::epochs() const { return instance_->state().epochs().table(); }

LeaderEpoch Log::latest_epoch() const { return instance_->state().epochs().latest(); }

EpochEnd Log::end_offset_for_epoch(LeaderEpoch epoch) const {
    return instance_->state().epochs().end_of(epoch, log_end());
}

LeaderEpoch Log::epoch_at(Offset offset) const {
    return instance_->state().epochs().table().epoch_at(offset);
}

Task<Status> Log::restart_at(Offset offset) {
    if (offset < log_end()) {
        co_return fail(ErrorCode::offset_out_of_range,
                       fmt::format("{0}: cannot restart the log at offset {2}, below its log end "
                                   "offset {1}",
                                   path(), log_end().value(), offset.value()));
    }
    auto change = [offset](LogInstance& log) { return restart_log(log, offset); };
    co_return co_await reshape(*this, change);
}

const ProducerState& Log::producers() const { return instance_->state().producers(); }

bool Log::begins_transaction(const BatchView& batch) const {
    if (!batch.is_transactional() || batch.is_control()) return false;
    const std::optional<ProducerFacts> known =
        instance_->state().producers().find(batch.producer_id());
    if (known && known->transaction_start && known->epoch == batch.producer_epoch()) return false;
    const auto checked = instance_->state().producers().check(producer_batch(batch));
    return checked && !*checked;
}

Result<LogSlice> Log::read(Offset from, size_t max_bytes, Offset upper, bool at_least_one) const {
    return instance_->view().read_memory({from, upper, max_bytes, at_least_one});
}

// These are coroutines, so that they read the instance that the log has when they start.
Task<Result<LogSlice>> Log::read_cold(
    Offset from, size_t max_bytes, Offset upper, bool at_least_one, ReadUse use) {
    const Wanted wanted{from, upper, max_bytes, at_least_one, use == ReadUse::fetch_unread};
    co_return co_await instance_->reader().read_cold(wanted, use != ReadUse::internal);
}

bool Log::is_cold(Offset from) const { return instance_->view().is_cold(from); }

void Log::prefetch_cold(Offset from, size_t max_bytes, Offset upper, ReadUse use) {
    instance_->reader().prefetch({from, upper, max_bytes, true, use == ReadUse::fetch_unread});
}

Task<Result<std::vector<AbortedTransaction>>> Log::aborted_transactions(Offset from, Offset to) {
    co_return co_await instance_->reader().aborted_transactions(from, to);
}

Task<Result<std::optional<TimestampedOffset>>> Log::offset_for_timestamp(WallTime at) {
    co_return co_await instance_->reader().offset_for_timestamp(at);
}

Task<Result<std::optional<TimestampedOffset>>> Log::max_timestamp() {
    co_return co_await instance_->reader().max_timestamp();
}

size_t Log::bytes_between(Offset from, Offset to) const {
    const LogTail& tail = instance_->state().flush().tail();
    if (from >= to) return 0;
    if (tail.empty() || from < tail.front().base) return std::numeric_limits<size_t>::max();
    size_t bytes = 0;
    for (uint64_t at = tail.find(from); at < tail.end() && tail.at(at).last < to; ++at) {
        bytes += tail.at(at).bytes;
    }
    return bytes;
}

Task<Result<CommittedSlice>> Log::read_committed(
    Offset from, size_t max_bytes, Offset upper, bool at_least_one, ReadUse use) {
    // Each further attempt means that the log was truncated or moved during the read.
    constexpr int kMaxAttempts = 16;
    constexpr Duration kPlantedDelay = std::chrono::milliseconds(20);
    for (int attempts = 1;; ++attempts) {
        LogInstance& log = *instance_;
        const Gate::Pass pass = log.users().enter();
        auto records = read(from, max_bytes, upper, at_least_one);
        if (!records && records.error().code == ErrorCode::would_block) {
            records = co_await read_cold(from, max_bytes, upper, at_least_one, use);
        }
        if (!records) co_return std::unexpected(records.error());
        if (records->bytes.empty()) co_return CommittedSlice{*std::move(records), {}};
        // Nobody ran since the read looked at the log's generation, and nobody runs before the list
        // holds its segments: they are the same. A swap or retention does not hurt it from here on, a
        // truncation takes entries out of them.
        const uint64_t generation = log.state().segments().generation();
        const uint64_t cuts = log.state().segments().cuts();
        if (log.directory().settings().faults.planted("list-aborted-later")) {
            static_cast<void>(co_await log.directory().runtime().sleep_for(kPlantedDelay));
        }
        auto aborted = co_await aborted_transactions(from, records->next);
        // Its copy in another directory may have taken its place: that one counts for itself.
        const bool moved = instance_.get() != &log;
        if (aborted && cuts == log.state().segments().cuts() && !moved) {
            co_return CommittedSlice{*std::move(records), *std::move(aborted)};
        }
        const bool overtaken =
            (moved || generation != log.state().segments().generation()) && attempts < kMaxAttempts;
        if (overtaken) continue;
        if (!aborted) co_return std::unexpected(aborted.error());
        co_return fail(ErrorCode::kafka_storage_error,
                       fmt::format("{} was truncated repeatedly during the read", path()));
    }
}

void Log::exchange(Log& other) {
    std::swap(instance_, other.instance_);
    instance_->set_owner(*this);
    other.instance_->set_owner(other);
}

}  // namespace ottla::storage
