// SPDX-License-Identifier: Apache-2.0
#include "features/registry/validator.h"

#include <fmt/format.h>

#include <cstring>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "metadata/extensions.h"
#include "records/records.h"
#include "schemas/wire.h"
#include "shard/metadata_view.h"

namespace ottla::registry {

namespace {

constexpr Duration kValidationTimeout = std::chrono::seconds(2);
constexpr size_t kMaxTypesPerBatch = 1000;
constexpr size_t kMaxCachedNames = 10'000;
constexpr size_t kMaxNameBytes = 1025;
constexpr size_t kRecentChecks = 1024;
constexpr size_t kIdTagBytes = 5;

/// Only an external registry may produce to `_schemas`.
class OwnTopicCheck final : public broker::SchemaCheck {
public:
    explicit OwnTopicCheck(ExternalRegistry& external) : external_(external) {}

    bool accepts(const Record& /*record*/) override {
        has_walked_ = true;
        return is_allowed_;
    }
    [[nodiscard]] std::string reason() const override { return {}; }
    [[nodiscard]] bool is_undecided() const override { return has_walked_ && !is_allowed_; }
    Task<Status> resolve() override {
        is_allowed_ = co_await external_.is_running();
        if (is_allowed_) co_return Status();
        co_return fail(
            ErrorCode::invalid_topic_exception,
            "clients cannot produce to _schemas while a broker has schema.registry.listener");
    }

private:
    ExternalRegistry& external_;
    bool has_walked_ = false;
    bool is_allowed_ = false;
};

std::string tag_text(const schemas::SchemaTag& tag) {
    return tag.guid.empty() ? fmt::format("schema id {}", tag.id)
                            : "schema guid " + schemas::guid_text(tag.guid);
}

}  // namespace

class Validator::IdCheck final : public broker::SchemaCheck {
public:
    IdCheck(Validator& owner, const Uuid& topic_id, std::string topic, const ProduceRules& rules)
        : owner_(owner),
          topic_id_(topic_id),
          revision_(owner.store_.revision()),
          topic_(std::move(topic)),
          key_{"key", schemas::kKeySchemaHeader, rules.key_subject},
          value_{"value", schemas::kValueSchemaHeader, rules.value_subject} {}

    bool accepts(const Record& record) override {
        return accepts(key_, record.key, record.headers) &&
               accepts(value_, record.value, record.headers);
    }
    [[nodiscard]] std::string reason() const override { return reason_; }
    [[nodiscard]] bool is_undecided() const override {
        return needs_catching_up_ || !unnamed_.empty();
    }
    Task<Status> resolve() override;
    /// Whether all that it remembers also holds for the next batch of that topic.
    [[nodiscard]] bool is_reusable_for(const Uuid& topic_id, const ProduceRules& rules) const {
        return topic_id_ == topic_id && revision_ == owner_.store_.revision() && reason_.empty() &&
               key_.strategy == rules.key_subject && value_.strategy == rules.value_subject;
    }

private:
    struct Field {
        std::string_view name;
        std::string_view header;
        SubjectStrategy strategy;
        /// The bytes that decided about the last accepted record. Most records of a batch begin with the same.
        std::string accepted{};
    };

    bool accepts(Field& field, const OptionalBytes& bytes, const RecordHeaders& headers) {
        if (field.strategy == SubjectStrategy::none || !bytes) return true;
        const std::string_view framed =
            headers.count() == 0 ? as_text(*bytes) : with_header(field, as_text(*bytes), headers);
        // With a constant size, the comparison is inlined.
        if (field.accepted.size() == kIdTagBytes && framed.size() >= kIdTagBytes &&
            std::memcmp(framed.data(), field.accepted.data(), kIdTagBytes) == 0)
            return true;
        return (!field.accepted.empty() && framed.starts_with(field.accepted)) ||
               check(field, framed);
    }
    static std::string_view with_header(const Field& field,
                                        std::string_view bytes,
                                        const RecordHeaders& headers);
    [[gnu::noinline]] bool check(Field& field, std::string_view framed);
    [[nodiscard]] std::vector<const Version*> find_schemas(const schemas::SchemaTag& tag) const;
    /// Empty if it has none, or that is not known yet. It takes a message path from `rest`.
    std::string subject_for(const Field& field, const Version& schema, std::string_view& rest);

    Validator& owner_;
    const Uuid topic_id_;
    const uint64_t revision_;
    const std::string topic_;
    Field key_;
    Field value_;
    std::string reason_;
    bool needs_catching_up_ = false;
    bool has_caught_up_ = false;
    /// The types whose names need a parse, and then their names. The shard's cache could lose them before the next walk.
    std::map<RecordType, Version> unnamed_;
    RecordNames names_;
};

std::string_view Validator::IdCheck::with_header(const Field& field,
                                                 std::string_view bytes,
                                                 const RecordHeaders& headers) {
    for (const RecordHeader& header : headers) {
        if (header.key == field.header && header.value) bytes = as_text(*header.value);
    }
    return bytes;
}

std::vector<const Version*> Validator::IdCheck::find_schemas(const schemas::SchemaTag& tag) const {
    const StatePtr& state = owner_.store_.state();
    if (!state) return {};
    if (tag.guid.empty()) return state->in_all_contexts(tag.id);
    Guid guid{};
    std::memcpy(guid.data(), tag.guid.data(), guid.size());
    return state->with_guid(guid);
}

std::string Validator::IdCheck::subject_for(const Field& field,
                                            const Version& schema,
                                            std::string_view& rest) {
    if (field.strategy == SubjectStrategy::topic_name) return (topic_ + "-").append(field.name);
    schemas::MessagePath path;
    if (schema.content->format == schemas::Format::protobuf &&
        !schemas::take_message_path(rest, path))
        return {};
    const RecordType type{schema.guid, schema.content->format, std::move(path)};
    for (const RecordNames* const names : {&owner_.names_, &names_}) {
        const auto found = names->find(type);
        if (found == names->end()) continue;
        return field.strategy == SubjectStrategy::record_name || found->second.empty()
                   ? found->second
                   : topic_ + "-" + found->second;
    }
    if (unnamed_.size() + names_.size() < kMaxTypesPerBatch) unnamed_.emplace(type, schema);
    return {};
}

bool Validator::IdCheck::check(Field& field, std::string_view framed) {
    if (needs_catching_up_) return false;
    const std::optional<schemas::SchemaTag> tag = schemas::read_schema_tag(framed);
    if (!tag) {
        reason_ = fmt::format(
            "the {0} does not begin with a schema id, which confluent.{0}.schema.validation "
            "requires",
            field.name);
        return false;
    }
    const StatePtr& state = owner_.store_.state();
    std::optional<std::string> subject;
    for (const Version* const schema : find_schemas(*tag)) {
        std::string_view rest = tag->rest;
        subject = subject_for(field, *schema, rest);
        // As for a serializer, another context counts only if the default one lacks the subject.
        std::string stored = state->resolve_alias(*subject);
        if (stored == *subject && state->latest(stored, Visibility::all) == nullptr)
            stored = state->resolve_alias(qualified(context_of(schema->subject), *subject));
        const Version* const version = state->find_id_in(stored, schema->id, Visibility::live);
        if (version == nullptr || version->guid != schema->guid) continue;
        field.accepted = framed.substr(0, framed.size() - rest.size());
        return true;
    }
    needs_catching_up_ = !has_caught_up_ && unnamed_.empty();
    std::string why = "is not registered";
    if (subject)
        why = subject->empty() ? "gives it no record name"
                               : why + " under the subject " + in_quotes(*subject);
    reason_ = fmt::format("the {} has {}, which {}", field.name, tag_text(*tag), why);
    return false;
}

Task<Status> Validator::IdCheck::resolve() {
    if (std::exchange(needs_catching_up_, false)) {
        CO_TRY_STATUS(co_await owner_.catch_up());
        has_caught_up_ = true;
    }
    for (const auto& [type, version] : unnamed_) {
        const Result<schemas::SchemaPtr> schema =
            co_await owner_.calls_.parse(version.subject, version.number);
        std::string& name = names_[type];
        if (!schema) continue;
        name = (*schema)
                   ->record_name(std::get<schemas::MessagePath>(type))
                   .value_or("")
                   .substr(0, kMaxNameBytes);
        if (owner_.names_.size() >= kMaxCachedNames) owner_.names_.erase(owner_.names_.begin());
        owner_.names_[type] = name;
    }
    unnamed_.clear();
    co_return Status();
}

Task<Status> Validator::catch_up() {
    const Runtime& runtime = services_.ports.runtime;
    if (!calls_.is_enabled() && !services_.metadata.image().topic(metadata::kSchemasTopic))
        co_return fail(ErrorCode::invalid_record,
                       "the topic validates schema ids, but the cluster has no schema registry "
                       "(schema.registry.listener)");
    if (!unavailable_ && runtime.now() < unavailable_until_) co_return unavailable_;
    const Instant deadline = runtime.now() + kValidationTimeout;
    Status result = co_await changes_.confirm_leader(deadline);
    if (result) {
        const Result<Snapshot> snapshot = co_await store_.catch_up(deadline);
        if (snapshot) co_return Status();
        result = std::unexpected(snapshot.error());
    }
    unavailable_until_ = runtime.now() + kValidationTimeout;
    unavailable_ = fail(ErrorCode::not_enough_replicas,
                        "the schema id cannot be checked now: " + result.error().detail);
    co_return unavailable_;
}

bool Validator::is_registry_topic(std::string_view topic) const {
    return metadata::is_registry_topic(services_.metadata.image(), topic);
}

std::shared_ptr<broker::SchemaCheck> Validator::check_for(const Uuid& topic_id,
                                                          const std::string& topic,
                                                          const ProduceRules& rules) {
    if (is_registry_topic(topic)) return std::make_shared<OwnTopicCheck>(external_);
    recent_.resize(kRecentChecks);
    std::shared_ptr<IdCheck>& check =
        recent_[broker::placement_hash({topic_id, PartitionIndex{0}}) % kRecentChecks];
    if (check.use_count() != 1 || !check->is_reusable_for(topic_id, rules))
        check = std::make_shared<IdCheck>(*this, topic_id, topic, rules);
    return check;
}

}  // namespace ottla::registry
