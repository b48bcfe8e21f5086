// SPDX-License-Identifier: Apache-2.0
#include "controller/refusal.h"

#include <set>

namespace ottla::controller {

protocol::CreateTopicsResponse refuse(const protocol::CreateTopicsRequest& request,
                                      const Error& why) {
    protocol::CreateTopicsResponse response;
    for (const auto& topic : request.topics) {
        auto& result = response.topics.emplace_back();
        result.name = topic.name;
        result.error_code = wire_code(why.code);
        result.error_message = why.detail;
    }
    return response;
}

protocol::DeleteTopicsResponse refuse(const protocol::DeleteTopicsRequest& request,
                                      const Error& why) {
    protocol::DeleteTopicsResponse response;
    for (const auto& topic : request.topics) {
        response.responses.push_back({topic.name, topic.topic_id, wire_code(why.code), why.detail});
    }
    for (const Uuid& id : request.ottla_purge) {
        response.responses.push_back({std::nullopt, id, wire_code(why.code), why.detail});
    }
    for (const std::string& name : request.topic_names) {
        response.responses.push_back({name, {}, wire_code(why.code), why.detail});
    }
    return response;
}

protocol::CreatePartitionsResponse refuse(const protocol::CreatePartitionsRequest& request,
                                          const Error& why) {
    protocol::CreatePartitionsResponse response;
    for (const auto& topic : request.topics) {
        response.results.push_back({topic.name, wire_code(why.code), why.detail});
    }
    return response;
}

protocol::ElectLeadersResponse refuse(const protocol::ElectLeadersRequest& request,
                                      const Error& why) {
    protocol::ElectLeadersResponse response;
    response.error_code = wire_code(why.code);
    if (!request.topic_partitions) return response;
    for (const auto& topic : *request.topic_partitions) {
        auto& of_topic = response.replica_election_results.emplace_back();
        of_topic.topic = topic.topic;
        for (const int32_t index : topic.partitions) {
            of_topic.partition_result.push_back({index, wire_code(why.code), why.detail});
        }
    }
    return response;
}

protocol::DescribeUserScramCredentialsResponse refuse(
    const protocol::DescribeUserScramCredentialsRequest& request, const Error& why) {
    protocol::DescribeUserScramCredentialsResponse response;
    response.error_code = wire_code(why.code);
    response.error_message = why.detail;
    if (!request.users) return response;
    for (const auto& user : *request.users) {
        response.results.push_back({user.name, wire_code(why.code), why.detail, {}});
    }
    return response;
}

protocol::AlterPartitionReassignmentsResponse refuse(
    const protocol::AlterPartitionReassignmentsRequest& request, const Error& why) {
    protocol::AlterPartitionReassignmentsResponse response;
    response.error_code = wire_code(why.code);
    response.error_message = why.detail;
    for (const auto& topic : request.topics) {
        auto& of_topic = response.responses.emplace_back();
        of_topic.name = topic.name;
        for (const auto& one : topic.partitions) {
            of_topic.partitions.push_back({one.partition_index, wire_code(why.code), why.detail});
        }
    }
    return response;
}

protocol::ListPartitionReassignmentsResponse refuse(
    const protocol::ListPartitionReassignmentsRequest& request, const Error& why) {
    protocol::ListPartitionReassignmentsResponse response;
    response.error_code = wire_code(why.code);
    response.error_message = why.detail;
    if (!request.topics) return response;
    for (const auto& topic : *request.topics) {
        auto& of_topic = response.topics.emplace_back();
        of_topic.name = topic.name;
        for (const int32_t index : topic.partition_indexes) {
            of_topic.partitions.emplace_back().partition_index = index;
        }
    }
    return response;
}

protocol::CreateAclsResponse refuse(const protocol::CreateAclsRequest& request, const Error& why) {
    protocol::CreateAclsResponse response;
    response.results.resize(request.creations.size(), {wire_code(why.code), why.detail});
    return response;
}

protocol::DeleteAclsResponse refuse(const protocol::DeleteAclsRequest& request, const Error& why) {
    protocol::DeleteAclsResponse response;
    response.filter_results.resize(request.filters.size(), {wire_code(why.code), why.detail, {}});
    return response;
}

protocol::AlterClientQuotasResponse refuse(const protocol::AlterClientQuotasRequest& request,
                                           const Error& why) {
    protocol::AlterClientQuotasResponse response;
    for (const auto& entry : request.entries) {
        auto& told = response.entries.emplace_back();
        told.error_code = wire_code(why.code);
        told.error_message = why.detail;
        for (const auto& part : entry.entity) {
            told.entity.push_back({part.entity_type, part.entity_name});
        }
    }
    return response;
}

protocol::AlterUserScramCredentialsResponse refuse(
    const protocol::AlterUserScramCredentialsRequest& request, const Error& why) {
    std::set<std::string> users;
    for (const auto& one : request.deletions) users.insert(one.name);
    for (const auto& one : request.upsertions) users.insert(one.name);
    protocol::AlterUserScramCredentialsResponse response;
    for (const std::string& user : users) {
        response.results.push_back({user, wire_code(why.code), why.detail});
    }
    return response;
}

protocol::AlterReplicaLogDirsResponse refuse(const protocol::AlterReplicaLogDirsRequest& request,
                                             const Error& why) {
    protocol::AlterReplicaLogDirsResponse response;
    for (const auto& dir : request.dirs) {
        for (const auto& topic : dir.topics) {
            auto& answer = response.results.emplace_back();
            answer.topic_name = topic.name;
            for (const int32_t index : topic.partitions) {
                answer.partitions.push_back({index, wire_code(why.code)});
            }
        }
    }
    return response;
}

protocol::WriteTxnMarkersResponse refuse(const protocol::WriteTxnMarkersRequest& request,
                                         const Error& why) {
    protocol::WriteTxnMarkersResponse response;
    for (const auto& marker : request.markers) {
        auto& result = response.markers.emplace_back();
        result.producer_id = marker.producer_id;
        for (const auto& topic : marker.topics) {
            auto& answers = result.topics.emplace_back();
            answers.name = topic.name;
            for (const int32_t index : topic.partition_indexes) {
                answers.partitions.push_back({index, wire_code(why.code)});
            }
        }
    }
    return response;
}

}  // namespace ottla::controller
