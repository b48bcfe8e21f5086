// SPDX-License-Identifier: Apache-2.0
#include "ottla/buffer.h"

#include <algorithm>
#include <cstring>
#include <new>
#include <type_traits>

#include "ottla/check.h"

namespace ottla {

namespace {

constexpr size_t kHeapAlignment = alignof(std::max_align_t);
constexpr size_t kBlockHeaderBytes =
    (sizeof(Block) + kHeapAlignment - 1) / kHeapAlignment * kHeapAlignment;

}  // namespace

Block* Block::create(size_t capacity, size_t alignment, BlockHome* home) {
    CHECK(alignment != 0 && capacity <= PTRDIFF_MAX, "a block has an alignment and a real size");
    if (alignment <= kHeapAlignment) {
        void* const memory = AllocationCache::allocate(kBlockHeaderBytes + capacity);
        std::byte* const data = static_cast<std::byte*>(memory) + kBlockHeaderBytes;
        return new (memory) Block(data, capacity, alignment, home);
    }
    auto* data = static_cast<std::byte*>(::operator new(capacity, std::align_val_t(alignment)));
    return new Block(data, capacity, alignment, home);
}

Block* Block::borrow(std::span<std::byte> memory, BlockHome& home) {
    return new Block(memory.data(), memory.size(), 0, &home);
}

void Block::destroy(Block* block) noexcept {
    if (block->alignment_ > kHeapAlignment) {
        ::operator delete(block->data_, std::align_val_t(block->alignment_));
    } else if (block->alignment_ != 0) {
        static_assert(std::is_trivially_destructible_v<Block>);
        return AllocationCache::release(block, kBlockHeaderBytes + block->capacity_);
    }
    delete block;
}

void Block::last_reference_gone() noexcept {
    if (home_ != nullptr) {
        home_->take_back(this);
    } else {
        destroy(this);
    }
}

Buffer::Buffer(BlockRef block, size_t offset, size_t size) : block_(std::move(block)), size_(size) {
    CHECK(block_ && offset + size <= block_->capacity(), "a slice lies within its block");
    data_ = block_->data() + offset;
}

Buffer Buffer::copy_of(std::span<const std::byte> bytes) {
    if (bytes.empty()) return {};
    BlockRef block = make_block(bytes.size());
    std::memcpy(block->data(), bytes.data(), bytes.size());
    return {std::move(block), 0, bytes.size()};
}

Buffer Buffer::copy_of(std::string_view text) { return copy_of(as_bytes(text)); }

Buffer Buffer::slice(size_t offset, size_t size) const {
    CHECK(offset <= size_ && size <= size_ - offset, "a slice lies within its buffer");
    Buffer part;
    part.block_ = block_;
    part.data_ = data_ + offset;
    part.size_ = size;
    return part;
}

bool Buffer::operator==(const Buffer& other) const {
    return std::ranges::equal(span(), other.span());
}

bool Chain::operator==(const Chain& other) const {
    return size_ == other.size_ && flatten() == other.flatten();
}

Buffer Chain::flatten() const {
    if (pieces_.empty()) return {};
    if (pieces_.size() == 1) return pieces_.front();
    BlockRef block = make_block(size_);
    size_t at = 0;
    for (const Buffer& piece : pieces_) {
        std::memcpy(block->data() + at, piece.data(), piece.size());
        at += piece.size();
    }
    return {std::move(block), 0, size_};
}

}  // namespace ottla
