// SPDX-License-Identifier: Apache-2.0
#include "features/registry/api/call.h"

#include <fmt/format.h>

#include <utility>

#include "base/java_text.h"
#include "base/numbers.h"
#include "base/printable.h"
#include "http/message.h"
#include "schemas/printing.h"

namespace ottla::registry {

ApiResult<void> check_subject_name(std::string_view subject) {
    constexpr size_t kMaxSubjectBytes = 1024;
    if (subject.size() > kMaxSubjectBytes)
        return api_error(kInvalidSubject,
                         fmt::format("A subject may have at most {} bytes.", kMaxSubjectBytes));
    const std::string_view name = unqualified(subject);
    bool is_valid = is_utf8(subject) && !subject.starts_with(kAnyContext) && name != "__GLOBAL" &&
                    name != "__EMPTY" && qualified(kDefaultContext, subject) == subject;
    unsigned char previous = 0;
    for (const char c : subject) {
        const auto byte = static_cast<unsigned char>(c);
        const bool is_control = byte < 0x20 || byte == 0x7f || (previous == 0xc2 && byte < 0xa0);
        is_valid = is_valid && !is_control;
        previous = byte;
    }
    if (is_valid) return {};
    return api_error(kInvalidSubject,
                     fmt::format("The specified subject '{}' is not valid.", printable(subject)));
}

web::ApiError subject_not_found(std::string_view subject) {
    return {kSubjectNotFound, fmt::format("Subject '{}' not found.", subject)};
}

web::ApiError version_not_found(int32_t number) {
    return {kVersionNotFound, fmt::format("Version {} not found.", number)};
}

std::optional<std::string> Call::parameter(std::string_view name) const {
    std::string_view query = request.query;
    return http::take_parameter(query, name);
}

bool Call::flag(std::string_view name) const {
    return ascii_lower(parameter(name).value_or("")) == "true";
}

Visibility Call::visibility() const {
    if (flag("deletedOnly")) return Visibility::deleted;
    return flag("deleted") ? Visibility::all : Visibility::live;
}

std::vector<std::string> Call::subject_in_contexts() const {
    if (context() != kDefaultContext || require_subject(Visibility::all)) return {subject};
    std::vector<std::string> names;
    for (const std::string_view other : state.contexts()) {
        std::string name = qualified(other, subject);
        if (other == kDefaultContext || state.latest(name, Visibility::all) != nullptr)
            names.push_back(std::move(name));
    }
    return names;
}

ApiResult<int32_t> Call::version_number() const {
    const std::string text = ascii_lower(java_trim(request.captures.back()));
    const int32_t number =
        text == "latest" ? kLatestVersion : whole_number<int32_t>(text).value_or(0);
    if (number > 0 || number == kLatestVersion) return number;
    return api_error(
        kInvalidVersion,
        fmt::format("The version {} is not valid: use a number from 1 to 2^31-1, or \"latest\"",
                    in_quotes(text)));
}

ApiResult<void> Call::require_subject(Visibility visible) const {
    if (state.latest(subject, visible) != nullptr) return {};
    return std::unexpected(subject_not_found(subject));
}

ApiResult<void> Call::require_writable() const {
    if (!mode().starts_with("READONLY")) return {};
    return api_error(kNotPermitted, (subject.empty() ? "The registry" : "Subject " + subject) +
                                        " is in read-only mode");
}

const Version* Call::first_readable(const std::vector<const Version*>& versions) const {
    // Each entry is a referrer, with the one of `versions` that it leads to.
    std::vector<std::pair<const Version*, const Version*>> queue;
    queue.reserve(versions.size());
    for (const Version* const version : versions) queue.emplace_back(version, version);
    std::set<VersionKey> seen;
    for (size_t i = 0; i < queue.size(); ++i) {
        const auto [version, origin] = queue[i];
        if (permissions.may_read(version->subject) &&
            permissions.require(Operation::read, version->subject))
            return origin;
        for (const auto& referrer : state.referrers(*version)) {
            if (seen.insert(referrer.from->key()).second)
                queue.emplace_back(referrer.from.get(), origin);
        }
    }
    return nullptr;
}

Options Call::config() const {
    const Options* const stored = state.options_in_effect(OptionKind::config, subject);
    Options result = stored == nullptr ? Options() : *stored;
    result.members.try_emplace("compatibilityLevel", json_string(options.default_level));
    return result;
}

std::string Call::mode() const {
    if (options.imports) return "IMPORT";
    const auto mode_of = [this](std::string_view scope) {
        const Options* const stored = state.options_in_effect(OptionKind::mode, scope);
        return stored == nullptr ? "READWRITE" : stored->text("mode");
    };
    return mode_of(mode_of("") == "READONLY_OVERRIDE" ? "" : subject);
}

Body Call::text_of(const Version& version) const {
    constexpr size_t kMaxBytesOnShard = 32UZ * 1024;
    const std::string style = parameter("format").value_or("");
    if (stage == Stage::shard &&
        (!style.empty() || version.content->memory_size() > kMaxBytesOnShard))
        return api_error(kNeedsLaterStage, {});
    if (style.empty()) return version.content->text;
    TRY(const schemas::SchemaPtr schema, cache->parse(state, version));
    Result<std::string> text = schemas::try_formatted_text(*schema, style);
    if (!text) return api_error(kInvalidSchema, text.error().detail);
    // A format that does not apply leaves the stored text as it is.
    if (*text == schema->text()) return version.content->text;
    return *std::move(text);
}

ApiResult<void> Call::write_members(JsonWriter& out, const Version& version, Entry entry) const {
    TRY(const std::string text, text_of(version));
    if (entry == Entry::registered) {
        out.key("id").number(version.id);
    } else {
        out.key("subject").text(version.subject);
    }
    out.key("version").number(version.number);
    if (entry == Entry::full) out.key("id").number(version.id);
    out.key("guid").text(format_guid(version.guid));
    version.content->write(out, text);
    if (entry != Entry::registered)
        out.key("ts").number(version.timestamp.value()).key("deleted").flag(version.is_deleted);
    return {};
}

Body Call::describe(const Version& version, Entry entry) const {
    constexpr size_t kUsualEntryBytes = 1000;
    JsonWriter out;
    out.reserve(kUsualEntryBytes);
    TRY_STATUS(write_members(out.open('{'), version, entry));
    if (entry == Entry::without_id && flag("fetchMaxId"))
        out.key("maxId").number(state.max_id(context_of(version.subject)));
    return out.close('}').take();
}

}  // namespace ottla::registry
