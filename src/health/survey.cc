// SPDX-License-Identifier: Apache-2.0
#include "health/survey.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::health {

protocol::DescribeClusterRequest view_request() {
    protocol::DescribeClusterRequest request;
    request.include_fenced_brokers = true;
    request.ottla_include_view = true;
    return request;
}

void SurveyedBroker::set_response(Result<protocol::DescribeClusterResponse> response,
                                  std::string_view cluster_id) {
    if (!response) {
        const Error& error = response.error();
        failure = error.detail.empty() ? std::string(name_of(error.code)) : error.detail;
    } else if (response->error_code != 0) {
        failure = name_of(static_cast<ErrorCode>(response->error_code));
    } else if (response->cluster_id != cluster_id) {
        failure = fmt::format("a broker of cluster {} listens there", response->cluster_id);
    } else if (response->ottla_node_id >= 0 && response->ottla_node_id != id) {
        failure = fmt::format("broker {} listens there", response->ottla_node_id);
    } else {
        view = *std::move(response);
    }
}

const SurveyedBroker* Survey::find(int32_t id) const {
    const auto found = std::ranges::find(brokers, id, &SurveyedBroker::id);
    return found == brokers.end() ? nullptr : &*found;
}

std::set<int32_t> Survey::unreachable() const {
    std::set<int32_t> ids;
    for (const SurveyedBroker& broker : brokers) {
        if (broker.is_unreachable()) ids.insert(broker.id);
    }
    return ids;
}

std::vector<const protocol::DescribeClusterResponse*> Survey::views() const {
    std::vector<const protocol::DescribeClusterResponse*> all;
    if (find(cluster.ottla_node_id) == nullptr) all.push_back(&cluster);
    for (const SurveyedBroker& broker : brokers) {
        if (broker.view) all.push_back(&*broker.view);
    }
    return all;
}

}  // namespace ottla::health
