// SPDX-License-Identifier: Apache-2.0
// The scenario `backup`: one or three nodes work on a slow store that fails. At random moments the store is
// copied, at once or object by object while in use, and node 9 is restored from the copy with a file
// that keeps nothing. The cluster itself loses all disks, runs from old ones, or gets a wrong retention.
//
// Invariants: a record that has had time to reach the backup goes only by a recorded decision. So a restore
// brings it back at its offset or stops with an error, and after a crash it does not stop. With the default
// interval, that time is 30 s for every topic, and 60 s across a failover. No aborted record comes back.
// A purge leaves no byte of its topic.
#include "tests/sim/backup_scenario.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <deque>
#include <optional>
#include <utility>

#include "base/iso_time.h"
#include "client/consumer.h"
#include "client/offsets.h"
#include "client/producer.h"
#include "client/trash.h"
#include "protocol/create_topics.h"
#include "protocol/delete_topics.h"
#include "protocol/incremental_alter_configs.h"
#include "tests/sim/recovery_node.h"
#include "tests/sim/scenario.h"

namespace ottla::sim {
namespace {

using namespace std::chrono_literals;

constexpr int32_t kDrillNode = 9;
constexpr Duration kBackupRetention = 40s;
/// An archive is tiered and uploads each record at once, whereas "tiered" closes no segment. A stream is plain.
constexpr std::array kBackupTopics = {"archive",        "table",        "stream",       "tiered",
                                      "purged-archive", "purged-table", "purged-stream"};

/// By topic and offset.
using Contents = std::map<std::string, std::map<Offset, std::string>>;

/// The held point that the error of a restore names. It can be later than the loss.
Result<WallTime> advised_time(const Error& error) {
    constexpr std::string_view kOption = "`--at ";
    const size_t at = error.detail.find(kOption);
    if (at == std::string::npos) return std::unexpected(error);
    const auto rest = std::string_view(error.detail).substr(at + kOption.size());
    return parse_date_time(rest.substr(0, rest.find(' ')));
}

bool has_purged_text(const std::pair<const std::string, SimBucket::Object>& object) {
    return object.second.bytes.text().contains("<purged-");
}

class BackupRun {
public:
    explicit BackupRun(const ScenarioOptions& options)
        : bug_(options.bug),
          world_(WorldOptions{.seed = options.seed, .verbose = options.verbose}),
          random_(world_.random_for("operator")),
          laptop_(world_.add_machine("laptop").add_process("client", 1)),
          drill_(world_, kDrillNode, true, bug_) {}

    ScenarioOutcome run() {
        store_.bytes_per_second = random_.between(100'000, 1'000'000);
        found_cluster(random_.below(2) == 0 ? 1 : 3);
        if (random_.below(2) == 0) restore_while_busy();
        for (uint64_t rounds = random_.between(1, 3); rounds > 0 && failure_.empty(); --rounds) {
            work(random_.between(4, 20));
            settle();
            work(random_.below(20));
            const uint64_t what = random_.below(3);
            if (what == 0) lose_all_disks();
            if (what != 0) restore_from_copy(what == 1);
        }
        constexpr std::array kEndings = {&BackupRun::run_from_old_disks,
                                         &BackupRun::shorten_retention, &BackupRun::purge_topics};
        if (failure_.empty()) (this->*kEndings.at(random_.below(kEndings.size())))();
        return {world_.trace_hash(), world_.events(),
                std::chrono::duration<double>(world_.now()).count(), failure_};
    }

    std::string run_with_backlog(CollectorWork backlog) {
        found_cluster(1);  // No other broker can take over the points.
        settle();
        if (backlog == CollectorWork::erase_extents) purge_from_shared_pack();
        if (backlog == CollectorWork::erase_many_packs) purge_from_many_packs();
        if (backlog == CollectorWork::delete_packs) add_leftover_packs();
        if (backlog == CollectorWork::read_points) add_corrupt_points();
        wait(10s);
        // The large record needs two thirds of the link for the 30 s.
        padding_ = backlog == CollectorWork::erase_many_packs ? 200'000 : 0;
        insist(&BackupRun::produce, "table", brokers_);
        wait(30s);
        saved_["table"] = written_["table"];
        if (std::ranges::none_of(store_.objects, has_purged_text))
            violate("script: the collector has finished before the restore");
        restore_from_copy(false);
        wait(120s);
        expect_no_object_with("<purged-");
        return failure_;
    }

private:
    using Action = Task<Status> (BackupRun::*)(client::Client&, std::string);

    void configure(RecoveryNode& node, SimBucket& bucket, const std::string& voters) {
        node.serve_with_store(bucket, static_cast<uint32_t>(random_.between(1, 2)));
        node.set("controller.quorum.voters", voters);
        node.set("remote.log.manager.task.interval.ms", "1000");
        node.set("rlmm.config.remote.log.metadata.topic.num.partitions", "2");
        node.set("offsets.topic.num.partitions", "2");
        node.set("transaction.state.log.num.partitions", "1");
        node.set("log.cleaner.backoff.ms", "2000");
        node.set("replica.lag.time.max.ms", "5000");
    }
    void found_cluster(int32_t count) {
        laptop_.start();
        for (int32_t id = 1; id <= count; ++id) {
            RecoveryNode& node = nodes_.emplace_back(world_, id, true, bug_);
            configure(node, store_,
                      count == 1 ? "1@node-1:9093" : "1@node-1:9093,2@node-2:9093,3@node-3:9093");
            node.set("log.retention.ms", "-1");
            node.set("ottla.backup.retention.ms", std::to_string(kBackupRetention / 1ms));
            brokers_.push_back({fmt::format("node-{}", id), 9092});
        }
        configure(drill_, copy_, "9@node-9:9093");
        drill_.set("log.retention.ms", "1");
        wait(5s);
        for (const char* const topic : kBackupTopics) insist(&BackupRun::create, topic, brokers_);
    }

    void violate(const std::string& what) {
        if (failure_.empty()) failure_ = what;
    }
    void wait(Duration span) {
        for (const Duration end = world_.now() + span; world_.now() < end;) {
            for (RecoveryNode& node : nodes_) {
                node.supervise();
                node.start();
            }
            world_.run_for(std::min<Duration>(1s, end - world_.now()));
        }
    }

    // What clients do.

    Task<Status> connect_and(Action action, std::string topic, std::vector<Endpoint> brokers) {
        client::Client client(laptop_.ports(0), std::move(brokers));
        const Status done = co_await (this->*action)(client, std::move(topic));
        co_await client.close();
        co_return done;
    }
    Status attempt(Action action, const std::string& topic, const std::vector<Endpoint>& brokers) {
        return sim::run(world_, laptop_.runtime(0), connect_and(action, topic, brokers));
    }
    void insist(Action action, const std::string& topic, const std::vector<Endpoint>& brokers) {
        Status done;
        for (int attempts = 0; attempts < 10; ++attempts) {
            done = attempt(action, topic, brokers);
            if (done) return;
            wait(2s);
        }
        violate(fmt::format("liveness: a request about {} fails: {}", topic, done.error().detail));
    }
    [[nodiscard]] Instant deadline() const { return laptop_.runtime(0).now() + 3s; }
    Task<Status> create(client::Client& client, std::string topic) {
        protocol::CreateTopicsRequest request;
        request.topics.push_back({topic,
                                  1,
                                  static_cast<int16_t>(nodes_.size()),
                                  {},
                                  {{"cleanup.policy", "compact"}, {"segment.ms", "3000"}}});
        if (topic.ends_with("stream")) request.topics[0].configs = {{"segment.ms", "3000"}};
        if (topic == "tiered") request.topics[0].configs = {{"remote.storage.enable", "true"}};
        if (topic.ends_with("archive"))
            request.topics[0].configs = {{"remote.storage.enable", "true"},
                                         {"local.retention.ms", "1"}};
        CO_TRY(client::Connection * connection, co_await client.any(deadline()));
        CO_TRY(const auto response, co_await connection->call(std::move(request), deadline()));
        co_return response.topics.at(0).error_code == 0 ? Status()
                                                        : fail(ErrorCode::invalid_request);
    }
    Task<Status> expire(client::Client& client, std::string topic) {
        protocol::IncrementalAlterConfigsRequest request;
        request.resources.push_back({2, topic, {{"retention.ms", 0, "1"}}});
        CO_TRY(client::Connection * connection, co_await client.any(deadline()));
        CO_TRY(const auto response, co_await connection->call(std::move(request), deadline()));
        co_return response.responses.at(0).error_code == 0 ? Status()
                                                           : fail(ErrorCode::invalid_request);
    }
    /// An empty value gives the nodes their own again.
    Task<Status> set_interval(client::Client& client, std::string value) {
        protocol::IncrementalAlterConfigsRequest request;
        request.resources.push_back(
            {4, "", {{"ottla.backup.interval.ms", static_cast<int8_t>(value.empty()), value}}});
        CO_TRY(client::Connection * connection, co_await client.any(deadline()));
        CO_TRY(const auto response, co_await connection->call(std::move(request), deadline()));
        co_return response.responses.at(0).error_code == 0 ? Status()
                                                           : fail(ErrorCode::invalid_request);
    }
    /// An attempt that has failed may have deleted the topic, so the next one needs its id.
    Task<Status> purge(client::Client& client, std::string topic) {
        if (!purged_ids_.contains(topic)) {
            CO_TRY(const client::Topic found, co_await client.topic(topic, false, deadline()));
            purged_ids_[topic] = found.id;
        }
        const Uuid id = purged_ids_.at(topic);
        protocol::DeleteTopicsRequest request;
        request.topics.push_back({std::nullopt, id});
        CO_TRY(client::Connection * connection, co_await client.any(deadline()));
        CO_TRY(const auto deleted, co_await connection->call(std::move(request), deadline()));
        const ErrorCode code{deleted.responses.at(0).error_code};
        if (code != ErrorCode::none && code != ErrorCode::unknown_topic_id)
            co_return fail(code, deleted.responses.at(0).error_message.value_or(""));
        CO_TRY_STATUS(co_await client::purge_topic(client, id, deadline()));
        saved_.erase(topic);
        co_return Status();
    }
    /// Each record that counts has its own key. The others give the cleaner work.
    Task<Status> produce(client::Client& client, std::string topic) {
        CO_TRY_STATUS(co_await client.topic(topic, false, deadline()));
        const std::string value = fmt::format("<{} {}>", topic, ++serial_);
        const uint64_t padding = random_.below(topic == "stream" ? 2 : 10) == 0 ? 80'000 : 500;
        client::Producer producer(client, {.request_timeout = 2s});
        std::vector<client::RecordToSend> records{
            {value, value}, {"padding", std::string(padding_.value_or(padding), 'x')}};
        CO_TRY(const Offset offset, co_await producer.append(topic, 0, records, deadline()));
        note_written(topic, offset, value);
        co_return Status();
    }
    void note_written(const std::string& topic, Offset offset, const std::string& value) {
        written_[topic][offset] = value;
        written_at_[value] = world_.now();
    }
    /// `commit_transaction` aborts it, since it has the same id.
    Task<Status> leave_transaction_open(client::Client& client, std::string topic) {
        CO_TRY_STATUS(co_await client.topic(topic, false, deadline()));
        client::Producer producer(client, {.request_timeout = 2s, .transactional_id = "aborts"});
        std::vector<client::RecordToSend> records{{"aborted", "aborted"}};
        CO_TRY_STATUS(co_await producer.append(topic, 0, records, deadline()));
        co_return Status();
    }
    Task<Status> commit_transaction(client::Client& client, std::string id) {
        const std::string topic = any_topic();
        CO_TRY_STATUS(co_await client.topic(topic, false, deadline()));
        client::Producer producer(client, {.request_timeout = 2s, .transactional_id = id});
        const std::string value = fmt::format("<{} {}>", topic, ++serial_);
        std::vector<client::RecordToSend> records{{value, value}};
        CO_TRY(const Offset offset, co_await producer.append(topic, 0, records, deadline()));
        CO_TRY_STATUS(co_await producer.commit(deadline()));
        note_written(topic, offset, value);
        co_return Status();
    }
    Task<Status> read(client::Client& client, std::string topic) {
        const std::vector<TopicPartition> partition{{topic, PartitionIndex{0}}};
        CO_TRY(const auto ends,
               co_await client::offsets_at(client, partition, client::kLogEnd, deadline()));
        client::Consumer consumer(client, topic);
        // Only remote segments have aborted records.
        if (topic.ends_with("archive")) consumer.set_isolation(client::Isolation::read_committed);
        CO_TRY_STATUS(co_await consumer.start(client::StartAt::earliest, deadline()));
        for (const Instant end = deadline() + 60s;
             consumer.positions().at(0) < ends.begin()->second;) {
            if (deadline() > end)
                co_return fail(ErrorCode::request_timed_out, "its records cannot be read");
            CO_TRY(const auto records, co_await consumer.poll(500ms));
            for (const client::ConsumedRecord& record : records) {
                if (record.key == record.value) found_[topic][record.offset] = *record.value;
            }
        }
        co_return Status();
    }

    const char* any_topic() { return kBackupTopics.at(random_.below(kBackupTopics.size())); }
    void work(uint64_t steps) {
        for (; steps > 0; --steps) {
            const uint64_t what = random_.below(16);
            if (what == 0) nodes_[random_.below(nodes_.size())].cut_power();
            if (what == 1)
                store_.faults = {
                    .slow = 50'000, .refused = 50'000, .lost = 10'000, .garbled = 50'000};
            if (what == 2) store_.faults = {};
            (void)attempt(&BackupRun::produce, any_topic(), brokers_);
            wait(std::chrono::milliseconds(random_.between(1, 800)));
        }
    }
    /// Longer than a lost request takes to time out.
    void settle() {
        store_.faults = {};
        wait(35s);
        saved_ = written_;
    }

    // What happens to the cluster.

    void check_contents(const std::vector<Endpoint>& brokers) {
        wait(5s);  // For retention to act.
        found_.clear();
        for (const char* const topic : kBackupTopics) {
            if (saved_.contains(topic)) insist(&BackupRun::read, topic, brokers);
            for (const auto& [offset, value] : found_[topic]) {
                if (value == "aborted")
                    violate(fmt::format("transactions: {} has an aborted record at offset {}",
                                        topic, offset.value()));
            }
            for (const auto& [offset, value] : written_[topic]) {
                const auto found = found_[topic].find(offset);
                const bool was_saved = saved_.contains(topic) && saved_.at(topic).contains(offset);
                if (found != found_[topic].end() ? found->second != value : was_saved)
                    violate(fmt::format("deletion: {} at offset {} is gone without a decision",
                                        value, offset.value()));
            }
        }
    }
    Status drill(app::restore::PointChoice point) {
        TRY_STATUS(drill_.restore({.point = point,
                                   .brokers = {kDrillNode},
                                   .is_forced = true,
                                   .beginning = raft::Beginning::with_others},
                                  point.at.has_value()));
        drill_.start();
        check_contents({{"node-9", 9092}});
        drill_.kill();
        return {};
    }
    void expect_success(const Status& restored) {
        if (!restored) violate("liveness: a restore stops: " + restored.error().detail);
    }
    void restore_from_copy(bool is_gradual) {
        copy_.objects = store_.objects;
        if (!is_gradual) return expect_success(drill({}));
        // In the order of the keys, from a random one on and around.
        const auto start = static_cast<int64_t>(random_.below(copy_.objects.size()));
        const std::string first = std::next(copy_.objects.begin(), start)->first;
        const size_t count = std::exchange(copy_.objects, {}).size();
        for (const auto& [from, to] :
             {std::pair<std::string, std::string>(first, "~"), {"", first}}) {
            for (auto at = store_.objects.lower_bound(from);
                 at != store_.objects.end() && at->first < to;) {
                const std::string key = copy_.objects.insert(*at).first->first;
                if (random_.below(count) < 8) work(1);
                at = store_.objects.upper_bound(key);
            }
        }
        const Status restored = drill({});
        if (!restored) world_.note("operator: the copy is refused: " + restored.error().detail);
    }
    /// The bound on the loss, with a store that keeps up.
    void restore_while_busy() {
        const uint64_t rate = std::exchange(store_.bytes_per_second, 1'000'000);
        insist(&BackupRun::set_interval, "20000", brokers_);
        const Duration end = world_.now() + std::chrono::seconds(random_.between(35, 80));
        Duration max_loss = 30s;
        while (world_.now() < end) {
            if (nodes_.size() > 1 && max_loss == 30s && random_.below(100) == 0) {
                nodes_[random_.below(nodes_.size())].cut_power();
                max_loss = 60s;
            }
            (void)attempt(&BackupRun::produce, any_topic(), brokers_);
            if (random_.below(10) == 0) {
                (void)attempt(&BackupRun::leave_transaction_open, any_topic(), brokers_);
                insist(&BackupRun::commit_transaction, "aborts", brokers_);
            }
            wait(std::chrono::milliseconds(random_.between(1, 1000)));
        }
        for (const auto& [topic, values] : written_) {
            for (const auto& [offset, value] : values) {
                if (world_.now() - written_at_.at(value) > max_loss) saved_[topic][offset] = value;
            }
        }
        restore_from_copy(false);
        insist(&BackupRun::set_interval, "", brokers_);
        store_.bytes_per_second = rate;
    }
    void lose_all_disks() {
        for (RecoveryNode& node : nodes_) node.cut_power();
        store_.faults = {};
        world_.run_for(40s);  // For the requests that are still on their way.
        for (RecoveryNode& node : nodes_) {
            node.set("log.retention.ms", "1");
            expect_success(node.restore({.beginning = raft::Beginning::with_others}, false));
        }
        if (!failure_.empty()) return;
        check_contents(brokers_);
        saved_ = written_ = found_;
    }
    void run_from_old_disks() {
        std::vector<DiskCopy> disks;
        for (RecoveryNode& node : nodes_) {
            node.cut_power();
            disks.push_back(node.copy_disk(true));
        }
        wait(10s);
        work(random_.between(4, 20));
        settle();
        const WallTime before = laptop_.runtime(0).wall_time();
        for (size_t i = 0; i < nodes_.size(); ++i) nodes_[i].replace_disk(disks[i]);
        wait(std::chrono::seconds(random_.between(1, 10)));
        work(random_.below(30));
        written_ = saved_;
        store_.faults = {};
        wait(2 * kBackupRetention);
        copy_.objects = store_.objects;
        const Status newest = drill({});
        if (!newest) expect_success(drill({.at = advised_time(newest.error()).value_or(before)}));
    }
    void shorten_retention() {
        settle();
        const WallTime before = laptop_.runtime(0).wall_time();
        insist(&BackupRun::expire, "archive", brokers_);
        wait(kBackupRetention / 2);
        copy_.objects = store_.objects;
        expect_success(drill({.at = before}));
        wait(2 * kBackupRetention);
        expect_no_object_with("<archive ");
    }
    void purge_topics() {
        settle();
        // The shared packs are read and written again, and that has to end well before they expire.
        store_.bytes_per_second = 1'000'000;
        const WallTime before = laptop_.runtime(0).wall_time();
        for (const char* const topic : {"purged-archive", "purged-table", "purged-stream"})
            insist(&BackupRun::purge, topic, brokers_);
        wait(kBackupRetention / 2);
        expect_no_object_with("<purged-");
        copy_.objects = store_.objects;
        expect_success(drill({.at = before}));
    }
    void purge_from_shared_pack() {
        // The store is away, so that the next round puts both topics into one pack.
        store_.faults.refused = 1'000'000;
        wait(15s);
        padding_ = 200'000;
        for (const char* const topic : {"stream", "purged-stream"})
            insist(&BackupRun::produce, topic, brokers_);
        settle();
        store_.bytes_per_second = 10'000;
        insist(&BackupRun::purge, "purged-stream", brokers_);
    }
    void purge_from_many_packs() {
        padding_ = 3000;
        insist(&BackupRun::produce, "purged-stream", brokers_);
        settle();
        const auto pack = std::ranges::find_if(store_.objects, has_purged_text);
        if (pack == store_.objects.end()) return violate("script: no pack has the record");
        for (uint64_t serial = 1; serial <= 100; ++serial)
            store_.objects[remote::pack_key({0, serial, pack->second.modified, 1},
                                            remote::kSharedPack)] = pack->second;
        store_.bytes_per_second = 10'000;
        insist(&BackupRun::purge, "purged-stream", brokers_);
    }
    void add_leftover_packs() {
        store_.removal_time_per_key = 80ms;
        for (uint64_t serial = 1; serial <= 1000; ++serial)
            store_.objects[remote::pack_key({0, serial, WallTime{1}, 1}, remote::kSharedPack)] = {
                Buffer::copy_of("<purged-pack>"), WallTime{1}};
    }
    void add_corrupt_points() {
        store_.bytes_per_second = 10'000;
        for (uint64_t writer = 1; writer <= 16; ++writer)
            store_.objects[remote::point_key({0, 0, WallTime{1}, writer})] = {
                Buffer::copy_of("<purged-point>" + std::string(20'000, 'x')), WallTime{1}};
    }
    /// The last packs of a process that has died stay for an hour, since no report may come to drop them.
    [[nodiscard]] bool is_left_over(const std::string& key) const {
        const auto pack = remote::backup_name(key);
        if (!pack) return false;
        return std::ranges::none_of(store_.objects, [&pack](const auto& other) {
            const auto name = remote::backup_name(other.first);
            return other.first.starts_with(remote::kReportsFolder) && name &&
                   (name->generation > pack->generation ||
                    (name->writer == pack->writer && name->serial > pack->serial));
        });
    }
    /// An upload that has failed or was cut off may leave an orphan, but has no manifest.
    void expect_no_object_with(std::string_view text) {
        for (const auto& [key, object] : store_.objects) {
            const bool counts =
                key.starts_with(".ottla/") ||
                store_.objects.contains(key.substr(0, key.rfind('.')) + ".rsm-manifest");
            if (counts && object.bytes.text().contains(text) &&
                (text == "<purged-" || !is_left_over(key)))
                violate(fmt::format("liveness: {} still has a record {}", key, text));
        }
    }

    std::string bug_;
    World world_;
    Random random_;
    Process& laptop_;
    SimBucket store_{world_};
    SimBucket copy_{world_};
    RecoveryNode drill_;
    std::deque<RecoveryNode> nodes_;
    std::vector<Endpoint> brokers_;
    Contents written_;
    /// Those that have had time to reach the backup.
    Contents saved_;
    Contents found_;
    std::map<std::string, Uuid> purged_ids_;
    /// By value.
    std::map<std::string, Duration> written_at_;
    /// A script sets the size of the records.
    std::optional<size_t> padding_;
    uint64_t serial_ = 0;
    std::string failure_;
};

}  // namespace

ScenarioOutcome run_backup_scenario(const ScenarioOptions& options) {
    return BackupRun(options).run();
}

std::string restore_during_collection(CollectorWork work) {
    return BackupRun(ScenarioOptions()).run_with_backlog(work);
}

}  // namespace ottla::sim
