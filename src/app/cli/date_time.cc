// SPDX-License-Identifier: Apache-2.0
#include "app/cli/date_time.h"

#include <fmt/format.h>

#include <charconv>
#include <optional>

#include "base/numbers.h"

namespace ottla::app {

namespace {

using std::chrono::milliseconds;

/// Takes what it expects from the front of a text; nothing more once something was missing.
class Taker {
public:
    explicit Taker(std::string_view text) : rest_(text) {}

    bool at(char c) const { return ok_ && rest_.starts_with(c); }
    bool take(char c) {
        if (!at(c)) return false;
        rest_.remove_prefix(1);
        return true;
    }
    void expect(char c) { ok_ = take(c); }
    /// Exactly so many digits, with a value from `least` to `most`.
    int digits(size_t count, int least, int most) {
        int value = 0;
        const std::string_view own = rest_.substr(0, count);
        const auto [stop, error] = std::from_chars(own.data(), own.data() + own.size(), value);
        ok_ = ok_ && own.size() == count && error == std::errc{} && own.front() != '-' &&
              stop == own.data() + own.size() && value >= least && value <= most;
        if (ok_) rest_.remove_prefix(count);
        return ok_ ? value : least;
    }
    /// ".25" is 250; at most nine digits, those behind the third without effect.
    int fraction() {
        if (!at('.') && !at(',')) return 0;
        rest_.remove_prefix(1);
        int value = 0;
        size_t count = 0;
        for (; !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9'; ++count) {
            if (count < 3) value = value * 10 + (rest_.front() - '0');
            rest_.remove_prefix(1);
        }
        ok_ = count > 0 && count <= 9;
        for (; count < 3; ++count) value *= 10;
        return value;
    }
    [[nodiscard]] bool is_done() const { return ok_ && rest_.empty(); }
    [[nodiscard]] bool ok() const { return ok_; }

private:
    std::string_view rest_;
    bool ok_ = true;
};

/// Minutes east of Greenwich: "Z", "+01", "+0130", "+01:30", or nothing.
int take_zone(Taker& in) {
    if (in.take('Z')) return 0;
    const bool is_west = in.at('-');
    if (!is_west && !in.at('+')) return 0;
    in.take(is_west ? '-' : '+');
    int minutes = in.digits(2, 0, 18) * 60;
    if (in.ok() && !in.is_done()) {
        in.take(':');
        minutes += in.digits(2, 0, 59);
    }
    return is_west ? -minutes : minutes;
}

constexpr int64_t ms_of(char unit) {
    switch (unit) {
        case 'D': return 86'400'000;
        case 'H': return 3'600'000;
        case 'M': return 60'000;
        default: return 1'000;
    }
}

/// One "12H" of a duration, in milliseconds, its unit one of those that may still come; nothing when it is
/// none or too long. Only seconds have a fraction.
std::optional<int64_t> take_part(std::string_view& rest, std::string_view& units) {
    const size_t end = rest.find_first_not_of("+-0123456789.");
    const size_t unit = end == std::string_view::npos ? end : units.find(rest[end]);
    if (unit == std::string_view::npos) return std::nullopt;
    std::string_view number = rest.substr(0, end);
    const bool may_be_broken = units[unit] == 'S';
    if (number.starts_with('+')) number.remove_prefix(1);
    double value = 0;
    const auto [stop, error] = std::from_chars(number.data(), number.data() + number.size(), value);
    const bool is_number = error == std::errc{} && stop == number.data() + number.size();
    if (!is_number || (number.contains('.') && !may_be_broken)) return std::nullopt;
    constexpr double kMost = 2e18;  // The sum of four fits into 64 bits.
    const double span = value * static_cast<double>(ms_of(units[unit]));
    if (span > kMost || span < -kMost) return std::nullopt;
    rest.remove_prefix(end + 1);
    units.remove_prefix(unit + 1);
    return static_cast<int64_t>(span);
}

}  // namespace

Result<WallTime> parse_date_time(std::string_view text) {
    Taker in(text);
    const int year = in.digits(4, 1970, 9999);
    in.expect('-');
    const int month = in.digits(2, 1, 12);
    in.expect('-');
    const int day = in.digits(2, 1, 31);
    in.expect('T');
    const int hour = in.digits(2, 0, 23);
    in.expect(':');
    const int minute = in.digits(2, 0, 59);
    int second = 0;
    int fraction = 0;
    if (in.take(':')) {
        second = in.digits(2, 0, 59);
        fraction = in.fraction();
    }
    const int zone = take_zone(in);
    const std::chrono::year_month_day date{std::chrono::year{year},
                                           std::chrono::month{static_cast<unsigned>(month)},
                                           std::chrono::day{static_cast<unsigned>(day)}};
    if (!in.is_done() || !date.ok()) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{}: must be a time such as 2026-12-17T12:30:00.000 (UTC) or "
                                "2026-12-17T12:30:00+01:00",
                                text));
    }
    const milliseconds time = std::chrono::sys_days{date}.time_since_epoch() +
                              std::chrono::hours{hour} + std::chrono::minutes{minute - zone} +
                              std::chrono::seconds{second} + milliseconds{fraction};
    return WallTime{time.count()};
}

Result<milliseconds> parse_duration(std::string_view text) {
    const auto wrong = fail(ErrorCode::invalid_argument,
                            fmt::format("{}: must be a duration such as PT1H30M or P7D", text));
    if (!text.starts_with('P') || text.size() < 3) return wrong;
    std::string_view rest = text.substr(1);
    std::string_view units = "D";
    bool is_time = false;
    int64_t sum = 0;
    while (!rest.empty()) {
        if (!is_time && rest.starts_with('T')) {
            is_time = true;
            units = "HMS";
            rest.remove_prefix(1);
        }
        const auto part = take_part(rest, units);
        if (!part) return wrong;
        sum += *part;
    }
    return milliseconds{sum};
}

Result<int64_t> parse_time_bound(std::string_view option, std::string_view text, WallTime now) {
    if (text == "now") return now.value();
    if (const auto number = whole_number<int64_t>(text); number && *number >= 0) return *number;
    constexpr std::pair<std::string_view, int64_t> kUnits[] = {
        {"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
    for (const auto& [unit, length] : kUnits) {
        if (!text.ends_with(unit)) continue;
        const auto count = whole_number<uint32_t>(text.substr(0, text.size() - unit.size()));
        if (count) return std::max<int64_t>(now.value() - *count * length, 0);
    }
    const auto span = parse_duration(text);
    if (span && span->count() >= 0) return std::max<int64_t>(now.value() - span->count(), 0);
    const auto time = parse_date_time(std::string(text) + (text.contains('T') ? "" : "T00:00"));
    if (time) return std::max<int64_t>(time->value(), 0);
    return fail(ErrorCode::invalid_argument,
                fmt::format("{} {}: must be a time (2026-01-31T12:00:00), milliseconds since 1970, "
                            "a span before now (30s, 15m, 2h, 7d) or now",
                            option, text));
}

}  // namespace ottla::app
