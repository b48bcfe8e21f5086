// SPDX-License-Identifier: Apache-2.0
// kafka-producer-perf-test. Records are batched by batch.size and linger.ms, and queue up to
// buffer.memory, as in the Java producer; latency runs from a record's creation to its acknowledgement.
// A client::Producer has one batch of a partition in flight, so several of them take turns to fill
// max.in.flight.requests.per.connection. Batches can therefore overtake each other, unless that is 1.
#include <fmt/format.h>

#include <deque>
#include <random>

#include "app/cli/record_text.h"
#include "app/cli/topics.h"
#include "app/common/text_file.h"
#include "app/kafka_tools/client_properties.h"
#include "app/kafka_tools/kafka_tools.h"

namespace ottla::app {
namespace producer_perf {
namespace {

using std::chrono::milliseconds;

class Stats {
public:
    explicit Stats(Instant start = {}) : start_(start) {}

    void add(Duration latency, size_t bytes) {
        ++by_latency_ms_[latency / milliseconds(1)];
        latency_sum_ms_ += latency / milliseconds(1);
        bytes_ += bytes;
        ++count_;
    }
    [[nodiscard]] Instant start() const { return start_; }

    [[nodiscard]] std::string window_line(Instant now) const {
        return fmt::format(
            "{} records sent, {:.1f} records/sec ({:.2f} MB/sec), {:.1f} ms avg latency, {}.0 ms "
            "max latency.\n",
            count_, per_second(count_, now), per_second(bytes_, now) / 1048576, mean(),
            percentile(1));
    }

    [[nodiscard]] std::string total_line(Instant now, std::string_view kind) const {
        return fmt::format(
            "{} {}records sent, {:f} records/sec ({:.2f} MB/sec), {:.2f} ms avg latency, {}.00 ms "
            "max latency, {} ms 50th, {} ms 95th, {} ms 99th, {} ms 99.9th.\n",
            count_, kind, per_second(count_, now), per_second(bytes_, now) / 1048576, mean(),
            percentile(1), percentile(0.5), percentile(0.95), percentile(0.99), percentile(0.999));
    }

private:
    [[nodiscard]] double per_second(size_t amount, Instant now) const {
        return static_cast<double>(amount) /
               std::max(std::chrono::duration<double>(now - start_).count(), 1e-6);
    }
    [[nodiscard]] double mean() const {
        return static_cast<double>(latency_sum_ms_) /
               static_cast<double>(std::max<size_t>(count_, 1));
    }
    [[nodiscard]] int64_t percentile(double fraction) const {
        const auto rank = static_cast<size_t>(fraction * static_cast<double>(count_));
        size_t seen = 0;
        for (const auto& [latency, count] : by_latency_ms_) {
            seen += count;
            if (seen > rank || seen == count_) return latency;
        }
        return 0;
    }

    Instant start_;
    std::map<int64_t, size_t> by_latency_ms_;
    int64_t latency_sum_ms_ = 0;
    size_t bytes_ = 0;
    size_t count_ = 0;
};

/// Values are random capital letters, lines of a file, or the numbers of the records.
class Workload {
public:
    explicit Workload(uint64_t seed) : state_(seed) {}

    Status take_payload(Arguments& arguments) {
        TRY(const auto size, arguments.number("--record-size", 0, 100'000'000));
        TRY(const auto file, arguments.option("--payload-file"));
        TRY(const std::string escaped, arguments.option_or("--payload-delimiter", "\n"));
        const int sources =
            (size ? 1 : 0) + (file ? 1 : 0) + (arguments.flag("--payload-monotonic") ? 1 : 0);
        if (sources != 1)
            return usage_error(
                "exactly one of --record-size, --payload-file and --payload-monotonic is required");
        if (size) {
            record_size_ = static_cast<size_t>(*size);
            // Large enough that the slices in one batch rarely overlap, which would help compression.
            letters_.resize(record_size_ + size_t{4} * 1024 * 1024);
            for (char& letter : letters_) letter = static_cast<char>('A' + draw() % 26);
        }
        if (!file) return {};
        constexpr size_t kMaxMebibytes = 256;
        constexpr size_t kMaxPayloads = 4'000'000;
        TRY(file_, read_file_up_to(*file, kMaxMebibytes));
        const std::string_view text = file_;
        const std::string delimiter = unescape(escaped);
        if (text.empty() || delimiter.empty())
            return usage_error("the payload file and its delimiter must not be empty");
        for (size_t at = 0; at < text.size(); at += payloads_.back().size() + delimiter.size()) {
            if (payloads_.size() == kMaxPayloads)
                return usage_error(
                    fmt::format("{}: the limit is {} payloads", *file, kMaxPayloads));
            payloads_.push_back(text.substr(at, text.find(delimiter, at) - at));
        }
        return {};
    }

    Status take_keys(Arguments& arguments) {
        TRY(const std::string distribution, arguments.option_or("--key-distribution", "none"));
        TRY(const auto range, arguments.number("--record-key-range", 1, INT32_MAX));
        has_random_keys_ = distribution == "random";
        if (distribution != (range ? "range" : "none") && !(range && has_random_keys_)) {
            return usage_error(
                "--key-distribution must be none, or else range or random with --record-key-range");
        }
        key_range_ = static_cast<uint64_t>(range.value_or(0));
        return {};
    }

    client::RecordToSend record(int64_t number) {
        client::RecordToSend record;
        if (key_range_ > 0)
            record.key = std::to_string(
                (has_random_keys_ ? draw() : static_cast<uint64_t>(number)) % key_range_);
        if (!letters_.empty()) {
            record.value = letters_.substr(draw() % (letters_.size() - record_size_), record_size_);
        } else {
            record.value = payloads_.empty() ? std::to_string(number)
                                             : std::string(payloads_[draw() % payloads_.size()]);
        }
        return record;
    }

private:
    /// A linear congruential generator, so that --random-seed gives the same records everywhere.
    uint64_t draw() {
        state_ = state_ * 6364136223846793005U + 1442695040888963407U;
        return state_ >> 32U;
    }

    uint64_t state_;
    size_t record_size_ = 0;
    std::string letters_;
    std::string file_;
    std::vector<std::string_view> payloads_;  ///< in `file_`
    uint64_t key_range_ = 0;
    bool has_random_keys_ = false;
};

struct Plan {
    std::string topic;
    int64_t records = 0;
    int64_t warmup_records = 0;
    double throughput = -1;
    Duration reporting_interval{};
    Duration transaction_duration{};
    Duration linger{};
    int64_t batch_bytes = 0;
    int64_t buffer_bytes = 0;
    int64_t in_flight = 0;
    ProducerSettings producer;
};

class Run {
public:
    Run(Session session, const Plan& plan, client::Topic topic)
        : session_(session),
          runtime_(session.client.runtime()),
          plan_(plan),
          topic_(std::move(topic)),
          partitioner_(topic_, plan.producer.partitioning, runtime_.random()),
          buffer_(runtime_, plan.buffer_bytes),
          finished_one_(runtime_) {
        for (int64_t i = 0; i < plan.in_flight; ++i)
            producers_.emplace_back(session.client, plan.producer.options);
    }

    Task<Status> run(Workload& workload) {
        total_ = window_ = Stats(runtime_.now());
        Instant transaction_start = runtime_.now();
        for (int64_t number = 0; number < plan_.records && status_; ++number) {
            if (plan_.throughput > 0) {
                const std::chrono::duration<double> due(static_cast<double>(number) /
                                                        plan_.throughput);
                co_await pause_until(total_.start() + std::chrono::duration_cast<Duration>(due));
            }
            if (number == plan_.warmup_records) steady_ = Stats(runtime_.now());
            if (number == plan_.warmup_records && number > 0) print("In steady state.\n");
            const auto full = add(workload.record(number), number);
            if (full) co_await flush(*full);
            if (plan_.producer.options.transactional_id &&
                runtime_.now() - transaction_start >= plan_.transaction_duration) {
                co_await finish();
                transaction_start = runtime_.now();
            }
        }
        co_await finish();
        if (!status_) co_return status_;
        print(total_.total_line(runtime_.now(), ""));
        if (plan_.warmup_records > 0) print(steady_.total_line(runtime_.now(), "steady state "));
        co_return Status();
    }

private:
    struct Sample {
        Instant created;
        size_t bytes;
        bool is_steady;
    };
    struct Batch {
        std::vector<client::RecordToSend> records;
        std::vector<Sample> samples;
        int64_t bytes = 0;
    };

    /// Returns the partition if its batch has no space for another record of that size.
    std::optional<int32_t> add(client::RecordToSend record, int64_t number) {
        constexpr int64_t kFramingBytes = 10;
        constexpr int64_t kBatchOverhead = 61;
        const int32_t partition = partitioner_.choose(record.key);
        Batch& batch = open_[partition];
        const int64_t size =
            std::ssize(*record.value) + (record.key ? std::ssize(*record.key) : 0) + kFramingBytes;
        record.timestamp = runtime_.wall_time();
        batch.samples.push_back(
            {runtime_.now(), record.value->size(), number >= plan_.warmup_records});
        batch.records.push_back(std::move(record));
        batch.bytes += size;
        return batch.bytes + size + kBatchOverhead > plan_.batch_bytes ? std::optional(partition)
                                                                       : std::nullopt;
    }

    /// Meanwhile it sends the batches that have lingered long enough.
    Task<> pause_until(Instant due) {
        while (runtime_.now() < due) {
            int32_t oldest = -1;
            Instant wake = due;
            for (const auto& [partition, batch] : open_) {
                if (batch.samples.front().created + plan_.linger >= wake) continue;
                wake = batch.samples.front().created + plan_.linger;
                oldest = partition;
            }
            (void)co_await runtime_.sleep_until(wake);
            if (oldest >= 0) co_await flush(oldest);
        }
    }

    Task<> flush(int32_t partition) {
        Batch batch = std::move(open_.extract(partition).mapped());
        partitioner_.end_batch();
        const int64_t reserved = std::min(batch.bytes, buffer_.capacity());
        (void)co_await buffer_.take(reserved);
        ++sending_;
        const size_t producer = batches_sent_[partition]++ % producers_.size();
        runtime_.spawn(send(producers_[producer], partition, std::move(batch), reserved));
        co_await runtime_.yield();
        // Without acknowledgements, only a round trip shows that the brokers keep up.
        unconfirmed_bytes_ += plan_.producer.options.acks == 0 ? reserved : 0;
        if (unconfirmed_bytes_ >= buffer_.capacity()) co_await confirm();
    }

    Task<> confirm() {
        while (sending_ > 0) (void)co_await finished_one_.wait();
        if (status_ && std::exchange(unconfirmed_bytes_, 0) > 0)
            status_ = co_await flush_requests(session_, topic_);
    }

    Task<> send(client::Producer& producer, int32_t partition, Batch batch, int64_t reserved) {
        const auto appended = co_await producer.append(
            plan_.topic, partition, std::move(batch.records), session_.deadline());
        if (!appended && status_) status_ = std::unexpected(appended.error());
        const Instant now = runtime_.now();
        for (const Sample& sample : batch.samples) {
            total_.add(now - sample.created, sample.bytes);
            window_.add(now - sample.created, sample.bytes);
            if (sample.is_steady && plan_.warmup_records > 0)
                steady_.add(now - sample.created, sample.bytes);
        }
        if (status_ && now - window_.start() >= plan_.reporting_interval)
            print(std::exchange(window_, Stats(now)).window_line(now));
        buffer_.give_back(reserved);
        --sending_;
        finished_one_.notify_all();
    }

    /// Sends everything, waits for it, and commits the transaction if there is one.
    Task<> finish() {
        while (!open_.empty()) co_await flush(open_.begin()->first);
        co_await confirm();
        if (status_) status_ = co_await producers_.front().commit(session_.deadline());
    }

    Session session_;
    Runtime& runtime_;
    const Plan& plan_;
    client::Topic topic_;
    std::deque<client::Producer> producers_;
    std::map<int32_t, Batch> open_;
    std::map<int32_t, size_t> batches_sent_;
    client::Partitioner partitioner_;
    Budget buffer_;
    Event finished_one_;
    size_t sending_ = 0;
    int64_t unconfirmed_bytes_ = 0;
    Status status_;
    Stats total_;
    Stats window_;
    Stats steady_;
};

class ProducerPerf final : public Command {
public:
    explicit ProducerPerf(uint64_t seed) : workload(seed) {}
    Plan plan;
    Workload workload;

    Task<Status> run(Session session) override {
        CO_TRY(client::Topic topic, co_await plan.producer.wait_for_topic(session, plan.topic));
        session.timeout = plan.producer.delivery_timeout.value_or(session.timeout);
        if (plan.warmup_records > 0) {
            print(
                fmt::format("Warmup first {} records. Steady state results will print after the "
                            "complete test summary.\n",
                            plan.warmup_records));
        }
        Run test(session, plan, std::move(topic));
        co_return co_await test.run(workload);
    }
};

Status read_batching(const KeyValues& properties, Plan& plan) {
    TRY(plan.producer, producer_settings_of(properties));
    plan.linger = milliseconds(number_property(properties, "linger.ms", 5));
    plan.buffer_bytes =
        std::max<int64_t>(number_property(properties, "buffer.memory", 33'554'432), 1);
    plan.batch_bytes = std::min({number_property(properties, "batch.size", 16'384),
                                 number_property(properties, "max.request.size", INT32_MAX),
                                 int64_t{100'000'000}});
    plan.in_flight = std::clamp<int64_t>(
        number_property(properties, "max.in.flight.requests.per.connection", 5), 1, 100);
    return {};
}

Result<std::unique_ptr<Command>> read_test(Arguments& arguments, const KeyValues& properties) {
    TRY(const auto seed, arguments.number("--random-seed", INT64_MIN, INT64_MAX));
    auto test = std::make_unique<ProducerPerf>(static_cast<uint64_t>(seed.value_or(0)));
    Plan& plan = test->plan;
    TRY_STATUS(read_batching(properties, plan));
    TRY(plan.topic, required_option(arguments, "--topic"));
    TRY(plan.records, required_number(arguments, "--num-records", 1, INT64_MAX));
    TRY(const auto warmup, arguments.number("--warmup-records", 0, plan.records - 1));
    plan.warmup_records = warmup.value_or(0);
    TRY(const std::string throughput, required_option(arguments, "--throughput"));
    char* end = nullptr;
    plan.throughput = std::strtod(throughput.c_str(), &end);
    if (*end != 0 || !(plan.throughput >= 0.001 || plan.throughput < 0))
        return usage_error("--throughput must be a positive number, or -1 for no limit");
    TRY(const auto interval, arguments.number("--reporting-interval", 1, INT32_MAX));
    plan.reporting_interval = milliseconds(interval.value_or(5000));
    TRY(const auto duration, arguments.number("--transaction-duration-ms", 1, INT32_MAX));
    plan.transaction_duration = milliseconds(duration.value_or(3000));
    TRY(std::string id, arguments.option_or("--transactional-id",
                                            trimmed_property(properties, "transactional.id")));
    if (id.empty() && duration) id = fmt::format("performance-producer-{}", std::random_device()());
    if (!id.empty()) {
        if (plan.producer.options.acks != -1 || !plan.producer.options.is_idempotent)
            return usage_error("transactions require acks=all and idempotence");
        plan.producer.options.transactional_id = id;
        plan.in_flight = 1;
    }
    if (arguments.flag("--print-metrics"))
        notice("--print-metrics is ignored: those are metrics of the Java client");
    TRY_STATUS(test->workload.take_payload(arguments));
    TRY_STATUS(test->workload.take_keys(arguments));
    return test;
}

}  // namespace
}  // namespace producer_perf

int kafka_producer_perf_test(Arguments arguments) {
    arguments.alias("--producer.config", "--command-config");
    arguments.alias("--producer-props", "--command-property");
    return run_kafka_client(std::move(arguments), producer_perf::read_test, kPerfProducer);
}

}  // namespace ottla::app
