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
#include <optional>
#include <utility>

#include "base/iso_time.h"
#include "client/producer.h"
#include "client/trash.h"
#include "protocol/delete_topics.h"
#include "tests/sim/backup_site.h"

namespace ottla::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kBackupRetention = 40s;
/// An archive is tiered and uploads each record at once, whereas "tiered" closes no segment. A stream is plain.
constexpr std::array kBackupTopics = {"archive",        "table",        "stream",       "tiered",
                                      "purged-archive", "purged-table", "purged-stream"};

/// By topic and offset.
using Contents = std::map<std::string, BackupSite::Log>;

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

class BackupRun : private BackupSite {
public:
    explicit BackupRun(const ScenarioOptions& options) : BackupSite(options) {}

    ScenarioOutcome run() {
        store.bytes_per_second = random.between(100'000, 1'000'000);
        found_with_topics(random.below(2) == 0 ? 1 : 3);
        if (random.below(2) == 0) restore_while_busy();
        for (uint64_t rounds = random.between(1, 3); rounds > 0 && failure.empty(); --rounds) {
            work(random.between(4, 20));
            settle();
            work(random.below(20));
            const uint64_t what = random.below(3);
            if (what == 0) lose_all_disks();
            if (what != 0) restore_from_copy(what == 1);
        }
        constexpr std::array kEndings = {&BackupRun::run_from_old_disks,
                                         &BackupRun::shorten_retention, &BackupRun::purge_topics};
        if (failure.empty()) (this->*kEndings.at(random.below(kEndings.size())))();
        return outcome();
    }

    std::string run_with_backlog(CollectorWork backlog) {
        found_with_topics(1);  // No other broker can take over the points.
        settle();
        if (backlog == CollectorWork::erase_extents) purge_from_shared_pack();
        if (backlog == CollectorWork::erase_many_packs) purge_from_many_packs();
        if (backlog == CollectorWork::delete_packs) add_leftover_packs();
        if (backlog == CollectorWork::read_points) add_corrupt_points();
        wait(10s);
        // The large record needs two thirds of the link for the 30 s.
        padding_ = backlog == CollectorWork::erase_many_packs ? 200'000 : 0;
        repeat(&BackupRun::produce, "table");
        wait(30s);
        saved_["table"] = written_["table"];
        if (std::ranges::none_of(store.objects, has_purged_text))
            violate("script: the collector has finished before the restore");
        restore_from_copy(false);
        wait(120s);
        expect_no_object_with("<purged-");
        return failure;
    }

private:
    using Action = Task<Status> (BackupRun::*)(client::Client&, std::string);

    void found_with_topics(int32_t count) {
        found_cluster(count,
                      {{"ottla.backup.retention.ms", std::to_string(kBackupRetention / 1ms)}});
        for (const std::string topic : kBackupTopics) {
            Values config{{"cleanup.policy", "compact"}, {"segment.ms", "3000"}};
            if (topic.ends_with("stream")) config = {{"segment.ms", "3000"}};
            if (topic == "tiered") config = {{"remote.storage.enable", "true"}};
            if (topic.ends_with("archive"))
                config = {{"remote.storage.enable", "true"}, {"local.retention.ms", "1"}};
            create_topic(topic, config);
        }
    }

    // What clients do.

    Request request_of(Action action, const std::string& topic) {
        return [=, this](client::Client& client) { return (this->*action)(client, topic); };
    }
    void try_once(Action action, const std::string& topic) {
        (void)attempt(request_of(action, topic), brokers);
    }
    void repeat(Action action, const std::string& topic) {
        insist(topic, request_of(action, topic), brokers);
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
        const std::string value = fmt::format("<{} {}>", topic, ++serial_);
        const uint64_t padding = random.below(topic == "stream" ? 2 : 10) == 0 ? 80'000 : 500;
        std::vector<client::RecordToSend> records{
            {value, value}, {"padding", std::string(padding_.value_or(padding), 'x')}};
        const TopicPartition partition{topic, PartitionIndex{0}};
        CO_TRY(const Offset offset, co_await append(client, partition, std::move(records)));
        note_written(topic, offset, value);
        co_return Status();
    }
    void note_written(const std::string& topic, Offset offset, const std::string& value) {
        written_[topic][offset] = value;
        written_at_[value] = world.now();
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

    const char* any_topic() { return kBackupTopics.at(random.below(kBackupTopics.size())); }
    void work(uint64_t steps) {
        for (; steps > 0; --steps) {
            const uint64_t what = random.below(16);
            if (what == 0) nodes[random.below(nodes.size())].cut_power();
            if (what == 1)
                store.faults = {
                    .slow = 50'000, .refused = 50'000, .lost = 10'000, .garbled = 50'000};
            if (what == 2) store.faults = {};
            try_once(&BackupRun::produce, any_topic());
            wait(std::chrono::milliseconds(random.between(1, 800)));
        }
    }
    /// Longer than a lost request takes to time out.
    void settle() {
        store.faults = {};
        wait(35s);
        saved_ = written_;
    }

    // What happens to the cluster.

    void check_contents(const std::vector<Endpoint>& restored) {
        wait(5s);  // For retention to act.
        found_.clear();
        for (const char* const topic : kBackupTopics) {
            const auto read_topic = [&](client::Client& client) {
                // Only remote segments have aborted records.
                return read(client, topic, found_[topic],
                            std::string_view(topic).ends_with("archive"));
            };
            if (saved_.contains(topic)) insist(topic, read_topic, restored);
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
    Status check_drill(app::restore::PointChoice point) {
        TRY_STATUS(start_drill(std::move(point)));
        check_contents(drill_brokers);
        drill.kill();
        return {};
    }
    template <class T>
    void expect_success(const Result<T>& restored) {
        if (!restored) violate("liveness: a restore stops: " + restored.error().detail);
    }
    void restore_from_copy(bool is_gradual) {
        copy.objects = store.objects;
        if (!is_gradual) return expect_success(check_drill({}));
        // In the order of the keys, from a random one on and around.
        const auto start = static_cast<int64_t>(random.below(copy.objects.size()));
        const std::string first = std::next(copy.objects.begin(), start)->first;
        const size_t count = std::exchange(copy.objects, {}).size();
        for (const auto& [from, to] :
             {std::pair<std::string, std::string>(first, "~"), {"", first}}) {
            for (auto at = store.objects.lower_bound(from);
                 at != store.objects.end() && at->first < to;) {
                const std::string key = copy.objects.insert(*at).first->first;
                if (random.below(count) < 8) work(1);
                at = store.objects.upper_bound(key);
            }
        }
        const Status restored = check_drill({});
        if (!restored) world.note("operator: the copy is refused: " + restored.error().detail);
    }
    /// The bound on the loss, with a store that keeps up.
    void restore_while_busy() {
        const uint64_t rate = std::exchange(store.bytes_per_second, 1'000'000);
        alter("", "ottla.backup.interval.ms", "20000");
        const Duration end = world.now() + std::chrono::seconds(random.between(35, 80));
        Duration max_loss = 30s;
        while (world.now() < end) {
            if (nodes.size() > 1 && max_loss == 30s && random.below(100) == 0) {
                nodes[random.below(nodes.size())].cut_power();
                max_loss = 60s;
            }
            try_once(&BackupRun::produce, any_topic());
            if (random.below(10) == 0) {
                try_once(&BackupRun::leave_transaction_open, any_topic());
                repeat(&BackupRun::commit_transaction, "aborts");
            }
            wait(std::chrono::milliseconds(random.between(1, 1000)));
        }
        for (const auto& [topic, values] : written_) {
            for (const auto& [offset, value] : values) {
                if (world.now() - written_at_.at(value) > max_loss) saved_[topic][offset] = value;
            }
        }
        restore_from_copy(false);
        alter("", "ottla.backup.interval.ms", "");
        store.bytes_per_second = rate;
    }
    void lose_all_disks() {
        for (RecoveryNode& node : nodes) node.cut_power();
        store.faults = {};
        world.run_for(40s);  // For the requests that are still on their way.
        for (RecoveryNode& node : nodes) {
            node.set("log.retention.ms", "1");
            expect_success(node.restore({.beginning = raft::Beginning::with_others}, false));
        }
        if (!failure.empty()) return;
        check_contents(brokers);
        saved_ = written_ = found_;
    }
    void run_from_old_disks() {
        std::vector<DiskCopy> disks;
        for (RecoveryNode& node : nodes) {
            node.cut_power();
            disks.push_back(node.copy_disk(true));
        }
        wait(10s);
        work(random.between(4, 20));
        settle();
        const WallTime before = wall_time();
        for (size_t i = 0; i < nodes.size(); ++i) nodes[i].replace_disk(disks[i]);
        wait(std::chrono::seconds(random.between(1, 10)));
        work(random.below(30));
        written_ = saved_;
        store.faults = {};
        wait(2 * kBackupRetention);
        copy.objects = store.objects;
        const Status newest = check_drill({});
        if (!newest)
            expect_success(check_drill({.at = advised_time(newest.error()).value_or(before)}));
    }
    void shorten_retention() {
        settle();
        const WallTime before = wall_time();
        alter("archive", "retention.ms", "1");
        wait(kBackupRetention / 2);
        copy.objects = store.objects;
        expect_success(check_drill({.at = before}));
        wait(2 * kBackupRetention);
        expect_no_object_with("<archive ");
    }
    void purge_topics() {
        settle();
        // The shared packs are read and written again, and that has to end well before they expire.
        store.bytes_per_second = 1'000'000;
        const WallTime before = wall_time();
        for (const char* const topic : {"purged-archive", "purged-table", "purged-stream"})
            repeat(&BackupRun::purge, topic);
        wait(kBackupRetention / 2);
        expect_no_object_with("<purged-");
        copy.objects = store.objects;
        expect_success(check_drill({.at = before}));
    }
    void purge_from_shared_pack() {
        // The store is away, so that the next round puts both topics into one pack.
        store.faults.refused = 1'000'000;
        wait(15s);
        padding_ = 200'000;
        for (const char* const topic : {"stream", "purged-stream"})
            repeat(&BackupRun::produce, topic);
        settle();
        store.bytes_per_second = 10'000;
        repeat(&BackupRun::purge, "purged-stream");
    }
    void purge_from_many_packs() {
        padding_ = 3000;
        repeat(&BackupRun::produce, "purged-stream");
        settle();
        const auto pack = std::ranges::find_if(store.objects, has_purged_text);
        if (pack == store.objects.end()) return violate("script: no pack has the record");
        for (uint64_t serial = 1; serial <= 100; ++serial)
            store.objects[remote::pack_key({0, serial, pack->second.modified, 1},
                                           remote::kSharedPack)] = pack->second;
        store.bytes_per_second = 10'000;
        repeat(&BackupRun::purge, "purged-stream");
    }
    void add_leftover_packs() {
        store.removal_time_per_key = 80ms;
        for (uint64_t serial = 1; serial <= 1000; ++serial)
            store.objects[remote::pack_key({0, serial, WallTime{1}, 1}, remote::kSharedPack)] = {
                Buffer::copy_of("<purged-pack>"), WallTime{1}};
    }
    void add_corrupt_points() {
        store.bytes_per_second = 10'000;
        for (uint64_t writer = 1; writer <= 16; ++writer)
            store.objects[remote::point_key({0, 0, WallTime{1}, writer})] = {
                Buffer::copy_of("<purged-point>" + std::string(20'000, 'x')), WallTime{1}};
    }
    /// The last packs of a process that has died stay for an hour, since no report may come to drop them.
    [[nodiscard]] bool is_left_over(const std::string& key) const {
        const auto pack = remote::backup_name(key);
        if (!pack) return false;
        return std::ranges::none_of(store.objects, [&pack](const auto& other) {
            const auto name = remote::backup_name(other.first);
            return other.first.starts_with(remote::kReportsFolder) && name &&
                   (name->generation > pack->generation ||
                    (name->writer == pack->writer && name->serial > pack->serial));
        });
    }
    /// An upload that has failed or was cut off may leave an orphan, but has no manifest.
    void expect_no_object_with(std::string_view text) {
        for (const auto& [key, object] : store.objects) {
            const bool counts =
                key.starts_with(".ottla/") ||
                store.objects.contains(key.substr(0, key.rfind('.')) + ".rsm-manifest");
            if (counts && object.bytes.text().contains(text) &&
                (text == "<purged-" || !is_left_over(key)))
                violate(fmt::format("liveness: {} still has a record {}", key, text));
        }
    }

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
};

}  // namespace

ScenarioOutcome run_backup_scenario(const ScenarioOptions& options) {
    return BackupRun(options).run();
}

std::string restore_during_collection(CollectorWork work) {
    return BackupRun(ScenarioOptions()).run_with_backlog(work);
}

}  // namespace ottla::sim
