// SPDX-License-Identifier: Apache-2.0
#include "features/observability/exposition.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/printable.h"

namespace ottla::admin {

std::string label(std::string_view name, std::string_view value) {
    std::string text;
    text.reserve(name.size() + value.size() + 3);
    text.append(name).append("=\"");
    size_t plain = 0;
    for (const char c : value) {
        if (c < ' ' || c > '~' || c == '"' || c == '\\') break;
        ++plain;
    }
    text.append(value.substr(0, plain));
    value.remove_prefix(plain);
    while (!value.empty()) {
        const size_t length = utf8_length(value);
        const std::string_view character = value.substr(0, std::max<size_t>(length, 1));
        if (length == 0) {
            text += '?';
        } else if (character == "\n") {
            text += "\\n";
        } else if (character == "\\" || character == "\"") {
            text += '\\';
            text += character;
        } else {
            text += character;
        }
        value.remove_prefix(character.size());
    }
    text += '"';
    return text;
}

double seconds(Duration span) { return std::chrono::duration<double>(span).count(); }

Exposition::Family& Exposition::family(std::string_view name,
                                       std::string_view help,
                                       std::string_view type) {
    Family& family = families_[name];
    family.help = help;
    family.type = type;
    return family;
}

void Exposition::counter(std::string_view name,
                         std::string_view help,
                         double value,
                         std::string labels) {
    family(name, help, "counter").values[std::move(labels)] += value;
}

void Exposition::gauge(std::string_view name,
                       std::string_view help,
                       double value,
                       std::string labels) {
    family(name, help, "gauge").values[std::move(labels)] += value;
}

void Exposition::add(const Metrics& shard) {
    for (const auto& one : shard.counters()) {
        // An alert on a limit needs the zero, to see the first occurrence as an increase.
        const bool is_watched = one.labels.empty() || one.labels.starts_with("limit=");
        if (!is_watched && one.value.value() == 0) continue;
        counter(one.name, one.help, static_cast<double>(one.value.value()), one.labels);
    }
    for (const auto& one : shard.gauges()) {
        gauge(one.name, one.help, static_cast<double>(one.value.value()), one.labels);
    }
    for (const auto& one : shard.histograms()) {
        Times now{.sum = one.value.sum()};
        for (size_t i = 0; i < now.buckets.size(); ++i) now.buckets[i] = one.value.count(i);
        if (std::ranges::all_of(now.buckets, [](uint64_t count) { return count == 0; })) continue;
        Times& times = family(one.name, one.help, "histogram").times[one.labels];
        for (size_t i = 0; i < now.buckets.size(); ++i) times.buckets[i] += now.buckets[i];
        times.sum += now.sum;
    }
}

void Exposition::print(std::string_view name,
                       const std::string& labels,
                       const Times& times,
                       std::string& out) {
    const std::string before = labels.empty() ? "" : labels + ",";
    const std::string braces = labels.empty() ? "" : fmt::format("{{{}}}", labels);
    uint64_t count = 0;
    for (size_t i = 0; i < times.buckets.size(); ++i) {
        count += times.buckets[i];
        const bool is_last = i == Histogram::kBounds.size();
        const std::string bound =
            is_last ? "+Inf"
                    : fmt::format("{}", static_cast<double>(Histogram::kBounds[i]) / 1'000'000);
        out += fmt::format("{}_bucket{{{}le=\"{}\"}} {}\n", name, before, bound, count);
    }
    out += fmt::format("{}_sum{} {}\n{}_count{} {}\n", name, braces, seconds(times.sum), name,
                       braces, count);
}

std::string Exposition::text() const {
    std::string out;
    for (const auto& [name, family] : families_) {
        out += fmt::format("# HELP {} {}\n# TYPE {} {}\n", name, family.help, name, family.type);
        for (const auto& [labels, value] : family.values) {
            const std::string text = std::isnan(value) ? "NaN" : fmt::format("{}", value);
            out += labels.empty() ? fmt::format("{} {}\n", name, text)
                                  : fmt::format("{}{{{}}} {}\n", name, labels, text);
        }
        for (const auto& [labels, times] : family.times) print(name, labels, times, out);
    }
    return out;
}

}  // namespace ottla::admin
