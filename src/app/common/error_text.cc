// SPDX-License-Identifier: Apache-2.0
#include "app/common/error_text.h"

#include <fmt/format.h>

namespace ottla::app {
namespace {

struct Meaning {
    ErrorCode code;
    std::string_view text;
};

constexpr Meaning kMeanings[] = {
    {ErrorCode::unknown_server_error,
     "the broker hit an unexpected error; its log has the details"},
    {ErrorCode::offset_out_of_range, "the offset is outside the partition's log"},
    {ErrorCode::corrupt_message, "a record batch failed its checksum"},
    {ErrorCode::unknown_topic_or_partition, "the topic or partition does not exist"},
    {ErrorCode::unknown_topic_id, "the topic was deleted, or this broker does not know it yet"},
    {ErrorCode::leader_not_available, "the partition has no leader; see `ottla cluster health`"},
    {ErrorCode::not_leader_or_follower, "the partition's leader has changed"},
    {ErrorCode::request_timed_out,
     "the cluster did not finish in time, and the request may still take effect"},
    {ErrorCode::broker_not_available, "the broker is down or not registered"},
    {ErrorCode::replica_not_available, "this broker has no replica of the partition"},
    {ErrorCode::message_too_large, "the record exceeds the topic's max.message.bytes"},
    {ErrorCode::record_list_too_large, "the batch exceeds the topic's segment.bytes"},
    {ErrorCode::coordinator_load_in_progress,
     "the coordinator is still loading its state; try again"},
    {ErrorCode::coordinator_not_available,
     "the coordinator's internal topic has no leader or too few in-sync replicas"},
    {ErrorCode::not_coordinator, "the coordinator has moved to another broker; try again"},
    {ErrorCode::invalid_topic_exception,
     "a name has 1 to 249 letters, digits, '.', '_' or '-', and clients cannot write to internal "
     "topics"},
    {ErrorCode::not_enough_replicas,
     "fewer replicas are in sync than min.insync.replicas requires"},
    {ErrorCode::not_enough_replicas_after_append,
     "the record was written, but to fewer replicas than min.insync.replicas requires"},
    {ErrorCode::inconsistent_group_protocol,
     "the group or its other members use another protocol or assignor; a share group needs "
     "`consume --share`"},
    {ErrorCode::invalid_group_id, "the group id is empty or too long"},
    {ErrorCode::unknown_member_id, "the group has active members, or has removed this one"},
    {ErrorCode::illegal_generation, "the group has rebalanced since this member joined"},
    {ErrorCode::invalid_session_timeout, "the session timeout is outside the broker's limits"},
    {ErrorCode::rebalance_in_progress, "the group is rebalancing; try again"},
    {ErrorCode::topic_authorization_failed, "access to the topic is denied"},
    {ErrorCode::group_authorization_failed, "access to the group is denied"},
    {ErrorCode::cluster_authorization_failed, "this operation on the cluster is denied"},
    {ErrorCode::transactional_id_authorization_failed, "access to the transactional id is denied"},
    {ErrorCode::invalid_timestamp, "the timestamp is outside the topic's message.timestamp limits"},
    {ErrorCode::unsupported_version,
     "the broker or the cluster's metadata.version does not support this"},
    {ErrorCode::topic_already_exists, "a topic with this name exists"},
    {ErrorCode::invalid_partitions, "the partition count is invalid, and it can only grow"},
    {ErrorCode::invalid_replication_factor,
     "the replication factor exceeds the number of usable brokers"},
    {ErrorCode::invalid_replica_assignment,
     "the replica list is empty, repeats a broker or names an unusable one"},
    {ErrorCode::invalid_config, "a setting is unknown or has an invalid value"},
    {ErrorCode::not_controller, "this node is not the active controller"},
    {ErrorCode::invalid_request, "the broker considers the request invalid; its log may say why"},
    {ErrorCode::policy_violation, "a policy or limit of the cluster forbids this"},
    {ErrorCode::invalid_producer_epoch,
     "a newer producer has taken over, or the transaction timed out"},
    {ErrorCode::producer_fenced, "a newer producer has the same transactional id"},
    {ErrorCode::invalid_txn_state, "the transaction is in a state that does not allow this"},
    {ErrorCode::concurrent_transactions, "the previous transaction is still ending; try again"},
    {ErrorCode::security_disabled,
     "ACLs need an authorizer; start every node with "
     "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer and "
     "super.users"},
    {ErrorCode::kafka_storage_error, "the broker's disk is full or has failed"},
    {ErrorCode::log_dir_not_found, "the broker has no such directory in log.dirs"},
    {ErrorCode::reassignment_in_progress, "the partition is being reassigned"},
    {ErrorCode::no_reassignment_in_progress, "the partition is not being reassigned"},
    {ErrorCode::non_empty_group, "the group still has members; stop them first"},
    {ErrorCode::group_id_not_found, "the group does not exist"},
    {ErrorCode::group_max_size_reached, "the group has as many members as group.max.size allows"},
    {ErrorCode::group_subscribed_to_topic, "a member of the group still consumes the topic"},
    {ErrorCode::topic_deletion_disabled, "the brokers have delete.topic.enable=false"},
    {ErrorCode::fenced_leader_epoch, "the partition's leader has changed"},
    {ErrorCode::unknown_leader_epoch,
     "the broker has not learned of the partition's new leader yet"},
    {ErrorCode::offset_not_available, "the new leader is still catching up; try again"},
    {ErrorCode::preferred_leader_not_available, "the preferred replica is down or not in sync"},
    {ErrorCode::eligible_leaders_not_available, "no replica that could lead is running"},
    {ErrorCode::invalid_record, "the broker rejected the record; a compacted topic requires keys"},
    {ErrorCode::throttling_quota_exceeded,
     "the controller_mutation_rate quota is used up; try again later"},
    {ErrorCode::resource_not_found, "it does not exist"},
    {ErrorCode::transactional_id_not_found, "the transactional id does not exist or has expired"},
    {ErrorCode::broker_id_not_registered, "no broker with this id is registered"},
    {ErrorCode::duplicate_voter, "the controller is already a voter"},
    {ErrorCode::voter_not_found, "no voter has this id and directory id"},
};

}  // namespace

std::string error_text(const Error& error) {
    const std::string_view name = name_of(error.code);
    std::string text = error.detail.empty() ? std::string(name) : error.detail;
    // The broker's message for security_disabled does not say what to do.
    if (!text.ends_with(name) && error.code != ErrorCode::security_disabled) return text;
    for (const Meaning& meaning : kMeanings) {
        if (meaning.code != error.code || text.contains(meaning.text)) continue;
        if (text.ends_with('.')) text.pop_back();
        return fmt::format("{}: {}", text, meaning.text);
    }
    return text;
}

Status check_response(std::string_view subject,
                      int16_t code,
                      const std::optional<std::string>& message) {
    const auto error = static_cast<ErrorCode>(code);
    if (error == ErrorCode::none) return {};
    const bool has_message = message && !message->empty();
    return fail(error, fmt::format("{}: {}", subject,
                                   has_message ? std::string_view(*message) : name_of(error)));
}

}  // namespace ottla::app
