// SPDX-License-Identifier: Apache-2.0
// Transactions over the wire of a whole broker: their life in every version of every API that takes part
// in it, what readers of committed records see, and what a restart keeps. What is decided when is told by
// tests/unit/scenarios/transaction.
#include "protocol/add_offsets_to_txn.h"
#include "protocol/add_partitions_to_txn.h"
#include "protocol/delete_topics.h"
#include "protocol/describe_producers.h"
#include "protocol/describe_transactions.h"
#include "protocol/end_txn.h"
#include "protocol/find_coordinator.h"
#include "protocol/init_producer_id.h"
#include "protocol/list_offsets.h"
#include "protocol/list_transactions.h"
#include "protocol/offset_fetch.h"
#include "protocol/txn_offset_commit.h"
#include "protocol/write_txn_markers.h"
#include "tests/unit/broker/broker_world.h"
#include "tests/unit/broker/transaction_apis.h"
#include "tests/unit/server/served_apis.h"

namespace ottla {
namespace {

using protocol::ApiKey;

/// What a producer remembers.
struct Producer {
    std::string id;
    int64_t producer_id = -1;
    int16_t epoch = -1;
    std::map<int32_t, int32_t> sequences{};  ///< by partition
};

class TransactionRequestsTest : public test::BrokerWorld {
protected:
    void SetUp() override {
        for (const char* topic : {"offsets.topic", "transaction.state.log"}) {
            ASSERT_TRUE(
                settings_.set(std::string(topic) + ".num.partitions", "3", Settings::Source::file));
        }
        ASSERT_TRUE(start());
        raw_ = client();
        id_ = create_topic(*raw_, "t", 2);
        wait_for_coordinator(0, "group");
        wait_for_coordinator(1, "tx");
    }
    void TearDown() override { stop(); }

    /// `version`, or the nearest that the API has.
    template <class Request>
    typename Request::Response put(int version, Request request) {
        const server::ApiHandler row = test::broker_api(Request::kApiKey);
        const auto nearest =
            std::clamp(static_cast<int16_t>(version), row.min_version, row.max_version);
        return ask(*raw_, nearest, std::move(request));
    }
    static Task<Status> pause(Runtime& runtime) {
        auto sleep = runtime.sleep_for(std::chrono::milliseconds(20));
        co_return co_await sleep;
    }
    void wait_for_coordinator(int8_t type, const std::string& key) {
        protocol::FindCoordinatorRequest request{.key = key, .key_type = type};
        while (put(1, request).error_code == 15) (void)run(pause(laptop_.runtime(0)));
        EXPECT_EQ(put(1, request).node_id, 1);
    }

    int16_t init(int version, Producer& producer) {
        protocol::InitProducerIdRequest request;
        request.transactional_id = producer.id;
        request.transaction_timeout_ms = 60'000;
        auto response = put(version, request);
        // A coordinator that loads, or ends what was open.
        while (response.error_code == 14 || response.error_code == 51) {
            (void)run(pause(laptop_.runtime(0)));
            response = put(version, request);
        }
        if (response.error_code != 0) return response.error_code;
        producer.producer_id = response.producer_id;
        producer.epoch = response.producer_epoch;
        producer.sequences.clear();
        return 0;
    }
    int16_t add(int version, const Producer& producer, std::vector<int32_t> partitions) {
        protocol::AddPartitionsToTxnRequest request;
        if (version < 4) {
            request.v3_and_below_transactional_id = producer.id;
            request.v3_and_below_producer_id = producer.producer_id;
            request.v3_and_below_producer_epoch = producer.epoch;
            request.v3_and_below_topics.push_back({"t", std::move(partitions)});
            return put(version, request)
                .results_by_topic_v3_and_below.at(0)
                .results_by_partition.at(0)
                .partition_error_code;
        }
        request.transactions.push_back({producer.id,
                                        producer.producer_id,
                                        producer.epoch,
                                        false,
                                        {{"t", std::move(partitions)}}});
        return put(version, request)
            .results_by_transaction.at(0)
            .topic_results.at(0)
            .results_by_partition.at(0)
            .partition_error_code;
    }
    int16_t write(int16_t version,
                  Producer& producer,
                  int32_t partition,
                  const std::string& value) {
        Codecs codecs;
        BatchBuilder builder(codecs, {.transactional = true,
                                      .producer_id = ProducerId{producer.producer_id},
                                      .producer_epoch = ProducerEpoch{producer.epoch},
                                      .base_sequence = producer.sequences[partition]});
        builder.append(WallTime{1000}, std::nullopt, as_bytes(value));
        auto request = produce_request(version, "t", id_, partition, *builder.finish());
        request.transactional_id = producer.id;
        const auto answer = ask(*raw_, version, request).responses.at(0).partition_responses.at(0);
        if (answer.error_code == 0) ++producer.sequences[partition];
        return answer.error_code;
    }
    int16_t end(int version, Producer& producer, bool commit) {
        const auto response =
            put(version,
                protocol::EndTxnRequest{producer.id, producer.producer_id, producer.epoch, commit});
        if (response.error_code == 0 && version >= 5) {
            EXPECT_EQ(response.producer_id, producer.producer_id);
            EXPECT_EQ(response.producer_epoch, producer.epoch + 1);
            producer.epoch = response.producer_epoch;
            producer.sequences.clear();
        }
        return response.error_code;
    }
    protocol::FetchResponse::PartitionData fetch(int32_t partition,
                                                 int8_t isolation,
                                                 int64_t from = 0) {
        auto request = fetch_request(13, "", id_, {{partition, from}});
        request.isolation_level = isolation;
        return ask(*raw_, 13, request).responses.at(0).partitions.at(0);
    }
    /// What a reader of committed records makes of a partition, as clients do. Old records and new ones may
    /// come in answers of their own.
    std::vector<std::string> committed(int32_t partition) {
        std::vector<std::string> values;
        int64_t position = 0;
        while (true) {
            const auto answer = fetch(partition, 1, position);
            const Buffer bytes = answer.records->flatten();
            if (bytes.empty()) return values;
            BatchCursor cursor(bytes.span(), BatchCursor::Crc::check);
            while (cursor.next() == BatchStep::batch) {
                const BatchView batch = cursor.batch();
                position = batch.offset_end().value();
                const auto is_its = [&](const auto& one) {
                    return one.producer_id == batch.producer_id().value() &&
                           one.first_offset <= batch.base_offset().value() &&
                           is_open(bytes, one, batch);
                };
                if (batch.is_control() ||
                    std::ranges::any_of(*answer.aborted_transactions, is_its)) {
                    continue;
                }
                RecordIterator each(batch, batch.payload());
                for (Record record; each.next(record);) {
                    values.emplace_back(as_text(*record.value));
                }
            }
        }
    }
    /// Does no marker of the producer stand between the start of that transaction and the batch?
    template <class Aborted>
    static bool is_open(const Buffer& bytes, const Aborted& aborted, const BatchView& batch) {
        BatchCursor cursor(bytes.span());
        while (cursor.next() == BatchStep::batch) {
            const BatchView one = cursor.batch();
            const bool ends = one.is_control() && one.producer_id() == batch.producer_id() &&
                              one.base_offset().value() > aborted.first_offset &&
                              one.base_offset() < batch.base_offset();
            if (ends) return false;
        }
        return true;
    }
    /// Markers come behind the answer.
    void wait_until_stable(int32_t partition) {
        auto answer = fetch(partition, 1);
        while (answer.last_stable_offset != answer.high_watermark) {
            (void)run(pause(laptop_.runtime(0)));
            answer = fetch(partition, 1);
        }
    }
    void live(int version);
    void commit_offset(int version, const Producer& producer, int64_t offset);
    int64_t offset_of_group();

    std::unique_ptr<test::RawClient> raw_;
    Uuid id_;
};

int64_t TransactionRequestsTest::offset_of_group() {
    protocol::OffsetFetchRequest request;
    request.group_id = "group";
    request.topics = {{{"t", {0}}}};
    return put(7, request).topics.at(0).partitions.at(0).committed_offset;
}

void TransactionRequestsTest::commit_offset(int version, const Producer& producer, int64_t offset) {
    if (version < 5) {
        const auto added =
            put(version, protocol::AddOffsetsToTxnRequest{producer.id, producer.producer_id,
                                                          producer.epoch, "group"});
        EXPECT_EQ(added.error_code, 0);
    }
    protocol::TxnOffsetCommitRequest request;
    request.transactional_id = producer.id;
    request.group_id = "group";
    request.producer_id = producer.producer_id;
    request.producer_epoch = producer.epoch;
    request.topics.push_back({.name = version < 6 ? "t" : "",
                              .topic_id = version < 6 ? Uuid{} : id_,
                              .partitions = {{0, offset, -1, "noted"}, {9, offset, -1, {}}}});
    const auto response = put(version, request);
    for (const auto& topic : response.topics) {
        for (const auto& one : topic.partitions) {
            EXPECT_EQ(one.error_code, one.partition_index == 0 ? 0 : 3) << version;
        }
    }
}

/// Two transactions, one committed and one aborted, in what a client of that version would send.
void TransactionRequestsTest::live(int version) {
    const bool adds_itself = version < 5;
    const auto produce = static_cast<int16_t>(adds_itself ? 3 + version * 2 : 7 + version);
    Producer producer{.id = "tx-" + std::to_string(version)};
    ASSERT_EQ(init(version, producer), 0);
    EXPECT_EQ(producer.epoch, 0);
    const size_t before = committed(0).size();
    const std::string value = "v" + std::to_string(version);
    if (adds_itself) {
        EXPECT_EQ(write(produce, producer, 0, value), produce < 11 ? 48 : 120) << "not added";
        ASSERT_EQ(add(std::min(version, 3), producer, {0, 1}), 0);
    }
    ASSERT_EQ(write(produce, producer, 0, value), 0);
    ASSERT_EQ(write(produce, producer, 1, value), 0);
    commit_offset(version, producer, 100 + version);
    EXPECT_EQ(committed(0).size(), before) << "open";
    EXPECT_LT(fetch(0, 1).last_stable_offset, fetch(0, 1).high_watermark);
    EXPECT_NE(offset_of_group(), 100 + version);

    ASSERT_EQ(end(version, producer, true), 0);
    wait_until_stable(0);
    ASSERT_EQ(committed(0).size(), before + 1);
    EXPECT_EQ(committed(0).back(), value);
    while (offset_of_group() != 100 + version) (void)run(pause(laptop_.runtime(0)));

    if (adds_itself) ASSERT_EQ(add(std::min(version, 3), producer, {0}), 0);
    ASSERT_EQ(write(produce, producer, 0, "lost"), 0);
    ASSERT_EQ(end(version, producer, false), 0);
    wait_until_stable(0);
    EXPECT_EQ(committed(0).size(), before + 1) << "aborted";
}

TEST_F(TransactionRequestsTest, ABatchThatOvertookTheFirstOfItsTransactionIsRefused) {
    Producer producer{"tx"};
    ASSERT_EQ(init(5, producer), 0);
    for (int round = 0; round < 2; ++round) {  // Unknown to the partition, then known by a marker.
        producer.sequences[0] = 1;
        EXPECT_EQ(write(12, producer, 0, "second"), 45);
        producer.sequences[0] = 0;
        EXPECT_EQ(write(12, producer, 0, "first"), 0);
        EXPECT_EQ(write(12, producer, 0, "second"), 0);
        ASSERT_EQ(end(5, producer, true), 0);
    }
}

TEST_F(TransactionRequestsTest, ASessionThatReadsCommittedRecordsHearsOfTheHighWatermark) {
    Producer producer{"tx"};
    ASSERT_EQ(init(5, producer), 0);
    protocol::FetchRequest poll = fetch_request(13, "t", id_, {{0, 0}}, 100);
    poll.isolation_level = 1;
    poll.session_epoch = 0;
    poll.session_id = ask(*raw_, 13, poll).session_id;
    poll.topics.clear();
    for (poll.session_epoch = 1; poll.session_epoch < 5; ++poll.session_epoch) {
        EXPECT_TRUE(ask(*raw_, 13, poll).responses.empty());
    }
    ASSERT_EQ(write(12, producer, 0, "open"), 0);
    const auto told = ask(*raw_, 13, poll).responses;
    ASSERT_EQ(told.size(), 1U);
    EXPECT_EQ(told[0].partitions.at(0).high_watermark, 1);
    EXPECT_EQ(told[0].partitions.at(0).last_stable_offset, 0);
}

TEST_F(TransactionRequestsTest, ATransactionLivesInEveryVersionOfItsApis) {
    int16_t last = 0;
    for (const ApiKey key : test::kTransactionApis) {
        last = std::max(last, test::broker_api(key).max_version);
    }
    for (int version = 0; version <= last; ++version) {
        SCOPED_TRACE(version);
        live(version);
        if (HasFailure()) return;
    }
}

TEST_F(TransactionRequestsTest, APartitionThatIsNotThereKeepsTheOthersOut) {
    Producer producer{.id = "tx"};
    ASSERT_EQ(init(5, producer), 0);
    protocol::AddPartitionsToTxnRequest request;
    request.v3_and_below_transactional_id = producer.id;
    request.v3_and_below_producer_id = producer.producer_id;
    request.v3_and_below_producer_epoch = producer.epoch;
    request.v3_and_below_topics.push_back({"t", {0, 9}});
    const auto results = put(3, request).results_by_topic_v3_and_below.at(0).results_by_partition;
    EXPECT_EQ(results.at(0).partition_error_code, 55) << "OPERATION_NOT_ATTEMPTED";
    EXPECT_EQ(results.at(1).partition_error_code, 3);
    EXPECT_EQ(write(9, producer, 0, "x"), 48);
}

TEST_F(TransactionRequestsTest, APartitionThatIsNoMoreEndsWithItsTransaction) {
    Producer producer{.id = "tx"};
    ASSERT_EQ(init(4, producer), 0);
    ASSERT_EQ(add(3, producer, {0, 1}), 0);
    protocol::DeleteTopicsRequest deletion;
    deletion.topics.push_back({"t", {}});
    ASSERT_EQ(ask(*raw_, 6, deletion).responses.at(0).error_code, 0);
    id_ = create_topic(*raw_, "t", 1);
    ASSERT_EQ(end(4, producer, true), 0);
    EXPECT_EQ(init(4, producer), 0) << "else it would be refused for ever";
}

TEST_F(TransactionRequestsTest, AFencedProducerHearsTheCodeThatItsVersionKnows) {
    Producer old{.id = "tx"};
    ASSERT_EQ(init(5, old), 0);
    ASSERT_EQ(add(3, old, {0}), 0);
    ASSERT_EQ(write(11, old, 0, "mine"), 0);
    Producer next{.id = "tx"};
    ASSERT_EQ(init(5, next), 0);
    EXPECT_EQ(next.producer_id, old.producer_id);
    EXPECT_EQ(next.epoch, old.epoch + 2) << "one to end what was open, one of its own";
    EXPECT_EQ(write(11, old, 0, "late"), 47);
    EXPECT_EQ(add(3, old, {0}), 90);
    EXPECT_EQ(add(1, old, {0}), 47);
    EXPECT_EQ(end(2, old, true), 90);
    EXPECT_EQ(end(1, old, true), 47);
    EXPECT_TRUE(committed(0).empty());
}

TEST_F(TransactionRequestsTest, ATransactionOutlivesTheBroker) {
    Producer producer{.id = "tx"};
    ASSERT_EQ(init(5, producer), 0);
    ASSERT_EQ(write(12, producer, 0, "before"), 0);
    ASSERT_EQ(write(12, producer, 1, "before"), 0);
    kill();
    ASSERT_TRUE(start());
    raw_ = client();
    int16_t code = write(12, producer, 0, "after");
    while (code == 6 || code == 19) {  // The partition or its coordinator is not there yet.
        (void)run(pause(laptop_.runtime(0)));
        code = write(12, producer, 0, "after");
    }
    ASSERT_EQ(code, 0);
    ASSERT_EQ(end(5, producer, true), 0);
    wait_until_stable(0);
    wait_until_stable(1);
    EXPECT_EQ(committed(0), (std::vector<std::string>{"before", "after"}));
    EXPECT_EQ(committed(1), std::vector<std::string>{"before"});
}

TEST_F(TransactionRequestsTest, ATransactionThatIsOpenForTooLongIsAborted) {
    Producer producer{.id = "tx"};
    ASSERT_EQ(init(5, producer), 0);
    ASSERT_EQ(write(12, producer, 0, "slow"), 0);
    world_.run_for(std::chrono::seconds(61));
    wait_until_stable(0);
    EXPECT_TRUE(committed(0).empty());
    EXPECT_EQ(write(12, producer, 0, "late"), 47);
}

TEST_F(TransactionRequestsTest, AdministratorsFindWhatHangsAndEndIt) {
    Producer producer{.id = "tx"};
    ASSERT_EQ(init(5, producer), 0);
    ASSERT_EQ(write(12, producer, 0, "hangs"), 0);
    protocol::ListTransactionsRequest named;
    named.transactional_id_pattern = "t.*z";
    EXPECT_TRUE(put(2, named).transaction_states.empty());
    named.transactional_id_pattern = "(";
    EXPECT_EQ(put(2, named).error_code, 128);
    for (int version = 0; version <= 2; ++version) {
        protocol::ListTransactionsRequest request;
        if (version == 2) request.transactional_id_pattern = "t.";
        request.state_filters = {"Ongoing", "Dreaming"};
        const auto listed = put(version, request);
        EXPECT_EQ(listed.unknown_state_filters, std::vector<std::string>{"Dreaming"});
        ASSERT_EQ(listed.transaction_states.size(), 1U);
        EXPECT_EQ(listed.transaction_states[0].transactional_id, "tx");
    }
    const auto described = put(0, protocol::DescribeTransactionsRequest{{"tx", "nobody", ""}});
    ASSERT_EQ(described.transaction_states.size(), 3U);
    EXPECT_EQ(described.transaction_states[0].transaction_state, "Ongoing");
    EXPECT_EQ(described.transaction_states[0].topics.at(0).partitions, std::vector<int32_t>{0});
    EXPECT_EQ(described.transaction_states[1].error_code, 105);
    EXPECT_EQ(described.transaction_states[2].error_code, 42);

    protocol::DescribeProducersRequest who;
    who.topics.push_back({"t", {0, 1, 9}});
    const auto partitions = put(0, who).topics.at(0).partitions;
    ASSERT_EQ(partitions.at(0).active_producers.size(), 1U);
    const auto& writer = partitions[0].active_producers[0];
    EXPECT_EQ(writer.producer_id, producer.producer_id);
    EXPECT_EQ(writer.current_txn_start_offset, 0);
    EXPECT_TRUE(partitions.at(1).active_producers.empty());
    EXPECT_EQ(partitions.at(2).error_code, 3);

    for (int version = 1; version <= 2; ++version) {
        protocol::WriteTxnMarkersRequest abort;
        abort.markers.push_back({.producer_id = writer.producer_id,
                                 .producer_epoch = static_cast<int16_t>(writer.producer_epoch),
                                 .transaction_result = false,
                                 .topics = {{"t", {0, 9}}},
                                 .coordinator_epoch = 1000});
        const auto written = put(version, abort).markers.at(0).topics.at(0).partitions;
        EXPECT_EQ(written.at(0).error_code, 0);
        EXPECT_EQ(written.at(1).error_code, 3);
    }
    wait_until_stable(0);
    EXPECT_TRUE(committed(0).empty());
}

TEST_F(TransactionRequestsTest, TheEndIsWhereReadersOfCommittedRecordsStand) {
    Producer producer{.id = "tx"};
    ASSERT_EQ(init(5, producer), 0);
    (void)ask(*raw_, 13, produce_request(13, "", id_, 0, batch_of({"plain"})));
    ASSERT_EQ(write(12, producer, 0, "open"), 0);
    for (const int8_t isolation : {int8_t{0}, int8_t{1}}) {
        protocol::ListOffsetsRequest request;
        request.replica_id = -1;
        request.isolation_level = isolation;
        request.topics.push_back({"t", {{0, -1, -1}}});
        EXPECT_EQ(put(9, request).topics.at(0).partitions.at(0).offset, isolation == 0 ? 2 : 1);
    }
}

}  // namespace
}  // namespace ottla
