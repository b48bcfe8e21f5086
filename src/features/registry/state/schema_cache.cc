// SPDX-License-Identifier: Apache-2.0
#include "features/registry/state/schema_cache.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/printable.h"

namespace ottla::registry {

namespace {

constexpr size_t kMaxReachedBytes = 4 * schemas::kMaxSchemaBytes;

/// The size of all that `content` refers to, directly or not.
size_t referenced_bytes(const State& state, std::string_view context, const Content& content) {
    std::set<VersionKey> seen;
    std::vector<std::pair<std::string_view, const Content*>> pending{{context, &content}};
    size_t bytes = 0;
    while (!pending.empty() && bytes <= kMaxReachedBytes) {
        const auto [its_context, referrer] = pending.back();
        pending.pop_back();
        for (const SchemaReference& reference : referrer->references) {
            const Version* const target = state.find(qualified(its_context, reference.subject),
                                                     reference.version, Visibility::all);
            if (target == nullptr || !seen.insert(target->key()).second) continue;
            bytes += target->content->memory_size();
            pending.emplace_back(context_of(target->subject), target->content.get());
        }
    }
    return bytes;
}

ApiResult<schemas::SchemaPtr> parse_content(const Content& content,
                                            std::vector<schemas::Reference> references,
                                            schemas::Validation validation) {
    Result<schemas::SchemaPtr> schema =
        schemas::parse_schema(content.format, content.text, std::move(references), validation);
    if (schema) return *std::move(schema);
    return api_error(kInvalidSchema,
                     fmt::format("Invalid schema of type {}, details: {}",
                                 schemas::format_name(content.format), schema.error().detail));
}

}  // namespace

web::ApiError missing_reference(const SchemaReference& reference) {
    return {kInvalidSchema,
            fmt::format(
                "Invalid schema, details: No schema reference found for subject {} and version {}",
                in_quotes(reference.subject), reference.version)};
}

/// Schemas keep their references alive, so only dropping all of them frees a known amount.
void SchemaCache::trim(const State& state) {
    const bool is_outdated = std::exchange(generation_, state.generation()) != state.generation();
    if (is_outdated || key_hashes_.size() > 2 * state.version_count()) key_hashes_.clear();
    if (!is_outdated && bytes_ <= max_bytes_) return;
    parsed_.clear();
    bytes_ = 0;
}

ApiResult<std::vector<schemas::Reference>> SchemaCache::load_references(const State& state,
                                                                        std::string_view context,
                                                                        const Content& content,
                                                                        Reached& reached,
                                                                        size_t depth) {
    std::vector<schemas::Reference> references;
    for (const SchemaReference& reference : content.references) {
        const Version* const target =
            state.find(qualified(context, reference.subject), reference.version, Visibility::all);
        if (target == nullptr) return std::unexpected(missing_reference(reference));
        TRY(schemas::SchemaPtr schema, load(state, *target, reached, depth + 1));
        references.push_back({reference.name, std::move(schema)});
    }
    return references;
}

ApiResult<schemas::SchemaPtr> SchemaCache::load(const State& state,
                                                const Version& version,
                                                Reached& reached,
                                                size_t depth) {
    if (const auto known = parsed_.find(version.offset.value()); known != parsed_.end())
        return known->second;
    const auto [entry, is_new] = reached.try_emplace(version.key());
    if (entry->second) return entry->second;
    if (!is_new || depth > schemas::kMaxReferenceDepth ||
        reached.size() > schemas::kMaxReferencedSchemas + 1) {
        return api_error(kInvalidSchema,
                         fmt::format("Invalid schema, details: its references form a cycle, or "
                                     "exceed {} levels or {} schemas",
                                     schemas::kMaxReferenceDepth, schemas::kMaxReferencedSchemas));
    }
    TRY(auto references,
        load_references(state, context_of(version.subject), *version.content, reached, depth));
    TRY(entry->second,
        parse_content(*version.content, std::move(references), schemas::Validation::stored_schema));
    if (version.offset != kNoOffset) {
        parsed_[version.offset.value()] = entry->second;
        bytes_ += entry->second->memory_size();
    }
    return entry->second;
}

ApiResult<schemas::SchemaPtr> SchemaCache::parse(const State& state, const Version& version) {
    trim(state);
    Reached reached;
    return load(state, version, reached, 0);
}

ApiResult<schemas::SchemaPtr> SchemaCache::parse(const State& state,
                                                 std::string_view context,
                                                 const Content& content,
                                                 schemas::Validation validation) {
    if (referenced_bytes(state, context, content) > kMaxReachedBytes)
        return api_error(
            kInvalidSchema,
            fmt::format("Invalid schema, details: its references have more than {} bytes",
                        kMaxReachedBytes));
    trim(state);
    Reached reached;
    TRY(auto references, load_references(state, context, content, reached, 0));
    return parse_content(content, std::move(references), validation);
}

size_t SchemaCache::key_hash(const State& state, const Version& version) {
    if (const auto known = key_hashes_.find(version.offset.value()); known != key_hashes_.end())
        return known->second;
    const auto schema = parse(state, version);
    const size_t hash = schema ? std::hash<std::string>()((*schema)->lookup_key()) : 0;
    if (version.offset != kNoOffset) key_hashes_[version.offset.value()] = hash;
    return hash;
}

std::vector<const Version*> SchemaCache::equivalents(const State& state,
                                                     std::string_view subject,
                                                     const schemas::Schema& schema) {
    trim(state);
    const std::string key = schema.lookup_key();
    const size_t hash = std::hash<std::string>()(key);
    std::vector<const Version*> found;
    for (const VersionPtr& version : state.versions(subject)) {
        if (key_hash(state, *version) != hash || version->content->format != schema.format())
            continue;
        const auto stored = parse(state, *version);
        if (stored && (*stored)->lookup_key() == key) found.push_back(version.get());
    }
    std::ranges::reverse(found);
    return found;
}

}  // namespace ottla::registry
