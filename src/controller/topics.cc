// SPDX-License-Identifier: Apache-2.0
// Controller: topics come and go.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/coordinator_topics.h"
#include "base/java_text.h"
#include "base/printable.h"
#include "base/setting_values.h"
#include "base/settings/requests.h"
#include "base/uuid.h"
#include "controller/controller.h"
#include "controller/placement.h"
#include "controller/tiering_rules.h"
#include "controller/topic_names.h"
#include "metadata/extensions.h"
#include "metadata/mirrors.h"
#include "metadata/name_case.h"
#include "metadata/topic_guards.h"
#include "ottla/check.h"

namespace ottla::controller {
namespace {

using protocol::CreateTopicsRequest;
using protocol::CreateTopicsResponse;
using protocol::DeleteTopicsRequest;
using protocol::DeleteTopicsResponse;

constexpr std::string_view kMetadataTopic = "__cluster_metadata";
constexpr int32_t kUseDefault = -1;

/// DescribeConfigs' numbers of where a value comes from.
constexpr int8_t kFromTopic = 1;

std::string metric_name(std::string name) {
    std::ranges::replace(name, '.', '_');
    return name;
}

/// No metric name has a slash, so both kinds of keys fit into one table.
std::string caseless_name(const std::string& name) { return "/" + ascii_lower(name); }

/// Refuses a case variant of another topic if a broker that ignores case could get a replica of it.
Status check_case(const metadata::MetadataImage& image,
                  const CreateTopicsRequest::CreatableTopic& topic,
                  const std::map<std::string, std::set<std::string>>& in_request) {
    BrokerId broker = topic.assignments.empty() ? metadata::first_ignoring_case(image) : kNoBroker;
    for (const auto& assignment : topic.assignments) {
        for (const int32_t id : assignment.broker_ids) {
            if (metadata::ignores_case(image, BrokerId{id})) broker = BrokerId{id};
        }
    }
    if (broker == kNoBroker) return {};
    if (const auto found = in_request.find(caseless_name(topic.name)); found != in_request.end())
        return std::unexpected(metadata::case_collision(topic.name, *found->second.begin(), broker));
    const std::vector<metadata::TopicPtr> variants = metadata::case_variants(image, topic.name);
    if (variants.empty()) return {};
    return std::unexpected(metadata::case_collision(topic.name, variants.front()->name, broker));
}

/// An internal topic that is created by hand must not inherit the brokers' retention.
CreateTopicsRequest::CreatableTopic with_internal_defaults(
    CreateTopicsRequest::CreatableTopic topic) {
    const CoordinatorTopic* const internal = find_system_topic(topic.name);
    if (internal == nullptr) return topic;
    const auto add = [&topic](const char* name, const char* value) {
        const auto is_same = [name](const auto& one) { return one.name == name; };
        if (std::ranges::none_of(topic.configs, is_same)) topic.configs.push_back({name, value});
    };
    add("cleanup.policy", internal->is_compacted ? "compact" : "delete");
    if (internal->is_compacted) return topic;
    add("retention.ms", "-1");
    add("retention.bytes", "-1");
    return topic;
}

template <class Result>
void set_error(Result& result, const Error& error) {
    result.error_code = wire_code(error.code);
    result.error_message = error.detail;
}

}  // namespace

Status Controller::check_topic_name(const std::string& name, const Collisions& in_request) const {
    if (name == kMetadataTopic) {
        return fail(ErrorCode::invalid_request,
                    "The topic name __cluster_metadata is reserved for the metadata log.");
    }
    if (image_.topics.contains(name)) {
        return fail(ErrorCode::topic_already_exists,
                    fmt::format("Topic '{}' already exists.", name));
    }
    TRY_STATUS(check_topic_characters(name));
    const std::string metric = metric_name(name);
    for (const Collisions* known : {&collisions_, &in_request}) {
        const auto found = known->find(metric);
        if (found != known->end()) {
            return fail(ErrorCode::invalid_topic_exception,
                        fmt::format("Topic '{}' collides with existing topic '{}': names that "
                                    "differ only in '.' and '_' are not distinct",
                                    name, *found->second.begin()));
        }
    }
    return {};
}

Decision<CreateTopicsResponse> Controller::create_topics(const CreateTopicsRequest& request,
                                                         std::span<const Uuid> fresh_ids) const {
    CHECK(fresh_ids.size() >= request.topics.size(), "an id for every topic");
    Decision<CreateTopicsResponse> decision;
    std::map<std::string, size_t> times;
    for (const NewTopic& topic : request.topics) ++times[topic.name];
    Collisions in_request;
    size_t next_id = 0;
    for (const NewTopic& topic : request.topics) {
        const Uuid& id = fresh_ids[next_id++];
        size_t& count = times[topic.name];
        if (count == 1) {
            decision.response.topics.push_back(
                create_topic(with_internal_defaults(topic), id, in_request, decision.records));
        } else if (count > 1) {
            TopicResult result;
            result.name = topic.name;
            set_error(result, {ErrorCode::invalid_request, "Duplicate topic name."});
            decision.response.topics.push_back(std::move(result));
        }
        if (count > 1) count = 0;  // Answered once.
    }
    if (request.validate_only) decision.records.clear();
    return decision;
}

Controller::TopicResult Controller::create_topic(const NewTopic& topic,
                                                 const Uuid& id,
                                                 Collisions& in_request,
                                                 Records& records) const {
    TopicResult failure;
    failure.name = topic.name;
    Status named = check_topic_name(topic.name, in_request);
    if (named) named = check_case(image_, topic, in_request);
    if (!named) {
        set_error(failure, named.error());
        return failure;
    }
    // Placing partitions only to refuse them would let a small request take minutes.
    const int64_t partitions = topic.num_partitions == kUseDefault && topic.assignments.empty()
                                   ? settings().number(setting::kNumPartitions)
                                   : topic.num_partitions;
    const bool cannot_fit =
        std::cmp_less_equal(partitions, kMaxRecordsPerRequest) &&
        std::cmp_greater_equal(std::ssize(records) + std::ssize(topic.configs) + partitions,
                               kMaxRecordsPerRequest);
    Result<Records> made = cannot_fit ? Records() : new_topic_records(topic, id);
    if (cannot_fit || (made && records.size() + made->size() > kMaxRecordsPerRequest)) {
        made = fail(ErrorCode::policy_violation,
                    fmt::format("Cannot create more than {} partitions and configs in a single "
                                "request.",
                                kMaxRecordsPerRequest));
    }
    if (!made) {
        set_error(failure, made.error());
        return failure;
    }
    in_request[metric_name(topic.name)].insert(topic.name);
    in_request[caseless_name(topic.name)].insert(topic.name);
    TopicResult result = describe_new_topic(topic, id, *made);
    std::ranges::move(*made, std::back_inserter(records));
    return result;
}

Result<Controller::Records> Controller::new_topic_records(const NewTopic& topic,
                                                          const Uuid& id) const {
    Records records;
    records.emplace_back(protocol::TopicRecord{topic.name, id});
    TopicOverrides overrides;
    for (const auto& config : topic.configs) {
        if (!config.value) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("Null value not supported for topic configs: {}", config.name));
        }
        if (!overrides.emplace(config.name, *config.value).second) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("Topic config '{}' is specified more than once", config.name));
        }
        TRY_STATUS(check_topic_setting(config.name, *config.value));
        // A tool that creates a topic again sends all that DescribeConfigs has shown, also this state.
        if (config.name.starts_with(metadata::mirror_key::kPrefix)) continue;
        TRY_STATUS(metadata::check_extension_setting(image_, config.name));
        records.emplace_back(protocol::ConfigRecord{
            static_cast<int8_t>(metadata::ResourceType::topic), topic.name, config.name,
            stored_value(find_topic_setting(config.name), *config.value)});
    }
    TRY_STATUS(check_topic_overrides(settings(), overrides));
    TRY_STATUS(check_tiering_settings(settings(), topic.name, {}, overrides));
    TRY_STATUS(metadata::check_topic_creation(settings(), topic.name, overrides));
    if (topic.assignments.empty()) {
        TRY_STATUS(add_placed(topic, id, records));
    } else {
        TRY_STATUS(add_assigned(topic, id, records));
    }
    return records;
}

Status Controller::add_placed(const NewTopic& topic, const Uuid& id, Records& records) const {
    if (topic.replication_factor < kUseDefault || topic.replication_factor == 0) {
        return fail(ErrorCode::invalid_replication_factor,
                    "Replication factor must be larger than 0, or -1 for the default");
    }
    if (topic.num_partitions < kUseDefault || topic.num_partitions == 0) {
        return fail(ErrorCode::invalid_partitions,
                    "Number of partitions must be larger than 0, or -1 for the default");
    }
    const int64_t partitions = topic.num_partitions == kUseDefault
                                   ? settings().number(setting::kNumPartitions)
                                   : topic.num_partitions;
    const int64_t replicas = topic.replication_factor == kUseDefault
                                 ? settings().number(setting::kDefaultReplicationFactor)
                                 : topic.replication_factor;
    if (partitions > static_cast<int64_t>(kMaxRecordsPerRequest)) {
        return fail(ErrorCode::policy_violation,
                    fmt::format("Cannot create more than {} partitions in a single request.",
                                kMaxRecordsPerRequest));
    }
    TRY(const auto placed, place_replicas(image_, static_cast<int32_t>(partitions),
                                          static_cast<int16_t>(replicas), spread_of(id)));
    int32_t index = 0;
    for (const NewPartition& partition : placed) {
        records.emplace_back(new_partition(image_, id, index++, partition));
    }
    return {};
}

Status Controller::add_assigned(const NewTopic& topic, const Uuid& id, Records& records) const {
    if (topic.replication_factor != kUseDefault) {
        return fail(ErrorCode::invalid_request,
                    "The replication factor must be -1 when a manual partition assignment is "
                    "specified");
    }
    if (topic.num_partitions != kUseDefault) {
        return fail(ErrorCode::invalid_request,
                    "The number of partitions must be -1 when a manual partition assignment is "
                    "specified");
    }
    std::map<int32_t, NewPartition> partitions;
    for (const auto& assignment : topic.assignments) {
        TRY(NewPartition partition,
            assigned_partition(image_, assignment.partition_index, assignment.broker_ids,
                               topic.assignments.front().broker_ids.size()));
        const bool fresh = partitions.emplace(assignment.partition_index, partition).second;
        if (!fresh) {
            return fail(ErrorCode::invalid_replica_assignment,
                        fmt::format("Partition {} is assigned twice", assignment.partition_index));
        }
    }
    int32_t expected = 0;
    for (const auto& [index, partition] : partitions) {
        if (index != expected++) {
            return fail(ErrorCode::invalid_replica_assignment,
                        "Assigned partitions must be numbered from 0 without a gap");
        }
        records.emplace_back(new_partition(image_, id, index, partition));
    }
    return {};
}

Controller::TopicResult Controller::describe_new_topic(const NewTopic& topic,
                                                       const Uuid& id,
                                                       const Records& records) const {
    TopicResult result;
    result.name = topic.name;
    result.topic_id = id;
    result.num_partitions = 0;
    for (const protocol::MetadataRecord& record : records) {
        if (const auto* partition = std::get_if<protocol::PartitionRecord>(&record)) {
            ++result.num_partitions;
            result.replication_factor = static_cast<int16_t>(partition->replicas.size());
        }
    }
    result.configs.emplace();
    for (const Setting& setting : topic_settings()) {
        CreateTopicsResponse::CreatableTopicConfigs config;
        config.name = setting.name;
        config.value = settings().topic_default(setting.name);
        const auto from = settings().topic_default_source(setting.name);
        config.config_source = metadata::wire_source(from ? settings().source(*from)
                                                          : Settings::Source::default_value);
        for (const auto& given : topic.configs) {
            if (given.name != setting.name) continue;
            config.value = plain_value(setting, given.value.value_or(""));
            config.config_source = kFromTopic;
        }
        result.configs->push_back(std::move(config));
    }
    return result;
}

Decision<DeleteTopicsResponse> Controller::delete_topics(const DeleteTopicsRequest& request) const {
    std::vector<DeleteTopicsRequest::DeleteTopicState> wanted = request.topics;
    for (const std::string& name : request.topic_names) wanted.push_back({name, {}});
    const bool enabled = settings().flag(setting::kDeleteTopicEnable);

    Decision<DeleteTopicsResponse> decision;
    decision.atomic = false;
    // A topic that is named more than once, in whichever way, is not deleted and has one answer.
    const auto key_of = [this](const DeleteTopicsRequest::DeleteTopicState& one) {
        const metadata::TopicPtr named =
            one.name && one.topic_id.is_zero() ? image_.topic(*one.name) : nullptr;
        return named ? std::pair(std::optional<std::string>(), named->id)
                     : std::pair(one.name, one.topic_id);
    };
    std::map<std::pair<std::optional<std::string>, Uuid>, size_t> times;
    for (const auto& one : wanted) ++times[key_of(one)];
    for (const auto& one : wanted) {
        const size_t count = std::exchange(times[key_of(one)], 0);
        if (count == 0) continue;
        const metadata::TopicPtr topic =
            one.name ? image_.topic(*one.name) : image_.topic(one.topic_id);
        DeleteTopicsResponse::DeletableTopicResult result;
        result.name = one.name;
        result.topic_id = one.topic_id;
        if (one.name && !one.topic_id.is_zero()) {
            set_error(result, {ErrorCode::invalid_request,
                               "Specify either the topic name or the topic id, not both."});
        } else if (!one.name && one.topic_id.is_zero()) {
            set_error(result,
                      {ErrorCode::invalid_request, "Specify the topic name or the topic id."});
        } else if (!enabled) {
            set_error(result, {ErrorCode::topic_deletion_disabled,
                               "Topic deletion is disabled (delete.topic.enable=false)."});
        } else if (topic == nullptr) {
            set_error(result, {one.name ? ErrorCode::unknown_topic_or_partition
                                        : ErrorCode::unknown_topic_id,
                               fmt::format("Topic {} does not exist.",
                                           in_quotes(one.name.value_or(to_string(one.topic_id))))});
        } else if (const Status allowed =
                       metadata::check_topic_deletion(image_, settings(), topic->name);
                   !allowed) {
            set_error(result, allowed.error());
        } else if (count > 1) {
            set_error(result, {ErrorCode::invalid_request,
                               fmt::format("Topic {} appears more than once in the request.",
                                           in_quotes(topic->name))});
        } else {
            result.name = topic->name;
            result.topic_id = topic->id;
            decision.records.emplace_back(protocol::RemoveTopicRecord{topic->id});
        }
        decision.response.responses.push_back(std::move(result));
    }
    return decision;
}

void Controller::load(const metadata::MetadataImage& committed) {
    load_image(committed);
    index_topic_names();
}

void Controller::load_image(const metadata::MetadataImage& committed) {
    image_ = committed;
    slow_disks_ = metadata::SlowDisks(image_);
    replaced_incarnations_.clear();
    effective_ = effective_.at(image_);
}

void Controller::index_topic_names() {
    collisions_.clear();
    for (const auto& [name, topic] : image_.topics) collisions_[metric_name(name)].insert(name);
}

Status Controller::replay(std::span<const protocol::MetadataRecord> records,
                          Offset end,
                          LeaderEpoch epoch,
                          WallTime timestamp) {
    TRY(const Transition transition, prepare(records, end, epoch, timestamp));
    index_topic_names(transition.changes);
    adopt(transition);
    return {};
}

Result<Controller::Transition> Controller::prepare(
    std::span<const protocol::MetadataRecord> records,
    Offset end,
    LeaderEpoch epoch,
    WallTime timestamp) const {
    metadata::MetadataDelta delta(image_);
    for (const protocol::MetadataRecord& record : records) TRY_STATUS(delta.replay(record));
    return Transition{delta.finish(end, epoch, timestamp), delta.changes()};
}

void Controller::index_topic_names(const metadata::MetadataChanges& changes) {
    for (const metadata::TopicChange& change : changes.topics) {
        if (change.before && change.after) continue;
        const std::string metric = metric_name((change.after ? change.after : change.before)->name);
        std::set<std::string>& names = collisions_[metric];
        if (change.before != nullptr) names.erase(change.before->name);
        if (change.after != nullptr) names.insert(change.after->name);
        if (names.empty()) collisions_.erase(metric);
    }
}

void Controller::adopt(const Transition& transition) {
    for (const BrokerId id : transition.changes.brokers) {
        const metadata::Broker* const known = image_.broker(id);
        const metadata::Broker* const fresh = transition.image->broker(id);
        if (known == nullptr || fresh == nullptr || known->incarnation == fresh->incarnation)
            continue;
        replaced_incarnations_[id] = known->incarnation;
    }
    image_ = *transition.image;
    slow_disks_ = metadata::SlowDisks(image_);
    if (effective_.are_touched_by(transition.changes.configs)) effective_ = effective_.at(image_);
}

}  // namespace ottla::controller
