// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/commands/wanted_definition.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/java_text.h"
#include "base/mirror_settings.h"
#include "base/printable.h"
#include "base/uuid.h"
#include "controller/topic_names.h"
#include "metadata/extensions.h"

namespace ottla::mirroring {
namespace {

Status apply_changes(const client::MirrorCommand& command, ConfigValues& values) {
    const auto check_known = [](const std::string& name) -> Status {
        if (find_mirror_setting(name) != nullptr) return {};
        return rejected(fmt::format("{} is not a setting of mirrors; see `ottla mirror --help`",
                                    in_quotes(name)));
    };
    for (const std::string& name : command.unset) {
        if (name != key::kSource) TRY_STATUS(check_known(name));
        values.erase(name);
    }
    for (const auto& [name, value] : command.set) {
        TRY_STATUS(check_known(name));
        const std::string_view usual = find_mirror_setting(name)->default_value;
        values[name] = usual == "true" || usual == "false" ? ascii_lower(value) : value;
    }
    for (const std::string& name : split_list(text_in(values, "topic.properties.exclude"))) {
        if (find_topic_setting(name) == nullptr)
            return rejected(fmt::format("topic.properties.exclude: {} is not a topic setting",
                                        in_quotes(name)));
    }
    if (!command.source.empty()) values[key::kSource] = command.source;
    if (reopens(command)) values.erase(key::kFinished);
    if (names_setting(command, key::kRegistryUrl) || command.adopts)
        values.erase(key::kSchemasFinal);
    return {};
}

/// Whether the mirror can import from the registry that its client file names. If not, that is a
/// finding, because the same file serves applications, and clusters without a registry.
bool can_import(const MetadataImage& image, const client::MirrorCommand& command) {
    const std::string importer = metadata::mirror_of_schemas(image);
    if (!metadata::has_schema_registry(image) || (!importer.empty() && importer != command.name) ||
        MirroredTopic(image, metadata::kSchemasTopic).mirror == command.name)
        return false;
    // An import keeps the registry read-only until a promotion, so one has to follow.
    const MirrorEntry entry(image, command.name);
    const std::vector<metadata::TopicPtr> topics = entry.topics();
    return reopens(command) || (topics.empty() && !entry.definition().contains(key::kFinished)) ||
           std::ranges::any_of(topics, [&image](const metadata::TopicPtr& topic) {
               return MirroredTopic(image, topic->name).is_read_only();
           });
}

/// For a mirror that is to use the address and login of the brokers' configuration.
Result<Definition> configured_definition(const Settings& configured,
                                         const client::MirrorCommand& command,
                                         ConfigValues values) {
    if (!command.login.empty()) return rejected("--source-config requires --source");
    values.erase(key::kSource);
    const std::string url =
        configured.find(mirror_setting::name(command.name, mirror_setting::kRegistryUrl))
            .value_or("");
    if (command.verb == "create" && !url.empty()) values.try_emplace(key::kRegistryUrl, url);
    TRY(Definition made, Definition::parse(command.name, std::move(values), "{}"));
    TRY_STATUS(made.access(configured));
    return made;
}

}  // namespace

bool names_setting(const client::MirrorCommand& command, const std::string& name) {
    return command.set.contains(name) || std::ranges::count(command.unset, name) > 0;
}

bool reopens(const client::MirrorCommand& command) {
    return names_setting(command, "topics.include") || command.adopts;
}

bool changes_access(const client::MirrorCommand& command) {
    return command.verb == "create" || !command.source.empty() || !command.login.empty() ||
           names_setting(command, key::kSource);
}

Result<Definition> wanted_definition(const MetadataImage& image,
                                     const Settings& configured,
                                     const client::MirrorCommand& command,
                                     const Uuid& fresh_id) {
    constexpr size_t kMaxMirrors = 100;
    if (!controller::check_topic_characters(command.name))
        return rejected("the name of a mirror has up to 249 letters, digits, '.', '_' and '-'");
    Definition before{command.name, {{key::kId, to_string(fresh_id)}}, "{}"};
    if (command.verb == "alter") {
        TRY(before, Definition::of(image, command.name));
    } else if (!MirrorEntry(image, command.name).definition().empty()) {
        return fail(ErrorCode::duplicate_resource,
                    fmt::format("mirror {} already exists", command.name));
    } else if (MirrorEntry::all_names(image).size() >= kMaxMirrors) {
        return rejected(fmt::format("a cluster has at most {} mirrors", kMaxMirrors));
    } else if (const BrokerId old = metadata::first_node_below(image, metadata::kMirrorLevel);
               old != kNoBroker) {
        return rejected(
            fmt::format("node {} runs Kafka or an Ottla without mirrors: upgrade or unregister it",
                        old.value()));
    }
    ConfigValues values = before.values;
    TRY_STATUS(apply_changes(command, values));
    // The option wins over the client file.
    if (!command.login.empty() && !names_setting(command, key::kRegistryUrl)) {
        TRY(const client::MirrorLogin given, client::MirrorLogin::decode(command.login));
        if (!given.registry.url.empty() && can_import(image, command))
            values[key::kRegistryUrl] = given.registry.url;
    }
    const bool names_configured = command.login.empty() && !command.source.empty() &&
                                  command.source == configured.find(mirror_setting::name(
                                                        command.name, mirror_setting::kAddress));
    if (names_configured || (changes_access(command) && text_in(values, key::kSource).empty()))
        return configured_definition(configured, command, std::move(values));
    const auto login = client::MirrorLogin::decode(before.login);
    for (const char* const address : {key::kSource, key::kRegistryUrl}) {
        const std::string_view given = text_in(values, address);
        if (!given.empty() && given != before.text(address) && command.login.empty() && login &&
            login->has_secret())
            return rejected(
                "a stored login is not sent to a new address: give --source-config again");
    }
    return Definition::parse(command.name, std::move(values),
                             command.login.empty() ? before.login : command.login);
}

}  // namespace ottla::mirroring
