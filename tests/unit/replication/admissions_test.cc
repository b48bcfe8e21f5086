// SPDX-License-Identifier: Apache-2.0
#include "replication/admissions.h"

#include <gtest/gtest.h>

namespace ottla::replication {
namespace {

constexpr ProducerId kProducer{7};
constexpr ProducerEpoch kEpoch{3};

TransactionMarker marker_of(ProducerId producer, int16_t epoch) {
    return {.producer = producer, .epoch = ProducerEpoch{epoch}};
}

TEST(Admissions, AreGivenByAnAnswerAndEndWithTheAppend) {
    Admissions admissions;
    const uint64_t question = admissions.ask(kProducer, kEpoch, false);
    EXPECT_FALSE(admissions.admits(kProducer, kEpoch));
    admissions.confirm(kProducer, question);
    EXPECT_TRUE(admissions.admits(kProducer, kEpoch));
    EXPECT_FALSE(admissions.admits(kProducer, ProducerEpoch{4}));
    EXPECT_FALSE(admissions.admits(ProducerId{8}, kEpoch));
    admissions.end(kProducer, question);
    EXPECT_FALSE(admissions.admits(kProducer, kEpoch));
}

TEST(Admissions, GoWithAMarkerThatCameBetweenTheAnswerAndTheRecords) {
    Admissions admissions;
    const uint64_t question = admissions.ask(kProducer, kEpoch, false);
    const uint64_t other = admissions.ask(ProducerId{8}, kEpoch, false);
    admissions.confirm(ProducerId{8}, other);
    admissions.ended(marker_of(kProducer, 3));
    admissions.confirm(kProducer, question);
    EXPECT_FALSE(admissions.admits(kProducer, kEpoch));
    EXPECT_TRUE(admissions.admits(ProducerId{8}, kEpoch));
}

TEST(Admissions, StayWhenTheMarkerIsOfTheTransactionBefore) {
    Admissions admissions;
    const uint64_t question = admissions.ask(kProducer, kEpoch, true);
    // Version 2: the end of the transaction before has the epoch that the next one begins with.
    admissions.ended(marker_of(kProducer, 3));
    admissions.confirm(kProducer, question);
    EXPECT_TRUE(admissions.admits(kProducer, kEpoch));
    admissions.ended(marker_of(kProducer, 4));
    EXPECT_FALSE(admissions.admits(kProducer, kEpoch));
}

}  // namespace
}  // namespace ottla::replication
