// SPDX-License-Identifier: Apache-2.0
#include "app/restore/newest_rights.h"

#include <fmt/format.h>

#include <optional>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include "app/restore/rights.h"
#include "base/iso_time.h"
#include "base/printable.h"
#include "ottla/fan_out.h"
#include "remote/backup/metadata_changes.h"
#include "remote/backup/saved_metadata.h"
#include "security/sealed_box.h"

namespace ottla::app::restore {

namespace {

constexpr size_t kMaxRightsLine = 1000;

Status unseal_secrets(RestorePlan& plan, const std::string& password) {
    if (plan.sealed_secrets.empty()) return {};
    const auto secrets = security::unseal(password, plan.sealed_secrets.text());
    if (!secrets)
        return fail(ErrorCode::corrupt,
                    password.empty() ? "ottla.backup.key is not set"
                                     : "ottla.backup.key is not the key that encrypted them");
    metadata::MetadataDelta delta(plan.image);
    TRY_STATUS(remote::replay_saved_metadata(Buffer::copy_of(*secrets), delta));
    plan.image = delta.after();
    plan.lost_secrets = 0;
    return {};
}

struct LaterRights {
    /// Nothing if no later point has other metadata that can be read.
    std::optional<RestorePlan> plan;
    /// Of the points after that one.
    bool has_lost_metadata = false;
    std::set<std::string> lost_changes;
};

/// The newest readable metadata after the plan's, up to the point `last`.
Task<Result<LaterRights>> read_later_rights(PointReader& points,
                                            const RestorePlan& plan,
                                            std::optional<remote::BackupName> last) {
    LaterRights found;
    for (const ListedPoint& listed : std::views::reverse(points.points())) {
        if (listed.key == plan.point_key) break;
        if (last && listed.name > *last) continue;
        CO_TRY(ReadPoint later, co_await points.read_outline(listed));
        if (later.plan) {
            if (later.plan->metadata_key != plan.metadata_key) found.plan = std::move(later.plan);
            break;
        }
        found.has_lost_metadata = true;
        for (const std::string& change : later.point.changes) {
            if (remote::is_change_of_rights(change)) found.lost_changes.insert(change);
        }
    }
    co_return found;
}

std::optional<remote::BackupName> last_trusted_point(const PointReader& points,
                                                     const RestorePlan& plan) {
    for (const remote::BackupName& held : points.index().points.held) {
        if (held == plan.point ||
            (held > plan.point && held.generation == points.points().back().name.generation))
            return held;
    }
    return std::nullopt;
}

Status apply_rights(RestorePlan& plan, const RightsChanges& changes) {
    metadata::MetadataDelta delta(plan.image);
    for (const protocol::MetadataRecord& record : changes.records) {
        TRY_STATUS(delta.replay(record));
        plan.rights.records.push_back(record);
    }
    plan.image = delta.after();
    return {};
}

void warn_of_ignored(RestoreContext& context,
                     std::string_view why,
                     const std::vector<std::string>& changes) {
    for (const std::string& text : changes)
        context.warn(fmt::format("{}, so the restore ignores that later {}", why,
                                 printable(text, kMaxRightsLine)));
}

/// These may be stale or a mistake, but may also be a revocation that the operator has to repeat.
Task<Status> warn_of_untaken_rights(RestoreContext& context,
                                    PointReader& points,
                                    const RestorePlan& plan,
                                    std::string password,
                                    std::string_view why) {
    CO_TRY(LaterRights newest, co_await read_later_rights(points, plan, std::nullopt));
    if (!newest.plan) co_return Status();
    if (!unseal_secrets(*newest.plan, password) || newest.plan->lost_secrets > 0) {
        newest.plan->image.scram_credentials = plan.image.scram_credentials;
        newest.plan->image.delegation_tokens = plan.image.delegation_tokens;
    }
    const RightsChanges changes = rights_changes(plan.image, plan.added_topics, newest.plan->image);
    warn_of_ignored(context, why, changes.texts);
    warn_of_ignored(context, why, changes.ignored);
    co_return Status();
}

template <class Note>
Task<Status> read_and_note(PointReader& points, ListedPoint listed, Note note) {
    CO_TRY(const ReadPoint point, co_await points.read_outline(std::move(listed)));
    note(point);
    co_return Status();
}

}  // namespace

Task<Status> take_newest_rights(RestoreContext& context,
                                PointReader& points,
                                RestorePlan& plan,
                                std::string password,
                                bool keeps_own) {
    const auto last = keeps_own ? plan.point : last_trusted_point(points, plan);
    CO_TRY(LaterRights later, co_await read_later_rights(points, plan, last));
    Status unsealed = unseal_secrets(plan, password);
    if (later.plan) unsealed = unseal_secrets(*later.plan, password);
    if (!unsealed)
        CO_TRY_STATUS(
            context.tolerate("the SCRAM credentials and delegation tokens", unsealed.error()));
    const RestorePlan& source = later.plan ? *later.plan : plan;
    const std::string time = format_date_time(source.point.time);
    plan.rights = {.point = plan.image,
                   .serial = source.point.serial,
                   .lost_secrets = source.lost_secrets,
                   .are_of_point = keeps_own};
    const metadata::MetadataImage newest = source.image;
    const RightsChanges changes = rights_changes(plan.image, plan.added_topics, newest);
    if (!changes.texts.empty())
        context.inform(fmt::format(
            "the users, tokens and ACLs are those of {}; --point-rights takes the point's", time));
    for (const std::string& text : changes.texts)
        context.warn("after the point, " + printable(text, kMaxRightsLine));
    warn_of_ignored(context, "a topic that was deleted since keeps the point's ACLs",
                    changes.ignored);
    CO_TRY_STATUS(apply_rights(plan, changes));
    if (later.has_lost_metadata)
        context.warn(fmt::format(
            "the newer metadata is lost, so users, passwords, delegation tokens and ACLs are as of "
            "{}. Repeat what was changed or revoked since",
            time));
    for (const std::string& change : later.lost_changes)
        context.warn("the older metadata lacks " +
                     printable(remote::readable_change(change, password), kMaxRightsLine));
    const std::string_view why =
        keeps_own ? "--point-rights was given" : "the metadata after a held point may be stale";
    if (last)
        CO_TRY_STATUS(
            co_await warn_of_untaken_rights(context, points, plan, std::move(password), why));
    const RightsChanges added = added_topic_rights(plan.image, plan.added_topics, newest, !last);
    for (const std::string& text : added.texts) context.warn(printable(text, kMaxRightsLine));
    CO_TRY_STATUS(apply_rights(plan, added));
    const RightsChanges closing =
        closing_rights(plan.image, plan.rights.point, plan.added_topics, newest, !last);
    for (const std::string& text : closing.texts) context.warn(printable(text, kMaxRightsLine));
    co_return apply_rights(plan, closing);
}

Task<Status> warn_of_open_topics(RestoreContext& context,
                                 PointReader& points,
                                 const RestorePlan& plan) {
    constexpr size_t kParallelPoints = 4;
    std::set<Uuid> once_closed;
    std::set<std::string> metadata_keys;
    const auto note = [&](const ReadPoint& point) {
        if (point.plan && metadata_keys.insert(point.plan->metadata_key).second)
            once_closed.merge(topics_with_acls(point.plan->image));
    };
    auto read = [&](size_t i) { return read_and_note(points, points.points()[i], note); };
    CO_TRY_STATUS(
        co_await fan_out(points.runtime(), points.points().size(), kParallelPoints, read));
    const std::set<Uuid> closed = topics_with_acls(plan.image);
    for (const auto& [name, topic] : plan.image.topics) {
        if (once_closed.contains(topic->id) && !closed.contains(topic->id))
            context.warn(
                fmt::format("topic {} once had an ACL, but comes back without any, so "
                            "allow.everyone.if.no.acl.found opens it to everyone",
                            name));
    }
    co_return Status();
}

}  // namespace ottla::app::restore
