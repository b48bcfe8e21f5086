// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/workload_expiry.h"

#include <fmt/format.h>

#include "client/producer.h"
#include "protocol/create_topics.h"
#include "protocol/delete_records.h"
#include "protocol/offset_commit.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {

namespace {

constexpr const char* kTableTopic = "table";
constexpr const char* kQueueTopic = "queue";
constexpr int32_t kTablePartitions = 2;
constexpr int32_t kQueuePartitions = 4;
/// A key is deleted when so many newer ones exist, and is never written again.
constexpr uint64_t kLiveKeys = 10;

class ExpiryWriter final : public WorkloadClient {
public:
    ExpiryWriter(ClusterWorld& world, Process& process, Duration length)
        : WorkloadClient(world, process), end_(runtime_.now() + length), producer_(client_, {}) {
        for (const Step step : {&ExpiryWriter::update_keys, &ExpiryWriter::transact,
                                &ExpiryWriter::trim, &ExpiryWriter::commit_offset}) {
            ++world_.clients_running;
            runtime_.spawn(repeat(step));
        }
    }

private:
    using Step = Task<Status> (ExpiryWriter::*)();

    /// Expiry explains errors that are otherwise fatal, so a step only has to succeed in the end.
    Task<> repeat(Step step) {
        Status done;
        while (goes_on() && (runtime_.now() < end_ || !done)) {
            done = co_await create_topics();
            if (done) done = co_await (this->*step)();
            if (!done) {
                world_.world.note(fmt::format("expiry writer: {} {}", name_of(done.error().code),
                                              done.error().detail));
                client_.forget(kQueueTopic);
            }
            co_await pause();
        }
        --world_.clients_running;
    }

    Task<> pause() {
        const auto span = static_cast<int64_t>(random_.between(10, 1500));
        (void)co_await runtime_.sleep_for(std::chrono::milliseconds(span));
    }

    Task<Status> create_topics() {
        if (has_topics_) co_return Status();
        protocol::CreateTopicsRequest request;
        request.timeout_ms = 1000;
        request.topics.push_back({kTableTopic,
                                  kTablePartitions,
                                  world_.replicas(),
                                  {},
                                  {{"cleanup.policy", "compact"}}});
        request.topics.push_back(
            {kQueueTopic, kQueuePartitions, world_.replicas(), {}, {{"retention.ms", "15000"}}});
        CO_TRY(const auto response, co_await ask(std::move(request), soon()));
        for (const auto& topic : response.topics) CO_TRY_STATUS(check_created(topic.error_code));
        has_topics_ = true;
        co_return Status();
    }

    Task<Status> update_keys() {
        const uint64_t key = next_key_++;
        const std::vector<client::RecordToSend> records = {
            {.key = std::to_string(key), .value = "value"},
            {.key = std::to_string(key - kLiveKeys), .value = std::nullopt},
            {.key = "counter", .value = std::to_string(key)}};
        const auto partition = static_cast<int32_t>(key % kTablePartitions);
        CO_TRY_STATUS(co_await producer_.append(kTableTopic, partition, records, deadline()));
        co_return Status();
    }

    /// The next producer with the same id aborts what this one leaves open.
    Task<Status> transact() {
        const std::string id = fmt::format("expiring-{}", transactional_id_);
        client::Producer producer(client_, {.transactional_id = id});
        const bool commits = runtime_.now() >= end_ || random_.below(2) == 0;
        const std::vector<client::RecordToSend> records = {
            {.key = commits ? "committed" : id,
             .value = commits ? id : std::string(kAbortedValue)}};
        const auto partition = static_cast<int32_t>(random_.below(kTablePartitions));
        CO_TRY_STATUS(co_await producer.append(kTableTopic, partition, records, deadline()));
        co_await pause();
        if (!commits) co_return fail(ErrorCode::cancelled, "the transaction is left open");
        CO_TRY_STATUS(co_await producer.commit(deadline()));
        ++transactional_id_;
        co_return Status();
    }

    Task<Status> trim() {
        const auto partition = static_cast<int32_t>(random_.below(kQueuePartitions));
        const std::vector records(3, client::RecordToSend{.value = std::string(300, 'q')});
        client::Producer producer(client_, {});
        CO_TRY(const Offset first,
               co_await producer.append(kQueueTopic, partition, records, deadline()));
        protocol::DeleteRecordsRequest request;
        request.timeout_ms = 1000;
        request.topics.push_back({kQueueTopic, {{partition, first.value() + 1}}});
        const Instant until = deadline();
        CO_TRY(client::Connection * leader, co_await client_.leader(kQueueTopic, partition, until));
        CO_TRY(const auto response, co_await leader->call(std::move(request), until));
        co_return check(response.topics.at(0).partitions.at(0).error_code);
    }

    /// Version 4 is the last in which a commit names its own retention time.
    Task<Status> commit_offset() {
        const std::string group = fmt::format("expiring-{}", next_key_ / kLiveKeys);
        protocol::OffsetCommitRequest request;
        request.group_id = group;
        request.retention_time_ms = random_.below(2) == 0 ? -1 : 5000;
        request.topics.push_back({.name = kTableTopic, .partitions = {{0, 1}}});
        CO_TRY(const auto response, co_await ask_coordinator(client::Coordinated::group, group,
                                                             std::move(request), soon(), 4));
        co_return check(response.topics.at(0).partitions.at(0).error_code);
    }

    const Instant end_;
    client::Producer producer_;
    bool has_topics_ = false;
    uint64_t next_key_ = kLiveKeys;
    uint64_t transactional_id_ = 0;
};

void draw_setting(ClusterOptions& options, std::string_view name, uint64_t low, uint64_t high) {
    const uint64_t value = Random(options.seed).fork(hash_of(name)).between(low, high);
    options.wrong_settings.emplace_back(name, std::to_string(value));
}

}  // namespace

void add_fast_compaction(ClusterOptions& options) {
    draw_setting(options, "log.roll.ms", 500, 4000);
    draw_setting(options, "log.cleaner.backoff.ms", 200, 3000);
    draw_setting(options, "log.cleaner.delete.retention.ms", 0, 5000);
    options.wrong_settings.emplace_back("log.cleaner.min.cleanable.ratio", "0.01");
}

void add_fast_expiry(ClusterOptions& options) {
    draw_setting(options, "producer.id.expiration.ms", 1000, 8000);
    draw_setting(options, "transactional.id.expiration.ms", 2000, 10'000);
    draw_setting(options, "log.retention.check.interval.ms", 500, 3000);
    draw_setting(options, "offsets.retention.check.interval.ms", 500, 3000);
    draw_setting(options, "transaction.remove.expired.transaction.cleanup.interval.ms", 500, 3000);
    options.wrong_settings.emplace_back("offsets.retention.minutes", "1");
}

void start_expiry_writer(ClusterWorld& world, Duration length) {
    Process& process = world.world.add_machine("client-0").add_process("writer", 1);
    process.start([&world, length](Process& started) {
        return std::make_unique<ExpiryWriter>(world, started, length);
    });
}

}  // namespace ottla::sim
