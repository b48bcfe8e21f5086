// SPDX-License-Identifier: Apache-2.0
// The routes that list, read and delete subjects and their versions.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "features/registry/api/call.h"
#include "http/message.h"

namespace ottla::registry {

namespace {

constexpr int64_t kMaxListedSchemas = 1000;
constexpr size_t kMaxListBytes = 32UZ * 1024 * 1024;

/// The readable subjects that match `subjectPrefix` and have a visible version, in order.
std::vector<const SubjectInfo*> matching_subjects(const Call& call,
                                                  std::string_view default_prefix,
                                                  Visibility visibility) {
    std::string prefix = call.parameter("subjectPrefix").value_or(std::string(default_prefix));
    const bool is_everywhere = prefix.starts_with(kAnyContext) && !call.request.context;
    if (prefix.starts_with(kAnyContext)) prefix.erase(0, kAnyContext.size());
    const std::string start = is_everywhere ? "" : qualified(call.context(), prefix);
    std::vector<const SubjectInfo*> found;
    for (const SubjectInfo& subject : call.state.subjects_from(start)) {
        if (!subject.name.starts_with(start)) break;
        const bool matches = is_everywhere ? unqualified(subject.name).starts_with(prefix)
                                           : context_of(subject.name) == context_of(start);
        if (matches && subject.has(visibility) && call.permissions.may_read(subject.name))
            found.push_back(&subject);
    }
    return found;
}

std::vector<const Version*> listed_versions(const Call& call) {
    const Visibility visibility = call.visibility();
    const bool only_latest = call.flag("latestOnly");
    std::vector<const Version*> found;
    for (const SubjectInfo* const subject : matching_subjects(call, "", visibility)) {
        if (only_latest) {
            found.push_back(call.state.latest(subject->name, visibility));
            continue;
        }
        for (const VersionPtr& version : call.state.versions(subject->name)) {
            if (is_visible(*version, visibility)) found.push_back(version.get());
        }
    }
    return found;
}

ApiResult<const Version*> named_version(const Call& call, Visibility visibility) {
    TRY(const int32_t number, call.version_number());
    const Version* found = nullptr;
    for (const std::string& subject : call.subject_in_contexts()) {
        if (found == nullptr) found = call.state.find(subject, number, visibility);
    }
    if (found != nullptr && call.first_readable({found}) != nullptr) return found;
    TRY_STATUS(call.permissions.require(Operation::read, call.subject));
    TRY_STATUS(call.require_subject(visibility));
    return std::unexpected(version_not_found(number));
}

ApiResult<void> check_not_referenced(const State& state, const Version& version) {
    for (const auto& referrer : state.referrers(version)) {
        if (referrer.from->is_deleted) continue;
        return api_error(kReferenceExists,
                         fmt::format("One or more references exist to version {} of subject '{}', "
                                     "such as from the schema with id {}.",
                                     version.number, version.subject, referrer.from->id));
    }
    return {};
}

void erase_subject_options(Call& call) {
    call.change.erase_options(OptionKind::mode, call.subject);
    call.change.erase_options(OptionKind::config, call.subject);
}

}  // namespace

Body list_subjects(Call& call) {
    const Visibility visibility = call.visibility();
    std::vector<std::string_view> names;
    for (const SubjectInfo* const subject : matching_subjects(call, kAnyContext, visibility)) {
        if (visibility != Visibility::deleted || !subject->has(Visibility::live))
            names.emplace_back(subject->name);
    }
    return call.page.list(names);
}

Body list_schemas(Call& call) {
    call.page.limit = std::min(call.page.limit, kMaxListedSchemas);
    JsonWriter out;
    out.open('[');
    for (const Version* const version : listed_versions(call)) {
        if (!call.page.takes()) continue;
        if (out.written().size() > kMaxListBytes)
            return api_error(422, "The list is too large: pass a lower limit");
        TRY_STATUS(call.write_members(out.open('{'), *version, Entry::full));
        out.close('}');
    }
    return out.close(']').take();
}

Body list_versions(Call& call) {
    const Visibility visibility = call.visibility();
    TRY_STATUS(call.require_subject(visibility == Visibility::live ? visibility : Visibility::all));
    const int32_t deleted_sign = call.flag("deletedAsNegative") ? -1 : 1;
    std::vector<int32_t> numbers;
    for (const VersionPtr& version : call.state.versions(call.subject)) {
        if (is_visible(*version, visibility))
            numbers.push_back(version->number * (version->is_deleted ? deleted_sign : 1));
    }
    return call.page.list(numbers);
}

Body get_version(Call& call) {
    TRY(const Version* const version, named_version(call, call.visibility()));
    return call.describe(*version);
}

Body get_version_text(Call& call) {
    TRY(const Version* const version, named_version(call, call.visibility()));
    return call.text_of(*version);
}

Body get_referrers(Call& call) {
    TRY(const Version* const version, named_version(call, Visibility::all));
    std::set<int32_t> ids;
    for (const auto& referrer : call.state.referrers(*version)) {
        if (!referrer.from->is_deleted) ids.insert(referrer.from->id);
    }
    return call.page.list(ids);
}

Body get_by_metadata(Call& call) {
    const Visibility visibility = call.visibility();
    TRY_STATUS(call.require_subject(visibility));
    std::map<std::string, std::string> wanted;
    std::string_view keys = call.request.query;
    std::string_view values = keys;
    while (const auto key = http::take_parameter(keys, "key"))
        wanted[*key] = http::take_parameter(values, "value").value_or("");
    const Version* version = call.state.latest(call.subject, visibility);
    for (; version != nullptr;
         version = call.state.latest(call.subject, visibility, version->number)) {
        const std::string& metadata = version->content->metadata;
        if (!metadata.empty() &&
            std::ranges::includes(SchemaMetadata::of(metadata).properties, wanted))
            return call.describe(*version);
    }
    return api_error(kSchemaNotFound, "Schema not found");
}

Body delete_version(Call& call) {
    const State& state = call.state;
    TRY(const int32_t number, call.version_number());
    TRY_STATUS(call.require_subject(Visibility::all));
    const Version* const version = state.find(call.subject, number, Visibility::all);
    if (version == nullptr) return std::unexpected(version_not_found(number));
    const bool is_permanent = call.flag("permanent");
    const std::string name = fmt::format("Subject '{}' Version {}", call.subject, version->number);
    if (version->is_deleted && !is_permanent)
        return api_error(kVersionSoftDeleted,
                         name + " was soft deleted. Pass permanent=true to delete it permanently");
    TRY_STATUS(call.require_writable());
    TRY_STATUS(check_not_referenced(state, *version));
    if (!is_permanent) {
        Version deleted = *version;
        deleted.is_deleted = true;
        call.change.put(deleted);
    } else if (version->is_deleted) {
        call.change.erase(*version);
        if (state.versions_in(call.subject).size() == 1) erase_subject_options(call);
    } else {
        return api_error(kVersionNotSoftDeleted,
                         name + " must be soft deleted before it is deleted permanently");
    }
    return std::to_string(version->number);
}

Body delete_subject(Call& call) {
    TRY_STATUS(call.require_subject(Visibility::all));
    const bool is_permanent = call.flag("permanent");
    if (!is_permanent && !call.require_subject(Visibility::live))
        return api_error(
            kSubjectSoftDeleted,
            fmt::format(
                "Subject '{}' was soft deleted. Pass permanent=true to delete it permanently",
                call.subject));
    TRY_STATUS(call.require_writable());
    std::vector<int32_t> numbers;
    for (const VersionPtr& version : call.state.versions(call.subject)) {
        if (version->is_deleted && !is_permanent) continue;
        TRY_STATUS(check_not_referenced(call.state, *version));
        if (is_permanent && !version->is_deleted)
            return api_error(
                kSubjectNotSoftDeleted,
                fmt::format("Subject '{}' must be soft deleted before it is deleted permanently",
                            call.subject));
        if (is_permanent) call.change.erase(*version);
        numbers.push_back(version->number);
    }
    if (is_permanent) {
        erase_subject_options(call);
    } else {
        // Compaction drops the subject's earlier delete, so this one has to cover its versions too.
        call.change.delete_up_to(*call.state.latest(call.subject, Visibility::all));
    }
    return JsonWriter().list(numbers).take();
}

}  // namespace ottla::registry
