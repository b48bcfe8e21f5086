// SPDX-License-Identifier: Apache-2.0
// Brokers with real shards, servers, disks and sockets, and metadata that the test writes: replication between
// brokers without a quorum. The test elects; ISR changes that leaders ask for are judged as a controller does.
#pragma once

#include "config/storage_settings.h"
#include "metadata/delta.h"
#include "node/partitions/partition_manager.h"
#include "protocol/alter_partition.h"
#include "protocol/delete_records.h"
#include "server/server.h"
#include "storage/directory/log_directory.h"
#include "tests/unit/broker/broker_world.h"
#include "tests/unit/server/without_node.h"

namespace ottla::test {

inline constexpr Uuid kReplicatedTopic{{7, 7}};

class BareBroker;

/// What a quorum would agree on.
class WrittenMetadata {
public:
    void commit(const std::vector<protocol::MetadataRecord>& records);
    protocol::AlterPartitionResponse alter(const protocol::AlterPartitionRequest& request);
    void join(BareBroker& broker) { brokers_.push_back(&broker); }
    void leave(BareBroker& broker) { std::erase(brokers_, &broker); }

    metadata::ImagePtr image = std::make_shared<const metadata::MetadataImage>();
    /// Asked for, decided or not.
    int isr_requests = 0;

private:
    ErrorCode judge(const metadata::Partition& now,
                    const protocol::AlterPartitionRequest::PartitionData& wanted) const;
    std::vector<BareBroker*> brokers_;
};

class BareBroker final : public sim::Program,
                         public broker::ControllerLink,
                         public broker::DirectoryWatcher {
public:
    BareBroker(BrokerId id,
               sim::Process& process,
               const Settings& settings,
               WrittenMetadata& metadata)
        : metadata_(metadata),
          ports_(process.ports(0)),
          shard_count_(process.shard_count()),
          changed_(ports_.runtime) {
        facts_.id = id;
        facts_.settings = settings;
        facts_.cluster_id = "cluster";
        facts_.listeners = {{"PLAINTEXT", "", 9092}};
        facts_.shard_count = shard_count_;
        const auto storage = broker::storage_settings(facts_.settings, facts_);
        std::vector<server::Frontend*> frontends;
        for (const Ports& ports : process.all_ports()) {
            shards_.push_back(std::make_unique<broker::Shard>(ports, facts_, log, storage));
            all_.push_back(shards_.back().get());
            frontends.push_back(&node::add_features_without_node(*all_.back()).frontend);
        }
        for (broker::Shard* const shard : all_) shard->join(all_, *this, *this);
        partitions_ = std::make_unique<node::PartitionManager>(facts_, *all_.front(), log);
        server_ = std::make_unique<server::Server>(*frontends.front());
    }
    ~BareBroker() override { metadata_.leave(*this); }

    Task<Status> start() {
        const auto storage = broker::storage_settings(facts_.settings, facts_);
        CO_TRY(directory_, co_await storage::LogDirectory::open(ports_, "/data", storage));
        storage::MetaProperties meta;
        meta.cluster_id = facts_.cluster_id;
        meta.node_id = facts_.id;
        meta.directory_id.bytes[0] = static_cast<uint8_t>(facts_.id.value());
        if (directory_->is_empty()) CO_TRY_STATUS(co_await directory_->format(meta));
        CO_TRY_STATUS(co_await directory_->replay());
        CO_TRY_STATUS(co_await directory_->begin_serving());
        const std::vector<storage::ServedDirectory> served{directory_->served()};
        for (uint32_t i = 0; i < shard_count_; ++i) {
            auto work = [served](broker::Shard& there) { return there.store().prepare(served); };
            CO_TRY_STATUS(co_await all_[0]->on(ShardIndex{i}, std::move(work)));
        }
        partitions_->found(directory_->logs(), {}, served);
        CO_TRY([[maybe_unused]] const auto bound, co_await server_->listen(facts_.listeners));
        metadata_.join(*this);
        CO_TRY_STATUS(co_await partitions_->load(metadata_.image));
        co_await server_->serve();
        CO_TRY_STATUS(co_await directory_->finish_recovery());
        for (uint32_t i = 0; i < shard_count_; ++i) {
            auto work = [](broker::Shard& there) { return begin_writing(there); };
            CO_TRY_STATUS(co_await all_[0]->on(ShardIndex{i}, std::move(work)));
        }
        ports_.runtime.spawn(apply_loop());
        co_return Status();
    }
    void show(metadata::ImagePtr image, metadata::MetadataChanges changes) {
        news_.emplace_back(std::move(image), std::move(changes));
        changed_.notify_all();
    }
    /// Of the first partition.
    [[nodiscard]] ShardIndex owner() const { return all_[0]->router().owner_of(kFirst); }
    replication::Partition* partition() { return all_[owner().value()]->partitions().find(kFirst); }

    Task<Result<Buffer>> ask(controller::ControllerAsk ask) override {
        if (ask.key != protocol::ApiKey::alter_partition) {
            co_return fail(ErrorCode::not_controller, "this test has none");
        }
        (void)co_await ports_.runtime.sleep_for(1ms);
        auto request = protocol::decode<protocol::AlterPartitionRequest>(ask.body, ask.version);
        CO_TRY_STATUS(request ? Status() : std::unexpected(request.error()));
        co_return protocol::encode(ask.version, metadata_.alter(*request)).flatten();
    }
    [[nodiscard]] BrokerEpoch broker_epoch() const override { return BrokerEpoch{-1}; }
    [[nodiscard]] Instant metadata_valid_until() override { return kNever; }
    Task<Status> assign_directories(std::vector<broker::AssignedLog>) override {
        co_return Status();
    }
    broker::NodeReport report() const override { return {}; }
    void recreate_log(const broker::PartitionKey&, LeaderEpoch, bool) override {}
    void log_moved(const broker::AssignedLog&) override {}
    void directory_lost(const std::string&, const Error&) override {}

    KeptLines log;

private:
    static Task<Status> begin_writing(broker::Shard& there) {
        CO_TRY_STATUS(co_await there.store().begin_writing("/data"));
        there.partitions().replica_events().begin_following("/data");
        co_return Status();
    }
    static constexpr broker::PartitionKey kFirst{kReplicatedTopic, PartitionIndex{0}};

    Task<> apply_loop() {
        while (true) {
            if (news_.empty()) {
                (void)co_await changed_.wait();
                continue;
            }
            auto [image, changes] = std::move(news_.front());
            news_.erase(news_.begin());
            auto applying = partitions_->apply(std::move(image), std::move(changes));
            (void)co_await std::move(applying);
        }
    }

    WrittenMetadata& metadata_;
    Ports ports_;
    const uint32_t shard_count_;
    broker::NodeFacts facts_;
    std::vector<std::unique_ptr<broker::Shard>> shards_;
    std::vector<broker::Shard*> all_;
    std::unique_ptr<storage::LogDirectory> directory_;
    std::unique_ptr<node::PartitionManager> partitions_;
    std::unique_ptr<server::Server> server_;
    std::vector<std::pair<metadata::ImagePtr, metadata::MetadataChanges>> news_;
    Event changed_;
};

inline void WrittenMetadata::commit(const std::vector<protocol::MetadataRecord>& records) {
    metadata::MetadataDelta delta(*image);
    for (const auto& record : records) {
        const Status replayed = delta.replay(record);
        CHECK(replayed.has_value(), "the test writes sound metadata");
    }
    image = delta.finish(image->end + static_cast<int64_t>(records.size()), LeaderEpoch{1},
                         WallTime{1});
    for (BareBroker* const broker : brokers_) broker->show(image, delta.changes());
}

inline ErrorCode WrittenMetadata::judge(
    const metadata::Partition& now,
    const protocol::AlterPartitionRequest::PartitionData& wanted) const {
    if (wanted.leader_epoch != now.leader_epoch.value()) return ErrorCode::fenced_leader_epoch;
    if (wanted.partition_epoch != now.partition_epoch) return ErrorCode::invalid_update_version;
    for (const auto& member : wanted.new_isr_with_epochs) {
        const metadata::Broker* const broker = image->broker(BrokerId{member.broker_id});
        const bool is_it =
            broker != nullptr && !broker->fenced &&
            (member.broker_epoch == -1 || member.broker_epoch == broker->epoch.value());
        if (!is_it) return ErrorCode::ineligible_replica;
    }
    return ErrorCode::none;
}

inline protocol::AlterPartitionResponse WrittenMetadata::alter(
    const protocol::AlterPartitionRequest& request) {
    ++isr_requests;
    protocol::AlterPartitionResponse response;
    std::vector<protocol::MetadataRecord> records;
    for (const auto& topic : request.topics) {
        auto& answers = response.topics.emplace_back();
        answers.topic_id = topic.topic_id;
        for (const auto& wanted : topic.partitions) {
            const metadata::TopicPtr known = image->topic(topic.topic_id);
            const metadata::Partition& now =
                *known->partition(PartitionIndex{wanted.partition_index});
            auto& answer = answers.partitions.emplace_back();
            answer.partition_index = wanted.partition_index;
            answer.error_code = wire_code(judge(now, wanted));
            if (answer.error_code != 0) continue;
            protocol::PartitionChangeRecord change;
            change.partition_id = wanted.partition_index;
            change.topic_id = topic.topic_id;
            change.isr.emplace();
            for (const auto& member : wanted.new_isr_with_epochs) {
                change.isr->push_back(member.broker_id);
            }
            answer.leader_id = now.leader.value();
            answer.leader_epoch = now.leader_epoch.value();
            answer.partition_epoch = now.partition_epoch + 1;
            answer.isr = *change.isr;
            records.emplace_back(std::move(change));
        }
    }
    if (!records.empty()) commit(records);
    return response;
}

inline Task<Status> start_bare(BareBroker& broker) { co_return co_await broker.start(); }

class ReplicaCluster : public testing::Test {
protected:
    /// Of each broker.
    explicit ReplicaCluster(std::vector<uint32_t> shards = {1, 1, 1}) : world_(1) {
        (void)settings_.set("replica.lag.time.max.ms", "2000", Settings::Source::file);
        for (const uint32_t count : shards) {
            const std::string name = "broker-" + std::to_string(processes_.size() + 1);
            processes_.push_back(&world_.add_machine(name).add_process("broker", count));
        }
        laptop_ = &world_.add_machine("laptop").add_process("client", 1);
        laptop_->start();
    }

    void start(int32_t id) {
        sim::Process& process = this->process(id);
        process.start([this, id](sim::Process& self) {
            return std::make_unique<BareBroker>(BrokerId{id}, self, settings_, metadata_);
        });
        register_broker(id);
        const Status started = sim::run(world_, process.runtime(0), start_bare(broker(id)));
        ASSERT_TRUE(started) << started.error().detail;
    }
    void start_all() {
        for (size_t id = 1; id <= processes_.size(); ++id) start(static_cast<int32_t>(id));
    }
    sim::Process& process(int32_t id) { return *processes_.at(static_cast<size_t>(id) - 1); }
    BareBroker& broker(int32_t id) { return *static_cast<BareBroker*>(process(id).program()); }
    replication::Partition& partition(int32_t id) { return *broker(id).partition(); }

    void register_broker(int32_t id) {
        protocol::RegisterBrokerRecord record;
        record.broker_id = id;
        record.broker_epoch = metadata_.image->end.value();
        record.end_points.push_back({"PLAINTEXT", "broker-" + std::to_string(id), 9092, 0});
        record.fenced = false;
        record.rack = "rack-" + std::to_string(id);
        metadata_.commit({record});
    }
    void create_topic(int32_t partitions = 1) {
        std::vector<protocol::MetadataRecord> records;
        protocol::TopicRecord topic;
        topic.name = "t";
        topic.topic_id = kReplicatedTopic;
        records.emplace_back(topic);
        for (int32_t index = 0; index < partitions; ++index) {
            protocol::PartitionRecord partition;
            partition.partition_id = index;
            partition.topic_id = kReplicatedTopic;
            for (size_t id = 1; id <= processes_.size(); ++id) {
                partition.replicas.push_back(static_cast<int32_t>(id));
            }
            partition.isr = partition.replicas;
            partition.leader = 1;
            partition.leader_epoch = 0;
            partition.partition_epoch = 0;
            partition.directories.resize(processes_.size());
            records.emplace_back(partition);
        }
        metadata_.commit(records);
    }
    void elect(int32_t leader, std::vector<int32_t> isr) {
        protocol::PartitionChangeRecord change;
        change.partition_id = 0;
        change.topic_id = kReplicatedTopic;
        change.leader = leader;
        change.isr = std::move(isr);
        metadata_.commit({change});
    }
    std::vector<BrokerId> isr() { return metadata_.image->partition("t", PartitionIndex{0})->isr; }
    void run_for(Duration span) { world_.run_for(span); }

    std::unique_ptr<RawClient> client(int32_t id) {
        auto made = std::make_unique<RawClient>(laptop_->ports(0),
                                                Endpoint{"broker-" + std::to_string(id), 9092});
        const Status connected = sim::run(world_, laptop_->runtime(0), made->connect());
        CHECK(connected.has_value(), "the broker accepts");
        return made;
    }
    template <class Request>
    typename Request::Response ask(RawClient& raw, int16_t version, Request request) {
        auto answer = sim::run(world_, laptop_->runtime(0), raw.ask(version, std::move(request)));
        CHECK(answer.has_value(), "an answer comes");
        return *std::move(answer);
    }
    /// Its error code.
    int16_t produce(RawClient& to,
                    const std::string& value,
                    int32_t timeout_ms = 10'000,
                    int32_t partition = 0,
                    const BatchOptions& options = {}) {
        protocol::ProduceRequest request;
        request.acks = -1;
        request.timeout_ms = timeout_ms;
        auto& data = request.topic_data.emplace_back();
        data.topic_id = kReplicatedTopic;
        Codecs codecs;
        BatchBuilder builder(codecs, options);
        builder.append(WallTime{1000}, std::nullopt, as_bytes(value));
        data.partition_data.push_back({partition, *builder.finish()});
        return ask(to, 13, std::move(request)).responses.at(0).partition_responses.at(0).error_code;
    }
    /// What that broker has, whether committed or not.
    std::vector<std::string> values(int32_t id) {
        std::vector<std::string> found;
        storage::Log& log = partition(id).log();
        Runtime& runtime = process(id).runtime(broker(id).owner().value());
        for (Offset at = log.log_start(); at < log.log_end();) {
            auto slice = log.read(at, 1 << 20, log.log_end(), true);
            if (!slice)
                slice = sim::run(world_, runtime, log.read_cold(at, 1 << 20, log.log_end(), true));
            if (!slice || slice->next == at) return {"cannot be read"};
            const Buffer bytes = slice->bytes.flatten();
            BatchCursor cursor(bytes.span(), BatchCursor::Crc::check);
            while (cursor.next() == BatchStep::batch) {
                RecordIterator records(cursor.batch(), cursor.batch().payload());
                Record record;
                while (records.next(record)) found.emplace_back(as_text(*record.value));
            }
            at = slice->next;
        }
        return found;
    }

    WrittenMetadata metadata_;
    Settings settings_;
    sim::World world_;
    std::vector<sim::Process*> processes_;
    sim::Process* laptop_ = nullptr;
};

}  // namespace ottla::test
