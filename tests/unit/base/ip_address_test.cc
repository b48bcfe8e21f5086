// SPDX-License-Identifier: Apache-2.0
#include "base/ip_address.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace ottla {
namespace {

std::vector<int> bytes_of(std::string_view text) {
    const auto address = parse_ip_address(text);
    std::vector<int> bytes;
    if (!address) return bytes;
    for (const std::byte one : address->span()) bytes.push_back(std::to_integer<int>(one));
    return bytes;
}

TEST(IpAddress, LiteralsAreTheirBytesInNetworkOrder) {
    EXPECT_EQ(bytes_of("10.0.255.1"), (std::vector<int>{10, 0, 255, 1}));
    EXPECT_EQ(bytes_of("::1"), (std::vector<int>{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}));
    EXPECT_EQ(bytes_of("2001:db8::ff:0"),
              (std::vector<int>{0x20, 1, 0x0d, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0, 0}));
    EXPECT_EQ(bytes_of("1:2:3:4:5:6:7:8"),
              (std::vector<int>{0, 1, 0, 2, 0, 3, 0, 4, 0, 5, 0, 6, 0, 7, 0, 8}));
    EXPECT_EQ(bytes_of("fe80::1%eth0"), bytes_of("fe80::1"));
    EXPECT_EQ(bytes_of("::").size(), 16U);
}

TEST(IpAddress, AnIpv4AddressInsideIpv6IsTheIpv4One) {
    EXPECT_EQ(bytes_of("::ffff:10.1.2.3"), (std::vector<int>{10, 1, 2, 3}));
    EXPECT_EQ(bytes_of("::ffff:a01:203"), (std::vector<int>{10, 1, 2, 3}));
}

TEST(IpAddress, BytesAreWrittenAsPeopleWriteThem) {
    for (const char* text : {"10.0.255.1", "::1", "::", "2001:db8::ff:0", "1:2:3:4:5:6:7:8",
                             "1:0:0:2::3", "fe80::", "1::2:0:3:4:5:6"}) {
        const IpAddress address = parse_ip_address(text).value();
        if (std::string_view(text) == "1::2:0:3:4:5:6") {
            // A single group of zeros is not worth "::".
            EXPECT_EQ(ip_address_text(address.span()), "1:0:2:0:3:4:5:6");
        } else {
            EXPECT_EQ(ip_address_text(address.span()), text);
        }
    }
    EXPECT_EQ(ip_address_text(std::span<const std::byte>()), "");
}

TEST(IpAddress, WhatIsNoLiteralIsNothing) {
    for (const char* text :
         {"", "localhost", "1.2.3", "1.2.3.4.5", "1.2.3.256", "01.2.3.4", "1.2.3.4 ", ":",
          ":::", "1::2::3", "1:2:3:4:5:6:7", "1:2:3:4:5:6:7:8:9", "1:2:3:4:5:6:7:8::", "12345::",
          "g::", "::1:", "::1.2.3", "1:2:3:4:5:6:7:1.2.3.4", "1.2.3.4::"}) {
        EXPECT_FALSE(parse_ip_address(text)) << text;
    }
}

}  // namespace
}  // namespace ottla
