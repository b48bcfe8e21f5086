// SPDX-License-Identifier: Apache-2.0
#include "features/registry/state/state.h"

#include <algorithm>

#include "ottla/check.h"

namespace ottla::registry {

namespace {

/// For allocations and index entries.
constexpr size_t kEntryOverhead = 128;

size_t version_bytes(const Version& version) {
    size_t bytes = sizeof(Version) + version.subject.size() + kEntryOverhead;
    for (const SchemaReference& reference : version.content->references)
        bytes += kEntryOverhead + context_of(version.subject).size() + reference.subject.size();
    return bytes;
}

}  // namespace

std::string_view Options::json(std::string_view name) const {
    const auto found = members.find(name);
    return found == members.end() ? std::string_view() : found->second;
}

std::string Options::text(std::string_view name) const {
    return json(name).starts_with('"') ? Json::parse(json(name)).value_or(Json()).value() : "";
}

size_t Options::memory_size() const {
    size_t bytes = kEntryOverhead;
    for (const auto& [name, value] : members) bytes += kEntryOverhead + name.size() + value.size();
    return bytes;
}

void Options::write(JsonWriter& out) const {
    for (const auto& [name, value] : members) out.key(name).raw(value);
}

State State::emptied() const {
    State next;
    next.generation_ = generation_ + 1;
    for (const ContextInfo& context : contexts_.from(""))
        next.raise_max_id(context.name, context.max_id);
    return next;
}

std::vector<VersionPtr> State::versions_in(Text scope) const {
    std::vector<VersionPtr> found;
    for (const VersionPtr& version :
         unqualified(scope).empty() ? versions_from(scope) : versions(scope)) {
        if (!version->subject.starts_with(scope)) break;
        if (context_of(version->subject) == context_of(scope)) found.push_back(version);
    }
    return found;
}

const Version* State::find(Text subject, int32_t number, Visibility visibility) const {
    if (number == kLatestVersion) return latest(subject, Visibility::live);
    const VersionPtr* const found = by_subject_.find({subject, number});
    return found != nullptr && is_visible(**found, visibility) ? found->get() : nullptr;
}

const Version* State::latest(Text subject, Visibility visibility, int64_t number_end) const {
    while (true) {
        const VersionPtr* const found = by_subject_.last_before({subject, number_end});
        if (found == nullptr || (*found)->subject != subject) return nullptr;
        if (is_visible(**found, visibility)) return found->get();
        number_end = (*found)->number;
    }
}

const Version* State::find_id(Text context, int32_t id) const {
    const VersionPtr* const found = by_id_.from({id, context, 0, "", 0}).front();
    return found != nullptr && (*found)->id == id && context_of((*found)->subject) == context
               ? found->get()
               : nullptr;
}

const Version* State::find_id_in(Text subject, int32_t id, Visibility visibility) const {
    for (const int is_deleted : {0, 1}) {
        const VersionPtr* const found =
            by_id_.from({id, context_of(subject), is_deleted, subject, 0}).front();
        if (found != nullptr && (*found)->id == id && (*found)->subject == subject &&
            is_visible(**found, visibility))
            return found->get();
    }
    return nullptr;
}

std::vector<const Version*> State::in_all_contexts(int32_t id) const {
    std::vector<const Version*> found;
    const VersionPtr* next = by_id_.from({id, "", 0, "", 0}).front();
    while (next != nullptr && (*next)->id == id) {
        found.push_back(next->get());
        next = by_id_.from({id, context_of((*next)->subject), 2, "", 0}).front();
    }
    return found;
}

std::vector<const Version*> State::with_guid(const Guid& guid) const {
    std::vector<const Version*> found;
    for (const GuidUse& use : by_guid_.range({guid, 0}, {guid, INT64_MAX})) {
        for (const Version* const version : in_all_contexts(use.id)) {
            if (version->guid == guid) found.push_back(version);
        }
    }
    return found;
}

const Options* State::options(OptionKind kind, Text scope) const {
    const ScopeOptions* const found = options_.find({kind, scope});
    return found == nullptr ? nullptr : found->options.get();
}

std::vector<std::string> State::subjects_with(OptionKind kind, Text context) const {
    const std::string prefix = qualified(context, "");
    std::vector<std::string> subjects;
    for (const ScopeOptions& one : options_.from({kind, prefix})) {
        if (one.kind != kind || !one.scope.starts_with(prefix)) break;
        if (one.scope != prefix && context_of(one.scope) == context) subjects.push_back(one.scope);
    }
    return subjects;
}

const Options* State::options_in_effect(OptionKind kind, Text scope) const {
    const std::string context = qualified(context_of(scope), "");
    for (const Text candidate : {scope, Text(context), kGlobalScope}) {
        if (const Options* const found = options(kind, candidate)) return found;
    }
    return nullptr;
}

std::string State::resolve_alias(std::string subject) const {
    const Options* const config =
        unqualified(subject).empty() ? nullptr : options(OptionKind::config, subject);
    const std::string alias = config == nullptr ? "" : config->text("alias");
    return alias.empty() ? std::move(subject) : qualified(context_of(subject), alias);
}

State::ContextInfo State::context_info(Text name) const {
    const ContextInfo* const found = contexts_.find(name);
    return found == nullptr ? ContextInfo{std::string(name)} : *found;
}

std::vector<std::string_view> State::contexts() const {
    std::vector<Text> names{kDefaultContext};
    for (const ContextInfo& context : contexts_.from("")) {
        if (context.exists && context.name != kDefaultContext) names.emplace_back(context.name);
    }
    return names;
}

std::vector<std::string> State::spellings(Text key) const {
    std::vector<std::string> found;
    for (const Spelling& spelling : spellings_.from({key, ""})) {
        if (spelling.first != key) break;
        found.push_back(spelling.second);
    }
    return found;
}

void State::put_context(ContextInfo context) {
    const size_t count = contexts_.size();
    const size_t bytes = kEntryOverhead + context.name.size();
    contexts_.put(std::move(context));
    if (contexts_.size() != count) bytes_ += bytes;
}

void State::count_version(const Version& version, int32_t change) {
    const size_t bytes = kEntryOverhead + version.subject.size();
    const SubjectInfo* const known = subjects_.find(version.subject);
    SubjectInfo subject = known == nullptr ? SubjectInfo{version.subject} : *known;
    if (known == nullptr) bytes_ += bytes;
    (version.is_deleted ? subject.deleted : subject.live) += change;
    if (subject.has(Visibility::all)) return subjects_.put(std::move(subject));
    subjects_.erase(version.subject);
    bytes_ -= bytes;
}

void State::count_guid(const Version& version, int32_t change) {
    const GuidUse* const known = by_guid_.find({version.guid, version.id});
    const int32_t count = (known == nullptr ? 0 : known->count) + change;
    CHECK(count >= 0, "a guid is counted while its id has a version");
    if (count == 0) return by_guid_.erase({version.guid, version.id});
    by_guid_.put({version.guid, version.id, count});
}

bool State::put(Version version) {
    // Version 0.3.0 skipped a schema with an unpaired surrogate and assigned its id again. What it served stays.
    while (const Version* const old = find_id(context_of(version.subject), version.id)) {
        if (old->content->text == version.content->text || !old->content->text.contains("\uFFFD"))
            break;
        erase(old->subject, old->number);
    }
    if (const Version* const known = find_id(context_of(version.subject), version.id)) {
        if (known->content->text != version.content->text) return false;
        version.content = known->content;
        version.guid = known->guid;
    }
    const auto added = std::make_shared<const Version>(std::move(version));
    const Text context = context_of(added->subject);
    erase(added->subject, added->number);
    if (find_id(context, added->id) == nullptr) {
        count_guid(*added, 1);
        bytes_ += added->content->memory_size();
    }
    by_subject_.put(added);
    count_version(*added, 1);
    by_id_.put(added);
    for (const SchemaReference& reference : added->content->references)
        referrers_.put({qualified(context, reference.subject), reference.version, added});
    put_context({std::string(context), std::max(max_id(context), added->id), true});
    bytes_ += version_bytes(*added);
    return true;
}

void State::erase(Text subject, int32_t number) {
    const VersionPtr* const found = by_subject_.find({subject, number});
    if (found == nullptr) return;
    const VersionPtr version = *found;
    const Text context = context_of(version->subject);
    by_subject_.erase(subject_key(version));
    count_version(*version, -1);
    by_id_.erase(id_key(version));
    for (const SchemaReference& reference : version->content->references)
        referrers_.erase(
            {qualified(context, reference.subject), reference.version, version->subject, number});
    bytes_ -= version_bytes(*version);
    if (find_id(context, version->id) != nullptr) return;
    count_guid(*version, -1);
    bytes_ -= version->content->memory_size();
}

void State::set_options(OptionKind kind, const std::string& scope, std::optional<Options> values) {
    if (const Options* const old = options(kind, scope))
        bytes_ -= scope.size() + old->memory_size();
    if (!values) return options_.erase({kind, scope});
    bytes_ += scope.size() + values->memory_size();
    options_.put({kind, scope, std::make_shared<const Options>(*std::move(values))});
}

void State::set_context(Text name, bool exists) {
    put_context({std::string(name), max_id(name), exists});
}

void State::raise_max_id(Text context, int32_t id) {
    put_context({std::string(context), std::max(max_id(context), id), has_context(context)});
}

void State::set_spelling(Text key, Text spelling, bool is_used) {
    if ((spellings_.find({key, spelling}) != nullptr) == is_used) return;
    const size_t bytes = kEntryOverhead + key.size() + spelling.size();
    bytes_ = is_used ? bytes_ + bytes : bytes_ - bytes;
    if (!is_used) return spellings_.erase({key, spelling});
    spellings_.put({std::string(key), std::string(spelling)});
}

}  // namespace ottla::registry
