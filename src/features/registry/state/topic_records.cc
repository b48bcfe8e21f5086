// SPDX-License-Identifier: Apache-2.0
#include "features/registry/state/topic_records.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <memory>
#include <utility>

namespace ottla::registry {

namespace {

/// Confluent's registry reads a NOOP key with this member as any NOOP, and ignores its value.
constexpr std::string_view kMaxIdMember = "ottlaMaxIdOf";

JsonWriter open_key(std::string_view type, std::string_view subject = {}) {
    constexpr size_t kKeyOverhead = 64;
    JsonWriter out(JsonEscapes::required);
    out.reserve(kKeyOverhead + subject.size());
    out.open('{').key("keytype").text(type);
    if (!subject.empty()) out.key("subject").text(subject);
    return out;
}

std::string close_key(JsonWriter& out, int magic = 0) {
    return out.key("magic").number(magic).close('}').take();
}

std::string plain_key(std::string_view type, std::string_view subject = {}) {
    JsonWriter out = open_key(type, subject);
    return close_key(out);
}

std::string key_of_version(std::string_view subject, int32_t number) {
    return close_key(open_key("SCHEMA", subject).key("version").number(number), 1);
}

std::string key_of_options(OptionKind kind, std::string_view scope) {
    return plain_key(kind == OptionKind::config ? "CONFIG" : "MODE", scope);
}

std::string key_of_context(std::string_view context) {
    return close_key(
        open_key("CONTEXT").key("tenant").text("default").key("context").text(context));
}

/// -1 if it is missing or invalid.
int32_t stored_number(const Json& object, std::string_view name) {
    return web::integer_in(object, name).value_or(std::nullopt).value_or(-1);
}

std::optional<Version> read_version(std::string subject,
                                    int32_t number,
                                    const Json& value,
                                    const StoredRecord& record) {
    const int32_t id = stored_number(value, "id");
    ApiResult<Content> content = Content::read(value);
    if (id < 0 || !content || content->text.empty()) return std::nullopt;
    const Json* const deleted = value.find("deleted");
    const Guid guid = content->guid();
    return Version{std::move(subject),
                   number,
                   id,
                   deleted != nullptr && deleted->is_true(),
                   std::make_shared<const Content>(*std::move(content)),
                   guid,
                   record.timestamp,
                   record.offset};
}

struct Replay {
    State& state;
    const StoredRecord& record;
    const Json& key;
    /// Null in a tombstone.
    const Json* value;
    std::string subject = qualified(kDefaultContext, key.text("subject").value_or(""));

    void note_spelling(const std::string& own_key) const {
        if (own_key != record.key) state.set_spelling(own_key, record.key, value != nullptr);
    }

    [[nodiscard]] bool version() const {
        const int32_t number = stored_number(key, "version");
        if (subject.empty() || number < 0) return false;
        note_spelling(key_of_version(subject, number));
        if (value == nullptr) {
            state.erase(subject, number);
            return true;
        }
        std::optional<Version> read = read_version(subject, number, *value, record);
        return read && state.put(*std::move(read));
    }

    void options(OptionKind kind) const {
        note_spelling(key_of_options(kind, subject));
        if (value == nullptr) return state.set_options(kind, subject, std::nullopt);
        Options read;
        for (size_t i = 0; i < value->keys().size(); ++i) {
            if (value->items()[i].kind() != Json::Kind::null)
                read.members[value->keys()[i]] = web::json_text(value->items()[i]);
        }
        for (const char* const name : {"subject", "offset", "ts"}) read.members.erase(name);
        state.set_options(kind, subject, std::move(read));
    }

    void delete_subject() const {
        // Redpanda names no version.
        const int64_t last = value->integer("version").value_or(INT32_MAX);
        for (const VersionPtr& old : state.versions_in(subject)) {
            if (old->is_deleted || old->number > last || old->subject != subject) continue;
            Version deleted = *old;
            deleted.is_deleted = true;
            state.put(std::move(deleted));
        }
    }

    void clear_subject() const {
        for (const VersionPtr& old : state.versions_in(subject)) {
            if (old->is_deleted) state.erase(old->subject, old->number);
        }
    }

    [[nodiscard]] bool apply() const {
        const std::string type = key.text("keytype").value_or("");
        if (type == "SCHEMA") return version();
        if (type == "CONFIG" || type == "MODE") {
            options(type == "MODE" ? OptionKind::mode : OptionKind::config);
        } else if (const auto context = key.text("context"); context && type == "CONTEXT") {
            note_spelling(key_of_context(*context));
            state.set_context(*context, value != nullptr);
        } else if (value == nullptr) {
            return true;
        } else if (type == "DELETE_SUBJECT") {
            delete_subject();
        } else if (type == "CLEAR_SUBJECT") {
            clear_subject();
        } else if (const auto marked = key.text(kMaxIdMember)) {
            state.raise_max_id(*marked, stored_number(*value, "id"));
        } else {
            return type == "NOOP" || type == "ASSOC";
        }
        return true;
    }
};

bool apply_record(State& state, const StoredRecord& record) {
    const ApiResult<Json> key = web::parse_body(record.key);
    if (!key) return false;
    // Karapace's tombstones are empty values.
    if (record.value.value_or("").empty()) return Replay{state, record, *key, nullptr}.apply();
    // Redpanda's keys name the offset that their writer expected.
    if (key->integer("seq").value_or(record.offset.value()) != record.offset.value()) return false;
    const ApiResult<Json> value = web::parse_body(*record.value);
    return value && Replay{state, record, *key, &*value}.apply();
}

/// The value may be no JSON. Quotes inside its strings are escaped, so the text of the schema cannot match.
void reserve_id(State& state, const StoredRecord& record) {
    constexpr std::string_view kMember = R"("id")";
    const std::string_view value = record.value.value_or("");
    const size_t member = value.find(kMember);
    if (!record.key.contains("SCHEMA") || member == std::string_view::npos) return;
    int32_t id = stored_number(web::parse_body(value).value_or(Json()), "id");
    const size_t digits =
        std::min(value.find_first_not_of(": \t\r\n\"", member + kMember.size()), value.size());
    if (id < 0) std::from_chars(value.begin() + digits, value.end(), id);
    const std::string subject =
        Json::parse(record.key).value_or(Json()).text("subject").value_or("");
    state.raise_max_id(context_of(subject), id);
}

}  // namespace

bool replay(State& state, const StoredRecord& record) {
    if (apply_record(state, record)) return true;
    // Records may carry the id of a schema that is skipped, so no other schema may get it.
    reserve_id(state, record);
    return false;
}

std::optional<Version> read_plain_version(const StoredRecord& record) {
    if (!record.value || !record.key.starts_with(R"({"keytype":"SCHEMA","subject":")"))
        return std::nullopt;
    const ApiResult<Json> value = web::parse_body(*record.value);
    if (!value) return std::nullopt;
    std::string subject = qualified(kDefaultContext, value->text("subject").value_or(""));
    const int32_t number = stored_number(*value, "version");
    if (number < 0 || record.key != key_of_version(subject, number)) return std::nullopt;
    return read_version(std::move(subject), number, *value, record);
}

TopicRecord noop_record() { return {plain_key("NOOP"), std::nullopt}; }

void Change::add_tombstones(std::string key) {
    for (std::string& spelling : state_.spellings(key))
        records_.push_back({std::move(spelling), std::nullopt});
    records_.push_back({std::move(key), std::nullopt});
}

void Change::put(const Version& version) {
    const std::string_view context = context_of(version.subject);
    if (!state_.has_context(context)) {
        records_.push_back({key_of_context(context), JsonWriter()
                                                         .open('{')
                                                         .key("tenant")
                                                         .text("default")
                                                         .key("context")
                                                         .text(context)
                                                         .close('}')
                                                         .take()});
    }
    JsonWriter out;
    out.open('{')
        .key("subject")
        .text(version.subject)
        .key("version")
        .number(version.number)
        .key("id")
        .number(version.id);
    version.content->write(out, version.content->text);
    out.key("deleted").flag(version.is_deleted).close('}');
    records_.push_back({key_of_version(version.subject, version.number), out.take()});
}

void Change::raise_max_id(std::string_view context, int32_t id) {
    records_.push_back({close_key(open_key("NOOP").key(kMaxIdMember).text(context)),
                        JsonWriter().open('{').key("id").number(id).close('}').take()});
}

void Change::erase(const Version& version) {
    const std::string_view context = context_of(version.subject);
    if (version.id == state_.max_id(context) && !std::exchange(has_max_id_, true))
        raise_max_id(context, version.id);
    add_tombstones(key_of_version(version.subject, version.number));
}

void Change::delete_up_to(const Version& version) {
    JsonWriter out;
    out.open('{')
        .key("subject")
        .text(version.subject)
        .key("version")
        .number(version.number)
        .close('}');
    records_.push_back({plain_key("DELETE_SUBJECT", version.subject), out.take()});
}

void Change::put_options(OptionKind kind, const std::string& scope, const Options& options) {
    JsonWriter out;
    out.open('{');
    if (!scope.empty()) out.key("subject").text(scope);
    options.write(out);
    records_.push_back({key_of_options(kind, scope), out.close('}').take()});
}

void Change::erase_options(OptionKind kind, const std::string& scope) {
    if (state_.options(kind, scope) != nullptr) add_tombstones(key_of_options(kind, scope));
}

void Change::erase_context(std::string_view context) { add_tombstones(key_of_context(context)); }

}  // namespace ottla::registry
