// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/commands/setup.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/java_text.h"
#include "base/printable.h"
#include "base/uuid.h"
#include "controller/access_rules.h"
#include "features/mirroring/commands/wanted_definition.h"
#include "metadata/topic_guards.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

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
        return command.set.contains(name) && ascii_lower(command.set.at(name)) != unless;
    };
    return changes_access(command) || command.adopts || !command.executes ||
           sets("topics.include", "") || sets("acls.enable", "false") ||
           sets(key::kRegistryUrl, "");
}

}  // namespace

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
      check_(destination, registry, command, mirror_, report),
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
            "nothing was changed, because local topics would lose records: follow the advice "
            "above, or add --accept-loss");
        co_return Status();
    }
    if (command_.executes) CO_TRY_STATUS(co_await apply(background, plan));
    // The findings are the only record of the ACLs that an adoption removes.
    report_.add_findings(plan.findings, command_.adopts ? Report::kAllOfKind : Report::kSomeOfKind);
    report_topics(command_.executes);
    report_.note(command_.executes ? fmt::format("mirror {} was {}", mirror_.name,
                                                 command_.verb == "create" ? "created" : "altered")
                                   : "this was a dry run: nothing was changed");
    co_return Status();
}

Task<Assessment> Setup::assess_plan() {
    Observation seen{.purpose = Purpose::set_up, .sync = check_.state(), .adopts = command_.adopts};
    Survey local;
    std::vector<NewTopic> existing = adopted_;
    existing.insert(existing.end(), following_.begin(), following_.end());
    if (!existing.empty()) local = co_await destination_.survey(kAllPartitions);
    const MetadataImage& image = destination_.image();
    const Settings& brokers = destination_.services().metadata.settings();
    std::vector<PlannedTopic> planned;
    for (const NewTopic& one : fresh_) {
        if (!one.status) continue;
        const Retention ours = Retention::of(brokers, one.item.values);
        planned.push_back(
            {one.item.name,
             static_cast<size_t>(number_in(one.item.values, MirrorChange::kReplicas).value_or(1)),
             check_.cluster().find(one.item.name)->replicas, false, ours, ours,
             Retention::of(brokers, overridden(one.item.values, one.retention))});
    }
    for (const NewTopic& one : existing) {
        const metadata::TopicPtr topic = image.topic(one.item.name);
        if (!topic) continue;
        const auto may_have_records = [&](const auto& partition) {
            const auto status = local.find({topic->id, partition.first});
            return status == local.end() || status->second.high_watermark > Offset{0};
        };
        const ConfigValues& current = image.config(metadata::ResourceType::topic, topic->name);
        planned.push_back(
            {topic->name, replicas_of(*topic), check_.cluster().find(topic->name)->replicas,
             metadata::check_unprotected(image, topic->name, {}) &&
                 std::ranges::any_of(topic->partitions, may_have_records),
             Retention::of(brokers, current),
             Retention::of(brokers, overridden(current, copied_settings_[topic->name])),
             Retention::of(brokers, overridden(current, one.retention)),
             !current.contains("cleanup.policy") && !current.contains("retention.ms")});
    }
    for (const PlannedTopic& one : planned) seen.planned.insert(one.name);
    // The topics that the mirror has already are judged afterwards.
    seen.named.emplace();
    co_return co_await assess(destination_, mirror_, std::move(seen), std::move(planned));
}

/// It adds to the plan's findings what the comparison of the logs has shown.
Task<Status> Setup::apply(Background& background, Assessment& plan) {
    CO_TRY_STATUS(co_await store());
    const Status created = co_await check_.topics().create(fresh_);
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
    // Both assessments report what concerns the whole mirror, such as a group that is ahead.
    std::set<std::string_view> texts;
    for (const Finding& one : after.findings) texts.insert(one.text);
    std::erase_if(plan.findings, [&](const Finding& one) { return texts.contains(one.text); });
    plan.findings.insert(plan.findings.begin(), after.findings.begin(), after.findings.end());
    for (const TopicView& topic : after.view.topics) {
        if (command_.adopts && topic.state == MirrorState::promoted)
            report_.note(fmt::format(
                "topic {} stays promoted, and is not copied: to copy it anew, delete it here first",
                topic.name));
    }
    co_return Status();
}

Task<Status> Setup::change_acls(Operation operation, std::vector<Uuid> ids) {
    constexpr size_t kMaxItems = 1000;
    for (size_t at = 0; at < ids.size(); at += kMaxItems) {
        Items items;
        for (const Uuid& id : std::span(ids).subspan(at, std::min(kMaxItems, ids.size() - at)))
            items.push_back({to_string(id)});
        const auto done = co_await destination_.change(mirror_, operation, std::move(items));
        if (!done)
            co_return rejected(
                fmt::format("the ACLs were not adopted ({}): run `ottla mirror alter {} --adopt`",
                            done.error().detail, mirror_.name));
    }
    co_return Status();
}

Task<Status> Setup::adopt_acls(const MirrorView& view) {
    if (!command_.adopts || !view.sync.source_acls) co_return Status();
    std::vector<Uuid> ids;
    for (const LocalAcl& local : view.acls) {
        if (is_adopted_acl(view, local)) ids.push_back(local.id);
    }
    CO_TRY_STATUS(co_await change_acls(Operation::adopt_acls, std::move(ids)));
    // The periodic work would remove them too, but the source may fail before its next round.
    std::set<security::Acl> revoked;
    for (const LocalAcl& local : view.acls) {
        if (is_adopted_acl(view, local) &&
            !std::ranges::binary_search(*view.sync.source_acls, local.acl))
            revoked.insert(local.acl);
    }
    std::vector<Uuid> removed;
    for (const auto& [id, record] : destination_.image().acls) {
        if (revoked.contains(controller::acl_of(*record))) removed.push_back(id);
    }
    co_return co_await change_acls(Operation::remove_acls, std::move(removed));
}

Task<Status> Setup::end_at_deadline(Background& background) {
    const Status woken = co_await background.wait(checked_, deadline_);
    const bool is_late = destination_.now() >= deadline_;
    co_await check_.close();
    if (is_late)
        co_return rejected(fmt::format("the source {} did not respond within --timeout-ms",
                                       mirror_.source_text()));
    co_return woken;
}

Task<Status> Setup::check_in_time() {
    Status status;
    if (needs_source(command_) || follows_more()) status = co_await check_source();
    checked_.notify_all();
    co_return status;
}

Task<Status> Setup::check_source() {
    CO_TRY_STATUS(co_await check_.run());
    fresh_ = check_.take_new_topics();
    if (command_.adopts) CO_TRY_STATUS(co_await choose_adopted());
    CO_TRY_STATUS(co_await read_settings(adopted_));
    if (follows_more()) choose_following();
    CO_TRY_STATUS(co_await read_settings(following_));
    if (command_.verb == "create")
        report_.note(
            fmt::format("not copied: {}users and passwords, quotas, the settings of brokers and "
                        "consumer groups, and aborted records",
                        mirror_.text("acls.enable") == "true" ? "ACLs on the cluster, "
                                                              : "ACLs (acls.enable=false), "));
    co_return Status();
}

Task<Status> Setup::choose_adopted() {
    const Survey open = co_await destination_.survey("");
    for (NewTopic& one : std::exchange(fresh_, {})) {
        const metadata::TopicPtr local = destination_.image().topic(one.item.name);
        if (!local || one.status || one.status.error().code != ErrorCode::topic_already_exists ||
            controller::is_placeholder(destination_.image(), mirror_.name, local->name)) {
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

bool Setup::follows_more() const {
    const ConfigValues& before = MirrorEntry(destination_.image(), mirror_.name).definition();
    return !command_.accepts_loss &&
           std::ranges::any_of(kRetentionSettings, [&](std::string_view name) {
               return metadata::is_copied_setting(mirror_.values, name) &&
                      !metadata::is_copied_setting(before, name);
           });
}

void Setup::choose_following() {
    const MetadataImage& image = destination_.image();
    for (const metadata::TopicPtr& topic : MirrorEntry(image, mirror_.name).topics()) {
        if (MirroredTopic(image, topic->name).is_read_only() &&
            check_.cluster().find(topic->name) != nullptr)
            following_.push_back({{topic->name}, {}});
    }
}

/// It refuses a circle, in which both sides would be read-only.
Task<Status> Setup::read_settings(std::span<NewTopic> topics) {
    constexpr size_t kTopicsPerRequest = 100;
    for (size_t at = 0; at < topics.size(); at += kTopicsPerRequest) {
        std::vector<std::string> names;
        for (size_t i = at; i < std::min(at + kTopicsPerRequest, topics.size()); ++i)
            names.push_back(topics[i].item.name);
        CO_TRY(const auto configs, co_await check_.source().configs(names));
        const Settings& local = destination_.services().metadata.settings();
        for (NewTopic& one : topics.subspan(at, names.size())) {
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

/// So that a repeated command does not succeed while the outcome of the first still stands.
void Setup::add_unconfirmed_adoptions() {
    const MetadataImage& image = destination_.image();
    const MirrorEntry entry(image, mirror_.name);
    for (const metadata::TopicPtr& topic : entry.topics()) {
        const auto is_unconfirmed = [&](const auto& partition) {
            return entry.of(topic->id, partition.first).contains(key::kUnconfirmed);
        };
        const MirrorState state = MirroredTopic(image, topic->name).state;
        if ((state == MirrorState::mirroring || state == MirrorState::paused) &&
            !controller::is_placeholder(image, mirror_.name, topic->name) &&
            entry.of(topic->id).contains(key::kAdoptedAt) &&
            check_.cluster().find(topic->name) != nullptr &&
            std::ranges::any_of(topic->partitions, is_unconfirmed)) {
            const std::string partitions = std::to_string(topic->partitions.size());
            adopted_.push_back({{topic->name, {{MirrorChange::kPartitions, partitions}}}, {}});
        }
    }
}

Task<Status> Setup::adopt(Background& background) {
    if (!command_.adopts) co_return Status();
    Items items;
    for (const NewTopic& one : adopted_) items.push_back(one.item);
    add_unconfirmed_adoptions();
    if (adopted_.empty()) co_return Status();
    const Instant began = destination_.now();
    if (!items.empty()) {
        const auto errors =
            co_await destination_.change(mirror_, Operation::adopt_topics, std::move(items));
        if (!errors || !errors->empty())
            co_return rejected(fmt::format(
                "not all topics were adopted ({}): run `ottla mirror alter {} --adopt`",
                (errors ? errors->begin()->second : errors.error()).detail, mirror_.name));
    }
    co_return co_await wait_for_comparison(background, began);
}

Task<Status> Setup::wait_for_comparison(Background& background, Instant began) {
    std::set<std::string> stopped;
    std::set<std::string> unknown;
    const auto is_paused = [this](const std::string& name) {
        return MirroredTopic(destination_.image(), name).state == MirrorState::paused;
    };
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
                if (index >= std::ssize(check_.cluster().find(topic->name)->partitions))
                    one.status = rejected(fmt::format("the source has no partition {}", index));
                // The leader stores the result of the comparison a moment later.
                if (!is_confirmed(survey, key, began) ||
                    MirrorEntry(destination_.image(), mirror_.name)
                        .of(topic->id, key.index)
                        .contains(key::kUnconfirmed))
                    (one.status ? unknown : stopped).insert(topic->name);
            }
        }
    } while (!std::ranges::all_of(unknown, is_paused) && destination_.now() < deadline_);
    if (!stopped.empty())
        co_return rejected(
            fmt::format("these topics may have records that the source lacks: {}. Save those "
                        "records and delete the local topics, which are then copied whole. If this "
                        "side is the right one, `ottla mirror failover` makes them writable again",
                        some_of(stopped)));
    if (unknown.empty()) co_return Status();
    if (std::ranges::all_of(unknown, is_paused))
        co_return rejected(
            fmt::format("these topics are paused, and have not been compared: {}. Resume them, "
                        "and repeat this command",
                        some_of(unknown)));
    co_return rejected(
        fmt::format("these topics have not been compared yet: {}. See `ottla mirror describe {}`",
                    some_of(unknown), mirror_.name));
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
