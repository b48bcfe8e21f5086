// SPDX-License-Identifier: Apache-2.0
// ClusterModel: the states of one partition on three brokers, and the steps between them. The controller and the leader
// decide with their real code (controller_states.h, leader_states.h). Modelled here are only their surroundings:
//
//   metadata   every broker has its own position, and moves it to the controller's at any time. Applying an older
//              image is the same as applying it while it was the newest
//   logs       at most two records in all, each durable when it is appended or copied
//   followers  report their end, at will or after they copy a record or truncate, in the leader's epoch
//   network    an AlterPartition request is decided at any later time. If it times out, it can still arrive after any
//              number of other steps, also after its own retry
//   faults     fencing, restart with and without records, a lost directory, a changed min ISR, reassignment, a follower
//              that lags, a timeout. A run has a bounded number of them; recovering from one is free
//
// A fenced broker goes on taking steps: a dead one is one that takes none. Runs end at an unclean election.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/search/controller_states.h"
#include "tests/sim/search/leader_states.h"

namespace ottla::search {

inline constexpr uint8_t kRecords = 2;

/// Records by their serial number, from 1; 0 is no record.
struct Log {
    std::array<uint8_t, kRecords> records{};

    [[nodiscard]] int32_t end() const;
    /// How many records it has in common with `other`.
    [[nodiscard]] int32_t common_with(const Log& other) const;
    [[nodiscard]] Log prefix(int32_t length) const;
    bool operator==(const Log&) const = default;
};

struct BrokerState {
    LeaderId leader = 0;
    /// The attempt whose response it waits for.
    ProposalId in_flight = 0;
    /// The image that it has applied.
    ImageId view = 0;
    Log log;
    /// Not 0 if it has lost its directory and not restarted yet.
    uint16_t is_offline = 0;
    bool operator==(const BrokerState&) const = default;
};

/// Has no padding, so that it can be hashed as bytes.
struct State {
    std::array<BrokerState, kBrokers> brokers{};
    /// The controller's.
    ImageId image = 0;
    /// Requests that have timed out and may still arrive.
    std::array<ProposalId, 3> late{};
    Log acknowledged;
    uint8_t appended = 0;
    uint8_t faults_left = 0;
    bool operator==(const State&) const = default;

    BrokerState& broker(int32_t id) { return brokers[static_cast<size_t>(id - 1)]; }
    [[nodiscard]] const BrokerState& broker(int32_t id) const {
        return brokers[static_cast<size_t>(id - 1)];
    }
};

struct Step {
    enum class Kind : uint8_t {
        event,     ///< `event` reaches the controller
        metadata,  ///< the broker applies the controller's image
        append,
        report,
        copy,  ///< or truncates
        review,
        response,  ///< its request is decided and the response arrives
        timeout,
        late_request,  ///< number `value` of State::late is decided
    };
    Kind kind = Kind::event;
    int32_t broker = 0;
    int32_t value = 0;
    Event event;
};
[[nodiscard]] std::string to_string(const Step& step);

/// The bounds of one search. It starts with min ISR 1 and with min ISR 2.
struct Scope {
    std::vector<int32_t> replicas;
    /// These brokers are fenced at the start, at no cost.
    std::vector<int32_t> fenced;
    uint8_t records = kRecords;
    uint8_t faults = 1;
    /// Otherwise only those that leave brokers, disks and assignments as they are: fencing, min ISR, lag, timeout.
    bool has_all_faults = true;
};

class ClusterModel {
public:
    struct Successor {
        Step step;
        State state;
        /// Empty unless the step breaks an invariant.
        std::string_view violation;
    };

    ClusterModel(Scope scope, TestFaults faults);

    [[nodiscard]] std::vector<State> initial_states();
    /// All steps that change `from`. Returns a violation if it is stuck, else an empty text.
    std::string_view expand(const State& from, std::vector<Successor>& successors);
    [[nodiscard]] std::string describe(const State& state) const;
    [[nodiscard]] std::string statistics() const;

private:
    /// All that matters to a broker that does not lead: its id and epoch, the leader and its epoch, and whether it has
    /// a replica.
    using Role = std::array<int64_t, 5>;

    void list_steps(const State& state);
    void list_faults(const State& state);
    /// False if the step is not possible, or leaves the model.
    bool take(const Step& step, State& state);
    bool take_event(const Event& event, State& state);
    bool follow(const Step& step, State& state);
    void apply_metadata(int32_t id, State& state);
    void give(int32_t id, LeaderInput input, State& state);
    void respond(int32_t id, const replication::IsrResponse& response, State& state);
    replication::IsrResponse decide(ProposalId request, State& state);
    void publish(ImageId image, State& state);
    void normalize(State& state);
    [[nodiscard]] std::string_view check(const State& state) const;
    [[nodiscard]] std::string_view check_at_rest(const State& state) const;
    [[nodiscard]] bool is_progress(const Step& step, const State& from, const State& to) const;
    [[nodiscard]] const Image& view_of(const State& state, int32_t id) const {
        return images_[state.broker(id).view];
    }
    [[nodiscard]] const Image& newest(const State& state) const { return images_[state.image]; }
    /// The image itself if the broker leads in it, else the first one that gave it the same role.
    ImageId equivalent_view(ImageId image, int32_t id);
    [[nodiscard]] bool can_fetch(const State& state, int32_t id) const;

    const Scope scope_;
    const TestFaults faults_;
    ControllerStates images_;
    LeaderStates leaders_;
    std::map<Role, ImageId> roles_;
    /// Results of equivalent_view, by image and broker.
    std::vector<std::array<std::optional<ImageId>, kBrokers>> views_;
    // Of the step that is being taken.
    std::vector<Step> steps_;
    bool has_unclean_election_ = false;
    bool contradicts_acknowledged_ = false;
};

}  // namespace ottla::search
