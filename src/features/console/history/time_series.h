// SPDX-License-Identifier: Apache-2.0
// TimeSeries: one value over the last hour in steps of 10 s, and over the last day in steps of 2 min. It takes 4.3 KB.
// Steps are aligned with the wall clock, so the series of several brokers can be drawn together.
//
// TopSeries keeps series for a bounded number of names, those with the highest recent values.
// pure
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "ottla/types.h"

namespace ottla::protocol {
class Reader;
class Writer;
}  // namespace ottla::protocol

namespace ottla::console::history {

/// The value of a step without a sample.
inline constexpr float kNoValue = std::numeric_limits<float>::quiet_NaN();
inline constexpr int64_t kFineStepMs = 10'000;
inline constexpr int64_t kCoarseStepMs = 120'000;
inline constexpr int64_t kHourMs = 3'600'000;
inline constexpr int64_t kDayMs = 24 * kHourMs;

/// What a step shows of its samples.
enum class Summary : uint8_t { mean, peak };

class TimeSeries {
public:
    void add(WallTime time, float value, Summary summary) {
        fine_.add(time.value() / kFineStepMs, value, summary);
        coarse_.add(time.value() / kCoarseStepMs, value, summary);
    }
    [[nodiscard]] float at(WallTime time, int64_t step_ms) const {
        return step_ms == kFineStepMs ? fine_.at(time.value() / kFineStepMs)
                                      : coarse_.at(time.value() / kCoarseStepMs);
    }

    /// In the format of history_file.h. Bytes that no series can have make `in` fail.
    void write(protocol::Writer& out) const;
    void read(protocol::Reader& in);

private:
    template <int64_t Size>
    class Ring {
    public:
        Ring() { values_.fill(kNoValue); }

        void add(int64_t step, float value, Summary summary) {
            if (std::isnan(value)) return;
            // The clock may also have been set back.
            const int64_t earlier = std::min(step, last_);
            for (int64_t i = 1; i <= std::min(std::max(step, last_) - earlier, Size); ++i)
                values_[index(earlier + i)] = kNoValue;
            samples_ = std::exchange(last_, step) == step ? samples_ + 1 : 1;
            float& kept = values_[index(step)];
            if (samples_ == 1) kept = value;
            kept = summary == Summary::peak
                       ? std::max(kept, value)
                       : kept + ((value - kept) / static_cast<float>(samples_));
        }
        [[nodiscard]] float at(int64_t step) const {
            return step > last_ || step <= last_ - Size ? kNoValue : values_[index(step)];
        }
        void write(protocol::Writer& out) const;
        void read(protocol::Reader& in);

    private:
        static size_t index(int64_t step) { return static_cast<size_t>(step) % size_t{Size}; }

        std::array<float, size_t{Size}> values_{};
        int64_t last_ = 0;
        int32_t samples_ = 0;
    };

    Ring<kHourMs / kFineStepMs> fine_;
    Ring<kDayMs / kCoarseStepMs> coarse_;
};

class TopSeries {
public:
    /// By name, a value for each of its series.
    using Sample = std::map<std::string, std::vector<float>>;
    struct Entry {
        std::vector<TimeSeries> series;
        float peak = 0;
        WallTime seen_at;
    };
    using Entries = std::map<std::string, Entry>;

    /// `absent`: the value of a name that a sample lacks.
    TopSeries(size_t max_names, Summary summary, float absent)
        : max_names_(max_names), summary_(summary), absent_(absent) {}

    /// When it is full, a name replaces the lowest one if it has twice that one's peak. Peaks halve every two hours.
    void add(WallTime time, const Sample& sample);
    /// Null if it has none.
    [[nodiscard]] const std::vector<TimeSeries>* find(const std::string& name) const;
    /// The highest peak first.
    [[nodiscard]] std::vector<std::string> names() const;
    [[nodiscard]] const Entries& entries() const { return entries_; }
    /// They are at most `max_names`, and have as many series as a sample has values.
    void restore(Entries entries) { entries_ = std::move(entries); }

private:
    void admit(const Sample& sample);

    const size_t max_names_;
    const Summary summary_;
    const float absent_;
    Entries entries_;
};

}  // namespace ottla::console::history
