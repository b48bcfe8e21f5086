// SPDX-License-Identifier: Apache-2.0
#include "features/groups/group_coordinators.h"

#include "base/setting_values.h"
#include "base/settings/groups.h"
#include "base/settings/share_groups.h"
#include "config/internal_topic_names.h"
#include "features/groups/classic/classic_group.h"
#include "features/groups/feature.h"
#include "features/groups/group_settings.h"
#include "features/groups/handlers/apis.h"
#include "features/groups/offsets/group_offsets.h"
#include "features/groups/share/share_state_driver.h"
#include "features/groups/streams/internal_topic_creator.h"
#include "ottla/check.h"

namespace ottla::broker {

namespace {

coordinator::MigrationPolicy migration_policy(std::string policy) {
    std::ranges::transform(policy, policy.begin(), [](char c) {
        return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    });
    return {.upgrade = policy == "upgrade" || policy == "bidirectional",
            .downgrade = policy == "downgrade" || policy == "bidirectional"};
}

coordinator::ConsumerGroupSettings consumer_settings(const Settings& settings) {
    const auto number = [&settings](NumberKey name) { return settings.number(name); };
    std::vector<std::string> assignors = settings.list(setting::kGroupConsumerAssignors);
    for (std::string& name : assignors) name = canonical_word("group.consumer.assignors", name);
    if (assignors.empty()) assignors = {"uniform"};
    return {.session_timeout = {number(setting::kGroupConsumerSessionTimeoutMs),
                                number(setting::kGroupConsumerMinSessionTimeoutMs),
                                number(setting::kGroupConsumerMaxSessionTimeoutMs)},
            .heartbeat_interval = {number(setting::kGroupConsumerHeartbeatIntervalMs),
                                   number(setting::kGroupConsumerMinHeartbeatIntervalMs),
                                   number(setting::kGroupConsumerMaxHeartbeatIntervalMs)},
            .assignment_interval = {number(setting::kGroupConsumerAssignmentIntervalMs),
                                    number(setting::kGroupConsumerMinAssignmentIntervalMs),
                                    number(setting::kGroupConsumerMaxAssignmentIntervalMs)},
            .max_size = static_cast<size_t>(number(setting::kGroupConsumerMaxSize)),
            .assignors = std::move(assignors),
            .migration = migration_policy(settings.text(setting::kGroupConsumerMigrationPolicy))};
}

coordinator::ShareGroupSettings share_settings(const Settings& settings) {
    return {.session_timeout = {settings.number(setting::kGroupShareSessionTimeoutMs),
                                settings.number(setting::kGroupShareMinSessionTimeoutMs),
                                settings.number(setting::kGroupShareMaxSessionTimeoutMs)},
            .heartbeat_interval = {settings.number(setting::kGroupShareHeartbeatIntervalMs),
                                   settings.number(setting::kGroupShareMinHeartbeatIntervalMs),
                                   settings.number(setting::kGroupShareMaxHeartbeatIntervalMs)},
            .assignment_interval = {settings.number(setting::kGroupShareAssignmentIntervalMs),
                                    settings.number(setting::kGroupShareMinAssignmentIntervalMs),
                                    settings.number(setting::kGroupShareMaxAssignmentIntervalMs)},
            .max_size = static_cast<size_t>(settings.number(setting::kGroupShareMaxSize))};
}

coordinator::StreamsGroupSettings streams_settings(const Settings& settings) {
    return {
        .session_timeout = {settings.number(setting::kGroupStreamsSessionTimeoutMs),
                            settings.number(setting::kGroupStreamsMinSessionTimeoutMs),
                            settings.number(setting::kGroupStreamsMaxSessionTimeoutMs)},
        .heartbeat_interval = {settings.number(setting::kGroupStreamsHeartbeatIntervalMs),
                               settings.number(setting::kGroupStreamsMinHeartbeatIntervalMs),
                               settings.number(setting::kGroupStreamsMaxHeartbeatIntervalMs)},
        .assignment_interval = {settings.number(setting::kGroupStreamsAssignmentIntervalMs),
                                settings.number(setting::kGroupStreamsMinAssignmentIntervalMs),
                                settings.number(setting::kGroupStreamsMaxAssignmentIntervalMs)},
        .max_size = static_cast<size_t>(settings.number(setting::kGroupStreamsMaxSize)),
        .initial_rebalance_delay = {settings.number(setting::kGroupStreamsInitialRebalanceDelayMs),
                                    0, INT32_MAX},
        .standby_replicas = {settings.number(setting::kGroupStreamsNumStandbyReplicas), 0,
                             settings.number(setting::kGroupStreamsMaxStandbyReplicas)},
        .task_offset_interval = {settings.number(setting::kGroupStreamsTaskOffsetIntervalMs),
                                 settings.number(setting::kGroupStreamsMinTaskOffsetIntervalMs),
                                 INT32_MAX},
        .acceptable_recovery_lag = {settings.number(setting::kGroupStreamsAcceptableRecoveryLag), 0,
                                    INT64_MAX},
        .rack_tags = settings.list(setting::kGroupStreamsRackAwareAssignmentTags)};
}

}  // namespace

coordinator::GroupSettings group_settings(const Settings& settings) {
    const auto number = [&settings](NumberKey name) {
        return static_cast<int32_t>(settings.number(name));
    };
    return {.min_session_timeout_ms = number(setting::kGroupMinSessionTimeoutMs),
            .max_session_timeout_ms = number(setting::kGroupMaxSessionTimeoutMs),
            .initial_rebalance_delay_ms = number(setting::kGroupInitialRebalanceDelayMs),
            .max_size = static_cast<size_t>(settings.number(setting::kGroupMaxSize)),
            .offset_metadata_max_bytes =
                static_cast<size_t>(settings.number(setting::kOffsetMetadataMaxBytes)),
            .offsets_retention_ms = settings.number(setting::kOffsetsRetentionMinutes) * 60'000,
            .offsets_check_interval_ms = settings.number(setting::kOffsetsRetentionCheckIntervalMs),
            .consumer = consumer_settings(settings),
            .share = share_settings(settings),
            .streams = streams_settings(settings)};
}

GroupCoordinators::GroupCoordinators(const Services& services,
                                     server::Frontend& frontend,
                                     TransactionAdmission& transactions,
                                     ShareStateClient& share_state,
                                     const ShareReporter& share_reporter)
    : Coordinators(services, kGroupTopic),
      node_(services.node),
      metadata_(services.metadata),
      partitions_(services.partitions),
      transactions_(transactions),
      settings_(std::make_unique<coordinator::GroupSettings>()),
      share_reporter_(share_reporter),
      share_state_(std::make_unique<ShareStateDriver>(*this, frontend, share_state)),
      internal_topics_(std::make_unique<InternalTopicCreator>(services)) {
    on_settings(node_.settings);
    transactions.route_markers(kGroupTopic, *this);
    frontend.add_apis(*this, server::group_apis());
    frontend.add_apis(*this, server::heartbeat_group_apis());
    frontend.add_apis(*this, server::share_offset_apis());
}

GroupCoordinators::~GroupCoordinators() = default;

Task<> GroupCoordinators::stop() {
    co_await share_state_->close();
    co_await internal_topics_->close();
    co_await Coordinators::stop();
}

const coordinator::GroupSettings& GroupCoordinators::settings() const { return *settings_; }

void GroupCoordinators::on_settings(const Settings& settings) {
    *settings_ = group_settings(settings);
    settings_->faults = node_.faults;
    for (const auto& [key, one] : all()) hosted(*one).catch_up();
}

void GroupCoordinators::on_metadata(const metadata::MetadataImage& image) {
    for (const auto& [key, one] : all()) hosted(*one).catch_up();
    Coordinators::on_metadata(image);
}

std::unique_ptr<coordinator::Machine> GroupCoordinators::make_machine() {
    return std::make_unique<coordinator::HostedGroups>(runtime(), metadata_, *settings_);
}

int64_t GroupCoordinators::codec_id() const {
    return node_.settings.number(setting::kOffsetsTopicCompressionCodec);
}

Task<Status> forget_request(GroupCoordinators& groups,
                            PartitionKey key,
                            coordinator::Ticket ticket) {
    groups.forget(key, ticket);
    co_return Status();
}

void GroupCoordinators::on_topics_deleted(const std::set<std::string>& names) {
    for (const auto& [key, one] : all()) runtime().spawn(drop_topics(*one, names));
}

Task<> GroupCoordinators::drop_topics(One& one, std::set<std::string> names) {
    auto& groups = static_cast<coordinator::Groups&>(*one.machine);
    auto drop = [&groups, &names](coordinator::Turn turn) { groups.topics_deleted(names, turn); };
    auto telling = one.state.tell(drop);
    co_await std::move(telling);
}

Task<Status> GroupCoordinators::end_transaction(PartitionKey key, TransactionMarker marker) {
    const coordinator::Ticket ticket{router().next_ticket()};
    auto write = [marker](coordinator::Groups&, coordinator::Ticket asked, coordinator::Turn turn) {
        coordinator::Write end{.marker = marker};
        end.replies.push_back({asked, coordinator::Answer::of(ErrorCode::none), {}});
        turn.effects.writes.push_back(std::move(end));
    };
    auto writing = ask<ErrorCode>(key, ticket, write);
    const Result<ErrorCode> written = co_await std::move(writing);
    if (!written) co_return std::unexpected(written.error());
    co_return Status();
}

coordinator::HostedGroups& GroupCoordinators::hosted(const One& one) {
    return static_cast<coordinator::HostedGroups&>(*one.machine);
}

Task<const coordinator::Groups*> GroupCoordinators::readable(PartitionKey key) const {
    while (true) {
        const auto one = all().find(key);
        if (one == all().end() || !one->second->state.is_serving()) co_return nullptr;
        coordinator::HostedGroups& groups = hosted(*one->second);
        if (!groups.is_on_worker()) co_return &groups;
        (void)co_await groups.returned().wait();
    }
}

Task<std::optional<bool>> GroupCoordinators::has_members(PartitionKey key, std::string group) {
    if (const ShardIndex owner = router().owner_of(key); owner != runtime().shard()) {
        auto work = [&](GroupCoordinators& there) { return there.has_members(key, group); };
        co_return co_await on(owner, work);
    }
    const coordinator::Groups* const groups = co_await readable(key);
    if (groups == nullptr) co_return std::nullopt;
    const coordinator::ClassicGroup* const found = groups->find(group);
    co_return found != nullptr && !found->members().empty();
}

Task<> GroupCoordinators::report(std::vector<GroupPosition>& positions,
                                 std::vector<GroupRebalances>& rebalances) const {
    for (const PartitionKey& key : led()) {
        for (std::optional<std::string> next = ""; next;) {
            const coordinator::Groups* const found = co_await readable(key);
            if (found == nullptr) break;
            const coordinator::Groups& groups = *found;
            if (next->empty()) {
                for (auto& [group, cause, count] : groups.rebalance_counts())
                    rebalances.push_back({std::move(group), cause, count});
            }
            const size_t slice_end = positions.size() + coordinator::PeriodicWalk::kSlice;
            const auto add = [&](const std::string& group, const auto& topics) {
                for (const auto& [topic, partitions] : topics) {
                    for (const auto& [index, committed] : partitions) {
                        positions.push_back(
                            {group, topic, PartitionIndex{index}, Offset{committed.offset}});
                    }
                }
                return positions.size() < slice_end;
            };
            next = groups.offsets().visit_from(*next, add);
            co_await runtime().yield();
        }
    }
}

GroupsFeature make_groups(const Services& services,
                          server::Frontend& frontend,
                          TransactionAdmission& transactions,
                          ShareStateClient& share_state,
                          const ShareReporter& share_reporter) {
    auto groups = std::make_unique<GroupCoordinators>(services, frontend, transactions, share_state,
                                                      share_reporter);
    GroupCoordinators& made = *groups;
    return {std::move(groups), made, made};
}

}  // namespace ottla::broker
