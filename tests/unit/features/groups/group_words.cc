// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/features/groups/group_words.h"

#include <fmt/format.h>

#include "features/groups/consumer/client_blobs.h"
#include "features/groups/groups.h"
#include "protocol/coordinator_record.h"

namespace ottla::coordinator {

namespace {

constexpr std::string_view kUuid = "-00000000-0000-0000-0000-0000000000";

std::string topic_name(const Uuid& id) {
    const std::string text(id.bytes.begin(), id.bytes.end());
    return text.substr(0, text.find('\0'));
}

std::string code(int16_t error) { return std::string(name_of(static_cast<ErrorCode>(error))); }

std::string or_ok(int16_t error) { return error == 0 ? "ok" : code(error); }

std::string words(const protocol::JoinGroupResponse& answer) {
    if (answer.error_code != 0) {
        return fmt::format("refused {}{}", code(answer.error_code),
                           answer.member_id.empty() ? "" : ", as " + answer.member_id);
    }
    std::string text = fmt::format(
        "generation {} as {}, protocol {}, leader {}", answer.generation_id, answer.member_id,
        answer.protocol_name.value_or("-"), answer.leader.empty() ? "-" : answer.leader);
    if (answer.skip_assignment) text += ", skip the assignment";
    for (const auto& member : answer.members) {
        text += fmt::format("{}{}", &member == &answer.members.front() ? ", members " : " ",
                            member.member_id);
    }
    return text;
}

/// Stories of classic groups assign words; what a coordinator assigns is for consumers.
std::string assigned_text(const Buffer& assignment) {
    const std::string_view text = assignment.text();
    if (text.find('\0') == std::string_view::npos) return std::string(text);
    std::string partitions;
    for (const auto& topic : read_assignment(assignment)->assigned_partitions) {
        for (const int32_t partition : topic.partitions) {
            partitions +=
                fmt::format("{}{}-{}", partitions.empty() ? "" : " ", topic.topic, partition);
        }
    }
    return partitions;
}

std::string words(const protocol::SyncGroupResponse& answer) {
    if (answer.error_code != 0) return "sync refused " + code(answer.error_code);
    return fmt::format("assigned '{}' ({} {})", assigned_text(answer.assignment),
                       answer.protocol_type.value_or("-"), answer.protocol_name.value_or("-"));
}

std::string words(const protocol::HeartbeatResponse& answer) {
    return "heartbeat " + or_ok(answer.error_code);
}

std::string words(const protocol::LeaveGroupResponse& answer) {
    std::string text = "left " + or_ok(answer.error_code);
    for (const auto& member : answer.members) {
        const std::string who =
            member.member_id.empty() ? member.group_instance_id.value_or("") : member.member_id;
        text += fmt::format(", {} {}", who, or_ok(member.error_code));
    }
    return text;
}

template <class Answer>
std::string partition_codes(std::string text, const Answer& answer) {
    for (const auto& topic : answer.topics) {
        for (const auto& partition : topic.partitions) {
            text += fmt::format(" {}-{} {}", topic.name, partition.partition_index,
                                or_ok(partition.error_code));
        }
    }
    return text;
}

std::string words(const protocol::OffsetCommitResponse& answer) {
    return partition_codes("commit", answer);
}

std::string words(const protocol::TxnOffsetCommitResponse& answer) {
    return partition_codes("commit in transaction", answer);
}

std::string words(const protocol::OffsetDeleteResponse& answer) {
    if (answer.error_code != 0) return "delete offsets refused " + code(answer.error_code);
    return partition_codes("delete offsets", answer);
}

std::string words(const protocol::OffsetFetchResponse::OffsetFetchResponseGroup& answer) {
    std::string text = fmt::format("offsets of {}", answer.group_id);
    if (answer.error_code != 0) return text + " refused " + code(answer.error_code);
    for (const auto& topic : answer.topics) {
        for (const auto& one : topic.partitions) {
            text += fmt::format(" {}-{}={}", topic.name, one.partition_index, one.committed_offset);
            if (!one.metadata.value_or("").empty()) text += fmt::format("'{}'", *one.metadata);
            if (one.error_code != 0) text += " " + code(one.error_code);
        }
    }
    return text;
}

std::string words(const std::vector<protocol::ListGroupsResponse::ListedGroup>& groups) {
    std::string text = "groups";
    for (const auto& group : groups) {
        text +=
            fmt::format(" {} ({} {} {})", group.group_id, group.group_type,
                        group.protocol_type.empty() ? "-" : group.protocol_type, group.group_state);
    }
    return text;
}

std::string words(const std::vector<protocol::DescribeGroupsResponse::DescribedGroup>& groups) {
    std::string text;
    for (const auto& group : groups) {
        text +=
            fmt::format("{}{} is {}", text.empty() ? "" : "; ", group.group_id, group.group_state);
        if (group.error_code != 0) {
            text +=
                fmt::format(", {} '{}'", code(group.error_code), group.error_message.value_or(""));
        }
        if (!group.protocol_data.empty()) text += ", protocol " + group.protocol_data;
        for (const auto& member : group.members) {
            text +=
                fmt::format(", {}{} from {} {} has '{}'", member.member_id,
                            member.group_instance_id ? "=" + *member.group_instance_id : "",
                            member.client_id, member.client_host, member.member_assignment.text());
        }
    }
    return text;
}

std::string words(
    const std::vector<protocol::DeleteGroupsResponse::DeletableGroupResult>& results) {
    std::string text = "deleted";
    for (const auto& result : results) {
        text += fmt::format(" {} {}", result.group_id, or_ok(result.error_code));
    }
    return text;
}

template <class Topics>
std::string partition_names(const Topics& topics) {
    std::string text;
    for (const auto& topic : topics) {
        for (const int32_t partition : topic.partitions) {
            text += fmt::format(" {}-{}", topic_name(topic.topic_id), partition);
        }
    }
    return text.empty() ? " nothing" : text;
}

std::string words(const protocol::ConsumerGroupHeartbeatResponse& answer) {
    if (answer.error_code != 0) {
        return fmt::format("refused {}: {}", code(answer.error_code),
                           answer.error_message.value_or(""));
    }
    std::string text = fmt::format("epoch {}", answer.member_epoch);
    if (answer.assignment) {
        text += ", reads" + partition_names(answer.assignment->topic_partitions);
    }
    return text;
}

std::string words(const protocol::ConsumerGroupDescribeResponse::DescribedGroup& group) {
    if (group.error_code != 0) {
        return fmt::format("{} refused {}: {}", group.group_id, code(group.error_code),
                           group.error_message.value_or(""));
    }
    std::string text =
        fmt::format("{} is {}, epoch {}, assigned for {} by {}", group.group_id, group.group_state,
                    group.group_epoch, group.assignment_epoch, group.assignor_name);
    for (const auto& member : group.members) {
        text += fmt::format(", {}{} at {} reads{}", member.member_id,
                            member.member_type == 0 ? " (classic)" : "", member.member_epoch,
                            partition_names(member.assignment.topic_partitions));
        if (member.target_assignment != member.assignment) {
            text += " and should read" + partition_names(member.target_assignment.topic_partitions);
        }
    }
    return text;
}

template <class... Answers>
std::string any_words(const Answer& answer) {
    std::string text = "an answer of a type that no story knows";
    const auto attempt = [&text](const auto* known) {
        if (known != nullptr) text = words(*known);
    };
    (attempt(answer.as<Answers>()), ...);
    return text;
}

std::string group_record(const protocol::GroupMetadataKey& key,
                         const protocol::GroupMetadataValue& value) {
    std::string text = fmt::format("group {}, generation {}, {} {}", key.group, value.generation,
                                   value.protocol_type.empty() ? "-" : value.protocol_type,
                                   value.protocol.value_or("-"));
    for (const auto& member : value.members) {
        text += fmt::format(", {}='{}'", member.member_id, assigned_text(member.assignment));
    }
    return text;
}

template <class Key>
Key key_of(const StateRecord& record) {
    return *protocol::decode_record_key<Key>(record.key);
}
template <class Value>
Value value_of(const StateRecord& record) {
    return protocol::decode_record_value<Value>(*record.value)->value;
}

std::string with_epochs(
    const std::vector<protocol::ConsumerGroupCurrentMemberAssignmentValue::TopicPartitions>&
        topics) {
    std::string text;
    for (const auto& topic : topics) {
        for (size_t i = 0; i < topic.partitions.size(); ++i) {
            text += fmt::format(" {}-{}@{}", topic_name(topic.topic_id), topic.partitions[i],
                                topic.assignment_epochs->at(i));
        }
    }
    return text.empty() ? " nothing" : text;
}

std::string current_words(const StateRecord& record) {
    const auto key = key_of<protocol::ConsumerGroupCurrentMemberAssignmentKey>(record);
    if (!record.value) return key.member_id + " reads nothing any more";
    const auto value = value_of<protocol::ConsumerGroupCurrentMemberAssignmentValue>(record);
    constexpr std::string_view kStates[] = {"", ", must give up", ", waits for more"};
    std::string text = fmt::format("{} at epoch {} (before {}) reads{}{}", key.member_id,
                                   value.member_epoch, value.previous_member_epoch,
                                   with_epochs(value.assigned_partitions), kStates[value.state]);
    if (value.state == 1) text += with_epochs(value.partitions_pending_revocation);
    return text;
}

std::string member_words(const StateRecord& record) {
    const auto key = key_of<protocol::ConsumerGroupMemberMetadataKey>(record);
    if (!record.value) return "no member " + key.member_id;
    const auto value = value_of<protocol::ConsumerGroupMemberMetadataValue>(record);
    std::string text = fmt::format("member {}", key.member_id);
    if (value.instance_id) text += "=" + *value.instance_id;
    if (value.classic_member_metadata) text += " (classic)";
    text += fmt::format(" subscribes to {}", fmt::join(value.subscribed_topic_names, ","));
    if (!value.subscribed_topic_regex.value_or("").empty()) {
        text += fmt::format("`{}`", *value.subscribed_topic_regex);
    }
    return text;
}

std::string target_words(const StateRecord& record) {
    const auto key = key_of<protocol::ConsumerGroupTargetAssignmentMemberKey>(record);
    if (!record.value) return "no target for " + key.member_id;
    const auto value = value_of<protocol::ConsumerGroupTargetAssignmentMemberValue>(record);
    return fmt::format("{} should read{}", key.member_id, partition_names(value.topic_partitions));
}

std::string expression_words(const StateRecord& record) {
    const auto key = key_of<protocol::ConsumerGroupRegularExpressionKey>(record);
    if (!record.value) return fmt::format("no `{}`", key.regular_expression);
    return fmt::format(
        "`{}` matches {}", key.regular_expression,
        fmt::join(value_of<protocol::ConsumerGroupRegularExpressionValue>(record).topics, ","));
}

/// Records of consumer groups; nothing for others.
std::string consumer_words(int16_t type, const StateRecord& record) {
    switch (type) {
        case 3: {
            const auto key = key_of<protocol::ConsumerGroupMetadataKey>(record);
            if (!record.value) return "no consumer group " + key.group_id;
            return fmt::format("consumer group {}, epoch {}", key.group_id,
                               value_of<protocol::ConsumerGroupMetadataValue>(record).epoch);
        }
        case 4: return "no old partition metadata";
        case 5: return member_words(record);
        case 6:
            if (!record.value) return "no targets";
            return fmt::format(
                "targets for epoch {}",
                value_of<protocol::ConsumerGroupTargetAssignmentMetadataValue>(record)
                    .assignment_epoch);
        case 7: return target_words(record);
        case 8: return current_words(record);
        case 16: return expression_words(record);
        default: return "";
    }
}

}  // namespace

std::string in_words(const Answer& answer) {
    return any_words<protocol::JoinGroupResponse, protocol::SyncGroupResponse,
                     protocol::HeartbeatResponse, protocol::LeaveGroupResponse,
                     protocol::OffsetCommitResponse, protocol::TxnOffsetCommitResponse,
                     protocol::OffsetDeleteResponse, protocol::ConsumerGroupHeartbeatResponse,
                     protocol::ConsumerGroupDescribeResponse::DescribedGroup,
                     protocol::OffsetFetchResponse::OffsetFetchResponseGroup,
                     std::vector<protocol::ListGroupsResponse::ListedGroup>,
                     std::vector<protocol::DescribeGroupsResponse::DescribedGroup>,
                     std::vector<protocol::DeleteGroupsResponse::DeletableGroupResult>>(answer);
}

std::string in_words(const StateRecord& record) {
    const int16_t type = *protocol::record_type(record.key);
    if (type == protocol::OffsetCommitKey::kRecordType) {
        const auto key = *protocol::decode_record_key<protocol::OffsetCommitKey>(record.key);
        const std::string name = fmt::format("{} {}-{}", key.group, key.topic, key.partition);
        if (!record.value) return "no offset " + name;
        const auto stored =
            *protocol::decode_record_value<protocol::OffsetCommitValue>(*record.value);
        return fmt::format("offset {}={}{}", name, stored.value.offset,
                           stored.version == 1 ? ", expires by itself" : "");
    }
    if (const std::string text = consumer_words(type, record); !text.empty()) return text;
    const auto key = *protocol::decode_record_key<protocol::GroupMetadataKey>(record.key);
    if (!record.value) return "no group " + key.group;
    return group_record(
        key, protocol::decode_record_value<protocol::GroupMetadataValue>(*record.value)->value);
}

Uuid topic_id(std::string_view name) {
    Uuid id;
    std::ranges::copy(name.substr(0, id.bytes.size()), id.bytes.begin());
    return id;
}

std::string shorten_ids(std::string text) {
    for (size_t at = text.find(kUuid); at != std::string::npos; at = text.find(kUuid, at)) {
        text.replace(at, kUuid.size(), "-");
    }
    return text;
}

std::string full_id(const std::string& text) {
    const size_t dash = text.rfind('-');
    if (dash == std::string::npos) return text;
    return text.substr(0, dash) + std::string(kUuid) + text.substr(dash + 1);
}

}  // namespace ottla::coordinator
