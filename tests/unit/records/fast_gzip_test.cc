// SPDX-License-Identifier: Apache-2.0
// The broker accepts exactly the gzip streams that zlib accepts. Streams come from real
// compressors, from a writer of random blocks with one chosen flaw, and from mutations of both.
#include "records/fast_gzip.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <isa-l/igzip_lib.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/random.h"
#include "tests/unit/records/zlib_reference.h"

namespace ottla {
namespace {

constexpr size_t kNoBound = 1 << 26;
constexpr std::string_view kHeader{"\x1f\x8b\x08\0\0\0\0\0\0\xff", 10};

using Lengths = std::vector<uint32_t>;

class Dice {
public:
    explicit Dice(uint32_t seed) : random_(seed) {}
    uint32_t below(size_t limit) { return static_cast<uint32_t>(random_.below(limit)); }

private:
    sim::Random random_;
};

std::string little_endian(size_t value, size_t size) {
    std::string bytes;
    for (size_t i = 0; i < size; ++i) bytes.push_back(static_cast<char>(value >> (8 * i)));
    return bytes;
}

size_t crc_of(std::string_view bytes) {
    return crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
}

std::string trailer_of(std::string_view plain) {
    return little_endian(crc_of(plain), 4) + little_endian(plain.size(), 4);
}

std::string json_lines(size_t size) {
    Dice dice(1);
    std::string text;
    while (text.size() < size) {
        const uint32_t id = dice.below(1 << 30);
        text += fmt::format(R"({{"id":{},"user":"user-{:x}","state":"paid"}})", id, id % 5000);
    }
    text.resize(size);
    return text;
}

std::string gzip(std::string_view plain, int level = 6) {
    GrowingBuffer out;
    EXPECT_TRUE(Codecs().compress({Codec::gzip, level}, as_bytes(plain), out));
    return std::string(as_text(out.span()));
}

bool is_fast(std::string_view packed) {
    GrowingBuffer out;
    BoundedOutput output(out, kNoBound);
    return fast_gzip_member(as_bytes(packed), output).has_value();
}

bool is_valid(std::string_view packed) {
    return zlib_reference::read_members(as_bytes(packed), kNoBound).has_value();
}

/// The copy has no spare bytes, so a sanitizer sees a read beyond its end.
bool agrees(std::string_view packed, size_t bound = kNoBound) {
    const std::vector<std::byte> copy(as_bytes(packed).begin(), as_bytes(packed).end());
    return zlib_reference::agrees(copy, bound);
}

enum class Flaw : uint8_t {
    none,
    // zlib accepts these three.
    no_distance_code,
    one_distance_code,
    fixed_block,
    incomplete_length_code,
    incomplete_literal_code,
    incomplete_distance_code,
    oversubscribed_length_code,
    oversubscribed_literal_code,
    oversubscribed_distance_code,
    too_many_literal_codes,
    too_many_distance_codes,
    run_beyond_the_lengths,
    repeat_of_nothing,
    no_end_of_block_code,
    unassigned_distance_word,
    distance_too_far,
    fixed_length_symbol_286,
    fixed_distance_symbol_30,
    wrong_stored_complement,
    reserved_block_type,
    count
};

/// Writes a member of random blocks with random codes. One block has the flaw, and the trailer is
/// right for a decoder that overlooks it.
class MemberWriter {
public:
    MemberWriter(uint32_t seed, Flaw flaw) : dice_(seed) {
        const uint32_t blocks = 1 + dice_.below(4);
        const uint32_t flawed = dice_.below(blocks);
        for (uint32_t i = 0; i < blocks; ++i) {
            flaw_ = i == flawed ? flaw : Flaw::none;
            put(i + 1 == blocks ? 1 : 0, 1);
            block();
        }
    }
    [[nodiscard]] std::string member() const {
        return std::string(kHeader) + bytes_ + trailer_of(plain_);
    }

private:
    struct Code {
        Lengths lengths;
        Lengths words;
        Lengths symbols;
    };

    static Code canonical(const Lengths& lengths) {
        Code code{lengths, Lengths(lengths.size()), {}};
        uint32_t word = 0;
        for (uint32_t length = 1; length <= 15; ++length, word *= 2) {
            for (uint32_t symbol = 0; symbol < lengths.size(); ++symbol) {
                if (lengths[symbol] != length) continue;
                code.words[symbol] = word++;
                code.symbols.push_back(symbol);
            }
        }
        return code;
    }

    /// A code of `words` words, among them those of `needed`. With `excess` 0 it is complete, with
    /// -1 it lacks a word, and with 1 it has one too many.
    Lengths random_code(size_t size, size_t words, Lengths needed, uint32_t max_bits, int excess) {
        Lengths depths{1, 1};
        const bool is_deep = dice_.below(2) == 0;
        while (std::ssize(depths) + excess < static_cast<ptrdiff_t>(words)) {
            const size_t leaf =
                is_deep && dice_.below(2) == 0 ? depths.size() - 1 : dice_.below(depths.size());
            if (depths[leaf] < max_bits) depths.push_back(++depths[leaf]);
        }
        if (excess > 0) depths.push_back(max_bits);
        Lengths lengths(size);
        for (size_t i = 0; i < words; ++i) {
            size_t symbol = i < needed.size() ? needed[i] : dice_.below(size);
            while (lengths[symbol] != 0) symbol = (symbol + 1) % size;
            lengths[symbol] = depths[i];
        }
        return lengths;
    }

    [[nodiscard]] int excess(Flaw incomplete, Flaw oversubscribed) const {
        if (flaw_ == incomplete) return -1;
        return flaw_ == oversubscribed ? 1 : 0;
    }

    void put(size_t value, uint32_t count) {
        for (uint32_t i = 0; i < count; ++i, ++bits_) {
            if (bits_ % 8 == 0) bytes_.push_back(0);
            bytes_.back() =
                static_cast<char>(bytes_.back() | char(((value >> i) & 1U) << bits_ % 8));
        }
    }
    void put(const Code& code, uint32_t symbol) {
        for (uint32_t i = code.lengths[symbol]; i-- > 0;) put(code.words[symbol] >> i, 1);
    }

    void block() {
        const uint32_t choice = flaw_ == Flaw::none ? dice_.below(8) : 2;
        if (flaw_ == Flaw::reserved_block_type) return put(3, 2);
        if (choice == 0 || flaw_ == Flaw::wrong_stored_complement) return stored_block();
        if (choice == 1) return put(1, 2 + 7);  // an empty block with the fixed codes
        if (flaw_ == Flaw::fixed_block || flaw_ == Flaw::fixed_length_symbol_286 ||
            flaw_ == Flaw::fixed_distance_symbol_30) {
            return fixed_block();
        }
        dynamic_block();
    }

    void stored_block() {
        put(0, 2);
        bits_ = bytes_.size() * 8;
        const uint32_t size = dice_.below(3) == 0 ? 0 : dice_.below(200);
        put(size, 16);
        put(flaw_ == Flaw::none ? ~size : ~size ^ (1U << dice_.below(16)), 16);
        for (uint32_t i = 0; i < size; ++i) {
            plain_.push_back(static_cast<char>(dice_.below(256)));
            put(static_cast<uint8_t>(plain_.back()), 8);
        }
    }

    void fixed_block() {
        put(1, 2);
        Lengths lengths(288, 8);
        std::fill(&lengths[144], &lengths[256], 9);
        std::fill(&lengths[256], &lengths[280], 7);
        content(canonical(lengths), canonical(Lengths(32, 5)));
    }

    void dynamic_block() {
        const size_t literal_count =
            flaw_ == Flaw::too_many_literal_codes ? 287 + dice_.below(2) : 258 + dice_.below(29);
        const size_t distance_count =
            flaw_ == Flaw::too_many_distance_codes ? 31 + dice_.below(2) : 3 + dice_.below(28);
        Lengths literals =
            random_code(literal_count, 3 + dice_.below(literal_count - 3), {256, 257, 'a'}, 15,
                        excess(Flaw::incomplete_literal_code, Flaw::oversubscribed_literal_code));
        Lengths distances =
            random_code(distance_count, 3 + dice_.below(distance_count - 2), {0}, 15,
                        excess(Flaw::incomplete_distance_code, Flaw::oversubscribed_distance_code));
        if (flaw_ == Flaw::no_distance_code) distances = {0};
        if (flaw_ == Flaw::one_distance_code || flaw_ == Flaw::unassigned_distance_word) {
            distances = {1};
        }
        if (flaw_ == Flaw::run_beyond_the_lengths) distances = {1, 1, 0};
        if (flaw_ == Flaw::no_end_of_block_code) {
            std::swap(literals[256], *std::ranges::find(literals, 0));
        }
        put(2, 2);
        put(literals.size() - 257, 5);
        put(distances.size() - 1, 5);
        Lengths both = literals;
        both.insert(both.end(), distances.begin(), distances.end());
        if (flaw_ == Flaw::run_beyond_the_lengths) both.resize(both.size() + 2 + dice_.below(20));
        code_lengths(both);
        content(canonical(literals), canonical(distances));
    }

    void code_lengths(const Lengths& lengths) {
        const Code code = canonical(random_code(
            19, 19, {}, 7, excess(Flaw::incomplete_length_code, Flaw::oversubscribed_length_code)));
        put(19 - 4, 4);
        for (const size_t symbol :
             Lengths{16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15}) {
            put(code.lengths[symbol], 3);
        }
        for (size_t at = 0, run = 0; at < lengths.size(); at += run) {
            run = 1;
            while (at + run < lengths.size() && lengths[at + run] == lengths[at]) ++run;
            const bool repeats = run >= 3 && at > 0 && lengths[at - 1] == lengths[at];
            if (repeats || (at == 0 && flaw_ == Flaw::repeat_of_nothing)) {
                run = std::clamp(run, 3UZ, 6UZ);
                put(code, 16);
                put(run - 3, 2);
            } else if (run >= 3 && lengths[at] == 0) {
                run = std::min(run, 138UZ);
                put(code, run < 11 ? 17 : 18);
                put(run < 11 ? run - 3 : run - 11, run < 11 ? 3 : 7);
            } else {
                run = 1;
                put(code, lengths[at]);
            }
        }
    }

    void content(const Code& literals, const Code& distances) {
        put(literals, 'a');
        plain_.push_back('a');
        if (flaw_ == Flaw::distance_too_far) return match_before_the_start(literals, distances);
        // Some blocks pass the 64 KiB that ISA-L decodes in a buffer of its own.
        for (uint32_t left = dice_.below(dice_.below(20) == 0 ? 20'000 : 200); left > 0; --left) {
            const uint32_t symbol = literals.symbols[dice_.below(literals.symbols.size())];
            if (symbol < 256) {
                put(literals, symbol);
                plain_.push_back(static_cast<char>(symbol));
            } else if (symbol > 256 && symbol < 286 && !distances.symbols.empty()) {
                match(literals, symbol, distances);
            }
        }
        if (flaw_ == Flaw::fixed_length_symbol_286) {
            put(literals, 286 + dice_.below(2));
            put(distances, 0);
            copy(258, 1);
        } else if (flaw_ == Flaw::fixed_distance_symbol_30) {
            put(literals, 257);
            put(distances, 30 + dice_.below(2));
        } else if (flaw_ == Flaw::unassigned_distance_word) {
            put(literals, 257);
            put(1, 1);
            copy(3, 1);
        }
        put(literals, 256);
    }

    static uint32_t distance_bits(uint32_t symbol) { return symbol < 4 ? 0 : symbol / 2 - 1; }
    static uint32_t distance_base(uint32_t symbol) {
        return 1 + (symbol < 4 ? symbol : (2 + symbol % 2) << distance_bits(symbol));
    }

    void match(const Code& literals, uint32_t symbol, const Code& distances) {
        const uint32_t far = distances.symbols[dice_.below(distances.symbols.size())];
        if (far >= 30 || distance_base(far) > plain_.size()) return;
        const uint32_t index = symbol - 257;
        const uint32_t bits = index < 8 || index == 28 ? 0 : index / 4 - 1;
        const uint32_t longer = dice_.below(1U << bits);
        const size_t farther = std::min<size_t>(dice_.below(1U << distance_bits(far)),
                                                plain_.size() - distance_base(far));
        put(literals, symbol);
        put(longer, bits);
        put(distances, far);
        put(farther, distance_bits(far));
        const uint32_t base = 3 + (index < 8 ? index : (4 + index % 4) << bits);
        copy(index == 28 ? 258 : base + longer, distance_base(far) + farther);
    }

    /// Reaches as little before the start as the code allows, if it allows that at all.
    void match_before_the_start(const Code& literals, const Code& distances) {
        for (uint32_t far = 0; far < distances.lengths.size(); ++far) {
            if (distances.lengths[far] == 0 || distance_base(far + 1) <= plain_.size() + 1)
                continue;
            put(literals, 257);
            put(distances, far);
            put(std::max<size_t>(plain_.size() + 1, distance_base(far)) - distance_base(far),
                distance_bits(far));
            plain_.append(3, '\0');
            break;
        }
        put(literals, 256);
    }

    void copy(size_t length, size_t distance) {
        for (size_t i = 0; i < length; ++i) plain_.push_back(plain_[plain_.size() - distance]);
    }

    Dice dice_;
    Flaw flaw_ = Flaw::none;
    std::string bytes_;
    size_t bits_ = 0;
    std::string plain_;
};

TEST(FastGzip, ReadsWhatZlibWritesWithOneBlockOrMany) {
    for (const size_t size : {1000UZ, 65'535UZ, 65'536UZ, 65'537UZ, 1'000'000UZ}) {
        for (const int level : {1, 6}) {
            const std::string packed = gzip(json_lines(size), level);
            EXPECT_TRUE(is_fast(packed)) << size << " " << level;
            for (const size_t bound : {0UZ, size / 2, size - 1, size, kNoBound}) {
                EXPECT_TRUE(agrees(packed, bound)) << size << " " << level << " " << bound;
            }
        }
    }
}

TEST(FastGzip, ReadsTheHeaderForWhichIsalHasPrecomputedTables) {
    std::string plain = json_lines(200'000);
    std::string packed(plain.size(), '\0');
    const auto stream = std::make_unique<isal_zstream>();
    isal_deflate_stateless_init(stream.get());
    stream->gzip_flag = IGZIP_GZIP;
    stream->next_in = reinterpret_cast<uint8_t*>(plain.data());
    stream->next_out = reinterpret_cast<uint8_t*>(packed.data());
    stream->avail_in = stream->avail_out = static_cast<uint32_t>(plain.size());
    ASSERT_EQ(isal_deflate_stateless(stream.get()), COMP_OK);
    packed.resize(stream->total_out);
    EXPECT_TRUE(is_fast(packed));
    EXPECT_TRUE(agrees(packed));
}

TEST(FastGzip, ReadsRandomBlocksWithCompleteCodes) {
    for (uint32_t seed = 0; seed < 500; ++seed) {
        const std::string member = MemberWriter(seed, Flaw::none).member();
        ASSERT_TRUE(is_fast(member)) << seed;
        ASSERT_TRUE(agrees(member)) << seed;
    }
}

TEST(FastGzip, AgreesWithZlibOnEveryFlaw) {
    constexpr uint32_t kSeeds = 60;
    for (int number = 1; number < static_cast<int>(Flaw::count); ++number) {
        const auto flaw = static_cast<Flaw>(number);
        uint32_t valid = 0;
        for (uint32_t seed = 0; seed < kSeeds; ++seed) {
            const std::string member = MemberWriter(seed, flaw).member();
            ASSERT_TRUE(agrees(member)) << "flaw " << number << ", seed " << seed;
            valid += is_valid(member) ? 1U : 0U;
        }
        if (flaw <= Flaw::fixed_block) {
            EXPECT_EQ(valid, kSeeds) << "flaw " << number;
        } else {
            EXPECT_LE(valid, flaw == Flaw::distance_too_far ? kSeeds / 2 : 0) << "flaw " << number;
        }
    }
}

TEST(FastGzip, AgreesWithZlibOnEveryTruncationAndFlippedBit) {
    const std::string packed = gzip(json_lines(1500));
    ASSERT_TRUE(is_fast(packed));
    for (size_t bit = 0; bit < packed.size() * 8; ++bit) {
        std::string flipped = packed;
        flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << bit % 8));
        ASSERT_TRUE(agrees(flipped)) << bit;
    }
    for (size_t size = 0; size < packed.size(); ++size) {
        ASSERT_TRUE(agrees(packed.substr(0, size))) << size;
    }
}

TEST(FastGzip, AgreesWithZlibOnMutatedBlocks) {
    for (uint32_t seed = 0; seed < 300; ++seed) {
        const std::string member = MemberWriter(seed, Flaw::none).member();
        Dice dice(seed);
        for (int round = 0; round < 20; ++round) {
            std::string mutated = member;
            for (uint32_t left = 1 + dice.below(3); left > 0; --left) {
                char& byte = mutated[dice.below(mutated.size())];
                byte = static_cast<char>(byte ^ (1 << dice.below(8)));
            }
            if (dice.below(8) == 0) mutated.resize(dice.below(mutated.size()));
            const size_t bound = dice.below(4) == 0 ? dice.below(3000) : kNoBound;
            ASSERT_TRUE(agrees(mutated, bound)) << "seed " << seed << ", round " << round;
        }
    }
}

TEST(FastGzip, AgreesWithZlibOnEveryHeaderFlag) {
    const std::string body = gzip(json_lines(1000)).substr(kHeader.size());
    for (unsigned flags = 0; flags < 256; ++flags) {
        std::string header(kHeader);
        header[3] = static_cast<char>(flags);
        if ((flags & 4U) != 0) header += little_endian(3, 2) + "abc";
        if ((flags & 8U) != 0) header += std::string("name\0", 5);
        if ((flags & 16U) != 0) header += std::string("comment\0", 8);
        for (const size_t wrong : {0UZ, 1UZ}) {
            const bool has_crc = (flags & 2U) != 0;
            std::string member = header;
            if (has_crc) member += little_endian(crc_of(header) ^ wrong, 2);
            member += body;
            EXPECT_EQ(is_valid(member), flags < 32 && !(has_crc && wrong != 0)) << flags;
            EXPECT_TRUE(agrees(member)) << flags;
        }
    }
}

TEST(FastGzip, AgreesWithZlibOnWhatFollowsAMember) {
    const std::string member = gzip(json_lines(1000));
    const std::string too_far = MemberWriter(1, Flaw::distance_too_far).member();
    ASSERT_FALSE(is_valid(too_far));
    for (const std::string& rest : std::vector<std::string>{
             "x", "\x1f", "\x1f\x8b", "\x1f\x8b\x08", std::string(40, '\0'), member, gzip(""),
             member + "x", "x" + member, member.substr(0, member.size() - 1), too_far}) {
        for (const size_t bound : {1000UZ, 1999UZ, 2000UZ, kNoBound}) {
            EXPECT_TRUE(agrees(member + rest, bound)) << rest.size() << " " << bound;
            EXPECT_TRUE(agrees(rest + member, bound)) << rest.size() << " " << bound;
        }
    }
}

TEST(FastGzip, LeavesManyTinyBlocksToZlib) {
    std::string member(kHeader);
    for (int i = 0; i < 1000; ++i) member += std::string("\0\0\0\xff\xff", 5);
    member += gzip(json_lines(1000)).substr(kHeader.size());
    EXPECT_TRUE(is_valid(member));
    EXPECT_FALSE(is_fast(member));
    EXPECT_TRUE(agrees(member));
}

}  // namespace
}  // namespace ottla
