// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/config_sync.h"

#include <fmt/format.h>

#include <algorithm>

#include "features/mirroring/sync/switchover.h"
#include "ottla/log.h"
#include "ottla/workers.h"

namespace ottla::mirroring {

using namespace std::chrono_literals;

ConfigSync::ConfigSync(const SyncContext& context,
                       Source& source,
                       TopicSync& topics,
                       GroupSync& groups,
                       broker::SchemaRegistry& registry)
    : context_(context),
      source_(source),
      topics_(topics),
      groups_(groups),
      registry_(registry),
      schemas_(context.destination.services(),
               registry,
               context.mirror.text(key::kRegistryUrl),
               source) {}

Task<> ConfigSync::import_schemas() {
    while (!context_.background.is_stopped()) {
        const Instant began = context_.now();
        Status status = co_await skip_schema_ids(context_.destination, context_.mirror, registry_);
        if (status && MirrorEntry(context_.image(), context_.mirror.name).imports_schemas())
            status = co_await schemas_.run();
        context_.set_problem(kSchemas, status);
        context_.state.schemas = schemas_.differences();
        // Each import lists all schemas, so a large registry is read less often.
        (void)co_await context_.background.sleep_for(std::max(
            context_.mirror.sync_interval, std::min<Duration>(4 * (context_.now() - began), 1min)));
    }
}

Task<> ConfigSync::copy_some(const SourceMetadata& cluster) {
    topics_.forget_changes(cluster);
    const Status settings = co_await topics_.read_settings(topics_.next_topics(cluster));
    context_.set_problem("settings", settings);
    const Status queues = co_await groups_.copy_settings(false);
    context_.set_problem("the settings of groups", queues);
    collect_differences();
    const Status acls = co_await copy_acls(cluster);
    context_.set_problem("ACLs", acls);
}

void ConfigSync::collect_differences() {
    context_.state.settings = topics_.differences();
    std::ranges::move(groups_.differences(), std::back_inserter(context_.state.settings));
    context_.state.source_retention = topics_.source_retention();
}

Task<Status> ConfigSync::copy_all(const SourceMetadata& cluster,
                                  const Topics& topics,
                                  const Survey& survey) {
    std::vector<std::string> names;
    for (const metadata::TopicPtr& topic : topics) names.push_back(topic->name);
    CO_TRY_STATUS(co_await topics_.read_settings(names));
    CO_TRY_STATUS(co_await topics_.apply_settings(survey));
    const Status queues = co_await groups_.copy_settings(true);
    CO_TRY_STATUS(about("the settings of groups", queues));
    collect_differences();
    for (const std::string& name : names) {
        if (topics_.is_pending(name))
            co_return obstacle(
                fmt::format("changed settings of topic {} are not copied yet", name));
    }
    const Status acls = co_await copy_acls(cluster);
    CO_TRY_STATUS(about("ACLs", acls));
    if (MirrorEntry(context_.image(), context_.mirror.name).imports_schemas()) {
        const Status imported = co_await schemas_.run(SchemaImport::Extent::everything);
        context_.state.schemas = schemas_.differences();
        CO_TRY_STATUS(about(kSchemas, imported));
    }
    co_return Status();
}

Task<Status> ConfigSync::reserve_missing_schema_ids() {
    if (std::ranges::none_of(context_.state.schemas, &Difference::is_loss)) co_return Status();
    Items items{{MirrorChange::kDefinition, {{key::kSkipsSchemaIds, "true"}}}};
    CO_TRY_STATUS(
        co_await context_.destination.change(context_.mirror, Operation::alter, std::move(items)));
    (void)co_await skip_schema_ids(context_.destination, context_.mirror, registry_);
    co_return Status();
}

Task<Status> ConfigSync::copy_acls(const SourceMetadata& cluster) {
    if (!MirrorEntry(context_.image(), context_.mirror.name).copies_acls()) co_return Status();
    CO_TRY(auto acls, co_await source_.acls());
    const metadata::ImagePtr image = context_.destination.services().metadata.image_pointer();
    auto plan = [&, name = context_.mirror.name] {
        // A cluster that was set up anew may have the old id, but none of the topics.
        const Topics own = MirrorEntry(*image, name).topics();
        const bool is_same_cluster =
            own.empty() || std::ranges::any_of(own, [&](const metadata::TopicPtr& topic) {
                const SourceTopic* const theirs = cluster.find(topic->name);
                return theirs != nullptr &&
                       !MirroredTopic(*image, topic->name).is_replaced_by(theirs->id);
            });
        std::ranges::sort(acls);
        return plan_acls(*image, name, acls, is_same_cluster);
    };
    std::vector<AclStep> steps = co_await run_on_worker(context_.destination.runtime(), plan);
    context_.state.source_acls =
        std::make_shared<const std::vector<security::Acl>>(std::move(acls));
    for (AclStep& step : steps) {
        CO_TRY(const auto errors,
               co_await context_.destination.change(context_.mirror, step.operation, step.items));
        if (!errors.empty()) co_return std::unexpected(errors.begin()->second);
        context_.destination.services().log.write(
            LogLevel::info, fmt::format("mirror {}: {} {} ACL(s)", context_.mirror.name,
                                        step.operation == Operation::add_acls ? "added" : "removed",
                                        step.items.size()));
    }
    co_return Status();
}

}  // namespace ottla::mirroring
