// SPDX-License-Identifier: Apache-2.0
// ottla schema list|get|register|check|diff|delete
#include <fmt/format.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "app/cli/registry_connection.h"
#include "app/cli/schema_file.h"
#include "app/cli/usage.h"
#include "base/json_writer.h"
#include "base/numbers.h"
#include "schemas/difference.h"

namespace ottla::app {

namespace {

using client::SchemaEntry;

Result<std::string> checked_version(const std::string& text) {
    if (text == "latest" || whole_number<int32_t>(text).value_or(0) > 0) return text;
    return usage_error(fmt::format("version {}: must be a number from 1, or latest", text));
}

/// NAME=SUBJECT or NAME=SUBJECT@VERSION
Result<client::SchemaReference> parse_reference(const std::string& text) {
    const size_t equals = text.find('=');
    if (equals == std::string::npos)
        return usage_error(fmt::format("--reference {}: must be NAME=SUBJECT[@VERSION]", text));
    client::SchemaReference reference{text.substr(0, equals), text.substr(equals + 1)};
    if (const size_t at = reference.subject.rfind('@'); at != std::string::npos) {
        TRY(const std::string version, checked_version(reference.subject.substr(at + 1)));
        reference.version = whole_number<int32_t>(version).value_or(-1);
        reference.subject.resize(at);
    }
    return reference;
}

Rows version_rows(std::span<const SchemaEntry> entries) {
    Rows rows{.columns = {"subject", "version", "id", "type"}, .rows = {}};
    for (const SchemaEntry& entry : entries)
        rows.rows.push_back(
            {entry.subject, entry.version, entry.id, std::string(format_name(entry.format))});
    return rows;
}

void print_direction(std::string_view direction,
                     const std::vector<schemas::Incompatibility>& reasons) {
    print(fmt::format("{} compatible: {}\n", direction, reasons.empty() ? "yes" : "no"));
    for (const schemas::Incompatibility& reason : reasons)
        print(fmt::format("  {}\n", reason.description));
}

class SchemaCommand final : public Command {
public:
    Status read(Arguments& arguments) {
        TRY(urls_, arguments.option(kRegistryOption));
        verb_ = arguments.word().value_or("");
        const bool takes_file = verb_ == "register" || verb_ == "check";
        includes_deleted_ = (verb_ == "list" || verb_ == "get") && arguments.flag("--deleted");
        normalizes_ = takes_file && arguments.flag("--normalize");
        is_permanent_ = verb_ == "delete" && arguments.flag("--permanent");
        const bool deletes_all = verb_ == "delete" && arguments.flag("--all-versions");
        if (verb_ == "get") {
            TRY(id_, arguments.number("--id", 1, INT32_MAX));
        } else if (verb_ == "diff") {
            TRY(file_, arguments.option("--file"));
        }
        if (takes_file || file_) TRY_STATUS(take_file_options(arguments));
        const std::optional<std::string> subject = arguments.word();
        if (takes_file) file_ = arguments.word();
        versions_ = arguments.words();
        bool is_complete = subject && takes_file && file_ && versions_.empty();
        if (verb_ == "list") is_complete = versions_.empty();
        if (verb_ == "get") is_complete = id_ ? !subject : subject && versions_.size() <= 1;
        if (verb_ == "diff") is_complete = subject && versions_.size() <= (file_ ? 1 : 2);
        if (verb_ == "delete") is_complete = subject && versions_.size() == (deletes_all ? 0 : 1);
        if (!is_complete || subject == "") return usage_error(kSchemaUsage);
        for (const std::string& version : versions_) TRY_STATUS(checked_version(version));
        given_.subject = subject.value_or("");
        if (!file_) return {};
        TRY(given_.text, read_schema_file(*file_));
        TRY(given_.format, schema_format(type_, *file_, given_.text));
        return {};
    }

    Task<Status> run(Session session) override {
        CO_TRY(const auto registry, co_await connect_registry(session, urls_));
        registry_ = registry.get();
        format_ = session.format;
        if (verb_ == "list") co_return co_await list();
        if (verb_ == "get") co_return co_await get();
        if (verb_ == "register") co_return co_await register_file();
        if (verb_ == "check") co_return co_await check();
        if (verb_ == "diff") co_return co_await diff();
        co_return co_await remove();
    }

private:
    Status take_file_options(Arguments& arguments) {
        TRY(type_, arguments.option("--type"));
        TRY(const auto references, arguments.options("--reference"));
        for (const std::string& text : references) {
            TRY(given_.references.emplace_back(), parse_reference(text));
        }
        return {};
    }

    Task<Status> list() {
        const std::string path = given_.subject.empty()
                                     ? "/subjects"
                                     : client::subject_path(given_.subject) + "/versions";
        CO_TRY(const Json listed, co_await registry_->call("GET", fmt::format("{}?deleted={}", path,
                                                                              includes_deleted_)));
        Rows subjects{.columns = {"subject"}, .rows = {}};
        std::vector<SchemaEntry> versions;
        for (const Json& item : listed.items()) {
            if (given_.subject.empty()) {
                subjects.rows.push_back({item.value()});
            } else {
                CO_TRY(versions.emplace_back(),
                       co_await registry_->get(given_.subject, item.value(), includes_deleted_));
            }
        }
        print(render(given_.subject.empty() ? subjects : version_rows(versions), format_));
        co_return Status();
    }

    Task<Status> get() {
        auto lookup =
            id_ ? registry_->get_by_id(static_cast<int32_t>(*id_), "")
                : registry_->get(given_.subject, versions_.empty() ? "latest" : versions_[0],
                                 includes_deleted_);
        CO_TRY(const SchemaEntry entry, co_await std::move(lookup));
        if (format_ == OutputFormat::json) {
            Rows rows = version_rows({&entry, 1});
            rows.columns.insert(rows.columns.end(), {"references", "schema"});
            rows.rows[0].insert(rows.rows[0].end(),
                                {Shown{"", entry.references_json()}, entry.text});
            print(render(rows, format_));
            co_return Status();
        }
        const auto schema = co_await registry_->parse(entry);
        print(schema ? readable_text(**schema) : entry.text + '\n');
        co_return Status();
    }

    Task<Status> register_file() {
        const auto entry = co_await registry_->register_schema(given_, normalizes_);
        if (entry) print(render(version_rows({&*entry, 1}), format_));
        if (entry) co_return Status();
        if (entry.error().detail.contains("incompatible")) {
            // The error has the reasons too, but on one line with the whole old schema.
            CO_TRY(const auto verdict, co_await registry_->check(given_, normalizes_));
            for (const std::string& reason : verdict.reasons) notice(reason);
            if (!verdict.is_compatible) co_return not_accepted();
        }
        co_return std::unexpected(entry.error());
    }

    Task<Status> check() {
        CO_TRY(const auto verdict, co_await registry_->check(given_, normalizes_));
        if (format_ == OutputFormat::json) {
            const Shown reasons{"", JsonWriter::spaced().list(verdict.reasons).take()};
            print(render({.columns = {"subject", "compatible", "reasons"},
                          .rows = {{given_.subject, verdict.is_compatible, reasons}}},
                         format_));
        } else {
            for (const std::string& reason : verdict.reasons) print(escaped(reason) + '\n');
            if (verdict.is_compatible) print("compatible\n");
        }
        if (!verdict.is_compatible) co_return not_accepted();
        // Every schema is compatible with a mistyped subject.
        const auto latest = co_await registry_->get(given_.subject, "latest");
        if (!latest && latest.error().code == ErrorCode::not_found)
            notice(fmt::format("subject {} does not exist, so this would be its first version",
                               given_.subject));
        co_return Status();
    }

    [[nodiscard]] std::unexpected<Error> not_accepted() const {
        return fail(ErrorCode::invalid_request,
                    fmt::format("subject {} does not accept {}", given_.subject, *file_));
    }

    Task<Status> diff() {
        if (versions_.empty() && !file_) {
            CO_TRY(const Json listed,
                   co_await registry_->call("GET",
                                            client::subject_path(given_.subject) + "/versions"));
            if (listed.items().size() < 2)
                co_return fail(ErrorCode::invalid_request,
                               fmt::format("subject {} has only one version", given_.subject));
            versions_.push_back(listed.items().end()[-2].value());
        }
        versions_.resize(2, "latest");
        CO_TRY(const SchemaEntry old_entry, co_await registry_->get(given_.subject, versions_[0]));
        if (!file_) {
            CO_TRY(given_, co_await registry_->get(given_.subject, versions_[1]));
        }
        CO_TRY(const schemas::SchemaPtr before, co_await registry_->parse(old_entry));
        CO_TRY(const schemas::SchemaPtr after, co_await registry_->parse(given_));
        CO_TRY(schemas::Difference difference, describe_difference(*before, *after));
        client::add_reference_changes(old_entry, given_, difference.lines);
        if (format_ == OutputFormat::json) {
            JsonWriter out = JsonWriter::spaced();
            difference.write(out.open('{'));
            print(out.close('}').take() + '\n');
            co_return Status();
        }
        print(fmt::format("--- version {}\n+++ {}\n", old_entry.version,
                          file_.value_or(fmt::format("version {}", given_.version))));
        for (const std::string& line : difference.lines) print_later(line + '\n');
        print_direction("backward", difference.backward);
        print_direction("forward", difference.forward);
        co_return Status();
    }

    Task<Status> remove() {
        std::string path = client::subject_path(given_.subject);
        // A request may be repeated, and "latest" would then name another version.
        if (!versions_.empty() && versions_[0] == "latest") {
            CO_TRY(const SchemaEntry latest, co_await registry_->get(given_.subject, "latest"));
            versions_[0] = std::to_string(latest.version);
        }
        if (!versions_.empty()) path += "/versions/" + versions_[0];
        auto deleted = co_await registry_->call("DELETE", path);
        if (is_permanent_ && (deleted || deleted.error().code == ErrorCode::not_found))
            deleted = co_await registry_->call("DELETE", path + "?permanent=true");
        if (!deleted) co_return std::unexpected(deleted.error());
        Rows rows{.columns = {"subject", "deleted_version"}, .rows = {}};
        for (const Json& version : versions_.empty() ? std::span(deleted->items())
                                                     : std::span<const Json>(&*deleted, 1)) {
            rows.rows.push_back({given_.subject, version.as_integer().value_or(0)});
        }
        print(render(rows, format_));
        co_return Status();
    }

    std::string verb_;
    std::optional<std::string> urls_;
    std::optional<std::string> file_;
    std::optional<std::string> type_;
    std::optional<int64_t> id_;
    std::vector<std::string> versions_;
    /// The subject, and the schema of the file.
    SchemaEntry given_;
    bool includes_deleted_ = false;
    bool normalizes_ = false;
    bool is_permanent_ = false;
    client::SchemaClient* registry_ = nullptr;
    OutputFormat format_ = OutputFormat::table;
};

Result<std::unique_ptr<Command>> read_schema_command(Arguments& arguments) {
    auto command = std::make_unique<SchemaCommand>();
    TRY_STATUS(command->read(arguments));
    return command;
}

}  // namespace

int schema_command(Arguments arguments) {
    return run_parsed(std::move(arguments), read_schema_command);
}

}  // namespace ottla::app
