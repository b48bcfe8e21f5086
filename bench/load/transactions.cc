// SPDX-License-Identifier: Apache-2.0
// The closed loop of `transact`: one batch and one commit per transaction, in transaction version 2 (KIP-890).
#include <fmt/format.h>

#include "app/cli/cli.h"
#include "client/retry.h"
#include "load/load.h"
#include "load/sequences.h"
#include "protocol/end_txn.h"
#include "protocol/find_coordinator.h"
#include "protocol/produce.h"

namespace ottla::bench {

namespace {

constexpr int16_t kProduceVersion = 12;
constexpr int16_t kEndVersion = 5;
constexpr Duration kAnswerLimit = std::chrono::seconds(60);
constexpr Duration kRetryPause = std::chrono::milliseconds(1);
constexpr Duration kStartPause = std::chrono::milliseconds(50);

class Transactor {
public:
    Transactor(Bench& bench, client::Connection& connection, int32_t number)
        : load_(bench.load),
          runtime_(bench.ports.runtime),
          connection_(connection),
          id_(fmt::format("{}-{}", load_.topic, number)),
          partition_(number % load_.partitions) {}

    Task<Status> open() {
        const Instant deadline = runtime_.now() + kAnswerLimit;
        protocol::FindCoordinatorRequest find;  // It has the broker create __transaction_state.
        find.key_type = static_cast<int8_t>(client::Coordinated::transaction);
        find.coordinator_keys = {id_};
        while (true) {
            (void)co_await connection_.call(find, deadline);
            const Status opened =
                co_await sequences_.open(connection_, load_.partitions, deadline, id_);
            const bool retries = !opened && client::is_retriable(opened.error().code);
            if (!retries || runtime_.now() >= deadline) co_return opened;
            (void)co_await runtime_.sleep_for(kStartPause);
        }
    }

    Task<Status> transact(Buffer batch) {
        protocol::ProduceRequest produce;
        produce.transactional_id = id_;
        produce.acks = -1;
        produce.timeout_ms = 30'000;
        auto& topic = produce.topic_data.emplace_back();
        topic.name = load_.topic;
        topic.partition_data.push_back({partition_, sequences_.stamped(batch, partition_)});
        const auto written = co_await call(std::move(produce), kProduceVersion);
        if (!written) co_return std::unexpected(written.error());
        const protocol::EndTxnRequest end{id_, sequences_.id().value(), sequences_.epoch().value(),
                                          true};
        CO_TRY(const auto ended, co_await call(end, kEndVersion));
        sequences_.restart(ProducerId{ended.producer_id}, ProducerEpoch{ended.producer_epoch});
        co_return Status{};
    }

private:
    static int16_t error_of(const protocol::EndTxnResponse& answer) { return answer.error_code; }
    static int16_t error_of(const protocol::ProduceResponse& answer) {
        return answer.responses.at(0).partition_responses.at(0).error_code;
    }

    /// Retries while the broker is still ending the previous transaction.
    template <class Request>
    Task<Result<typename Request::Response>> call(Request request, int16_t version) {
        const Instant deadline = runtime_.now() + kAnswerLimit;
        while (true) {
            CO_TRY(auto answer, co_await connection_.call_version(request, version, deadline));
            const auto code = static_cast<ErrorCode>(error_of(answer));
            if (code == ErrorCode::none) co_return answer;
            if (!client::is_retriable(code) || runtime_.now() >= deadline) {
                co_return fail(code, fmt::format("{}: {}", id_, name_of(code)));
            }
            (void)co_await runtime_.sleep_for(kRetryPause);
        }
    }

    const Load& load_;
    Runtime& runtime_;
    client::Connection& connection_;
    const std::string id_;
    const int32_t partition_;
    Sequences sequences_;
};

}  // namespace

Task<int> transact_loop(Bench& bench, client::Connection& connection, int32_t number) {
    Runtime& runtime = bench.ports.runtime;
    const int64_t each = std::max<int64_t>(1, bench.load.batch_bytes / bench.load.record_bytes);
    const Buffer batch = make_batch(each, bench.load.record_bytes, runtime.wall_time());
    Transactor transactor(bench, connection, number);
    Status status = co_await transactor.open();
    while (status && bench.goes_on(connection)) {
        const Instant began = runtime.now();
        status = co_await transactor.transact(batch);
        if (!status) break;
        bench.count(began);
        bench.score.bytes += static_cast<int64_t>(batch.size());
        bench.score.records += each;
    }
    co_return status ? 0 : app::complain(status.error());
}

}  // namespace ottla::bench
