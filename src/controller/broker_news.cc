// SPDX-License-Identifier: Apache-2.0
#include "controller/broker_news.h"

#include <fmt/format.h>

namespace ottla::controller {
namespace {

struct Lost {
    size_t moved = 0;
    size_t leaderless = 0;
};

Lost lost_by(BrokerId id, const metadata::MetadataChanges& changes) {
    Lost lost;
    for (const metadata::TopicChange& change : changes.topics) {
        if (!change.before || !change.after) continue;
        for (const PartitionIndex index : change.partitions) {
            const metadata::Partition* const old = change.before->partition(index);
            const metadata::Partition* const now = change.after->partition(index);
            if (old == nullptr || old->leader != id || now->leader == id) continue;
            ++(now->leader == kNoBroker ? lost.leaderless : lost.moved);
        }
    }
    return lost;
}

std::string leadership(const Lost& lost) {
    std::string text;
    if (lost.moved > 0) text += fmt::format("; others lead {} partition(s) for it", lost.moved);
    if (lost.leaderless > 0) {
        text += fmt::format("; {} partition(s) have no leader until a replica in sync comes back",
                            lost.leaderless);
    }
    return text;
}

}  // namespace

std::vector<BrokerNews> broker_news(const metadata::MetadataImage& before,
                                    const metadata::MetadataImage& after,
                                    const metadata::MetadataChanges& changes) {
    std::vector<BrokerNews> news;
    for (const BrokerId id : changes.brokers) {
        const metadata::Broker* const now = after.broker(id);
        const bool was_live = before.is_alive(id);
        const bool is_live = after.is_alive(id);
        if (now == nullptr) {
            news.push_back({LogLevel::info, fmt::format("broker {} is unregistered", id.value())});
        } else if (!was_live && is_live) {
            news.push_back({LogLevel::info, fmt::format("broker {} is live", id.value())});
        } else if (was_live && now->epoch != before.broker(id)->epoch) {
            // Partitions that nobody else can lead are its own again in a moment.
            const Lost lost{.moved = lost_by(id, changes).moved};
            news.push_back({LogLevel::info, fmt::format("broker {} has restarted{}", id.value(),
                                                        leadership(lost))});
        } else if (was_live && now->in_controlled_shutdown &&
                   !before.broker(id)->in_controlled_shutdown) {
            news.push_back({LogLevel::info, fmt::format("broker {} is stopping{}", id.value(),
                                                        leadership(lost_by(id, changes)))});
        } else if (was_live && !is_live) {
            const bool is_wanted = before.broker(id)->in_controlled_shutdown;
            news.push_back(
                {is_wanted ? LogLevel::info : LogLevel::warning,
                 fmt::format("broker {} is gone{}", id.value(), leadership(lost_by(id, changes)))});
        }
    }
    return news;
}

}  // namespace ottla::controller
