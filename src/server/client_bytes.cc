// SPDX-License-Identifier: Apache-2.0
#include "server/client_bytes.h"

#include <fmt/format.h>

#include "ottla/check.h"

namespace ottla::broker {

ClientBytes::ClientBytes(Runtime& runtime, size_t limit, Duration timeout, std::string_view stall)
    : runtime_(runtime), limit_(limit), timeout_(timeout), stall_(stall) {}

ClientBytes::~ClientBytes() { CHECK(held_ == 0, "connections must release their bytes first"); }

void ClientBytes::remove(size_t bytes) {
    CHECK(held_ >= bytes, "what a connection holds is counted");
    held_ -= bytes;
    released();
}

void ClientBytes::Holder::hold(size_t bytes) {
    const size_t before = std::exchange(bytes_, bytes);
    if (bytes < before) {
        all_->remove(before - bytes);
    } else {
        all_->add(bytes - before);
    }
}

void ClientBytes::Holder::wait_for_client(bool waits) {
    if (waits == is_linked()) return;
    if (!waits) return unlink();
    since_ = all_->runtime_.now();
    all_->stalled_.push_back(*this);
}

void ClientBytes::Holder::progressed() {
    if (!is_linked()) return;
    unlink();
    wait_for_client(true);
}

void ClientBytes::Holder::move_to(ClientBytes& other) {
    if (all_ == &other) return;
    const size_t bytes = bytes_;
    const bool waits = is_linked();
    unlink();
    hold(0);
    all_ = &other;
    hold(bytes);
    wait_for_client(waits);
}

Instant ClientBytes::evict_stalled() {
    const Instant now = runtime_.now();
    while (!stalled_.empty() && stalled_.front().since_ + timeout_ <= now) {
        const Holder& holder = stalled_.pop_front();
        const auto waited = std::chrono::duration_cast<std::chrono::seconds>(now - holder.since_);
        holder.owner_.evict(fmt::format("memory is low and {} bytes {} for {} s", holder.bytes_,
                                        stall_, waited.count()));
    }
    return (stalled_.empty() ? now : stalled_.front().since_) + timeout_;
}

}  // namespace ottla::broker
