// SPDX-License-Identifier: Apache-2.0
#include "io/doorbell.h"

#include <utility>

namespace ottla::io {

class Doorbell::Button::Ring final : public IoJob {
public:
    Ring(IoHome& shard, std::shared_ptr<Button> button)
        : IoJob(shard), button_(std::move(button)) {}
    void perform() override {}
    void come_home() override {
        if (button_->bell_ != nullptr) button_->bell_->rung_.notify_all();
    }

private:
    std::shared_ptr<Button> button_;
};

void Doorbell::Button::ring() {
    const std::lock_guard lock(mutex_);
    if (bell_ == nullptr) return;
    bell_->shard_.deliver(*std::make_unique<Ring>(bell_->shard_, shared_from_this()).release());
}

Doorbell::Doorbell(IoHome& shard) : shard_(shard), rung_(shard.loop()) { button_->bell_ = this; }

Doorbell::~Doorbell() {
    const std::lock_guard lock(button_->mutex_);
    button_->bell_ = nullptr;
}

Status Doorbell::check_open() const {
    if (is_closed_) return fail(ErrorCode::cancelled, "the node is stopping");
    return {};
}

Task<Status> Doorbell::wait(Instant deadline) {
    CO_TRY_STATUS(check_open());
    if (runtime().now() >= deadline)
        co_return fail(ErrorCode::request_timed_out, "no response within the timeout");
    (void)co_await with_deadline(runtime(), rung_.wait(), deadline);
    co_return check_open();
}

void Doorbell::close() {
    is_closed_ = true;
    rung_.notify_all();
}

}  // namespace ottla::io
