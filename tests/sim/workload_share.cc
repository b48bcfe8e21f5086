// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/workload_share.h"

#include "client/configs.h"
#include "client/consumer.h"
#include "client/offsets.h"
#include "client/producer.h"
#include "features/share/state/acknowledgements.h"
#include "protocol/create_topics.h"
#include "protocol/describe_share_group_offsets.h"
#include "protocol/share_acknowledge.h"
#include "protocol/share_fetch.h"
#include "protocol/share_group_heartbeat.h"
#include "tests/sim/queue_history.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {

namespace {

using share::AckType;

constexpr const char* kWorkers = "workers";
constexpr const char* kQueue = "queue";
constexpr const char* kLetters = "dlq.queue";
constexpr int32_t kQueuePartitions = 2;
constexpr uint32_t kQueueBatches = 100;
constexpr const char* kAbortedValue = "aborted";

class QueueClient : public WorkloadClient {
protected:
    QueueClient(ClusterWorld& world, Process& process, ShareHistory& history)
        : WorkloadClient(world, process), history_(history) {}

    void report(const std::string& violation) {
        if (!violation.empty()) world_.history.fail(violation);
    }
    SleepOp rest(uint64_t max_ms) {
        return runtime_.sleep_for(std::chrono::milliseconds(random_.between(1, max_ms)));
    }
    Task<> recover(Error error) {
        expect_retriable(error, "a client of the share group");
        client_.forget(kQueue);
        client_.forget(kLetters);
        co_await back_off();
    }

    ShareHistory& history_;
};

class QueueOwner final : public QueueClient {
public:
    QueueOwner(ClusterWorld& world, Process& process, ShareHistory& history)
        : QueueClient(world, process, history),
          producer_(
              client_,
              {.compression = {world.mood.codec}, .request_timeout = std::chrono::seconds(2)}) {
        runtime_.spawn(run());
    }

private:
    Task<> run() {
        for (const auto step : {&QueueOwner::prepare, &QueueOwner::fill,
                                &QueueOwner::check_finished, &QueueOwner::read_dead_letters}) {
            while (goes_on()) {
                const Status done = co_await (this->*step)();
                if (done) break;
                co_await recover(done.error());
            }
        }
        report(history_.check_end());
        history_.is_done = true;
        --world_.clients_running;
    }

    /// The queue comes last, so a broker that has it knows the rest.
    Task<Status> prepare() {
        std::vector<client::ConfigChange> configs = {
            {"share.auto.offset.reset", "earliest"},
            {"errors.deadletterqueue.topic.name", kLetters},
            {"errors.deadletterqueue.copy.record.enable", "true"}};
        if (history_.queue != nullptr) {
            configs.push_back({"ottla.share.ordering", "key"});
            configs.push_back(
                {"ottla.share.retry.backoff.ms", std::to_string(QueueHistory::kBackoff.count())});
            configs.push_back({"ottla.share.max.unfinished.records",
                               world_.options.seed % 2 == 0 ? "100" : "1000"});
        }
        const ShareHistory::Features& features = history_.features;
        if (features.is_transactional)
            configs.push_back({"share.isolation.level", "read_committed"});
        const int16_t replicas = features.replicas > 0 ? features.replicas : world_.replicas();
        for (const std::string name : {kLetters, kQueue}) {
            protocol::CreateTopicsRequest request;
            request.timeout_ms = 1000;
            request.topics.push_back({name, kQueuePartitions, replicas, {}, {}});
            if (features.is_compacted && name == kQueue)
                request.topics[0].configs.push_back({"cleanup.policy", "compact"});
            request.topics[0].configs.push_back({"errors.deadletterqueue.group.enable", "true"});
            if (history_.queue != nullptr)
                request.topics[0].configs.push_back({"ottla.delivery.headers.enable", "true"});
            CO_TRY(const auto made, co_await ask(std::move(request), soon()));
            CO_TRY_STATUS(check_created(made.topics.at(0).error_code));
            CO_TRY_STATUS(co_await client::alter_configs(client_, client::ConfigOf::group, kWorkers,
                                                         configs, deadline()));
        }
        co_return Status();
    }

    void draw_key_and_times(client::RecordToSend& record) {
        if (random_.below(5) != 0 || history_.features.is_compacted)
            record.key = std::to_string(random_.below(40));
        int64_t time = runtime_.wall_time().value();
        for (const std::string_view name : {kDeliverAtHeader, kExpiresAtHeader}) {
            if (random_.below(6) != 0) continue;
            time += static_cast<int64_t>(random_.between(1, 5000));
            record.headers.push_back({std::string(name), std::to_string(time)});
        }
    }

    /// Each transaction has a new producer, which aborts what the previous one left open.
    Task<Result<Offset>> transact(int32_t partition,
                                  std::vector<client::RecordToSend> records,
                                  bool commits) {
        client::Producer producer(client_, {.compression = {world_.mood.codec},
                                            .request_timeout = std::chrono::seconds(2),
                                            .transactional_id = kQueue});
        const Instant until = runtime_.now() + std::chrono::seconds(20);
        Result<Offset> base =
            co_await producer.append(kQueue, partition, std::move(records), until);
        if (base && commits) {
            const Status committed = co_await producer.commit(until);
            if (!committed) base = std::unexpected(committed.error());
        }
        // A late request of an earlier producer may fence this one. The chains check which errors are legal.
        if (!base) co_return fail(ErrorCode::coordinator_not_available, base.error().detail);
        co_return base;
    }

    Task<Status> write(int32_t partition, std::vector<client::RecordToSend> records) {
        const ShareHistory::Features& features = history_.features;
        if (features.is_transactional && random_.below(4) == 0) {
            std::vector<client::RecordToSend> aborted = records;
            for (client::RecordToSend& record : aborted) {
                record.key = std::to_string(random_.below(40));
                record.value = kAbortedValue;
            }
            CO_TRY_STATUS(co_await transact(partition, std::move(aborted), /*commits=*/false));
        }
        // The batch may be stored although the request fails.
        for (const client::RecordToSend& record : records) supersede(partition, record);
        const Instant until = runtime_.now() + std::chrono::seconds(20);
        auto writing = features.is_transactional
                           ? transact(partition, records, /*commits=*/true)
                           : producer_.append(kQueue, partition, records, until);
        const Result<Offset> base = co_await std::move(writing);
        if (!base) {
            for (const client::RecordToSend& record : records)
                in_doubt_.emplace(partition, record.key.value_or(""));
            co_return std::unexpected(base.error());
        }
        int64_t& end = ends_[partition] = base->value();
        for (const client::RecordToSend& record : records) {
            supersede(partition, record);
            const PartitionedKey key{partition, record.key.value_or("")};
            latest_[key] = end;
            // A batch of a producer id that was given up may arrive after this one.
            if (!features.is_transactional && in_doubt_.contains(key)) supersede(partition, record);
            history_.produced({partition, end++}, *record.value);
        }
        co_return Status();
    }

    void supersede(int32_t partition, const client::RecordToSend& record) {
        const auto latest = latest_.find({partition, record.key.value_or("")});
        if (history_.features.is_compacted && latest != latest_.end())
            history_.superseded({partition, latest->second});
    }

    Task<Status> fill() {
        for (; batches_ < kQueueBatches && goes_on(); ++batches_) {
            const auto partition = static_cast<int32_t>(random_.below(kQueuePartitions));
            const uint64_t max_records = random_.below(20) == 0 ? 150 : 10;
            std::vector<client::RecordToSend> records(random_.between(1, max_records));
            for (client::RecordToSend& record : records) {
                record.value = std::to_string(random_.next());
                if (history_.queue != nullptr) draw_key_and_times(record);
            }
            CO_TRY_STATUS(co_await write(partition, std::move(records)));
            (void)co_await rest(600);
        }
        co_return Status();
    }

    Task<Status> check_finished() {
        (void)co_await rest(1000);
        protocol::DescribeShareGroupOffsetsRequest request;
        request.groups.push_back({.group_id = kWorkers});
        request.groups[0].topics.reset();
        CO_TRY(const auto response, co_await ask_coordinator(client::Coordinated::group, kWorkers,
                                                             std::move(request), soon()));
        CO_TRY_STATUS(check(response.groups.at(0).error_code));
        int32_t finished = 0;
        for (const auto& topic : response.groups[0].topics) {
            for (const auto& one : topic.partitions) {
                if (one.error_code == 0 && one.start_offset >= ends_[one.partition_index])
                    ++finished;
            }
        }
        if (finished == kQueuePartitions) co_return Status();
        co_return fail(ErrorCode::offset_not_available, "the group has not finished");
    }

    /// Up to a record of its own, because a deposed leader may report an old end offset.
    Task<Status> read_dead_letters() {
        for (int32_t partition = 0; partition < kQueuePartitions; ++partition) {
            const std::vector<client::RecordToSend> marker(1);
            CO_TRY(const Offset end,
                   co_await producer_.append(kLetters, partition, marker, deadline()));
            client::Consumer consumer(client_, kLetters);
            consumer.assign({{partition, Offset{0}}});
            while (consumer.positions().at(partition) < end) {
                CO_TRY(const auto letters, co_await consumer.poll(soon()));
                for (const client::ConsumedRecord& letter : letters) {
                    if (letter.headers.empty()) continue;
                    const int64_t offset = std::stoll(*letter.headers.at(2).value);
                    report(history_.dead_letter({partition, offset}, letter.value.value_or("")));
                }
            }
        }
        co_return Status();
    }

    using PartitionedKey = std::pair<int32_t, std::string>;

    client::Producer producer_;
    std::map<PartitionedKey, int64_t> latest_;
    std::set<PartitionedKey> in_doubt_;
    uint32_t batches_ = 0;
    std::map<int32_t, int64_t> ends_;
};

/// Works on one of its partitions at a time, in a session of its own.
class QueueWorker final : public QueueClient {
public:
    QueueWorker(ClusterWorld& world, Process& process, ShareHistory& history, uint32_t number)
        : QueueClient(world, process, history), number_(number) {
        runtime_.spawn(run());
    }

private:
    Task<> run() {
        while (goes_on() && !history_.is_done) {
            const Status worked = co_await work();
            for (const int64_t offset : std::exchange(held_, {}))
                history_.let_go({partition_, offset}, number_, false);
            if (worked) continue;
            const ErrorCode code = worked.error().code;
            if (code == ErrorCode::unknown_member_id || code == ErrorCode::fenced_member_epoch) {
                member_epoch_ = 0;
            } else if (code != ErrorCode::share_session_not_found &&
                       code != ErrorCode::invalid_share_session_epoch) {
                co_await recover(worked.error());
            }
        }
    }

    Task<Status> heartbeat() {
        protocol::ShareGroupHeartbeatRequest request{.group_id = kWorkers,
                                                     .member_id = std::to_string(number_),
                                                     .member_epoch = member_epoch_};
        request.subscribed_topic_names.emplace().emplace_back(kQueue);
        CO_TRY(const auto response, co_await ask_coordinator(client::Coordinated::group, kWorkers,
                                                             std::move(request), soon()));
        CO_TRY_STATUS(check(response.error_code));
        member_epoch_ = response.member_epoch;
        if (!response.assignment) co_return Status();
        const auto& topics = response.assignment->topic_partitions;
        assigned_ = topics.empty() ? std::vector<int32_t>() : topics[0].partitions;
        co_return Status();
    }

    Task<Status> work() {
        CO_TRY_STATUS(co_await heartbeat());
        if (assigned_.empty()) co_return fail(ErrorCode::leader_not_available, "no assignment");
        partition_ = assigned_[random_.below(assigned_.size())];
        CO_TRY(const client::Topic topic, co_await client_.topic(kQueue, false, deadline()));
        topic_id_ = topic.id;
        broker_ = topic.leaders.at(partition_);
        // Leaders do not check membership. With a new id, no late request acts on this session.
        session_id_ = fmt::format("{}-{}", number_, ++sessions_);
        session_epoch_ = 0;
        CO_TRY(leader_epoch_, co_await read_leader_epoch());
        for (uint64_t left = random_.between(2, 15); left > 0 && goes_on(); --left) {
            CO_TRY_STATUS(co_await fetch());
            if (held_.empty()) continue;
            const uint64_t max_ms = random_.below(15) == 0 ? 4000 : 200;
            (void)co_await rest(max_ms);
            if (random_.below(3) == 0) CO_TRY_STATUS(co_await acknowledge(/*closes=*/false));
        }
        co_return co_await acknowledge(/*closes=*/true);
    }

    template <class Request>
    Task<Result<typename Request::Response>> call(Request request) {
        const Instant until = deadline() + std::chrono::milliseconds(500);
        CO_TRY(client::Connection* const connection, co_await client_.broker(broker_, until));
        co_return co_await connection->call(std::move(request), until);
    }

    /// As the session's broker knows it.
    Task<Result<int32_t>> read_leader_epoch() {
        protocol::MetadataRequest request;
        request.topics.emplace().push_back({.name = kQueue});
        CO_TRY(const auto response, co_await call(std::move(request)));
        for (const auto& one : response.topics.at(0).partitions) {
            if (one.partition_index == partition_) co_return one.leader_epoch;
        }
        co_return fail(ErrorCode::unknown_topic_or_partition);
    }

    AckType draw_type(bool renews) {
        const uint64_t choice = random_.below(20);
        if (choice == 0) return AckType::reject;
        if (choice < 5) return AckType::release;
        return renews && choice < 10 ? AckType::renew : AckType::accept;
    }

    /// A request of the session, which acknowledges most of the records that it holds.
    template <class Request>
    Request make_request(bool renews) {
        Request request{.group_id = kWorkers,
                        .member_id = session_id_,
                        .share_session_epoch = session_epoch_++};
        request.is_renew_ack = renews;
        request.topics.push_back({topic_id_, {{partition_, {}}}});
        finishing_.clear();
        releasing_.clear();
        sent_ = world_.world.now();
        overtaken_.reset();
        for (const int64_t offset : std::exchange(held_, {})) {
            const AckType type = draw_type(renews);
            if (type == AckType::renew) held_.insert(offset);
            const bool is_lost = random_.below(40) == 0;
            const bool accepts = type == AckType::accept && !is_lost;
            if (history_.let_go({partition_, offset}, number_, accepts)) overtaken_ = offset;
            if (is_lost) continue;
            if (accepts || type == AckType::reject) finishing_.push_back(offset);
            if (type == AckType::release && history_.queue != nullptr) releasing_.push_back(offset);
            request.topics[0].partitions[0].acknowledgement_batches.push_back(
                {offset, offset, {std::to_underlying(type)}});
        }
        return request;
    }

    /// The session was still open when the request arrived.
    Task<Status> acknowledged(int16_t error) {
        if (error == 0) {
            for (const int64_t offset : finishing_)
                history_.confirmed({partition_, offset}, world_.world.now());
            for (const int64_t offset : releasing_)
                history_.queue->released({partition_, offset}, broker_, sent_);
        }
        if (overtaken_) {
            CO_TRY(const int32_t epoch, co_await read_leader_epoch());
            if (epoch == leader_epoch_) {
                report(fmt::format("share group: offset {} of partition {} was held by two members",
                                   *overtaken_, partition_));
            }
        }
        // The lock has ended, or the broker has loaded the state again and knows no acquisition.
        const ErrorCode code{error};
        if (code == ErrorCode::invalid_record_state || code == ErrorCode::invalid_request)
            co_return Status();
        co_return check(error);
    }

    [[nodiscard]] const WallClock& leader_clock() const {
        return world_.nodes.at(static_cast<size_t>(broker_.value() - 1))->machine.clock();
    }

    void check_queued(const BatchView& batch,
                      int64_t offset,
                      const ShareHistory::Delivery& delivery,
                      int64_t clock_steps) {
        std::string violation = "is acquired, but not in its batch";
        RecordIterator records(batch, codecs_.records_of(batch, INT32_MAX).value());
        for (Record record; records.next(record);) {
            if (batch.base_offset() + record.offset_delta != Offset{offset}) continue;
            violation = history_.queue->delivered({partition_, offset}, record, delivery);
            if (as_text(*record.value) == kAbortedValue) violation = "was aborted";
            const WallClock& clock = leader_clock();
            if (violation.empty() && clock.stepped_milliseconds == clock_steps)
                violation = QueueHistory::check_times(record, clock.at(delivery.sent),
                                                      clock.at(delivery.received));
        }
        if (!violation.empty())
            report(
                fmt::format("queue: offset {} of partition {} {}", offset, partition_, violation));
    }

    Task<Status> fetch() {
        auto request = make_request<protocol::ShareFetchRequest>(/*renews=*/false);
        request.max_wait_ms = 400;
        request.min_bytes = random_.below(10) == 0 ? 500 : 1;
        request.max_bytes = static_cast<int32_t>(random_.between(1, 5000));
        request.max_records = request.batch_size = static_cast<int32_t>(random_.between(1, 40));
        request.share_acquire_mode = static_cast<int8_t>(random_.below(2));
        const int64_t clock_steps = leader_clock().stepped_milliseconds;
        CO_TRY(const auto response, co_await call(std::move(request)));
        CO_TRY_STATUS(check(response.error_code));
        const auto& result = response.responses.at(0).partitions.at(0);
        const Buffer records = result.records.flatten();
        BatchCursor cursor(records.span(), BatchCursor::Crc::check);
        bool has_batch = cursor.next() == BatchStep::batch;
        for (const auto& [first, last, count] : result.acquired_records) {
            world_.world.note(
                fmt::format("worker {} holds {}..{} of partition {} at broker {}, delivery {}",
                            number_, first, last, partition_, broker_.value(), count));
            for (int64_t offset = first; offset <= last; ++offset) {
                while (has_batch && cursor.batch().last_offset() < Offset{offset})
                    has_batch = cursor.next() == BatchStep::batch;
                if (!has_batch || cursor.batch().base_offset() > Offset{offset})
                    report("share group: a response lacks an acquired record");
                const ShareHistory::Delivery delivery{number_, broker_, count, sent_,
                                                      world_.world.now()};
                report(history_.delivered({partition_, offset}, delivery));
                if (has_batch && history_.queue != nullptr)
                    check_queued(cursor.batch(), offset, delivery, clock_steps);
                held_.insert(offset);
            }
        }
        CO_TRY_STATUS(co_await acknowledged(result.acknowledge_error_code));
        co_return check(result.error_code);
    }

    Task<Status> acknowledge(bool closes) {
        auto request = make_request<protocol::ShareAcknowledgeRequest>(/*renews=*/!closes);
        if (closes) request.share_session_epoch = -1;
        CO_TRY(const auto response, co_await call(std::move(request)));
        CO_TRY_STATUS(check(response.error_code));
        if (response.responses.empty()) co_return co_await acknowledged(0);
        co_return co_await acknowledged(response.responses.at(0).partitions.at(0).error_code);
    }

    const uint32_t number_;
    int32_t member_epoch_ = 0;
    std::vector<int32_t> assigned_;
    uint32_t sessions_ = 0;

    std::string session_id_;
    int32_t session_epoch_ = 0;
    Uuid topic_id_;
    int32_t partition_ = 0;
    BrokerId broker_;
    int32_t leader_epoch_ = 0;
    std::set<int64_t> held_;
    /// Of the request in flight: what it accepts or rejects, and a record that another member got too.
    std::vector<int64_t> finishing_;
    std::optional<int64_t> overtaken_;
    std::vector<int64_t> releasing_;
    Duration sent_{};
    Codecs codecs_;
};

}  // namespace

void add_share_settings(ClusterOptions& options) {
    const ClusterMood::Settings settings = {
        {"group.share.min.record.lock.duration.ms", "1000"},
        {"group.share.record.lock.duration.ms",
         std::to_string(ShareHistory::kLockDuration.count())},
        {"group.share.delivery.count.limit", std::to_string(ShareHistory::kDeliveryLimit)},
        {"group.share.partition.max.record.locks", "100"},
        {"share.coordinator.state.topic.num.partitions", "2"},
        {"share.coordinator.snapshot.update.records.per.snapshot",
         std::to_string(options.seed % 30)},
        {"ottla.share.state.prune.interval.ms", "3000"}};
    options.wrong_settings.insert(options.wrong_settings.end(), settings.begin(), settings.end());
}

void start_share_group(ClusterWorld& world, ShareHistory& history) {
    ++world.clients_running;
    world.world.add_machine(history.features.host_prefix + "reader")
        .add_process("reader", 1)
        .start([&world, &history](Process& process) {
            return std::make_unique<QueueOwner>(world, process, history);
        });
    const uint64_t workers = world.random.between(2, 5);
    for (uint32_t i = 0; i < workers; ++i) {
        const std::string name = fmt::format("{}client-{}", history.features.host_prefix, i);
        world.world.add_machine(name).add_process(name, 1).start(
            [&world, &history, i](Process& process) {
                return std::make_unique<QueueWorker>(world, process, history, i);
            });
    }
}

}  // namespace ottla::sim
