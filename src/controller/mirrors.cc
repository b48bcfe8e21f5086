// SPDX-License-Identifier: Apache-2.0
#include "controller/mirrors.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/coordinator_topics.h"
#include "base/numbers.h"
#include "base/settings/requests.h"
#include "base/uuid.h"
#include "controller/acls.h"
#include "controller/configs.h"
#include "controller/partitions.h"
#include "controller/topic_names.h"
#include "controller/trash.h"
#include "metadata/extensions.h"
#include "metadata/mirrors.h"
#include "metadata/promoted_names.h"
#include "metadata/topic_guards.h"

namespace ottla::controller {
namespace {

namespace key = metadata::mirror_key;
using metadata::ConfigValues;
using metadata::MetadataImage;
using metadata::MirroredTopic;
using metadata::MirrorState;
using metadata::number_in;
using metadata::text_in;
using metadata::TopicPtr;
using Item = MirrorChange::Item;
using Operation = MirrorChange::Operation;
using Request = protocol::IncrementalAlterConfigsRequest;

constexpr auto kTopicType = metadata::ResourceType::topic;
/// In a topic's entry.
constexpr const char* kPlaceholderKey = "placeholder";

Request::AlterConfigsResource to_resource(int8_t type, const Item& item) {
    Request::AlterConfigsResource resource{type, item.name, {}};
    for (const auto& [name, value] : item.values) resource.configs.push_back({name, 0, value});
    for (const std::string& name : item.removed)
        resource.configs.push_back({name, 1, std::nullopt});
    return resource;
}

Item to_item(const Request::AlterConfigsResource& resource) {
    Item item{resource.resource_name};
    for (const auto& config : resource.configs) {
        if (config.value) item.values[config.name] = *config.value;
        if (!config.value) item.removed.push_back(config.name);
    }
    return item;
}

template <class Outcome>
Status status_of(const Outcome& outcome) {
    if (outcome.error_code == 0) return {};
    return fail(static_cast<ErrorCode>(outcome.error_code), outcome.error_message.value_or(""));
}

/// Without the parameters of the operation, and without the mirror's own keys.
Item settings_of(Item item) {
    std::erase_if(item.values, [](const auto& one) {
        return one.first.starts_with('#') || one.first.starts_with(key::kPrefix);
    });
    return item;
}

int32_t partitions_of(const Item& item) {
    return whole_number<int32_t>(text_in(item.values, MirrorChange::kPartitions)).value_or(0);
}

class MirrorDecision {
public:
    MirrorDecision(const Controller& controller,
                   const MirrorChange& change,
                   IdSource& ids,
                   WallTime now)
        : controller_(controller),
          image_(controller.image()),
          change_(change),
          entry_(image_, change.mirror),
          ids_(ids),
          now_(now) {}

    Status decide() {
        TRY_STATUS(check_topic_characters(change_.mirror));
        if (change_.operation == Operation::create) return create();
        if (change_.operation == Operation::remove && entry_.definition().empty()) return {};
        if (entry_.definition().empty() || text_in(entry_.definition(), key::kId) != change_.id)
            return fail(ErrorCode::resource_not_found,
                        fmt::format("mirror {} does not exist", change_.mirror));
        switch (change_.operation) {
            case Operation::alter: return alter();
            case Operation::remove: return remove();
            case Operation::add_topics: return add_topics();
            case Operation::adopt_topics: return each(&MirrorDecision::adopt_topic);
            case Operation::update_topics: return each(&MirrorDecision::update_topic);
            case Operation::note: return note();
            case Operation::pause: return change_state(MirrorState::paused);
            case Operation::resume: return change_state(MirrorState::mirroring);
            case Operation::promote:
            case Operation::fail_over: return change_state(MirrorState::promoted);
            case Operation::add_acls: return add_acls();
            case Operation::remove_acls: return each(&MirrorDecision::remove_acl);
            case Operation::adopt_acls: return each(&MirrorDecision::adopt_acl);
            case Operation::update_groups: return each(&MirrorDecision::update_group);
            default: return fail(ErrorCode::unsupported_version, "unknown mirror operation");
        }
    }

    std::vector<protocol::MetadataRecord> records;
    std::map<std::string, Status> results;

private:
    struct Target {
        TopicPtr topic;
        std::optional<PartitionIndex> index;
    };

    Status each(Status (MirrorDecision::*decide_item)(const Item&)) {
        for (const Item& item : change_.items) results[item.name] = (this->*decide_item)(item);
        return {};
    }
    [[nodiscard]] const Item* find(std::string_view name) const {
        const auto found = std::ranges::find(change_.items, name, &Item::name);
        return found == change_.items.end() ? nullptr : &*found;
    }
    void append(const std::vector<protocol::MetadataRecord>& more) {
        records.insert(records.end(), more.begin(), more.end());
    }
    void put(const std::string& resource,
             const std::string& name,
             std::optional<std::string> value) {
        records.emplace_back(protocol::ConfigRecord{static_cast<int8_t>(kTopicType), resource, name,
                                                    std::move(value)});
    }
    void apply(const std::string& resource, const Item& item) {
        for (const std::string& name : item.removed) {
            if (image_.config(kTopicType, resource).contains(name)) put(resource, name, {});
        }
        for (const auto& [name, value] : settings_of(item).values) put(resource, name, value);
    }
    void clear(const std::string& resource) {
        for (const auto& [name, value] : image_.config(kTopicType, resource))
            put(resource, name, {});
    }
    /// A partition without a leader gets a new epoch with its next one.
    void raise_epoch(const metadata::Topic& topic, PartitionIndex index) {
        protocol::PartitionChangeRecord record;
        record.topic_id = topic.id;
        record.partition_id = index.value();
        record.leader = topic.partition(index)->leader.value();
        if (record.leader != kNoBroker.value()) records.emplace_back(std::move(record));
    }

    Status create() {
        if (!entry_.definition().empty()) {
            if (text_in(entry_.definition(), key::kId) == change_.id) return {};
            return fail(ErrorCode::duplicate_resource,
                        fmt::format("mirror {} already exists", change_.mirror));
        }
        const BrokerId old = metadata::first_node_below(image_, metadata::kMirrorLevel);
        if (old != kNoBroker)
            return fail(
                ErrorCode::policy_violation,
                fmt::format(
                    "node {} runs Kafka or an Ottla without mirrors: upgrade or unregister it",
                    old.value()));
        put(entry_.resource(), key::kId, change_.id);
        return alter();
    }

    Status alter() {
        const Item* const login = find(MirrorChange::kLogin);
        if (const Item* const definition = find(MirrorChange::kDefinition)) {
            for (const char* const address : {key::kSource, key::kRegistryUrl}) {
                const std::string_view given = text_in(definition->values, address);
                if (login == nullptr && !given.empty() &&
                    given != text_in(entry_.definition(), address))
                    return fail(ErrorCode::policy_violation, "a new address needs the login again");
            }
            apply(entry_.resource(), *definition);
            if (std::ranges::count(definition->removed, key::kFinished) > 0)
                clear_deleted_topics(false);
        }
        if (login == nullptr) return {};
        clear(entry_.login_resource());
        apply(entry_.login_resource(), *login);
        return {};
    }

    Status remove() {
        const std::vector<TopicPtr> topics = entry_.topics();
        // A dead letter names its record by the topic id at the source, which a redrive has to know.
        const bool has_dead_letters = std::ranges::any_of(topics, [this](const TopicPtr& topic) {
            return text_in(image_.config(kTopicType, topic->name),
                           "errors.deadletterqueue.group.enable") == "true";
        });
        for (const TopicPtr& topic : topics) {
            if (MirroredTopic(image_, topic->name).is_read_only())
                return fail(ErrorCode::policy_violation,
                            fmt::format("topic {} of mirror {} is not promoted: run `ottla mirror "
                                        "promote` or `ottla mirror failover` first",
                                        topic->name, change_.mirror));
            for (const char* const name : {key::kName, key::kState}) put(topic->name, name, {});
            if (!has_dead_letters) put(topic->name, key::kSourceTopicId, {});
        }
        if (entry_.definition().contains(key::kSkipsSchemaIds))
            return fail(ErrorCode::policy_violation,
                        "the schema registry has not finished the failover yet: try again");
        for (const auto& [resource, topic] : entry_.topic_resources()) clear(resource);
        clear(entry_.login_resource());
        clear(entry_.resource());
        return {};
    }

    void attach(const Item& item, const Uuid& id) {
        put(item.name, key::kName, change_.mirror);
        put(item.name, key::kState, std::string(mirror_state_name(MirrorState::mirroring)));
        put(item.name, key::kSourceTopicId, std::string(text_in(item.values, key::kSourceTopicId)));
        put(entry_.resource(id), key::kCompleteAt, std::to_string(now_.value()));
    }

    Status add_topics() {
        if (entry_.definition().contains(key::kFinished))
            return fail(ErrorCode::policy_violation, "all topics of the mirror were promoted");
        if (change_.items.size() == 1) {
            const Item& item = change_.items.front();
            if (item.values.contains(MirrorChange::kTopicId) &&
                (item.name == metadata::kSchemasTopic ||
                 is_placeholder(image_, change_.mirror, item.name)))
                return replace_topic(item);
        }
        create_topics(controller_);
        return {};
    }

    /// -1 for the default.
    [[nodiscard]] int16_t replicas_of(const Item& item) const {
        if (item.name == metadata::kSchemasTopic)
            return static_cast<int16_t>(
                std::min(metadata::kSchemasReplicas, image_.live_brokers().size()));
        if (controller_.settings().is_set(setting::kDefaultReplicationFactor.name)) return -1;
        return whole_number<int16_t>(text_in(item.values, MirrorChange::kReplicas)).value_or(-1);
    }

    void create_topics(const Controller& controller) {
        protocol::CreateTopicsRequest request;
        std::vector<Uuid> fresh;
        for (const Item& item : change_.items) {
            if (find_system_topic(item.name) != nullptr) continue;
            request.topics.push_back({item.name, partitions_of(item), replicas_of(item)});
            for (const auto& [name, value] : settings_of(item).values)
                request.topics.back().configs.push_back({name, value});
            fresh.push_back(ids_.next_id());
        }
        const auto created = controller.create_topics(request, fresh);
        append(created.records);
        for (const auto& topic : created.response.topics) {
            results[topic.name] = status_of(topic);
            if (topic.error_code == 0) attach(*find(topic.name), topic.topic_id);
        }
    }

    /// In one transition, because the registry or a client would create it again at once.
    Status replace_topic(const Item& item) {
        TRY(const TopicPtr old, topic_of(item));
        TRY_STATUS(metadata::check_unprotected(image_, old->name, "be replaced"));
        Decision<protocol::DeleteTopicsResponse> deletion;
        deletion.records.emplace_back(protocol::RemoveTopicRecord{old->id});
        record_deletions(controller_, {}, now_, deletion);
        append(deletion.records);
        TRY(const auto deleted, controller_.prepare(records, image_.end, image_.epoch, now_));
        Controller afterwards(controller_.cluster_id(), controller_.configured());
        afterwards.load_image(*deleted.image);
        create_topics(afterwards);
        return results[item.name];
    }

    [[nodiscard]] Result<TopicPtr> topic_of(const Item& item) const {
        TopicPtr topic = image_.topic(item.name);
        if (topic && to_string(topic->id) == text_in(item.values, MirrorChange::kTopicId) &&
            find_system_topic(item.name) == nullptr)
            return topic;
        return fail(ErrorCode::unknown_topic_id, "the local topic was deleted");
    }

    Status adopt_topic(const Item& item) {
        TRY(const TopicPtr topic, topic_of(item));
        const MirroredTopic before(image_, item.name);
        if (before.is_read_only() && before.mirror == change_.mirror) return {};
        TRY_STATUS(metadata::check_not_mirrored(image_, item.name, "be adopted"));
        attach(item, topic->id);
        apply(item.name, item);
        // Nothing says since when the topic lacks the source's tombstones.
        clear(entry_.resource(topic->id));
        put(entry_.resource(topic->id), key::kCompleteAt, {});
        put(entry_.resource(topic->id), key::kAdoptedAt, std::to_string(now_.value()));
        if (item.values.contains(MirrorChange::kAsPlaceholder)) {
            put(item.name, key::kState, std::string(mirror_state_name(MirrorState::paused)));
            put(entry_.resource(topic->id), kPlaceholderKey, "true");
        }
        for (const auto& [index, partition] : topic->partitions) {
            clear(entry_.resource(topic->id, index));
            put(entry_.resource(topic->id, index), key::kUnconfirmed, "");
            raise_epoch(*topic, index);
        }
        return {};
    }

    Status update_topic(const Item& item) {
        TRY(const TopicPtr topic, topic_of(item));
        const MirroredTopic mirrored(image_, item.name);
        if (mirrored.mirror != change_.mirror || mirrored.state != MirrorState::mirroring)
            return {};
        ConfigValues config = image_.config(kTopicType, item.name);
        config.erase(key::kName);
        if (!item.values.contains(MirrorChange::kPartitions))
            return update_settings(settings_of(item), config);
        if (std::cmp_less_equal(partitions_of(item), topic->partitions.size())) return {};
        protocol::CreatePartitionsRequest request;
        request.topics.push_back({item.name, partitions_of(item), std::nullopt});
        const auto grown = create_partitions(with_config(item.name, config), request);
        append(grown.records);
        return status_of(grown.response.results.front());
    }

    [[nodiscard]] MetadataImage with_config(const std::string& topic,
                                            const ConfigValues& config) const {
        MetadataImage image = image_;
        image.configs =
            image.configs.with({kTopicType, topic}, std::make_shared<const ConfigValues>(config));
        return image;
    }

    /// If the changes are refused together, those that are allowed are made one by one.
    Status update_settings(const Item& item, ConfigValues& config) {
        Status all = try_settings(item, config);
        if (all) return all;
        for (const auto& one : item.values) (void)try_settings({item.name, {one}}, config);
        for (const std::string& name : item.removed)
            (void)try_settings({item.name, {}, {name}}, config);
        return all;
    }

    Status try_settings(const Item& item, ConfigValues& config) {
        Request request;
        request.resources.push_back(to_resource(static_cast<int8_t>(kTopicType), item));
        // The operator may have excluded one since the broker read the definition.
        for (const auto& one : request.resources.front().configs) {
            if (!metadata::is_copied_setting(entry_.definition(), one.name))
                return fail(ErrorCode::policy_violation, one.name + " stays local");
        }
        const auto altered =
            incremental_alter_configs(with_config(item.name, config), controller_.settings(),
                                      request, controller_.configured());
        TRY_STATUS(status_of(altered.response.responses.front()));
        append(altered.records);
        for (const auto& [name, value] : item.values) config[name] = value;
        for (const std::string& name : item.removed) config.erase(name);
        return {};
    }

    [[nodiscard]] Result<Target> target_of(const Item& item) const {
        const size_t slash = item.name.find('/');
        Target target{image_.topic(parse_uuid(item.name.substr(0, slash)).value_or(Uuid())), {}};
        if (!target.topic || MirroredTopic(image_, target.topic->name).mirror != change_.mirror)
            return fail(ErrorCode::unknown_topic_id, "a topic was deleted meanwhile");
        if (slash == std::string::npos) return target;
        target.index =
            PartitionIndex{whole_number<int32_t>(item.name.substr(slash + 1)).value_or(-1)};
        const metadata::Partition* const partition = target.topic->partition(*target.index);
        const auto epoch = number_in(item.values, MirrorChange::kLeaderEpoch);
        if (partition == nullptr || (epoch && *epoch != partition->leader_epoch.value()))
            return fail(ErrorCode::fenced_leader_epoch, "the leader of a partition has changed");
        return target;
    }

    void clear_deleted_topics(bool keeps_promoted) {
        for (const auto& [resource, topic] : entry_.topic_resources()) {
            if (image_.topic(topic) ||
                (keeps_promoted &&
                 image_.config(kTopicType, resource).contains(metadata::kPromotedName)))
                continue;
            clear(resource);
        }
    }

    Status note() {
        clear_deleted_topics(true);
        return each(&MirrorDecision::write_entry);
    }

    Status write_entry(const Item& item) {
        TRY(const Target target, target_of(item));
        const Uuid& id = target.topic->id;
        apply(target.index ? entry_.resource(id, *target.index) : entry_.resource(id), item);
        return {};
    }

    Status change_state(MirrorState state) {
        std::set<std::string, std::less<>> changed;
        for (const Item& item : change_.items) {
            if (item.name == MirrorChange::kDefinition) continue;
            TRY(const Target target, target_of(item));
            const metadata::Topic& topic = *target.topic;
            if (!MirroredTopic(image_, topic.name).is_read_only()) continue;
            TRY_STATUS(write_entry(item));
            // The new epoch makes the leader forget that it has stopped, and fences its late notes.
            if (target.index && state == MirrorState::mirroring) raise_epoch(topic, *target.index);
            if (target.index || !changed.insert(topic.name).second) continue;
            put(topic.name, key::kState, std::string(mirror_state_name(state)));
            if (state != MirrorState::paused)
                apply(entry_.resource(topic.id), {{}, {}, {kPlaceholderKey}});
            if (state != MirrorState::promoted) continue;
            put(entry_.resource(topic.id), metadata::kPromotedName, topic.name);
            for (const auto& [index, partition] : topic.partitions) raise_epoch(topic, index);
        }
        return state == MirrorState::promoted ? finish_promotion(changed) : Status();
    }

    Status finish_promotion(const std::set<std::string, std::less<>>& promoted) {
        const bool is_last = std::ranges::none_of(entry_.topics(), [&](const TopicPtr& topic) {
            return MirroredTopic(image_, topic->name).is_read_only() &&
                   !promoted.contains(topic->name);
        });
        const Item* const definition = find(MirrorChange::kDefinition);
        if (definition != nullptr && definition->values.contains(key::kFinished) && !is_last)
            return fail(ErrorCode::unknown_topic_id, "the mirror got a new topic meanwhile");
        const bool ends_import = is_last && entry_.imports_schemas();
        if (ends_import) put(entry_.resource(), key::kSchemasFinal, "true");
        if (change_.operation == Operation::fail_over) {
            if (entry_.copies_acls()) put(entry_.resource(), "acls.enable", {});
            if (metadata::has_schema_registry(image_) &&
                (ends_import || promoted.contains(metadata::kSchemasTopic)))
                put(entry_.resource(), key::kSkipsSchemaIds, "true");
        }
        return alter();
    }

    Status add_acls() {
        if (!entry_.copies_acls()) return {};
        protocol::CreateAclsRequest request;
        std::vector<Uuid> fresh;
        for (const Item& item : change_.items) {
            const auto text = [&](const char* name) {
                return std::string(text_in(item.values, name));
            };
            const auto code = [&](const char* name) {
                return whole_number<int8_t>(text(name)).value_or(0);
            };
            if (code("type") == static_cast<int8_t>(security::ResourceType::cluster))
                return fail(ErrorCode::invalid_request, "ACLs on the cluster are not copied");
            request.creations.push_back({code("type"), text("name"), code("pattern"),
                                         text("principal"), text("host"), code("operation"),
                                         code("effect")});
            fresh.push_back(entry_.own_acl_id(ids_.next_id()));
        }
        const auto created = create_acls(image_, request, fresh);
        append(created.records);
        for (size_t i = 0; i < created.response.results.size(); ++i)
            results[change_.items.at(i).name] = status_of(created.response.results[i]);
        return {};
    }

    Status remove_acl(const Item& item) {
        const Uuid id = parse_uuid(item.name).value_or(Uuid());
        if (entry_.copies_acls() && image_.acls.contains(id) &&
            to_string(entry_.own_acl_id(id)) == item.name)
            records.emplace_back(protocol::RemoveAccessControlEntryRecord{id});
        return {};
    }

    Status update_group(const Item& item) {
        if (entry_.definition().contains(key::kFinished)) return {};
        Request request;
        request.resources.push_back(
            to_resource(static_cast<int8_t>(metadata::ResourceType::group), item));
        const auto altered = incremental_alter_configs(image_, controller_.settings(), request,
                                                       controller_.configured());
        append(altered.records);
        return status_of(altered.response.responses.front());
    }

    Status adopt_acl(const Item& item) {
        const Uuid id = parse_uuid(item.name).value_or(Uuid());
        if (!entry_.copies_acls() || !image_.acls.contains(id) || entry_.own_acl_id(id) == id)
            return {};
        protocol::AccessControlEntryRecord adopted = **image_.acls.find(id);
        if (adopted.resource_type == static_cast<int8_t>(security::ResourceType::cluster))
            return fail(ErrorCode::invalid_request, "ACLs on the cluster are not copied");
        adopted.id = entry_.own_acl_id(ids_.next_id());
        records.emplace_back(protocol::RemoveAccessControlEntryRecord{id});
        records.emplace_back(std::move(adopted));
        return {};
    }

    const Controller& controller_;
    const MetadataImage& image_;
    const MirrorChange& change_;
    const metadata::MirrorEntry entry_;
    IdSource& ids_;
    const WallTime now_;
};

}  // namespace

Item MirrorChange::acl_item(size_t index, const security::Acl& acl) {
    const auto code = [](auto value) { return std::to_string(static_cast<int>(value)); };
    return {std::to_string(index),
            {{"type", code(acl.resource)},
             {"name", acl.name},
             {"pattern", code(acl.pattern)},
             {"principal", acl.principal},
             {"host", acl.host},
             {"operation", code(acl.operation)},
             {"effect", code(acl.effect)}}};
}

Request MirrorChange::to_request() const {
    const Item header{
        "#mirror",
        {{"name", mirror}, {"id", id}, {"operation", std::to_string(static_cast<int>(operation))}}};
    Request request;
    request.resources.push_back(to_resource(kMirrorResourceType, header));
    for (const Item& item : items)
        request.resources.push_back(to_resource(kMirrorResourceType, item));
    return request;
}

bool is_placeholder(const MetadataImage& image, std::string_view mirror, const std::string& topic) {
    const MirroredTopic mirrored(image, topic);
    const TopicPtr local = mirrored.state == MirrorState::paused ? image.topic(topic) : nullptr;
    return local && mirrored.mirror == mirror &&
           metadata::MirrorEntry(image, mirrored.mirror).of(local->id).contains(kPlaceholderKey);
}

bool is_mirror_change(const Request& request) {
    return !request.resources.empty() &&
           request.resources.front().resource_type == kMirrorResourceType;
}

std::string mirror_named_in(const Request& request) {
    return std::string(text_in(to_item(request.resources.front()).values, "name"));
}

Decision<protocol::IncrementalAlterConfigsResponse> change_mirror(const Controller& controller,
                                                                  const Request& request,
                                                                  IdSource& ids,
                                                                  WallTime now) {
    const Item header = to_item(request.resources.front());
    MirrorChange change{
        mirror_named_in(request), std::string(text_in(header.values, "id")),
        Operation{whole_number<uint8_t>(text_in(header.values, "operation")).value_or(UINT8_MAX)}};
    std::set<std::string_view> names;
    for (const auto& resource : std::span(request.resources).subspan(1)) {
        if (names.insert(resource.resource_name).second) change.items.push_back(to_item(resource));
    }
    MirrorDecision made(controller, change, ids, now);
    const Status decided = made.decide();
    made.results[header.name] = decided;
    Decision<protocol::IncrementalAlterConfigsResponse> decision;
    if (decided && !request.validate_only) decision.records = std::move(made.records);
    for (const auto& resource : request.resources) {
        auto& response = decision.response.responses.emplace_back();
        response.resource_type = resource.resource_type;
        response.resource_name = resource.resource_name;
        const Status& result = made.results[resource.resource_name];
        if (result) continue;
        response.error_code = wire_code(result.error().code);
        response.error_message = result.error().detail;
    }
    return decision;
}

}  // namespace ottla::controller
