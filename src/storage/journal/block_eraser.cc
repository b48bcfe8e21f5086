// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/block_eraser.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "storage/journal/journal_format.h"

namespace ottla::storage {
namespace {

/// A commit may have to wait for one piece, which takes half a millisecond on a cloud volume.
constexpr size_t kMaxErasedBlocks = 16;

}  // namespace

Chain zero_blocks(uint64_t bytes) {
    const uint64_t piece = std::min(bytes, kZeroPieceBytes / 4);
    const BlockRef zeros = make_block(piece, kDirectAlignment);
    std::memset(zeros->data(), 0, piece);
    Chain all;
    while (all.size() < bytes) all.append(Buffer{zeros, 0, std::min(piece, bytes - all.size())});
    return all;
}

Task<> BlockEraser::begin_write(uint64_t position, uint64_t bytes, uint64_t sequence) {
    CHECK(position % kJournalBlockBytes == 0 && bytes % kJournalBlockBytes == 0 && sequence > 0,
          "whole blocks are written, and have an age");
    const Blocks written{position / kJournalBlockBytes, (position + bytes) / kJournalBlockBytes};
    sequences_.resize(std::max(sequences_.size(), written.end));
    for (size_t block = written.begin; block < written.end; ++block) sequences_[block] = sequence;
    while (written.begin < erasing_.end && erasing_.begin < written.end)
        (void)co_await erased_.wait();
}

bool BlockEraser::is_older(size_t block, uint64_t sequence) const {
    return sequences_[block] != 0 && sequences_[block] < sequence;
}

BlockEraser::Blocks BlockEraser::next_piece(size_t from, uint64_t sequence) const {
    while (from < sequences_.size() && !is_older(from, sequence)) ++from;
    const size_t limit = std::min(from + kMaxErasedBlocks, sequences_.size());
    Blocks piece{from, from};
    while (piece.end < limit && is_older(piece.end, sequence)) ++piece.end;
    return piece;
}

size_t BlockEraser::pieces_before(uint64_t sequence) const {
    size_t count = 0;
    for (Blocks piece = next_piece(0, sequence); !piece.empty();
         piece = next_piece(piece.end, sequence))
        ++count;
    return count;
}

Task<Status> BlockEraser::erase_piece(File& file, uint64_t sequence, Buffer first_block) {
    // Several shards erase the shared commit file.
    while (!erasing_.empty()) (void)co_await erased_.wait();
    const Blocks piece = next_piece(0, sequence);
    if (piece.empty()) co_return Status();
    Chain bytes;
    if (piece.begin == 0 && !first_block.empty()) bytes.append(std::move(first_block));
    const uint64_t zeros = (piece.end - piece.begin) * kJournalBlockBytes - bytes.size();
    if (zeros > 0) bytes.append(zero_blocks(zeros));
    erasing_ = piece;
    const auto written = co_await file.write(piece.begin * kJournalBlockBytes, std::move(bytes));
    erasing_ = {};
    erased_.notify_all();
    CO_TRY_STATUS(written);
    for (size_t block = piece.begin; block < piece.end; ++block) {
        if (is_older(block, sequence)) sequences_[block] = 0;
    }
    co_return Status();
}

}  // namespace ottla::storage
