// SPDX-License-Identifier: Apache-2.0
// Reads gzip with zlib alone, as a Java consumer does, to compare the broker's reading with it. pure
#pragma once

#include <zlib.h>

#include <array>
#include <string>

#include "records/codec.h"
#include "records/fast_gzip.h"

namespace ottla::zlib_reference {

inline constexpr int kRawFormat = -MAX_WBITS;
inline constexpr int kGzipFormat = MAX_WBITS + 16;

/// Appends one stream's content to `plain`, and returns the stream's size.
inline Result<size_t> read_stream(std::span<const std::byte> packed,
                                  int format,
                                  size_t bound,
                                  std::string& plain) {
    z_stream stream{};
    int state = inflateInit2(&stream, format);
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<std::byte*>(packed.data()));
    stream.avail_in = static_cast<uInt>(packed.size());
    std::array<char, 16384> piece;
    while (state == Z_OK && plain.size() <= bound) {
        stream.next_out = reinterpret_cast<Bytef*>(piece.data());
        stream.avail_out = piece.size();
        state = inflate(&stream, Z_NO_FLUSH);
        plain.append(piece.data(), piece.size() - stream.avail_out);
    }
    inflateEnd(&stream);
    if (plain.size() > bound) return fail(ErrorCode::message_too_large, "too large");
    if (state != Z_STREAM_END) return fail(ErrorCode::corrupt_message, "corrupt");
    return packed.size() - stream.avail_in;
}

inline Result<std::string> read_members(std::span<const std::byte> packed, size_t bound) {
    std::string plain;
    do {
        TRY(const size_t size, read_stream(packed, kGzipFormat, bound, plain));
        packed = packed.subspan(size);
    } while (packed.size() > 2 && as_text(packed).starts_with("\x1f\x8b"));
    return plain;
}

/// Whether `Codecs` gives zlib's output or zlib's error. The first member is also compared without
/// its header and trailer, because a wrong CRC hides every other difference.
inline bool agrees(std::span<const std::byte> packed, size_t bound) {
    GrowingBuffer out;
    const Status actual = Codecs().decompress(Codec::gzip, packed, bound, out);
    const Result<std::string> expected = read_members(packed, bound);
    if (actual.has_value() != expected.has_value()) return false;
    if (actual ? as_text(out.span()) != *expected : actual.error().code != expected.error().code) {
        return false;
    }
    const std::span<const std::byte> raw = packed.subspan(std::min(10UZ, packed.size()));
    out.clear();
    BoundedOutput output(out, bound);
    const std::optional<size_t> size = fast_inflate(raw, output);
    if (!size) return true;
    std::string plain;
    return read_stream(raw, kRawFormat, bound, plain) == *size && as_text(out.span()) == plain;
}

}  // namespace ottla::zlib_reference
