// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/workload_chain.h"

#include <fmt/format.h>

#include <map>
#include <set>
#include <sstream>

#include "protocol/add_offsets_to_txn.h"
#include "protocol/add_partitions_to_txn.h"
#include "protocol/create_topics.h"
#include "protocol/end_txn.h"
#include "protocol/fetch.h"
#include "protocol/init_producer_id.h"
#include "protocol/offset_fetch.h"
#include "protocol/produce.h"
#include "protocol/txn_offset_commit.h"
#include "records/control.h"
#include "records/records.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {

namespace {

constexpr const char* kTopic = "chain-topic";
constexpr const char* kGroup = "chain-group";
constexpr int32_t kPartitions = 3;

/// Codes after which a producer begins anew, as clients do.
bool begins_anew(ErrorCode code) {
    switch (code) {
        case ErrorCode::invalid_producer_epoch:
        case ErrorCode::producer_fenced:
        case ErrorCode::invalid_txn_state:
        case ErrorCode::transaction_abortable:
        case ErrorCode::out_of_order_sequence_number:
        case ErrorCode::unstable_offset_commit: return true;
        default: return client::is_retriable(code);
    }
}

class ChainClient : public WorkloadClient {
protected:
    ChainClient(ClusterWorld& world, Process& process, ChainHistory& history)
        : WorkloadClient(world, process), history_(history) {}

    /// Of the coordinator of the group that all chains commit to.
    template <class Request>
    Task<Result<typename Request::Response>> ask_group(Request request, int16_t at_most = 32767) {
        return ask_coordinator(client::Coordinated::group, kGroup, std::move(request), soon(),
                               at_most);
    }
    void tell(const std::string& wrong) {
        if (!wrong.empty()) world_.history.fail("chains: " + wrong);
    }

    ChainHistory& history_;
};

class ChainProgram final : public ChainClient {
public:
    ChainProgram(ClusterWorld& world, Process& process, ChainHistory& history, uint32_t number)
        : ChainClient(world, process, history), number_(number) {
        runtime_.spawn(run());
    }

private:
    Task<> run() {
        while (goes_on() && done_ < world_.options.transactions) {
            const Status lived = co_await live();
            if (lived) continue;
            const ErrorCode code = lived.error().code;
            if (!begins_anew(code)) {
                world_.history.fail(
                    fmt::format("a chain got {} {}", name_of(code), lived.error().detail));
            }
            client_.forget(kTopic);
            co_await back_off();
        }
        --world_.clients_running;
    }

    /// A producer, until it fails or has had enough.
    Task<Status> live() {
        CO_TRY_STATUS(co_await prepare());
        is_version_two_ = random_.below(2) == 0;
        CO_TRY_STATUS(co_await init());
        CO_TRY(int64_t position, co_await position_of_group());
        tell(history_.resumed(number_, position));
        while (goes_on() && done_ < world_.options.transactions) {
            const bool forgets = random_.below(12) == 0;
            CO_TRY(position, co_await transact(position, forgets));
            if (forgets) co_return Status();
        }
        co_return Status();
    }

    Task<Status> prepare() {
        if (is_prepared_) co_return Status();
        protocol::CreateTopicsRequest make;
        make.timeout_ms = 1000;
        make.topics.push_back({kTopic, kPartitions, world_.replicas(), {}, {}});
        // Smaller than the broker would make them: a start opens each of their logs.
        for (const char* internal : {"__consumer_offsets", "__transaction_state"}) {
            make.topics.push_back(
                {internal, 2, world_.replicas(), {}, {{"cleanup.policy", "compact"}}});
        }
        CO_TRY(const auto made, co_await ask(std::move(make), soon()));
        for (const auto& topic : made.topics) CO_TRY_STATUS(check_created(topic.error_code));
        is_prepared_ = true;
        co_return Status();
    }

    /// Of the coordinator of this chain's transactions.
    template <class Request>
    Task<Result<typename Request::Response>> ask_own(Request request, int16_t at_most = 32767) {
        return ask_coordinator(client::Coordinated::transaction, name(), std::move(request), soon(),
                               at_most);
    }

    Task<Status> init() {
        protocol::InitProducerIdRequest request;
        request.transactional_id = name();
        request.transaction_timeout_ms = static_cast<int32_t>(random_.between(3'000, 60'000));
        CO_TRY(const auto answer, co_await ask_own(std::move(request)));
        CO_TRY_STATUS(check(answer.error_code));
        producer_ = answer.producer_id;
        epoch_ = answer.producer_epoch;
        sequences_.clear();
        co_return Status();
    }

    Task<Result<int64_t>> position_of_group() {
        protocol::OffsetFetchRequest request;
        request.group_id = kGroup;
        request.topics = {{{kTopic, {partition()}}}};
        request.require_stable = true;
        CO_TRY(const auto answer, co_await ask_group(std::move(request), 7));
        CO_TRY_STATUS(check(answer.error_code));
        const auto& one = answer.topics.at(0).partitions.at(0);
        CO_TRY_STATUS(check(one.error_code));
        co_return std::max<int64_t>(one.committed_offset, 0);
    }

    /// Where the chain goes on.
    Task<Result<int64_t>> transact(int64_t position, bool forgets) {
        const int64_t end = position + static_cast<int64_t>(random_.between(1, 8));
        const uint64_t transaction = history_.begin(number_, position, end);
        std::map<int32_t, std::vector<std::string>> values;
        for (int64_t number = position; number < end; ++number) {
            const auto to = static_cast<int32_t>(random_.below(kPartitions));
            values[to].push_back(fmt::format("{} {} {}", transaction, number_, number));
        }
        if (!is_version_two_) CO_TRY_STATUS(co_await add(values));
        for (auto& [to, some] : values) CO_TRY_STATUS(co_await write(to, some));
        CO_TRY_STATUS(co_await commit_position(end));
        if (random_.below(40) == 0) co_await stall();
        if (forgets) co_return position;
        const bool commits = random_.below(4) != 0;
        if (commits) history_.ask_to_commit(transaction);
        CO_TRY_STATUS(co_await end_transaction(commits));
        tell(history_.ended(transaction, commits));
        ++done_;
        const int64_t next = commits ? end : position;
        // Who commits has all its answers.
        const bool is_late = !is_version_two_ && !commits && random_.below(2) == 0;
        if (is_late) CO_TRY_STATUS(co_await write_late(next, values));
        co_return next;
    }

    /// The network had kept a request of the transaction that is over. Taken, it would begin one that nobody
    /// ends: only from version 2 on does its epoch tell. `before`: what that transaction wrote.
    Task<Status> write_late(int64_t position,
                            const std::map<int32_t, std::vector<std::string>>& before) {
        const uint64_t late = history_.begin(number_, position, position + 1);
        const auto to = static_cast<int32_t>(random_.below(kPartitions));
        const int32_t sequence = sequences_[to];
        const std::string value = fmt::format("{} {} {}", late, number_, position);
        const Status written = co_await write(to, {value});
        tell(history_.ended(late, false));
        // It may have come before the marker, which waits for the decisions of other transactions too. If not, the
        // reader finds it committed, or never gets past it.
        if (written && before.contains(to)) co_return Status();
        sequences_[to] = sequence;
        if (written) tell("a record was taken behind the end of its transaction");
        const bool is_known = written || written.error().code == ErrorCode::invalid_txn_state ||
                              written.error().code == ErrorCode::transaction_abortable ||
                              written.error().code == ErrorCode::not_enough_replicas;
        co_return is_known ? Status() : written;
    }

    /// Longer than its transaction may be open, perhaps.
    Task<> stall() {
        const auto span = static_cast<int64_t>(random_.between(1'000, 8'000));
        static_cast<void>(co_await runtime_.sleep_for(std::chrono::milliseconds(span)));
    }

    Task<Status> add(const std::map<int32_t, std::vector<std::string>>& values) {
        protocol::AddPartitionsToTxnRequest request;
        request.v3_and_below_transactional_id = name();
        request.v3_and_below_producer_id = producer_;
        request.v3_and_below_producer_epoch = epoch_;
        auto& topic = request.v3_and_below_topics.emplace_back();
        topic.name = kTopic;
        for (const auto& [to, some] : values) topic.partitions.push_back(to);
        CO_TRY(const auto answer, co_await ask_own(std::move(request), 3));
        for (const auto& one : answer.results_by_topic_v3_and_below.at(0).results_by_partition) {
            CO_TRY_STATUS(check(one.partition_error_code));
        }
        protocol::AddOffsetsToTxnRequest offsets{name(), producer_, epoch_, kGroup};
        CO_TRY(const auto added, co_await ask_own(std::move(offsets)));
        co_return check(added.error_code);
    }

    Task<Status> write(int32_t to, const std::vector<std::string>& values) {
        BatchBuilder builder(codecs_, {.transactional = true,
                                       .producer_id = ProducerId{producer_},
                                       .producer_epoch = ProducerEpoch{epoch_},
                                       .base_sequence = sequences_[to]});
        for (const std::string& value : values) {
            builder.append(runtime_.wall_time(), std::nullopt, as_bytes(value));
        }
        CO_TRY(const Buffer batch, builder.finish());
        const Instant until = deadline();
        CO_TRY(const client::Topic topic, co_await client_.topic(kTopic, false, until));
        protocol::ProduceRequest request;
        request.transactional_id = name();
        request.acks = -1;
        request.timeout_ms = 1000;
        auto& data = request.topic_data.emplace_back();
        data.name = kTopic;
        data.topic_id = topic.id;
        data.partition_data.push_back({.index = to, .records = batch});
        const int16_t at_most = is_version_two_ ? int16_t{13} : int16_t{11};
        CO_TRY(client::Connection * leader, co_await client_.leader(kTopic, to, until));
        CO_TRY(const auto answer, co_await leader->call(std::move(request), until, at_most));
        sequences_[to] = sequence_after(sequences_[to], static_cast<int32_t>(values.size()));
        co_return check(answer.responses.at(0).partition_responses.at(0).error_code);
    }

    Task<Status> commit_position(int64_t position) {
        protocol::TxnOffsetCommitRequest request;
        request.transactional_id = name();
        request.group_id = kGroup;
        request.producer_id = producer_;
        request.producer_epoch = epoch_;
        request.topics.push_back(
            {.name = kTopic, .partitions = {{partition(), position, -1, std::nullopt}}});
        const int16_t at_most = is_version_two_ ? int16_t{5} : int16_t{4};
        CO_TRY(const auto answer, co_await ask_group(std::move(request), at_most));
        co_return check(answer.topics.at(0).partitions.at(0).error_code);
    }

    Task<Status> end_transaction(bool commits) {
        protocol::EndTxnRequest request{name(), producer_, epoch_, commits};
        const int16_t at_most = is_version_two_ ? int16_t{5} : int16_t{4};
        CO_TRY(const auto answer, co_await ask_own(std::move(request), at_most));
        CO_TRY_STATUS(check(answer.error_code));
        if (is_version_two_) {
            producer_ = answer.producer_id;
            epoch_ = answer.producer_epoch;
            sequences_.clear();
        }
        co_return Status();
    }

    [[nodiscard]] std::string name() const { return fmt::format("chain-{}", number_); }
    /// Of the topic that it reads, in name: each chain has one.
    [[nodiscard]] int32_t partition() const { return static_cast<int32_t>(number_); }

    const uint32_t number_;
    Codecs codecs_;
    bool is_prepared_ = false;
    bool is_version_two_ = false;
    int64_t producer_ = -1;
    int16_t epoch_ = -1;
    std::map<int32_t, int32_t> sequences_;
    uint32_t done_ = 0;
};

class ChainReader final : public ChainClient {
public:
    ChainReader(ClusterWorld& world, Process& process, ChainHistory& history)
        : ChainClient(world, process, history) {
        runtime_.spawn(run());
    }

private:
    using PartitionData = protocol::FetchResponse::PartitionData;
    /// One a second. While faults last, a new leader may not know how much of what it has is committed.
    static constexpr int kMostLastRounds = 150;

    Task<> run() {
        std::map<int32_t, int64_t> positions;
        for (int32_t i = 0; i < kPartitions; ++i) positions[i] = 0;
        int rounds_left = world_.is_replicated() ? kMostLastRounds : 1;
        while (goes_on()) {
            const bool was_last = world_.clients_running == 1;
            const Result<bool> at_end = co_await read(positions);
            if (!at_end) {
                expect_retriable(at_end.error(), "read committed");
                client_.forget(kTopic);
                co_await back_off();
            }
            // Behind the last transaction, and everything is decided.
            if (!was_last || !at_end.value_or(false)) continue;
            if (--rounds_left == 0 || history_.check_whole().empty()) break;
            (void)co_await runtime_.sleep_for(std::chrono::seconds(1));
        }
        if (goes_on()) tell(history_.check_whole());
        --world_.clients_running;
    }

    /// True when nothing is left, open transactions included.
    Task<Result<bool>> read(std::map<int32_t, int64_t>& positions) {
        CO_TRY(const client::Topic topic, co_await client_.topic(kTopic, false, deadline()));
        std::map<BrokerId, std::vector<int32_t>> by_leader;
        for (const auto& [index, leader] : topic.leaders) by_leader[leader].push_back(index);
        bool at_end = true;
        for (const auto& [leader, partitions] : by_leader) {
            CO_TRY(const bool is_read, co_await read_from(partitions, topic, positions));
            at_end = at_end && is_read;
        }
        co_return at_end;
    }

    Task<Result<bool>> read_from(std::vector<int32_t> partitions,
                                 client::Topic topic,
                                 std::map<int32_t, int64_t>& positions) {
        const Instant until = deadline();
        protocol::FetchRequest request;
        request.max_wait_ms = static_cast<int32_t>(random_.below(60));
        request.min_bytes = 1;
        request.max_bytes = 1 << 20;
        request.isolation_level = 1;
        auto& asked = request.topics.emplace_back();
        asked.topic = kTopic;
        asked.topic_id = topic.id;
        for (const int32_t index : partitions) {
            auto& one = asked.partitions.emplace_back();
            one.partition = index;
            one.current_leader_epoch = topic.epochs.at(index);
            one.fetch_offset = positions[index];
            one.partition_max_bytes = static_cast<int32_t>(random_.between(200, 4000));
        }
        CO_TRY(client::Connection * leader,
               co_await client_.leader(kTopic, partitions.front(), until));
        CO_TRY(const auto answer, co_await leader->call(std::move(request), until));
        CO_TRY_STATUS(check(answer.error_code));
        bool at_end = true;
        for (const auto& part : answer.responses) {
            for (const PartitionData& data : part.partitions) {
                int64_t& position = positions[data.partition_index];
                if (const Status read = check(data.error_code); !read) {
                    co_return fail(read.error().code,
                                   fmt::format("partition {} at {}, of {}", data.partition_index,
                                               position, to_string(leader->peer())));
                }
                take(data, position);
                at_end = at_end && position == data.high_watermark;
            }
        }
        co_return at_end;
    }

    /// As clients leave out what was aborted.
    void take(const PartitionData& data, int64_t& position) {
        if (!data.records) return;
        std::multimap<int64_t, int64_t> aborted;
        if (data.aborted_transactions) {
            for (const auto& one : *data.aborted_transactions) {
                aborted.emplace(one.first_offset, one.producer_id);
            }
        }
        std::set<int64_t> skipped;
        const Buffer bytes = data.records->flatten();
        BatchCursor batches(bytes.span(), BatchCursor::Crc::check);
        while (batches.next() == BatchStep::batch) {
            const BatchView batch = batches.batch();
            while (!aborted.empty() && aborted.begin()->first <= batch.last_offset().value()) {
                skipped.insert(aborted.begin()->second);
                aborted.erase(aborted.begin());
            }
            if (batch.is_control()) {
                skipped.erase(batch.producer_id().value());
            } else if (!skipped.contains(batch.producer_id().value())) {
                take(batch, position);
            }
            position = std::max(position, batch.last_offset().value() + 1);
        }
    }

    void take(const BatchView& batch, int64_t position) {
        const auto plain = codecs_.records_of(batch, size_t{1} << 20U);
        if (!plain) return tell(plain.error().detail);
        RecordIterator records(batch, *plain);
        for (Record record; records.next(record);) {
            if (batch.base_offset().value() + record.offset_delta < position) continue;
            std::istringstream words{std::string(as_text(*record.value))};
            uint64_t transaction = 0;
            uint32_t chain = 0;
            int64_t number = 0;
            words >> transaction >> chain >> number;
            tell(history_.seen(transaction, chain, number));
        }
    }

    Codecs codecs_;
};

}  // namespace

void start_chain(ClusterWorld& world, ChainHistory& history, uint32_t number) {
    ++world.clients_running;
    const std::string name = fmt::format("client-{}", number);
    world.world.add_machine(name).add_process(name, 1).start(
        [&world, &history, number](Process& process) {
            return std::make_unique<ChainProgram>(world, process, history, number);
        });
}

void start_chain_reader(ClusterWorld& world, ChainHistory& history, const char* host) {
    ++world.clients_running;
    world.world.add_machine(host)
        .add_process("reader", 1)
        .start([&world, &history](Process& process) {
            return std::make_unique<ChainReader>(world, process, history);
        });
}

}  // namespace ottla::sim
