// SPDX-License-Identifier: Apache-2.0
// Tells a slow reader from a stalled one. The completion of writes cannot: the kernel takes megabytes at once, and
// takes more only when a third of them has left. A Stream over a socket is also a SendProgress.
#pragma once

#include <cstdint>

#include "ottla/runtime.h"
#include "ottla/transport.h"

namespace ottla {

class SendProgress {
public:
    /// How much of all that was written the peer has acknowledged.
    [[nodiscard]] virtual uint64_t acknowledged_bytes() const = 0;

protected:
    ~SendProgress() = default;
};

/// 0 for a stream that is no SendProgress.
uint64_t acknowledged_bytes(const Stream& stream);

class WriteObserver {
public:
    virtual void write_progressed() = 0;

protected:
    ~WriteObserver() = default;
};

/// A peer that reads less than this within a timeout counts as stalled.
inline constexpr uint64_t kMinWriteProgress = 32UZ * 1024;

/// Takes as long as the peer keeps reading. After `timeout` without progress it closes the stream, and fails.
Task<Status> write_unless_stalled(Runtime& runtime,
                                  Stream& stream,
                                  Chain bytes,
                                  Duration timeout,
                                  WriteObserver* observer = nullptr);

}  // namespace ottla
