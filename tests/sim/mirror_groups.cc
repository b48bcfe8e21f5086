// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/mirror_groups.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "client/consumer.h"
#include "client/group_member.h"
#include "client/groups.h"
#include "client/mirrors.h"
#include "client/offsets.h"
#include "client/producer.h"
#include "protocol/create_topics.h"
#include "protocol/delete_records.h"
#include "tests/sim/mirror_sites.h"

namespace ottla::sim {
namespace {

using namespace std::chrono_literals;

/// It has read an invoice, and the source deletes it so that it starts over.
constexpr const char* kDeletedGroup = "report";

class GroupsRun {
public:
    explicit GroupsRun(const ScenarioOptions& options)
        : sites_(options),
          runtime_(sites_.laptop.runtime(0)),
          source_(sites_.new_client(Site::source)),
          copy_(sites_.new_client(Site::destination)),
          has_two_mirrors_(sites_.random.below(4) != 0),
          deletes_input_(sites_.random.below(2) == 0) {}

    ScenarioOutcome run() {
        sites_.settle();
        sites_.finish(set_up(), "the setup");
        runtime_.spawn(run_pipeline());
        for (uint64_t left = sites_.random.between(1, 4); left > 0; --left) {
            sites_.wait(some_time(4s));
            sites_.strike(false);
        }
        sites_.settle();
        if (sites_.random.below(2) == 0) {
            sites_.finish(delete_group(), "deleting a group at the source");
            if (sites_.random.below(2) == 0) sites_.strike(false);
            sites_.settle();
        }
        if (sites_.random.below(2) == 0) sites_.finish(leave_static_member(), "a static member");
        if (sites_.random.below(3) == 0) {
            end_with_promotion();
        } else {
            end_with_failover();
        }
        sites_.laptop.kill();
        return {sites_.world.trace_hash(), sites_.world.events(),
                std::chrono::duration<double>(sites_.world.now()).count(), sites_.failure};
    }

private:
    void require(bool holds, int invariant, std::string_view otherwise) {
        if (holds) return;
        sites_.violate(fmt::format("{} (mirror invariant {})", otherwise, invariant));
    }
    Duration some_time(Duration max) {
        return static_cast<int64_t>(sites_.random.between(20, static_cast<uint64_t>(max / 1ms))) *
               1ms;
    }
    [[nodiscard]] Instant deadline() const { return runtime_.now() + 150s; }
    [[nodiscard]] std::string mirror_of(const std::string& topic) const {
        return has_two_mirrors_ ? topic : "both";
    }

    /// It repeats the command until that succeeds, and notes the groups that are said to skip.
    Task<Status> run_command(client::MirrorCommand command) {
        for (const Instant until = deadline();; copy_.forget({})) {
            const Result<Json> report = co_await client::run_mirror_command(copy_, command);
            if (report && command.verb == "failover") note_warnings(*report);
            // As the finding advises.
            if (report && report->text("obstacle") && names_stale_group(*report))
                (void)co_await client::Groups(copy_).remove(kDeletedGroup, runtime_.now() + 2s);
            if (report && !report->text("obstacle")) co_return Status();
            if (runtime_.now() > until)
                co_return fail(ErrorCode::would_block,
                               report ? *report->text("obstacle") : report.error().detail);
            CO_TRY_STATUS(co_await runtime_.sleep_for(200ms));
        }
    }
    Task<Status> run_for_topic(std::string verb, const std::string& topic) {
        client::MirrorCommand command{.verb = std::move(verb), .name = mirror_of(topic)};
        command.all_topics = has_two_mirrors_;
        if (!has_two_mirrors_) command.topics = {topic};
        return run_command(std::move(command));
    }
    static bool names_stale_group(const Json& report) {
        const Json* const findings = report.find("findings");
        return findings != nullptr && std::ranges::any_of(findings->items(), [](const Json& one) {
                   return one.text("kind") == "group_stale" && one.text("group") == kDeletedGroup;
               });
    }
    void note_warnings(const Json& report) {
        is_stale_named_ = is_stale_named_ || names_stale_group(report);
        for (const Json& one : report.find("findings")->items()) {
            if (one.text("kind") == "group_ahead") ahead_.insert(*one.text("group"));
            if (one.text("kind") == "group_before_start") raised_.insert(*one.text("group"));
        }
    }

    Task<Offset> offset_of_group(client::Client& client, std::string group) {
        for (client::Groups groups(client);;) {
            const auto found = co_await groups.committed(group, runtime_.now() + 2s);
            if (found) co_return found->empty() ? kNoOffset : found->begin()->second;
            (void)co_await runtime_.sleep_for(200ms);
        }
    }
    Task<Result<Offset>> offset_here(std::string topic, int64_t which) {
        const std::vector<TopicPartition> wanted{{std::move(topic), PartitionIndex{0}}};
        CO_TRY(const auto found, co_await client::offsets_at(copy_, wanted, which, deadline()));
        co_return found.begin()->second;
    }

    Task<Status> set_up() {
        protocol::CreateTopicsRequest request;
        request.topics = {{"orders", 1, 3}, {"invoices", 1, 3}};
        CO_TRY(client::Connection* const connection, co_await source_.any(deadline()));
        CO_TRY_STATUS(co_await connection->call(std::move(request), deadline()));
        client::Producer producer(source_, {});
        CO_TRY_STATUS(co_await process_order(source_, producer));
        for (const std::string& name : std::set{mirror_of("orders"), mirror_of("invoices")}) {
            client::MirrorCommand create{
                .verb = "create", .name = name, .source = sites_.source_address()};
            create.set["sync.interval.ms"] = std::to_string(sites_.random.between(500, 8000));
            if (has_two_mirrors_) create.set["topics.include"] = name;
            CO_TRY_STATUS(co_await run_command(std::move(create)));
        }
        for (const char* const group : {"billing", "audit"}) {
            for (Offset offset = kNoOffset; offset == kNoOffset;) {
                CO_TRY_STATUS(co_await runtime_.sleep_for(200ms));
                offset = co_await offset_of_group(copy_, group);
            }
        }
        co_return Status();
    }

    /// An invoice has the offset of its order as its value.
    Task<Status> process_order(client::Client& client, client::Producer& producer) {
        std::vector<client::RecordToSend> records{{"", "order"}};
        CO_TRY(const Offset order, co_await producer.append("orders", 0, records, deadline()));
        records.front().value = std::to_string(order.value());
        CO_TRY_STATUS(co_await producer.append("invoices", 0, records, deadline()));
        const client::GroupOffsets offsets{{{"orders", PartitionIndex{0}}, order + 1}};
        client::Groups groups(client);
        for (const char* const group : {"billing", "audit"}) {
            for (Status done = fail(ErrorCode::would_block); !done;) {
                CO_TRY_STATUS(co_await runtime_.sleep_for(some_time(100ms)));
                done = co_await groups.commit(group, offsets, runtime_.now() + 20s);
            }
        }
        committed_ = order + 1;
        co_return Status();
    }
    Task<> run_pipeline() {
        client::Client& client = sites_.new_client(Site::source);
        for (client::Producer producer(client, {.request_timeout = 2s}); is_working_;) {
            const Status done = co_await process_order(client, producer);
            if (!done && is_working_) sites_.violate("the pipeline fails: " + done.error().detail);
            if (!deletes_input_ || sites_.random.below(4) != 0) continue;
            protocol::DeleteRecordsRequest request;
            request.topics.push_back({"orders", {{0, committed_.value()}}});
            const auto leader = co_await client.leader("orders", 0, runtime_.now() + 1s);
            if (leader) (void)co_await (*leader)->call(std::move(request), runtime_.now() + 1s);
        }
        has_stopped_ = true;
    }
    Task<Status> delete_group() {
        client::Groups groups(source_);
        const client::GroupOffsets offsets{{{"invoices", PartitionIndex{0}}, Offset{1}}};
        for (Offset here = kNoOffset; here == kNoOffset;) {
            (void)co_await groups.commit(kDeletedGroup, offsets, runtime_.now() + 2s);
            CO_TRY_STATUS(co_await runtime_.sleep_for(500ms));
            here = co_await offset_of_group(copy_, kDeletedGroup);
        }
        for (Offset there{1}; there != kNoOffset;) {
            (void)co_await groups.remove(kDeletedGroup, runtime_.now() + 2s);
            there = co_await offset_of_group(source_, kDeletedGroup);
        }
        has_deleted_group_ = true;
        co_return Status();
    }
    /// It stays in the group until its session ends.
    Task<Status> leave_static_member() {
        client::GroupMember member(sites_.new_client(Site::destination), "audit", {"orders"},
                                   {"instance", 30s});
        while (member.partitions().empty()) {
            (void)co_await member.keep_up();
            CO_TRY_STATUS(co_await runtime_.sleep_for(200ms));
        }
        co_return Status();
    }

    Task<Status> stop_pipeline() {
        is_working_ = false;
        while (!has_stopped_) CO_TRY_STATUS(co_await runtime_.sleep_for(200ms));
        co_return Status();
    }
    Task<Status> check_promoted_offsets() {
        for (const char* const group : {"billing", "audit"}) {
            const Offset offset = co_await offset_of_group(copy_, group);
            require(offset == committed_, 5,
                    fmt::format("after a promotion, {} is at {} instead of {}", group,
                                offset.value(), committed_.value()));
        }
        const Offset stale = co_await offset_of_group(copy_, kDeletedGroup);
        require(stale == kNoOffset, 5, "a promotion keeps a group that the source has deleted");
        co_return Status();
    }
    /// The application moves with its output.
    void end_with_promotion() {
        sites_.wait(some_time(3s));
        sites_.finish(stop_pipeline(), "stopping the pipeline");
        sites_.finish(run_for_topic("promote", "invoices"), "the promotion of the output");
        sites_.finish(check_promoted_offsets(), "reading the offsets");
    }

    Task<Result<std::set<std::string>>> read_invoices() {
        CO_TRY(const Offset end, co_await offset_here("invoices", client::kLogEnd));
        client::Consumer consumer(copy_, "invoices");
        consumer.assign({{0, Offset{0}}});
        std::set<std::string> invoiced;
        while (consumer.positions().at(0) < end) {
            CO_TRY(const auto records, co_await consumer.poll(200ms));
            for (const auto& one : records) invoiced.insert(one.value.value_or(""));
        }
        co_return invoiced;
    }
    Task<Status> check_failed_over_offsets() {
        CO_TRY(const Offset start, co_await offset_here("orders", client::kLogStart));
        for (const char* const group : {"billing", "audit"}) {
            const Offset offset = co_await offset_of_group(copy_, group);
            require(offset >= start, 10,
                    fmt::format("{} is at {}, below the log start {}", group, offset.value(),
                                start.value()));
        }
        const Offset resumes = co_await offset_of_group(copy_, "billing");
        const Offset kept = co_await offset_of_group(copy_, kDeletedGroup);
        require(!has_deleted_group_ || kept == Offset{1}, 6, "the mirror has deleted an offset");
        require(!must_name_stale_ || is_stale_named_, 9,
                "a group that the source has deleted skips an invoice, and no finding said so");
        CO_TRY(const auto invoiced, co_await read_invoices());
        const bool is_named =
            ahead_.contains("billing") || (raised_.contains("billing") && resumes == start);
        for (int64_t order = 0; order < resumes.value() && !is_named; ++order)
            require(invoiced.contains(std::to_string(order)), 9,
                    fmt::format(
                        "billing resumes at {}, order {} has no invoice, and no finding said so",
                        resumes.value(), order));
        co_return Status();
    }
    void end_with_failover() {
        // Long enough for a reading of the source's groups.
        if (has_deleted_group_) sites_.wait(20s);
        const uint64_t mishap = sites_.random.below(3);
        if (mishap == 0) sites_.finish(run_for_topic("pause", "invoices"), "pausing the output");
        if (mishap == 1) sites_.cut_off(sites_.random.below(MirrorSites::kNodes), 20s);
        sites_.wait(some_time(12s));
        is_working_ = false;
        for (size_t i = 0; i < MirrorSites::kNodes; ++i) sites_.node(Site::source, i).cut_power();
        // The broker that has read the source forgets all that it knew.
        const bool forgets = sites_.random.below(2) == 0;
        must_name_stale_ = has_deleted_group_ && !forgets;
        if (forgets) {
            sites_.node(Site::destination, 0).kill();
            sites_.wait(1s);
            sites_.node(Site::destination, 0).start();
        }
        sites_.wait(8s);
        std::array<std::string, 2> topics{"orders", "invoices"};
        if (sites_.random.below(2) == 0) std::swap(topics[0], topics[1]);
        for (const std::string& topic : topics) {
            sites_.finish(run_for_topic("failover", topic), "the failover of " + topic);
            sites_.wait(some_time(2s));
        }
        sites_.finish(check_failed_over_offsets(), "reading where the groups resume");
    }

    MirrorSites sites_;
    Runtime& runtime_;
    client::Client& source_;
    client::Client& copy_;
    const bool has_two_mirrors_;
    const bool deletes_input_;
    /// The offset of both groups at the source.
    Offset committed_{0};
    /// The groups that a failover has named as group_ahead, and as group_before_start.
    std::set<std::string> ahead_;
    std::set<std::string> raised_;
    bool has_deleted_group_ = false;
    bool must_name_stale_ = false;
    bool is_stale_named_ = false;
    bool is_working_ = true;
    bool has_stopped_ = false;
};

}  // namespace

ScenarioOutcome run_mirror_groups(const ScenarioOptions& options) {
    return GroupsRun(options).run();
}

}  // namespace ottla::sim
