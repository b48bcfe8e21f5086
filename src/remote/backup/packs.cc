// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/packs.h"

#include <algorithm>

#include "base/crc32c.h"
#include "base/endian.h"
#include "base/uuid.h"
#include "ottla/fan_out.h"
#include "ottla/workers.h"
#include "protocol/wire.h"

namespace ottla::remote {

namespace {

constexpr size_t kMaxExtentsPerPack = 1024;
constexpr size_t kMaxPackIndexBytes = (kMaxExtentsPerPack + 1) * kPackIndexEntryBytes;

Buffer with_pack_index(Chain bytes, const PackIndex& index) {
    uint32_t crc = 0;
    for (const Buffer& piece : bytes.pieces()) crc = crc32c(crc, piece.span());
    protocol::Writer out;
    out.uint32(crc);
    out.array_size(index.size(), protocol::Lengths::classic);
    for (const auto& [topic, size] : index) {
        out.uuid(topic);
        out.uint32(size);
    }
    const Buffer frame = framed_head(out.finish());
    out.uint32(static_cast<uint32_t>(frame.size()));
    bytes.append(frame);
    bytes.append(out.finish());
    return bytes.flatten();
}

bool has_erased_extent(const PackIndex& index, const ErasedExtents& erased) {
    uint32_t position = 0;
    return std::ranges::any_of(index, [&](const auto& extent) {
        const uint32_t own = std::exchange(position, position + extent.second);
        return !extent.first.is_zero() && erased.contains(extent.first, own);
    });
}

Result<Buffer> without_extents(const Buffer& pack, const ErasedExtents& erased) {
    TRY(auto index, decode_pack_index(pack));
    Chain kept;
    for (auto& [topic, size] : index.first) {
        if (kept.size() + size > pack.size()) return fail(ErrorCode::corrupt, "invalid index");
        const bool is_erased = erased.contains(topic, static_cast<uint32_t>(kept.size()));
        kept.append(is_erased ? Buffer::copy_of(std::string(size, '\0'))
                              : pack.slice(kept.size(), size));
        if (is_erased) topic = {};
    }
    if (crc32c(0, pack.span().first(kept.size())) != index.second)
        return fail(ErrorCode::corrupt, "checksum mismatch");
    return with_pack_index(std::move(kept), index.first);
}

}  // namespace

BackupName PackWriter::next_name(uint32_t generation, WallTime now) {
    last_ = {generation, last_.serial + 1, now, last_.writer};
    return last_;
}

Extent PackWriter::add_object(const Uuid& topic, Buffer bytes, uint32_t generation, WallTime now) {
    Extent extent;
    extent.size = static_cast<uint32_t>(bytes.size());
    extent.key = pack_key(next_name(generation, now), to_string(topic));
    sealed_.push_back({extent.key, std::move(bytes), {}});
    return extent;
}

Extent PackWriter::add(const Uuid& topic, Buffer bytes, uint32_t generation, WallTime now) {
    if (bytes.size() >= large_bytes()) return add_object(topic, std::move(bytes), generation, now);
    Extent extent;
    extent.size = static_cast<uint32_t>(bytes.size());
    if (shared_.key.empty()) shared_.key = pack_key(next_name(generation, now), kSharedPack);
    extent.key = shared_.key;
    extent.position = static_cast<uint32_t>(shared_.bytes.size());
    shared_.index.emplace_back(topic, extent.size);
    shared_.bytes.append(std::move(bytes));
    if (shared_.bytes.size() >= pack_bytes_ || shared_.index.size() == kMaxExtentsPerPack) seal();
    return extent;
}

void PackWriter::seal() {
    if (!shared_.key.empty()) sealed_.push_back(std::exchange(shared_, {}));
}

Task<Status> PackWriter::flush(BackupStore& store) {
    seal();
    std::vector<Pack> packs = take_sealed();
    auto write = [&](size_t i) { return write_pack(store, packs[i]); };
    co_return co_await fan_out(store.runtime(), packs.size(), kParallelWrites, write);
}

Task<Status> write_pack(BackupStore& store, Pack& pack) {
    auto encode = [&pack] {
        return pack.index.empty() ? pack.bytes.flatten() : with_pack_index(pack.bytes, pack.index);
    };
    const Buffer bytes = co_await run_on_worker(store.runtime(), encode, !pack.index.empty());
    pack = {pack.key, bytes, {}};
    co_return co_await store.write(pack.key, bytes);
}

Result<std::pair<PackIndex, uint32_t>> decode_pack_index(const Buffer& tail) {
    const size_t end = tail.size() - std::min(tail.size(), sizeof(uint32_t));
    const size_t size = end == 0 ? 0 : std::min<size_t>(load_be<uint32_t>(tail.data() + end), end);
    TRY(Buffer fields, head_fields(tail.slice(end - size, size)));
    protocol::Reader in{std::move(fields)};
    const uint32_t crc = in.uint32();
    PackIndex index;
    for (size_t left = in.array_size(protocol::Lengths::classic); left > 0 && in.ok(); --left) {
        const Uuid topic = in.uuid();
        index.emplace_back(topic, in.uint32());
    }
    if (!in.finished()) return fail(ErrorCode::corrupt, "invalid index");
    return std::pair(std::move(index), crc);
}

bool ErasedExtents::contains(const Uuid& topic, uint32_t position) const {
    return topics.contains(topic) || (kept && !std::ranges::binary_search(*kept, position));
}

Task<Status> erase_in_pack(BackupStore& store, ObjectInfo pack, ErasedExtents erased) {
    if (pack.size == 0) co_return Status();
    const size_t tail_bytes = std::min<uint64_t>(pack.size, kMaxPackIndexBytes);
    CO_TRY(const Buffer tail, co_await store.read(pack.key, {pack.size - tail_bytes, tail_bytes}));
    const auto index = decode_pack_index(tail);
    if (index && !has_erased_extent(index->first, erased)) co_return Status();
    CO_TRY(const Buffer whole, co_await store.read(pack.key, {0, pack.size}));
    auto erase = [&] { return without_extents(whole, erased); };
    const Result<Buffer> rest = co_await run_on_worker(store.runtime(), erase);
    if (!rest)
        co_return fail(rest.error().code, "cannot erase deleted records in " + pack.key +
                                              ", so delete that object: " + rest.error().detail);
    co_return co_await store.write(pack.key, *rest);
}

}  // namespace ottla::remote
