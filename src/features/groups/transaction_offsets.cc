// SPDX-License-Identifier: Apache-2.0
// Offsets of a group as a part of a transaction: they count when it is committed (TxnOffsetCommit).
#include "features/groups/group_coordinators.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"
#include "storage/segment/producer_state.h"

namespace ottla::broker {

using protocol::TxnOffsetCommitRequest;
using protocol::TxnOffsetCommitResponse;

namespace {

Error not_here() {
    return {ErrorCode::not_coordinator, "this broker is not the coordinator for the group"};
}

/// Has the coordinator of the transaction to be asked first?
Result<bool> begins_here(const MetadataView& metadata,
                         replication::Partition& partition,
                         const TransactionTerms& terms,
                         coordinator::ProducerIdentity producer) {
    const auto known = partition.log().producers().find(producer.id);
    if (known && producer.epoch < known->epoch) {
        return fail(ErrorCode::invalid_producer_epoch,
                    "the producer is fenced by a newer producer epoch");
    }
    const bool is_open = known && known->transaction_start && known->epoch == producer.epoch;
    const bool is_verified =
        terms.entry == TransactionEntry::add || metadata.verifies_transactions();
    return !is_open && is_verified;
}

}  // namespace

Task<Result<TxnOffsetCommitResponse>> GroupCoordinators::commit_in_transaction(
    PartitionKey key, TransactionTermsPtr terms, int16_t version, TxnOffsetCommitRequest request) {
    replication::Partition* partition = partitions_.find(key);
    if (partition == nullptr) co_return std::unexpected(not_here());
    const coordinator::ProducerIdentity producer{ProducerId{request.producer_id},
                                                 ProducerEpoch{request.producer_epoch}};
    CO_TRY(const bool begins, begins_here(metadata_, *partition, *terms, producer));
    std::vector<Admission> admissions;
    if (begins) {
        auto admitting = transactions_.admit(terms, producer, {key});
        admissions = co_await std::move(admitting);
        const ErrorCode code = admissions.front().code;
        if (code != ErrorCode::none) {
            end_admissions(partitions_, producer.id, admissions);
            co_return fail(code,
                           "the transaction coordinator did not add or verify the group's "
                           "offsets partition for the transaction");
        }
    }
    auto decide = [version, &request](coordinator::Groups& groups, coordinator::Ticket ticket,
                                      coordinator::Turn turn) {
        groups.commit_in_transaction(ticket, version, request, turn);
    };
    auto committing =
        ask<TxnOffsetCommitResponse>(key, coordinator::Ticket{router().next_ticket()}, decide);
    auto response = co_await std::move(committing);
    end_admissions(partitions_, producer.id, admissions);
    co_return response;
}

}  // namespace ottla::broker
