// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/journal_sizes.h"

#include <algorithm>
#include <bit>

namespace ottla::storage {
namespace {

constexpr uint64_t kKibibyte = 1024;
constexpr uint64_t kMebibyte = 1024 * kKibibyte;
/// With the default sizes: the limit, the rest of its oldest file, the next file, and the pending file.
constexpr uint64_t kFullSizeBytes = 208 * kMebibyte;
constexpr uint64_t kMaxSmallFiles = 4;
constexpr uint64_t kMinSmallFileBytes = 256 * kKibibyte;
/// An idle journal has one such file.
constexpr uint64_t kMaxSmallFileBytes = 4 * kMebibyte;
/// A file is left when less than a chunk remains.
constexpr uint64_t kChunksPerFile = 4;

uint64_t small_file_bytes(uint64_t offered_bytes) {
    return std::clamp(std::bit_floor(offered_bytes / kMaxSmallFiles), kMinSmallFileBytes,
                      kMaxSmallFileBytes);
}

}  // namespace

uint64_t journal_memory_bytes(uint64_t offered_bytes) {
    if (offered_bytes >= kFullSizeBytes) return kFullSizeBytes;
    return kMaxSmallFiles * small_file_bytes(offered_bytes);
}

StorageSettings settings_of_directory(StorageSettings settings, const std::string& path) {
    const auto offer = settings.journal_memory_bytes.find(path);
    if (offer == settings.journal_memory_bytes.end()) return settings;
    // A reservation would take memory too, and makes no write faster there.
    settings.direct_reserve_bytes = 0;
    if (offer->second >= kFullSizeBytes) return settings;
    const uint64_t file_bytes = small_file_bytes(offer->second);
    settings.journal_grows = false;
    settings.journal_first_file_bytes = settings.journal_file_bytes = file_bytes;
    settings.journal_limit_bytes = 2 * file_bytes;
    settings.chunk_bytes = std::min<size_t>(settings.chunk_bytes, file_bytes / kChunksPerFile);
    return settings;
}

}  // namespace ottla::storage
