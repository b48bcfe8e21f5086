// SPDX-License-Identifier: Apache-2.0
// SchemaClient: the calls of Confluent's registry API that the commands and the console make. A
// subclass carries them to a registry. Schemas and large responses are parsed on a worker.
//
// Errors: not_found for 404, policy_violation for 401 and 403, invalid_request for what the registry
// or our parser rejects, and network_exception if the registry is not available.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.h"
#include "ottla/runtime.h"
#include "ottla/task.h"
#include "schemas/schema.h"

namespace ottla::client {

struct SchemaReference {
    std::string name;
    std::string subject;
    int64_t version = -1;  ///< -1: the latest
};

/// A schema as the API carries it.
struct SchemaEntry {
    std::string subject;
    int64_t version = 0;
    int64_t id = 0;
    schemas::Format format = schemas::Format::avro;
    std::string text;
    std::vector<SchemaReference> references;

    /// The references as a JSON array.
    [[nodiscard]] std::string references_json() const;
};

struct CompatibilityVerdict {
    bool is_compatible = false;
    std::vector<std::string> reasons;
};

/// "/subjects/NAME"
std::string subject_path(std::string_view subject);

/// Adds the references that differ to the lines of a schemas::Difference.
void add_reference_changes(const SchemaEntry& before,
                           const SchemaEntry& after,
                           std::vector<std::string>& lines);

class SchemaClient {
public:
    explicit SchemaClient(Runtime& runtime) : runtime_(runtime) {}
    virtual ~SchemaClient() = default;

    Task<Result<Json>> call(std::string method, std::string target, std::string body = {});

    /// `version` is a number or "latest".
    Task<Result<SchemaEntry>> get(std::string subject,
                                  std::string version,
                                  bool includes_deleted = false);
    /// `subject` selects the context. The schema need not be one of its versions.
    Task<Result<SchemaEntry>> get_by_id(int32_t id, std::string subject);
    Task<Result<SchemaEntry>> get_by_guid(std::string guid);
    /// The version of `entry.subject` that has this schema.
    Task<Result<SchemaEntry>> look_up(SchemaEntry entry, bool normalizes);
    Task<Result<SchemaEntry>> register_schema(SchemaEntry entry, bool normalizes);
    /// Whether the subject's compatibility level allows the schema.
    Task<Result<CompatibilityVerdict>> check(SchemaEntry entry, bool normalizes);
    Task<Result<std::string>> compatibility_level(std::string subject);

    /// It fetches the references, and keeps them until `forget`. An entry without an id is new.
    Task<Result<schemas::SchemaPtr>> parse(SchemaEntry entry, size_t depth = 0);
    /// Makes references to the latest version of `subject` lead to a schema that is not registered yet.
    void assume_latest(const std::string& subject, schemas::SchemaPtr schema) {
        referenced_[{subject, -1}] = std::move(schema);
    }
    /// The estimated memory of all that was parsed since `forget`.
    [[nodiscard]] size_t parsed_bytes() const { return parsed_bytes_; }
    void forget();

protected:
    struct Response {
        int status = 0;
        std::string body;
    };
    virtual Task<Result<Response>> send(std::string method,
                                        std::string target,
                                        std::string body) = 0;

private:
    Task<Result<SchemaEntry>> call_for_entry(std::string target, std::string body = {});

    Runtime& runtime_;
    std::map<std::pair<std::string, int64_t>, schemas::SchemaPtr> referenced_;
    size_t parsed_bytes_ = 0;
};

}  // namespace ottla::client
