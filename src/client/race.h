// SPDX-License-Identifier: Apache-2.0
// Race: attempts that run side by side, of which one success is enough.
//
// An attempt continues when its Race is gone, so it must not refer to its starter's frame, and something else must end
// it: for a connect or a call, that is its deadline or Client::close. Belongs to one shard.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "ottla/sync.h"

namespace ottla::client {

template <class T>
class Race {
public:
    explicit Race(Runtime& runtime) : runtime_(runtime), state_(std::make_shared<State>(runtime)) {}

    void start(Task<Result<T>> attempt) {
        state_->results.emplace_back();
        runtime_.spawn(run(state_, state_->results.size() - 1, std::move(attempt)));
    }
    /// True as soon as one attempt has succeeded or all have failed; false at `deadline`.
    Task<bool> wait(Instant deadline) {
        while (!is_decided() && runtime_.now() < deadline) {
            auto finished = state_->finished.wait();
            (void)co_await with_deadline(runtime_, finished, deadline);
        }
        co_return is_decided();
    }
    /// The attempt that succeeded first, counted in the order of `start`.
    [[nodiscard]] std::optional<size_t> winner() const { return state_->winner; }
    /// The winner's result, or else the error of the attempt that started last.
    Result<T> take() {
        auto& result = state_->results[winner().value_or(state_->results.size() - 1)];
        CHECK(result.has_value(), "the race is decided");
        return *std::move(result);
    }

private:
    struct State {
        explicit State(Runtime& runtime) : finished(runtime) {}
        std::vector<std::optional<Result<T>>> results;
        std::optional<size_t> winner;
        Event finished;
    };

    static Task<> run(std::shared_ptr<State> state, size_t index, Task<Result<T>> attempt) {
        Result<T> result = co_await std::move(attempt);
        if (result && !state->winner) state->winner = index;
        state->results[index] = std::move(result);
        state->finished.notify_all();
    }
    [[nodiscard]] bool is_decided() const {
        return winner() || std::ranges::all_of(state_->results,
                                               [](const auto& one) { return one.has_value(); });
    }

    Runtime& runtime_;
    std::shared_ptr<State> state_;
};

}  // namespace ottla::client
