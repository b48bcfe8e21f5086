// SPDX-License-Identifier: Apache-2.0
#include "app/common/config_providers.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <filesystem>

namespace ottla::app {

namespace {

constexpr std::string_view kProviderNames = "config.providers";

std::unexpected<Error> bad_provider(std::string why) {
    return fail(ErrorCode::invalid_config, std::move(why));
}

bool lies_in(const std::string& path, const std::string& folder) {
    const auto below = std::filesystem::path(path).lexically_normal();
    const auto above = std::filesystem::path(folder + "/").lexically_normal().parent_path();
    const auto [end, other] = std::ranges::mismatch(above, below);
    return end == above.end();
}

}  // namespace

bool is_about_one_provider(std::string_view key) { return key.starts_with("config.providers."); }

Result<ConfigProviders> ConfigProviders::make(const KeyValues& values,
                                              std::map<std::string, std::string> environment,
                                              ReadFile read) {
    ConfigProviders made;
    made.environment_ = std::move(environment);
    made.read_ = read;
    for (const std::string& name : split_list(trimmed_property(values, kProviderNames))) {
        const std::string prefix = fmt::format("{}.{}.", kProviderNames, name);
        const std::string java = trimmed_property(values, prefix + "class");
        Provider provider{
            .allowed_paths = split_list(trimmed_property(values, prefix + "param.allowed.paths")),
            .allowed_names = trimmed_property(values, prefix + "param.allowlist.pattern")};
        if (java.ends_with(".FileConfigProvider")) {
            provider.kind = Kind::file;
        } else if (java.ends_with(".DirectoryConfigProvider")) {
            provider.kind = Kind::directory;
        } else if (java.ends_with(".EnvVarConfigProvider")) {
            provider.kind = Kind::environment;
        } else {
            return bad_provider(fmt::format(
                "{}class={}: must be Kafka's FileConfigProvider, DirectoryConfigProvider "
                "or EnvVarConfigProvider",
                prefix, java));
        }
        made.providers_.emplace(name, std::move(provider));
    }
    return made;
}

Result<std::string> ConfigProviders::resolve(std::string_view value) const {
    std::string whole;
    while (true) {
        const size_t begin = value.find("${");
        const size_t end = begin == std::string_view::npos ? begin : value.find('}', begin);
        if (end == std::string_view::npos) return whole.append(value);
        const std::string_view reference = value.substr(begin + 2, end - begin - 2);
        const size_t colon = reference.find(':');
        const auto provider = providers_.find(reference.substr(0, colon));
        if (provider == providers_.end() || colon == std::string_view::npos) {
            whole += value.substr(0, end + 1);  // Such as "${" in a password.
        } else {
            whole += value.substr(0, begin);
            auto found = look_up(provider->second, reference.substr(colon + 1));
            if (!found)
                return bad_provider(fmt::format("${{{}}}: {}", reference, found.error().detail));
            whole += *found;
        }
        value.remove_prefix(end + 1);
    }
}

Status ConfigProviders::resolve_entry(Entry& entry) const {
    if (providers_.empty() || !entry.value.contains("${")) return {};
    std::vector<std::string> files;
    ConfigProviders recording = *this;
    recording.read_ = [this, &files](const std::string& name) {
        Result<std::string> content = read_(name);
        if (content) files.push_back(name);
        return content;
    };
    TRY(std::string value, recording.resolve(entry.value));
    auto again = [providers = *this, written = entry.value](const broker::KeyFiles& contents) {
        ConfigProviders reading = providers;
        reading.read_ = [&contents](const std::string& name) -> Result<std::string> {
            const auto found = contents.find(name);
            if (found == contents.end()) return bad_provider("the file cannot be read");
            return found->second;
        };
        return reading.resolve(written);
    };
    entry.value = std::move(value);
    if (!files.empty()) entry.provided = provided_value(std::move(files), std::move(again));
    return {};
}

Result<std::string> ConfigProviders::look_up(const Provider& provider,
                                             std::string_view reference) const {
    if (provider.kind == Kind::environment) {
        const std::string name(reference);
        const bool is_allowed =
            provider.allowed_names.empty() || RE2::FullMatch(name, provider.allowed_names);
        const auto found = environment_.find(name);
        if (is_allowed && found != environment_.end()) return found->second;
        return bad_provider(is_allowed ? "the environment variable is not set"
                                       : "allowlist.pattern does not allow this variable");
    }
    const size_t first = reference.find(':');
    if (first == std::string_view::npos)
        return bad_provider("the reference must have the form PATH:KEY");
    // In Kafka the path ends at the first colon, so a key may have colons. A path may have them too.
    auto value = read_value(provider, reference.substr(0, first), reference.substr(first + 1));
    const size_t last = reference.rfind(':');
    if (value || last == first) return value;
    auto other = read_value(provider, reference.substr(0, last), reference.substr(last + 1));
    return other ? other : value;
}

Result<std::string> ConfigProviders::read_value(const Provider& provider,
                                                std::string_view path,
                                                std::string_view key) const {
    const bool is_folder = provider.kind == Kind::directory;
    const std::string file = is_folder ? fmt::format("{}/{}", path, key) : std::string(path);
    const bool is_allowed =
        provider.allowed_paths.empty() ||
        std::ranges::any_of(provider.allowed_paths,
                            [&file](const std::string& folder) { return lies_in(file, folder); });
    if (!is_allowed) return bad_provider("the path is not in allowed.paths");
    TRY(std::string text, read_(file));
    if (is_folder) return text;
    TRY(const KeyValues values, parse_properties(text));
    const std::string* const found = find_property(values, key);
    if (found == nullptr) return bad_provider("the key is not in the file");
    return *found;
}

}  // namespace ottla::app
