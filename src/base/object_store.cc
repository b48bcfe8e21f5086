// SPDX-License-Identifier: Apache-2.0
#include "ottla/object_store.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace ottla {

namespace {

class BufferBody final : public ObjectBody {
public:
    explicit BufferBody(Buffer bytes) : bytes_(std::move(bytes)) {}
    [[nodiscard]] uint64_t size() const override { return bytes_.size(); }
    Task<Result<Buffer>> read(uint64_t position) override {
        co_return bytes_.slice(position, bytes_.size() - position);
    }

private:
    Buffer bytes_;
};

}  // namespace

Duration stall_timeout(uint64_t bytes) {
    constexpr uint64_t kMaxBufferedBytes = 8U << 20U;
    constexpr uint64_t kBytesPerSecond = 256U << 10U;
    return std::chrono::seconds(10 + (std::min(bytes, kMaxBufferedBytes) / kBytesPerSecond));
}

Task<Status> ObjectStore::put_bytes(std::string key, Buffer bytes, Instant deadline) {
    BufferBody body(std::move(bytes));
    co_return co_await put(std::move(key), body, deadline);
}

}  // namespace ottla
