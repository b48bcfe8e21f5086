// SPDX-License-Identifier: Apache-2.0
#include "records/fast_gzip.h"

#include <isa-l/crc.h>
#include <isa-l/igzip_lib.h>

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

#include "base/endian.h"

namespace ottla {
namespace {

/// The magic, the method DEFLATE, and no flags. The other six bytes of the header are free.
constexpr std::string_view kPlainHeader{"\x1f\x8b\x08\x00", 4};
constexpr size_t kHeaderBytes = 10;
constexpr size_t kTrailerBytes = 8;

constexpr size_t kMaxLiteralCodes = 286;
constexpr size_t kMaxDistanceCodes = 30;
constexpr size_t kEndOfBlock = 256;
constexpr unsigned kMaxCodeBits = 15;
constexpr unsigned kMaxLengthCodeBits = 7;
constexpr std::array<uint8_t, 19> kLengthCodeOrder{16, 17, 18, 0, 8,  7, 9,  6, 10, 5,
                                                   11, 4,  12, 3, 13, 2, 14, 1, 15};

/// ISA-L takes microseconds to start a block, so zlib is faster for many tiny ones.
constexpr size_t kFreeBlocks = 4;
constexpr size_t kPackedBytesPerBlock = 1024;

enum class BlockType : uint8_t { stored, fixed, dynamic, reserved };

uint32_t load_le32(const std::byte* at) { return std::byteswap(load_be<uint32_t>(at)); }

uint8_t* isal_bytes(const std::byte* at) {
    return reinterpret_cast<uint8_t*>(const_cast<std::byte*>(at));  // ISA-L's types lack the const
}

/// Reads the lowest bit of each byte first. Bits beyond the end are zero.
struct BitReader {
    std::span<const std::byte> bytes;
    size_t position = 0;

    /// At most 25 bits.
    [[nodiscard]] uint32_t peek(unsigned count) const {
        const size_t at = position / 8;
        std::array<std::byte, 4> word{};
        if (at + word.size() <= bytes.size()) {
            std::memcpy(word.data(), &bytes[at], word.size());
        } else if (at < bytes.size()) {
            std::memcpy(word.data(), &bytes[at], bytes.size() - at);
        }
        return (load_le32(word.data()) >> (position % 8)) & ((1U << count) - 1);
    }
    uint32_t take(unsigned count) {
        const uint32_t value = peek(count);
        position += count;
        return value;
    }
    /// A byte that was partly read counts.
    [[nodiscard]] size_t bytes_read() const { return (position + 7) / 8; }
};

/// Whether every sequence of bits starts with exactly one word of the code with these lengths.
bool is_complete_code(std::span<const uint8_t> lengths) {
    constexpr uint32_t kWhole = 1U << kMaxCodeBits;
    uint32_t used = 0;
    for (const uint8_t length : lengths) used += (kWhole >> length) % kWhole;
    return used == kWhole;
}

/// The Huffman code in which a block's header states the lengths of its other two codes.
class LengthCode {
public:
    /// The code must be complete.
    explicit LengthCode(std::span<const uint8_t> lengths) : lengths_(lengths) {
        size_t filled = 0;
        for (unsigned length = 1; length <= kMaxLengthCodeBits; ++length) {
            const size_t entries = symbols_.size() >> length;
            for (size_t symbol = 0; symbol < lengths.size(); ++symbol) {
                if (lengths[symbol] != length) continue;
                for (const size_t end = filled + entries; filled < end; ++filled) {
                    symbols_[kReversed[filled]] = static_cast<uint8_t>(symbol);
                }
            }
        }
    }

    uint8_t decode(BitReader& bits) const {
        const uint8_t symbol = symbols_[bits.peek(kMaxLengthCodeBits)];
        bits.position += lengths_[symbol];
        return symbol;
    }

private:
    using Table = std::array<uint8_t, 1U << kMaxLengthCodeBits>;
    /// A code word is stored with its highest bit first.
    static constexpr Table kReversed = [] {
        Table table{};
        for (size_t i = 1; i < table.size(); ++i) {
            table[i] = static_cast<uint8_t>(table[i / 2] / 2 + (i % 2) * table.size() / 2);
        }
        return table;
    }();

    std::span<const uint8_t> lengths_;
    Table symbols_{};
};

/// Whether the header of a dynamic block is valid, and all three of its codes are complete. ISA-L
/// accepts incomplete codes, and zlib does not. `bits` stands after the block's type.
bool has_complete_codes(BitReader bits) {
    const size_t literals = 257 + bits.take(5);
    const size_t distances = 1 + bits.take(5);
    const size_t stated = 4 + bits.take(4);
    if (literals > kMaxLiteralCodes || distances > kMaxDistanceCodes) return false;

    std::array<uint8_t, kLengthCodeOrder.size()> code_lengths{};
    for (size_t i = 0; i < stated; ++i) {
        code_lengths[kLengthCodeOrder[i]] = static_cast<uint8_t>(bits.take(3));
    }
    if (!is_complete_code(code_lengths)) return false;
    const LengthCode code(code_lengths);

    std::array<uint8_t, kMaxLiteralCodes + kMaxDistanceCodes> storage{};
    const std::span<uint8_t> lengths = std::span(storage).first(literals + distances);
    for (size_t at = 0; at < lengths.size();) {
        const uint8_t symbol = code.decode(bits);
        if (symbol <= kMaxCodeBits) {
            lengths[at++] = symbol;
            continue;
        }
        // Symbol 16 repeats the previous length, and 17 and 18 stand for runs of zeros.
        const size_t run = symbol == 18 ? 11 + bits.take(7) : 3 + bits.take(symbol == 16 ? 2 : 3);
        if (run > lengths.size() - at || (symbol == 16 && at == 0)) return false;
        if (symbol == 16) std::ranges::fill(lengths.subspan(at, run), lengths[at - 1]);
        at += run;
    }
    return lengths[kEndOfBlock] != 0 && is_complete_code(lengths.first(literals)) &&
           is_complete_code(lengths.subspan(literals));
}

/// ISA-L cannot stop between blocks, so it gets each one as a stream whose first block is its last.
/// `bits` stands after the block's type, and is moved to the block's end.
bool inflate_dynamic_block(BitReader& bits, BoundedOutput& output) {
    if (!has_complete_codes(bits) || bits.bytes_read() > bits.bytes.size()) return false;
    inflate_state state;  // 87 KB, of which isal_inflate_init sets the few that matter
    isal_inflate_init(&state);
    const std::span<const std::byte> history =
        output.span().last(std::min<size_t>(output.span().size(), ISAL_DEF_HIST_SIZE));
    if (!history.empty() && isal_inflate_set_dict(&state, isal_bytes(history.data()),
                                                  static_cast<uint32_t>(history.size())) != 0) {
        return false;
    }
    constexpr uint32_t kLastDynamicBlock = 0b101;
    const std::span<const std::byte> rest = bits.bytes.subspan(bits.bytes_read());
    const auto unaligned = static_cast<unsigned>(bits.bytes_read() * 8 - bits.position);
    state.read_in = kLastDynamicBlock | (bits.peek(unaligned) << 3U);
    state.read_in_length = static_cast<int32_t>(3 + unaligned);
    state.next_in = isal_bytes(rest.data());
    state.avail_in = static_cast<uint32_t>(rest.size());
    do {
        const std::span<std::byte> space = output.next_space();
        state.next_out = isal_bytes(space.data());
        state.avail_out = static_cast<uint32_t>(space.size());
        if (isal_inflate(&state) != ISAL_DECOMP_OK) return false;
        output.produced(space.size() - state.avail_out);
        if (!output.within_bound()) return false;
    } while (state.block_state != ISAL_BLOCK_FINISH && state.avail_out == 0);
    if (state.block_state != ISAL_BLOCK_FINISH || state.read_in_length < 0) return false;
    bits.position =
        (bits.bytes.size() - state.avail_in) * 8 - static_cast<size_t>(state.read_in_length);
    return true;
}

bool copy_stored_block(BitReader& bits, BoundedOutput& output) {
    bits.position = bits.bytes_read() * 8;
    const size_t size = bits.take(16);
    if (bits.take(16) != (size ^ 0xffffU)) return false;
    const size_t start = bits.bytes_read();
    bits.position += size * 8;
    return bits.bytes_read() <= bits.bytes.size() && output.append(bits.bytes.subspan(start, size));
}

bool read_block(BitReader& bits, BoundedOutput& output) {
    switch (static_cast<BlockType>(bits.take(2))) {
        case BlockType::stored: return copy_stored_block(bits, output);
        // The fixed codes have invalid symbols. Only an empty block is read: Go's clients end so.
        case BlockType::fixed: return bits.take(7) == 0;
        case BlockType::dynamic: return inflate_dynamic_block(bits, output);
        case BlockType::reserved: break;
    }
    return false;
}

}  // namespace

std::optional<size_t> fast_inflate(std::span<const std::byte> packed, BoundedOutput& output) {
    if (packed.size() > INT32_MAX) return std::nullopt;
    BitReader bits{packed};
    for (size_t left = kFreeBlocks + packed.size() / kPackedBytesPerBlock; left > 0; --left) {
        const bool is_last = bits.take(1) != 0;
        if (!read_block(bits, output) || bits.bytes_read() > packed.size()) break;
        if (is_last) return bits.bytes_read();
    }
    return std::nullopt;
}

std::optional<size_t> fast_gzip_member(std::span<const std::byte> packed, BoundedOutput& output) {
    if (packed.size() < kHeaderBytes || !as_text(packed).starts_with(kPlainHeader)) {
        return std::nullopt;
    }
    const std::optional<size_t> size = fast_inflate(packed.subspan(kHeaderBytes), output);
    if (!size) return std::nullopt;
    const std::span<const std::byte> trailer = packed.subspan(kHeaderBytes + *size);
    const std::span<const std::byte> plain = output.span();
    if (trailer.size() < kTrailerBytes || load_le32(&trailer[4]) != plain.size() ||
        load_le32(trailer.data()) != crc32_gzip_refl(0, isal_bytes(plain.data()), plain.size())) {
        return std::nullopt;
    }
    return kHeaderBytes + *size + kTrailerBytes;
}

}  // namespace ottla
