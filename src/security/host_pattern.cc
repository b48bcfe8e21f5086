// SPDX-License-Identifier: Apache-2.0
#include "security/host_pattern.h"

#include <algorithm>
#include <cstdint>

#include "base/numbers.h"

namespace ottla::security {

namespace {

struct Range {
    IpAddress address;
    size_t bits = 0;
};

std::optional<Range> parse_range(std::string_view text) {
    const size_t slash = text.find('/');
    if (slash == std::string_view::npos) return std::nullopt;
    const auto address = parse_ip_address(text.substr(0, slash));
    const auto bits = whole_number<uint8_t>(text.substr(slash + 1));
    if (!address || !bits || *bits > address->size * 8) return std::nullopt;
    return Range{*address, *bits};
}

bool share_bits(const IpAddress& a, const IpAddress& b, size_t bits) {
    if (a.size != b.size) return false;
    const auto whole = static_cast<std::ptrdiff_t>(bits / 8);
    if (!std::equal(a.bytes.begin(), a.bytes.begin() + whole, b.bytes.begin())) return false;
    if (bits % 8 == 0) return true;
    const auto differ = std::to_integer<unsigned>(a.bytes[bits / 8] ^ b.bytes[bits / 8]);
    return differ >> (8 - bits % 8) == 0;
}

}  // namespace

bool is_range(std::string_view text) { return parse_range(text).has_value(); }

HostPattern::HostPattern(std::string text, Ranges ranges) : text_(std::move(text)) {
    address_ = parse_ip_address(text_);
    if (address_) bits_ = address_->size * 8;
    if (address_ || ranges == Ranges::unread) return;
    if (const auto range = parse_range(text_)) {
        address_ = range->address;
        bits_ = range->bits;
    }
}

bool HostPattern::covers(std::string_view host) const {
    if (covers_all() || host == text_) return true;
    if (!address_) return false;
    const auto address = parse_ip_address(host);
    return address && share_bits(*address_, *address, bits_);
}

}  // namespace ottla::security
