// SPDX-License-Identifier: Apache-2.0
#include "features/backup/wake_signal.h"

#include <algorithm>
#include <utility>

namespace ottla::backup {

Task<bool> WakeSignal::poll(Duration span) {
    constexpr size_t kMaxSignalBytes = 64;
    co_await write_if_owed();
    const Result<Buffer> read = co_await store_.read(remote::kWakeKey, {0, kMaxSignalBytes});
    std::optional<Buffer> content;
    if (read || read.error().code == ErrorCode::not_found) content = read.value_or(Buffer());
    // This process's own write counts too, since it may have replaced another.
    const bool has_changed = std::exchange(content_, content) != content || !content;
    if (has_changed) awake_until_ = std::max(awake_until_, store_.runtime().now() + span);
    co_return has_changed;
}

Task<> WakeSignal::wake_all(Duration span) {
    const Instant now = store_.runtime().now();
    awake_until_ = std::max(awake_until_, now + span);
    if (!written_at_ || now - *written_at_ >= span / 2) owes_write_ = true;
    return write_if_owed();
}

Task<> WakeSignal::write_if_owed() {
    if (!std::exchange(owes_write_, false)) co_return;
    const Instant began = store_.runtime().now();
    const Status written = co_await store_.wake_brokers();
    if (written) written_at_ = began;
    if (!written) owes_write_ = true;
}

}  // namespace ottla::backup
