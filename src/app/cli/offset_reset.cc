// SPDX-License-Identifier: Apache-2.0
#include "app/cli/offset_reset.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "app/cli/date_time.h"
#include "ottla/settings.h"

namespace ottla::app {

namespace {

using ResetKind = ResetTo::Kind;

/// The sum, or the nearest offset there is.
Offset shifted(Offset from, int64_t by) {
    int64_t sum = 0;
    if (__builtin_add_overflow(from.value(), by, &sum)) {
        return Offset{by > 0 ? INT64_MAX : 0};
    }
    return Offset{sum};
}

NewOffset in_range(Offset wanted, const KnownOffsets& known) {
    const Offset offset = std::clamp(wanted, known.start, known.end);
    if (offset == wanted) return {.offset = offset, .note = ""};
    const std::string_view side =
        wanted < known.start ? "before the log start offset" : "beyond the log end offset";
    return {.offset = offset,
            .note = fmt::format("offset {} is {}; using {}", wanted.value(), side, offset.value())};
}

}  // namespace

Result<ResetTo> take_reset_to(Arguments& arguments) {
    std::vector<ResetTo> chosen;
    if (arguments.flag("--to-earliest")) chosen.push_back({ResetKind::earliest});
    if (arguments.flag("--to-latest")) chosen.push_back({ResetKind::latest});
    if (arguments.flag("--to-current")) chosen.push_back({ResetKind::current});
    TRY(const auto offset, arguments.number("--to-offset", 0, INT64_MAX));
    if (offset) chosen.push_back({ResetKind::offset, *offset});
    TRY(const auto shift, arguments.number("--shift-by", INT64_MIN, INT64_MAX));
    if (shift) chosen.push_back({ResetKind::shift, *shift});
    TRY(const auto date, arguments.option("--to-datetime"));
    if (date) {
        TRY(const WallTime time, parse_date_time(*date));
        chosen.push_back({ResetKind::time, time.value()});
    }
    TRY(const auto span, arguments.option("--by-duration"));
    if (span) {
        TRY(const auto back, parse_duration(*span));
        chosen.push_back({ResetKind::back, back.count()});
    }
    if (chosen.size() == 1) return chosen.front();
    return fail(ErrorCode::invalid_argument,
                "specify exactly one of --to-earliest, --to-latest, --to-current, --to-offset N, "
                "--shift-by N, --to-datetime TIME or --by-duration SPAN");
}

Result<TopicChoice> parse_topic_choice(std::string_view text) {
    const size_t colon = text.find(':');
    TopicChoice choice{.topic = std::string(text.substr(0, colon)), .partitions = {}};
    const auto wrong = fail(ErrorCode::invalid_argument,
                            fmt::format("--topic {}: must be a topic, or topic:0,1,2", text));
    if (choice.topic.empty()) return wrong;
    if (colon == std::string_view::npos) return choice;
    for (const std::string& item : split_list(text.substr(colon + 1))) {
        int32_t index = 0;
        const char* end = item.data() + item.size();
        const auto [stop, error] = std::from_chars(item.data(), end, index);
        if (error != std::errc{} || stop != end || index < 0) return wrong;
        choice.partitions.emplace_back(index);
    }
    if (choice.partitions.empty()) return wrong;
    return choice;
}

Result<std::vector<TopicChoice>> take_topic_choices(Arguments& arguments) {
    TRY(const auto texts, arguments.options("--topic"));
    std::vector<TopicChoice> topics;
    for (const std::string& text : texts) {
        TRY(auto choice, parse_topic_choice(text));
        topics.push_back(std::move(choice));
    }
    return topics;
}

Result<bool> take_execute(Arguments& arguments) {
    const bool execute = arguments.flag("--execute");
    if (arguments.flag("--dry-run") && execute) {
        return fail(ErrorCode::invalid_argument, "--dry-run and --execute cannot be used together");
    }
    return execute;
}

Result<ResetWish> take_reset_wish(Arguments& arguments) {
    ResetWish wish;
    TRY(wish.topics, take_topic_choices(arguments));
    if (arguments.flag("--all-topics") != wish.topics.empty()) {
        return fail(ErrorCode::invalid_argument,
                    "specify the partitions: --all-topics, or one or more --topic TOPIC[:0,1,2]");
    }
    TRY(wish.to, take_reset_to(arguments));
    TRY(wish.execute, take_execute(arguments));
    return wish;
}

Result<NewOffset> new_offset(const ResetTo& to, const KnownOffsets& known) {
    switch (to.kind) {
        case ResetKind::earliest: return NewOffset{known.start, ""};
        case ResetKind::latest: return NewOffset{known.end, ""};
        case ResetKind::current:
            if (known.committed) return NewOffset{*known.committed, ""};
            return NewOffset{known.end, "no committed offset; using the log end offset"};
        case ResetKind::offset: return in_range(Offset{to.value}, known);
        case ResetKind::shift:
            if (known.committed) return in_range(shifted(*known.committed, to.value), known);
            return fail(ErrorCode::invalid_argument, "there is no committed offset to shift");
        case ResetKind::time:
        case ResetKind::back: {
            const Offset found = known.at_time.value_or(kNoOffset);
            if (found != kNoOffset) return NewOffset{found, ""};
            return NewOffset{known.end,
                             "no record at or after that time; using the log end offset"};
        }
    }
    return fail(ErrorCode::invalid_argument, "unknown offset reset strategy");
}

}  // namespace ottla::app
