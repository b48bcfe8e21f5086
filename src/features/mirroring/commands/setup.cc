// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/commands/setup.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/loopback.h"
#include "base/mirror_settings.h"
#include "base/printable.h"
#include "base/uuid.h"
#include "config/node_facts.h"
#include "controller/topic_names.h"
#include "metadata/extensions.h"
#include "metadata/topic_guards.h"
#include "protocol/fetch.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

std::unexpected<Error> rejected(std::string why) {
    return fail(ErrorCode::invalid_config, std::move(why));
}

/// The first few of a list.
std::string some_of(const std::set<std::string>& names) {
    constexpr size_t kMaxNamed = 10;
    const auto named = static_cast<std::ptrdiff_t>(std::min(names.size(), kMaxNamed));
    return fmt::format(
        "{}{}", fmt::join(names.begin(), std::next(names.begin(), named), ", "),
        names.size() > kMaxNamed ? fmt::format(" and {} more", names.size() - kMaxNamed) : "");
}

constexpr std::string_view kNameCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.";

/// A name with which to try a permission: the pattern up to its first wildcard.
std::string sample_name(std::string pattern) {
    std::erase(pattern, '\\');
    std::string name = pattern.substr(0, std::min({pattern.find_first_not_of(kNameCharacters),
                                                   pattern.find(".*"), pattern.find(".+")}));
    return controller::check_topic_characters(name) ? name : "ottla-mirror-check";
}

bool names_setting(const client::MirrorCommand& command, const std::string& name) {
    return command.set.contains(name) || std::ranges::count(command.unset, name) > 0;
}

bool reopens(const client::MirrorCommand& command) {
    return names_setting(command, "topics.include") || command.adopts;
}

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
        values[name] = value;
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
    // The option wins over the client file.
    if (!command.login.empty() && !names_setting(command, key::kRegistryUrl)) {
        TRY(const client::MirrorLogin login, client::MirrorLogin::decode(command.login));
        if (!login.registry_url.empty()) values[key::kRegistryUrl] = login.registry_url;
    }
    return {};
}

bool changes_access(const client::MirrorCommand& command) {
    return command.verb == "create" || !command.source.empty() || !command.login.empty() ||
           names_setting(command, key::kSource);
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

/// The value of kConflicts.
std::string ids_of_conflicts(const std::vector<NewTopic>& topics) {
    constexpr size_t kMaxBytes = 20'000;
    std::string ids;
    for (const NewTopic& one : topics) {
        if (!one.status && one.item.values.contains(MirrorChange::kTopicId))
            ids += (ids.empty() ? "" : ",") + one.item.values.at(MirrorChange::kTopicId);
    }
    return ids.size() > kMaxBytes ? "*" : ids;
}

/// A throttle or an exclusion has to work while the source is down.
bool needs_source(const client::MirrorCommand& command) {
    const auto sets = [&command](const char* name, std::string_view unless) {
        return command.set.contains(name) && command.set.at(name) != unless;
    };
    return changes_access(command) || command.adopts || !command.executes ||
           sets("topics.include", "") || sets("acls.enable", "false") ||
           sets(key::kRegistryUrl, "");
}

}  // namespace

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

Setup::Setup(Destination& destination,
             broker::SchemaRegistry& registry,
             const client::MirrorCommand& command,
             Definition wanted,
             Report& report)
    : destination_(destination),
      command_(command),
      deadline_(destination.now() + command.timeout),
      mirror_(std::move(wanted)),
      report_(report),
      source_(destination.services(), mirror_),
      topics_(destination, source_, mirror_, registry),
      schemas_(destination.services(), registry, mirror_.text(key::kRegistryUrl), source_.login()),
      checked_(destination.runtime()) {}

Task<Status> Setup::run(Background& background) {
    std::vector<Task<Status>> both;
    both.push_back(end_at_deadline(background));
    both.push_back(check_in_time());
    const std::vector<Status> results = co_await when_all(destination_.runtime(), std::move(both));
    for (const Status& one : results) {
        if (!one) co_return rejected(printable(one.error().detail, 1000) + "; nothing was changed");
    }
    Assessment plan = co_await assess_plan();
    const Finding* const blocker = first_blocker(plan.findings, command_.accepts_loss);
    if (blocker != nullptr && command_.executes) {
        report_.add_findings(plan.findings);
        report_topics(false);
        report_.set_obstacle(
            "nothing was changed, because the adopted topics would lose records: follow the advice "
            "above, or add --accept-loss");
        co_return Status();
    }
    if (command_.executes) CO_TRY_STATUS(co_await apply(background, plan));
    report_.add_findings(plan.findings);
    report_topics(command_.executes);
    report_.note(command_.executes ? fmt::format("mirror {} was {}", mirror_.name,
                                                 command_.verb == "create" ? "created" : "altered")
                                   : "this was a dry run: nothing was changed");
    co_return Status();
}

Task<Assessment> Setup::assess_plan() {
    Observation seen{.purpose = Purpose::set_up, .sync = state_, .adopts = command_.adopts};
    seen.sync.settings = topics_.differences();
    Survey local;
    if (!adopted_.empty()) local = co_await destination_.survey(kAllPartitions);
    const MetadataImage& image = destination_.image();
    const Settings& brokers = destination_.services().metadata.settings();
    std::vector<PlannedTopic> planned;
    for (const NewTopic& one : fresh_) {
        if (!one.status) continue;
        const Retention ours = Retention::of(brokers, one.item.values);
        planned.push_back(
            {one.item.name,
             static_cast<size_t>(number_in(one.item.values, MirrorChange::kReplicas).value_or(1)),
             cluster_.find(one.item.name)->replicas, false, ours, ours,
             Retention::of(brokers, overridden(one.item.values, one.retention))});
    }
    for (const NewTopic& one : adopted_) {
        const metadata::TopicPtr topic = image.topic(one.item.name);
        if (!topic) continue;
        const auto may_have_records = [&](const auto& partition) {
            const auto status = local.find({topic->id, partition.first});
            return status == local.end() || status->second.high_watermark > Offset{0};
        };
        const ConfigValues& current = image.config(metadata::ResourceType::topic, topic->name);
        planned.push_back(
            {topic->name, replicas_of(*topic), cluster_.find(topic->name)->replicas,
             metadata::check_unprotected(image, topic->name, {}) &&
                 std::ranges::any_of(topic->partitions, may_have_records),
             Retention::of(brokers, current),
             Retention::of(brokers, overridden(current, copied_settings_[topic->name])),
             Retention::of(brokers, overridden(current, one.retention)),
             !current.contains("cleanup.policy") && !current.contains("retention.ms")});
        seen.adopted.insert(topic->name);
    }
    // The topics that the mirror has already are judged afterwards.
    seen.named.emplace();
    co_return co_await assess(destination_, mirror_, std::move(seen), std::move(planned));
}

/// It adds to the plan's findings what the comparison of the logs has shown.
Task<Status> Setup::apply(Background& background, Assessment& plan) {
    CO_TRY_STATUS(co_await store());
    const Status created = co_await topics_.create(fresh_);
    if (!created) report_.note("the topics will be created later: " + created.error().detail);
    Status adopted = co_await adopt_acls(plan.view);
    Status topics = co_await adopt(background);
    if (!topics) adopted = std::move(topics);
    if (!adopted)
        report_.set_obstacle(
            fmt::format("mirror {} runs, but {}", mirror_.name, adopted.error().detail));
    Survey survey = co_await destination_.survey(mirror_.name);
    Observation seen{.purpose = Purpose::set_up, .survey = std::move(survey)};
    Assessment after = co_await assess(destination_, mirror_, std::move(seen));
    plan.findings.insert(plan.findings.begin(), after.findings.begin(), after.findings.end());
    for (const TopicView& topic : after.view.topics) {
        if (command_.adopts && topic.state == MirrorState::promoted)
            report_.note(fmt::format(
                "topic {} stays promoted, and is not copied: to copy it anew, delete it here first",
                topic.name));
    }
    co_return Status();
}

Task<Status> Setup::adopt_acls(const MirrorView& view) {
    constexpr size_t kMaxItems = 1000;
    std::vector<Items> changes;
    for (const LocalAcl& local : view.acls) {
        if (!command_.adopts || !is_adopted_acl(view, local)) continue;
        if (changes.empty() || changes.back().size() == kMaxItems) changes.emplace_back();
        changes.back().push_back({to_string(local.id)});
    }
    for (Items& items : changes) {
        const auto done =
            co_await destination_.change(mirror_, Operation::adopt_acls, std::move(items));
        if (!done)
            co_return rejected(
                fmt::format("the ACLs were not adopted ({}): run `ottla mirror alter {} --adopt`",
                            done.error().detail, mirror_.name));
    }
    co_return Status();
}

Task<Status> Setup::end_at_deadline(Background& background) {
    const Status woken = co_await background.wait(checked_, deadline_);
    const bool is_late = destination_.now() >= deadline_;
    schemas_.stop();
    co_await source_.close();
    if (is_late)
        co_return rejected(fmt::format("the source {} did not respond within --timeout-ms",
                                       mirror_.source_text()));
    co_return woken;
}

Task<Status> Setup::check_in_time() {
    Status status;
    if (needs_source(command_)) status = co_await check_source();
    checked_.notify_all();
    co_return status;
}

Task<Status> Setup::check_source() {
    if (changes_access(command_) && mirror_.text(key::kSource).empty())
        CO_TRY_STATUS(co_await destination_.check_configured(mirror_.name));
    Result<SourceMetadata> cluster = co_await source_.metadata();
    if (!cluster) {
        const ErrorCode code = cluster.error().code;
        const bool was_closed =
            code == ErrorCode::end_of_stream || code == ErrorCode::connection_reset ||
            code == ErrorCode::malformed || code == ErrorCode::message_too_large;
        co_return rejected(fmt::format(
            "broker {} cannot use the source {}: {}{}", destination_.services().node.id.value(),
            mirror_.source_text(), cluster.error().detail,
            was_closed ? " (if it needs TLS or a login, check security.protocol in --source-config)"
                       : ""));
    }
    cluster_ = *std::move(cluster);
    CO_TRY_STATUS(check_other_cluster());
    mirror_.values.try_emplace(key::kSourceClusterId, cluster_.cluster_id);
    CO_TRY_STATUS(co_await check_fetches());
    CO_TRY_STATUS(co_await check_topics());
    CO_TRY_STATUS(co_await check_groups());
    CO_TRY_STATUS(co_await check_acls());
    CO_TRY_STATUS(co_await check_schemas());
    if (command_.adopts) CO_TRY_STATUS(co_await choose_adopted());
    CO_TRY_STATUS(co_await read_adopted_settings());
    if (command_.verb == "create")
        report_.note(
            fmt::format("not copied: {}users and passwords, quotas, the settings of brokers and "
                        "consumer groups, and aborted records",
                        mirror_.text("acls.enable") == "true" ? "ACLs on the cluster, "
                                                              : "ACLs (acls.enable=false), "));
    co_return Status();
}

/// The id alone does not tell, because many clusters have the one of a published example.
Status Setup::check_other_cluster() const {
    constexpr size_t kMaxClusterIdBytes = 1000;
    if (cluster_.cluster_id.size() > kMaxClusterIdBytes)
        return rejected("the source's cluster id is malformed");
    const broker::NodeFacts& node = destination_.services().node;
    if (cluster_.cluster_id != node.cluster_id) return {};
    const MetadataImage& image = destination_.image();
    const auto theirs = cluster_.brokers.find(node.id);
    const auto is_same_address = [&](const metadata::ListenerEndpoint& own) {
        return own.port == theirs->second.port &&
               (own.host == theirs->second.host || is_loopback_host(theirs->second.host));
    };
    const bool is_self = std::ranges::any_of(cluster_.topics,
                                             [&image](const auto& one) {
                                                 return image.topic(one.second.id) != nullptr;
                                             }) ||
                         (theirs != cluster_.brokers.end() && image.broker(node.id) != nullptr &&
                          std::ranges::any_of(image.broker(node.id)->endpoints, is_same_address));
    if (is_self)
        return rejected(
            "the source is this cluster itself: --bootstrap-server names the destination, and "
            "--source the other cluster");
    return {};
}

/// It tries every advertised address. The offset is out of range, which is checked after the permission.
Task<Status> Setup::check_fetches() {
    constexpr int16_t kLastWithNames = 12;
    std::map<BrokerId, protocol::FetchRequest> requests;
    for (const auto& [name, topic] : cluster_.topics) {
        const Result<SourceLeader> leader = cluster_.leader_of({name, PartitionIndex{0}});
        if (leader &&
            is_selected(mirror_, destination_.services().metadata.settings(), name, topic))
            requests[leader->id].topics.push_back(
                {name, {}, {{.fetch_offset = INT64_MAX / 2, .partition_max_bytes = 1}}});
    }
    std::set<std::string> forbidden;
    for (const auto& [id, endpoint] : cluster_.brokers) {
        const auto response =
            co_await source_.call(endpoint, std::move(requests[id]), kLastWithNames);
        if (!response)
            co_return rejected(fmt::format(
                "cannot fetch from the source's broker {} at its advertised address {}: {}",
                id.value(), to_string(endpoint), response.error().detail));
        for (const auto& topic : response->responses) {
            if (!topic.partitions.empty() && ErrorCode{topic.partitions.front().error_code} ==
                                                 ErrorCode::topic_authorization_failed)
                forbidden.insert(topic.topic);
        }
    }
    if (forbidden.empty()) co_return Status();
    co_return rejected(fmt::format(
        "the source's user needs Read on the topics {}: allow that, or set topics.exclude",
        some_of(forbidden)));
}

Task<Status> Setup::check_topics() {
    CO_TRY(fresh_, co_await topics_.find_new(cluster_, reopens(command_), command_.adopts));
    std::set<std::string> forbidden;
    for (const NewTopic& one : fresh_) {
        if (!one.status && one.status.error().code == ErrorCode::topic_authorization_failed)
            forbidden.insert(one.item.name);
    }
    if (!forbidden.empty())
        co_return rejected(
            fmt::format("the source's user needs DescribeConfigs on the topics {}: allow that, or "
                        "set topics.exclude",
                        some_of(forbidden)));
    // The source lists only what the user may describe, but it does refuse a name.
    const bool matches_none =
        fresh_.empty() && MirrorEntry(destination_.image(), mirror_.name).topics().empty();
    std::string patterns = mirror_.text("topics.include");
    if (!patterns.contains('(') && !patterns.contains('{'))
        std::ranges::replace(patterns, '|', ',');
    std::vector<std::string> names;
    for (const std::string& pattern : split_list(patterns)) {
        if (matches_none || (sample_name(pattern) == pattern && mirror_.topics.matches(pattern)))
            names.push_back(sample_name(pattern));
    }
    CO_TRY(const SourceMetadata named, co_await source_.metadata(std::move(names)));
    for (const auto& [name, topic] : named.topics) {
        if (topic.error == ErrorCode::topic_authorization_failed)
            co_return rejected(
                fmt::format("the source's user needs Read and DescribeConfigs on the topics {}",
                            matches_none ? in_quotes(mirror_.text("topics.include")) : name));
    }
    if (matches_none)
        report_.note("no topic of the source matches topics.include and topics.exclude yet");
    co_return Status();
}

Task<Status> Setup::check_groups() {
    if (!mirror_.groups.include) co_return Status();
    SourceGroups found = co_await source_.groups(
        cluster_, mirror_.groups, mirror_.plain_names("groups.include", mirror_.groups), false);
    if (found.status && found.groups.empty()) {
        const auto sample = co_await source_.read_offsets(
            cluster_.brokers.begin()->second, sample_name(mirror_.text("groups.include")), false);
        if (!sample && sample.error().code == ErrorCode::group_authorization_failed)
            found.status =
                fail(sample.error().code, "the source's user needs Describe on the groups");
    }
    if (found.status) co_return Status();
    if (found.status.error().code == ErrorCode::group_authorization_failed)
        co_return rejected(found.status.error().detail +
                           ": allow that, or narrow groups.include, which may be empty");
    report_.note("not all group offsets can be read now: " + found.status.error().detail);
    co_return Status();
}

Task<Status> Setup::check_acls() {
    if (mirror_.text("acls.enable") != "true") co_return Status();
    if (destination_.services().metadata.access().authorizer() == nullptr)
        co_return rejected("acls.enable: this cluster has no authorizer");
    auto acls = co_await source_.acls();
    if (!acls) co_return rejected("acls.enable: " + acls.error().detail);
    std::set<std::string> principals;
    for (const security::Acl& acl : *acls) principals.insert(acl.principal);
    principals.erase("User:*");
    std::ranges::sort(*acls);
    state_.source_acls = std::make_shared<const std::vector<security::Acl>>(*std::move(acls));
    for (const auto& [user, credential] : destination_.image().scram_credentials)
        principals.erase("User:" + user.first);
    if (!principals.empty())
        report_.note("the source's ACLs name principals that have no SCRAM user here: " +
                     some_of(principals));
    co_return Status();
}

Task<Status> Setup::check_schemas() {
    const std::string topic(metadata::kSchemasTopic);
    if (mirror_.text(key::kRegistryUrl).empty() || mirror_.values.contains(key::kSchemasFinal)) {
        if (cluster_.find(topic) != nullptr && !mirror_.topics.matches(topic))
            report_.note("the schemas are not copied: add _schemas to topics.include");
        co_return Status();
    }
    const std::string other = metadata::mirror_of_schemas(destination_.image());
    if (MirroredTopic(destination_.image(), topic).is_read_only() ||
        (!other.empty() && other != mirror_.name))
        co_return rejected(
            fmt::format("schema.registry.url: mirror {} already copies schemas", other));
    const Status usable = co_await schemas_.check();
    if (!usable)
        co_return rejected("schema.registry.url: " + usable.error().detail +
                           " (to import no schemas, add --set schema.registry.url=)");
    co_return Status();
}

Task<Status> Setup::choose_adopted() {
    const Survey open = co_await destination_.survey("");
    for (NewTopic& one : std::exchange(fresh_, {})) {
        const metadata::TopicPtr local = destination_.image().topic(one.item.name);
        if (!local || one.status || one.status.error().code != ErrorCode::topic_already_exists) {
            fresh_.push_back(std::move(one));
            continue;
        }
        const auto first = open.lower_bound({local->id, PartitionIndex{0}});
        if (first != open.end() && first->first.topic_id == local->id)
            co_return rejected(fmt::format(
                "{}-{} has an open transaction: stop its producer and wait, or see `ottla txn`",
                local->name, first->first.index.value()));
        CO_TRY_STATUS(
            metadata::check_not_mirrored(destination_.image(), local->name, "be adopted"));
        one.status = {};
        adopted_.push_back(std::move(one));
    }
    co_return Status();
}

/// It refuses a circle, in which both sides would be read-only.
Task<Status> Setup::read_adopted_settings() {
    constexpr size_t kTopicsPerRequest = 100;
    for (size_t at = 0; at < adopted_.size(); at += kTopicsPerRequest) {
        std::vector<std::string> names;
        for (size_t i = at; i < std::min(at + kTopicsPerRequest, adopted_.size()); ++i)
            names.push_back(adopted_[i].item.name);
        CO_TRY(const auto configs, co_await source_.configs(names));
        const Settings& local = destination_.services().metadata.settings();
        for (NewTopic& one : std::span(adopted_).subspan(at, names.size())) {
            const std::string& name = one.item.name;
            const Result<SourceConfig>& config = configs.at(name);
            if (!config)
                co_return rejected(fmt::format("topic {}: {}", name, config.error().detail));
            ConfigValues values;
            for (const auto& entry : *config) values[entry.name] = entry.value.value_or("");
            const MirroredTopic theirs(values);
            if (theirs.is_read_only() && destination_.image().topic(theirs.source_id))
                co_return rejected(
                    fmt::format("the source still copies topic {} from this cluster: promote its "
                                "mirror {} first",
                                name, in_quotes(theirs.mirror)));
            TopicSettings plan = plan_settings(mirror_, local, *config);
            one.retention = std::move(plan.retention);
            one.item.values.merge(longer_retention(
                local, destination_.image().config(metadata::ResourceType::topic, name),
                plan.copied));
            copied_settings_[name] = std::move(plan.copied);
        }
    }
    co_return Status();
}

/// `alter` sends only what it changes, so that it undoes no other command.
Task<Status> Setup::store() {
    const bool creates = command_.verb == "create";
    Items items{{MirrorChange::kDefinition, mirror_.values, command_.unset}};
    const bool has_login = changes_access(command_) || command_.set.contains(key::kRegistryUrl);
    if (has_login) items.push_back({MirrorChange::kLogin, mirror_.login_values()});
    MirrorChange::Item& definition = items.front();
    if (const std::string conflicts = ids_of_conflicts(fresh_); creates && !conflicts.empty())
        definition.values[kConflicts] = conflicts;
    if (!creates) {
        // A login is stored together with the addresses that it was given for.
        std::erase_if(definition.values,
                      [&](const auto& one) { return !command_.set.contains(one.first); });
        for (const char* const address : {key::kSource, key::kRegistryUrl}) {
            if (has_login) definition.values[address] = mirror_.text(address);
        }
        if (reopens(command_)) definition.removed.emplace_back(key::kFinished);
        if (names_setting(command_, key::kRegistryUrl) || command_.adopts)
            definition.removed.emplace_back(key::kSchemasFinal);
    }
    const Operation operation = creates ? Operation::create : Operation::alter;
    CO_TRY_STATUS(co_await destination_.change(mirror_, operation, std::move(items)));
    co_return Status();
}

Task<Status> Setup::adopt(Background& background) {
    if (adopted_.empty()) co_return Status();
    Items items;
    for (const NewTopic& one : adopted_) items.push_back(one.item);
    const Instant began = destination_.now();
    const auto errors =
        co_await destination_.change(mirror_, Operation::adopt_topics, std::move(items));
    if (!errors || !errors->empty())
        co_return rejected(
            fmt::format("not all topics were adopted ({}): run `ottla mirror alter {} --adopt`",
                        (errors ? errors->begin()->second : errors.error()).detail, mirror_.name));
    std::set<std::string> stopped;
    std::set<std::string> unknown;
    do {
        CO_TRY_STATUS(co_await background.sleep_for(250ms));
        const Survey survey = co_await destination_.survey(mirror_.name);
        unknown.clear();
        for (NewTopic& one : adopted_) {
            const metadata::TopicPtr topic = destination_.image().topic(one.item.name);
            for (int32_t index = 0;
                 topic && one.status && std::cmp_less(index, topic->partitions.size()); ++index) {
                const PartitionKey key{topic->id, PartitionIndex{index}};
                if (survey.contains(key) && survey.at(key).is_stopped)
                    one.status =
                        rejected(fmt::format("partition {}: {}", index, survey.at(key).reason));
                if (index >= std::ssize(cluster_.find(topic->name)->partitions))
                    one.status = rejected(fmt::format("the source has no partition {}", index));
                // The leader stores the result of the comparison a moment later.
                if (!is_confirmed(survey, key, began) ||
                    MirrorEntry(destination_.image(), mirror_.name)
                        .of(topic->id, key.index)
                        .contains(key::kUnconfirmed))
                    (one.status ? unknown : stopped).insert(topic->name);
            }
        }
    } while (!unknown.empty() && destination_.now() < deadline_);
    if (!stopped.empty())
        co_return rejected(
            fmt::format("these topics may have records that the source lacks: {}. Save those "
                        "records and delete the local topics, which are then copied whole. If this "
                        "side is the right one, `ottla mirror failover` makes them writable again",
                        some_of(stopped)));
    if (!unknown.empty())
        co_return rejected(fmt::format(
            "these topics have not been compared yet: {}. See `ottla mirror describe {}`",
            some_of(unknown), mirror_.name));
    co_return Status();
}

void Setup::report_topics(bool is_done) {
    std::vector<TopicRow> rows;
    const auto add = [&rows](const NewTopic& one, std::string_view state,
                             std::string_view otherwise) {
        rows.push_back(
            {one.item.name, number_in(one.item.values, MirrorChange::kPartitions).value_or(0),
             one.status ? state : otherwise, one.status ? "" : one.status.error().detail});
    };
    for (const NewTopic& one : fresh_)
        add(one, "new", one.item.values.contains(MirrorChange::kTopicId) ? "conflict" : "failed");
    for (const NewTopic& one : adopted_) add(one, is_done ? "adopted" : "not compared", "stopped");
    std::ranges::sort(rows, {}, &TopicRow::topic);
    report_.add_topics(rows);
}

}  // namespace ottla::mirroring
