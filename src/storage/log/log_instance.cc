// SPDX-License-Identifier: Apache-2.0
#include "storage/log/log_instance.h"

#include <utility>

namespace ottla::storage {

LogInstance::LogInstance(LogIdentity identity, const LogConfig& config, LogHost& host)
    : host_(host),
      users_(host.context().runtime()),
      shape_(host.context().runtime(), 1),
      state_(std::move(identity), config, host.context(), host.space(), *this),
      view_(state_),
      files_(state_, host.checkpoints(), host.direct_writer()),
      indexes_(files_, reader_),
      reader_(host.context(), host.read_caches(), view_, indexes_, users_) {}

void LogInstance::set_move(LogStateListener* move) {
    CHECK((move == nullptr) != (move_ == nullptr), "a log has one move at a time");
    move_ = move;
    state_.set_move_role(move == nullptr ? MoveRole::none : MoveRole::source);
}

void LogInstance::report_failure(const Error& why) const {
    if (observer_ != nullptr) observer_->log_failed(*owner_, why);
}

void LogInstance::report_stall(const Error& why) const {
    if (observer_ != nullptr) observer_->log_stalled(*owner_, why);
}

void LogInstance::on_durable(Offset end) {
    if (move_ != nullptr) move_->on_durable(end);
    if (observer_ != nullptr) observer_->durable_end_moved(*owner_, end);
}

void LogInstance::on_start_moved() {
    if (move_ != nullptr) move_->on_start_moved();
}

void LogInstance::on_truncated(Offset end) {
    reader_.damage().truncate(state_.segments().back(), state_.segments().active().size());
    if (move_ != nullptr) move_->on_truncated(end);
}

}  // namespace ottla::storage
