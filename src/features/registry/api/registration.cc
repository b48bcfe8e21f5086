// SPDX-License-Identifier: Apache-2.0
// The routes that take a schema: registration, lookup and the compatibility test.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/java_text.h"
#include "features/registry/api/call.h"
#include "schemas/printing.h"

namespace ottla::registry {

namespace {

using Messages = std::vector<std::string>;
using schemas::Validation;

/// The schema of a request, for one subject.
class Candidate {
public:
    Candidate(Call& call, std::string subject)
        : call_(call), state_(call.state), config_(call.config()), subject_(std::move(subject)) {}

    Body register_version();
    /// Null if the subject does not have it.
    ApiResult<const Version*> look_up(Visibility visibility);
    /// The reasons against it. Without `only`, against the versions that a registration is compared with.
    ApiResult<Messages> test(const Version* only);

private:
    [[nodiscard]] bool normalizes() const {
        return call_.flag("normalize") || config_.json("normalize") == "true";
    }
    [[nodiscard]] bool is_empty() const { return java_trim(content_.text).empty(); }
    ApiResult<void> read();
    ApiResult<void> parse(Validation validation);
    ApiResult<void> parse_as_new();
    /// The ids that this content has in the context.
    [[nodiscard]] std::vector<int32_t> known_ids() const;
    [[nodiscard]] const Version* find_identical(Visibility visibility) const;
    [[nodiscard]] const Version* find(Visibility visibility, bool ignores_metadata = false) const;
    /// Reads the request, and finds it with exactly its metadata.
    ApiResult<const Version*> find_as_given(Visibility visibility);
    /// After that, with the metadata that a registration would give it.
    const Version* find_as_inherited(Visibility visibility);
    [[nodiscard]] bool has_metadata_of(const Version& version) const;
    [[nodiscard]] bool is_satisfied_by(const Version* existing) const;
    [[nodiscard]] ApiResult<void> check_mode() const;
    void inherit(int64_t next_number);
    [[nodiscard]] ApiResult<Messages> compare(const Version& old, std::string_view level) const;
    [[nodiscard]] ApiResult<Messages> check_compatible(const Version* only) const;
    [[nodiscard]] ApiResult<int32_t> choose_id() const;
    Body add_version(int64_t number);

    Call& call_;
    const State& state_;
    const Options config_;
    const std::string subject_;
    Content content_;
    /// As requested: a negative id and version 0 mean none.
    int32_t id_ = -1;
    int32_t number_ = 0;
    bool names_version_ = false;
    schemas::SchemaPtr schema_;
};

ApiResult<void> Candidate::read() {
    TRY(const Json body, web::parse_body(call_.request.body));
    TRY(content_, Content::read(body));
    if (!call_.options.imports) content_.rule_set.clear();
    names_version_ = content_.property(SchemaMetadata::kVersionProperty).has_value();
    TRY(const auto id, web::integer_in(body, "id"));
    TRY(const auto number, web::integer_in(body, "version"));
    id_ = id.value_or(-1);
    number_ = number.value_or(0);
    if (content_.references.size() > schemas::kMaxReferencedSchemas)
        return api_error(kInvalidSchema,
                         fmt::format("Invalid schema, details: more than {} references",
                                     schemas::kMaxReferencedSchemas));
    for (SchemaReference& reference : content_.references) {
        const std::string subject = qualified(context_of(subject_), reference.subject);
        const Version* const target = state_.find(subject, reference.version, Visibility::all);
        // A reference makes its target readable, so the user must be able to read it already. The writer resolves `latest` again.
        if (target == nullptr || reference.version == kLatestVersion ||
            call_.first_readable({target}) == nullptr)
            TRY_STATUS(call_.permissions.require(Operation::read, subject));
        if (target != nullptr) reference.version = target->number;
    }
    return {};
}

/// Replaces the text with the one to store.
ApiResult<void> Candidate::parse(Validation validation) {
    if (is_empty()) return api_error(kInvalidSchema, "Empty schema");
    TRY(schema_, call_.cache->parse(state_, context_of(subject_), content_, validation));
    content_.text = schema_->text();
    if (!normalizes()) return {};
    Result<std::string> normalized = schemas::try_normalized_text(*schema_);
    if (!normalized) return api_error(kInvalidSchema, normalized.error().detail);
    content_.text = *std::move(normalized);
    auto& references = content_.references;
    std::ranges::sort(references);
    references.erase(std::ranges::unique(references).begin(), references.end());
    TRY(schema_,
        call_.cache->parse(state_, context_of(subject_), content_, Validation::stored_schema));
    return {};
}

ApiResult<void> Candidate::parse_as_new() {
    for (const SchemaReference& reference : content_.references) {
        if (state_.find(qualified(context_of(subject_), reference.subject), reference.version,
                        Visibility::live) == nullptr)
            return std::unexpected(missing_reference(reference));
    }
    return parse(config_.json("validateNewSchemas") == "false" ? Validation::stored_schema
                                                               : Validation::new_schema);
}

std::vector<int32_t> Candidate::known_ids() const {
    std::vector<int32_t> ids;
    for (const Version* const known : state_.with_guid(content_.guid())) {
        if (context_of(known->subject) == context_of(subject_) && *known->content == content_)
            ids.push_back(known->id);
    }
    return ids;
}

const Version* Candidate::find_identical(Visibility visibility) const {
    const Version* found = nullptr;
    for (const int32_t id : known_ids()) {
        const Version* const version = state_.find_id_in(subject_, id, visibility);
        if (version != nullptr && (found == nullptr || found->id != id_)) found = version;
    }
    return found;
}

/// The property with the version counts only if the request has it.
bool Candidate::has_metadata_of(const Version& version) const {
    SchemaMetadata own = SchemaMetadata::of(content_.metadata);
    SchemaMetadata other = SchemaMetadata::of(version.content->metadata);
    if (names_version_) {
        other.properties.try_emplace(SchemaMetadata::kVersionProperty,
                                     std::to_string(version.number));
    } else {
        own.properties.erase(SchemaMetadata::kVersionProperty);
        other.properties.erase(SchemaMetadata::kVersionProperty);
    }
    return own.to_json() == other.to_json();
}

/// Other registries print differently, so a miss by hash proves nothing.
const Version* Candidate::find(Visibility visibility, bool ignores_metadata) const {
    if (const Version* const identical = find_identical(visibility)) return identical;
    const bool is_written_out =
        content_.format == schemas::Format::avro && content_.references.empty();
    for (const Version* const version : call_.cache->equivalents(state_, subject_, *schema_)) {
        const bool has_references =
            is_written_out || version->content->references == content_.references;
        if (has_references && is_visible(*version, visibility) &&
            (ignores_metadata || has_metadata_of(*version)))
            return version;
    }
    return nullptr;
}

ApiResult<const Version*> Candidate::find_as_given(Visibility visibility) {
    TRY_STATUS(read());
    if (is_empty()) return nullptr;
    // The stored text itself needs no parse, and is found even if our parser would refuse it.
    if (const Version* const identical = normalizes() ? nullptr : find_identical(visibility))
        return identical;
    TRY_STATUS(parse(Validation::stored_schema));
    return find(visibility);
}

const Version* Candidate::find_as_inherited(Visibility visibility) {
    if (!schema_) return nullptr;
    const Content given = content_;
    inherit(0);
    const Version* const found = content_ == given ? nullptr : find(visibility);
    content_ = given;
    return found;
}

ApiResult<const Version*> Candidate::look_up(Visibility visibility) {
    TRY(const Version* found, find_as_given(visibility));
    if (found == nullptr) found = find_as_inherited(visibility);
    // A producer knows only its schema, and the subject's metadata may have changed since that was registered.
    if (found == nullptr && schema_ && content_.metadata.empty()) found = find(visibility, true);
    return found;
}

ApiResult<Messages> Candidate::compare(const Version& old, std::string_view level) const {
    const auto stored = call_.cache->parse(state_, old);
    if (!stored)
        return api_error(kInvalidSchema, fmt::format("Cannot compare with version {}. {}",
                                                     old.number, stored.error().message));
    const auto policy = config_.text("compatibilityPolicy") == "LENIENT" ? schemas::Policy::lenient
                                                                         : schemas::Policy::strict;
    Messages messages;
    for (const auto direction : {schemas::Direction::forward, schemas::Direction::backward}) {
        if (level.starts_with(direction == schemas::Direction::forward ? "BACKWARD" : "FORWARD"))
            continue;
        const auto reasons = schemas::check_compatibility(*schema_, **stored, direction, policy);
        if (!reasons)
            return api_error(kInvalidSchema, "Invalid schema, details: " + reasons.error().detail);
        for (const schemas::Incompatibility& reason : *reasons)
            messages.push_back(reason.message());
    }
    if (messages.empty()) return messages;
    messages.push_back(fmt::format("{{oldSchemaVersion: {}}}", old.number));
    messages.push_back(fmt::format("{{oldSchema: '{}'}}", old.content->text));
    messages.push_back(fmt::format("{{validateFields: 'false', compatibility: '{}'}}", level));
    return messages;
}

ApiResult<Messages> Candidate::check_compatible(const Version* only) const {
    const std::string level = config_.text("compatibilityLevel");
    const std::string group = config_.text("compatibilityGroup");
    const std::optional<std::string> own_group = content_.property(group);
    const Version* old = only != nullptr ? only : state_.latest(subject_, Visibility::live);
    while (old != nullptr && level != "NONE") {
        if (group.empty() || old->content->property(group) == own_group) {
            TRY(Messages messages, compare(*old, level));
            if (!messages.empty() || !level.ends_with("_TRANSITIVE")) return messages;
        }
        old = only != nullptr ? nullptr : state_.latest(subject_, Visibility::live, old->number);
    }
    return Messages();
}

ApiResult<Messages> Candidate::test(const Version* only) {
    TRY_STATUS(read());
    TRY_STATUS(parse_as_new());
    if (only == nullptr) inherit(0);
    return check_compatible(only);
}

/// Whether a registration has nothing to write.
bool Candidate::is_satisfied_by(const Version* existing) const {
    if (existing == nullptr || (id_ >= 0 && id_ != existing->id)) return false;
    if (number_ == kLatestVersion) return existing == state_.latest(subject_, Visibility::live);
    return number_ == 0 || (number_ == existing->number && id_ >= 0);
}

ApiResult<void> Candidate::check_mode() const {
    TRY_STATUS(call_.require_writable());
    if (call_.mode() != (id_ >= 0 ? "IMPORT" : "READWRITE"))
        return api_error(kNotPermitted, fmt::format("Subject {} is not in {} mode", subject_,
                                                    id_ >= 0 ? "import" : "read-write"));
    // An imported id affects all subjects of the context.
    if (id_ >= 0) return call_.permissions.require(Operation::alter_configs, "");
    return {};
}

/// Takes what the request leaves out from the latest version and the config. `next_number` is 0 if no version is added.
void Candidate::inherit(int64_t next_number) {
    if (const Version* const latest = state_.latest(subject_, Visibility::live)) {
        const std::string own_metadata = content_.metadata;
        if (is_empty()) content_ = *latest->content;
        content_.metadata = own_metadata.empty() ? latest->content->metadata : own_metadata;
        content_.rule_set = latest->content->rule_set;
    }
    SchemaMetadata merged;
    bool has_metadata = number_ != 0;
    for (const std::string_view layer :
         {config_.json("defaultMetadata"), std::string_view(content_.metadata),
          config_.json("overrideMetadata")}) {
        merged.merge(SchemaMetadata::of(layer));
        has_metadata = has_metadata || !layer.empty();
    }
    if (next_number != 0 &&
        (number_ != 0 || merged.properties.contains(SchemaMetadata::kVersionProperty)))
        merged.properties[SchemaMetadata::kVersionProperty] = std::to_string(next_number);
    if (has_metadata) content_.metadata = merged.to_json();
}

ApiResult<int32_t> Candidate::choose_id() const {
    const std::string_view context = context_of(subject_);
    if (id_ >= 0) {
        const Version* const known = state_.find_id(context, id_);
        if (known == nullptr || *known->content == content_) return id_;
        return api_error(kNotPermitted,
                         fmt::format("Overwrite new schema with id {} is not permitted.", id_));
    }
    if (const std::vector<int32_t> ids = known_ids(); !ids.empty()) return ids.back();
    if (state_.max_id(context) == INT32_MAX)
        return api_error(kNotPermitted, "The context has no id left");
    return state_.max_id(context) + 1;
}

Body Candidate::add_version(int64_t number) {
    if (number > INT32_MAX) return api_error(kNotPermitted, "The subject has no version left");
    TRY(const int32_t id, choose_id());
    const Version added{subject_,
                        static_cast<int32_t>(number),
                        id,
                        false,
                        std::make_shared<const Content>(content_),
                        content_.guid()};
    const Version* const replaced = state_.find(subject_, added.number, Visibility::all);
    if (replaced != nullptr && replaced->id != id) {
        if (!replaced->is_deleted)
            return api_error(kNotPermitted,
                             fmt::format("Version {} of subject {} exists with id {}", number,
                                         subject_, replaced->id));
        call_.change.erase(*replaced);
    }
    call_.change.put(added);
    for (const VersionPtr& old : state_.versions(subject_)) {
        if (old->is_deleted && old->id == id && old->number < number) call_.change.erase(*old);
    }
    return call_.describe(added, Entry::registered);
}

Body Candidate::register_version() {
    TRY(const Version* existing, find_as_given(Visibility::live));
    const bool adds_metadata =
        !config_.json("defaultMetadata").empty() || !config_.json("overrideMetadata").empty();
    if (existing == nullptr || adds_metadata)
        existing = id_ < 0 ? find_as_inherited(Visibility::live) : nullptr;
    if (is_satisfied_by(existing)) return call_.describe(*existing, Entry::registered);
    TRY_STATUS(check_mode());
    // Only new metadata may inherit its schema. Otherwise a misspelled member would pass for a registration.
    if (is_empty() && content_.metadata.empty())
        return api_error(kInvalidSchema, "Empty schema: the request needs the member 'schema'");
    if (call_.stage != Stage::writer) return api_error(kNeedsLaterStage, {});
    const Version* const highest = state_.latest(subject_, Visibility::all);
    const int64_t next_number = highest == nullptr ? 1 : int64_t{highest->number} + 1;
    if (id_ >= 0) {
        TRY_STATUS(parse(Validation::stored_schema));
        return add_version(number_ > 0 ? number_ : next_number);
    }
    // The lookup has printed the text, but it is the given one that must be valid.
    TRY_STATUS(read());
    inherit(next_number);
    TRY_STATUS(parse_as_new());
    existing =
        content_.metadata.empty() ? find_identical(Visibility::live) : find(Visibility::live);
    if (is_satisfied_by(existing)) return call_.describe(*existing, Entry::registered);
    TRY(const Messages reasons, check_compatible(nullptr));
    if (!reasons.empty()) {
        return api_error(kIncompatibleSchema,
                         fmt::format("Schema being registered is incompatible with an earlier "
                                     "schema for subject \"{}\", details: [{}]",
                                     subject_, fmt::join(reasons, ", ")));
    }
    if (number_ > 0 && number_ != next_number)
        return api_error(kInvalidSchema, "Version is not one more than previous version");
    return add_version(next_number);
}

}  // namespace

Body register_schema(Call& call) {
    TRY_STATUS(check_subject_name(call.subject));
    if (unqualified(call.subject).empty() || call.subject.starts_with(kGlobalScope))
        return api_error(
            kInvalidSubject,
            fmt::format("'{}' can have a config and a mode, but no schema.", call.subject));
    return Candidate(call, call.subject).register_version();
}

Body look_up_schema(Call& call) {
    const Visibility visibility = call.visibility();
    ApiResult<const Version*> own = nullptr;
    for (const std::string& subject : call.subject_in_contexts()) {
        const ApiResult<const Version*> found = Candidate(call, subject).look_up(visibility);
        if (found && *found != nullptr) return call.describe(**found);
        if (subject == call.subject) own = found;
    }
    if (!own) return std::unexpected(own.error());
    TRY_STATUS(call.require_subject(visibility));
    return api_error(kSchemaNotFound, "Schema not found");
}

Body test_compatibility(Call& call) {
    const Version* only = nullptr;
    if (call.request.captures.size() > 1) {
        TRY(const int32_t number, call.version_number());
        only = call.state.find(call.subject, number, Visibility::live);
        if (only == nullptr && number != kLatestVersion)
            return std::unexpected(version_not_found(number));
    }
    const bool is_verbose = call.flag("verbose");
    ApiResult<Messages> reasons = Candidate(call, call.subject).test(only);
    if (!reasons && is_verbose && reasons.error().code == kInvalidSchema)
        reasons = Messages{reasons.error().message};
    if (!reasons) return std::unexpected(reasons.error());
    JsonWriter out;
    out.open('{').key("is_compatible").flag(reasons->empty());
    if (is_verbose) out.key("messages").list(*reasons);
    return out.close('}').take();
}

}  // namespace ottla::registry
