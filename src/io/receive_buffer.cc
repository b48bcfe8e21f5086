// SPDX-License-Identifier: Apache-2.0
#include "io/receive_buffer.h"

#include <algorithm>

namespace ottla::io {

namespace {
constexpr size_t kAlignment = 64;  // No two slices share a cache line; headers are read aligned.
constexpr size_t kLeastFraction = 8;
constexpr size_t kKeptBlocks = 16;
/// Every connection can read once before any memory limit sees the bytes. Together they read at
/// most this many blocks, or kMinRead each.
constexpr size_t kSharedBlocks = 16;
constexpr size_t kMinRead = 8UZ * 1024;
}  // namespace

ReceiveBuffer::ReceiveBuffer(size_t block_bytes)
    : blocks_(BlockPool::create({block_bytes, kAlignment, kKeptBlocks})) {}

std::span<std::byte> ReceiveBuffer::space(size_t connections) {
    if (block_ && !block_->is_shared()) used_ = 0;
    if (!block_ || block_->capacity() - used_ < blocks_->block_bytes() / kLeastFraction) {
        block_ = blocks_->take();
        used_ = 0;
    }
    const size_t share = blocks_->block_bytes() * kSharedBlocks / std::max<size_t>(connections, 1);
    return {block_->data() + used_, std::min(block_->capacity() - used_, std::max(share, kMinRead))};
}

Buffer ReceiveBuffer::lend(size_t size) {
    Buffer slice(block_, used_, size);
    used_ = std::min((used_ + size + kAlignment - 1) / kAlignment * kAlignment, block_->capacity());
    return slice;
}

}  // namespace ottla::io
