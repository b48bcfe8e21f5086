// SPDX-License-Identifier: Apache-2.0
// Call: one request while its handler runs, and the handlers.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "features/registry/api/api.h"

namespace ottla::registry {

using Body = ApiResult<std::string>;
using security::Operation;

/// In a `subjectPrefix`.
inline constexpr std::string_view kAnyContext = ":*:";

/// The `offset` and `limit` of a list.
struct Page {
    int64_t offset = 0;
    int64_t limit = INT64_MAX;

    /// Called for each element of the whole list: whether it is on the page.
    bool takes() { return offset-- <= 0 && limit-- > 0; }
    template <class Values>
    std::string list(const Values& values) {
        std::vector<typename Values::value_type> taken;
        for (const auto& value : values) {
            if (takes()) taken.push_back(value);
        }
        return JsonWriter().list(taken).take();
    }
};

/// Which members describe a version.
enum class Entry : uint8_t { full, without_id, registered };

struct Call : Environment {
    const Request& request;
    Change change{state};
    /// What the path names, in its stored form. Without a subject, the context.
    std::string subject{};
    Page page{};
    /// For the Outcome.
    bool is_lasting = true;

    [[nodiscard]] std::optional<std::string> parameter(std::string_view name) const;
    [[nodiscard]] bool flag(std::string_view name) const;
    /// By `deleted` and `deletedOnly`.
    [[nodiscard]] Visibility visibility() const;
    [[nodiscard]] std::string_view context() const { return context_of(subject); }
    /// The subject, and if the default context lacks it, its namesakes in the others.
    [[nodiscard]] std::vector<std::string> subject_in_contexts() const;
    /// The version in the path.
    [[nodiscard]] ApiResult<int32_t> version_number() const;
    [[nodiscard]] ApiResult<void> require_subject(Visibility visible) const;
    [[nodiscard]] ApiResult<void> require_writable() const;
    /// A deserializer needs what its schema refers to, so a version is readable with any schema that refers to it. Returns
    /// the first readable one of `versions`, or null.
    [[nodiscard]] const Version* first_readable(const std::vector<const Version*>& versions) const;

    /// Both are those in effect for the subject.
    [[nodiscard]] Options config() const;
    [[nodiscard]] std::string mode() const;

    /// In the `format` that the request names.
    [[nodiscard]] Body text_of(const Version& version) const;
    ApiResult<void> write_members(JsonWriter& out, const Version& version, Entry entry) const;
    [[nodiscard]] Body describe(const Version& version, Entry entry = Entry::full) const;
};

ApiResult<void> check_subject_name(std::string_view subject);
web::ApiError subject_not_found(std::string_view subject);
web::ApiError version_not_found(int32_t number);

// ids.cc
Body get_id(Call& call);
Body get_id_text(Call& call);
Body get_id_subjects(Call& call);
Body get_id_versions(Call& call);
Body get_guid(Call& call);
Body get_guid_ids(Call& call);

// subjects.cc
Body list_subjects(Call& call);
Body list_schemas(Call& call);
Body list_versions(Call& call);
Body get_version(Call& call);
Body get_version_text(Call& call);
Body get_referrers(Call& call);
Body get_by_metadata(Call& call);
Body delete_version(Call& call);
Body delete_subject(Call& call);

// registration.cc
Body register_schema(Call& call);
Body look_up_schema(Call& call);
Body test_compatibility(Call& call);

// scopes.cc
Body get_config(Call& call);
Body put_config(Call& call);
Body put_subject_config(Call& call);
Body delete_config(Call& call);
Body get_mode(Call& call);
Body put_mode(Call& call);
Body delete_mode(Call& call);
Body list_contexts(Call& call);
Body delete_context(Call& call);

}  // namespace ottla::registry
