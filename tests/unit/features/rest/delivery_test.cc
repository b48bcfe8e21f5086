// SPDX-License-Identifier: Apache-2.0
#include "features/rest/delivery.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "client/retry.h"
#include "records/records.h"
#include "tests/sim/random.h"

namespace ottla::rest {
namespace {

/// A partition of one producer. It refuses multiples of 7 by their index, and batches with a multiple of 11 as a whole.
struct ModelPartition {
    Delivery::Response append(const Buffer& bytes) {
        const BatchView batch(bytes.span());
        EXPECT_TRUE(crc_matches(batch));
        Delivery::Response response;
        const auto refuse = [&](ErrorCode code) {
            response.error_code = std::to_underlying(code);
            return response;
        };
        std::vector<int> values;
        RecordIterator records(batch, batch.payload());
        for (Record record; records.next(record);)
            values.push_back(std::stoi(std::string(as_text(*record.value))));
        if (std::ranges::any_of(values, [](int value) { return value % 11 == 0; }))
            return refuse(ErrorCode::message_too_large);
        for (size_t i = 0; i < values.size(); ++i) {
            if (values[i] % 7 == 0)
                response.record_errors.push_back({static_cast<int32_t>(i), "bad"});
        }
        if (!response.record_errors.empty()) return refuse(ErrorCode::invalid_record);
        if (batch.producer_epoch() < epoch) return refuse(ErrorCode::invalid_producer_epoch);
        const std::pair sequences(batch.base_sequence(), batch.last_sequence());
        if (batch.producer_epoch() != epoch || sequences != last) {
            if (sequences.first != (batch.producer_epoch() == epoch ? last.second + 1 : 0))
                return refuse(ErrorCode::out_of_order_sequence_number);
            epoch = batch.producer_epoch();
            last = sequences;
            log.insert(log.end(), values.begin(), values.end());
        }
        response.base_offset = std::ssize(log) - std::ssize(values);
        return response;
    }

    ProducerEpoch epoch = kNoProducerEpoch;
    std::pair<int32_t, int32_t> last;
    std::vector<int> log;
};

Delivery delivery_of(client::Sequencer& producer, int first, int count) {
    std::vector<Json> records;
    for (int value = first; value < first + count; ++value)
        records.push_back(web::parse_body(fmt::format(R"({{"value":{}}})", value)).value());
    return {producer,
            {},
            encode_records(records, {.format = Format::json, .max_batch_bytes = 120}).value(),
            records.size()};
}

/// Loses responses, delays batches and sometimes gives up. Returns whether it did not.
bool deliver_with_faults(Delivery& delivery,
                         ModelPartition& partition,
                         Buffer& late,
                         sim::Random& random) {
    while (!delivery.is_done()) {
        const Buffer batch = delivery.next_round().at(0);
        if (!late.empty() && random.below(4) == 0) partition.append(late);
        const auto fault = random.below(6);
        if (fault == 0) late = batch;
        Delivery::Response response = fault == 0 ? Delivery::Response() : partition.append(batch);
        if (fault <= 1) response.error_code = std::to_underlying(ErrorCode::network_exception);
        if (delivery.on_response(response) || random.below(8) != 0) continue;
        delivery.give_up();
        return false;
    }
    return true;
}

TEST(RestDelivery, GoodRecordsAreStoredOnceAndInOrderAtTheirReportedOffsets) {
    sim::Random random(1);
    client::Sequencer producer(ProducerId{1}, ProducerEpoch{0});
    ModelPartition partition;
    Buffer late;
    for (int value = 1; value < 10'000;) {
        Delivery delivery = delivery_of(producer, value, 1 + static_cast<int>(random.below(12)));
        const bool is_complete = deliver_with_faults(delivery, partition, late, random);
        for (const Delivery::Outcome& outcome : delivery.outcomes()) {
            if (outcome.offset >= 0) {
                ASSERT_EQ(partition.log.at(static_cast<size_t>(outcome.offset)), value);
            } else if (client::is_record_error(outcome.error.code)) {
                ASSERT_TRUE(value % 7 == 0 || value % 11 == 0) << value;
            } else {
                ASSERT_TRUE(!is_complete && is_transient(outcome.error.code)) << value;
            }
            ++value;
        }
    }
    EXPECT_GT(partition.log.size(), 5000U);
    EXPECT_TRUE(std::ranges::adjacent_find(partition.log, std::greater_equal()) ==
                partition.log.end());
}

TEST(RestDelivery, WithoutAnIdNothingIsSentAgainThatMayBeStored) {
    client::Sequencer producer;
    Delivery delivery = delivery_of(producer, 1, 1);
    for (const ErrorCode code : {ErrorCode::leader_not_available, ErrorCode::network_exception}) {
        ASSERT_EQ(delivery.next_round().size(), 1U);
        delivery.on_response({.error_code = std::to_underlying(code)});
    }
    EXPECT_TRUE(delivery.is_done());
    EXPECT_EQ(delivery.outcomes()[0].error.code, ErrorCode::network_exception);
}

TEST(RestDelivery, ALogThatLostBatchesGetsANewEpoch) {
    client::Sequencer producer(ProducerId{1}, ProducerEpoch{0});
    for (const int value : {1, 2}) {
        ModelPartition emptied;
        Delivery delivery = delivery_of(producer, value, 1);
        while (!delivery.is_done())
            delivery.on_response(emptied.append(delivery.next_round().at(0)));
        EXPECT_EQ(emptied.log, std::vector{value});
    }
}

}  // namespace
}  // namespace ottla::rest
