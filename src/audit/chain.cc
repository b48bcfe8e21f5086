// SPDX-License-Identifier: Apache-2.0
#include "audit/chain.h"

#include <fmt/format.h>

#include "base/json_writer.h"
#include "base/numbers.h"
#include "security/crypto.h"

namespace ottla::audit {

namespace {

constexpr std::string_view kBeforeNode = R"({"node":)";
constexpr std::string_view kBeforeSequence = R"(,"seq":)";
constexpr std::string_view kBeforePrevious = R"(,"prev":")";
constexpr std::string_view kBeforeHash = R"(,"hash":")";
constexpr size_t kUnhashedBytes = kBeforeHash.size() + kHashDigits + 2;
/// More than a writer sends again after a failure.
constexpr size_t kRecentLines = 100'000;

std::string hash_of(std::string_view text, std::string_view key) {
    constexpr std::string_view kDigits = "0123456789abcdef";
    constexpr auto kHash = security::Hash::sha256;
    const std::string bytes = key.empty() ? digest(kHash, text) : hmac(kHash, key, text);
    std::string hex;
    for (const char byte : bytes) {
        hex += kDigits[static_cast<uint8_t>(byte) / 16];
        hex += kDigits[static_cast<uint8_t>(byte) % 16];
    }
    return hex;
}

/// From the front of `text`, up to the next comma.
template <class T>
std::optional<T> take_number(std::string_view& text, std::string_view before) {
    if (!text.starts_with(before)) return std::nullopt;
    text.remove_prefix(before.size());
    const std::string_view digits = text.substr(0, text.find(','));
    text.remove_prefix(digits.size());
    return whole_number<T>(digits);
}

/// From the end of `text`.
std::optional<std::string> take_hash(std::string_view& text, std::string_view before) {
    const size_t size = before.size() + kHashDigits + 1;
    if (text.size() < size) return std::nullopt;
    const std::string_view member = text.substr(text.size() - size);
    text.remove_suffix(size);
    const std::string_view hash = member.substr(before.size(), kHashDigits);
    const bool is_hex = hash.find_first_not_of("0123456789abcdef") == std::string_view::npos;
    if (!member.starts_with(before) || !is_hex || !member.ends_with('"')) return std::nullopt;
    return std::string(hash);
}

std::unexpected<Error> broken(const Link& link, std::string_view what) {
    return fail(ErrorCode::malformed,
                fmt::format("node {}, seq {}: {}", link.node, link.sequence, what));
}

bool is_duplicate(const Verifier::Progress& chain, const Link& link) {
    const auto& recent = chain.recent_hashes;
    if (link.sequence > chain.last || chain.last - link.sequence >= recent.size()) return false;
    return recent[recent.size() - 1 - (chain.last - link.sequence)] == link.hash;
}

}  // namespace

std::optional<Link> link_of(std::string_view line) {
    if (!line.ends_with('}')) return std::nullopt;
    line.remove_suffix(1);
    const auto node = take_number<int32_t>(line, kBeforeNode);
    const auto sequence = take_number<uint64_t>(line, kBeforeSequence);
    auto hash = take_hash(line, kBeforeHash);
    auto previous = take_hash(line, kBeforePrevious);
    if (!node || !sequence || !hash || !previous) return std::nullopt;
    return Link{*node, *sequence, *std::move(previous), *std::move(hash)};
}

std::optional<Link> last_link(std::string_view lines) {
    while (true) {
        const size_t line_break = lines.rfind('\n');
        auto link = link_of(lines.substr(line_break + 1));
        if (link || line_break == std::string_view::npos) return link;
        lines = lines.substr(0, line_break);
    }
}

std::string seal(Link& head, std::string_view members, std::string_view key) {
    ++head.sequence;
    JsonWriter line;
    line.open('{').key("node").number(head.node).key("seq").number(head.sequence);
    line.raw(members).key("prev").text(head.hash);
    head.previous = std::exchange(head.hash, hash_of(line.written(), key));
    return line.key("hash").text(head.hash).close('}').take() + "\n";
}

Status Verifier::check(std::string_view line) {
    const std::optional<Link> link = link_of(line);
    if (!link) return fail(ErrorCode::malformed, "not an audit log line");
    Progress& chain = nodes_[link->node];
    Status order;
    if (is_duplicate(chain, *link)) {
        ++chain.duplicates;
    } else {
        order = check_order(chain, *link);
        if (chain.recent_hashes.empty()) chain.first = link->sequence;
        if (!order) chain.recent_hashes.clear();
        chain.last = link->sequence;
        chain.recent_hashes.push_back(link->hash);
        if (chain.recent_hashes.size() > kRecentLines) chain.recent_hashes.pop_front();
    }
    if (hash_of(line.substr(0, line.size() - kUnhashedBytes), options_.key) != link->hash) {
        return broken(*link,
                      "hash mismatch: the line was modified, or written with a different "
                      "key");
    }
    options_.expected.erase(link->hash);
    return order;
}

Status Verifier::check_order(const Progress& chain, const Link& link) const {
    if (chain.recent_hashes.empty()) {
        if (link.sequence == 1 || options_.partial) return {};
        return broken(link, "all earlier lines are missing (use --partial if they have expired)");
    }
    if (link.sequence != chain.last + 1) {
        return broken(link,
                      fmt::format("the previous line has seq {}: lines are missing or out of order",
                                  chain.last));
    }
    if (link.previous == chain.recent_hashes.back()) return {};
    return broken(link, "the previous line was replaced");
}

Status Verifier::finish() const {
    if (nodes_.empty()) return fail(ErrorCode::malformed, "the input contains no audit log lines");
    if (options_.expected.empty()) return {};
    return fail(ErrorCode::malformed,
                fmt::format("no line has the hash {}: the log was truncated or rewritten",
                            *options_.expected.begin()));
}

}  // namespace ottla::audit
