// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/switchover.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/printable.h"
#include "base/uuid.h"
#include "config/node_facts.h"
#include "ottla/workers.h"

namespace ottla::mirroring {

Result<Topics> named_topics(const MetadataImage& image, const client::MirrorCommand& command) {
    if (command.all_topics) return MirrorEntry(image, command.name).topics();
    if (command.topics.empty())
        return fail(ErrorCode::invalid_request, "the command names no topic");
    Topics topics;
    for (const std::string& name : std::set(command.topics.begin(), command.topics.end())) {
        if (!image.topic(name) || MirroredTopic(image, name).mirror != command.name)
            return fail(ErrorCode::resource_not_found,
                        fmt::format("mirror {} has no topic {}", command.name, in_quotes(name)));
        topics.push_back(image.topic(name));
    }
    return topics;
}

Task<Assessment> assess(Destination& destination,
                        Definition mirror,
                        Observation seen,
                        std::vector<PlannedTopic> planned) {
    seen.now = destination.now();
    seen.wall_time = destination.runtime().wall_time();
    const bool is_large = seen.survey.size() + seen.sync.groups.size() + planned.size() +
                              destination.image().topics.size() + destination.image().acls.size() >
                          200;
    auto work = [&, image = destination.services().metadata.image_pointer(),
                 settings = destination.services().metadata.settings()] {
        Assessment made{view_of(*image, settings, mirror, std::move(seen)), {}};
        made.view.planned = std::move(planned);
        made.findings = find_differences(made.view);
        return made;
    };
    Assessment made = co_await run_on_worker(destination.runtime(), work, is_large);
    if (made.view.purpose == Purpose::fail_over &&
        destination.services().node.faults.planted("mirror-hides-findings"))
        std::erase_if(made.findings, [](const Finding& one) { return one.age_ms < 0; });
    co_return made;
}

std::optional<std::set<std::string>> names_in(const client::MirrorCommand& command) {
    if (command.all_topics) return std::nullopt;
    return std::set(command.topics.begin(), command.topics.end());
}

bool is_promoted(const MetadataImage& image, const client::MirrorCommand& command) {
    if (command.all_topics)
        return MirrorEntry(image, command.name).definition().contains(key::kFinished);
    return std::ranges::all_of(command.topics, [&image](const std::string& name) {
        return MirroredTopic(image, name).state == MirrorState::promoted;
    });
}

Task<Result<Survey>> switch_over(Destination& destination,
                                 const Definition& mirror,
                                 const client::MirrorCommand& command,
                                 const Topics& topics,
                                 const Survey& before) {
    const auto end_item = [](const PartitionKey& key, Offset end) {
        return MirrorChange::Item{entry_name(key),
                                  {{key::kPromotedEnd, std::to_string(end.value())}}};
    };
    Items items;
    std::vector<PartitionKey> keys;
    for (const metadata::TopicPtr& topic : topics) {
        if (MirroredTopic(destination.image(), topic->name).state == MirrorState::promoted)
            continue;
        items.push_back({to_string(topic->id)});
        if (command.verb != "promote") items.back().values[kFailedOver] = "true";
        if (command.verb == "promote") items.back().removed = {kFailedOver};
        for (const auto& [index, partition] : topic->partitions) {
            const auto status = before.find({topic->id, index});
            if (status == before.end()) continue;
            keys.push_back(status->first);
            items.push_back(end_item(status->first, status->second.high_watermark));
            // The logs were just compared, and the leader may not have stored that yet.
            if (command.verb == "promote") items.back().removed = {key::kUnconfirmed};
        }
    }
    if (command.all_topics)
        items.push_back({MirrorChange::kDefinition, {{key::kFinished, "true"}}});
    const Operation operation =
        command.verb == "promote" ? Operation::promote : Operation::fail_over;
    CO_TRY_STATUS(co_await destination.change(mirror, operation, std::move(items)));
    Survey after = co_await destination.survey(mirror.name);
    // In a failover, records may have arrived since `before`.
    Items later;
    for (const PartitionKey& key : keys) {
        const auto status = after.find(key);
        if (status != after.end() &&
            status->second.epoch.value() == before.at(key).epoch.value() + 1 &&
            status->second.epoch_start > before.at(key).high_watermark)
            later.push_back(end_item(key, status->second.epoch_start));
    }
    if (!later.empty())
        (void)co_await destination.change(mirror, Operation::note, std::move(later));
    co_return after;
}

Task<Status> skip_schema_ids(Destination& destination,
                             const Definition& mirror,
                             broker::SchemaRegistry& registry) {
    const auto is_due = [&] {
        return MirrorEntry(destination.image(), mirror.name)
            .definition()
            .contains(key::kSkipsSchemaIds);
    };
    if (!is_due()) co_return Status();
    if (registry.is_enabled()) {
        const broker::RegistryCall call{.method = std::string(broker::kSkipSchemaIds),
                                        .target = "/"};
        const broker::RegistryResponse response = co_await registry.call_as_mirror(call);
        if (response.status != 200 && is_due())
            co_return fail(ErrorCode::leader_not_available,
                           "the registry stays read-only until it can skip ids: " + response.body);
    }
    Items items{{MirrorChange::kDefinition, {}, {key::kSkipsSchemaIds}}};
    CO_TRY_STATUS(co_await destination.change(mirror, Operation::alter, std::move(items)));
    co_return Status();
}

}  // namespace ottla::mirroring
