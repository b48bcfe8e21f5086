// SPDX-License-Identifier: Apache-2.0
// SchemaCache: parses stored versions, with their references, when they are first needed. One thread at a time uses it.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "features/registry/state/state.h"

namespace ottla::registry {

class SchemaCache {
public:
    explicit SchemaCache(size_t max_bytes) : max_bytes_(max_bytes) {}

    ApiResult<schemas::SchemaPtr> parse(const State& state, const Version& version);
    /// A schema that is not stored, whose references are relative to `context`.
    ApiResult<schemas::SchemaPtr> parse(const State& state,
                                        std::string_view context,
                                        const Content& content,
                                        schemas::Validation validation);
    /// The versions of a subject with the lookup key of `schema`, the newest first. Each version is parsed only once for
    /// this, so a subject with many versions stays cheap.
    std::vector<const Version*> equivalents(const State& state,
                                            std::string_view subject,
                                            const schemas::Schema& schema);

private:
    /// The versions that one parse has reached. Null while a version's own references are being parsed.
    using Reached = std::map<VersionKey, schemas::SchemaPtr>;

    void trim(const State& state);
    ApiResult<schemas::SchemaPtr> load(const State& state,
                                       const Version& version,
                                       Reached& reached,
                                       size_t depth);
    ApiResult<std::vector<schemas::Reference>> load_references(const State& state,
                                                               std::string_view context,
                                                               const Content& content,
                                                               Reached& reached,
                                                               size_t depth);
    size_t key_hash(const State& state, const Version& version);

    const size_t max_bytes_;
    size_t bytes_ = 0;
    uint64_t generation_ = 0;
    /// Both by the offset of the version's record.
    std::unordered_map<int64_t, schemas::SchemaPtr> parsed_;
    std::unordered_map<int64_t, size_t> key_hashes_;
};

web::ApiError missing_reference(const SchemaReference& reference);

}  // namespace ottla::registry
