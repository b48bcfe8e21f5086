// SPDX-License-Identifier: Apache-2.0
// BlockingCall: awaits a function that blocks, run by the threads of an IoQueue. Cancelling completes the wait at once:
// a call that is still queued is dropped, one that runs is left to finish unobserved. So the function must own
// everything that it uses.
#pragma once

#include <functional>
#include <memory>

#include "io/io_threads.h"

namespace ottla::io {

template <class T>
class BlockingCall final : public Awaitable<BlockingCall<T>>, public OpOwner {
public:
    BlockingCall(IoQueue& queue, IoHome& home, std::function<Result<T>()> function)
        : queue_(queue), home_(home), function_(std::move(function)) {}
    void start() {
        this->begin(*this);
        auto job = std::make_unique<Job>(*this);
        job_ = job.get();
        queue_.push(std::move(job));
    }
    Result<T> result() {
        if (this->failed()) return std::unexpected(this->error());
        return std::move(result_);
    }
    void cancel(Op&) noexcept override {
        job_->caller = nullptr;
        queue_.take_back(*job_);
        this->set_error({ErrorCode::cancelled, {}});
        home_.loop().ready(*this);
    }

private:
    struct Job final : IoJob {
        explicit Job(BlockingCall& call)
            : IoJob(call.home_), caller(&call), function(std::move(call.function_)) {}
        void perform() override { result = function(); }
        void come_home() override {
            if (caller == nullptr) return;
            caller->result_ = std::move(result);
            caller->home_.loop().ready(*caller);
        }
        BlockingCall* caller;  // The shard's; the thread does not look at it.
        std::function<Result<T>()> function;
        Result<T> result;
    };

    IoQueue& queue_;
    IoHome& home_;
    std::function<Result<T>()> function_;
    Job* job_ = nullptr;
    Result<T> result_;
};

}  // namespace ottla::io
