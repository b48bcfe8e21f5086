// SPDX-License-Identifier: Apache-2.0
#include "node/audit/audit_log.h"

#include <fmt/format.h>

#include "audit/file_sink.h"
#include "base/backoff.h"
#include "base/json_writer.h"
#include "base/settings/access.h"
#include "config/node_facts.h"
#include "config/topic_config.h"
#include "controller/topic_names.h"
#include "node/audit/audit_topic.h"
#include "ottla/log.h"
#include "storage/segment/file_names.h"

namespace ottla::node {

namespace {

using namespace std::chrono_literals;

constexpr Duration kCollectInterval = 200ms;
constexpr BackoffPolicy kWriteBackoff{kCollectInterval, 1s};
constexpr Duration kHeadInterval = 1h;
/// Fewer are normal while a cluster starts or a leader moves.
constexpr uint64_t kFailuresBeforeWarning = 8;
constexpr size_t kMaxPendingBytes = 1024UZ * 1024;
constexpr uint64_t kLinesPerTurn = 64;

Task<std::vector<std::string>> take_events(server::Frontend& shard, bool is_last) {
    const WallTime now = shard.runtime().wall_time();
    if (is_last) shard.audit()->end_window(now);
    co_return shard.audit()->take(now);
}

}  // namespace

Status check_audit_settings(const Settings& settings) {
    const std::string topic = settings.text(setting::kOttlaAuditTopic);
    if (topic.empty()) return {};
    if (!settings.text(setting::kOttlaAuditFile).empty()) {
        return fail(ErrorCode::invalid_config,
                    "ottla.audit.file and ottla.audit.topic are both set: set only one");
    }
    if (controller::check_topic_characters(topic) && !broker::is_internal_topic(topic)) return {};
    return fail(
        ErrorCode::invalid_config,
        fmt::format("ottla.audit.topic={}: must be a valid name of a non-internal topic", topic));
}

AuditLog::AuditLog(server::Frontend& first, broker::Produce& produce)
    : first_(first),
      produce_(produce),
      key_(first_.services().node.settings.find(setting::kOttlaAuditKey).value_or("")),
      stops_(first_.runtime()),
      inside_(first_.runtime()) {
    const Settings& settings = first_.services().node.settings;
    if (settings.text(setting::kOttlaAuditFile).empty() &&
        settings.text(setting::kOttlaAuditTopic).empty())
        return;
    const audit::QueueLimits limits{
        .bytes = static_cast<size_t>(settings.number(setting::kOttlaAuditQueueBytes)),
        .window_ms = settings.number(setting::kOttlaAuditSampleMs)};
    for (uint32_t index = 0; index < first.router().count_with_control(); ++index) {
        server::Frontend& shard = first.instance_on(ShardIndex{index});
        Counter& dropped = shard.services().metrics.counter(
            "ottla_audit_dropped_events_total", "Audit events dropped because the queue was full.");
        shard.audit_to(queues_.emplace_back(limits, dropped));
    }
    pending_bytes_ = &first_.services().metrics.gauge("ottla_audit_pending_bytes",
                                                      "Audit lines that could not be stored yet.");
}

Task<Status> AuditLog::start(std::string directory) {
    if (queues_.empty()) co_return Status();
    const Settings& settings = first_.services().node.settings;
    std::unique_ptr<audit::Sink> sink;
    if (const std::string topic = settings.text(setting::kOttlaAuditTopic); !topic.empty()) {
        destination_ = "topic " + topic;
        sink =
            std::make_unique<AuditTopic>(first_.services(), produce_, topic,
                                         storage::join_path(directory, storage::kAuditOutboxFile));
    } else {
        destination_ = settings.text(setting::kOttlaAuditFile);
        audit::FileOptions options{
            .path = destination_,
            .rotate_bytes = static_cast<uint64_t>(settings.number(setting::kOttlaAuditFileBytes)),
            .kept = static_cast<size_t>(settings.number(setting::kOttlaAuditFileCount))};
        sink = std::make_unique<audit::FileSink>(first_.services().ports.files, std::move(options));
    }
    const Result<audit::Resumed> resumed = co_await sink->open();
    if (!resumed) {
        co_return fail(resumed.error().code,
                       fmt::format("audit log {}: {}", destination_, resumed.error().detail));
    }
    sink_ = std::move(sink);
    head_ = resumed->head;
    head_.node = first_.services().node.id.value();
    JsonWriter event;
    event.key("event").text("start").key("discarded_bytes").number(resumed->discarded_bytes);
    add_own_event(event.take());
    first_.runtime().spawn(write_loop());
    co_return Status();
}

Task<> AuditLog::stop() {
    if (!sink_ || std::exchange(stopping_, true)) co_return;
    stops_.notify_all();
    co_await inside_.close();
    // A stop event says that nothing is missing before it.
    if (sink_->pending_bytes() < kMaxPendingBytes) {
        co_await collect();
        add_own_event(R"("event":"stop")");
    }
    const Status closed = co_await sink_->close();
    if (closed) {
        log_head();
    } else {
        first_.services().log.write(
            LogLevel::error,
            fmt::format("audit log {}: {} bytes could not be written before "
                        "shutdown: {}",
                        destination_, sink_->pending_bytes(), closed.error().detail));
    }
}

Task<> AuditLog::write_loop() {
    const Gate::Pass pass = inside_.enter();
    Backoff backoff(first_.runtime(), kWriteBackoff);
    while (pass && !stopping_) {
        if (sink_->pending_bytes() < kMaxPendingBytes) co_await collect();
        const Status flushed = co_await sink_->flush();
        report(flushed);
        if (flushed) backoff.reset();
        auto over = first_.runtime().sleep_for(flushed ? kCollectInterval : backoff.next());
        auto stops = stops_.wait();
        if (!stopping_) (void)co_await when_any(over, stops);
    }
}

Task<> AuditLog::collect() {
    for (uint32_t index = 0; index < first_.router().count_with_control(); ++index) {
        auto work = [is_last = stopping_](server::Frontend& there) {
            return take_events(there, is_last);
        };
        auto taking = first_.on(ShardIndex{index}, std::move(work));
        const std::vector<std::string> events = co_await std::move(taking);
        for (const std::string& event : events) {
            sink_->add(audit::seal(head_, event, key_));
            // Requests of this shard do not wait for a burst to be hashed.
            if (head_.sequence % kLinesPerTurn == 0) co_await first_.runtime().yield();
        }
    }
}

void AuditLog::add_own_event(std::string_view members) {
    sink_->add(audit::seal(head_, audit::with_time(first_.runtime().wall_time(), members), key_));
}

void AuditLog::report(const Status& flushed) {
    pending_bytes_->set(static_cast<int64_t>(sink_->pending_bytes()));
    if (flushed) {
        const bool had_warned = std::exchange(failures_, 0) >= kFailuresBeforeWarning;
        if (had_warned || first_.runtime().now() >= next_head_in_log_) log_head();
    } else if (++failures_ == kFailuresBeforeWarning) {
        first_.services().log.write(
            LogLevel::warning,
            fmt::format("cannot write audit log {}, retrying: {} ({})", destination_,
                        flushed.error().detail, name_of(flushed.error().code)));
    }
}

/// The server log usually leaves the machine: `ottla audit verify --expect` takes the hash from there.
void AuditLog::log_head() {
    next_head_in_log_ = first_.runtime().now() + kHeadInterval;
    first_.services().log.write(LogLevel::info,
                                fmt::format("audit log {} is at seq {}, hash {}", destination_,
                                            head_.sequence, head_.hash));
}

}  // namespace ottla::node
