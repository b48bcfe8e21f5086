// SPDX-License-Identifier: Apache-2.0
#include "controller/configs.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/resource_settings.h"
#include "base/setting_values.h"
#include "base/settings/balancer.h"
#include "controller/balancer/plan.h"
#include "controller/tiering_rules.h"
#include "controller/topic_names.h"
#include "metadata/effective_settings.h"
#include "metadata/extensions.h"
#include "metadata/features.h"
#include "metadata/mirrors.h"
#include "metadata/topic_guards.h"
#include "security/java_regex.h"

namespace ottla::controller {
namespace {

/// The regular expressions in the `match` of a client metrics subscription.
Status check_match_patterns(const metadata::ConfigValues& subscription) {
    const auto match = subscription.find("match");
    if (match == subscription.end()) return {};
    for (const std::string& pair : split_list(match->second)) {
        const auto regex = security::JavaRegex::compile(pair.substr(pair.find('=') + 1));
        if (regex) continue;
        return fail(ErrorCode::invalid_config, fmt::format("Illegal client matching pattern {}: {}",
                                                           pair, regex.error().detail));
    }
    return {};
}

using metadata::ConfigResource;
using metadata::ConfigValues;
using metadata::MetadataImage;
using MetadataRecords = std::vector<protocol::MetadataRecord>;

constexpr std::string_view kMinInSync{"min.insync.replicas"};
constexpr std::string_view kCordonedDirectories{"cordoned.log.dirs"};
constexpr size_t kLongestValue = std::numeric_limits<int16_t>::max();

/// Kafka's numbers of what is done to a setting.
enum class ConfigOperation : int8_t { set = 0, remove = 1, append = 2, subtract = 3 };

struct Change {
    std::string name;
    ConfigOperation operation = ConfigOperation::set;
    std::optional<std::string> value;
};

struct ResourceChange {
    ConfigResource resource;
    std::vector<Change> changes;
    /// Those of Kafka's settings that are not named are removed.
    bool replaces = false;
};

/// The new value of each setting that is written; nothing: it is removed.
using NewValues = std::vector<std::pair<std::string, std::optional<std::string>>>;

std::unexpected<Error> bad_request(std::string detail) {
    return fail(ErrorCode::invalid_request, std::move(detail));
}
std::unexpected<Error> bad_config(std::string detail) {
    return fail(ErrorCode::invalid_config, std::move(detail));
}

const Setting* row_of(metadata::ResourceType type, std::string_view name) {
    switch (type) {
        case metadata::ResourceType::topic: return find_topic_setting(name);
        case metadata::ResourceType::broker: return find_broker_setting(name);
        case metadata::ResourceType::group: {
            const GroupSetting* const found = find_group_setting(name);
            return found == nullptr ? nullptr : &found->row;
        }
        case metadata::ResourceType::client_metrics: {
            const auto rows = client_metrics_settings();
            const auto found = std::ranges::find(rows, name, &Setting::name);
            return found == rows.end() ? nullptr : &*found;
        }
    }
    return nullptr;
}

/// One resource and its values before and after.
class ResourceDecision {
public:
    ResourceDecision(const MetadataImage& image,
                     const Settings& settings,
                     const ResourceChange& wanted)
        : image_(image),
          settings_(settings),
          wanted_(wanted),
          resource_(wanted.resource),
          before_(image.config(resource_.type, resource_.name)),
          after_(before_) {}

    Result<MetadataRecords> decide_configs(metadata::RetentionGuard& guard, size_t max_records) {
        TRY_STATUS(check_form());
        for (const Change& change : wanted_.changes) TRY_STATUS(apply(change));
        if (wanted_.replaces) remove_others();
        TRY_STATUS(check_values());
        for (const auto& [name, value] : written_) {
            if (value && resource_.type != metadata::ResourceType::broker)
                TRY_STATUS(metadata::check_extension_setting(image_, name));
            if (resource_.type == metadata::ResourceType::topic && name == "cleanup.policy" &&
                value != "compact")
                TRY_STATUS(metadata::check_not_registry_topic(
                    image_, resource_.name, "given another cleanup.policy than compact"));
        }
        if (written_.size() > max_records) {
            return fail(ErrorCode::policy_violation,
                        fmt::format("Cannot alter more than {} configs in a single request.",
                                    kMaxRecordsPerRequest / 2));
        }
        TRY_STATUS(guard.accept(resource_, after_));
        MetadataRecords records;
        for (const auto& [name, value] : written_) {
            records.emplace_back(protocol::ConfigRecord{static_cast<int8_t>(resource_.type),
                                                        resource_.name, name, value});
        }
        return records;
    }

private:
    [[nodiscard]] Status check_form() const {
        std::set<std::string_view> names;
        std::vector<std::string_view> without_value;
        for (const Change& change : wanted_.changes) {
            if (!names.insert(change.name).second) {
                return bad_request("Error due to duplicate config keys");
            }
            const bool needs_value = change.operation != ConfigOperation::remove;
            if (needs_value && !change.value) without_value.push_back(change.name);
        }
        if (without_value.empty()) return {};
        return bad_request(
            fmt::format("Null value not supported for : {}", fmt::join(without_value, ", ")));
    }

    Status apply(const Change& change) {
        const auto old = before_.find(change.name);
        const bool had = old != before_.end();
        std::optional<std::string> value;
        switch (change.operation) {
            case ConfigOperation::set:
                value = stored_value(row_of(resource_.type, change.name), *change.value);
                break;
            case ConfigOperation::remove: break;
            case ConfigOperation::append:
            case ConfigOperation::subtract: {
                TRY(value, edited(change, had ? &old->second : nullptr));
                break;
            }
            default:
                return bad_request(
                    fmt::format("Unknown operations type {}", static_cast<int>(change.operation)));
        }
        const bool same = had ? value == old->second : !value.has_value();
        if (!same || resource_.type == metadata::ResourceType::broker)
            write(change.name, std::move(value));
        return {};
    }

    /// A list with items more or less; the first change of one begins with its default.
    [[nodiscard]] Result<std::string> edited(const Change& change, const std::string* old) const {
        const Setting* const row = row_of(resource_.type, change.name);
        const bool appends = change.operation == ConfigOperation::append;
        if (row == nullptr || row->type != SettingType::list) {
            return bad_config(fmt::format("Can't {} to key {} because its type is not LIST.",
                                          appends ? "APPEND" : "SUBTRACT", change.name));
        }
        std::vector<std::string> items =
            split_list(old != nullptr ? std::string_view(*old) : row->default_value.value_or(""));
        for (const std::string& item : split_list(*change.value)) {
            const auto at = std::ranges::find(items, item);
            if (appends && at == items.end()) items.push_back(item);
            if (!appends && at != items.end()) items.erase(at);
        }
        return fmt::format("{}", fmt::join(items, ","));
    }

    void remove_others() {
        for (const auto& [name, value] : before_) {
            // A tool that was written for Kafka omits them because it does not know them.
            if (name.starts_with("ottla.")) continue;
            if (std::ranges::find(wanted_.changes, name, &Change::name) == wanted_.changes.end()) {
                write(name, std::nullopt);
            }
        }
    }

    void write(const std::string& name, std::optional<std::string> value) {
        after_.erase(name);
        if (value) after_.emplace(name, *value);
        written_.emplace_back(name, std::move(value));
    }

    [[nodiscard]] Status check_values() const {
        for (const auto& [name, value] : written_) {
            if (!value || value->size() <= kLongestValue) continue;
            return bad_config(fmt::format("{0}: the value has {2} bytes, the maximum is {1}", name,
                                          kLongestValue, value->size()));
        }
        switch (resource_.type) {
            case metadata::ResourceType::topic: return check_topic();
            case metadata::ResourceType::broker: return check_broker();
            case metadata::ResourceType::client_metrics:
                if (resource_.name.empty()) return bad_request("Subscription name can't be empty");
                TRY_STATUS(check_client_metrics(after_));
                return check_match_patterns(after_);
            case metadata::ResourceType::group:
                if (resource_.name.empty()) {
                    return bad_request("Default group resources are not allowed.");
                }
                return check_group_settings(settings_, after_);
        }
        return bad_request(
            fmt::format("Unknown resource type {}", static_cast<int>(resource_.type)));
    }

    [[nodiscard]] Status check_topic() const {
        if (resource_.name.empty()) return bad_request("Default topic resources are not allowed.");
        TRY_STATUS(check_topic_characters(resource_.name));
        for (const auto& [name, value] : written_) {
            if (value) TRY_STATUS(check_topic_setting(name, *value));
            // Tools that write back all that they have read also send the empty defaults.
            const bool is_empty_default = name.starts_with(metadata::mirror_key::kPrefix) &&
                                          value.value_or("") == metadata::text_in(before_, name);
            // A deleted mirror leaves the source's topic id for a redrive, which the operator may give up.
            const bool is_left_over = !value && !before_.contains(metadata::mirror_key::kName);
            if (!is_empty_default && !is_left_over)
                TRY_STATUS(metadata::check_not_mirror_setting(image_, resource_.name, name));
        }
        TRY_STATUS(check_topic_overrides(settings_, after_));
        TRY_STATUS(check_tiering_settings(settings_, resource_.name, before_, after_));
        if (image_.topic(resource_.name) != nullptr) return {};
        return fail(ErrorCode::unknown_topic_or_partition,
                    fmt::format("The topic '{}' does not exist.", resource_.name));
    }

    [[nodiscard]] Status check_broker() const {
        const bool is_one = !resource_.name.empty();
        if (is_one) TRY_STATUS(check_broker_id());
        const auto scope = is_one ? metadata::Scope::this_broker : metadata::Scope::all_brokers;
        for (const auto& [name, value] : written_) {
            if (name == metadata::kBalancerMoves) return bad_request(name + " is read-only");
            TRY_STATUS(check_shared(name, value.has_value()));
            if (!value) continue;
            // Kafka's code for all of these, although the request is well formed (KAFKA-13609).
            const Status may = metadata::check_dynamic(scope, name, *value);
            if (!may) return bad_request(may.error().detail);
            if (name == setting::kOttlaBalancerDecommission.name)
                TRY_STATUS(balancer::check_decommission(image_, *value));
        }
        return {};
    }

    [[nodiscard]] Status check_broker_id() const {
        const std::string& name = resource_.name;
        int32_t id = 0;
        const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), id);
        if (error != std::errc{} || end != name.data() + name.size()) {
            return bad_request("Unable to parse broker name as a base 10 number.");
        }
        if (id < 0) return bad_request("Invalid negative broker ID.");
        if (image_.broker(BrokerId{id}) != nullptr || image_.controllers.contains(BrokerId{id})) {
            return {};
        }
        return fail(ErrorCode::broker_id_not_registered,
                    fmt::format("No node with id {} found.", id));
    }

    /// What the whole cluster has to agree on.
    [[nodiscard]] Status check_shared(std::string_view name, bool is_set) const {
        if (name == kCordonedDirectories &&
            image_.metadata_version() < metadata::kCordonedRecordsVersion) {
            return bad_config(
                fmt::format("{} requires metadata.version {}, but the cluster is at "
                            "{}",
                            name, metadata::kCordonedRecordsVersion, image_.metadata_version()));
        }
        if (name != kMinInSync || !image_.keeps_eligible_replicas()) return {};
        if (!resource_.name.empty()) {
            return bad_config(
                fmt::format("Broker-level {} cannot be altered while ELR is enabled.", name));
        }
        if (is_set) return {};
        return bad_config(
            fmt::format("Cluster-level {} cannot be removed while ELR is enabled.", name));
    }

    const MetadataImage& image_;
    const Settings& settings_;
    const ResourceChange& wanted_;
    const ConfigResource& resource_;
    const ConfigValues& before_;
    ConfigValues after_;
    NewValues written_;
};

/// Without a leader nothing is committed, so who was eligible still has everything. Forgotten, they would leave the
/// partition offline until an unclean election.
void restore_leaderless(const metadata::Topic& topic, MetadataRecords& records) {
    for (const auto& [index, partition] : topic.partitions) {
        if (partition->leader != kNoBroker) continue;
        protocol::PartitionChangeRecord change;
        change.topic_id = topic.id;
        change.partition_id = index.value();
        std::ranges::transform(partition->eligible,
                               std::back_inserter(change.eligible_leader_replicas.emplace()),
                               &BrokerId::value);
        std::ranges::transform(partition->last_known_eligible,
                               std::back_inserter(change.last_known_elr.emplace()),
                               &BrokerId::value);
        records.emplace_back(std::move(change));
    }
}

/// Who was eligible was judged by another number.
void forget_eligible(const MetadataImage& image, MetadataRecords& records) {
    if (!image.keeps_eligible_replicas()) return;
    MetadataRecords forgotten;
    for (const protocol::MetadataRecord& record : records) {
        const auto& config = std::get<protocol::ConfigRecord>(record);
        if (config.name != kMinInSync) continue;
        const bool of_topic =
            config.resource_type == static_cast<int8_t>(metadata::ResourceType::topic);
        forgotten.emplace_back(
            protocol::ClearElrRecord{of_topic ? config.resource_name : std::string()});
        if (of_topic) {
            restore_leaderless(*image.topic(config.resource_name), forgotten);
            continue;
        }
        for (const auto& [name, topic] : image.topics) restore_leaderless(*topic, forgotten);
    }
    std::ranges::move(forgotten, std::back_inserter(records));
}

ResourceChange change_of(
    const protocol::IncrementalAlterConfigsRequest::AlterConfigsResource& resource) {
    ResourceChange wanted{
        {static_cast<metadata::ResourceType>(resource.resource_type), resource.resource_name}, {}};
    for (const auto& config : resource.configs) {
        wanted.changes.push_back(
            {config.name, static_cast<ConfigOperation>(config.config_operation), config.value});
    }
    return wanted;
}

ResourceChange change_of(const protocol::AlterConfigsRequest::AlterConfigsResource& resource) {
    ResourceChange wanted{
        {static_cast<metadata::ResourceType>(resource.resource_type), resource.resource_name}, {}};
    for (const auto& config : resource.configs) {
        wanted.changes.push_back({config.name, ConfigOperation::set, config.value});
    }
    wanted.replaces = true;
    return wanted;
}

template <class Request>
Decision<typename Request::Response> decide_configs(const MetadataImage& image,
                                                    const Settings& settings,
                                                    const Request& request,
                                                    const Settings& file) {
    metadata::RetentionGuard guard(image, file);
    std::map<std::pair<int8_t, std::string>, size_t> times;
    for (const auto& resource : request.resources) {
        ++times[{resource.resource_type, resource.resource_name}];
    }
    Decision<typename Request::Response> decision;
    for (const auto& resource : request.resources) {
        const ResourceChange wanted = change_of(resource);
        Result<MetadataRecords> made = bad_request("Each resource must appear at most once.");
        if (times[{resource.resource_type, resource.resource_name}] == 1) {
            made = ResourceDecision(image, settings, wanted)
                       .decide_configs(guard, kMaxRecordsPerRequest / 2 - decision.records.size());
        }
        auto& told = decision.response.responses.emplace_back();
        told.resource_type = resource.resource_type;
        told.resource_name = resource.resource_name;
        if (made) {
            std::ranges::move(*made, std::back_inserter(decision.records));
        } else {
            told.error_code = wire_code(made.error().code);
            told.error_message = made.error().detail;
        }
    }
    forget_eligible(image, decision.records);
    if (request.validate_only) decision.records.clear();
    return decision;
}

}  // namespace

Decision<protocol::IncrementalAlterConfigsResponse> incremental_alter_configs(
    const MetadataImage& image,
    const Settings& settings,
    const protocol::IncrementalAlterConfigsRequest& request,
    const Settings& file) {
    return decide_configs(image, settings, request, file);
}

Decision<protocol::AlterConfigsResponse> alter_configs(const MetadataImage& image,
                                                       const Settings& settings,
                                                       const protocol::AlterConfigsRequest& request,
                                                       const Settings& file) {
    return decide_configs(image, settings, request, file);
}

}  // namespace ottla::controller
