// SPDX-License-Identifier: Apache-2.0
// Counters, gauges and histograms. A `Metrics` belongs to one shard, which alone writes it; any thread may
// read, so values are relaxed atomics (one of the named exceptions to "no atomics outside io/"). Values live
// as long as their Metrics; registration happens at start, never per request.
//
// Names follow Prometheus: `ottla_<what>_<unit>`, counters end in `_total`. The same name with the same labels
// is registered once per shard; features/observability/exposition.h adds the shards up.
// pure
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

namespace ottla {

class Counter {
public:
    void add(uint64_t amount = 1) {
        value_.store(value_.load(std::memory_order_relaxed) + amount, std::memory_order_relaxed);
    }
    [[nodiscard]] uint64_t value() const { return value_.load(std::memory_order_relaxed); }

private:
    std::atomic<uint64_t> value_{0};
};

class Gauge {
public:
    void set(int64_t value) { value_.store(value, std::memory_order_relaxed); }
    void add(int64_t amount) { set(value() + amount); }
    [[nodiscard]] int64_t value() const { return value_.load(std::memory_order_relaxed); }

private:
    std::atomic<int64_t> value_{0};
};

/// How long things took.
class Histogram {
public:
    /// Upper bounds of the buckets, in microseconds; what took longer is in one more.
    static constexpr std::array<int64_t, 16> kBounds = {
        100,     250,     500,     1'000,     2'500,     5'000,     10'000,    25'000,
        50'000,  100'000, 250'000, 500'000,   1'000'000, 2'500'000, 5'000'000, 10'000'000};

    void observe(std::chrono::nanoseconds took);
    /// Of one bucket alone, 0 to kBounds.size().
    [[nodiscard]] uint64_t count(size_t bucket) const { return buckets_[bucket].value(); }
    [[nodiscard]] std::chrono::nanoseconds sum() const {
        return std::chrono::nanoseconds(static_cast<int64_t>(sum_.value()));
    }

private:
    std::array<Counter, kBounds.size() + 1> buckets_;
    Counter sum_;  // nanoseconds
};

class Metrics {
public:
    template <class Value>
    struct Named {
        std::string_view name;
        std::string_view help;
        std::string labels;
        Value value;
    };

    /// `name` and `help` are literals; `labels` as Prometheus writes them, without braces: `api="Produce"`.
    Counter& counter(std::string_view name, std::string_view help, std::string labels = {});
    Gauge& gauge(std::string_view name, std::string_view help, std::string labels = {});
    Histogram& histogram(std::string_view name, std::string_view help, std::string labels = {});

    [[nodiscard]] const std::deque<Named<Counter>>& counters() const { return counters_; }
    [[nodiscard]] const std::deque<Named<Gauge>>& gauges() const { return gauges_; }
    [[nodiscard]] const std::deque<Named<Histogram>>& histograms() const { return histograms_; }

private:
    // Stable addresses.
    std::deque<Named<Counter>> counters_;
    std::deque<Named<Gauge>> gauges_;
    std::deque<Named<Histogram>> histograms_;
};

}  // namespace ottla
