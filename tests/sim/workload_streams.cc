// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/workload_streams.h"

#include <fmt/format.h>

#include "features/groups/streams/tasks.h"
#include "protocol/streams_group_heartbeat.h"
#include "tests/sim/group_client.h"
#include "tests/sim/workload_group.h"

namespace ottla::sim {

namespace {

using coordinator::has_active;
using coordinator::TaskId;
using coordinator::TaskRole;
using coordinator::Tasks;
using StreamsRequest = protocol::StreamsGroupHeartbeatRequest;

constexpr const char* kChangelog = "app-changelog";

struct StreamThread {
    std::string member;
    size_t process = 0;
    Tasks tasks;
    /// Acquired in an epoch of which an earlier report may still be in the network. The protocol
    /// cannot tell that report from a confirmed revocation.
    std::set<TaskId> ambiguous;
};

struct StreamsHistory {
    struct Conflict {
        std::string text;
        std::set<std::string> unproven;
    };

    void acquired(const StreamThread& thread, const TaskId& task, TaskRole role) {
        for (const StreamThread& other : threads) {
            if (&other == &thread || !other.tasks.contains(task) || other.ambiguous.contains(task))
                continue;
            const bool are_active = role == TaskRole::active && has_active(other.tasks, task);
            if (!are_active && other.process != thread.process) continue;
            conflicts.push_back(
                {fmt::format("task {}_{} is {}: {} and {}", task.subtopology, task.partition,
                             are_active ? "active twice" : "twice in one process", other.member,
                             thread.member),
                 {other.member, thread.member}});
        }
    }

    [[nodiscard]] bool has_converged() const {
        std::set<TaskId> active;
        std::set<size_t> loads;
        size_t copies = 0;
        for (const StreamThread& thread : threads) {
            const size_t before = active.size();
            for (const auto& [task, role] : thread.tasks) {
                if (role == TaskRole::active && !active.insert(task).second) return false;
            }
            loads.insert(active.size() - before);
            copies += thread.tasks.size();
        }
        // Two subtopologies, of which one has a standby.
        return active.size() == 2UZ * kGroupPartitions && copies == 3UZ * kGroupPartitions &&
               *loads.rbegin() - *loads.begin() <= 1;
    }

    std::vector<StreamThread> threads;
    std::vector<Conflict> conflicts;
    GroupHistory offsets;
};

class StreamsProgram final : public GroupClient {
public:
    StreamsProgram(ClusterWorld& world, Process& process, StreamsHistory& shared, size_t number)
        : GroupClient(world, process, shared.offsets, "app"),
          shared_(shared),
          self_(shared.threads[number]),
          name_(process.machine().name()) {
        fetches_by_name_ = true;
        self_.process = number / 2;
        runtime_.spawn(run());
    }

private:
    Task<> run() {
        for (uint32_t life = 1; goes_on(); ++life) {
            member_ = self_.member = fmt::format("{}-{}", name_, life);
            generation_ = ambiguous_epoch_ = 0;
            const Status lived = co_await live();
            target_.clear();
            apply_target();
            const ErrorCode code = lived ? ErrorCode::unknown_member_id : lived.error().code;
            if (code != ErrorCode::unknown_member_id && code != ErrorCode::fenced_member_epoch &&
                code != ErrorCode::group_id_not_found && !is_explained(code)) {
                tell("a stream thread got " + std::string(name_of(code)));
            }
            if (random_.below(3) != 0) {
                const StreamsRequest leave{
                    .group_id = group_, .member_id = member_, .member_epoch = -1};
                (void)co_await ask_group(leave, soon());
            }
            co_await pause(false);
        }
    }

    /// A join or commit with an unknown outcome ends the life, so that it cannot arrive in the next.
    Task<Status> live() {
        CO_TRY_STATUS(co_await prepare());
        // The others outlive a change of coordinator.
        const bool commits = random_.below(3) == 0;
        while (goes_on()) {
            const Status beaten = co_await heartbeat();
            if (!beaten && (generation_ == 0 || !is_explained(beaten.error().code)))
                co_return beaten;
            const bool is_restless = steps_ < 2 * kSteps;
            co_await pause(is_restless && random_.below(60) == 0);
            (void)co_await check_conflicts();
            Status worked;
            if (commits) worked = co_await work();
            if (!worked && worked.error().code != ErrorCode::stale_member_epoch) co_return worked;
            if (random_.below(2) == 0) apply_target();
            if (++steps_ == 2 * kSteps) --world_.clients_running;
            if (is_restless && random_.below(50) == 0) break;
        }
        co_return Status();
    }

    Task<Status> heartbeat() {
        StreamsRequest request{
            .group_id = group_, .member_id = member_, .member_epoch = generation_};
        if (generation_ == 0) {
            request.rebalance_timeout_ms = 5'000;
            request.process_id = std::to_string(self_.process);
            request.topology.emplace().subtopologies = {
                {.subtopology_id = "0",
                 .source_topics = {kTopic},
                 .repartition_sink_topics = {"app-repartition"}},
                {.subtopology_id = "1",
                 .state_changelog_topics = {{kChangelog, 0, world_.replicas()}},
                 .repartition_source_topics = {{"app-repartition", 0, world_.replicas()}}}};
        }
        if (generation_ == 0 || generation_ == ambiguous_epoch_ || random_.below(3) != 0) {
            write_tasks(self_.tasks, request.active_tasks.emplace(),
                        request.standby_tasks.emplace(), request.warmup_tasks.emplace());
        }
        const auto response = co_await ask_group(std::move(request), soon());
        if (!response) {
            ambiguous_epoch_ = generation_;
            co_return std::unexpected(response.error());
        }
        CO_TRY_STATUS(check(response->error_code));
        generation_ = response->member_epoch;
        if (const auto& told = *response;
            told.active_tasks && told.standby_tasks && told.warmup_tasks) {
            target_ = coordinator::read_tasks(*told.active_tasks, *told.standby_tasks,
                                              *told.warmup_tasks);
        }
        // New tasks start at once, and old ones are revoked later.
        for (const auto& [task, role] : target_) {
            if (role == TaskRole::active ? has_active(self_.tasks, task)
                                         : self_.tasks.contains(task))
                continue;
            self_.tasks[task] = role;
            if (generation_ == ambiguous_epoch_) self_.ambiguous.insert(task);
            shared_.acquired(self_, task, role);
        }
        if (generation_ != ambiguous_epoch_)
            std::erase_if(self_.ambiguous,
                          [this](const TaskId& task) { return has_active(target_, task); });
        co_return Status();
    }

    void apply_target() {
        self_.tasks = target_;
        std::erase_if(self_.ambiguous,
                      [this](const TaskId& task) { return !target_.contains(task); });
        std::erase_if(positions_,
                      [this](const auto& one) { return !target_.contains({"0", one.first}); });
    }

    Task<Status> check_conflicts() {
        // Other members append to the list meanwhile.
        for (size_t i = 0, count = shared_.conflicts.size(); i < count; ++i) {
            if (!shared_.conflicts[i].unproven.contains(member_)) continue;
            CO_TRY_STATUS(co_await prove_membership());
            shared_.conflicts[i].unproven.erase(member_);
            if (shared_.conflicts[i].unproven.empty()) tell(shared_.conflicts[i].text);
        }
        co_return Status();
    }

    Task<Status> work() {
        for (const auto& [task, role] : self_.tasks) {
            if (task.subtopology != "0" || positions_.contains(task.partition) ||
                self_.ambiguous.contains(task))
                continue;
            CO_TRY(const int64_t position, co_await fetch(task.partition));
            positions_[task.partition] = position;
        }
        if (positions_.empty()) co_return Status();
        co_return co_await commit(positions_);
    }

    Task<Status> prove_membership() {
        CO_TRY(const auto topic, co_await client_.topic(kChangelog, false, deadline()));
        protocol::OffsetCommitRequest request{
            .group_id = group_, .generation_id_or_member_epoch = generation_, .member_id = member_};
        request.topics.push_back({kChangelog, topic.id, {{0, 0}}});
        CO_TRY(const auto response, co_await ask_group(std::move(request), soon()));
        co_return check(response.topics.at(0).partitions.at(0).error_code);
    }

    StreamsHistory& shared_;
    StreamThread& self_;
    const std::string name_;
    Tasks target_;
    std::map<int32_t, int64_t> positions_;
    int32_t ambiguous_epoch_ = 0;
};

}  // namespace

void add_streams_settings(ClusterOptions& options) {
    options.wrong_settings.emplace_back("group.streams.min.session.timeout.ms", "6000");
    options.wrong_settings.emplace_back("group.streams.session.timeout.ms", "6000");
    options.wrong_settings.emplace_back("group.streams.num.standby.replicas", "1");
}

void run_streams_workload(ClusterWorld& cluster, const std::function<void()>& run_faults) {
    StreamsHistory history;
    history.threads.resize(cluster.random.between(3, 6));
    std::vector<Process*> processes;
    for (size_t number = 0; number < history.threads.size(); ++number) {
        ++cluster.clients_running;
        const std::string name = fmt::format("thread-{}", number);
        processes.push_back(&cluster.world.add_machine(name).add_process(name, 1));
        processes.back()->start([&, number](Process& process) {
            return std::make_unique<StreamsProgram>(cluster, process, history, number);
        });
    }
    run_faults();
    ++cluster.clients_running;
    const Duration limit = cluster.world.now() + std::chrono::seconds(180);
    while (cluster.failure().empty() && !history.has_converged()) {
        if (cluster.world.now() > limit)
            cluster.history.fail("liveness: the streams group does not converge");
        cluster.run_for(std::chrono::milliseconds(200));
    }
    --cluster.clients_running;
    for (Process* process : processes) process->kill();
}

}  // namespace ottla::sim
