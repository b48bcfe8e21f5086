// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/workload_group.h"

#include <fmt/format.h>

#include <map>
#include <sstream>

#include "protocol/heartbeat.h"
#include "protocol/join_group.h"
#include "protocol/leave_group.h"
#include "protocol/sync_group.h"
#include "tests/sim/group_client.h"

namespace ottla::sim {

namespace {

constexpr const char* kGroup = "group";
/// Each costs the member up to 15 s, which count against the time limit of a scenario.
constexpr uint32_t kMaxStalls = 4;

/// Codes after which a member joins again, without its id after the last two.
bool asks_to_join(ErrorCode code) {
    return code == ErrorCode::rebalance_in_progress || code == ErrorCode::illegal_generation ||
           code == ErrorCode::unknown_member_id || code == ErrorCode::fenced_instance_id;
}

class MemberProgram final : public GroupClient {
public:
    MemberProgram(ClusterWorld& world, Process& process, GroupHistory& history)
        : GroupClient(world, process, history, kGroup) {
        runtime_.spawn(run());
    }

private:
    Task<> run() {
        while (goes_on() && steps_ < kSteps) {
            const Status lived = co_await live();
            if (lived) continue;
            const ErrorCode code = lived.error().code;
            if (code == ErrorCode::unknown_member_id) member_.clear();
            if (!asks_to_join(code) && !is_explained(code)) {
                world_.history.fail("a member got " + std::string(name_of(code)));
            }
            if (!asks_to_join(code)) co_await back_off();
        }
        --world_.clients_running;
    }

    /// One generation, from join to the error that ends it.
    Task<Status> live() {
        CO_TRY_STATUS(co_await prepare());
        CO_TRY(const auto joined, co_await join());
        CO_TRY(const std::vector<int32_t> mine, co_await sync(joined));
        tell(history_.assigned(generation_, member_, mine));
        std::map<int32_t, int64_t> positions;
        for (const int32_t partition : mine) {
            CO_TRY(positions[partition], co_await fetch(partition));
        }
        while (goes_on() && steps_ < kSteps) {
            const bool stalls = random_.below(30) == 0 && ++stalls_ <= kMaxStalls;
            co_await pause(stalls);
            const bool asks_first = !stalls && random_.below(3) != 0;
            if (asks_first || positions.empty()) CO_TRY_STATUS(co_await heartbeat());
            if (!positions.empty()) CO_TRY_STATUS(co_await commit(positions));
            ++steps_;
            if (random_.below(25) == 0) co_return co_await leave();
        }
        co_return co_await leave();
    }

    Task<Result<protocol::JoinGroupResponse>> join() {
        protocol::JoinGroupRequest request;
        request.group_id = kGroup;
        request.session_timeout_ms = 6'000;
        request.rebalance_timeout_ms = 4'000;
        request.member_id = member_;
        request.protocol_type = "workload";
        // Always something new: whoever asks again wants another generation.
        const std::string about = std::to_string(++joins_);
        request.protocols.push_back({"even", Buffer::copy_of(about)});
        CO_TRY(auto joined, co_await ask_group(std::move(request), std::chrono::seconds(20)));
        if (joined.error_code == wire_code(ErrorCode::member_id_required)) {
            member_ = joined.member_id;
            co_return fail(ErrorCode::rebalance_in_progress);
        }
        CO_TRY_STATUS(check(joined.error_code));
        member_ = joined.member_id;
        generation_ = joined.generation_id;
        co_return joined;
    }

    /// The leader deals partitions out like cards, beginning with anybody.
    Task<Result<std::vector<int32_t>>> sync(protocol::JoinGroupResponse joined) {
        protocol::SyncGroupRequest request;
        request.group_id = kGroup;
        request.generation_id = generation_;
        request.member_id = member_;
        request.protocol_type = "workload";
        request.protocol_name = "even";
        std::vector<std::string> hands(joined.members.size());
        const uint64_t first = random_.below(16);
        for (int32_t partition = 0; partition < kGroupPartitions && !hands.empty(); ++partition) {
            hands[(first + static_cast<uint64_t>(partition)) % hands.size()] +=
                std::to_string(partition) + " ";
        }
        for (size_t i = 0; i < hands.size(); ++i) {
            request.assignments.push_back({joined.members[i].member_id, Buffer::copy_of(hands[i])});
        }
        CO_TRY(const auto synced, co_await ask_group(std::move(request), std::chrono::seconds(20)));
        CO_TRY_STATUS(check(synced.error_code));
        std::vector<int32_t> mine;
        std::istringstream words{std::string(synced.assignment.text())};
        for (int32_t partition = 0; words >> partition;) mine.push_back(partition);
        co_return mine;
    }

    Task<Status> heartbeat() {
        protocol::HeartbeatRequest request{kGroup, generation_, member_, {}};
        CO_TRY(const auto answer, co_await ask_group(std::move(request), soon()));
        co_return check(answer.error_code);
    }

    /// Sometimes without a word, as a process does that is killed.
    Task<Status> leave() {
        const std::string member = std::exchange(member_, "");
        if (random_.below(3) == 0) co_return Status();
        protocol::LeaveGroupRequest request{.group_id = kGroup, .member_id = member};
        request.members.push_back({.member_id = member});
        CO_TRY(const auto left, co_await ask_group(std::move(request), soon()));
        co_return check(left.error_code);
    }

    uint32_t joins_ = 0;
    uint32_t stalls_ = 0;
};

}  // namespace

void start_member(ClusterWorld& world, GroupHistory& history, uint32_t number) {
    ++world.clients_running;
    const std::string name = fmt::format("client-{}", number);
    world.world.add_machine(name).add_process(name, 1).start([&world, &history](Process& process) {
        return std::make_unique<MemberProgram>(world, process, history);
    });
}

}  // namespace ottla::sim
