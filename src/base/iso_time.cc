// SPDX-License-Identifier: Apache-2.0
#include "base/iso_time.h"

#include <charconv>

#include <fmt/format.h>

#include <chrono>

namespace ottla {

namespace {

/// Takes what it expects from the front of a text; nothing more once something was missing.
class TimeReader {
public:
    explicit TimeReader(std::string_view text) : rest_(text) {}

    bool at(char c) const { return ok_ && rest_.starts_with(c); }
    bool take(char c) {
        if (!at(c)) return false;
        rest_.remove_prefix(1);
        return true;
    }
    void expect(char c) { ok_ = take(c); }
    /// Exactly so many digits, with a value from `min` to `max`.
    int digits(size_t count, int min, int max) {
        int value = 0;
        const std::string_view own = rest_.substr(0, count);
        const auto [stop, error] = std::from_chars(own.data(), own.data() + own.size(), value);
        ok_ = ok_ && own.size() == count && error == std::errc{} && own.front() != '-' &&
              stop == own.data() + own.size() && value >= min && value <= max;
        if (ok_) rest_.remove_prefix(count);
        return ok_ ? value : min;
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
int take_zone(TimeReader& in) {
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
    TimeReader in(text);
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
    const std::chrono::milliseconds time =
        std::chrono::sys_days{date}.time_since_epoch() + std::chrono::hours{hour} +
        std::chrono::minutes{minute - zone} + std::chrono::seconds{second} +
        std::chrono::milliseconds{fraction};
    return WallTime{time.count()};
}

std::string format_date_time(WallTime time) {
    constexpr int64_t kYear10000 = 253'402'300'800'000;
    if (time.value() < 0 || time.value() >= kYear10000) return std::to_string(time.value());
    const std::chrono::sys_time<std::chrono::milliseconds> at{
        std::chrono::milliseconds(time.value())};
    const auto day = std::chrono::floor<std::chrono::days>(at);
    const std::chrono::year_month_day date{day};
    const std::chrono::hh_mm_ss rest{at - day};
    return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                       static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                       rest.hours().count(), rest.minutes().count(), rest.seconds().count(),
                       rest.subseconds().count());
}

}  // namespace ottla
