// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/read/remote_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "features/tiering/state/segment_id.h"
#include "ottla/workers.h"
#include "records/codec.h"
#include "storage/segment/producer_state.h"

namespace ottla::tiering {

namespace {

constexpr size_t kMaxIndexEntries = 1024;
constexpr uint64_t kMaxIndexObjectBytes = 256ULL * 1024 * 1024;

Buffer thinned_index(const Buffer& index, size_t entry_bytes) {
    const size_t entries = index.size() / entry_bytes;
    const size_t step = 1 + entries / kMaxIndexEntries;
    GrowingBuffer kept;
    for (size_t i = step - 1; i < entries; i += step)
        kept.append(index.span().subspan(i * entry_bytes, entry_bytes));
    return kept.take();
}

}  // namespace

RemoteSource::RemoteSource(const TieringContext& context,
                           Budget& index_memory,
                           const remote::RemotePartition& partition,
                           RemoteSegment segment)
    : SegmentSource(segment.start, INT32_MAX),
      context_(context),
      index_memory_(index_memory),
      segment_(std::move(segment)),
      keys_(remote::keys_of(partition, segment_)),
      recorded_keys_(remote::recorded_keys_of(partition, segment_)) {
    indexes().drop();
    for (const storage::EpochStart& entry : segment_.epochs)
        epochs_.assign(entry.epoch, entry.start);
}

std::unexpected<Error> RemoteSource::corrupt(const std::string& why) {
    context_.status.corrupt_objects.add();
    manifest_.reset();
    drop_indexes();
    return fail(ErrorCode::corrupt,
                fmt::format("the remote segment {} is corrupt: {}", keys_.log, why));
}

Task<Result<Buffer>> RemoteSource::download(std::string key, uint64_t position, size_t length) {
    if (length == 0) co_return Buffer();
    const ObjectRange range{position, length};
    CO_TRY(Buffer bytes, co_await context_.store.get(std::move(key), range,
                                                     store_deadline(context_.runtime, length)));
    context_.status.downloaded_bytes.add(bytes.size());
    if (bytes.size() != length) co_return corrupt("an object is shorter than its metadata says");
    co_return bytes;
}

Task<Result<std::shared_ptr<const remote::Manifest>>> RemoteSource::manifest() {
    if (manifest_) co_return manifest_;
    // Bounds the requests at once, most of which return a kilobyte.
    constexpr int64_t kCharge = 16 * 1024;
    const ObjectRange all{0, remote::kMaxManifestBytes};
    CO_TRY_STATUS(co_await index_memory_.take(kCharge));
    Result<Buffer> text =
        co_await context_.store.get(keys_.manifest, all, store_deadline(context_.runtime, 0));
    if (!text && text.error().code == ErrorCode::not_found && recorded_keys_) {
        text = co_await context_.store.get(recorded_keys_->manifest, all,
                                           store_deadline(context_.runtime, 0));
        if (text) keys_ = *recorded_keys_;
    }
    index_memory_.give_back(kCharge);
    if (!text) co_return std::unexpected(text.error());
    Result<remote::Manifest> parsed = remote::parse_manifest(text->text());
    if (!parsed && parsed.error().code == ErrorCode::corrupt)
        co_return corrupt(parsed.error().detail);
    if (!parsed)
        co_return fail(ErrorCode::invalid_config, keys_.manifest + ": " + parsed.error().detail);
    if (parsed->log_size != segment_.size)
        co_return corrupt("its manifest has another size than its metadata");
    manifest_ = std::make_shared<const remote::Manifest>(*std::move(parsed));
    co_return manifest_;
}

bool RemoteSource::has_layout() const { return manifest_ || has_index_checksum(segment_.id); }

Task<Status> RemoteSource::load_layout() {
    if (!has_layout()) CO_TRY_STATUS(co_await manifest());
    co_return Status();
}

size_t RemoteSource::chunk_bytes() const {
    return manifest_ && !manifest_->compressed_chunk_ends.empty() ? manifest_->chunk_size : 1;
}

Task<Result<Buffer>> RemoteSource::read(uint64_t position,
                                        size_t length,
                                        std::shared_ptr<storage::CrcWalk> /*walk*/) {
    CHECK(position < segment_.size && length > 0, "a read begins inside its segment");
    length = std::min<uint64_t>(length, segment_.size - position);
    CO_TRY_STATUS(co_await load_layout());
    const bool is_plain = !manifest_ || manifest_->compressed_chunk_ends.empty();
    auto reading =
        is_plain ? download(keys_.log, position, length) : read_compressed(position, length);
    co_return co_await std::move(reading);
}

Task<Result<Buffer>> RemoteSource::read_compressed(uint64_t position, size_t length) {
    CO_TRY(const auto layout, co_await manifest());
    const std::vector<uint32_t>& ends = layout->compressed_chunk_ends;
    const uint64_t chunk = layout->chunk_size;
    const size_t first = position / chunk;
    const size_t last = (position + length - 1) / chunk;
    if (last >= ends.size()) co_return corrupt("its manifest has too few chunks");
    const uint32_t from = first == 0 ? 0 : ends[first - 1];
    CO_TRY(const Buffer packed, co_await download(keys_.log, from, ends[last] - from));
    const size_t size = std::min<uint64_t>((last + 1) * chunk, segment_.size) - first * chunk;
    auto decompress = [&]() -> Result<Buffer> {
        GrowingBuffer plain;
        TRY_STATUS(Codecs().decompress(Codec::zstd, packed.span(), size, plain));
        if (plain.size() != size) return fail(ErrorCode::corrupt, "a chunk is too short");
        return Buffer::copy_of(plain.span().subspan(position - first * chunk, length));
    };
    Result<Buffer> plain = co_await run_on_worker(context_.runtime, decompress);
    if (!plain) co_return corrupt(plain.error().detail);
    co_return plain;
}

Task<Result<remote::IndexFiles>> RemoteSource::read_index_files() {
    CO_TRY(const auto layout, co_await manifest());
    uint64_t size = 0;
    for (const remote::IndexPart& part : {layout->offsets, layout->times, layout->producer_snapshot,
                                          layout->leader_epochs, layout->transactions})
        size = std::max(size, uint64_t{part.position} + part.size);
    if (size > kMaxIndexObjectBytes) co_return corrupt("its indexes are larger than 256 MiB");
    const int64_t charge = std::max<int64_t>(static_cast<int64_t>(size), 16 * 1024);
    CO_TRY_STATUS(co_await index_memory_.take(charge));
    const Result<Buffer> bytes = co_await download(keys_.indexes, 0, size);
    index_memory_.give_back(charge);
    if (!bytes) co_return std::unexpected(bytes.error());
    const auto cut = [&bytes](remote::IndexPart part) {
        return bytes->slice(part.position, part.size);
    };
    remote::IndexFiles files{cut(layout->offsets), cut(layout->times),
                             cut(layout->producer_snapshot), cut(layout->leader_epochs),
                             cut(layout->transactions)};
    if (has_index_checksum(segment_.id) && with_index_checksum(segment_.id, files) != segment_.id)
        co_return corrupt("its indexes do not match their checksum");
    co_return files;
}

Task<Result<storage::IndexBytes>> RemoteSource::read_indexes() {
    CO_TRY(const remote::IndexFiles files, co_await read_index_files());
    // Kafka before 4.0 does not record which segments have no aborts, and an empty index cannot end a search.
    if (files.transactions.empty() && !segment_.is_txn_index_empty) {
        storage::ProducerState producers;
        if (producers.load_snapshot(files.producer_snapshot.span()))
            stable_at_end_ = producers.first_open_transaction().value_or(segment_.end);
    }
    co_return storage::IndexBytes{thinned_index(files.offsets, storage::OffsetIndex::kEntryBytes),
                                  thinned_index(files.times, storage::TimeIndex::kEntryBytes),
                                  files.transactions, segment_.size};
}

void RemoteSource::on_indexes_loaded() {
    abort_bounds_ = storage::AbortBounds::of(indexes().transactions());
    abort_bounds_.stable = std::max(abort_bounds_.stable, stable_at_end_);
}

}  // namespace ottla::tiering
