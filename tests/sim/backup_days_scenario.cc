// SPDX-License-Identifier: Apache-2.0
// The scenario `backup-days`: a cluster keeps its backup for two days, with the default retention and with thinning.
// All clocks jump a few minutes after each step of the work, except while something is checked. Two pipelines turn
// orders into invoices, one of them in transactions. The operator makes mistakes, and the store serves a broker badly
// or has a low quota.
//
// Invariants: a restore names each record that it lacks, except those of the last rounds. It names each group that skips
// input, and a healthy backup has no such warning. A record stays in some point for the retention after its removal, and
// then leaves the store. A thinned point can still be downloaded.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <utility>

#include "client/groups.h"
#include "client/transactions.h"
#include "protocol/add_offsets_to_txn.h"
#include "protocol/delete_records.h"
#include "protocol/delete_topics.h"
#include "protocol/txn_offset_commit.h"
#include "remote/backup/findings.h"
#include "tests/sim/backup_site.h"

namespace ottla::sim {
namespace {

using namespace std::chrono_literals;
using app::restore::RestorePlan;
using Finding = remote::BackupFinding;

constexpr Duration kDaysRetention = 24h;
constexpr Duration kClockJump = 6min;
/// Longer than the rounds of the backup, the retention and the collector together.
constexpr Duration kDaysSettleTime = 20s;
constexpr const char* kQuotaSetting = "remote.log.manager.copy.max.bytes.per.second";
constexpr std::array kLastingTopics = {"orders", "invoices", "receipts", "table", "archive"};

struct Pipeline {
    std::string group;
    std::string output;
    bool is_transactional = false;
    /// The next order.
    Offset position{0};
};

std::string output_for(Offset order) { return fmt::format("<for order {}>", order.value()); }

bool has_finding(const RestorePlan& plan, Finding::Kind kind, const std::string& subject) {
    return std::ranges::any_of(plan.findings, [&](const Finding& one) {
        return one.kind == kind && one.subject == subject;
    });
}

class BackupDays : private BackupSite {
public:
    explicit BackupDays(const ScenarioOptions& options) : BackupSite(options) {}

    ScenarioOutcome run() {
        const Values settings{{"ottla.backup.interval.ms", "500"},
                              {"log.retention.check.interval.ms", "1000"}};
        // A restore takes the normal lag from its own file.
        for (const auto& [name, value] : settings) drill.set(name, value);
        found_cluster(random.below(4) == 0 ? 1 : 3, settings);
        for (const char* const topic : kLastingTopics) create(topic);
        create("churn");
        churn_id_ = partition_id("churn");
        churn_lag_ = random.below(2) == 0 ? 0 : random.between(5, 40);
        for (const Duration day : {0h, 24h}) {
            for (int i = 0; i < 2; ++i) after(day + any_time(3h), [this] { prepare_mistake(); });
            after(day + any_time(24h), [this] { serve_badly(); });
        }
        after(any_time(24h), [this] { begin_slow_rehearsal(); });
        while (!plans_.empty() && failure.empty()) step();
        if (!has_thinned_) violate("script: no point was thinned");
        return outcome();
    }

private:
    /// Kinds of topics, by their names.
    void create(const std::string& topic) {
        Values config;
        if (topic.starts_with("table")) config = {{"cleanup.policy", "compact"}};
        if (topic.starts_with("archive"))
            config = {{"remote.storage.enable", "true"}, {"segment.ms", "3600000"}};
        create_topic(topic, config);
    }
    Duration any_time(Duration max) {
        return std::chrono::minutes(random.below(static_cast<uint64_t>(max / 1min)));
    }
    void after(Duration span, std::function<void()> action) {
        plans_.emplace(WallTime{wall_time().value() + (span / 1ms)}, std::move(action));
    }
    void jump_clocks(Duration span) {
        for (const auto& machine : world.machines())
            machine->clock().stepped_milliseconds += span / 1ms;
    }
    void step() {
        const std::chrono::milliseconds until_next(plans_.begin()->first.value() -
                                                   wall_time().value());
        jump_clocks(std::clamp<Duration>(until_next, {}, kClockJump));
        work();
        wait(500ms);
        watch_churn();
        if (plans_.begin()->first <= wall_time()) plans_.extract(plans_.begin()).mapped()();
    }

    // What clients do.

    Task<Status> produce(client::Client& client, std::string topic, std::string value) {
        const TopicPartition partition{topic, PartitionIndex{0}};
        // Compaction keeps each record of a table, and only the last one of another topic.
        std::vector<client::RecordToSend> records{
            {topic.starts_with("table") ? value : "k", value}};
        CO_TRY(const Offset offset, co_await append(client, partition, std::move(records)));
        written_[topic][offset] = {value, wall_time()};
        co_return Status();
    }
    void produce_to(const std::string& topic) {
        const std::string value = fmt::format("<{} {}>", topic, ++serial_);
        (void)attempt([&](client::Client& client) { return produce(client, topic, value); },
                      brokers);
    }
    Task<Status> process(client::Client& client, Pipeline& pipeline) {
        const TopicPartition input{"orders", PartitionIndex{0}};
        const std::string value = output_for(pipeline.position);
        if (pipeline.is_transactional) {
            CO_TRY_STATUS(co_await process_in_transaction(client, pipeline));
        } else {
            CO_TRY_STATUS(co_await produce(client, pipeline.output, value));
            client::GroupOffsets offsets{{input, pipeline.position + 1}};
            CO_TRY_STATUS(co_await client::Groups(client).commit(pipeline.group, std::move(offsets),
                                                                 deadline()));
        }
        pipeline.position = pipeline.position + 1;
        co_return Status();
    }
    Task<Status> process_in_transaction(client::Client& client, const Pipeline& pipeline) {
        const std::string& id = pipeline.group;
        const std::string value = output_for(pipeline.position);
        CO_TRY_STATUS(co_await client.topic(pipeline.output, false, deadline()));
        client::Producer producer(client, {.request_timeout = 2s, .transactional_id = id});
        std::vector<client::RecordToSend> records{{"k", value}};
        CO_TRY(const Offset offset,
               co_await producer.append(pipeline.output, 0, std::move(records), deadline()));
        CO_TRY(const auto open, co_await client::Transactions(client).describe(id, deadline()));
        CO_TRY(client::Coordinator coordinator,
               co_await client.coordinator(client::Coordinated::transaction, id, deadline()));
        protocol::AddOffsetsToTxnRequest add{id, open.producer_id, open.producer_epoch, id};
        CO_TRY(const auto added, co_await coordinator.connection->call(std::move(add), deadline()));
        if (added.error_code != 0) co_return fail(ErrorCode{added.error_code});
        protocol::TxnOffsetCommitRequest commit{id, id, open.producer_id, open.producer_epoch};
        commit.topics.push_back(
            {.name = "orders", .partitions = {{0, pipeline.position.value() + 1}}});
        CO_TRY(coordinator,
               co_await client.coordinator(client::Coordinated::group, id, deadline()));
        CO_TRY(const auto committed,
               co_await coordinator.connection->call(std::move(commit), deadline(), 4));
        if (const int16_t code = committed.topics.at(0).partitions.at(0).error_code; code != 0)
            co_return fail(ErrorCode{code});
        CO_TRY_STATUS(co_await producer.commit(deadline()));
        written_[pipeline.output][offset] = {value, wall_time()};
        co_return Status();
    }
    Task<Status> delete_records(client::Client& client, std::string topic, Offset before) {
        protocol::DeleteRecordsRequest request{{{topic, {{0, before.value()}}}}, 2000};
        CO_TRY(client::Connection * connection, co_await client.leader(topic, 0, deadline()));
        CO_TRY(const auto response, co_await connection->call(std::move(request), deadline()));
        const int16_t code = response.topics.at(0).partitions.at(0).error_code;
        co_return code == 0 ? Status() : fail(ErrorCode{code});
    }
    Task<Status> delete_topic(client::Client& client, std::string topic) {
        protocol::DeleteTopicsRequest request;
        request.topics.push_back({topic, {}});
        CO_TRY(client::Connection * connection, co_await client.any(deadline()));
        CO_TRY(const auto response, co_await connection->call(std::move(request), deadline()));
        const int16_t code = response.responses.at(0).error_code;
        co_return code == 0 ? Status() : fail(ErrorCode{code});
    }
    Task<Status> find_id(client::Client& client, std::string topic, Uuid& id) {
        CO_TRY(const client::Topic found, co_await client.topic(topic, false, deadline()));
        id = found.id;
        co_return Status();
    }
    remote::PartitionId partition_id(const std::string& topic) {
        Uuid id;
        insist(topic, [&](client::Client& client) { return find_id(client, topic, id); }, brokers);
        return {id, PartitionIndex{0}};
    }
    Task<Status> read_position(client::Client& client, std::string group, Offset& position) {
        CO_TRY(const auto offsets, co_await client::Groups(client).committed(group, deadline()));
        position = offsets.empty() ? Offset{0} : offsets.begin()->second;
        co_return Status();
    }
    void work() {
        produce_to(random.below(2) == 0 ? "table" : "archive");
        if (random.below(2) == 0) produce_to("orders");
        for (Pipeline& pipeline : pipelines_) {
            if (written_["orders"].lower_bound(pipeline.position) != written_["orders"].end())
                (void)attempt([&](client::Client& client) { return process(client, pipeline); },
                              brokers);
        }
        for (const std::string& topic : victims_) {
            if (random.below(2) == 0) produce_to(topic);
        }
        if (churn_lag_ == 0) return;
        // As Kafka Streams does with its repartition topics.
        produce_to("churn");
        const Offset before{std::ssize(written_["churn"]) - static_cast<int64_t>(churn_lag_)};
        const auto trim = [&](client::Client& client) {
            return delete_records(client, "churn", before);
        };
        if (before > Offset{0} && random.below(3) == 0) (void)attempt(trim, brokers);
    }
    Log read_restored(const std::string& topic) {
        Log log;
        insist(
            topic, [&](client::Client& client) { return read(client, topic, log, false); },
            drill_brokers);
        return log;
    }

    // A store that serves a broker badly.

    void serve_badly() {
        wait(5s);
        const std::string host = fmt::format("node-{}", random.between(1, nodes.size()));
        const uint64_t fault = random.below(5);
        const Duration end = world.now() + std::chrono::seconds(random.between(10, 45));
        store.services[host] = {.upload_delay = fault == 1 ? 3s : 0s, .is_denied = fault == 2};
        if (fault == 4) alter("", kQuotaSetting, "1");
        if (fault == 3) store.unreachable_until[host] = end;
        // That is beyond the bound for holding offsets back.
        bool jumps = fault != 0 && random.below(2) == 0;
        while (world.now() < end) {
            if (end - world.now() < 9s && std::exchange(jumps, false)) jump_clocks(3h);
            work();
            wait(std::chrono::milliseconds(random.between(1, 600)));
        }
        copy.objects = store.objects;
        store.services.clear();
        if (fault == 4) alter("", kQuotaSetting, "");
        // With slow uploads, a round's report is later than its records.
        const int64_t max_unnamed_ms = fault == 1 ? 11'000 : 5'000;
        const Result<RestorePlan> plan = start_drill({});
        if (!plan) return violate("liveness: a restore stops: " + plan.error().detail);
        wait(5s);
        std::map<std::string, Log> restored;
        for (const char* const topic : kLastingTopics) {
            restored[topic] = read_restored(topic);
            check_records(*plan, topic, restored[topic], max_unnamed_ms);
            if (fault == 0 && has_finding(*plan, Finding::Kind::behind, topic))
                violate(fmt::format("findings: the healthy backup of {} counts as behind", topic));
        }
        for (const Pipeline& pipeline : pipelines_) {
            check_group(*plan, pipeline, restored[pipeline.output]);
            if (fault == 0 && has_finding(*plan, Finding::Kind::group_may_skip, pipeline.group))
                violate("findings: a healthy backup says that a group may skip its input");
        }
        drill.kill();
        wait(kDaysSettleTime);
    }
    void check_records(const RestorePlan& plan,
                       const std::string& topic,
                       const Log& restored,
                       int64_t max_unnamed_ms) {
        const app::restore::RestoredPartition* const partition =
            plan.find(plan.image.topic(topic), 0);
        for (const auto& [offset, record] : written_[topic]) {
            const auto found = restored.find(offset);
            if (found != restored.end() && found->second == record.first) continue;
            const WallTime time = record.second;
            const auto names_it = [&](const Finding& one) {
                return (one.kind == Finding::Kind::behind || one.kind == Finding::Kind::lagging) &&
                       one.subject == topic && one.since <= time;
            };
            const bool is_recent = time >= partition->as_of() &&
                                   plan.point.time.value() - time.value() <= max_unnamed_ms;
            if (found != restored.end() ||
                (!is_recent && std::ranges::none_of(plan.findings, names_it)))
                violate(fmt::format(
                    "findings: {} of {} is lost without a finding, {} ms before the point",
                    record.first, topic, plan.point.time.value() - time.value()));
        }
    }
    void check_group(const RestorePlan& plan, const Pipeline& pipeline, const Log& output) {
        Offset position{0};
        const auto read_offset = [&](client::Client& client) {
            return read_position(client, pipeline.group, position);
        };
        insist(pipeline.group, read_offset, drill_brokers);
        if (has_finding(plan, Finding::Kind::group_may_skip, pipeline.group)) {
            if (pipeline.is_transactional) violate("findings: a transaction's commit is not held");
            return;
        }
        const auto values = std::views::values(output);
        const std::set<std::string> outputs(values.begin(), values.end());
        for (Offset order{0}; order < position; order = order + 1) {
            if (!outputs.contains(output_for(order)))
                violate(fmt::format("findings: group {} skips order {} without a finding",
                                    pipeline.group, order.value()));
        }
    }

    // Mistakes, and the age of the backup.

    void prepare_mistake() {
        constexpr std::array kKinds = {"stream", "table", "archive"};
        const std::string topic = fmt::format("{}-{}", kKinds.at(random.below(3)), ++serial_);
        create(topic);
        victims_.insert(topic);
        after(1h + any_time(2h), [this, topic] { make_mistake(topic); });
    }
    void make_mistake(const std::string& topic) {
        victims_.erase(topic);
        for (uint64_t left = random.between(1, 5); left > 0; --left) produce_to(topic);
        wait(5s);
        const WallTime before = wall_time();
        const remote::PartitionId id = partition_id(topic);
        const bool is_table = topic.starts_with("table");
        const uint64_t mistake = random.below(topic.starts_with("stream") ? 4 : is_table ? 2 : 3);
        world.note(fmt::format("operator: mistake {} with {}", mistake, topic));
        if (mistake == 0)
            insist(
                topic, [&](client::Client& client) { return delete_topic(client, topic); },
                brokers);
        if (mistake == 1 && is_table) alter(topic, "cleanup.policy", "delete");
        if (mistake == 1) alter(topic, "retention.ms", "1");
        const auto trim = [&](client::Client& client) {
            return delete_records(client, topic, Offset{-1});
        };
        if (mistake == 2) insist(topic, trim, brokers);
        if (mistake == 3) alter(topic, "cleanup.policy", "compact");
        wait(kDaysSettleTime);
        after(kDaysRetention - 1min - any_time(random.below(2) == 0 ? 1min : 10h),
              [this, topic, id, before] { undo_mistake(topic, id, before); });
        // Among many larger removals, the point after this one may be thinned.
        const Duration slack = churn_lag_ == 0 ? Duration() : kDaysRetention / 64;
        if (mistake != 3) after(kDaysRetention + slack, [this, topic] { expect_gone(topic); });
    }
    void undo_mistake(const std::string& topic, remote::PartitionId id, WallTime before) {
        // Another check may have taken this one's time.
        if (wall_time().value() - before.value() >= kDaysRetention / 1ms) return;
        wait(5s);
        copy.objects = store.objects;
        // The last point that has the records may be a little later than the mistake.
        std::optional<WallTime> at;
        for (const remote::RestorePoint& point : points(SIZE_MAX)) {
            const remote::PartitionBackupPtr backup = point.find(id);
            if (backup && backup->log_start == Offset{0} &&
                backup->records_end() > written_[topic].rbegin()->first)
                at = point.name.time;
        }
        if (!at) return violate(fmt::format("deletion: no point has all records of {}", topic));
        const Result<RestorePlan> plan = start_drill({.at = at, .is_rehearsal = true});
        if (!plan) return violate("liveness: a rehearsal stops: " + plan.error().detail);
        wait(3s);
        const Log restored = plan->image.topic(topic) ? read_restored(topic) : Log();
        for (const auto& [offset, record] : written_[topic]) {
            if (!restored.contains(offset) || restored.at(offset) != record.first)
                violate(fmt::format("deletion: {} has left the backup early", record.first));
        }
        drill.kill();
    }
    void expect_gone(const std::string& topic) {
        // After a jump of its clock, the controller looks at the trash again when a setting changes.
        alter("orders", "segment.index.bytes", std::to_string(1'000'000 + ++serial_));
        wait(kDaysSettleTime);
        for (const auto& [key, object] : store.objects) {
            if (object.bytes.text().contains('<' + topic + ' '))
                violate(fmt::format("liveness: {} still has a record of {}", key, topic));
        }
    }
    /// Its records come and go all the time, so each is in only a few points.
    void watch_churn() {
        const bool checks = random.below(20) == 0;
        std::set<Offset> stored;
        std::optional<uint64_t> later;
        for (const remote::RestorePoint& point : points(checks ? SIZE_MAX : 1)) {
            has_thinned_ = has_thinned_ || later > point.name.serial + 1;
            later = point.name.serial;
            const remote::PartitionBackupPtr backup = point.find(churn_id_);
            if (!backup) continue;
            for (Offset at = backup->log_start; at < backup->records_end(); at = at + 1) {
                stored.insert(at);
                churn_seen_[at] = std::max(churn_seen_[at], point.name.time);
            }
        }
        for (const auto& [offset, time] : churn_seen_) {
            if (checks && !stored.contains(offset) &&
                wall_time().value() - time.value() < kDaysRetention / 1ms)
                violate(fmt::format("deletion: offset {} of churn has left the backup early",
                                    offset.value()));
        }
    }
    /// It has read its point, and downloads the rest many hours later.
    void begin_slow_rehearsal() {
        const remote::BackupName name = points(1).at(0).name;
        const auto point = *store.objects.find(remote::point_key(name));
        after(14h + any_time(6h), [this, name, point] {
            copy.objects = store.objects;
            copy.objects.insert(point);
            const Result<RestorePlan> plan = drill.restore(
                {.point = {.at = name.time, .is_rehearsal = true}, .is_dry_run = true}, false);
            if (!plan || plan->point != name)
                violate("deletion: a point cannot be downloaded once it is thinned");
        });
    }

    std::multimap<WallTime, std::function<void()>> plans_;
    /// By topic and offset: the value, and the time of its acknowledgement.
    std::map<std::string, std::map<Offset, std::pair<std::string, WallTime>>> written_;
    std::array<Pipeline, 2> pipelines_{
        {{"billing", "invoices", false}, {"cash", "receipts", true}}};
    /// They get records until their mistake.
    std::set<std::string> victims_;
    /// How many of its records stay; 0 without that work.
    uint64_t churn_lag_ = 0;
    remote::PartitionId churn_id_;
    /// The time of the last point that had each offset.
    std::map<Offset, WallTime> churn_seen_;
    bool has_thinned_ = false;
    uint64_t serial_ = 0;
};

}  // namespace

ScenarioOutcome run_backup_days_scenario(const ScenarioOptions& options) {
    return BackupDays(options).run();
}

}  // namespace ottla::sim
