// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/commands/source_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/loopback.h"
#include "base/printable.h"
#include "client/topic_requests.h"
#include "config/node_facts.h"
#include "controller/topic_names.h"
#include "features/mirroring/commands/wanted_definition.h"
#include "metadata/extensions.h"
#include "protocol/fetch.h"

namespace ottla::mirroring {
namespace {

constexpr std::string_view kNameCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.";

/// A name with which to try a permission: the pattern up to its first wildcard.
std::string sample_name(std::string pattern) {
    std::erase(pattern, '\\');
    std::string name = pattern.substr(0, std::min({pattern.find_first_not_of(kNameCharacters),
                                                   pattern.find(".*"), pattern.find(".+")}));
    return controller::check_topic_characters(name) ? name : "ottla-mirror-check";
}

}  // namespace

std::string some_of(const std::set<std::string>& names) {
    constexpr size_t kMaxNamed = 10;
    const auto named = static_cast<std::ptrdiff_t>(std::min(names.size(), kMaxNamed));
    return fmt::format(
        "{}{}", fmt::join(names.begin(), std::next(names.begin(), named), ", "),
        names.size() > kMaxNamed ? fmt::format(" and {} more", names.size() - kMaxNamed) : "");
}

SourceCheck::SourceCheck(Destination& destination,
                         broker::SchemaRegistry& registry,
                         const client::MirrorCommand& command,
                         Definition& mirror,
                         Report& report)
    : destination_(destination),
      command_(command),
      mirror_(mirror),
      report_(report),
      source_(destination.services(), destination.node(), mirror_),
      topics_(destination, source_, mirror_, registry),
      schemas_(destination.services(), registry, mirror_.text(key::kRegistryUrl), source_) {}

Task<> SourceCheck::close() {
    schemas_.stop();
    co_await source_.close();
}

SyncState SourceCheck::state() const {
    SyncState state;
    state.settings = topics_.differences();
    state.named_registry = source_.login().registry.url;
    state.source_acls = acls_;
    return state;
}

Task<Status> SourceCheck::run() {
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
    co_return co_await check_schemas();
}

/// The id alone does not tell, because many clusters have the one of a published example.
Status SourceCheck::check_other_cluster() const {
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
Task<Status> SourceCheck::check_fetches() {
    constexpr int16_t kLastWithNames = 12;
    std::map<BrokerId, std::vector<protocol::FetchRequest::FetchTopic>> topics;
    for (const auto& [name, topic] : cluster_.topics) {
        const Result<SourceLeader> leader = cluster_.leader_of({name, PartitionIndex{0}});
        if (leader &&
            is_selected(mirror_, destination_.services().metadata.settings(), name, topic))
            topics[leader->id].push_back(
                {name, {}, {{.fetch_offset = INT64_MAX / 2, .partition_max_bytes = 1}}});
    }
    std::set<std::string> forbidden;
    for (const auto& [id, endpoint] : cluster_.brokers) {
        protocol::FetchRequest request = client::fetch_request({});
        request.topics = std::move(topics[id]);
        const auto response = co_await source_.call(endpoint, std::move(request), kLastWithNames);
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

Task<Status> SourceCheck::check_topics() {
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

Task<Status> SourceCheck::check_groups() {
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

Task<Status> SourceCheck::check_acls() {
    if (mirror_.text("acls.enable") != "true") co_return Status();
    if (destination_.services().metadata.access().authorizer() == nullptr)
        co_return rejected("acls.enable: this cluster has no authorizer");
    auto acls = co_await source_.acls();
    if (!acls) co_return rejected("acls.enable: " + acls.error().detail);
    std::set<std::string> principals;
    for (const security::Acl& acl : *acls) principals.insert(acl.principal);
    principals.erase("User:*");
    std::ranges::sort(*acls);
    acls_ = std::make_shared<const std::vector<security::Acl>>(*std::move(acls));
    for (const auto& [user, credential] : destination_.image().scram_credentials)
        principals.erase("User:" + user.first);
    if (!principals.empty())
        report_.note("the source's ACLs name principals that have no SCRAM user here: " +
                     some_of(principals));
    co_return Status();
}

Task<Status> SourceCheck::check_schemas() {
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

}  // namespace ottla::mirroring
