// SPDX-License-Identifier: Apache-2.0
#include "storage/move/move_count.h"

#include <fmt/format.h>

#include <optional>

#include "base/crc32c.h"
#include "base/numbers.h"
#include "base/uuid.h"
#include "ottla/buffer.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

constexpr uint64_t kMostMark = 4096;

/// The line without `prefix`; nothing if the text does not go on with it.
std::optional<std::string_view> take_line(std::string_view& text, std::string_view prefix) {
    if (!text.starts_with(prefix)) return std::nullopt;
    const size_t end = text.find('\n');
    if (end == std::string_view::npos) return std::nullopt;
    const std::string_view value = text.substr(prefix.size(), end - prefix.size());
    text.remove_prefix(end + 1);
    return value;
}

Result<MoveCount> parse_once(std::string_view text) {
    const std::string_view whole = text;
    const auto version = take_line(text, "");
    if (version != "1") return fail(ErrorCode::malformed, "line 1: the version is not 1");
    const auto generation_id = take_line(text, "generation ");
    const auto moves = take_line(text, "moves ");
    const std::string_view covered = whole.substr(0, whole.size() - text.size());
    const auto crc = take_line(text, "crc ");
    if (!generation_id || !moves || !crc) return fail(ErrorCode::malformed, "a line is missing");
    const auto sum = whole_number<uint32_t>(*crc, 16);
    if (sum != crc32c(0, as_bytes(covered))) return fail(ErrorCode::malformed, "checksum mismatch");
    const auto id = parse_uuid(*generation_id);
    const auto count = whole_number<uint64_t>(*moves);
    if (!id || !count) return fail(ErrorCode::malformed, "malformed value");
    return MoveCount{*id, *count};
}

}  // namespace

std::string move_count_text(const Uuid& generation_id, uint64_t moves) {
    std::string text = fmt::format("1\ngeneration {}\nmoves {}\n", to_string(generation_id), moves);
    text += fmt::format("crc {:08x}\n", crc32c(0, as_bytes(text)));
    return text + text;
}

Result<MoveCount> parse_move_count(std::string_view text) {
    const auto first = parse_once(text);
    if (first) return first;
    const auto second = parse_once(text.substr(text.size() / 2));
    return second ? second : first;
}

Task<Result<MoveCount>> count_moves(FileSystem& files, std::string folder) {
    const auto text = co_await read_file(files, join_path(folder, kMovedFile), kMostMark);
    if (!text && text.error().code == ErrorCode::not_found) co_return MoveCount{};
    if (!text) co_return std::unexpected(text.error());
    co_return parse_move_count(text->text()).value_or(MoveCount{});
}

}  // namespace ottla::storage
