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

/// Minutes east of Greenwich: "Z", "UTC", "+01", "+0130", "+01:30", or nothing.
int take_zone(Taker& in) {
    in.take(' ');
    if (in.take('Z')) return 0;
    if (in.take('U')) {
        in.expect('T');
        in.expect('C');
    }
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

}  // namespace

Result<WallTime> parse_date_time(std::string_view text) {
    Taker in(text);
    const int year = in.digits(4, 1970, 9999);
    in.expect('-');
    const int month = in.digits(2, 1, 12);
    in.expect('-');
    const int day = in.digits(2, 1, 31);
    if (!in.take(' ')) in.expect('T');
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
                                "'2026-12-17 12:30:00 +01:00'",
                                text));
    }
    const milliseconds time = std::chrono::sys_days{date}.time_since_epoch() +
                              std::chrono::hours{hour} + std::chrono::minutes{minute - zone} +
                              std::chrono::seconds{second} + milliseconds{fraction};
    return WallTime{time.count()};
}

std::optional<int64_t> parse_span_ms(std::string_view text) {
    constexpr std::pair<std::string_view, int64_t> kUnits[] = {
        {"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
    for (const auto& [unit, length] : kUnits) {
        if (!text.ends_with(unit)) continue;
        const auto count = whole_number<uint32_t>(text.substr(0, text.size() - unit.size()));
        if (count) return *count * length;
    }
    const auto span = parse_duration(text);
    if (span && span->count() >= 0) return span->count();
    return std::nullopt;
}

Result<int64_t> parse_time_bound(std::string_view option, std::string_view text, WallTime now) {
    if (text == "now") return now.value();
    if (const auto number = whole_number<int64_t>(text); number && *number >= 0) {
        if (text.size() != 10 && (text.size() != 8 || !text.starts_with("20"))) return *number;
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{} {}: as milliseconds this is a time in 1970; append 000 to "
                                "seconds, or write a date as 2026-01-31",
                                option, text));
    }
    if (const auto span = parse_span_ms(text)) return std::max<int64_t>(now.value() - *span, 0);
    const auto time = parse_date_time(std::string(text) + (text.contains(':') ? "" : "T00:00"));
    if (time) return std::max<int64_t>(time->value(), 0);
    return fail(ErrorCode::invalid_argument,
                fmt::format("{} {}: must be a time (2026-01-31T12:00:00), milliseconds since 1970, "
                            "a span before now (30s, 15m, 2h, 7d) or now",
                            option, text));
}

}  // namespace ottla::app
