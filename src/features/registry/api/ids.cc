// SPDX-License-Identifier: Apache-2.0
// The routes that find a schema by its id or guid.
#include <fmt/format.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/numbers.h"
#include "features/registry/api/call.h"

namespace ottla::registry {

namespace {

/// A search through many contexts takes too long for a shard.
ApiResult<void> check_short_search(const Call& call) {
    constexpr size_t kMaxContextsOnShard = 100;
    if (call.stage != Stage::shard || call.state.context_count() <= kMaxContextsOnShard) return {};
    return api_error(kNeedsLaterStage, {});
}

/// A version with the id and context of one of `found` that the user may read.
ApiResult<const Version*> readable_holder(Call& call, const std::vector<const Version*>& found) {
    if (found.empty())
        return api_error(kSchemaNotFound,
                         fmt::format("Schema {} not found", call.request.captures.front()));
    const Version* const first = found.front();
    if (!call.permissions.may_read(first->subject)) {
        if (call.stage == Stage::shard) return api_error(kNeedsLaterStage, {});
        std::vector<const Version*> holders;
        for (const Version* const one : found) {
            for (const VersionPtr& holder : call.state.holders(context_of(one->subject), one->id))
                holders.push_back(holder.get());
        }
        if (const Version* const readable = call.first_readable(holders)) return readable;
    }
    if (call.permissions.require(Operation::read, first->subject)) return first;
    // The error does not tell the subject.
    return api_error(web::kForbidden, "The user may read no subject that has this schema");
}

/// The `subject` parameter picks the context. A subject of the default context is looked for in the others too.
ApiResult<const Version*> find_by_id(Call& call) {
    const State& state = call.state;
    const auto id = whole_number<int32_t>(call.request.captures.front());
    if (!id) return api_error(404, "HTTP 404 Not Found");
    const std::string subject =
        state.resolve_alias(qualified(call.context(), call.parameter("subject").value_or("")));
    const Version* found =
        subject.empty() ? nullptr : state.find_id_in(subject, *id, Visibility::all);
    if (found == nullptr && !subject.empty() && context_of(subject) == kDefaultContext) {
        TRY_STATUS(check_short_search(call));
        for (const Version* const other : state.in_all_contexts(*id)) {
            if (found == nullptr)
                found = state.find_id_in(qualified(context_of(other->subject), subject), *id,
                                         Visibility::all);
        }
    }
    call.is_lasting = found != nullptr || unqualified(subject).empty();
    if (found == nullptr) found = state.find_id(context_of(subject), *id);
    if (found == nullptr) return readable_holder(call, {});
    return readable_holder(call, {found});
}

ApiResult<std::map<std::string_view, int32_t>> subjects_of_id(Call& call) {
    TRY(const Version* const found, find_by_id(call));
    const Visibility visibility = call.visibility();
    std::map<std::string_view, int32_t> subjects;
    for (const VersionPtr& holder : call.state.holders(context_of(found->subject), found->id)) {
        if (is_visible(*holder, visibility) && call.permissions.may_read(holder->subject))
            subjects.emplace(holder->subject, holder->number);
    }
    return subjects;
}

std::vector<const Version*> find_by_guid(const Call& call) {
    const std::optional<Guid> guid = parse_guid(call.request.captures.front());
    return guid ? call.state.with_guid(*guid) : std::vector<const Version*>();
}

}  // namespace

Body get_id(Call& call) {
    TRY(const Version* const version, find_by_id(call));
    return call.describe(*version, Entry::without_id);
}

Body get_id_text(Call& call) {
    TRY(const Version* const version, find_by_id(call));
    return call.text_of(*version);
}

Body get_id_subjects(Call& call) {
    TRY(const auto subjects, subjects_of_id(call));
    JsonWriter out;
    out.open('[');
    for (const auto& [subject, number] : subjects) {
        if (call.page.takes()) out.text(subject);
    }
    return out.close(']').take();
}

Body get_id_versions(Call& call) {
    TRY(const auto subjects, subjects_of_id(call));
    JsonWriter out;
    out.open('[');
    for (const auto& [subject, number] : subjects) {
        if (call.page.takes())
            out.open('{').key("subject").text(subject).key("version").number(number).close('}');
    }
    return out.close(']').take();
}

Body get_guid(Call& call) {
    TRY_STATUS(check_short_search(call));
    TRY(const Version* const version, readable_holder(call, find_by_guid(call)));
    return call.describe(*version, Entry::without_id);
}

Body get_guid_ids(Call& call) {
    const std::vector<const Version*> found = find_by_guid(call);
    TRY_STATUS(readable_holder(call, found));
    std::set<std::pair<std::string_view, int32_t>> ids;
    for (const Version* const version : found)
        ids.emplace(context_of(version->subject), version->id);
    JsonWriter out;
    out.open('[');
    for (const auto& [context, id] : ids)
        out.open('{').key("context").text(context).key("id").number(id).close('}');
    return out.close(']').take();
}

}  // namespace ottla::registry
