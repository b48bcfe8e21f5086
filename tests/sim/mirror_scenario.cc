// SPDX-License-Identifier: Apache-2.0
// The scenario `mirror`: one cluster mirrors another, under faults on both and between them. A run
// ends with a promotion and the way back, with a failover, or with a source that has lost records.
//
//   1. Every mirrored record was committed on the source at that offset, with the same content.
//   2. A copy lacks only what was compacted or reported as missed.
//   3. Only retention, compaction and the source's log start remove a mirrored record.
//   4. No client's record is appended before the promotion, and no mirrored one after it.
//   5. A promotion has every record and offset that the source had acknowledged.
//   6. A mirrored offset is not ahead of the source's, of the copy or of its pipeline's output, and
//      replaces no client's commit.
//   7. After the faults, a partition is stopped for a true reason, or is like the source's.
//   8. A failing source changes no ISR of the destination, and stalls no other topic there.
//   9. Whatever a switch loses or repeats was a finding before it.
//  10. After a failover, no mirrored offset is below the log start.
//
// Every third seed is a run of mirror_groups.h instead, which is about where groups resume.
//
// An unclean election at the source weakens 2 and 7 to "the copy stops and keeps its records". One at
// the destination weakens 3 until the records are copied again. A clock step makes tombstones expire
// early, which weakens 7 for deleted keys. One lost disk in each cluster weakens nothing.
#include <fmt/format.h>

#include <algorithm>

#include "client/configs.h"
#include "client/consumer.h"
#include "client/groups.h"
#include "client/mirrors.h"
#include "client/offsets.h"
#include "client/producer.h"
#include "protocol/alter_partition_reassignments.h"
#include "protocol/create_topics.h"
#include "protocol/delete_records.h"
#include "protocol/describe_producers.h"
#include "protocol/list_offsets.h"
#include "tests/sim/mirror_groups.h"
#include "tests/sim/mirror_sites.h"

namespace ottla::sim {
namespace {

using namespace std::chrono_literals;
using client::Client;
using client::MirrorCommand;
using client::Producer;

/// Key and value by offset.
using Contents = std::map<Offset, std::pair<std::string, std::optional<std::string>>>;

TopicPartition only_partition(std::string topic) { return {std::move(topic), PartitionIndex{0}}; }

std::map<std::string, std::string> latest_values(const Contents& contents) {
    std::map<std::string, std::string> latest;
    for (const auto& [offset, record] : contents) {
        latest.erase(record.first);
        if (record.second) latest[record.first] = *record.second;
    }
    return latest;
}

/// A pipeline reads "in" and writes "out" in transactions. "keyed" is compacted. The source deletes
/// records of "trimmed" and "guarded", and the copy of the second is protected. In some runs "lossy"
/// has unclean elections at the source, and "fragile", with aborted transactions, at the destination.
class MirrorRun {
public:
    explicit MirrorRun(const ScenarioOptions& options)
        : sites_(options),
          runtime_(sites_.laptop.runtime(0)),
          source_(sites_.new_client(Site::source)),
          copy_(sites_.new_client(Site::destination)),
          has_unclean_topics_(sites_.random.below(5) < 2) {}

    ScenarioOutcome run() {
        sites_.settle();
        sites_.finish(set_up(), "the setup");
        if (has_unclean_topics_) sites_.finish(set_up_unclean_topics(), "the unclean topics");
        const bool spares_destination = !has_unclean_topics_ && sites_.random.below(4) == 0;
        const uint64_t ending = sites_.random.below(3);
        for (const char* const topic : {"keyed", "trimmed", "guarded"}) start(write_records(topic));
        start(run_pipeline());
        start(intrude());
        runtime_.spawn(watch_records("out"));
        runtime_.spawn(watch_offsets());
        if (spares_destination) start(watch_local_topic());
        if (sites_.random.below(3) == 0) start(isolate_output_leader());
        // With the longest fault, this stays below the time after which offsets are stored ahead of their records.
        for (const Duration end = sites_.world.now() + 25s;
             sites_.world.now() < end && sites_.failure.empty();) {
            sites_.wait(static_cast<int64_t>(sites_.random.between(100, 6000)) * 1ms);
            if (has_unclean_topics_ && sites_.random.below(3) == 0) {
                sites_.provoke_unclean_election(sites_.random.below(2) == 0 ? Site::source
                                                                            : Site::destination);
            } else {
                sites_.strike(spares_destination);
            }
        }
        if (ending == 0) end_with_promotion();
        if (ending == 1) end_with_failover();
        if (ending == 2) end_with_loss_at_source();
        sites_.laptop.kill();
        return {sites_.world.trace_hash(), sites_.world.events(),
                std::chrono::duration<double>(sites_.world.now()).count(), sites_.failure};
    }

private:
    void expect(bool holds, int invariant, const std::string& otherwise) {
        if (!holds) sites_.violate(fmt::format("{} (mirror invariant {})", otherwise, invariant));
    }
    [[nodiscard]] Instant in(Duration span) const { return runtime_.now() + span; }
    Task<> rest() {
        (void)co_await runtime_.sleep_for(static_cast<int64_t>(sites_.random.between(20, 400)) *
                                          1ms);
    }
    void start(Task<Status> task) { runtime_.spawn(count_running(std::move(task))); }
    Task<> count_running(Task<Status> task) {
        ++running_;
        const Status status = co_await std::move(task);
        if (!status) sites_.violate("a client fails: " + status.error().detail);
        --running_;
    }
    Task<Status> stop_clients() {
        is_working_ = false;
        while (running_ > 0) co_await rest();
        co_return Status();
    }

    Task<Result<Json>> command(Client& client, MirrorCommand wanted) {
        wanted.name = "m";
        for (const Instant deadline = in(150s);; client.forget({})) {
            Result<Json> report = co_await client::run_mirror_command(client, wanted);
            if (const auto obstacle = report ? report->text("obstacle") : std::nullopt)
                report = fail(ErrorCode::would_block, *obstacle);
            expect(report || !report.error().detail.contains("lack records"), 5,
                   "a promotion has left records behind");
            if (report || wanted.verb == "create" || runtime_.now() > deadline) co_return report;
            co_await rest();
        }
    }
    /// The partition's row, once it is stopped or has the other cluster's end.
    Task<Result<Json>> await_copy(Client& from, Client& to, std::string topic) {
        CO_TRY(const Offset end, co_await offset_of(from, topic, client::kLogEnd));
        const MirrorCommand describe{"describe"};
        for (const Instant deadline = in(90s);;) {
            CO_TRY(const Json report, co_await command(to, describe));
            const auto& rows = report.find("partitions")->items();
            const Json& row =
                *std::ranges::find(rows, topic, [](const Json& one) { return *one.text("topic"); });
            if (row.text("state") == "stopped" || row.integer("log_end") == end.value())
                co_return row;
            expect(runtime_.now() < deadline, 7,
                   fmt::format("{} does not reach offset {}: {}", topic, end.value(),
                               *row.text("reason")));
            co_await rest();
        }
    }
    Task<Result<Offset>> offset_of(Client& client, std::string topic, int64_t which) {
        const std::vector<TopicPartition> wanted{only_partition(topic)};
        CO_TRY(const auto found, co_await client::offsets_at(client, wanted, which, in(60s)));
        co_return found.begin()->second;
    }
    Task<Result<Contents>> read_all(Client& client, std::string topic) {
        CO_TRY(const Offset end, co_await offset_of(client, topic, client::kLogEnd));
        client::Consumer consumer(client, topic);
        consumer.set_isolation(client::Isolation::read_committed);
        consumer.assign({{0, Offset{0}}});
        Contents contents;
        while (consumer.positions().at(0) < end) {
            CO_TRY(const auto records, co_await consumer.poll(200ms));
            for (const auto& one : records)
                contents[one.offset] = {one.key.value_or(""), one.value};
        }
        co_return contents;
    }
    Task<Result<Offset>> append(Producer& producer, std::string topic, Duration timeout = 150s) {
        std::vector<client::RecordToSend> records{{"", std::to_string(++serial_)}};
        return producer.append(std::move(topic), 0, std::move(records), in(timeout));
    }
    Task<> commit(Client& client, std::string group, Offset offset) {
        const client::GroupOffsets offsets{{only_partition("in"), offset}};
        for (client::Groups groups(client);;) {
            const Status done = co_await groups.commit(group, offsets, in(20s));
            if (done) co_return;
            co_await rest();
        }
    }
    Task<Offset> committed(Client& client, std::string group) {
        for (client::Groups groups(client);;) {
            const auto found = co_await groups.committed(group, in(2s));
            if (found) co_return found->empty() ? kNoOffset : found->begin()->second;
            co_await rest();
        }
    }

    Task<Status> create_topic(Client& client, std::string name) {
        protocol::CreateTopicsRequest request;
        request.topics.push_back({name, 1, 3});
        if (name == "keyed")
            request.topics.back().configs = {{"cleanup.policy", "compact"},
                                             {"segment.ms", "500"},
                                             {"delete.retention.ms", "2000"},
                                             {"min.cleanable.dirty.ratio", "0"}};
        if (name == "lossy")
            request.topics.back() = {
                name,
                -1,
                -1,
                {{0, {1, 2}}},
                {{"unclean.leader.election.enable", "true"}, {"min.insync.replicas", "1"}}};
        CO_TRY(client::Connection* const connection, co_await client.any(in(10s)));
        CO_TRY_STATUS(co_await connection->call(std::move(request), in(10s)));
        Producer producer(client, {});
        CO_TRY(const Offset offset, co_await append(producer, name));
        written_[name][offset] = {"", std::to_string(serial_)};
        co_return Status();
    }
    Task<Status> set_up() {
        for (const char* const topic : {"in", "out", "keyed", "trimmed", "guarded"})
            CO_TRY_STATUS(co_await create_topic(source_, topic));
        CO_TRY_STATUS(co_await create_topic(copy_, "local"));
        const MirrorCommand create{.verb = "create",
                                   .source = sites_.source_address(),
                                   .set = {{"sync.interval.ms", "500"}}};
        CO_TRY_STATUS(co_await command(copy_, create));
        const std::vector<client::ConfigChange> protection{{"ottla.deletion.protection", "true"}};
        CO_TRY_STATUS(co_await client::alter_configs(copy_, client::ConfigOf::topic, "guarded",
                                                     protection, in(10s)));
        for (const char* const topic : {"keyed", "guarded"})
            CO_TRY_STATUS(co_await await_copy(source_, copy_, topic));
        co_await commit(copy_, "moved", Offset{1});
        co_await commit(source_, "moved", Offset{0});
        co_return Status();
    }
    Task<Status> set_up_unclean_topics() {
        for (const char* const topic : {"lossy", "fragile"})
            CO_TRY_STATUS(co_await create_topic(source_, topic));
        CO_TRY_STATUS(co_await runtime_.sleep_for(4s));
        const std::vector<client::ConfigChange> changes{{"unclean.leader.election.enable", "true"},
                                                        {"min.insync.replicas", "1"}};
        CO_TRY_STATUS(co_await client::alter_configs(copy_, client::ConfigOf::topic, "fragile",
                                                     changes, in(10s)));
        protocol::AlterPartitionReassignmentsRequest request;
        request.topics.push_back({"fragile", {{0, std::vector<int32_t>{4, 5}}}});
        CO_TRY(client::Connection* const connection, co_await copy_.any(in(10s)));
        CO_TRY_STATUS(co_await connection->call(std::move(request), in(10s)));
        start(write_lossy());
        start(write_fragile());
        runtime_.spawn(watch_records("lossy"));
        co_return Status();
    }

    /// Each value is sent once, so it has at most one offset.
    Task<Status> write_lossy() {
        for (Client& client = sites_.new_client(Site::source); is_working_;) {
            Producer producer(client, {.is_idempotent = false, .max_retries = 0});
            const std::string value = std::to_string(serial_ + 1);
            const Result<Offset> offset = co_await append(producer, "lossy", 1s);
            if (offset) lossy_offsets_[value] = *offset;
            if (!offset) client.forget("lossy");
            co_await rest();
        }
        co_return Status();
    }
    Task<Status> write_fragile() {
        Client& client = sites_.new_client(Site::source);
        for (Status ended; is_working_ || !ended;) {
            co_await rest();
            // It aborts the transaction of the one before.
            Producer producer(client, {.request_timeout = 2s, .transactional_id = "fragile"});
            const Result<Offset> written = co_await append(producer, "fragile", 5s);
            ended = fail(ErrorCode::cancelled);
            if (written && sites_.random.below(2) == 0) ended = co_await producer.commit(in(5s));
        }
        co_return Status();
    }
    Task<Status> write_records(std::string topic) {
        Client& client = sites_.new_client(Site::source);
        Producer producer(client, {.request_timeout = 2s});
        for (int round = 0; is_working_; ++round) {
            const std::vector<client::RecordToSend> records{
                {std::to_string(round), std::to_string(++serial_)},
                {std::to_string(round - 3), std::nullopt}};
            CO_TRY(const Offset offset, co_await producer.append(topic, 0, records, in(150s)));
            written_[topic][offset] = {*records[0].key, records[0].value};
            written_[topic][offset + 1] = {*records[1].key, std::nullopt};
            co_await rest();
            if (topic == "keyed" || sites_.random.below(12) != 0) continue;
            protocol::DeleteRecordsRequest request;
            const Offset start = offset + static_cast<int64_t>(sites_.random.below(3));
            deleted_ends_[topic] = start;
            request.topics.push_back({topic, {{0, start.value()}}});
            const auto leader = co_await client.leader(topic, 0, in(1s));
            if (leader) (void)co_await (*leader)->call(std::move(request), in(1s));
        }
        co_return Status();
    }
    Task<Status> run_pipeline() {
        Client& client = sites_.new_client(Site::source);
        Producer input(client, {.request_timeout = 2s});
        std::optional<Producer> output;
        // The last transaction is a committed one, so none stays open.
        while (is_working_ || !output) {
            co_await rest();
            if (!output)
                output.emplace(client, client::ProducerOptions{.request_timeout = 2s,
                                                               .transactional_id = "pipeline"});
            CO_TRY(const Offset read, co_await append(input, "in"));
            acknowledged_["in"][read] = runtime_.now();
            const Result<Offset> written = co_await append(*output, "out", 5s);
            Status ended = fail(ErrorCode::cancelled);
            if (written && sites_.random.below(3) != 0) ended = co_await output->commit(in(5s));
            if (!ended) {
                output.reset();  // The next one aborts the transaction.
                continue;
            }
            outputs_[read + 1] = *written;
            acknowledged_["out"][*written] = runtime_.now();
            co_await commit(client, "pipeline", read + 1);
            acknowledged_["pipeline"][read + 1] = runtime_.now();
        }
        co_return Status();
    }
    /// It goes on reporting its old end, while the pipeline writes to its successor.
    Task<Status> isolate_output_leader() {
        CO_TRY_STATUS(co_await runtime_.sleep_for(2s));
        const auto topic = co_await sites_.new_client(Site::source).topic("out", false, in(1s));
        if (topic && topic->leaders.at(0) != kNoBroker)
            sites_.isolate_source_node(static_cast<size_t>(topic->leaders.at(0).value() - 1), 15s);
        co_return Status();
    }
    /// With a transaction, so that its marker tries too.
    Task<Status> intrude() {
        Client& client = sites_.new_client(Site::destination);
        while (is_working_ && !is_switching_) {
            Producer producer(client,
                              {.transactional_id = "intruder", .transaction_timeout_ms = 2000});
            const Result<Offset> appended = co_await append(producer, "guarded", 1s);
            expect(!appended || is_switching_, 4, "a mirror has taken a client's record");
            CO_TRY_STATUS(co_await runtime_.sleep_for(3s));
        }
        co_return Status();
    }
    Task<> watch_records(std::string topic) {
        client::Consumer consumer(sites_.new_client(Site::destination), topic);
        consumer.assign({{0, Offset{0}}});
        while (!is_switching_) {
            const auto records = co_await consumer.poll(500ms);
            for (const auto& one : records.value_or(std::vector<client::ConsumedRecord>()))
                seen_[topic][one.offset] = {"", one.value};
            co_await rest();
        }
    }
    /// It asks every node, because one may wrongly believe that it leads.
    Task<Result<Offset>> highest_end(Client& client, std::string topic) {
        Result<Offset> highest = fail(ErrorCode::leader_not_available);
        protocol::ListOffsetsRequest request;
        request.replica_id = -1;
        request.topics.push_back({topic, {{0, -1, client::kLogEnd}}});
        for (const Endpoint& node : client::parse_bootstrap(MirrorSites::address(Site::destination))
                                        .value_or(std::vector<Endpoint>())) {
            CO_TRY(client::Connection* const connection, co_await client.at(node, in(300ms)));
            CO_TRY(const auto response, co_await connection->call(request, in(300ms)));
            const auto& one = response.topics.at(0).partitions.at(0);
            if (ErrorCode{one.error_code} == ErrorCode::not_leader_or_follower) continue;
            if (one.error_code != 0) co_return fail(ErrorCode{one.error_code});
            highest = std::max(highest.value_or(kNoOffset), Offset{one.offset});
        }
        co_return highest;
    }
    Task<Status> check_offsets(Client& client) {
        const Offset moved = co_await committed(client, "moved");
        expect(moved == Offset{1}, 6, "a client's commit was replaced");
        const Offset offset = co_await committed(client, "pipeline");
        if (offset == kNoOffset) co_return Status();
        // A failover gives the log start to a group whose first offset has not arrived.
        if (is_switching_ && !has_copied_offset_ && offset == Offset{0}) co_return Status();
        has_copied_offset_ = true;
        expect(outputs_.contains(offset), 6,
               fmt::format("the source never had the offset {}", offset.value()));
        CO_TRY(const Offset input, co_await highest_end(client, "in"));
        CO_TRY(const Offset output, co_await highest_end(client, "out"));
        expect(offset <= input && outputs_[offset] < output, 6,
               fmt::format("the offset {} is ahead of its input or output", offset.value()));
        co_return Status();
    }
    Task<> watch_offsets() {
        for (Client& client = sites_.new_client(Site::destination); is_working_;) {
            (void)co_await check_offsets(client);
            co_await rest();
        }
    }
    /// Empty if there is none.
    Task<Result<std::string>> under_replicated_topic(Client& client) {
        CO_TRY(client::Connection* const connection, co_await client.any(in(5s)));
        protocol::MetadataRequest request;
        request.topics.reset();
        CO_TRY(const auto response, co_await connection->call(std::move(request), in(5s)));
        for (const auto& topic : response.topics) {
            const auto& partition = topic.partitions.at(0);
            if (partition.isr_nodes.size() < partition.replica_nodes.size()) co_return *topic.name;
        }
        co_return std::string();
    }
    Task<Status> watch_local_topic() {
        Client& client = sites_.new_client(Site::destination);
        for (Producer producer(client, {}); is_working_;) {
            const Result<Offset> appended = co_await append(producer, "local", 1s);
            expect(appended.has_value(), 8, "a local topic stalls");
            CO_TRY(const std::string topic, co_await under_replicated_topic(client));
            expect(topic.empty(), 8, "the ISR of " + topic + " has shrunk");
            co_await rest();
        }
        co_return Status();
    }

    /// `invariant` is the one that demands equal ends, or 0.
    Task<Status> compare_pipeline(int invariant) {
        for (const std::string topic : {"in", "out"}) {
            CO_TRY(const Offset end, co_await offset_of(copy_, topic, client::kLogEnd));
            CO_TRY(const Contents ours, co_await read_all(copy_, topic));
            CO_TRY(Contents theirs, co_await read_all(source_, topic));
            expect(std::ranges::includes(theirs, ours), 1,
                   topic + " has a record that the source has not committed");
            expect(std::ranges::includes(ours, seen_[topic]), 3, "a record that was read is gone");
            expect(invariant == 0 || theirs.lower_bound(end) == theirs.end(), invariant,
                   topic + " ends before the source");
            theirs.erase(theirs.lower_bound(end), theirs.end());
            expect(ours == theirs, 2, topic + " lacks a record");
        }
        (void)co_await check_offsets(copy_);
        co_return Status();
    }
    Task<Status> compare_lossy() {
        CO_TRY(const Contents theirs, co_await read_all(source_, "lossy"));
        const bool has_lost = std::ranges::any_of(lossy_offsets_, [&theirs](const auto& one) {
            return !theirs.contains(one.second) || theirs.at(one.second).second != one.first;
        });
        // Equal ends do not show that the logs have been compared.
        for (const Instant deadline = in(60s);;) {
            CO_TRY(const Json row, co_await await_copy(source_, copy_, "lossy"));
            CO_TRY(const Contents ours, co_await read_all(copy_, "lossy"));
            for (const auto& [offset, record] : ours)
                expect(lossy_offsets_.try_emplace(*record.second, offset).first->second == offset,
                       1, "lossy has a record at another offset than the source gave it");
            expect(std::ranges::includes(ours, seen_["lossy"]), 3,
                   "the copy has followed an unclean election");
            const bool has_reason = has_lost || !std::ranges::includes(theirs, ours);
            if (row.text("state") == "stopped" ? has_reason : ours == theirs) co_return Status();
            expect(
                runtime_.now() < deadline, 7,
                fmt::format("lossy should not be {}: {}", *row.text("state"), *row.text("reason")));
            co_await rest();
        }
    }
    Task<Status> compare_fragile() {
        CO_TRY(const Json row, co_await await_copy(source_, copy_, "fragile"));
        expect(row.text("state") != "stopped", 7, "fragile is stopped: " + *row.text("reason"));
        CO_TRY(const Contents ours, co_await read_all(copy_, "fragile"));
        CO_TRY(const Contents theirs, co_await read_all(source_, "fragile"));
        expect(ours == theirs, 7, "fragile differs from the source");
        co_return Status();
    }
    /// Gaps must not keep a follower out.
    Task<Status> await_full_isrs() {
        for (const Instant deadline = in(90s);;) {
            const Result<std::string> topic = co_await under_replicated_topic(copy_);
            if (topic && topic->empty()) co_return Status();
            expect(runtime_.now() < deadline, 7,
                   "a replica stays out of the ISR of " + topic.value_or("some topic"));
            co_await rest();
        }
    }
    void compare_keys(const Contents& copied) {
        const auto ours = latest_values(copied);
        const auto theirs = latest_values(written_["keyed"]);
        expect(sites_.has_stepped_clock ? std::ranges::includes(ours, theirs) : ours == theirs, 7,
               "a key has another value than at the source");
    }
    /// For a copy that starts later than its source.
    Task<Status> check_promotion_refused(std::string topic) {
        const MirrorCommand preview{.verb = "promote", .topics = {topic}, .executes = false};
        const auto is_named = [&topic](const Json& one) {
            return one.text("kind") == "starts_later" && one.text("topic") == topic;
        };
        for (const Instant deadline = in(30s);;) {
            CO_TRY(const Json report, co_await command(copy_, preview));
            if (std::ranges::any_of(report.find("findings")->items(), is_named)) co_return Status();
            const auto& notes = report.find("notes")->items();
            expect(
                runtime_.now() < deadline &&
                    std::ranges::any_of(
                        notes, [](const Json& one) { return one.value().contains("would wait"); }),
                9, topic + " could be promoted although it starts later than the source");
            co_await rest();
        }
    }
    /// It returns when the copy has the record.
    Task<Status> append_to_trimmed() {
        Producer producer(source_, {});
        CO_TRY(const Offset last, co_await append(producer, "trimmed"));
        written_["trimmed"][last] = {"", std::to_string(serial_)};
        CO_TRY_STATUS(co_await await_copy(source_, copy_, "trimmed"));
        co_return Status();
    }
    /// A source without log start offsets in its responses is not followed.
    Task<Status> check_later_start() {
        CO_TRY_STATUS(co_await append_to_trimmed());
        CO_TRY(const Offset ours, co_await offset_of(copy_, "trimmed", client::kLogStart));
        CO_TRY(const Offset theirs, co_await offset_of(source_, "trimmed", client::kLogStart));
        if (ours <= theirs) co_return Status();
        sites_.world.note("the copy of trimmed starts later than the source");
        co_return co_await check_promotion_refused("trimmed");
    }
    /// A leader that is cut off deletes records on request, and the copy follows it. Then it dies,
    /// and its successor still has them.
    void make_source_forget_deletion() {
        sites_.finish(append_to_trimmed(), "writing what the source will delete");
        const Offset end = deleted_ends_["trimmed"] = written_["trimmed"].rbegin()->first + 1;
        size_t leader = 0;
        sites_.finish(sites_.delete_at_isolated_leader("trimmed", end, leader),
                      "deleting at an isolated leader");
        sites_.wait(2s);
        sites_.node(Site::source, leader).kill();
        sites_.finish(check_later_start(), "comparing the log starts");
        sites_.node(Site::source, leader).start();
        sites_.settle();
    }
    Task<Status> compare_others() {
        CO_TRY_STATUS(co_await await_full_isrs());
        if (has_unclean_topics_) CO_TRY_STATUS(co_await compare_lossy());
        if (has_unclean_topics_) CO_TRY_STATUS(co_await compare_fragile());
        for (const std::string topic : {"keyed", "trimmed", "guarded"}) {
            CO_TRY(const Json row, co_await await_copy(source_, copy_, topic));
            const std::string reason = *row.text("reason");
            const bool is_stopped = row.text("state") == "stopped";
            expect(!is_stopped || (topic == "keyed" && reason.contains("delete.retention.ms")), 7,
                   fmt::format("{} is stopped: {}", topic, reason));
            CO_TRY(const Contents ours, co_await read_all(copy_, topic));
            CO_TRY(Contents theirs, co_await read_all(source_, topic));
            // The copy may have followed a deletion that the source then lost with its leader.
            CO_TRY(const Offset start, co_await offset_of(copy_, topic, client::kLogStart));
            if (!theirs.empty() && theirs.begin()->first < start) {
                expect(start <= deleted_ends_[topic], 3, topic + " has deleted records by itself");
                CO_TRY_STATUS(co_await check_promotion_refused(topic));
                theirs.erase(theirs.begin(), theirs.lower_bound(start));
            }
            const Contents& all = written_[topic];
            expect(std::ranges::includes(all, ours), 1,
                   topic + " has a record that was not written");
            if (topic == "keyed" && !is_stopped) compare_keys(ours);
            if (topic != "keyed")
                expect(std::ranges::includes(ours, theirs), 2,
                       topic + " lacks a record of the source");
            if (topic != "guarded") continue;
            expect(ours.contains(Offset{0}), 3, "a protected copy has lost its first record");
            const size_t missed =
                reason.starts_with("missed ") ? std::stoul(reason.substr(reason.find(' '))) : 0;
            expect(ours.size() == all.size() || missed > 0, 2,
                   "records were missed without a report");
        }
        co_return Status();
    }
    Task<Status> preview_failover() {
        previewed_at_ = runtime_.now();
        const MirrorCommand preview{.verb = "failover", .topics = {"in", "out"}, .executes = false};
        CO_TRY(preview_, co_await command(copy_, preview));
        co_return Status();
    }
    /// The copy lacks what `name`, a topic or group, got from `first_lost` on. The preview has named
    /// it, or it came after the time since which the preview called the source unknown.
    void expect_finding(const std::string& name, const char* unknown_kind, Offset first_lost) {
        const auto lost = acknowledged_[name].lower_bound(first_lost);
        if (lost == acknowledged_[name].end()) return;
        const auto covers = [&](const Json& one) {
            if (one.text("kind") != unknown_kind)
                return one.text("topic") == name || one.text("group") == name;
            const auto age_ms = one.integer("age_ms");
            return !age_ms || lost->second >= previewed_at_ + (-(*age_ms + 1) * 1ms);
        };
        expect(std::ranges::any_of(preview_.find("findings")->items(), covers), 9,
               fmt::format("the failover did not announce that {} lacks offset {}", name,
                           lost->first.value()));
    }
    Task<Status> check_findings() {
        for (const std::string topic : {"in", "out"}) {
            CO_TRY(const Offset end, co_await offset_of(copy_, topic, client::kLogEnd));
            expect_finding(topic, "unknown_records", end);
        }
        const Offset offset = co_await committed(copy_, "pipeline");
        expect_finding("pipeline", "unknown_offsets", offset + 1);
        co_return Status();
    }
    Task<Status> switch_over(std::string verb) {
        is_switching_ = true;
        const MirrorCommand wanted{.verb = std::move(verb), .topics = {"in", "out"}};
        CO_TRY_STATUS(co_await command(copy_, wanted));
        co_return Status();
    }
    /// The destination gives out the same producer ids as the source, so a copy must not know any.
    Task<Status> write_after_switch() {
        CO_TRY(const Offset end, co_await offset_of(copy_, "in", client::kLogEnd));
        protocol::DescribeProducersRequest request;
        request.topics.push_back({"in", {0}});
        CO_TRY(client::Connection* const leader, co_await copy_.leader("in", 0, in(10s)));
        CO_TRY(const auto known, co_await leader->call(std::move(request), in(10s)));
        expect(known.topics.at(0).partitions.at(0).active_producers.empty(), 4,
               "a promoted topic has sequences of the source's producers");
        for (int64_t i = 0; i < 10; ++i) {
            Producer producer(copy_, {});
            const Result<Offset> offset = co_await append(producer, "in", 30s);
            expect(offset && *offset == end + i, 4,
                   "a new producer's record is not at the end of a promoted topic");
        }
        co_return Status();
    }
    Task<Status> check_promoted_offset() {
        const Offset ours = co_await committed(copy_, "pipeline");
        const Offset theirs = co_await committed(source_, "pipeline");
        expect(ours == theirs, 5, "a promotion lacks the last offset");
        co_return Status();
    }
    Task<Status> go_back() {
        const MirrorCommand create{.verb = "create",
                                   .source = MirrorSites::address(Site::destination),
                                   .set = {{"topics.include", "in,out"}},
                                   .adopts = true};
        CO_TRY_STATUS(co_await command(source_, create));
        CO_TRY_STATUS(co_await await_copy(copy_, source_, "in"));
        co_return co_await compare_pipeline(7);
    }

    void end_with_promotion() {
        sites_.cut_off(sites_.random.below(MirrorSites::kNodes), 20s);
        sites_.wait(1s);
        sites_.finish(stop_clients(), "stopping the clients");
        sites_.strike(false);
        sites_.finish(switch_over("promote"), "the promotion");
        sites_.strike(false);
        sites_.settle();
        sites_.finish(compare_pipeline(5), "reading the pipeline");
        sites_.finish(check_promoted_offset(), "reading the offsets");
        sites_.finish(compare_others(), "reading the other topics");
        sites_.finish(write_after_switch(), "writing to the destination");
        sites_.finish(go_back(), "the way back");
        make_source_forget_deletion();
    }

    Task<Status> check_nothing_follows() {
        Producer producer(source_, {});
        CO_TRY(const Offset late, co_await append(producer, "in"));
        CO_TRY_STATUS(co_await runtime_.sleep_for(2s));
        CO_TRY(const Offset end, co_await offset_of(copy_, "in", client::kLogEnd));
        expect(end <= late, 4, "a record was copied after the failover");
        co_return Status();
    }
    void end_with_failover() {
        sites_.finish(preview_failover(), "the preview");
        sites_.finish(switch_over("failover"), "the failover");
        sites_.finish(stop_clients(), "stopping the clients");
        sites_.settle();
        sites_.finish(check_findings(), "reading what the failover has lost");
        sites_.finish(check_nothing_follows(), "writing to the source");
        // Other replicas lead, and must have the same.
        for (size_t i = 0; i < MirrorSites::kNodes; ++i) {
            sites_.finish(compare_pipeline(0), "reading the pipeline");
            if (has_unclean_topics_) sites_.finish(compare_fragile(), "reading fragile");
            sites_.node(Site::destination, i).stop();
            sites_.wait(3s);
            sites_.node(Site::destination, i).start();
            sites_.settle();
        }
        sites_.finish(compare_others(), "reading the other topics");
        sites_.finish(write_after_switch(), "writing to the destination");
    }

    /// Returns when the copy has these records or is stopped, and keeps what it has then.
    Task<Status> write_and_wait(uint64_t count, Contents& copied) {
        Producer producer(source_, {});
        for (uint64_t i = 0; i < count; ++i) CO_TRY_STATUS(co_await append(producer, "in"));
        CO_TRY_STATUS(co_await await_copy(source_, copy_, "out"));
        CO_TRY_STATUS(co_await await_copy(source_, copy_, "in"));
        CO_TRY(copied, co_await read_all(copy_, "in"));
        co_return Status();
    }
    void end_with_loss_at_source() {
        sites_.finish(stop_clients(), "stopping the clients");
        sites_.settle();
        sites_.finish(compare_others(), "reading the other topics");
        std::array<DiskCopy, MirrorSites::kNodes> old;
        for (size_t i = 0; i < old.size(); ++i)
            old.at(i) = sites_.node(Site::source, i).copy_disk(true);
        Contents before;
        sites_.finish(write_and_wait(3, before), "writing what the source will lose");
        sites_.finish(compare_pipeline(7), "reading the pipeline");
        for (size_t i = 0; i < old.size(); ++i)
            sites_.node(Site::source, i).replace_disk(old.at(i));
        for (size_t i = 0; i < old.size(); ++i) sites_.node(Site::source, i).start();
        sites_.settle();
        Contents after;
        sites_.finish(write_and_wait(2 * sites_.random.below(4), after), "writing other records");
        expect(after == before, 7, "the copy has followed a source that lost records");
    }

    MirrorSites sites_;
    Runtime& runtime_;
    Client& source_;
    Client& copy_;
    const bool has_unclean_topics_;
    std::map<std::string, Contents> written_;
    /// Of the last DeleteRecords request, whether or not it succeeded.
    std::map<std::string, Offset> deleted_ends_;
    /// What consumers of the copy have read.
    std::map<std::string, Contents> seen_;
    /// By value.
    std::map<std::string, Offset> lossy_offsets_;
    /// For each offset that the pipeline commits, its last output.
    std::map<Offset, Offset> outputs_;
    /// When the source acknowledged the records of "in" and "out", and the offsets of "pipeline".
    std::map<std::string, std::map<Offset, Instant>> acknowledged_;
    Json preview_;
    Instant previewed_at_;
    uint64_t serial_ = 0;
    int running_ = 0;
    bool is_working_ = true;
    bool is_switching_ = false;
    bool has_copied_offset_ = false;
};

}  // namespace

ScenarioOutcome run_mirror_scenario(const ScenarioOptions& options) {
    return options.seed % 3 == 2 ? run_mirror_groups(options) : MirrorRun(options).run();
}

}  // namespace ottla::sim
