// SPDX-License-Identifier: Apache-2.0
// Exposition: one answer to Prometheus, in its text format 0.0.4. What several shards count under the same name
// and labels is added up; names and labels come in order, so that two answers can be compared. pure
#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>

#include "ottla/metrics.h"
#include "ottla/types.h"

namespace ottla::admin {

/// `name="value"`, the value escaped; bytes that are not UTF-8 become '?'.
std::string label(std::string_view name, std::string_view value);
double seconds(Duration span);

class Exposition {
public:
    /// Everything that a shard has registered. Histograms and counters with labels, of which there may be hundreds,
    /// only once something was counted.
    void add(const Metrics& shard);
    /// `name` and `help` are literals.
    void counter(std::string_view name,
                 std::string_view help,
                 double value,
                 std::string labels = {});
    void gauge(std::string_view name, std::string_view help, double value, std::string labels = {});

    [[nodiscard]] std::string text() const;

private:
    struct Times {
        std::array<uint64_t, Histogram::kBounds.size() + 1> buckets{};
        Duration sum{};
    };
    struct Family {
        std::string_view help;
        std::string_view type;
        std::map<std::string, double> values;
        std::map<std::string, Times> times;
    };
    Family& family(std::string_view name, std::string_view help, std::string_view type);
    static void print(std::string_view name,
                      const std::string& labels,
                      const Times& times,
                      std::string& out);

    std::map<std::string_view, Family> families_;
};

}  // namespace ottla::admin
