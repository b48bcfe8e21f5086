// SPDX-License-Identifier: Apache-2.0
// Records of `__transaction_state`, byte for byte as Kafka writes them.
#include <gtest/gtest.h>

#include "features/transactions/state/transactions.h"
#include "protocol/coordinator_record.h"
#include "protocol/transaction_records.h"

namespace ottla::coordinator {
namespace {

Transaction open_transaction() {
    Transaction one;
    one.state = TransactionState::ongoing;
    one.producer = {ProducerId{5}, ProducerEpoch{2}};
    one.previous_id = ProducerId{4};
    one.timeout_ms = 7;
    one.partitions = {{"t", {0, 3}}};
    one.started = WallTime{8};
    one.updated = WallTime{9};
    one.client_version = 2;
    return one;
}

TEST(TransactionRecords, OfTheFirstVersionHaveFixedFields) {
    const StateRecord record = transaction_record("id", open_transaction(), 0);
    EXPECT_EQ(record.key.text(), std::string_view("\0\0\0\2id", 6));
    // version, producer, epoch, time-out, state, one topic with two partitions, updated, started
    EXPECT_EQ(record.value->text(), std::string_view("\0\0\0\0\0\0\0\0\0\5\0\2\0\0\0\7\1"
                                                     "\0\0\0\1\0\1t\0\0\0\2\0\0\0\0\0\0\0\3"
                                                     "\0\0\0\0\0\0\0\x9\0\0\0\0\0\0\0\x8",
                                                     52));
}

TEST(TransactionRecords, OfTheSecondVersionKnowThePreviousProducerAndTheClient) {
    const StateRecord record = transaction_record("id", open_transaction(), 2);
    // ... compact arrays, and two tagged fields: 0 the producer before, 2 the client's version
    EXPECT_EQ(record.value->text(), std::string_view("\0\1\0\0\0\0\0\0\0\5\0\2\0\0\0\7\1"
                                                     "\2\2t\3\0\0\0\0\0\0\0\3\0"
                                                     "\0\0\0\0\0\0\0\x9\0\0\0\0\0\0\0\x8"
                                                     "\2\0\x8\0\0\0\0\0\0\0\4\2\2\0\2",
                                                     61));
    EXPECT_EQ(*read_transaction(*record.value), open_transaction());
}

TEST(TransactionRecords, OfAnEmptyTransactionHaveNoPartitionsAtAll) {
    Transaction one = open_transaction();
    one.state = TransactionState::empty;
    one.partitions.clear();
    const auto stored = protocol::decode_record_value<protocol::TransactionLogValue>(
        *transaction_record("id", one, 0).value);
    EXPECT_EQ(stored->value.transaction_partitions, std::nullopt);
    one.state = TransactionState::complete_commit;
    const auto complete = protocol::decode_record_value<protocol::TransactionLogValue>(
        *transaction_record("id", one, 0).value);
    EXPECT_TRUE(complete->value.transaction_partitions.has_value());
}

TEST(TransactionRecords, OfOtherTypesAreLeftAloneAndUnknownStatesRefused) {
    const TransactionSettings settings;
    Transactions transactions(settings);
    const RecordPlace place{Offset{0}};
    EXPECT_TRUE(transactions.replay(place, {Buffer::copy_of(std::string_view("\0\7x", 3)), {}}));
    StateRecord record = transaction_record("id", open_transaction(), 0);
    std::string value(record.value->text());
    value[16] = 6;  // "Dead" is never written.
    record.value = Buffer::copy_of(value);
    EXPECT_EQ(transactions.replay(place, record).error().code, ErrorCode::corrupt);
    EXPECT_EQ(transactions.size(), 0U);
}

}  // namespace
}  // namespace ottla::coordinator
