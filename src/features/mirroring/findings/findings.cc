// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/findings/findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>

#include "base/iso_time.h"
#include "base/printable.h"
#include "features/mirroring/findings/group_findings.h"
#include "metadata/extensions.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

constexpr std::array<std::string_view, 4> kSeverityNames{"obstacle", "loss", "lag", "note"};

bool is_at_source(const MirrorView& view, const security::Acl& acl) {
    return view.sync.source_acls && std::ranges::binary_search(*view.sync.source_acls, acl);
}

class Finder {
public:
    explicit Finder(const MirrorView& view) : view_(view), sync_(view.sync) {
        for (const TopicView& topic : view.topics) {
            if (topic.state != MirrorState::promoted) copied_[topic.id] = &topic;
        }
    }

    Findings run() {
        check_problems();
        for (const TopicView& topic : view_.topics) check_topic(topic);
        for (std::string& name : split_list(view_.excluded_settings))
            kept_settings_.insert(std::move(name));
        for (const PlannedTopic& topic : view_.planned) {
            for (std::string& name : shortened_settings(topic))
                kept_settings_.insert(std::move(name));
        }
        for (const PlannedTopic& topic : view_.planned) check_planned(topic);
        std::ranges::move(find_group_differences(view_), std::back_inserter(found_));
        for (const LocalAcl& acl : view_.acls) check_acl(acl);
        check_uncompared_acls();
        for (const Difference& one : sync_.settings)
            found_.push_back({Severity::note, "setting", one.text, one.cure});
        check_schemas();
        check_unknown();
        std::array<Findings, kSeverityNames.size()> by_severity;
        for (Finding& one : found_)
            by_severity.at(static_cast<size_t>(one.severity)).push_back(std::move(one));
        Findings sorted;
        for (Findings& some : by_severity) std::ranges::move(some, std::back_inserter(sorted));
        return sorted;
    }

private:
    [[nodiscard]] bool is_for(Purpose purpose) const { return view_.purpose == purpose; }

    /// One finding for all partitions of which `describe` says something.
    void add_for_partitions(const TopicView& topic,
                            Severity severity,
                            const char* kind,
                            std::string_view cure,
                            auto describe) {
        std::string text;
        int64_t others = -1;
        for (const PartitionView& partition : topic.partitions) {
            const std::string own = describe(partition);
            if (!own.empty() && ++others == 0)
                text = fmt::format("{}-{}{}", topic.name, partition.key.index.value(), own);
        }
        if (text.empty()) return;
        if (others > 0) text += fmt::format(" (and {} more partition(s))", others);
        // Its writers cannot be stopped, and no application needs it here.
        if (is_vendor_topic(topic.name)) severity = Severity::note;
        found_.push_back({severity, kind, std::move(text), std::string(cure), topic.name});
    }

    void check_problems() {
        for (const auto& [subject, problem] : sync_.problems) {
            const bool blocks =
                problem.blocks == Problem::Blocks::any_promotion ||
                (problem.blocks == Problem::Blocks::all_topics && view_.is_about_all);
            found_.push_back({blocks ? Severity::obstacle : Severity::note, "not_copied",
                              fmt::format("{}: {}", subject, problem.text)});
        }
    }

    void check_topic(const TopicView& topic) {
        // The records of any topic may name the newest schemas.
        const bool is_needed = !is_for(Purpose::set_up) && topic.name == metadata::kSchemasTopic &&
                               topic.state != MirrorState::promoted;
        if (!topic.is_named && !is_needed) return;
        if (topic.state == MirrorState::promoted) return check_promoted(topic);
        if (view_.is_deleted_at_source(topic)) {
            found_.push_back({Severity::note, "deleted_topic",
                              fmt::format("topic {} was deleted at the source, and its copy stays "
                                          "as it is",
                                          topic.name),
                              "delete it here if it is not needed", topic.name});
            return;
        }
        if (!is_for(Purpose::set_up)) check_progress(topic);
        check_old_records(topic);
        if (const auto theirs = sync_.source_topics.find(topic.id);
            theirs != sync_.source_topics.end())
            check_replicas(topic.name, topic.replicas, theirs->second.replicas);
        if (const auto theirs = sync_.source_retention.find(topic.name);
            theirs != sync_.source_retention.end())
            check_retention(topic.name, topic.retention, theirs->second);
    }

    void check_promoted(const TopicView& topic) {
        if (is_vendor_topic(topic.name)) return;
        add_for_partitions(topic, Severity::note, finding_kind::kLateRecords, "",
                           [](const PartitionView& one) {
                               return one.lag > 0 || one.may_differ ? ": " + one.problem : "";
                           });
    }

    void check_progress(const TopicView& topic) {
        const bool is_paused = topic.state == MirrorState::paused;
        if (is_paused)
            found_.push_back({Severity::obstacle, "paused",
                              fmt::format("topic {} is paused", topic.name),
                              is_for(Purpose::fail_over) ? "" : "resume it", topic.name});
        add_for_partitions(topic, Severity::obstacle, "stopped", "", [](const PartitionView& one) {
            return one.state == "stopped" ? " is stopped: " + one.problem : "";
        });
        add_for_partitions(topic, Severity::lag, "waiting", "", [](const PartitionView& one) {
            return one.state != "stopped" && !one.problem.empty() ? ": " + one.problem : "";
        });
        const char* const cure =
            is_for(Purpose::promote) ? "stop the source's producers, and wait for the copy" : "";
        add_for_partitions(topic, Severity::lag, "behind", cure, [&](const PartitionView& one) {
            if (one.lag > 0)
                return fmt::format(
                    ": the source ends at {}, and the copy at {}{}", one.source_end, one.log_end,
                    topic.retention.compacts ? ", so it may lack keys whose newer values lie ahead"
                                             : "");
            // Only a promotion has just read the source's end, so that it cannot be the older of the two.
            const auto end = sync_.source_ends.find(one.key);
            if (!is_for(Purpose::promote) || end == sync_.source_ends.end() ||
                end->second.value() >= one.log_end)
                return std::string();
            return fmt::format(": the source ended at {}, and the copy ends at {}",
                               end->second.value(), one.log_end);
        });
        if (sync_.topics_read_at) check_source_ends(topic);
    }

    void check_source_ends(const TopicView& topic) {
        const auto theirs = sync_.source_topics.find(topic.id);
        if (theirs != sync_.source_topics.end() &&
            theirs->second.partitions > topic.partitions.size())
            found_.push_back({Severity::lag, "new_partitions",
                              fmt::format("topic {}: only the source has the partitions from {} on",
                                          topic.name, topic.partitions.size()),
                              "", topic.name});
        add_for_partitions(topic, Severity::lag, "unknown_end", "", [&](const PartitionView& one) {
            const bool is_known = sync_.source_ends.contains(one.key) &&
                                  !std::ranges::binary_search(sync_.uncertain_ends, one.key);
            // Other commands have an older reading, which lacks the topics that are newer.
            const bool is_new = theirs == sync_.source_topics.end() && !is_for(Purpose::promote);
            return is_known || (is_new && !is_for(Purpose::fail_over))
                       ? ""
                       : ": the source does not report its end, or one of its in-sync replicas "
                         "is unreachable";
        });
    }

    void check_old_records(const TopicView& topic) {
        if (!is_purged_topic(topic.name))
            add_for_partitions(topic, Severity::loss, "missed",
                               "confirm that with `ottla mirror resume --accept-loss`",
                               [](const PartitionView& one) {
                                   return one.missed == 0 ? ""
                                                          : fmt::format(
                                                                ": the source deleted {} offset(s) "
                                                                "before they were copied",
                                                                one.missed);
                               });
        const char* const cure =
            topic.is_adopted
                ? "to get them, delete the local topic before it is promoted"
                : "to get them, delete the local topic, which is then copied anew. If its "
                  "retention has deleted them, first raise that at the source, or put it into "
                  "topic.properties.exclude and raise the brokers' default here";
        add_for_partitions(
            topic, Severity::loss, "starts_later", cure, [](const PartitionView& one) {
                return one.only_at_source == 0 ? ""
                                               : fmt::format(
                                                     " starts {} offset(s) later than at the "
                                                     "source, and those older records are not "
                                                     "copied",
                                                     one.only_at_source);
            });
        if (is_for(Purpose::set_up))
            add_for_partitions(
                topic, Severity::note, "starts_earlier",
                "to keep them for as long as the retention allows, set follow.log.start=false",
                [&](const PartitionView& one) {
                    return !one.kept_below || !view_.follows_log_start
                               ? ""
                               : fmt::format(
                                     " keeps its records below offset {}, "
                                     "which the source lacks, until the "
                                     "source deletes further ones",
                                     *one.kept_below);
                });
        if (is_for(Purpose::promote)) check_expired(topic);
    }

    /// Any source has a few expired records, in a segment with newer ones. One that has nothing else
    /// may count the retention from the arrival.
    void check_expired(const TopicView& topic) {
        const auto theirs = sync_.source_retention.find(topic.name);
        const bool keeps_longer =
            theirs != sync_.source_retention.end() && theirs->second.ms > topic.retention.ms;
        add_for_partitions(
            topic, Severity::loss, "expired",
            "raise it at the source, or put it into topic.properties.exclude and raise it here",
            [&](const PartitionView& one) {
                const auto first = sync_.first_unexpired.find(one.key);
                if (first == sync_.first_unexpired.end() || one.only_at_source > 0 ||
                    (!keeps_longer && first->second.value() < one.source_end))
                    return std::string();
                return fmt::format(
                    " is about to lose its records below offset {}, whose "
                    "timestamps are older than retention.ms={} here",
                    first->second.value(), topic.retention.ms);
            });
    }

    void check_replicas(const std::string& topic, size_t ours, size_t theirs) {
        if (ours >= theirs) return;
        found_.push_back({Severity::note, "replicas",
                          fmt::format("topic {} has {} replica(s) here, and {} at the source",
                                      topic, ours, theirs),
                          "add brokers or raise default.replication.factor, and run `ottla topic "
                          "reassign --replication-factor`",
                          topic});
    }

    void check_retention(const std::string& topic, const Retention& ours, const Retention& theirs) {
        const std::vector<std::string> names = theirs.shorter_in(ours);
        if (names.empty()) return;
        found_.push_back({Severity::note, "shorter_retention",
                          fmt::format("topic {} keeps fewer records here than at the source, by "
                                      "its {}",
                                      topic, fmt::join(names, " and ")),
                          "", topic});
    }

    /// The settings by which the topic would lose records.
    [[nodiscard]] std::vector<std::string> shortened_settings(const PlannedTopic& topic) const {
        const bool follows =
            !topic.before.shorter_in(topic.after).empty() ||
            (view_.follows_log_start &&
             (topic.at_source.ms < topic.before.ms || topic.at_source.bytes < topic.before.bytes));
        if (!topic.has_records_at_stake || !follows) return {};
        return topic.before.shorter_in(topic.at_source);
    }

    void check_planned(const PlannedTopic& topic) {
        check_replicas(topic.name, topic.replicas, topic.source_replicas);
        check_retention(topic.name, topic.after, topic.at_source);
        const std::vector<std::string> names = shortened_settings(topic);
        if (names.empty()) return;
        // Nobody has chosen to keep the older values of its keys, and they are going to expire anyway.
        const bool is_harmless = topic.has_defaults && topic.before.ms != Retention::kUnlimited &&
                                 names == std::vector<std::string>{"cleanup.policy"};
        found_.push_back(
            {is_harmless ? Severity::note : Severity::loss, "longer_retention",
             fmt::format("topic {} keeps more records here than at the source, by its {}, and "
                         "would delete them to follow the source",
                         topic.name, fmt::join(names, " and ")),
             fmt::format("to keep them, add --set follow.log.start=false --set "
                         "topic.properties.exclude={}",
                         fmt::join(kept_settings_, ",")),
             topic.name});
    }

    void check_acl(const LocalAcl& local) {
        const security::Acl& acl = local.acl;
        const bool denies_writes =
            acl.effect == security::Effect::deny && (acl.operation == security::Operation::write ||
                                                     acl.operation == security::Operation::all);
        if (local.is_copy && denies_writes && local.covers_named)
            found_.push_back({Severity::note, "acl_denies_writes",
                              "this copied ACL denies writes here too: " + to_string(acl)});
        if (local.is_copy || !view_.copies_acls || !sync_.source_acls || is_at_source(view_, acl) ||
            (acl.resource == security::ResourceType::topic && !local.covers_mirrored))
            return;
        const bool is_removed = view_.adopts && is_adopted_acl(view_, local);
        found_.push_back(
            {Severity::note, "acl_only_here",
             fmt::format("the source does not have this ACL, which {} here: {}",
                         is_removed ? "--adopt removes" : "stays in force", to_string(acl)),
             is_removed ? "add it again if it is meant for this cluster alone"
                        : "if it was revoked there, run `ottla acl remove` here"});
    }

    void check_uncompared_acls() {
        const auto count = std::ranges::count_if(view_.acls, &LocalAcl::covers_mirrored);
        if (!view_.adopts || view_.copies_acls || count == 0) return;
        found_.push_back(
            {Severity::note, "unknown_acls",
             fmt::format("{} ACL(s) on the mirror's topics stay in force here, even if the source "
                         "has revoked them",
                         count),
             fmt::format("to follow the source's, run `ottla mirror alter {} --adopt --set "
                         "acls.enable=true`",
                         view_.name)});
    }

    void check_schemas() {
        const bool is_switched = copied_.empty() && !view_.topics.empty();
        for (const Difference& one : sync_.schemas)
            found_.push_back({one.is_loss && !is_switched ? Severity::loss : Severity::note,
                              "schema", one.text, one.cure});
        const auto is_schemas = [](const auto& one) { return one.name == metadata::kSchemasTopic; };
        if (sync_.named_registry.empty() || view_.imports_schemas || is_switched ||
            std::ranges::any_of(view_.topics, is_schemas) ||
            std::ranges::any_of(view_.planned, is_schemas))
            return;
        found_.push_back(
            {Severity::note, "schema",
             fmt::format("the schemas of the client file's registry {} are not imported{}",
                         printable(sync_.named_registry, 200),
                         view_.has_registry ? "" : ", because this cluster has no registry"),
             fmt::format("{}, and run `ottla mirror alter {} --source-config FILE`. If they are "
                         "not needed, first remove schema.registry.url from the file",
                         view_.has_registry ? "let no other mirror copy schemas"
                                            : "set schema.registry.listener",
                         view_.name)});
    }

    void add_unknown(const char* kind,
                     std::string_view what,
                     std::optional<Instant> since,
                     std::string_view consequence) {
        // The source goes on until a failover, so even the newest reading is not the last word.
        constexpr Duration kMaxAge = 90s;
        const bool is_overdue =
            since ? view_.now - *since >= kMaxAge : sync_.problems.contains(kTheSource);
        if (!is_for(Purpose::fail_over) && !is_overdue) return;
        const int64_t age_ms = since ? (view_.now - *since) / 1ms : -1;
        const auto date_of = [this](Instant at) {
            return format_date_time(WallTime{view_.wall_time.value() - ((view_.now - at) / 1ms)});
        };
        std::string when = "while the broker that reads the source does not respond";
        if (since) {
            when = "since " + date_of(*since);
        } else if (sync_.began_at) {
            when = fmt::format("since before {}, when this broker took over the mirror",
                               date_of(*sync_.began_at));
        }
        found_.push_back({.kind = kind,
                          .text = fmt::format("{} are unknown {}: {}", what, when, consequence),
                          .age_ms = age_ms});
    }

    void check_unknown() {
        if (is_for(Purpose::set_up) || is_for(Purpose::promote)) return;
        if (std::ranges::none_of(copied_, [](const auto& one) { return one.second->is_named; }))
            return;
        add_unknown("unknown_records", "the source's topics and records", sync_.topics_read_at,
                    "a failover gives up what has not arrived, so a transaction can survive in "
                    "part");
        if (view_.copies_groups)
            add_unknown(
                "unknown_offsets", "the source's group offsets", sync_.groups_read_at,
                fmt::format(
                    "after a failover, consumers repeat what they have read since, as far as "
                    "it is not deleted, and a newer group has no offsets. {}",
                    sync_.groups_read_at
                        ? "A group that the source has deleted since keeps its offsets here"
                        : "The groups here could not be checked against the source, so any that it "
                          "has deleted keeps its offsets: see `ottla group list`"));
        if (is_for(Purpose::fail_over))
            add_unknown("unknown_settings", "changes of the source's settings, ACLs and schemas",
                        sync_.topics_read_at, "a failover leaves them behind");
    }

    const MirrorView& view_;
    const SyncState& sync_;
    /// The topics that are not promoted.
    std::map<Uuid, const TopicView*> copied_;
    /// The value of topic.properties.exclude that keeps the records of all planned topics.
    std::set<std::string> kept_settings_;
    Findings found_;
};

}  // namespace

std::string_view severity_name(Severity severity) {
    return kSeverityNames.at(static_cast<size_t>(severity));
}

Severity severity_named(std::string_view name) {
    for (const Severity severity : {Severity::obstacle, Severity::loss, Severity::lag}) {
        if (name == severity_name(severity)) return severity;
    }
    return Severity::note;
}

Findings find_differences(const MirrorView& view) { return Finder(view).run(); }

const Finding* first_blocker(const Findings& findings, bool accepts_loss) {
    const auto first = std::ranges::find_if(findings, [accepts_loss](const Finding& one) {
        return one.severity != Severity::note && (one.severity != Severity::loss || !accepts_loss);
    });
    return first == findings.end() ? nullptr : &*first;
}

bool is_adopted_acl(const MirrorView& view, const LocalAcl& local) {
    if (local.is_copy || !view.sync.source_acls) return false;
    // Any other permission that the source lacks was revoked while the source was active. A denial
    // stays, because it may be what keeps clients out of this cluster.
    return is_at_source(view, local.acl) || (local.acl.effect == security::Effect::allow &&
                                             !local.may_serve_local && !view.knows_own_acls);
}

}  // namespace ottla::mirroring
