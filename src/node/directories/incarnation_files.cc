// SPDX-License-Identifier: Apache-2.0
#include "node/directories/incarnation_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <ranges>

#include "base/crc32c.h"
#include "base/uuid.h"
#include "metadata/directory_ids.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::node {
namespace {

constexpr std::string_view kSynced = "synced";
constexpr size_t kLargestFile = 256;
constexpr BrokerEpoch kUnclean{-1};

std::string path_in(const std::string& directory) {
    return storage::join_path(directory, storage::kIncarnationFile);
}

/// Not by read_file: files in /proc have no size.
Task<Result<std::string>> read_boot_id(FileSystem& files) {
    constexpr size_t kLength = 36;
    CO_TRY(const auto file, co_await files.open("/proc/sys/kernel/random/boot_id", OpenOptions{}));
    BlockRef block = make_block(kLength);
    CO_TRY(const size_t got, co_await file->read(0, kLength, block));
    co_return std::string(Buffer{std::move(block), 0, got}.text());
}

bool lacks_a_replica(const metadata::MetadataImage& image,
                     BrokerId self,
                     const std::vector<Uuid>& online) {
    for (const auto& [name, topic] : image.topics) {
        for (const auto& [index, partition] : topic->partitions) {
            const Uuid directory = partition->directory_of(self);
            if (metadata::is_reserved_directory(directory)) continue;
            if (std::ranges::find(online, directory) == online.end()) return true;
        }
    }
    return false;
}

}  // namespace

std::string IncarnationFiles::to_text(const Content& content) const {
    const std::string_view boot = content.relaxed ? std::string_view(boot_id_) : kSynced;
    const std::string line =
        fmt::format("0 {} {} {}", to_string(content.incarnation), content.previous.value(), boot);
    return fmt::format("{} {:08x}\n", line, crc32c(0, as_bytes(line)));
}

/// Empty unless this process would write the same text: that checks version, checksum and boot id.
IncarnationFiles::Content IncarnationFiles::parse(std::string_view text) const {
    std::vector<std::string_view> words;
    for (const auto word : std::views::split(text, ' '))
        words.emplace_back(word.begin(), word.end());
    if (words.size() != 5 || words[3].empty()) return {};
    int64_t previous = -1;
    std::from_chars(words[2].data(), words[2].data() + words[2].size(), previous);
    const Content content{parse_uuid(words[1]).value_or(Uuid{}), BrokerEpoch{previous},
                          words[3] != kSynced};
    return to_text(content) == text ? content : Content{};
}

Task<> IncarnationFiles::open(std::vector<std::string> directories) {
    directories_ = std::move(directories);
    const Result<std::string> boot_id = co_await read_boot_id(files_);
    boot_id_ = boot_id.value_or("");
    for (const std::string& directory : directories_) {
        const auto bytes = co_await storage::read_file(files_, path_in(directory), kLargestFile);
        found_.push_back(bytes ? parse(bytes->text()) : Content{});
    }
}

BrokerEpoch IncarnationFiles::previous_epoch(const metadata::MetadataImage& image,
                                             const std::vector<Uuid>& online,
                                             BrokerEpoch clean) const {
    const metadata::Broker* const registered = image.broker(self_);
    if (registered == nullptr) return clean;
    if (lacks_a_replica(image, self_, online)) return kUnclean;
    const bool continues = std::ranges::all_of(found_, [registered](const Content& one) {
        return one.incarnation == registered->incarnation || one.previous == registered->epoch;
    });
    return continues ? registered->epoch : clean;
}

Task<> IncarnationFiles::begin(Uuid incarnation, BrokerEpoch previous, bool stopped_cleanly) {
    // What the last run left unsynced is still unsynced while this one starts.
    const bool relaxed = !stopped_cleanly && std::ranges::any_of(found_, &Content::relaxed);
    own_ = {incarnation, previous, relaxed};
    (void)co_await write();  // Old files say nothing about the new registration.
}

Task<Status> IncarnationFiles::note_relaxed() {
    if (std::exchange(own_.relaxed, true)) co_return Status();
    co_return co_await write();
}

/// All files have to agree, so one that is replaced or removed withdraws what the others say.
Task<Status> IncarnationFiles::write() {
    const Buffer text = Buffer::copy_of(to_text(own_));
    Status any = fail(ErrorCode::kafka_storage_error, "no log directory is available");
    for (const std::string& directory : directories_) {
        Status done = co_await storage::replace_file(files_, path_in(directory), text);
        if (!done) done = co_await remove(directory);
        if (!any) any = done;
    }
    co_return any;
}

Task<Status> IncarnationFiles::remove(std::string directory) {
    CO_TRY_STATUS(co_await storage::remove_file(files_, path_in(directory)));
    co_return co_await files_.sync_directory(directory);
}

}  // namespace ottla::node
