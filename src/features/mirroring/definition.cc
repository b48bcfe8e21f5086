// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/definition.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/base64.h"
#include "base/interval.h"
#include "base/mirror_settings.h"
#include "base/numbers.h"
#include "base/printable.h"

namespace ottla::mirroring {
namespace {

constexpr size_t kMaxValueBytes = 30'000;

std::unexpected<Error> bad_setting(std::string_view name, std::string_view why) {
    return fail(ErrorCode::invalid_config, fmt::format("{}: {}", name, why));
}

/// As in MirrorMaker, commas separate patterns. Those in brackets and escaped ones are part of a pattern.
std::string as_alternatives(std::string_view list) {
    std::string pattern;
    int depth = 0;
    for (size_t i = 0; i < list.size(); ++i) {
        const char c = list[i];
        if (c == ',' && depth == 0) {
            pattern.erase(pattern.find_last_not_of(' ') + 1) += '|';
            while (list.substr(i + 1).starts_with(' ')) ++i;
            continue;
        }
        pattern += c;
        if (c == '\\') pattern += list.substr(++i, 1);
        if (c == '[' || c == '{') ++depth;
        if ((c == ']' || c == '}') && depth > 0) --depth;
    }
    return pattern;
}

Result<std::optional<coordinator::TopicPattern>> read_pattern(const Definition& definition,
                                                              std::string_view name) {
    if (definition.text(name).empty()) return std::nullopt;
    auto pattern = coordinator::TopicPattern::parse(as_alternatives(definition.text(name)));
    if (!pattern)
        return bad_setting(name, in_quotes(definition.text(name)) +
                                     " is not a regular expression; .* matches every name");
    return *std::move(pattern);
}

Result<int64_t> read_number(const Definition& definition, std::string_view name, int64_t min) {
    const auto number = whole_number<int64_t>(definition.text(name));
    if (number && *number >= min) return *number;
    return bad_setting(name, fmt::format("must be a number without a unit, and at least {}", min));
}

Status check_texts(const Definition& definition) {
    for (const auto& [name, value] : definition.values) {
        if (value.size() > kMaxValueBytes) return bad_setting(name, "is longer than 30,000 bytes");
    }
    for (const char* const name : {"acls.enable", "follow.log.start"}) {
        if (definition.text(name) != "true" && definition.text(name) != "false")
            return bad_setting(name, "must be true or false");
    }
    for (const std::string& url : split_list(definition.text(key::kRegistryUrl))) {
        if (!url.starts_with("http://") && !url.starts_with("https://"))
            return bad_setting(key::kRegistryUrl, "must be an http or https URL");
        if (url.find_first_of("@?#") != std::string::npos)
            return bad_setting(key::kRegistryUrl,
                               "must be a URL without a login or query; put basic.auth.user.info "
                               "into --source-config");
    }
    return {};
}

}  // namespace

const MirrorSetting* find_mirror_setting(std::string_view name) {
    const auto* const found = std::ranges::find(kMirrorSettings, name, &MirrorSetting::name);
    return found == kMirrorSettings.end() ? nullptr : found;
}

Result<Definition> Definition::parse(std::string name, ConfigValues values, std::string login) {
    Definition made{std::move(name), std::move(values), std::move(login)};
    TRY_STATUS(check_texts(made));
    TRY(made.topics.include, read_pattern(made, "topics.include"));
    TRY(made.topics.exclude, read_pattern(made, "topics.exclude"));
    TRY(made.groups.include, read_pattern(made, "groups.include"));
    TRY(made.groups.exclude, read_pattern(made, "groups.exclude"));
    made.follows_log_start = made.text("follow.log.start") == "true";
    TRY(const int64_t interval, read_number(made, "sync.interval.ms", 100));
    made.sync_interval = interval_of(interval);
    if (made.text("max.bytes.per.second").empty()) return made;
    TRY(made.max_bytes_per_second, read_number(made, "max.bytes.per.second", 1));
    return made;
}

Result<Definition> Definition::of(const MetadataImage& image, const std::string& name) {
    const MirrorEntry entry(image, name);
    if (entry.definition().empty())
        return fail(ErrorCode::resource_not_found,
                    fmt::format("mirror {} does not exist", in_quotes(name)));
    std::string login;
    for (const auto& [number, piece] : entry.login()) login += piece;
    return parse(name, entry.definition(), from_base64(login).value_or(""));
}

std::string Definition::text(std::string_view setting) const {
    const MirrorSetting* const row =
        values.contains(setting) ? nullptr : find_mirror_setting(setting);
    return std::string(row != nullptr ? row->default_value : text_in(values, setting));
}

Result<SourceAccess> Definition::access(const Settings& configured) const {
    const bool is_stored = !text(key::kSource).empty();
    if (login.empty())
        return fail(ErrorCode::invalid_config,
                    fmt::format("a backup does not have the mirror's login: give it again with "
                                "`ottla mirror alter {}`",
                                is_stored ? "--source-config" : "--unset source"));
    if (is_stored) return SourceAccess{text(key::kSource), login};
    const auto value = [&](std::string_view property) {
        return configured.find(mirror_setting::name(name, property)).value_or("");
    };
    if (value(mirror_setting::kAddress).empty())
        return fail(
            ErrorCode::invalid_config,
            fmt::format("the mirror needs --source, or {} in the configuration of every broker",
                        source_text()));
    if (const std::string url = text(key::kRegistryUrl);
        !url.empty() && url != value(mirror_setting::kRegistryUrl))
        return bad_setting(key::kRegistryUrl,
                           fmt::format("must be the brokers' {}, because it gets their login",
                                       mirror_setting::name(name, mirror_setting::kRegistryUrl)));
    return SourceAccess{value(mirror_setting::kAddress), value(mirror_setting::kLogin)};
}

std::string Definition::source_text() const {
    const std::string stored = text(key::kSource);
    return stored.empty() ? mirror_setting::name(name, mirror_setting::kAddress) : stored;
}

bool Definition::connects_like(const Definition& other) const {
    const auto is_same = [&](const char* one) { return text(one) == other.text(one); };
    return login == other.login && is_same(key::kId) && is_same(key::kSource) &&
           is_same(key::kRegistryUrl);
}

std::set<std::string> Definition::plain_names(std::string_view setting,
                                              const NameFilter& filter) const {
    std::string patterns = text(setting);
    std::erase_if(patterns, [](char c) { return std::string_view("\\()^$").contains(c); });
    std::ranges::replace(patterns, '|', ',');
    std::set<std::string> names;
    for (std::string& pattern : split_list(patterns)) {
        if (pattern.find_first_of("*+?[]{}") == std::string::npos && filter.matches(pattern))
            names.insert(std::move(pattern));
    }
    return names;
}

ConfigValues Definition::login_values() const {
    const std::string encoded = to_base64(login);
    ConfigValues pieces;
    for (size_t at = 0; at < encoded.size(); at += kMaxValueBytes)
        pieces.emplace(fmt::format("{:04}", at / kMaxValueBytes),
                       encoded.substr(at, kMaxValueBytes));
    return pieces;
}

}  // namespace ottla::mirroring
