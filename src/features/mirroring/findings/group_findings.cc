// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/findings/group_findings.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/printable.h"

namespace ottla::mirroring {
namespace {

std::string both_offsets(const TopicView& topic,
                         const PartitionKey& key,
                         Offset theirs,
                         const GroupStatus& group) {
    const Offset ours = position_in(*group.stored, key);
    std::string here = group.is_stored_exact ? "has none" : "that is not yet confirmed";
    if (ours != kNoOffset) here = fmt::format("at {}", ours.value());
    return fmt::format("is at offset {} of {}-{} at the source, and {} here", theirs.value(),
                       topic.name, key.index.value(), here);
}

/// A name that a shell would interpret is left for the user to quote.
std::string delete_command(std::string_view id) {
    constexpr std::string_view kPlain =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:/@";
    const bool is_plain = !id.empty() && id.size() <= kMostOfValue && !id.starts_with('-') &&
                          id.find_first_not_of(kPlain) == std::string_view::npos;
    return fmt::format("`ottla group delete {}`", is_plain ? id : "GROUP");
}

class GroupFinder {
public:
    explicit GroupFinder(const MirrorView& view) : view_(view) {
        for (const TopicView& topic : view.topics) {
            if (topic.state == MirrorState::promoted) continue;
            copied_[topic.id] = &topic;
            keeps_copies_ = keeps_copies_ || view.purpose != Purpose::promote || !topic.is_named;
        }
    }

    Findings run() {
        for (const auto& [id, group] : view_.sync.groups) check_group(id, group);
        for (const auto& [id, mirror] : view_.ahead_in_siblings) {
            const auto own = view_.sync.groups.find(id);
            if (keeps_copies_ &&
                (own == view_.sync.groups.end() || own->second.state != GroupStatus::State::ahead))
                add_ahead(id, fmt::format(" in mirror {}", mirror));
        }
        return std::move(found_);
    }

private:
    /// A partition that is not promoted. Both are null for any other.
    struct Copy {
        const TopicView* topic = nullptr;
        const PartitionView* partition = nullptr;
    };

    [[nodiscard]] Copy copy_of(const PartitionKey& key) const {
        const auto found = copied_.find(key.topic_id);
        const auto index = static_cast<size_t>(key.index.value());
        if (found == copied_.end() || index >= found->second->partitions.size()) return {};
        return {found->second, &found->second->partitions[index]};
    }

    /// Whether a promotion has to care for the offsets in that copy.
    [[nodiscard]] bool is_needed(const Copy& copy) const {
        return copy.topic != nullptr && !is_vendor_topic(copy.topic->name) &&
               !view_.is_deleted_at_source(*copy.topic);
    }

    /// A group that has stopped may be the application that moves with the named topics.
    [[nodiscard]] bool has_stopped(const GroupStatus& group) const {
        return group.changed_after < view_.stage.cutoff ||
               view_.now - group.changed_at >= kStandstill;
    }

    /// Whether the promotion has tried to store an offset in vain. The copy may have caught up since.
    [[nodiscard]] bool was_left_out(const GroupStatus& group,
                                    Offset offset,
                                    const PartitionView& copy) const {
        if (!view_.stage.has_stored_offsets || group.changed_after >= view_.stage.cutoff)
            return false;
        const Offset ours = position_in(*group.stored, copy.key);
        if (ours > offset) return ours.value() > copy.log_start;
        return ours < offset && (copy.source_end < 0 || offset.value() <= copy.source_end);
    }

    /// An empty text is no finding.
    void add(const std::string& id,
             Severity severity,
             const char* kind,
             std::string_view text,
             std::string_view cure = "") {
        if (!text.empty())
            found_.push_back({severity, kind, fmt::format("group {} {}", in_quotes(id), text),
                              std::string(cure), "", id});
    }

    void add_ahead(const std::string& id, std::string_view where) {
        add(id, Severity::note, finding_kind::kGroupAhead,
            fmt::format("is ahead of the copied records{}, so after a failover it may skip input "
                        "whose output has not arrived",
                        where),
            "let all partitions that are mirrored from its cluster catch up, or reset the group "
            "after the failover");
    }

    void check_group(const std::string& id, const GroupStatus& group) {
        const bool promotes = view_.purpose == Purpose::promote;
        const auto is_named = [&](const std::string& name) {
            const auto topic = std::ranges::lower_bound(view_.topics, name, {}, &TopicView::name);
            return topic != view_.topics.end() && topic->name == name && topic->is_named &&
                   topic->state != MirrorState::promoted && !is_vendor_topic(name);
        };
        if (promotes && std::ranges::any_of(group.unstable_topics, is_named))
            add(id, Severity::lag, "group_in_transaction", "has an open transaction at the source");
        // Its output may be in any topic, also if its input has been promoted.
        if (group.state == GroupStatus::State::ahead && (keeps_copies_ || view_.has_siblings))
            add_ahead(id, "");
        if (!promotes)
            add(id, Severity::lag, finding_kind::kGroupBeforeStart, deleted_input(group));
        if (view_.purpose == Purpose::fail_over) check_missing_offsets(id, group);
        if (promotes && group.needs_comparison)
            add(id, Severity::lag, "group_behind",
                "is not compared with the source yet, which needs its coordinator here");
        check_stale(id, group);
        if (group.state == GroupStatus::State::moved) return check_moved(id, group);
        // Any group may write to the named topics, so it counts whichever topic it reads.
        if (promotes) {
            add(id, Severity::loss, finding_kind::kGroupBeyondCopy, missing_input(group),
                "wait for that copy, or put the group into groups.exclude");
        } else {
            add(id, Severity::lag, "group_behind", offset_lag(group));
        }
    }

    /// Without its offset, a group reads from the log start at the earliest.
    void check_stale(const std::string& id, const GroupStatus& group) {
        const bool switches =
            view_.purpose == Purpose::promote || view_.purpose == Purpose::fail_over;
        if (group.has_expired && !switches) return;
        std::string text;
        bool is_named = false;
        for (const auto& [key, offset] : *group.stale) {
            const Copy copy = copy_of(key);
            if (!is_needed(copy) || offset.value() <= copy.partition->log_start ||
                (!text.empty() && !copy.topic->is_named))
                continue;
            text = fmt::format(
                "is at offset {} of {}-{} here, but the source {} its offset, so it skips records "
                "if it is meant to start over",
                offset.value(), copy.topic->name, key.index.value(),
                group.has_expired ? "has probably expired" : "no longer has");
            is_named = copy.topic->is_named;
            if (is_named) break;
        }
        if (text.empty()) return;
        // It is no reason to refuse `--adopt`.
        const bool is_loss = is_named && !group.has_expired && view_.purpose != Purpose::set_up;
        add(id, is_loss ? Severity::loss : Severity::note, finding_kind::kGroupStale, text,
            fmt::format("unless it should resume there, run {} here; the offsets that the source "
                        "has in mirrored topics are then copied again",
                        delete_command(id)));
    }

    void check_moved(const std::string& id, const GroupStatus& group) {
        if (const std::string kept = view_.purpose == Purpose::promote ? kept_offset(group) : "";
            !kept.empty())
            return add(
                id, Severity::loss, finding_kind::kGroupNotCopied, kept,
                fmt::format(
                    "stop its members here, wait for the session of a static one to end, and "
                    "run {} here, so that the source's offsets are copied",
                    delete_command(id)));
        const bool reads_copy = std::ranges::any_of(*group.at_source, [&](const auto& one) {
            return copied_.contains(one.first.topic_id);
        });
        // After a takeover, its offsets at the source are unknown until that responds.
        if (!reads_copy && (!group.at_source->empty() || copied_.empty())) return;
        add(id, Severity::note, finding_kind::kGroupMoved,
            "has members or commits here, so not all its offsets are copied, and it repeats or "
            "skips what lies between them and the source's",
            view_.purpose == Purpose::fail_over
                ? "if that was a test, reset its offsets before it starts"
                : fmt::format("if that was a test, stop it and run {} here while the source "
                              "is reachable",
                              delete_command(id)));
    }

    /// An offset of a moved group that is not the source's, and is not explained by the group's progress here.
    [[nodiscard]] std::string kept_offset(const GroupStatus& group) const {
        if (!group.is_stored_exact) return {};
        for (const auto& [key, offset] : *group.at_source) {
            const Copy copy = copy_of(key);
            if (!is_needed(copy) || (!copy.topic->is_named && !has_stopped(group))) continue;
            const int64_t ours = position_in(*group.stored, key).value();
            const int64_t end =
                copy.topic->is_named ? copy.partition->log_end : copy.partition->source_end;
            const int64_t theirs = end < 0 ? offset.value() : std::min(offset.value(), end);
            if (ours == theirs ||
                (ours > theirs && (ours == copy.partition->log_start ||
                                   std::ranges::binary_search(group.committed_here, key))))
                continue;
            return fmt::format(
                "{}, where its members or commits keep the source's offset out, so it {} records",
                both_offsets(*copy.topic, key, offset, group),
                ours < 0        ? "repeats or skips"
                : ours < theirs ? "repeats"
                                : "skips");
        }
        return {};
    }

    [[nodiscard]] std::string missing_input(const GroupStatus& group) const {
        if (!has_stopped(group)) return {};
        for (const auto& [key, offset] : *group.at_source) {
            const Copy copy = copy_of(key);
            if (!is_needed(copy) || copy.topic->is_named ||
                position_in(*group.stored, key) == offset)
                continue;
            // These are the conditions under which an offset is not stored, or not in full.
            const PartitionView& one = *copy.partition;
            const bool is_same_log =
                view_.now - one.confirmed_at < kStandstill ||
                (copy.topic->state == MirrorState::paused && copy.topic->has_source_id);
            if (!is_same_log || one.state == "stopped" || one.log_end < 0 ||
                one.log_end < std::min(offset.value(), one.source_end) ||
                was_left_out(group, offset, one))
                return fmt::format(
                    "is at offset {} of {}-{}, whose copy is behind or not running, so if it "
                    "writes to the promoted topics it repeats its output",
                    offset.value(), copy.topic->name, key.index.value());
        }
        return {};
    }

    [[nodiscard]] std::string offset_lag(const GroupStatus& group) const {
        for (const auto& [key, offset] : *group.at_source) {
            const auto topic = copied_.find(key.topic_id);
            if (topic != copied_.end() && position_in(*group.stored, key) != offset)
                return both_offsets(*topic->second, key, offset, group);
        }
        return {};
    }

    /// The copy follows the source's log start at once, and a group's offsets only later.
    [[nodiscard]] std::string deleted_input(const GroupStatus& group) const {
        for (const auto& [key, offset] : *group.stored) {
            const Copy copy = copy_of(key);
            if (copy.topic == nullptr || !copy.topic->is_named ||
                offset.value() >= copy.partition->log_start ||
                std::ranges::binary_search(group.committed_here, key))
                continue;
            return fmt::format(
                "is at offset {} of {}-{} here, whose records below {} are deleted, so after a "
                "failover it resumes at that log start, and the output of the deleted records may "
                "be missing",
                offset.value(), copy.topic->name, key.index.value(), copy.partition->log_start);
        }
        return {};
    }

    /// One for each topic, because the failover acts on these findings.
    void check_missing_offsets(const std::string& id, const GroupStatus& group) {
        if (!group.is_stored_exact || group.is_share) return;
        std::set<Uuid> topics;
        for (const auto& [key, offset] : *group.at_source) {
            const Copy copy = copy_of(key);
            if (copy.topic == nullptr || !copy.topic->is_named ||
                position_in(*group.stored, key) != kNoOffset || !topics.insert(key.topic_id).second)
                continue;
            add(id, Severity::lag, finding_kind::kGroupWithoutOffset,
                fmt::format("has no offset in {}-{} here yet, so after a failover it starts at the "
                            "log start in the partitions of that topic that have none",
                            copy.topic->name, key.index.value()));
            found_.back().topic = copy.topic->name;
        }
    }

    const MirrorView& view_;
    /// The topics that are not promoted.
    std::map<Uuid, const TopicView*> copied_;
    /// Some topic can lack records: a promotion leaves it mirrored, or the command is no promotion.
    bool keeps_copies_ = false;
    Findings found_;
};

}  // namespace

Findings find_group_differences(const MirrorView& view) { return GroupFinder(view).run(); }

}  // namespace ottla::mirroring
