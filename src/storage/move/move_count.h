// SPDX-License-Identifier: Apache-2.0
// `.ottla-moved`: how often a log has changed its directory, in its folder there. What a start makes of it:
// storage/directory/interrupted_moves.h.
//
//   1
//   generation <uuid>  the directory's generation: wins only in the one it was written in (directory_sums.h)
//   moves <n>
//   crc <8 hex digits> CRC-32C of all lines above
//
// and the same four lines once more, so that a flipped bit costs nothing. It is there, synced, before the move
// is committed.
#pragma once

#include <string>
#include <string_view>

#include "ottla/file.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "ottla/types.h"

namespace ottla::storage {

std::string move_count_text(const Uuid& generation_id, uint64_t moves);
struct MoveCount {
    Uuid generation_id;
    uint64_t moves = 0;
    bool operator==(const MoveCount&) const = default;
};
/// From whichever of the two is sound. `malformed` says what is wrong with the first.
Result<MoveCount> parse_move_count(std::string_view text);
/// How often the log in this folder has moved; 0 without a readable mark.
Task<Result<MoveCount>> count_moves(FileSystem& files, std::string folder);

}  // namespace ottla::storage
