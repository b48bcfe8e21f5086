// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/visible_catalogues.h"

#include <algorithm>
#include <map>
#include <utility>

#include "storage/directory/directory_sums.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

using Checksums = decltype(DirectorySums::files);

constexpr uint64_t kMaxFileBytes = 4 * kMaxCatalogueBytes;
/// Four blocks: the guard's two folders, its barrier, and the last block of its catalogue.
constexpr size_t kSpareBytes = 16UZ * 1024;

/// The files that Kafka or an older release changes when it runs.
Task<Result<Checksums>> sum_kafka_files(FileSystem& files, std::string directory) {
    Checksums checksums;
    for (const std::string_view name : {kRecoveryPointFile, kLogStartFile, kHighWatermarkFile,
                                        kCleanerOffsetFile, kCleanShutdownFile}) {
        const auto text = co_await read_file(files, join_path(directory, name), kMaxFileBytes);
        if (text) checksums.emplace(name, sum_of(text->span()));
        if (!text && text.error().code != ErrorCode::not_found)
            co_return std::unexpected(text.error());
    }
    co_return checksums;
}

std::vector<Catalogue> parse_visible_catalogues(const Buffer& bytes,
                                                const Checksums& present,
                                                bool has_hidden_files,
                                                const Uuid& directory_id) {
    const size_t header_end = bytes.text().find("\n\n");
    if (header_end == std::string_view::npos) return {};
    const auto header = parse_directory_sums(bytes.text().substr(0, header_end + 1));
    if (!header) return {};
    Checksums expected;
    std::vector<Catalogue> catalogues;
    size_t position = header_end + 2;
    for (const auto& [name, sum] : header->files) {
        if (!is_catalogue_file(name)) {
            if (name != kCleanShutdownFile || has_hidden_files) expected.emplace(name, sum);
            continue;
        }
        if (sum.size > bytes.size() - position) return {};
        const Buffer part = bytes.slice(position, sum.size);
        position += sum.size;
        auto parsed = parse_catalogue(part);
        if (!parsed || parsed->directory_id != directory_id || sum_of(part.span()) != sum)
            return {};
        catalogues.push_back(*std::move(parsed));
    }
    if (expected != present) return {};
    return catalogues;
}

}  // namespace

Task<Status> write_visible_catalogues(DirectorySync& syncs, std::string directory) {
    const StateLocation hidden = StateLocation::hidden(directory);
    DirectorySums header;
    CO_TRY(header.files, co_await sum_kafka_files(syncs.files(), directory));
    CO_TRY(const auto entries, co_await syncs.files().list(directory));
    std::map<std::string_view, Buffer> catalogues;
    for (const DirectoryEntry& entry : entries) {
        const std::string_view name = hidden.name_of(entry.name);
        if (!is_catalogue_file(name)) continue;
        CO_TRY(Buffer bytes,
               co_await read_file(syncs.files(), hidden.path(name), kMaxCatalogueBytes));
        header.files.emplace(name, sum_of(bytes.span()));
        catalogues.emplace(name, std::move(bytes));
    }
    std::string content = to_text(header) + "\n";
    for (const auto& [name, bytes] : catalogues) content += bytes.text();
    content.append(kSpareBytes, '\0');
    const std::string path = join_path(directory, kVisibleCataloguesFile);
    const Buffer file = Buffer::copy_of(content);
    const Status written = co_await syncs.write_file(path, file);
    if (written || written.error().code != ErrorCode::no_space) co_return written;
    co_return co_await remove_file(syncs.files(), path);
}

Task<Result<std::vector<Catalogue>>> read_visible_catalogues(FileSystem& files,
                                                             std::string directory,
                                                             Uuid directory_id) {
    const auto bytes =
        co_await read_file(files, join_path(directory, kVisibleCataloguesFile), kMaxFileBytes);
    if (!bytes && bytes.error().code == ErrorCode::not_found) co_return std::vector<Catalogue>();
    if (!bytes) co_return std::unexpected(bytes.error());
    const auto text =
        co_await read_file(files, join_path(directory, kDirectorySumsFile), kMaxFileBytes);
    if (text) {
        // Where the directory was written, its hidden files alone decide.
        const auto checksums = parse_directory_sums(text->text());
        const auto meta = co_await files.status(join_path(directory, kMetaPropertiesFile));
        if (!checksums || !meta || checksums->formatted.value_or(meta->modified) == meta->modified)
            co_return std::vector<Catalogue>();
    }
    CO_TRY(const Checksums present, co_await sum_kafka_files(files, directory));
    // Beside our hidden files, the clean-shutdown file is missing only if another program has started here.
    const bool has_hidden_files = text.has_value() || present.contains(kCleanShutdownFile);
    co_return parse_visible_catalogues(*bytes, present, has_hidden_files, directory_id);
}

}  // namespace ottla::storage
