// SPDX-License-Identifier: Apache-2.0
// ottla apply FILE: compares topics, schemas, ACLs and quotas with a file, prints the differences and
// removes them. The brokers validate the whole plan before the first change. It never deletes a topic.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>

#include "app/cli/acl_changes.h"
#include "app/cli/acl_words.h"
#include "app/cli/apply_file.h"
#include "app/cli/apply_schemas.h"
#include "app/cli/partition_states.h"
#include "app/cli/registry_connection.h"
#include "app/cli/retention_change.h"
#include "app/cli/topics.h"
#include "app/cli/usage.h"
#include "app/common/text_file.h"
#include "base/coordinator_topics.h"
#include "base/java_text.h"
#include "client/access.h"
#include "client/configs.h"
#include "client/quotas.h"
#include "ottla/settings.h"

namespace ottla::app {
namespace apply_verb {
namespace {

using security::Acl;

/// Brokers report values in a canonical form: without blanks, "true" for "True", 0.5 for 0.50.
bool is_same_value(const std::string& name, const std::string& a, const std::string& b) {
    if (split_list(a) == split_list(b)) return true;
    const Setting* const setting = find_topic_setting(name);
    if (setting == nullptr) return false;
    if (setting->type == SettingType::boolean) return ascii_lower(a) == ascii_lower(b);
    if (setting->type == SettingType::string || setting->type == SettingType::list ||
        !check_value(*setting, b))
        return false;
    return std::strtold(a.c_str(), nullptr) == std::strtold(b.c_str(), nullptr);
}

std::string quota_text(std::optional<double> value) {
    return value ? fmt::format("{}", *value) : "(none)";
}

class Apply final : public Command {
public:
    DesiredState desired;
    SchemaPlan schemas;
    std::optional<std::string> registry_urls;
    bool is_dry_run = false;
    bool prunes = false;
    bool may_widen = false;

    Task<Status> run(Session session) override {
        CO_TRY_STATUS(co_await plan_topics(session));
        std::unique_ptr<client::SchemaClient> registry;
        if (!desired.schemas.empty()) {
            CO_TRY(registry, co_await connect_registry(session, registry_urls));
            CO_TRY(const auto changes, co_await schemas.plan(*registry));
            for (const auto& one : changes) note(one.action, "schema", one.subject, one.detail);
        }
        CO_TRY_STATUS(co_await plan_acls(session));
        CO_TRY_STATUS(co_await plan_quotas(session));
        const Status valid = co_await change(session, true);
        if (!valid)
            co_return fail(valid.error().code, error_text(valid.error()) + "; nothing was changed");
        print_plan(session.format);
        if (plan_.rows.empty()) {
            if (removal_.kept_denials.empty() && removal_.kept_last.empty())
                notice("the cluster already matches the file");
        } else if (is_dry_run) {
            notice("dry run, nothing was changed");
        } else {
            // Schemas come first, because a topic may validate its records against them.
            Status done;
            if (registry) done = co_await schemas.apply(*registry);
            if (done) done = co_await change(session, false);
            if (!done) {
                co_return fail(done.error().code, error_text(done.error()) +
                                                      "; part of the plan may have been applied, "
                                                      "and running it again continues there");
            }
            notice(fmt::format("applied {} changes", plan_.rows.size()));
        }
        co_return report_kept_acls(removal_);
    }

private:
    void note(std::string action,
              std::string type,
              std::string name,
              std::string detail,
              const std::string& warning = "") {
        if (!warning.empty()) shrinking_topics_.insert(name);
        plan_.rows.push_back({std::move(action), std::move(type), std::move(name),
                              std::move(detail),
                              warning.empty() ? Cell(std::monostate()) : Cell(warning)});
    }

    void print_plan(OutputFormat format) {
        if (format == OutputFormat::table && shrinking_topics_.empty()) {
            plan_.columns.pop_back();
            for (auto& row : plan_.rows) row.pop_back();
        }
        if (!plan_.rows.empty() || format == OutputFormat::json) print(render(plan_, format));
        if (shrinking_topics_.empty()) return;
        notice(fmt::format("warning: this plan deletes data in {} topic(s)",
                           shrinking_topics_.size()));
    }

    /// What topics fall back to. It fails for a user who may not describe the brokers.
    static Task<Result<Settings>> broker_defaults(Session session) {
        CO_TRY(const auto brokers, co_await session.client.brokers(session.deadline()));
        if (brokers.empty()) co_return fail(ErrorCode::broker_not_available);
        CO_TRY(const auto entries,
               co_await client::describe_configs(session.client, client::ConfigOf::broker,
                                                 std::to_string(brokers.front().value()),
                                                 session.deadline()));
        Settings settings;
        for (const client::ConfigEntry& entry : entries) {
            if (entry.value && client::source_of(entry) != client::ConfigSource::default_value)
                (void)settings.set(entry.name, *entry.value, Settings::Source::file);
        }
        co_return settings;
    }

    template <class T>
    [[nodiscard]] Result<T> with_line(const std::string& topic, Result<T> result) const {
        if (!result)
            result.error().detail.insert(0,
                                         fmt::format("line {}: ", desired.topics.at(topic).line));
        return result;
    }

    Task<Status> plan_topics(Session session) {
        if (desired.topics.empty()) co_return Status();
        CO_TRY_STATUS(check_collisions());
        CO_TRY(const auto metadata, co_await ask_metadata(session, {}));
        const Reassignments moves = co_await find_reassignments(session, metadata.topics);
        std::vector<std::string> existing;
        for (const auto& topic : metadata.topics) {
            const auto wanted = desired.topics.find(topic.name.value_or(""));
            if (wanted == desired.topics.end() || topic.partitions.empty()) continue;
            existing.push_back(wanted->first);
            size_t replicas = SIZE_MAX;  // Once the moves in progress have ended.
            for (const auto& partition : topic.partitions)
                replicas =
                    std::min(replicas, partition.replica_nodes.size() -
                                           partition_state(topic, partition, moves).removing);
            CO_TRY_STATUS(
                with_line(wanted->first,
                          plan_size(wanted->first, static_cast<int32_t>(topic.partitions.size()),
                                    static_cast<int32_t>(replicas))));
        }
        CO_TRY(const auto configs, co_await client::describe_topic_configs(
                                       session.client, std::move(existing), session.deadline()));
        for (const auto& [name, topic] : desired.topics) {
            if (configs.contains(name)) {
                co_await plan_configs(session, name, &configs.at(name));
            } else {
                plan_creation(name, topic);
            }
        }
        co_return Status();
    }

    /// Brokers validate each new topic alone, and take '.' and '_' for the same character.
    [[nodiscard]] Status check_collisions() const {
        std::map<std::string, std::string> by_key;
        for (const auto& [name, topic] : desired.topics) {
            std::string key = name;
            std::ranges::replace(key, '.', '_');
            const auto [first, is_new] = by_key.emplace(std::move(key), name);
            if (is_new) continue;
            return fail(ErrorCode::invalid_topic_exception,
                        fmt::format("topics {} and {} collide, because they differ only in '.' and "
                                    "'_'; nothing was changed",
                                    first->second, name));
        }
        return {};
    }

    Status plan_size(const std::string& name, int32_t partitions, int32_t replicas) {
        const DesiredTopic& topic = desired.topics.at(name);
        if (topic.replication_factor.value_or(replicas) != replicas) {
            return fail(
                ErrorCode::invalid_replication_factor,
                fmt::format(
                    "topic {0} has replication factor {1}, not {2}. Changing it copies data: run "
                    "`ottla topic reassign {0} --replication-factor {2}`; nothing was changed",
                    name, replicas, *topic.replication_factor));
        }
        const int32_t wanted = topic.partitions.value_or(partitions);
        if (wanted < partitions) {
            return fail(ErrorCode::invalid_partitions,
                        fmt::format("topic {} has {} partitions, which cannot be reduced to {}; "
                                    "nothing was changed",
                                    name, partitions, wanted));
        }
        if (wanted == partitions) return {};
        if (find_system_topic(name) != nullptr) {
            return fail(ErrorCode::invalid_partitions,
                        fmt::format("the partitions of {} cannot change: its coordinators would "
                                    "lose their state; nothing was changed",
                                    name));
        }
        partition_counts_[name] = wanted;
        note("alter", "topic", name, fmt::format("partitions: {} -> {}", partitions, wanted));
        return {};
    }

    void plan_creation(const std::string& name, const DesiredTopic& topic) {
        TopicToCreate& create = new_topics_.emplace_back();
        create.topic.name = name;
        create.topic.num_partitions = topic.partitions.value_or(-1);
        create.topic.replication_factor =
            static_cast<int16_t>(topic.replication_factor.value_or(-1));
        const auto count = [](std::optional<int32_t> value) {
            return value ? std::to_string(*value) : "default";
        };
        std::string detail = fmt::format("partitions={} replication_factor={}",
                                         count(topic.partitions), count(topic.replication_factor));
        for (const auto& [key, value] : topic.configs) {
            if (!value) continue;
            create.topic.configs.push_back({.name = key, .value = value});
            detail += fmt::format(" {}={}", key, *value);
        }
        note("create", "topic", name, detail);
    }

    Task<> plan_configs(Session session,
                        std::string name,
                        const std::vector<client::ConfigEntry>* entries) {
        const auto current = client::values_from(*entries, client::ConfigSource::topic);
        auto wanted = desired.topics.at(name).configs;
        for (const auto& [key, value] : current) {
            // Throttles belong to a reassignment that is in progress, and mirror state to its mirror.
            const bool is_kept = key.ends_with(".throttled.replicas") ||
                                 key.starts_with("ottla.mirror.") ||
                                 key == "ottla.deletion.protection";
            if (prunes && !is_kept) wanted.try_emplace(key);
        }
        TopicOverrides before;
        for (const client::ConfigEntry& entry : *entries)
            before[entry.name] = entry.value.value_or("");
        TopicOverrides after = before;
        for (const auto& [key, value] : wanted) {
            if (value) after[key] = *value;
            if (value || !current.contains(key) || find_topic_setting(key) == nullptr) continue;
            if (!defaults_) {
                const auto found = co_await broker_defaults(session);
                if (!found)
                    notice(
                        "cannot read the brokers' settings, so the plan's warnings assume Kafka's "
                        "defaults: " +
                        error_text(found.error()));
                defaults_ = found.value_or(Settings());
            }
            after[key] = defaults_->topic_default(key).value_or("");
        }
        for (const auto& [key, value] : wanted) {
            const auto now = current.find(key);
            const bool is_set = now != current.end();
            if (value ? is_set && is_same_value(key, now->second, *value) : !is_set) continue;
            config_changes_[name].push_back({key, value});
            note("alter", "topic", name,
                 fmt::format("{}: {} -> {}", key, is_set ? now->second : "(default)",
                             value.value_or("(default)")),
                 data_deleted_by(key, before, after));
        }
    }

    void note_acl(std::string action, const Acl& acl) {
        note(std::move(action), "acl", acl.principal,
             fmt::format("{} {} on {} from {}", security::name_of(acl.effect),
                         security::name_of(acl.operation), resource_text(acl), acl.host));
    }

    Task<Status> plan_acls(Session session) {
        if (desired.acls.empty()) co_return Status();
        client::Acls acls(session.client);
        CO_TRY(const auto listed, co_await acls.list({}, session.deadline()));
        const std::set<Acl> current(listed.begin(), listed.end());
        std::set<std::string> principals;
        for (const Acl& acl : desired.acls) {
            principals.insert(acl.principal);
            if (current.contains(acl)) continue;
            new_acls_.push_back(acl);
            note_acl("create", acl);
        }
        std::vector<Acl> unwanted;
        std::vector<Acl> staying = new_acls_;
        for (const Acl& acl : current) {
            const bool is_pruned =
                prunes && principals.contains(acl.principal) && !desired.acls.contains(acl);
            (is_pruned ? unwanted : staying).push_back(acl);
        }
        removal_ =
            co_await plan_acl_removal(session, std::move(unwanted), std::move(staying), may_widen);
        for (const Acl& acl : removal_.removed) note_acl("delete", acl);
        co_return Status();
    }

    Task<Status> plan_quotas(Session session) {
        if (desired.quotas.empty()) co_return Status();
        client::Quotas quotas(session.client);
        CO_TRY(const auto listed, co_await quotas.list(std::nullopt, session.deadline()));
        std::map<client::QuotaEntity, std::map<std::string, double>> all;
        for (const client::QuotaOf& one : listed) all[one.entity] = one.values;
        for (auto& [entity, wanted] : desired.quotas) {
            const std::map<std::string, double>& current = all[entity];
            for (const auto& [key, value] : current) {
                if (prunes) wanted.try_emplace(key);
            }
            std::vector<std::string> parts;
            for (const auto& [type, name] : entity)
                parts.push_back(type + "=" + name.value_or("(default)"));
            for (const auto& [key, value] : wanted) {
                const auto now =
                    current.contains(key) ? std::optional(current.at(key)) : std::nullopt;
                if (now == value) continue;
                quota_changes_[entity][key] = value;
                note(!now    ? "create"
                     : value ? "alter"
                             : "delete",
                     "quota", fmt::format("{}", fmt::join(parts, ",")),
                     fmt::format("{}: {} -> {}", key, quota_text(now), quota_text(value)));
            }
        }
        co_return Status();
    }

    Task<Status> change(Session session, bool validate_only) {
        for (TopicToCreate topic : new_topics_) {
            topic.validate_only = validate_only;
            const auto created = co_await create_topic(session, topic);
            CO_TRY_STATUS(with_line(topic.topic.name, created));
        }
        for (const auto& [name, changes] : config_changes_) {
            const Status altered =
                co_await client::alter_configs(session.client, client::ConfigOf::topic, name,
                                               changes, session.deadline(), validate_only);
            CO_TRY_STATUS(with_line(name, altered));
        }
        for (const auto& [name, count] : partition_counts_) {
            const std::vector<std::string> names(1, name);
            CO_TRY_STATUS(co_await add_partitions(session, names, count, {}, validate_only));
        }
        client::Quotas quotas(session.client);
        for (const auto& [entity, changes] : quota_changes_) {
            CO_TRY_STATUS(
                co_await quotas.change(entity, changes, session.deadline(), validate_only));
        }
        // ACLs come last, because they may take rights from this very user.
        if (new_acls_.empty() && removal_.removed.empty()) co_return Status();
        if (validate_only && desired.first_range) {
            const Status supported =
                co_await check_supports_range(session, desired.first_range->second);
            if (!supported) {
                co_return fail(supported.error().code,
                               fmt::format("line {}: {}", desired.first_range->first,
                                           supported.error().detail));
            }
        }
        if (validate_only && is_dry_run) co_return Status();
        if (validate_only) co_return co_await check_may_change_acls(session);
        CO_TRY_STATUS(co_await create_acls(session, std::move(new_acls_)));
        co_return co_await delete_acls(session, removal_.removed);
    }

    Rows plan_{.columns = {"action", "type", "name", "change", "warning"}, .rows = {}};
    std::set<std::string> shrinking_topics_;
    std::optional<Settings> defaults_;
    std::vector<TopicToCreate> new_topics_;
    std::map<std::string, int32_t> partition_counts_;
    std::map<std::string, std::vector<client::ConfigChange>> config_changes_;
    std::vector<Acl> new_acls_;
    security::AclRemoval removal_;
    std::map<client::QuotaEntity, std::map<std::string, std::optional<double>>> quota_changes_;
};

Result<std::unique_ptr<Command>> read_apply(Arguments& arguments) {
    auto apply = std::make_unique<Apply>();
    apply->is_dry_run = arguments.flag("--dry-run");
    apply->prunes = arguments.flag("--prune");
    apply->may_widen = arguments.flag(kWidenAccessOption);
    TRY(apply->registry_urls, arguments.option(kRegistryOption));
    const auto file = arguments.word();
    if (!file) return usage_error(kApplyUsage);
    TRY(const std::string text, read_text_file(*file == "-" ? "/dev/stdin" : *file));
    auto state = parse_apply_file(text);
    if (!state) return fail(state.error().code, fmt::format("{}: {}", *file, state.error().detail));
    apply->desired = *std::move(state);
    TRY_STATUS(apply->schemas.load(apply->desired.schemas, *file));
    return apply;
}

}  // namespace
}  // namespace apply_verb

int apply_command(Arguments arguments) {
    return run_parsed(std::move(arguments), apply_verb::read_apply);
}

}  // namespace ottla::app
