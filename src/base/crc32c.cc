// SPDX-License-Identifier: Apache-2.0
#include "base/crc32c.h"

#include <array>
#include <bit>
#include <cstring>

#if defined(__x86_64__)
#include <nmmintrin.h>
#include <wmmintrin.h>
#elif defined(__aarch64__)
#include <arm_acle.h>
#include <arm_neon.h>
#include <sys/auxv.h>
#endif

namespace ottla {
namespace {

/// The polynomial 0x1EDC6F41 with its bits reversed: bit 31 is x^0.
constexpr uint32_t kPolynomial = 0x82F63B78U;

/// v * x modulo the polynomial, in the reversed representation.
constexpr uint32_t times_x(uint32_t v) { return (v >> 1) ^ ((v & 1U) != 0 ? kPolynomial : 0U); }

using Tables = std::array<std::array<uint32_t, 256>, 8>;

/// tables[k][b]: what byte b contributes when k more bytes follow it in the same word.
constexpr Tables make_tables() {
    Tables tables{};
    for (uint32_t byte = 0; byte < 256; ++byte) {
        uint32_t v = byte;
        for (int bit = 0; bit < 8; ++bit) v = times_x(v);
        tables[0][byte] = v;
    }
    for (size_t k = 1; k < 8; ++k) {
        for (size_t byte = 0; byte < 256; ++byte) {
            uint32_t v = tables[k - 1][byte];
            tables[k][byte] = (v >> 8) ^ tables[0][v & 0xFFU];
        }
    }
    return tables;
}
constexpr Tables kTables = make_tables();

template <class Word>
Word load_little(const std::byte* at) {
    Word word;
    std::memcpy(&word, at, sizeof word);
    if constexpr (std::endian::native == std::endian::big) word = std::byteswap(word);
    return word;
}

uint32_t table_state(uint32_t state, const std::byte* at, size_t size) {
    for (; size >= 8; at += 8, size -= 8) {
        uint64_t word = load_little<uint64_t>(at) ^ state;
        state = 0;
        for (size_t i = 0; i < 8; ++i) state ^= kTables[7 - i][(word >> (8 * i)) & 0xFFU];
    }
    for (; size > 0; ++at, --size) {
        state = (state >> 8) ^ kTables[0][(state ^ std::to_integer<uint32_t>(*at)) & 0xFFU];
    }
    return state;
}

#if defined(__x86_64__)

#define OTTLA_CRC __attribute__((target("sse4.2,pclmul")))

bool has_crc() { return __builtin_cpu_supports("sse4.2") != 0; }
bool has_carryless_product() { return __builtin_cpu_supports("pclmul") != 0; }

OTTLA_CRC uint64_t crc_word(uint64_t state, uint64_t word) { return _mm_crc32_u64(state, word); }
OTTLA_CRC uint64_t crc_byte(uint64_t state, uint8_t byte) {
    return _mm_crc32_u8(static_cast<uint32_t>(state), byte);
}

/// The 64-bit product of two reversed polynomials. Reversal leaves it one power of x too high, and
/// folding it into the last word of a stream multiplies by x^32: hence the 33 in the constants.
OTTLA_CRC uint64_t carryless_product(uint64_t a, uint32_t b) {
    __m128i product = _mm_clmulepi64_si128(_mm_cvtsi64_si128(static_cast<int64_t>(a)),
                                           _mm_cvtsi64_si128(static_cast<int64_t>(b)), 0);
    return static_cast<uint64_t>(_mm_cvtsi128_si64(product));
}

#elif defined(__aarch64__)

#define OTTLA_CRC __attribute__((target("+crc+aes")))

bool has_crc() { return (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0; }
/// The Raspberry Pi 4, for one, has only the CRC instructions.
bool has_carryless_product() { return (::getauxval(AT_HWCAP) & HWCAP_PMULL) != 0; }

OTTLA_CRC uint64_t crc_word(uint64_t state, uint64_t word) {
    return __crc32cd(static_cast<uint32_t>(state), word);
}
OTTLA_CRC uint64_t crc_byte(uint64_t state, uint8_t byte) {
    return __crc32cb(static_cast<uint32_t>(state), byte);
}
OTTLA_CRC uint64_t carryless_product(uint64_t a, uint32_t b) {
    return vgetq_lane_u64(vreinterpretq_u64_p128(vmull_p64(a, b)), 0);
}

#endif

#if defined(OTTLA_CRC)

/// x^power modulo the polynomial, reversed: the constant that moves a state past power/8 bytes.
constexpr uint32_t x_to_the(uint32_t power) {
    uint32_t v = 0x80000000U;
    for (uint32_t i = 0; i < power; ++i) v = times_x(v);
    return v;
}

OTTLA_CRC uint64_t one_stream(uint64_t state, const std::byte* at, size_t size) {
    for (; size >= 8; at += 8, size -= 8) state = crc_word(state, load_little<uint64_t>(at));
    for (; size > 0; ++at, --size) {
        state = crc_byte(state, std::to_integer<uint8_t>(*at));
    }
    return state;
}

/// Runs of three neighbouring blocks of `Block` bytes: the instruction takes 3 cycles and can start
/// every cycle, so three independent streams keep it busy; two products join them afterwards.
template <size_t Block>
OTTLA_CRC uint64_t three_streams(uint64_t state, const std::byte*& at, size_t& size) {
    static_assert(Block % 8 == 0);
    constexpr uint32_t kTwoBlocks = x_to_the(16 * Block - 33);
    constexpr uint32_t kOneBlock = x_to_the(8 * Block - 33);
    for (; size >= 3 * Block; at += 3 * Block, size -= 3 * Block) {
        uint64_t second = 0;
        uint64_t third = 0;
        const std::byte* const next = size >= 6 * Block ? at + 3 * Block : at + size - 3 * Block;
        for (size_t i = 0; i < Block - 8; i += 8) {
            // What a disk has just read is in no cache, and the processor's own prefetching starts
            // anew with every page of every stream.
            if (Block >= 4096) __builtin_prefetch(next + 3 * i);
            state = crc_word(state, load_little<uint64_t>(at + i));
            second = crc_word(second, load_little<uint64_t>(at + Block + i));
            third = crc_word(third, load_little<uint64_t>(at + 2 * Block + i));
        }
        state = crc_word(state, load_little<uint64_t>(at + Block - 8));
        second = crc_word(second, load_little<uint64_t>(at + 2 * Block - 8));
        uint64_t last = load_little<uint64_t>(at + 3 * Block - 8);
        last ^= carryless_product(state, kTwoBlocks) ^ carryless_product(second, kOneBlock);
        state = crc_word(third, last);
    }
    return state;
}

OTTLA_CRC uint32_t one_stream_state(uint32_t start, const std::byte* at, size_t size) {
    return static_cast<uint32_t>(one_stream(start, at, size));
}

OTTLA_CRC uint32_t hardware_state(uint32_t start, const std::byte* at, size_t size) {
    uint64_t state = start;
    state = three_streams<4096>(state, at, size);
    state = three_streams<512>(state, at, size);
    state = three_streams<64>(state, at, size);
    return static_cast<uint32_t>(one_stream(state, at, size));
}

#endif

using StateFunction = uint32_t (*)(uint32_t state, const std::byte* at, size_t size);

StateFunction fastest_function() {
#if defined(OTTLA_CRC)
    if (has_crc()) return has_carryless_product() ? &hardware_state : &one_stream_state;
#endif
    return &table_state;
}

constexpr uint32_t kOne = 0x80000000U;

/// a * b modulo the polynomial.
constexpr uint32_t multiply(uint32_t a, uint32_t b) {
    uint32_t product = 0;
    for (; a != 0; a <<= 1U, b = times_x(b)) product ^= (a & kOne) != 0 ? b : 0U;
    return product;
}

/// shifts[k][n] moves a checksum past n * 256^k bytes.
constexpr auto kShifts = [] {
    std::array<std::array<uint32_t, 256>, 4> shifts{};
    uint32_t step = kOne >> 8U;  // x^8: one byte
    for (auto& digit : shifts) {
        digit[0] = kOne;
        for (size_t n = 1; n < digit.size(); ++n) digit[n] = multiply(digit[n - 1], step);
        step = multiply(digit.back(), step);
    }
    return shifts;
}();

}  // namespace

uint32_t crc32c_combine(uint32_t of_a, uint32_t of_b, uint32_t size_of_b) {
    for (size_t k = 0; size_of_b != 0; ++k, size_of_b >>= 8U) {
        of_a = multiply(kShifts[k][size_of_b & 0xFFU], of_a);
    }
    return of_a ^ of_b;
}

namespace crc32c_parts {

uint32_t table(uint32_t previous, std::span<const std::byte> bytes) {
    return ~table_state(~previous, bytes.data(), bytes.size());
}

bool has_hardware() { return fastest_function() != &table_state; }

uint32_t hardware(uint32_t previous, std::span<const std::byte> bytes) {
    return crc32c(previous, bytes);
}

}  // namespace crc32c_parts

uint32_t crc32c(uint32_t previous, std::span<const std::byte> bytes) {
    // Immutable once made and the same for every caller, so not state anyone could share or reset.
    static const StateFunction state_of = fastest_function();
    return ~state_of(~previous, bytes.data(), bytes.size());
}

}  // namespace ottla
