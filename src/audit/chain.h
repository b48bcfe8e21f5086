// SPDX-License-Identifier: Apache-2.0
// The hash chain of a node's audit log. Each line is one JSON object:
//
//   {"node":1,"seq":42,MEMBERS,"prev":"HASH OF LINE 41","hash":"HASH"}
//   |<-------------------- hashed ------------------->|
//
// The hash is SHA-256, or HMAC-SHA-256 if there is a key, in hexadecimal. Line 1 has zeros as `prev`.
// Without a key, whoever can rewrite the log can also compute a new chain; and no chain shows that its
// end was cut off. A hash that is kept elsewhere detects both (VerifyOptions::expected).
// pure
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "ottla/result.h"

namespace ottla::audit {

inline constexpr size_t kHashDigits = 64;

/// A line's place in its chain; by default the place before the first line.
struct Link {
    int32_t node = 0;
    uint64_t sequence = 0;
    std::string previous{};
    std::string hash = std::string(kHashDigits, '0');
};

/// Of a line without its line break; nothing if it has another form. The hash is not checked.
std::optional<Link> link_of(std::string_view line);
/// Of the last line in `lines` that has one.
std::optional<Link> last_link(std::string_view lines);
/// The line after `head`, with its line break; `head` moves on to it.
std::string seal(Link& head, std::string_view members, std::string_view key);

struct VerifyOptions {
    std::string key{};
    /// Old lines have expired: a chain may begin at any line.
    bool partial = false;
    /// Hashes of lines that must be there.
    std::set<std::string> expected{};
};

/// Checks the lines of any number of nodes, which may be interleaved.
class Verifier {
public:
    struct Progress {
        uint64_t first = 0;
        uint64_t last = 0;
        /// Exact copies of recent lines: delivery to a topic is at least once.
        uint64_t duplicates = 0;
        std::deque<std::string> recent_hashes;  ///< of consecutive lines up to `last`
    };

    explicit Verifier(VerifyOptions options) : options_(std::move(options)) {}
    /// malformed says what is wrong with this line or before it; later lines can still be checked.
    Status check(std::string_view line);
    /// After the last line.
    [[nodiscard]] Status finish() const;
    [[nodiscard]] const std::map<int32_t, Progress>& nodes() const { return nodes_; }

private:
    [[nodiscard]] Status check_order(const Progress& chain, const Link& link) const;

    VerifyOptions options_;
    std::map<int32_t, Progress> nodes_;
};

}  // namespace ottla::audit
