// SPDX-License-Identifier: Apache-2.0
#include "app/container/image.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/common/environment.h"
#include "app/container/draft.h"
#include "node/partitions/initial_topics.h"

namespace ottla::app::container {
namespace {

constexpr const char* kSingleNodeFile = "/etc/kafka/docker/server.properties";
constexpr const char* kApacheFile = "/mnt/shared/config/server.properties";
/// cp-kafka writes the variables into this file, and scripts append to it.
constexpr const char* kConfluentFile = "/etc/kafka/kafka.properties";
constexpr const char* kMountedFiles[] = {kApacheFile, "/bitnami/kafka/config/server.properties",
                                         "/opt/bitnami/kafka/config/server.properties",
                                         "/opt/bitnami/kafka/config/kraft/server.properties",
                                         "/opt/bitnami/kafka/conf/server.properties"};

/// Scripts name the files that Kafka's distributions ship, which this image does not have.
bool is_stock_file(std::string_view name) {
    return name.ends_with("config/server.properties") ||
           name.ends_with("kraft/server.properties") || name == "/etc/kafka/server.properties";
}

bool has_setting_variables(const Environment& environment) {
    const auto found = from_environment(environment);
    return !found || std::ranges::any_of(found->values, [](const auto& value) {
        return value.first != "cluster.id";
    });
}

Status read_files(Sources& sources, const Variables& variables, const Host& host) {
    std::string& name = sources.file_name;
    if (name == kConfluentFile || (is_stock_file(name) && !host.read(name))) name.clear();
    for (const char* mounted : kMountedFiles) {
        const std::string path = mounted;
        const size_t slash = path.rfind('/');
        const auto names = host.list(path.substr(0, slash));
        if (name.empty() && std::ranges::count(names, path.substr(slash + 1)) != 0) name = path;
    }
    TRY(const KeyValues appended, parse_properties(host.read(kConfluentFile).value_or("")));
    std::vector<std::string> overrides;
    for (const auto& [key, value] : appended) overrides.push_back(fmt::format("{}={}", key, value));
    sources.overrides.insert(sources.overrides.begin(), overrides.begin(), overrides.end());
    if (name.empty() && sources.overrides.empty() && !variables.is_bitnami &&
        !has_setting_variables(variables.settings)) {
        name = kSingleNodeFile;
    }
    if (name.empty()) return {};
    TRY(sources.file_text, host.read(name));
    return {};
}

/// Messages then name the variable instead of "environment".
void name_variables(Entries& entries, const Environment& environment) {
    const auto found = from_environment(environment);
    for (Entry& entry : entries.all) {
        if (entry.from != "environment" || !found || !found->names.contains(entry.key)) continue;
        entry.from = found->names.at(entry.key);
    }
}

Status add_initial_topics(Draft& draft) {
    std::string topics = draft.variables.instruction("KAFKA_CREATE_TOPICS");
    if (topics.empty()) return {};
    std::string separators = draft.variables.instruction("KAFKA_CREATE_TOPICS_SEPARATOR");
    // The variable was the shell's IFS, so a newline is often spelled as in a shell.
    if (separators.contains("\\n")) separators = "\n";
    if (separators.empty()) separators = ",";
    const auto separates = [&separators](char c) { return c == '\n' || separators.contains(c); };
    std::ranges::replace_if(topics, separates, ';');
    const auto parsed = node::parse_initial_topics(topics);
    if (!parsed) {
        return fail(ErrorCode::invalid_config, "KAFKA_CREATE_TOPICS: " + parsed.error().detail);
    }
    draft.entries.add({{"ottla.create.topics", topics}}, Settings::Source::environment,
                      "KAFKA_CREATE_TOPICS");
    return {};
}

/// Bitnami's ID@HOST:PORT:DIRECTORY_ID. Several controllers found a cluster here as static voters.
void add_initial_controllers(Draft& draft) {
    auto voters = split_list(draft.variables.instruction("KAFKA_INITIAL_CONTROLLERS"));
    for (std::string& voter : voters) voter.erase(std::min(voter.rfind(':'), voter.size()));
    if (voters.size() < 2) return;
    draft.entries.set_default("controller.quorum.voters", fmt::to_string(fmt::join(voters, ",")));
}

/// As in apache/kafka, a fixed id lets controllers without CLUSTER_ID found one cluster. Brokers
/// learn the id from them, and directories that are formatted keep theirs.
void add_cluster_id(Draft& draft, const std::vector<std::string>& directories) {
    const auto is_formatted = [&draft](const std::string& path) {
        return draft.host.read(path + "/meta.properties").has_value();
    };
    if (draft.entries.text("process.roles") == "broker" ||
        std::ranges::any_of(directories, is_formatted)) {
        return;
    }
    draft.entries.set_default("cluster.id", "5L6g3nShT-eMCtK--X86sw");
}

std::string fallback_directory(const std::string& file, const Variables& variables) {
    if (variables.is_bitnami || file.contains("/bitnami/")) return std::string(kBitnamiDirectory);
    if (file == kSingleNodeFile) return std::string(kApacheSingleNodeDirectory);
    return std::string(file == kApacheFile ? kApacheDirectory : kConfluentDirectory);
}

std::vector<std::string> paths_in(const Entries& entries) {
    std::vector<std::string> paths;
    for (const Entry& entry : entries.all) {
        std::string words = entry.value;
        std::ranges::replace_if(
            words, [](char c) { return std::string_view("\" =:;\n").contains(c); }, ',');
        std::ranges::copy_if(split_list(words), std::back_inserter(paths),
                             [](const std::string& word) { return word.starts_with('/'); });
    }
    return paths;
}

Result<std::vector<std::string>> apply_rules(Draft& draft, const std::string& file) {
    const Environment& environment = draft.variables.settings;
    name_variables(draft.entries, environment);
    if (file == kSingleNodeFile && draft.host.is_unreachable) {
        draft.entries.set_default("advertised.listeners", "PLAINTEXT://localhost:9092");
    }
    if (environment.contains("KAFKA_JMX_PORT") || environment.contains("JMX_PORT")) {
        draft.notes.emplace_back(
            "JMX is not supported, so its port stays closed; Prometheus metrics are at /metrics on "
            "KAFKA_ADMIN_LISTENER");
    }
    TRY_STATUS(add_initial_topics(draft));
    add_initial_controllers(draft);
    TRY_STATUS(complete_listeners(draft));
    TRY_STATUS(replace_zookeeper(draft));
    TRY_STATUS(add_credentials(draft));
    TRY(auto directories,
        choose_data_directories(draft, fallback_directory(file, draft.variables)));
    add_cluster_id(draft, directories);
    return directories;
}

/// A key or a password that NAME_FILE has given is renewed in that file.
void follow_file_variables(const Variables& variables, Entries& entries) {
    for (const auto& [name, path] : variables.files) {
        const auto variable = variables.settings.find(name);
        if (variable == variables.settings.end()) continue;
        const auto named = from_environment({*variable}, {});
        if (!named || named->values.empty()) continue;
        const auto& [key, value] = named->values.front();
        const Entry* const entry = entries.find(key);
        if (entry != nullptr && entry->value == value) entries.follow_file(key, path);
    }
}

}  // namespace

Result<ImageConfig> configure_image(Sources sources, const Host& host) {
    TRY(const Variables variables, read_variables(std::move(sources.environment), host));
    sources.environment = variables.settings;
    TRY_STATUS(read_files(sources, variables, host));
    sources.is_image = true;
    TRY(Collected collected, collect(sources));
    follow_file_variables(variables, collected.entries);
    Draft draft{.entries = collected.entries, .variables = variables, .host = host};
    TRY(auto directories, apply_rules(draft, sources.file_name));
    UsedPaths paths{std::move(directories), paths_in(draft.entries),
                    draft.entries.text("ottla.audit.file")};
    std::ranges::move(draft.warnings, std::back_inserter(collected.warnings));
    TRY(Configured configured, validate(std::move(collected)));
    configured.notes = std::move(draft.notes);
    return ImageConfig{std::move(configured), std::move(paths)};
}

std::string ready_line(int32_t node_id) {
    return fmt::format(
        "Transitioning from RECOVERY to RUNNING; Kafka Server started; [KafkaServer id={}] started "
        "(kafka.server.KafkaServer)",
        node_id);
}

}  // namespace ottla::app::container
