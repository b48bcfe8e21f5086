// SPDX-License-Identifier: Apache-2.0
#include "controller/broker_news.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/uuid.h"
#include "controller/event_counters.h"
#include "metadata/slow_disks.h"

namespace ottla::controller {
namespace {

struct Lost {
    size_t moved = 0;
    size_t leaderless = 0;
    size_t isrs = 0;
};

bool is_in_isr(const metadata::Partition& partition, BrokerId id) {
    return std::ranges::find(partition.isr, id) != partition.isr.end();
}

Lost lost_by(BrokerId id, const metadata::MetadataChanges& changes) {
    Lost lost;
    for (const metadata::TopicChange& change : changes.topics) {
        if (!change.before || !change.after) continue;
        for (const PartitionIndex index : change.partitions) {
            const metadata::Partition* const old = change.before->partition(index);
            const metadata::Partition* const now = change.after->partition(index);
            if (old != nullptr && is_in_isr(*old, id) && !is_in_isr(*now, id)) ++lost.isrs;
            if (old == nullptr || old->leader != id || now->leader == id) continue;
            ++(now->leader == kNoBroker ? lost.leaderless : lost.moved);
        }
    }
    return lost;
}

std::string leadership(const Lost& lost) {
    std::string text;
    if (lost.moved > 0)
        text += fmt::format(
            "; leadership of {} partition(s) moved to other "
            "brokers",
            lost.moved);
    if (lost.leaderless > 0) {
        text += fmt::format("; {} partition(s) have no leader until an in-sync replica returns",
                            lost.leaderless);
    }
    if (lost.isrs > 0) text += fmt::format("; it left the ISR of {} partition(s)", lost.isrs);
    return text;
}

/// Leaders that were neither in sync nor eligible.
void tell_unclean_elections(const metadata::MetadataChanges& changes,
                            std::vector<BrokerNews>& news) {
    constexpr size_t kMostNamed = 10;
    size_t count = 0;
    std::vector<std::string> named;
    for (const metadata::TopicChange& change : changes.topics) {
        if (!change.before || !change.after) continue;
        for (const PartitionIndex index : change.partitions) {
            const metadata::Partition* const old = change.before->partition(index);
            const metadata::Partition* const now = change.after->partition(index);
            if (old == nullptr || !is_unclean_election(*old, *now) || ++count > kMostNamed)
                continue;
            named.push_back(fmt::format("{}-{} (broker {})", change.after->name, index.value(),
                                        now->leader.value()));
        }
    }
    if (count == 0) return;
    news.push_back({LogLevel::warning,
                    fmt::format("unclean leader election for {} partition(s), acknowledged records "
                                "may be lost: {}{}",
                                count, fmt::join(named, ", "), count > kMostNamed ? ", ..." : "")});
}

void tell_slow_disks(const metadata::SlowDisks& before,
                     const metadata::SlowDisks& after,
                     std::vector<BrokerNews>& news) {
    const auto tell = [&news](const auto& some, const auto& others, LogLevel level,
                              std::string_view what) {
        for (const metadata::SlowDisks::Disk& disk : some.all()) {
            if (others.has(disk.broker, disk.directory)) continue;
            news.push_back({level, fmt::format("log directory {} of broker {} {}",
                                               to_string(disk.directory), disk.broker.value(), what)});
        }
    };
    tell(after, before, LogLevel::warning, "is slow: its replicas leave the ISRs that can spare them");
    tell(before, after, LogLevel::info, "no longer counts as slow");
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
            news.push_back(
                {LogLevel::info, fmt::format("broker {} is in controlled shutdown{}", id.value(),
                                             leadership(lost_by(id, changes)))});
        } else if (was_live && !is_live) {
            const bool is_wanted = before.broker(id)->in_controlled_shutdown;
            news.push_back({is_wanted ? LogLevel::info : LogLevel::warning,
                            fmt::format("broker {} was fenced{}", id.value(),
                                        leadership(lost_by(id, changes)))});
        }
    }
    tell_slow_disks(metadata::SlowDisks(before), metadata::SlowDisks(after), news);
    tell_unclean_elections(changes, news);
    return news;
}

std::vector<BrokerNews> handover_news(const metadata::MetadataImage& image,
                                      const Changes& changes) {
    std::vector<BrokerNews> news;
    for (const auto& [kind, tally] : changes.elections) {
        const auto [outcome, cause] = kind;
        const metadata::TopicPtr topic = image.topic(tally.first.first);
        if (!is_planned(cause) || topic == nullptr) continue;
        const std::string which =
            fmt::format("{} partition(s) (cause: {}, first: {}-{})", tally.count, cause_name(cause),
                        topic->name, tally.first.second.value());
        if (outcome == ElectionOutcome::elected) {
            news.push_back({LogLevel::info, "elected new leaders for " + which});
            continue;
        }
        news.push_back(
            {LogLevel::warning,
             outcome == ElectionOutcome::dropped
                 ? fmt::format("the handover of {} timed out, so their leaders stay", which)
                 : fmt::format("the handover of {} failed: no other replica caught up in time, so "
                               "records with acks=1 may be lost, or the ISR may be too small",
                               which)});
    }
    return news;
}

}  // namespace ottla::controller
