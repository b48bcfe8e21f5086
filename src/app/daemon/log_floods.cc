// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/log_floods.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::app {

namespace {

constexpr size_t kWords = 8;

/// Without texts in quotes.
std::string unquoted(std::string_view line) {
    std::string rest;
    bool inside = false;
    for (size_t i = 0; i < line.size(); ++i) {
        if (inside && line[i] == '\\') {
            ++i;
        } else if (line[i] == '"') {
            inside = !inside;
        } else if (!inside) {
            rest += line[i];
        }
    }
    return rest;
}

std::string shape(LogLevel level, std::string_view line) {
    const std::string text = unquoted(line);
    std::string words(1, static_cast<char>('0' + static_cast<int>(level)));
    std::string_view rest = text;
    for (size_t taken = 0; taken < kWords && !rest.empty();) {
        const std::string_view word = rest.substr(0, rest.find(' '));
        rest.remove_prefix(std::min(word.size() + 1, rest.size()));
        if (word.find_first_of("0123456789/") != std::string_view::npos) continue;
        words.append(" ").append(word);
        ++taken;
    }
    return words;
}

uint64_t most_in_window(LogLevel level) {
    const bool trouble = level == LogLevel::warning || level == LogLevel::error;
    return trouble ? LogFloods::kMostTrouble : LogFloods::kMostInfo;
}

}  // namespace

LogFloods::Shape& LogFloods::shape_of(Instant now, LogLevel level, std::string_view line) {
    std::string name = shape(level, line);
    const auto known = shapes_.find(name);
    if (known != shapes_.end()) return known->second;
    if (shapes_.size() >= kMostShapes) {
        std::erase_if(shapes_, [now](const auto& one) {
            return !one.second.is_flood && now - one.second.since >= kWindow;
        });
    }
    // All that is left over shares one count for each level.
    if (shapes_.size() >= kMostShapes) name.resize(1);
    return shapes_.try_emplace(std::move(name), Shape{.since = now, .level = level}).first->second;
}

std::optional<std::string> LogFloods::admit(Instant now, LogLevel level, std::string_view line) {
    // Each of these records a change that the controller has committed, which bounds their rate.
    if (line.starts_with("created topic ")) return std::string(line);
    Shape& of = shape_of(now, level, line);
    if (!of.is_flood && now - of.since >= kWindow) {
        of.since = now;
        of.lines = 0;
    }
    ++of.lines;
    if (of.is_flood) {
        ++of.held;
        of.newest = line;
        return std::nullopt;
    }
    if (of.lines < most_in_window(level)) return std::string(line);
    of.is_flood = true;
    of.summed_up = now;
    ++floods_;
    return fmt::format("{} [further similar lines are suppressed and counted]", line);
}

std::vector<LogFloods::Line> LogFloods::due(Instant now) {
    std::vector<Line> sums;
    for (auto& [name, of] : shapes_) {
        if (!of.is_flood || now - of.since < kWindow) continue;
        const bool is_over = of.lines < most_in_window(of.level);
        of.since = now;
        of.lines = 0;
        if (!is_over && now - of.summed_up < kBetweenSums) continue;
        if (of.held != 0) {
            const std::string_view over = is_over ? "; suppression has ended" : "";
            sums.push_back({of.level, fmt::format("{} [latest of {} similar lines{}]", of.newest,
                                                  of.held, over)});
        }
        of.held = 0;
        of.summed_up = now;
        if (!is_over) continue;
        of.is_flood = false;
        --floods_;
    }
    return sums;
}

std::vector<LogFloods::Line> LogFloods::end() {
    std::vector<Line> sums;
    for (const auto& [name, of] : shapes_) {
        if (of.held == 0) continue;
        sums.push_back(
            {of.level, fmt::format("{} [latest of {} similar lines]", of.newest, of.held)});
    }
    shapes_.clear();
    floods_ = 0;
    return sums;
}

}  // namespace ottla::app
