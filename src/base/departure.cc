// SPDX-License-Identifier: Apache-2.0
#include "base/departure.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/iso_time.h"
#include "base/uuid.h"

namespace ottla::departure {
namespace {

/// Of each kind of finding.
constexpr size_t kMaxSentences = 10;

bool is_leaving(const Places& leaving, const Place& place) {
    return leaving.contains({place.broker}) || leaving.contains(place);
}

/// Logs whose end is unknown may differ.
bool can_replace(const Copy& staying, const Copy& leaving) {
    if (staying.is_complete || leaving.is_complete) return staying.is_complete;
    return leaving.end_offset >= 0 && std::tuple(staying.last_epoch, staying.end_offset) >=
                                          std::tuple(leaving.last_epoch, leaving.end_offset);
}

struct PartitionCopies {
    std::vector<const Copy*> leaving;
    std::vector<const Copy*> staying;
    std::vector<Place> retiring;
    bool has_complete = false;

    [[nodiscard]] bool is_lost() const {
        return std::ranges::any_of(leaving, [this](const Copy* gone) {
            return std::ranges::none_of(
                staying, [gone](const Copy* kept) { return can_replace(*kept, *gone); });
        });
    }
};

std::map<int32_t, PartitionCopies> by_partition(const Topic& topic,
                                                const Places& leaving,
                                                const Places& retiring) {
    std::map<int32_t, PartitionCopies> partitions;
    for (const Copy& copy : topic.copies) {
        PartitionCopies& one = partitions[copy.partition];
        one.has_complete = one.has_complete || copy.is_complete;
        if (is_leaving(leaving, copy.place)) {
            one.leaving.push_back(&copy);
        } else if (retiring.contains({copy.place.broker})) {
            one.retiring.push_back({copy.place.broker});
        } else if (retiring.contains(copy.place)) {
            one.retiring.push_back(copy.place);
        } else {
            one.staying.push_back(&copy);
        }
    }
    return partitions;
}

void judge_topic(const Topic& topic, const Holdings& holdings, bool is_blind, Verdict& verdict) {
    int32_t affected = 0;
    int32_t lost = 0;
    int32_t complete = 0;
    for (const auto& [index, copies] : by_partition(topic, verdict.leaving, holdings.retiring)) {
        complete += copies.has_complete ? 1 : 0;
        affected += copies.leaving.empty() ? 0 : 1;
        if (topic.kind == Kind::live || !copies.is_lost()) continue;
        ++lost;
        verdict.retiring.insert(copies.retiring.begin(), copies.retiring.end());
    }
    const auto add = [&topic](std::vector<Finding>& findings, int32_t partitions) {
        findings.push_back({topic.kind, topic.name, topic.id, topic.expires_ms, partitions});
    };
    if (lost > 0) {
        add(verdict.lost, lost);
    } else if (topic.kind == Kind::deleted && is_blind && complete < topic.partitions) {
        add(verdict.unseen, topic.partitions - complete);
    } else if (affected > 0) {
        add(topic.kind == Kind::live ? verdict.replicas : verdict.fewer, affected);
    }
}

void judge_metadata(const Holdings& holdings, Verdict& verdict) {
    for (const Place& place : holdings.metadata_logs) {
        if (verdict.leaving.contains(place) && !verdict.leaving.contains({place.broker}))
            verdict.metadata_logs.insert(place);
    }
    for (const int32_t voter : holdings.voters) {
        if (verdict.leaving.contains({voter})) {
            verdict.leaving_voters.push_back(voter);
        } else if (!holdings.retiring.contains({voter})) {
            ++verdict.staying_voters;
        }
    }
    verdict.keeps_majority =
        verdict.leaving_voters.empty() || verdict.staying_voters * 2 > holdings.voters.size();
}

std::string describe(const Finding& finding) {
    std::string details =
        fmt::format("{} partition(s), id {}", finding.partitions, ottla::to_string(finding.id));
    if (finding.kind == Kind::deleted && finding.expires_ms > 0 && finding.expires_ms != INT64_MAX)
        details += ", expires " + format_date_time(WallTime{finding.expires_ms});
    return fmt::format("the {} {} ({})",
                       finding.kind == Kind::deleted ? "deleted topic" : "set-aside logs of topic",
                       finding.name, details);
}

std::string loss_sentence(const Verdict& verdict, const Finding& finding) {
    return fmt::format("the last copy of {} is on {}", describe(finding),
                       to_string(verdict.leaving));
}

template <class Items, class Sentence>
void add_sentences(std::vector<std::string>& lines, const Items& items, Sentence sentence) {
    size_t count = 0;
    for (const auto& item : items) {
        if (count++ == kMaxSentences)
            return lines.push_back(
                fmt::format("the same holds for {} more", items.size() - kMaxSentences));
        lines.push_back(sentence(item));
    }
}

}  // namespace

int64_t Verdict::replica_count() const {
    int64_t count = 0;
    for (const Finding& finding : replicas) count += finding.partitions;
    return count;
}

Verdict judge(const Places& leaving, const Holdings& holdings) {
    Verdict verdict;
    verdict.leaving = leaving;
    verdict.unknown = holdings.unknown;
    const bool is_blind = std::ranges::any_of(leaving, [&holdings](const Place& place) {
        return std::ranges::any_of(holdings.unknown, [&place](const auto& one) {
            return is_leaving({place}, one.first) || is_leaving({one.first}, place);
        });
    });
    for (const Topic& topic : holdings.topics) judge_topic(topic, holdings, is_blind, verdict);
    for (auto* findings : {&verdict.replicas, &verdict.lost, &verdict.fewer, &verdict.unseen})
        std::ranges::sort(*findings, {},
                          [](const Finding& one) { return std::tie(one.name, one.id); });
    judge_metadata(holdings, verdict);
    return verdict;
}

std::string to_string(const Places& places) {
    std::vector<int32_t> brokers;
    std::vector<std::string> parts;
    for (const Place& place : places) {
        if (place.log_dir.empty()) {
            brokers.push_back(place.broker);
        } else {
            parts.push_back(fmt::format("{} of broker {}", place.log_dir, place.broker));
        }
    }
    if (!brokers.empty())
        parts.push_back(
            fmt::format("broker{} {}", brokers.size() > 1 ? "s" : "", fmt::join(brokers, ", ")));
    return fmt::format("{}", fmt::join(parts, " and "));
}

std::vector<std::string> describe(const Verdict& verdict) {
    const std::string places = to_string(verdict.leaving);
    std::vector<std::string> lines;
    add_sentences(lines, verdict.lost,
                  [&](const Finding& one) { return loss_sentence(verdict, one); });
    if (!verdict.retiring.empty())
        lines.push_back(
            fmt::format("the copies on {} do not count, because of a cordon or a decommission",
                        to_string(verdict.retiring)));
    add_sentences(lines, verdict.unseen, [&](const Finding& one) {
        return fmt::format(
            "no complete copy of {} is known to stay, but {} may have one: keep the disks, because "
            "an undelete needs the broker to run with them",
            describe(one), places);
    });
    add_sentences(lines, verdict.fewer, [&](const Finding& one) {
        return fmt::format("fewer copies of {} remain without {}: {}", describe(one), places,
                           one.kind == Kind::deleted
                               ? "`ottla topic undelete` replicates it again, now or later"
                               : "to keep them all, adopt it first with `ottla topic undelete`");
    });
    add_sentences(lines, verdict.unknown, [](const auto& one) {
        return fmt::format("the trash and the set-aside logs of {} are unknown: {}",
                           to_string({one.first}), one.second);
    });
    return lines;
}

std::string describe_loss(const Verdict& verdict) {
    if (verdict.lost.empty()) return {};
    const Finding& first = verdict.lost.front();
    return fmt::format(
        "{0}{1}. To keep it, run `ottla topic undelete {2}`, so that it moves like any other "
        "topic. To give it up, run `ottla topic purge {2}`{3}",
        loss_sentence(verdict, first),
        verdict.lost.size() > 1 ? fmt::format(", like that of {} more", verdict.lost.size() - 1)
                                : "",
        first.name, first.kind == Kind::deleted ? ", or wait until it expires" : "");
}

}  // namespace ottla::departure
