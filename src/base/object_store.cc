// SPDX-License-Identifier: Apache-2.0
#include "ottla/object_store.h"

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

Task<Status> ObjectStore::put_bytes(std::string key, Buffer bytes, Instant deadline) {
    BufferBody body(std::move(bytes));
    co_return co_await put(std::move(key), body, deadline);
}

}  // namespace ottla
