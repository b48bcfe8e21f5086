// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/schema_import.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "base/crc32c.h"
#include "base/json_writer.h"
#include "base/printable.h"
#include "base/uri.h"
#include "client/schema_client.h"
#include "config/node_facts.h"
#include "ottla/workers.h"

namespace ottla::mirroring {
namespace {

void write_value(JsonWriter& out, const Json& value) {
    const bool is_object = value.kind() == Json::Kind::object;
    switch (value.kind()) {
        case Json::Kind::null: out.null(); return;
        case Json::Kind::boolean: out.flag(value.is_true()); return;
        case Json::Kind::number: out.number(value.as_integer().value_or(0)); return;
        case Json::Kind::text: out.text(value.value()); return;
        default: out.open(is_object ? '{' : '[');
    }
    for (size_t i = 0; i < value.items().size(); ++i)
        write_value(is_object ? out.key(value.keys()[i]) : out, value.items()[i]);
    out.close(is_object ? '}' : ']');
}

std::string text_of(const Json& value) {
    JsonWriter out;
    write_value(out, value);
    return out.take();
}

std::string registration_of(const Json& entry) {
    JsonWriter out;
    out.open('{');
    for (const char* const name :
         {"id", "version", "schemaType", "schema", "references", "metadata", "ruleSet"}) {
        const Json* const value = entry.find(name);
        if (value != nullptr && value->kind() != Json::Kind::null)
            write_value(out.key(name), *value);
    }
    return out.close('}').take();
}

/// The registry lacks that route or entry, or this login may not read it.
bool is_unavailable(const Error& error) {
    return std::ranges::any_of(std::array{400, 401, 403, 404, 405, 422, 501},
                               [&error](int status) { return has_status(error, status); });
}

}  // namespace

SchemaImport::SchemaImport(const broker::Services& services,
                           broker::SchemaRegistry& registry,
                           const std::string& url,
                           const Source& source)
    : services_(services),
      registry_(registry),
      source_(services, url, source),
      lock_(services.ports.runtime, 1) {}

Task<Result<std::string>> SchemaImport::call_local(std::string method,
                                                   std::string target,
                                                   std::string body) {
    if (source_.is_stopped())
        co_return fail(ErrorCode::cancelled, "the mirror is stopping on this broker");
    broker::RegistryCall call{std::move(method), std::move(target), std::move(body)};
    broker::RegistryResponse response = co_await registry_.call_as_mirror(std::move(call));
    if (response.status == 200) co_return std::move(response.body);
    const Json error = Json::parse(response.body).value_or(Json());
    // An invalid schema or subject, one that is referenced, and one that is too large. They concern
    // only one version, and some pass once other versions are done.
    constexpr std::array<int64_t, 4> kOfOneVersion{42201, 42206, 42208, 42209};
    const bool is_of_version =
        std::ranges::count(kOfOneVersion, error.integer("error_code").value_or(0)) > 0;
    co_return fail(is_of_version ? ErrorCode::would_block : ErrorCode::invalid_request,
                   printable(error.text("message").value_or(""), 300));
}

Task<Status> SchemaImport::check() {
    if (!registry_.is_enabled())
        co_return fail(ErrorCode::invalid_config,
                       "no broker of this cluster has schema.registry.listener");
    CO_TRY(const std::string body, co_await source_.get("/schemas?limit=1"));
    if (Json::parse(body).value_or(Json()).kind() == Json::Kind::list) co_return Status();
    co_return fail(ErrorCode::invalid_config, source_.url() + " is not a schema registry");
}

Status SchemaImport::take(const Json& entry, Side side, bool with_deleted, Versions& into) {
    const auto subject = entry.text("subject");
    const auto text = entry.text("schema");
    if (!subject || !text || entry.integer("version") < 1 || entry.integer("id") < 0)
        return fail(ErrorCode::malformed, "the list of schemas is malformed");
    const std::pair name(*subject, *entry.integer("version"));
    Version version{*entry.integer("id"), crc32c(0, as_bytes(*text)), !with_deleted};
    const Json* const rules = entry.find("ruleSet");
    version.has_rules = rules != nullptr && !rules->keys().empty();
    const auto known = known_.find(name);
    const bool is_known = known != known_.end() && known->second.id == version.id &&
                          known->second.checksum == version.checksum &&
                          (known->second.is_live || !version.is_live);
    if (side == Side::source && is_known && version.has_rules && !known->second.has_rules)
        differences_["rules"] = {
            fmt::format(
                "version {} of subject {} and perhaps others were imported without their rules",
                name.second, in_quotes(name.first)),
            "an import cannot replace them, so keep using the source's registry for these "
            "subjects"};
    if (side == Side::source && version.has_rules && text_of(*rules).contains("\"ENCRYPT"))
        differences_["keys"] = {
            fmt::format("subject {} and perhaps others have a rule that encrypts, but this "
                        "registry does not hold the keys of a DEK registry",
                        in_quotes(name.first)),
            "keep using the source's registry for these subjects"};
    if (side == Side::source && !is_known) version.body = registration_of(entry);
    listed_bytes_ += sizeof(Versions::value_type) + subject->size() + version.body.size();
    if (listed_bytes_ > services_.node.memory.schema_bytes)
        return fail(ErrorCode::message_too_large,
                    "the schemas need more memory than this cluster's registry has");
    into[name] = std::move(version);
    return {};
}

Task<Status> SchemaImport::list(Side side,
                                const std::string& context,
                                bool with_deleted,
                                Versions& into) {
    for (size_t offset = 0;;) {
        const std::string target = fmt::format(
            "/schemas?deleted={}&offset={}&limit={}{}", with_deleted, offset, page_size_,
            context.empty() ? "" : "&subjectPrefix=" + uri_encoded(context));
        Task<Result<std::string>> reading =
            side == Side::source ? source_.get(target) : call_local("GET", target);
        const Result<std::string> body = co_await std::move(reading);
        if (!body && page_size_ > 1 && body.error().detail.contains(" large")) {
            page_size_ /= 2;
            continue;
        }
        CO_TRY_STATUS(body);
        auto parse = [&body] { return Json::parse(*body); };
        CO_TRY(const Json page, co_await run_on_worker(services_.ports.runtime, parse));
        for (const Json& entry : page.items()) CO_TRY_STATUS(take(entry, side, with_deleted, into));
        // A registry without paging sends everything at once.
        if (page.items().size() != page_size_) co_return Status();
        offset += page_size_;
    }
}

Task<Result<std::vector<std::string>>> SchemaImport::contexts(Side side) {
    Task<Result<std::string>> reading =
        side == Side::source ? source_.get("/contexts") : call_local("GET", "/contexts");
    const Result<std::string> body = co_await std::move(reading);
    if (!body && !is_unavailable(body.error())) co_return std::unexpected(body.error());
    std::vector<std::string> prefixes;
    const Json names = Json::parse(body.value_or("")).value_or(Json());
    for (const Json& name : names.items()) {
        if (name.value().size() > 1) prefixes.push_back(":" + name.value() + ":");
    }
    co_return prefixes;
}

Task<Status> SchemaImport::list_all(Side side, Versions& into) {
    CO_TRY(std::vector<std::string> prefixes, co_await contexts(side));
    prefixes.emplace_back();
    for (const bool with_deleted : {true, false}) {
        listed_bytes_ = 0;
        for (const std::string& prefix : prefixes)
            CO_TRY_STATUS(co_await list(side, prefix, with_deleted, into));
    }
    co_return Status();
}

Task<Status> SchemaImport::copy_option(std::string path) {
    constexpr size_t kMaxDifferences = 100;
    const Result<std::string> body = co_await source_.get(path);
    if (!body && !is_unavailable(body.error())) co_return std::unexpected(body.error());
    const auto note = [&](std::string text, const char* cure) {
        if (differences_.size() < kMaxDifferences) differences_[path] = {std::move(text), cure};
    };
    if (!body && !has_status(body.error(), 404)) {
        note(fmt::format("{} of the source's registry is not copied: {}", printable(path, 300),
                         body.error().detail),
             "");
        co_return Status();
    }
    const Json theirs = Json::parse(body.value_or("")).value_or(Json());
    const std::string wanted = theirs.keys().empty() ? "" : text_of(theirs);
    const auto copied = options_.find(path);
    if (wanted == (copied == options_.end() ? "" : copied->second)) co_return Status();
    differences_.erase(path);
    // A config that is put keeps the members that it does not name.
    if (copied != options_.end()) (void)co_await call_local("DELETE", path);
    options_.erase(path);
    if (wanted.empty()) co_return Status();
    const auto stored = co_await call_local("PUT", path + "?force=true", wanted);
    if (stored) options_[path] = wanted;
    if (!stored)
        note(fmt::format("{} of the source's registry is not copied: {}", printable(path, 300),
                         stored.error().detail),
             "");
    // The response has the members that this registry knows.
    const Json taken = Json::parse(stored.value_or("")).value_or(Json());
    for (const std::string& member : theirs.keys()) {
        if (stored && taken.find(member) == nullptr &&
            theirs.find(member)->kind() != Json::Kind::null)
            note(fmt::format(
                     "{} of the source's registry is copied without {}, which this one lacks",
                     printable(path, 300), in_quotes(member)),
                 "");
    }
    if (const std::string mode = theirs.text("mode").value_or("READWRITE");
        stored && mode != "READWRITE")
        note(fmt::format("{} of the source's registry is {}, and so it is here",
                         printable(path, 300), printable(mode, 30)),
             "to register schemas here, change it after the switch");
    co_return Status();
}

Task<Status> SchemaImport::copy_options(const Versions& source, Extent extent) {
    constexpr size_t kSubjectsPerRun = 10;
    const bool is_all = extent == Extent::everything;
    std::set<std::string> scopes{""};
    size_t subjects = 0;
    for (auto at = is_all ? source.begin() : source.upper_bound({last_subject_, INT64_MAX});
         at != source.end() && (is_all || subjects < kSubjectsPerRun); ++at) {
        const std::string& subject = at->first.first;
        if (!scopes.insert(subject).second) continue;
        ++subjects;
        last_subject_ = subject;
        if (subject.starts_with(":.")) scopes.insert(subject.substr(0, subject.find(':', 1) + 1));
    }
    if (is_all || subjects < kSubjectsPerRun) last_subject_.clear();
    for (const std::string& scope : scopes) {
        const std::string suffix = scope.empty() ? "" : "/" + uri_encoded(scope);
        CO_TRY_STATUS(co_await copy_option("/config" + suffix));
        CO_TRY_STATUS(co_await copy_option("/mode" + suffix));
    }
    co_return Status();
}

std::vector<Difference> SchemaImport::differences() const {
    std::vector<Difference> all;
    all.reserve(differences_.size());
    for (const auto& [subject, difference] : differences_) all.push_back(difference);
    return all;
}

/// References usually have lower ids. The others succeed in a later pass.
Task<Status> SchemaImport::add_missing(const Versions& source) {
    std::vector<const Versions::value_type*> missing;
    for (const auto& one : source) {
        if (!one.second.body.empty()) missing.push_back(&one);
    }
    std::ranges::sort(missing, {},
                      [](const auto* one) { return std::tie(one->second.id, one->first); });
    std::string first_error;
    for (size_t before = 0; !missing.empty() && missing.size() != before;) {
        before = missing.size();
        for (const auto* const one : std::exchange(missing, {})) {
            const auto& [name, version] = *one;
            const auto added = co_await call_local(
                "POST", client::subject_path(name.first) + "/versions", version.body);
            if (added) {
                known_[name] = {version.id, version.checksum, true, version.has_rules};
                continue;
            }
            std::string why = fmt::format("version {} of subject {}, with id {}: {}", name.second,
                                          in_quotes(name.first), version.id, added.error().detail);
            if (added.error().code != ErrorCode::would_block)
                co_return fail(ErrorCode::invalid_request, std::move(why));
            if (missing.empty()) first_error = std::move(why);
            missing.push_back(one);
        }
    }
    differences_.erase("refused");
    if (!missing.empty())
        differences_["refused"] = {
            fmt::format("this registry cannot hold {} version(s) of the source's, so records that "
                        "name them cannot be decoded here; first: {}",
                        missing.size(), first_error),
            "keep using the source's registry for these subjects", true};
    co_return Status();
}

Task<Status> SchemaImport::delete_softly(const Versions& source) {
    for (const auto& [name, version] : source) {
        if (version.is_live || !known_[name].is_live) continue;
        // Pages shift when versions are deleted, so a listing can miss a live one.
        const std::string path =
            fmt::format("{}/versions/{}", client::subject_path(name.first), name.second);
        const Result<std::string> theirs = co_await source_.get(path);
        if (theirs) continue;
        if (!has_status(theirs.error(), 404)) co_return std::unexpected(theirs.error());
        const auto deleted = co_await call_local("DELETE", path);
        if (!deleted && deleted.error().code != ErrorCode::would_block)
            co_return std::unexpected(deleted.error());
        known_[name].is_live = !deleted;
    }
    co_return Status();
}

Task<Status> SchemaImport::import_all(Extent extent) {
    if (known_.empty()) {
        CO_TRY_STATUS(co_await check());
        CO_TRY_STATUS(co_await list_all(Side::local, known_));
    }
    Versions source;
    CO_TRY_STATUS(co_await list_all(Side::source, source));
    CO_TRY_STATUS(co_await add_missing(source));
    CO_TRY_STATUS(co_await delete_softly(source));
    co_return co_await copy_options(source, extent);
}

Task<Status> SchemaImport::run(Extent extent) {
    CO_TRY_STATUS(co_await lock_.take(1));
    Status imported = co_await import_all(extent);
    if (!imported) known_.clear();
    lock_.give_back(1);
    co_return imported;
}

}  // namespace ottla::mirroring
