// SPDX-License-Identifier: Apache-2.0
// GroupCoordinators: the partitions of `__consumer_offsets` that this shard leads, each with the state
// of its groups (coordinators.h).
#pragma once

#include <set>
#include <string>

#include "contracts/group_report.h"
#include "contracts/mirrored_offsets.h"
#include "contracts/transaction_entry.h"
#include "coordinator/coordinators.h"
#include "features/groups/hosted_groups.h"
#include "ottla/settings.h"

namespace ottla::server {
class Frontend;
}  // namespace ottla::server

namespace ottla::broker {

class InternalTopicCreator;
class ShareStateDriver;

coordinator::GroupSettings group_settings(const Settings& settings);

class GroupCoordinators final : public Coordinators,
                                public GroupReporter,
                                public MirroredOffsets,
                                private MarkerWriter {
public:
    GroupCoordinators(const Services& services,
                      server::Frontend& frontend,
                      TransactionAdmission& transactions,
                      ShareStateClient& share_state,
                      const ShareReporter& share_reporter);
    ~GroupCoordinators() override;

    // Feature
    void on_settings(const Settings& settings) override;
    void on_metadata(const metadata::MetadataImage& image) override;
    /// Their offsets go, also where a coordinator is still loading.
    void on_topics_deleted(const std::set<std::string>& names) override;
    Task<> stop() override;

    Task<> report(std::vector<GroupPosition>& positions,
                  std::vector<GroupRebalances>& rebalances) const override;
    [[nodiscard]] Task<GroupActivity> activity() const override;
    [[nodiscard]] Task<GroupCounts> count_groups() const override;
    Task<std::optional<bool>> has_members(PartitionKey key, std::string group) override;
    Task<Result<bool>> commit_mirrored(const MirroredGroup& group) override;
    Task<Result<std::vector<LocalOffset>>> read_local(const std::string& mirror,
                                                      const MirroredGroup& group) override;
    Task<Status> raise_mirrored(const MirroredGroup& group) override;

    [[nodiscard]] ShareStateDriver& share_state() const { return *share_state_; }
    [[nodiscard]] const ShareReporter& share_reporter() const override { return share_reporter_; }
    [[nodiscard]] InternalTopicCreator& internal_topics() const { return *internal_topics_; }
    [[nodiscard]] const coordinator::GroupSettings& settings() const;

    /// `decide(Groups&, Ticket, Turn)` on the groups of a partition; see ReplicatedMachine::ask.
    template <class Response, class Decide>
    Task<Result<Response>> ask(PartitionKey key, coordinator::Ticket ticket, Decide decide) {
        return ask_machine<coordinator::Groups, Response>(key, ticket, std::move(decide));
    }
    /// On the shard that leads `key`, the group's partition of `__consumer_offsets`. Like any other partition it
    /// becomes part of the transaction before anything is written there. Errors are the group coordinator's, and
    /// those of transaction_entry.h.
    Task<Result<protocol::TxnOffsetCommitResponse>> commit_in_transaction(
        PartitionKey key,
        TransactionTermsPtr terms,
        int16_t version,
        protocol::TxnOffsetCommitRequest request);

private:
    Task<Status> end_transaction(PartitionKey key, TransactionMarker marker) override;
    std::unique_ptr<coordinator::Machine> make_machine() override;
    [[nodiscard]] int64_t codec_id() const override;
    static coordinator::HostedGroups& hosted(const One& one);
    /// Valid until the next suspension. Null unless the partition is loaded here.
    [[nodiscard]] Task<const coordinator::Groups*> readable(PartitionKey key) const;
    static Task<> drop_topics(One& one, std::set<std::string> names);

    const NodeFacts& node_;
    const MetadataView& metadata_;
    const PartitionTable& partitions_;
    TransactionAdmission& transactions_;
    std::unique_ptr<coordinator::GroupSettings> settings_;
    const ShareReporter& share_reporter_;
    std::unique_ptr<ShareStateDriver> share_state_;
    std::unique_ptr<InternalTopicCreator> internal_topics_;
};

/// The client that asked is gone.
Task<Status> forget_request(GroupCoordinators& groups,
                            PartitionKey key,
                            coordinator::Ticket ticket);

}  // namespace ottla::broker
