// SPDX-License-Identifier: Apache-2.0
#include "controller/balancer/holdings.h"

#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "controller/placement.h"
#include "metadata/trash.h"

namespace ottla::balancer {

departure::Holdings kept_logs(const metadata::MetadataImage& image, const Usage& usage) {
    departure::Holdings holdings;
    std::set<std::tuple<Uuid, int32_t, BrokerId>> missing;
    std::map<Uuid, departure::Topic> set_aside;
    for (const auto& [id, broker] : image.brokers) {
        if (controller::is_cordoned(image, id))
            holdings.retiring.insert(departure::Place{id.value()});
        if (broker->fenced) holdings.unknown[{id.value()}] = "it is down";
        const UsageReport* const report = usage.of(id);
        if (broker->fenced || report == nullptr) continue;
        if (report->is_trash_truncated)
            holdings.unknown[{id.value()}] = "they are too many for its report";
        for (const auto& log : report->missing_trash)
            missing.emplace(log.topic_id, log.partition, id);
        for (const auto& log : report->set_aside) {
            departure::Topic& topic = set_aside[log.topic_id];
            topic.kind = departure::Kind::set_aside;
            topic.name = log.name;
            topic.id = log.topic_id;
            topic.copies.push_back(
                {{id.value()}, log.partition, false, log.last_epoch, log.end_offset});
        }
    }
    for (auto& [id, topic] : set_aside) holdings.topics.push_back(std::move(topic));
    for (const Uuid& id : metadata::TrashEntry::all_ids(image)) {
        const metadata::TrashEntry entry(image, id);
        const auto deleted = entry.deleted();
        if (!deleted) continue;
        departure::Topic topic{departure::Kind::deleted, deleted->name, id, deleted->partitions};
        int32_t index = 0;
        for (const metadata::DeletedPartition& partition : entry.partitions()) {
            for (const BrokerId broker : partition.complete) {
                if (image.broker(broker) != nullptr &&
                    !holdings.unknown.contains({broker.value()}) &&
                    !missing.contains({id, index, broker}))
                    topic.copies.push_back({{broker.value()}, index, true});
            }
            ++index;
        }
        holdings.topics.push_back(std::move(topic));
    }
    return holdings;
}

}  // namespace ottla::balancer
