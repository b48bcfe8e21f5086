// SPDX-License-Identifier: Apache-2.0
// WorkerSteps: an optional second base of a Machine, whose long decisions then run on a worker thread. An input
// calls `defer` instead of deciding. ReplicatedMachine runs the decision, the replay of its records and its
// follow-ups through `run`, and takes no other input meanwhile.
//
// Invariant: while `is_on_worker`, the shard does not touch the machine's state, and the machine touches nothing
// of the shard.
#pragma once

#include <functional>
#include <utility>

#include "coordinator/machine.h"
#include "ottla/sync.h"
#include "ottla/workers.h"

namespace ottla::coordinator {

class WorkerSteps {
public:
    using Decision = std::move_only_function<void(Turn)>;

    /// Null unless the current input of `machine` was deferred.
    static WorkerSteps* active_in(Machine& machine) {
        auto* const steps = dynamic_cast<WorkerSteps*>(&machine);
        return steps != nullptr && steps->deferred_ ? steps : nullptr;
    }

    Task<> decide(Turn step) {
        co_await prepare();
        auto decision = [this, step] { deferred_(step); };
        co_await run(decision);
    }
    Task<> run(std::move_only_function<void()> step) {
        auto work = [&step] {
            step();
            return true;
        };
        is_on_worker_ = true;
        co_await run_on_worker(runtime_, work);
        is_on_worker_ = false;
        returned_.notify_all();
        co_await runtime_.yield();  // Readers go before the next step.
    }
    void finish() {
        deferred_ = nullptr;
        catch_up();
    }

    [[nodiscard]] bool is_on_worker() const { return is_on_worker_; }
    [[nodiscard]] Event& returned() { return returned_; }

protected:
    explicit WorkerSteps(Runtime& runtime) : runtime_(runtime), returned_(runtime) {}
    ~WorkerSteps() = default;

    void defer(Decision decision) { deferred_ = std::move(decision); }
    [[nodiscard]] bool has_deferred() const { return deferred_ != nullptr; }
    [[nodiscard]] Runtime& runtime() const { return runtime_; }
    /// Copies what the decision needs from the shard.
    virtual Task<> prepare() = 0;
    /// Applies what has changed on the shard meanwhile.
    virtual void catch_up() = 0;

private:
    Runtime& runtime_;
    Decision deferred_;
    bool is_on_worker_ = false;
    Event returned_;
};

}  // namespace ottla::coordinator
