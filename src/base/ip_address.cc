// SPDX-License-Identifier: Apache-2.0
#include "base/ip_address.h"

#include <algorithm>
#include <cstdint>

#include <fmt/format.h>

#include "base/numbers.h"

namespace ottla {
namespace {

constexpr size_t kHextets = 8;
using Groups = std::array<uint16_t, kHextets>;

std::optional<uint32_t> parse_v4(std::string_view text) {
    uint32_t address = 0;
    for (int part = 0; part < 4; ++part) {
        const size_t dot = text.find('.');
        if ((part < 3) == (dot == std::string_view::npos)) return std::nullopt;
        const std::string_view digits = text.substr(0, dot);
        const auto value = whole_number<uint8_t>(digits);
        // A leading zero means octal to some and nothing to others.
        if (!value || (digits.size() > 1 && digits.front() == '0')) return std::nullopt;
        address = address << 8 | *value;
        text.remove_prefix(part < 3 ? dot + 1 : text.size());
    }
    return address;
}

enum class Ending : bool { group, also_v4 };

/// The groups on one side of "::"; those at the end may be written as an IPv4 address.
std::optional<size_t> parse_groups(std::string_view text, Ending ending, Groups& groups) {
    size_t count = 0;
    while (!text.empty()) {
        const size_t colon = text.find(':');
        const std::string_view one = text.substr(0, colon);
        const bool last = colon == std::string_view::npos;
        if (last && ending == Ending::also_v4 && one.find('.') != std::string_view::npos) {
            const auto v4 = parse_v4(one);
            if (!v4 || count + 2 > kHextets) return std::nullopt;
            groups[count++] = static_cast<uint16_t>(*v4 >> 16);
            groups[count++] = static_cast<uint16_t>(*v4);
            return count;
        }
        const auto value = whole_number<uint16_t>(one, 16);
        if (!value || one.size() > 4 || count == kHextets) return std::nullopt;
        groups[count++] = *value;
        if (last) return count;
        text.remove_prefix(colon + 1);
        if (text.empty()) return std::nullopt;
    }
    return count;
}

std::optional<Groups> parse_v6(std::string_view text) {
    Groups groups{};
    const size_t gap = text.find("::");
    if (gap == std::string_view::npos) {
        const auto count = parse_groups(text, Ending::also_v4, groups);
        return count == kHextets ? std::optional(groups) : std::nullopt;
    }
    Groups tail{};
    const auto before = parse_groups(text.substr(0, gap), Ending::group, groups);
    const auto after = parse_groups(text.substr(gap + 2), Ending::also_v4, tail);
    if (!before || !after || *before + *after >= kHextets) return std::nullopt;
    const auto end = tail.begin() + static_cast<std::ptrdiff_t>(*after);
    std::copy_backward(tail.begin(), end, groups.end());
    return groups;
}

IpAddress from_v4(uint32_t address) {
    IpAddress result;
    result.size = 4;
    for (size_t i = 0; i < 4; ++i) {
        result.bytes[i] = static_cast<std::byte>(address >> (24 - 8 * i));
    }
    return result;
}

/// The longest run of two or more groups of zeros, the first of equals: "::" stands for it.
std::pair<size_t, size_t> longest_gap(const Groups& groups) {
    std::pair<size_t, size_t> longest{kHextets, kHextets};
    for (size_t from = 0; from < kHextets; ++from) {
        size_t end = from;
        while (end < kHextets && groups[end] == 0) ++end;
        if (end - from >= 2 && end - from > longest.second - longest.first) longest = {from, end};
    }
    return longest;
}

}  // namespace

std::string ip_address_text(std::span<const std::byte> bytes) {
    const auto at = [&bytes](size_t i) { return std::to_integer<unsigned>(bytes[i]); };
    if (bytes.size() == 4) return fmt::format("{}.{}.{}.{}", at(0), at(1), at(2), at(3));
    if (bytes.size() != 2 * kHextets) return {};
    Groups groups{};
    for (size_t i = 0; i < kHextets; ++i) {
        groups[i] = static_cast<uint16_t>(at(2 * i) << 8 | at(2 * i + 1));
    }
    const auto [gap, gap_end] = longest_gap(groups);
    std::string text;
    for (size_t i = 0; i < kHextets; ++i) {
        if (i == gap) text += "::";
        if (i >= gap && i < gap_end) continue;
        if (!text.empty() && !text.ends_with(':')) text += ':';
        text += fmt::format("{:x}", groups[i]);
    }
    return text;
}

std::optional<IpAddress> parse_ip_address(std::string_view text) {
    text = text.substr(0, text.find('%'));
    if (text.find(':') == std::string_view::npos) {
        const auto v4 = parse_v4(text);
        return v4 ? std::optional(from_v4(*v4)) : std::nullopt;
    }
    const auto groups = parse_v6(text);
    if (!groups) return std::nullopt;
    const bool is_mapped =
        (*groups)[5] == 0xffff && std::ranges::all_of(groups->begin(), groups->begin() + 5,
                                                      [](uint16_t group) { return group == 0; });
    if (is_mapped) return from_v4(uint32_t{(*groups)[6]} << 16 | (*groups)[7]);
    IpAddress result;
    result.size = 16;
    for (size_t i = 0; i < kHextets; ++i) {
        result.bytes[2 * i] = static_cast<std::byte>((*groups)[i] >> 8);
        result.bytes[2 * i + 1] = static_cast<std::byte>((*groups)[i]);
    }
    return result;
}

}  // namespace ottla
