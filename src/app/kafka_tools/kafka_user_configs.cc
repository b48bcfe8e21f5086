// SPDX-License-Identifier: Apache-2.0
#include "app/kafka_tools/kafka_user_configs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "app/cli/quota_words.h"
#include "base/numbers.h"
#include "client/access.h"

namespace ottla::app {

namespace {

struct QuotaEntityType {
    std::string_view plural;  ///< --entity-type
    std::string_view flag;
    std::string type;   ///< of the quota
    std::string shown;  ///< by Kafka's tool
};
const QuotaEntityType kQuotaEntityTypes[] = {{"users", "--user", "user", "user-principal"},
                                             {"clients", "--client", "client-id", "client-id"},
                                             {"ips", "--ip", "ip", "ip"}};

std::unexpected<Error> bad_entity(std::string why) {
    return fail(ErrorCode::invalid_argument, std::move(why));
}


std::string entity_text(const client::QuotaEntity& entity) {
    std::vector<std::string> parts;
    for (const QuotaEntityType& type : kQuotaEntityTypes) {
        const auto found = entity.find(type.type);
        if (found == entity.end()) continue;
        parts.push_back(found->second ? fmt::format("{} '{}'", type.shown, escaped(*found->second))
                                      : fmt::format("the default {}", type.shown));
    }
    return fmt::format("{}", fmt::join(parts, ", "));
}

class DescribeEntities final : public Command {
public:
    explicit DescribeEntities(QuotaEntities whose)
        : entity_(std::move(whose.entity)), is_all_(whose.is_all) {}

    Task<Status> run(Session session) override {
        client::Quotas quotas(session.client);
        const std::optional<client::QuotaEntity> exactly =
            is_all_ ? std::nullopt : std::optional(entity_);
        CO_TRY(const auto listed, co_await quotas.list(exactly, session.deadline()));
        for (const client::QuotaOf& one : listed) {
            if (!is_of_types(one.entity)) continue;
            std::vector<std::string> values;
            for (const auto& [key, value] : one.values) {
                values.push_back(value == std::floor(value) ? fmt::format("{}={:.1f}", key, value)
                                                            : fmt::format("{}={}", key, value));
            }
            print(fmt::format("Quota configs for {} are {}\n", entity_text(one.entity),
                              fmt::join(values, ", ")));
        }
        const auto user = entity_.find("user");
        const bool is_user =
            entity_.size() == 1 && user != entity_.end() && (is_all_ || user->second);
        if (!is_user) co_return Status{};
        std::vector<std::string> names;
        if (user->second) names.push_back(*user->second);
        co_return co_await describe_credentials(session, std::move(names));
    }

private:
    [[nodiscard]] bool is_of_types(const client::QuotaEntity& other) const {
        return other.size() == entity_.size() &&
               std::ranges::all_of(entity_, [&other](const auto& part) {
                   const auto same = other.find(part.first);
                   return same != other.end() && (!part.second || same->second == part.second);
               });
    }
    static Task<Status> describe_credentials(Session session, std::vector<std::string> names) {
        client::Users users(session.client);
        const auto listed = co_await users.list(std::move(names), session.deadline());
        if (!listed) {
            const bool has_none = listed.error().code == ErrorCode::resource_not_found;
            co_return has_none ? Status{} : std::unexpected(listed.error());
        }
        std::map<std::string, std::vector<std::string>> values;
        for (const client::UserCredential& one : *listed) {
            values[one.user].push_back(
                fmt::format("{}=iterations={}", security::name_of(one.mechanism), one.iterations));
        }
        for (const auto& [user, some] : values) {
            print(fmt::format("SCRAM credential configs for user-principal '{}' are {}\n",
                              escaped(user), fmt::join(some, ", ")));
        }
        co_return Status{};
    }

    client::QuotaEntity entity_;
    bool is_all_;
};

struct Credential {
    security::ScramMechanism mechanism;
    int32_t iterations = security::kLeastIterations;
    std::optional<std::string> password;  ///< nothing: removed
};

/// "iterations=8192,password=secret"; a password may have commas, so it is what follows its name.
Result<Credential> parse_credential(security::ScramMechanism mechanism,
                                    const std::optional<std::string>& value) {
    Credential credential{.mechanism = mechanism, .password = {}};
    if (!value) return credential;
    std::string_view rest = *value;
    constexpr std::string_view kIterations = "iterations=";
    constexpr std::string_view kPassword = "password=";
    if (rest.starts_with(kIterations)) {
        const size_t comma = std::min(rest.find(','), rest.size());
        const auto count =
            whole_number<int32_t>(rest.substr(kIterations.size(), comma - kIterations.size()));
        if (!count) return bad_entity("iterations must be a number");
        if (*count != -1) credential.iterations = *count;
        rest.remove_prefix(std::min(comma + 1, rest.size()));
    }
    if (!rest.starts_with(kPassword) || rest.size() == kPassword.size()) {
        return bad_entity(fmt::format("{} must look like [iterations=4096,password=secret]",
                                      security::name_of(mechanism)));
    }
    if (rest.contains(",iterations=")) return bad_entity("iterations must come before password");
    credential.password = rest.substr(kPassword.size());
    return credential;
}

class AlterEntity final : public Command {
public:
    client::QuotaEntity entity;
    std::map<std::string, std::optional<double>> quotas;
    std::vector<Credential> credentials;

    Task<Status> run(Session session) override {
        if (!quotas.empty()) {
            client::Quotas all(session.client);
            CO_TRY_STATUS(co_await all.change(entity, quotas, session.deadline()));
        }
        client::Users users(session.client);
        const auto named = entity.contains("user") ? entity.find("user") : entity.begin();
        const std::string name = named->second.value_or("");
        for (const Credential& one : credentials) {
            auto changing = one.password ? users.set({name, one.mechanism, one.iterations},
                                                     *one.password, session.deadline())
                                         : users.remove(name, one.mechanism, session.deadline());
            CO_TRY_STATUS(co_await std::move(changing));
        }
        const auto* const type =
            std::ranges::find(kQuotaEntityTypes, named->first, &QuotaEntityType::type);
        const std::string_view plural = type->plural;
        print(
            name.empty()
                ? fmt::format("Completed updating default config for {} in the cluster.\n", plural)
                : fmt::format("Completed updating config for {} {}.\n",
                              plural.substr(0, plural.size() - 1), escaped(name)));
        co_return Status{};
    }
};

}  // namespace

Result<std::optional<QuotaEntities>> take_quota_entities(Arguments& arguments) {
    QuotaEntities whose;
    client::QuotaEntity& entity = whose.entity;
    for (const QuotaEntityType& type : kQuotaEntityTypes) {
        TRY(const auto name, arguments.option(type.flag));
        if (name) entity[type.type] = name;
        if (!arguments.flag(fmt::format("{}-defaults", type.flag))) continue;
        if (name)
            return bad_entity(
                fmt::format("{0} and {0}-defaults cannot be used together", type.flag));
        entity[type.type] = std::nullopt;
    }
    Arguments rest = arguments;
    TRY(const auto types, rest.options("--entity-type"));
    TRY(const auto names, rest.options_or_flags("--entity-name", "--entity-default"));
    for (size_t i = 0; i < types.size(); ++i) {
        const auto* const type =
            std::ranges::find(kQuotaEntityTypes, types[i], &QuotaEntityType::plural);
        if (type == std::end(kQuotaEntityTypes) && entity.empty()) return std::nullopt;
        if (type == std::end(kQuotaEntityTypes) || entity.contains(type->type))
            return bad_entity(
                fmt::format("--entity-type {} cannot be combined with the other entity", types[i]));
        whose.is_all = whose.is_all || i >= names.size();
        entity[type->type] = i < names.size() ? names[i] : std::nullopt;
    }
    if (names.size() > types.size())
        return bad_entity("each --entity-name needs its --entity-type");
    arguments = std::move(rest);
    if (entity.empty()) return std::nullopt;
    return whose;
}

std::unique_ptr<Command> describe_user_configs(QuotaEntities whose) {
    return std::make_unique<DescribeEntities>(std::move(whose));
}

Result<std::unique_ptr<Command>> alter_user_configs(
    client::QuotaEntity entity, const std::vector<client::ConfigChange>& changes) {
    auto alter = std::make_unique<AlterEntity>();
    const bool is_user = entity.size() == 1 && entity.contains("user") && entity["user"];
    alter->entity = std::move(entity);
    for (const client::ConfigChange& change : changes) {
        if (const auto mechanism = security::scram_mechanism_named(change.name)) {
            if (!is_user) return bad_entity("SCRAM credentials require a single user: --user NAME");
            TRY(Credential credential, parse_credential(*mechanism, change.value));
            alter->credentials.push_back(std::move(credential));
            continue;
        }
        TRY_STATUS(add_quota_change(alter->quotas, change.name, change.value));
    }
    // The brokers check credentials only after the quotas have been changed.
    for (const Credential& one : alter->credentials) {
        if (one.iterations >= security::kLeastIterations &&
            one.iterations <= security::kMostIterations)
            continue;
        return fail(ErrorCode::invalid_config,
                    fmt::format("iterations must be from {} to {}", security::kLeastIterations,
                                security::kMostIterations));
    }
    return alter;
}

}  // namespace ottla::app
