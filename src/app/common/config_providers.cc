// SPDX-License-Identifier: Apache-2.0
#include "app/common/config_providers.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <filesystem>

namespace ottla::app {

namespace {

constexpr std::string_view kNames = "config.providers";

std::string value_of(const KeyValues& values, std::string_view key) {
    std::string found;
    for (const auto& [name, value] : values) {
        if (name == key) found = value;
    }
    return found;
}

std::unexpected<Error> bad(std::string why) {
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
    for (const std::string& name : split_list(value_of(values, kNames))) {
        const std::string prefix = fmt::format("{}.{}.", kNames, name);
        const std::string java = value_of(values, prefix + "class");
        Provider provider{
            .allowed_paths = split_list(value_of(values, prefix + "param.allowed.paths")),
            .allowed_names = value_of(values, prefix + "param.allowlist.pattern")};
        if (java.ends_with(".FileConfigProvider")) {
            provider.kind = Kind::file;
        } else if (java.ends_with(".DirectoryConfigProvider")) {
            provider.kind = Kind::directory;
        } else if (java.ends_with(".EnvVarConfigProvider")) {
            provider.kind = Kind::environment;
        } else {
            return bad(fmt::format(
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
        const size_t colon = std::min(reference.find(':'), reference.size());
        const auto provider = providers_.find(reference.substr(0, colon));
        if (provider == providers_.end()) {
            whole += value.substr(0, end + 1);  // Such as "${" in a password.
        } else {
            whole += value.substr(0, begin);
            const std::string_view what = reference.substr(std::min(colon + 1, reference.size()));
            auto found = look_up(provider->second, what);
            if (!found) return bad(fmt::format("${{{}}}: {}", reference, found.error().detail));
            whole += *found;
        }
        value.remove_prefix(end + 1);
    }
}

Result<std::string> ConfigProviders::look_up(const Provider& provider,
                                             std::string_view reference) const {
    if (provider.kind == Kind::environment) {
        const std::string name(reference);
        const bool is_allowed =
            provider.allowed_names.empty() || RE2::FullMatch(name, provider.allowed_names);
        const auto found = environment_.find(name);
        if (is_allowed && found != environment_.end()) return found->second;
        return bad(is_allowed ? "there is no such variable"
                              : "allowlist.pattern forbids this variable");
    }
    const size_t colon = reference.rfind(':');
    if (colon == std::string_view::npos) return bad("it needs a path, ':' and a name");
    const std::string path(reference.substr(0, colon));
    const std::string_view key = reference.substr(colon + 1);
    const bool is_folder = provider.kind == Kind::directory;
    const std::string file = is_folder ? fmt::format("{}/{}", path, key) : path;
    const bool is_allowed =
        provider.allowed_paths.empty() ||
        std::ranges::any_of(provider.allowed_paths,
                            [&file](const std::string& folder) { return lies_in(file, folder); });
    if (!is_allowed) return bad("allowed.paths does not include it");
    TRY(std::string text, read_(file));
    if (is_folder) return text;
    TRY(const KeyValues values, parse_properties(text));
    const auto found = std::ranges::find(values, key, &KeyValues::value_type::first);
    if (found == values.end()) return bad("the file has no such key");
    return found->second;
}

}  // namespace ottla::app
