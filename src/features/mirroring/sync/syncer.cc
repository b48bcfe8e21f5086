// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/syncer.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/printable.h"
#include "base/time_slice.h"
#include "client/offsets.h"
#include "config/node_facts.h"
#include "metadata/extensions.h"
#include "ottla/log.h"
#include "ottla/workers.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

constexpr Duration kSettleInterval = 500ms;
constexpr Duration kMaxOffsetDelay = 60s;
/// How long a promotion lets offsets wait for the records of other mirrors.
constexpr Duration kMaxSiblingWait = 4s;
constexpr const char* kReadingOffsets = "reading group offsets";
using Blocks = Problem::Blocks;

std::unexpected<Error> obstacle(std::string why) {
    return fail(ErrorCode::would_block, std::move(why));
}

Status about(std::string_view subject, const Status& status) {
    return status ? status : obstacle(fmt::format("{}: {}", subject, status.error().detail));
}

void keep_only(const Topics& topics, OffsetReading& reading) {
    std::set<Uuid> ids;
    for (const metadata::TopicPtr& topic : topics) ids.insert(topic->id);
    std::erase_if(reading.ends,
                  [&ids](const auto& one) { return !ids.contains(one.first.topic_id); });
    for (broker::MirroredGroup& group : reading.groups) {
        const size_t dropped = std::erase_if(group.offsets, [&ids](const auto& one) {
            return !ids.contains(one.partition.topic_id);
        });
        if (dropped > 0) group.is_complete = false;
        std::ranges::sort(group.offsets, {}, &broker::MirroredOffset::partition);
    }
    std::erase_if(reading.groups, [](const auto& group) { return group.offsets.empty(); });
}

/// Names a partition or group that differs; empty if none does.
std::string what_moved(const MetadataImage& image,
                       const OffsetReading& before,
                       const OffsetReading& now) {
    if (before.ends.size() != now.ends.size() || before.groups.size() != now.groups.size())
        return "the topics and groups";
    for (const auto& [key, end] : now.ends) {
        if (before.ends.contains(key) && before.ends.at(key) == end) continue;
        const metadata::TopicPtr topic = image.topic(key.topic_id);
        return fmt::format("the records of {}-{}", topic ? topic->name : "", key.index.value());
    }
    const auto position = [](const broker::MirroredOffset& one) {
        return std::pair(one.partition, one.offset);
    };
    for (size_t i = 0; i < now.groups.size(); ++i) {
        if (!std::ranges::equal(before.groups[i].offsets, now.groups[i].offsets, {}, position,
                                position))
            return "the offsets of group " + in_quotes(now.groups[i].id);
    }
    return {};
}

std::string topic_subject(std::string_view topic) { return "topic " + in_quotes(topic, 250); }

bool is_topic_subject(std::string_view subject) { return subject.starts_with("topic "); }

}  // namespace

struct Syncer::Promotion {
    Promotion(client::MirrorCommand given, Instant until, Runtime& runtime)
        : command(std::move(given)), deadline(until), done(runtime) {}

    client::MirrorCommand command;
    Instant deadline;
    Event done;
    bool is_committing = false;
    std::optional<Status> result{};
    std::optional<Findings> findings{};
};

Syncer::Syncer(Destination& destination,
               Definition mirror,
               broker::SchemaRegistry& registry,
               const Syncers& all)
    : destination_(destination),
      mirror_(std::move(mirror)),
      registry_(registry),
      all_(all),
      source_(destination.services(), destination.node(), mirror_),
      topics_(destination, source_, mirror_, registry),
      schemas_(destination.services(), registry, mirror_.text(key::kRegistryUrl), source_),
      groups_(destination, source_, mirror_, state_),
      changed_(destination.runtime()),
      round_ended_(destination.runtime()),
      background_(destination.runtime()) {}

void Syncer::start() {
    state_.named_registry = source_.login().registry.url;
    state_.began_at = destination_.now();
    background_.spawn(run());
    background_.spawn(import_schemas());
}

void Syncer::update(Definition mirror) {
    mirror_ = std::move(mirror);
    if (mirror_.values.contains(key::kFinished)) pending_.reset();
    next_round_ = {};
    changed_.notify_all();
}

Task<> Syncer::refresh() {
    constexpr Duration kTimeout = 3s;
    const Instant began = destination_.now();
    next_round_ = {};
    changed_.notify_all();
    while (last_round_ < began && destination_.now() < began + kTimeout &&
           !background_.is_stopped())
        (void)co_await background_.wait(round_ended_, began + kTimeout);
}

void Syncer::stop() {
    background_.stop();
    schemas_.stop();
}

Task<> Syncer::close() {
    stop();
    co_await source_.close();
    co_await background_.close();
}

void Syncer::set_problem(const std::string& subject, const Status& status, Blocks blocks) {
    if (status || background_.is_stopped()) {
        state_.problems.erase(subject);
        return;
    }
    const Error& error = status.error();
    const std::string text =
        error.detail.empty() ? std::string(name_of(error.code)) : printable(error.detail, 500);
    if (state_.problems.insert_or_assign(subject, Problem{text, blocks}).second)
        destination_.services().log.write(
            LogLevel::warning, fmt::format("mirror {}: {}: {}", mirror_.name, subject, text));
}

Task<> Syncer::run() {
    while (!background_.is_stopped()) {
        if (!promotions_.empty()) {
            const std::shared_ptr<Promotion> promotion = promotions_.front();
            promotions_.pop_front();
            promotion->result = co_await attempt(*promotion);
            promotion->done.notify_all();
        }
        if (destination_.now() >= next_round_) {
            next_round_ = kNever;
            const Instant began = destination_.now();
            co_await round();
            co_await summarize();
            last_round_ = began;
            round_ended_.notify_all();
            next_round_ = std::min(next_round_, destination_.now() + mirror_.sync_interval);
        }
        if (watch_.needs_reading(destination_.now()) && !background_.is_stopped())
            (void)co_await read_source(false, false);
        const bool is_waiting =
            pending_ || topics_.has_pending() || watch_.is_active(destination_.now());
        if (is_waiting && !background_.is_stopped()) co_await settle();
        collect_settings();
        const Instant due = is_waiting || watch_.is_active(destination_.now())
                                ? std::min(next_round_, destination_.now() + kSettleInterval)
                                : next_round_;
        if (promotions_.empty()) (void)co_await background_.wait(changed_, due);
    }
}

Task<> Syncer::import_schemas() {
    while (!background_.is_stopped()) {
        const Instant began = destination_.now();
        Status status = co_await skip_schema_ids(destination_, mirror_, registry_);
        if (status && MirrorEntry(destination_.image(), mirror_.name).imports_schemas())
            status = co_await schemas_.run();
        set_problem("schemas", status);
        state_.schemas = schemas_.differences();
        // Each import lists all schemas, so a large registry is read less often.
        (void)co_await background_.sleep_for(std::max(
            mirror_.sync_interval, std::min<Duration>(4 * (destination_.now() - began), 1min)));
    }
}

Task<> Syncer::round() {
    const bool is_finished = mirror_.values.contains(key::kFinished);
    if (is_finished) {
        std::erase_if(state_.problems, [](const auto& one) {
            return one.first != "schemas" && !is_topic_subject(one.first);
        });
        topics_.forget_changes({});
    } else {
        survey_ = co_await destination_.survey(mirror_.name);
    }
    (void)co_await topics_.store_progress(survey_);
    Result<Snapshot> snapshot = co_await read_source(!is_finished, false);
    // The marks of a finished mirror matter for as long as a sibling may lack the output of its groups.
    if (snapshot && (!is_finished || !siblings_of(destination_.image(), mirror_.name).empty()))
        await_records(*snapshot);
    // A finished mirror only watches for late writes, and its source may be gone for good.
    if (is_finished) co_return;
    set_problem(kTheSource, snapshot ? Status() : std::unexpected(snapshot.error()),
                Blocks::any_promotion);
    if (!snapshot) co_return;
    topics_.forget_changes(snapshot->cluster);
    const Status settings = co_await topics_.read_settings(topics_.next_topics(snapshot->cluster));
    set_problem("settings", settings);
    const Status queues = co_await groups_.copy_settings(false);
    set_problem("the settings of groups", queues);
    collect_settings();
    const Status acls = co_await copy_acls(snapshot->cluster);
    set_problem("ACLs", acls);
}

void Syncer::collect_settings() {
    state_.settings = topics_.differences();
    std::ranges::move(groups_.differences(), std::back_inserter(state_.settings));
    state_.source_retention = topics_.source_retention();
}

Task<> Syncer::summarize() {
    Observation seen{.survey = survey_, .sync = state_};
    const Assessment found = co_await assess(destination_, mirror_, std::move(seen));
    summary_ = Summary::of(found.view, found.findings);
}

Task<Result<Syncer::Snapshot>> Syncer::read_source(bool reads_groups, bool requires_stable) {
    const Instant began = destination_.now();
    watch_.begin_reading(began);
    Snapshot snapshot;
    if (reads_groups && mirror_.groups.include) {
        std::vector<std::string> names{"__consumer_offsets"};
        CO_TRY(const SourceMetadata coordinators, co_await source_.metadata(std::move(names)));
        snapshot.groups =
            co_await source_.groups(coordinators, mirror_.groups, groups_.known(), requires_stable);
    }
    snapshot.reading.at = destination_.now();
    CO_TRY(snapshot.cluster, co_await source_.metadata());
    CO_TRY_STATUS(co_await add_topics(snapshot));
    snapshot.reading.lacks_topics = !snapshot.topics;
    co_await read_ends(snapshot);
    watch_.end_reading(snapshot.reading, destination_.now());
    const metadata::ImagePtr image = destination_.services().metadata.image_pointer();
    auto translate = [&, name = mirror_.name] {
        return local_offsets(*image, name, snapshot.groups);
    };
    snapshot.reading.groups = co_await run_on_worker(destination_.runtime(), translate,
                                                     snapshot.groups.groups.size() > 100);
    if (!reads_groups) co_return snapshot;
    set_problem(kReadingOffsets, snapshot.groups.status, Blocks::any_promotion);
    co_await groups_.learn(snapshot.groups, snapshot.reading, began);
    co_return snapshot;
}

Task<Status> Syncer::add_topics(Snapshot& snapshot) {
    CO_TRY(std::vector<NewTopic> fresh, co_await topics_.find_new(snapshot.cluster));
    CO_TRY_STATUS(co_await topics_.take_unused(fresh));
    CO_TRY_STATUS(co_await topics_.create(fresh));
    snapshot.topics = co_await topics_.add_partitions(snapshot.cluster, survey_);
    set_problem("new partitions", snapshot.topics, Blocks::all_topics);
    std::set<std::string> failed;
    for (const NewTopic& one : fresh) {
        if (one.status) continue;
        const std::string& subject = *failed.insert(topic_subject(one.item.name)).first;
        const bool is_needed = !is_vendor_topic(one.item.name);
        set_problem(subject, one.status, is_needed ? Blocks::all_topics : Blocks::nothing);
        if (is_needed && one.status.error().code != ErrorCode::topic_already_exists)
            snapshot.topics = about(subject, one.status);
    }
    for (const metadata::TopicPtr& topic :
         MirrorEntry(destination_.image(), mirror_.name).topics()) {
        const SourceTopic* const theirs = snapshot.cluster.find(topic->name);
        const MirroredTopic mirrored(destination_.image(), topic->name);
        if (theirs == nullptr || mirrored.is_read_only()) continue;
        Status status;
        if (theirs->partitions.size() > topic->partitions.size())
            status = obstacle(fmt::format("only the source has the partitions from {} on",
                                          topic->partitions.size()));
        if (mirrored.is_replaced_by(theirs->id))
            status =
                obstacle("the source has another topic of this name, whose records are not here");
        if (!status) set_problem(*failed.insert(topic_subject(topic->name)).first, status);
    }
    std::erase_if(state_.problems, [&](const auto& one) {
        return is_topic_subject(one.first) && !failed.contains(one.first);
    });
    co_return Status();
}

Task<> Syncer::read_ends(Snapshot& snapshot) {
    const metadata::ImagePtr image = destination_.services().metadata.image_pointer();
    const MirrorEntry entry(*image, mirror_.name);
    std::vector<TopicPartition> names;
    std::vector<std::pair<PartitionKey, bool>> keys;
    std::vector<std::string> copied;
    std::map<Uuid, SourceShape> shapes;
    TimeSlice slice(destination_.runtime());
    for (const metadata::TopicPtr& topic : entry.topics()) {
        if (slice.is_over()) co_await slice.yield();
        const MirroredTopic mirrored(*image, topic->name);
        const SourceTopic* const theirs = snapshot.cluster.find(topic->name);
        if (theirs == nullptr || mirrored.is_replaced_by(theirs->id)) continue;
        shapes[topic->id] = {theirs->partitions.size(), theirs->replicas};
        if (mirrored.is_read_only()) copied.push_back(topic->name);
        for (int32_t index = 0; index < std::ssize(theirs->partitions); ++index) {
            names.push_back({topic->name, PartitionIndex{index}});
            keys.emplace_back(PartitionKey{topic->id, PartitionIndex{index}},
                              mirrored.is_read_only());
        }
    }
    if (destination_.services().node.faults.planted("mirror-trusts-leader")) copied.clear();
    const FollowerEnds followers = co_await source_.follower_ends(snapshot.cluster, copied);
    set_problem("the source's ends", followers.status);
    const auto ends = co_await source_.offsets(snapshot.cluster, names, client::kLogEnd);
    if (!ends.empty()) ends_read_at_ = destination_.now();
    Offsets known;
    std::vector<PartitionKey> uncertain;
    for (size_t i = 0; i < names.size(); ++i) {
        if (slice.is_over()) co_await slice.yield();
        const auto& [key, is_copied] = keys[i];
        const Offset end = ends.contains(names[i]) ? ends.at(names[i]) : kNoOffset;
        const auto follower = followers.highest.find(names[i]);
        const Offset other = follower == followers.highest.end() ? end : follower->second;
        if (end != kNoOffset) known[key] = std::max(end, other);
        if (!is_copied && !is_vendor_topic(names[i].topic) && is_cut_short(*image, key, end)) {
            if (end == kNoOffset) snapshot.reading.ends[key] = end;
            if (end != kNoOffset) snapshot.reading.lacks_topics = true;
        }
        if (!is_copied) continue;
        snapshot.reading.ends[key] = higher_end(end, other);
        if (higher_end(end, other) == kNoOffset) uncertain.push_back(key);
    }
    std::ranges::sort(uncertain);
    state_.topics_read_at = snapshot.reading.at;
    state_.source_topics = std::move(shapes);
    state_.source_ends = std::move(known);
    state_.uncertain_ends = std::move(uncertain);
}

/// A search by time may make the source read its remote store, so it is not repeated with every attempt.
Task<> Syncer::read_expired(const SourceMetadata& cluster, const Topics& topics) {
    constexpr Duration kMaxAge = 30s;
    const int64_t now = destination_.runtime().wall_time().value();
    std::map<int64_t, std::vector<TopicPartition>> by_retention;
    std::map<std::string, Uuid> ids;
    for (const metadata::TopicPtr& topic : topics) {
        const Retention retention =
            Retention::of(destination_.services().metadata.settings(),
                          destination_.image().config(metadata::ResourceType::topic, topic->name));
        if (retention.ms >= now) continue;
        ids[topic->name] = topic->id;
        for (const auto& [index, partition] : topic->partitions)
            by_retention[retention.ms].push_back({topic->name, index});
    }
    if (by_retention == expired_read_for_ && destination_.now() - expired_read_at_ < kMaxAge)
        co_return;
    Offsets found;
    for (const auto& [retention, names] : by_retention) {
        const auto firsts = co_await source_.offsets(cluster, names, now - retention);
        const auto starts = co_await source_.offsets(cluster, names, client::kLogStart);
        for (const auto& [name, first] : firsts) {
            if (!starts.contains(name) || !ids.contains(name.topic)) continue;
            const PartitionKey key{ids.at(name.topic), name.partition};
            const auto end = state_.source_ends.find(key);
            if (end == state_.source_ends.end()) continue;
            const Offset unexpired = first == kNoOffset ? end->second : first;
            if (unexpired > starts.at(name)) found[key] = unexpired;
        }
    }
    state_.first_unexpired = std::move(found);
    expired_read_for_ = std::move(by_retention);
    expired_read_at_ = destination_.now();
}

/// Offsets that already wait are kept, because a busy copy would never reach the newest ends.
void Syncer::await_records(const Snapshot& snapshot) {
    if (pending_ && pending_->at >= flush_since_) return pending_->correct_ends(snapshot.reading);
    pending_.reset();
    if (snapshot.reading.groups.empty() && !groups_.has_marks()) {
        stored_at_ = snapshot.reading.at;
        return set_problem("storing group offsets", {});
    }
    pending_ = snapshot.reading;
    pending_siblings_ = siblings_of(destination_.image(), mirror_.name);
}

Task<> Syncer::settle() {
    survey_ = co_await destination_.survey(mirror_.name);
    watch_.check(destination_.image(), survey_);
    (void)co_await topics_.apply_settings(survey_);
    // Nothing tells whether a deleted sibling had all its records.
    if (std::ranges::any_of(pending_siblings_,
                            [this](const auto& name) { return !all_.contains(name); }))
        pending_.reset();
    if (!pending_) co_return;
    const Instant read_at = pending_->at;
    Progress progress = std::max(progress_of(destination_.image(), *pending_, survey_),
                                 progress_of_siblings(pending_siblings_, read_at));
    if (destination_.services().node.faults.planted("mirror-offsets-early"))
        progress = Progress::reached;
    const bool is_flushed = stored_at_ < flush_since_ && read_at >= flush_since_ &&
                            destination_.now() >= read_at + kMaxSiblingWait;
    // While the source is down, the older offsets are the ones that a failover needs.
    if (progress == Progress::behind && ends_read_at_ < read_at + kMaxOffsetDelay && !is_flushed)
        co_return;
    const Status committed = co_await groups_.commit(*std::exchange(pending_, std::nullopt),
                                                     survey_, progress != Progress::reached);
    if (committed) stored_at_ = read_at;
    set_problem("storing group offsets", committed);
}

Progress Syncer::progress_of_siblings(const std::vector<std::string>& names, Instant since) {
    Progress progress = Progress::reached;
    if (destination_.services().node.faults.planted("mirror-ignores-siblings")) return progress;
    for (const std::string& name : names) {
        const auto found = all_.find(name);
        if (found == all_.end()) return Progress::behind;
        Syncer& sibling = *found->second;
        const bool was_active = sibling.watch_.is_active(destination_.now());
        const Progress theirs = sibling.watch_.progress_since(since, destination_.now());
        if (theirs == Progress::behind && !was_active) sibling.changed_.notify_all();
        progress = std::max(progress, theirs);
    }
    return progress;
}

std::vector<std::shared_ptr<Syncer>> Syncer::siblings_with_groups() const {
    std::vector<std::shared_ptr<Syncer>> siblings;
    for (const std::string& name : siblings_of(destination_.image(), mirror_.name)) {
        const auto found = all_.find(name);
        if (found != all_.end() && found->second->mirror_.groups.include &&
            !found->second->mirror_.values.contains(key::kFinished))
            siblings.push_back(found->second);
    }
    return siblings;
}

bool Syncer::flush_offsets(Instant since) {
    if (stored_at_ >= since && !state_.problems.contains(kReadingOffsets)) return true;
    flush_since_ = std::max(flush_since_, since);
    if (!pending_ || pending_->at < since) next_round_ = {};
    changed_.notify_all();
    return false;
}

Task<Status> Syncer::copy_acls(const SourceMetadata& cluster) {
    if (!MirrorEntry(destination_.image(), mirror_.name).copies_acls()) co_return Status();
    CO_TRY(auto acls, co_await source_.acls());
    const metadata::ImagePtr image = destination_.services().metadata.image_pointer();
    auto plan = [&, name = mirror_.name] {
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
    std::vector<AclStep> steps = co_await run_on_worker(destination_.runtime(), plan);
    state_.source_acls = std::make_shared<const std::vector<security::Acl>>(std::move(acls));
    for (AclStep& step : steps) {
        CO_TRY(const auto errors,
               co_await destination_.change(mirror_, step.operation, step.items));
        if (!errors.empty()) co_return std::unexpected(errors.begin()->second);
        destination_.services().log.write(
            LogLevel::info, fmt::format("mirror {}: {} {} ACL(s)", mirror_.name,
                                        step.operation == Operation::add_acls ? "added" : "removed",
                                        step.items.size()));
    }
    co_return Status();
}

Task<Status> Syncer::promote(client::MirrorCommand command, std::optional<Findings>& findings) {
    const Instant deadline = destination_.now() + command.timeout;
    const auto promotion =
        std::make_shared<Promotion>(std::move(command), deadline, destination_.runtime());
    promotions_.push_back(promotion);
    changed_.notify_all();
    (void)co_await background_.wait(promotion->done, deadline);
    if (promotion->is_committing && !promotion->result) (void)co_await promotion->done.wait();
    if (promotion->result) findings = std::move(promotion->findings);
    if (promotion->result) co_return *promotion->result;
    promotion->deadline = kLongAgo;
    std::erase(promotions_, promotion);
    if (background_.is_stopped())
        co_return fail(ErrorCode::not_coordinator, "another broker is taking over the mirror");
    co_return obstacle(last_obstacle_.empty() ? "the source does not respond in time"
                                              : last_obstacle_);
}

Task<Status> Syncer::attempt(Promotion& promotion) {
    CO_TRY(Topics topics, named_topics(destination_.image(), promotion.command));
    if (is_promoted(destination_.image(), promotion.command)) co_return Status();
    const Status ready = co_await prepare(promotion, topics);
    last_obstacle_ = ready ? "" : ready.error().detail;
    if (!ready) co_return obstacle(last_obstacle_);
    if (!promotion.command.executes) co_return Status();
    if (destination_.now() >= promotion.deadline || background_.is_stopped())
        co_return obstacle("the time is over");
    promotion.is_committing = true;
    // Records name the schemas that this registry lacks, so their ids must not be given to others.
    if (std::ranges::any_of(state_.schemas, &Difference::is_loss)) {
        Items items{{MirrorChange::kDefinition, {{key::kSkipsSchemaIds, "true"}}}};
        CO_TRY_STATUS(co_await destination_.change(mirror_, Operation::alter, std::move(items)));
        (void)co_await skip_schema_ids(destination_, mirror_, registry_);
    }
    CO_TRY_STATUS(co_await switch_over(destination_, mirror_, promotion.command, topics, survey_));
    co_return Status();
}

Task<Status> Syncer::judge(Promotion& promotion, bool is_final) {
    Observation seen{Purpose::promote, names_in(promotion.command), survey_, state_};
    Assessment found = co_await assess(destination_, mirror_, std::move(seen));
    for (const std::shared_ptr<Syncer>& sibling : siblings_with_groups()) {
        Findings theirs = co_await sibling->judge_for_sibling();
        const auto place =
            std::ranges::upper_bound(found.findings, Severity::loss, {}, &Finding::severity);
        found.findings.insert(place, theirs.begin(), theirs.end());
    }
    if (destination_.services().node.faults.planted("promote-behind"))
        std::erase_if(found.findings, [](const Finding& one) { return !one.topic.empty(); });
    if (destination_.services().node.faults.planted("promote-later-start"))
        std::erase_if(found.findings,
                      [](const Finding& one) { return one.kind == "starts_later"; });
    promotion.findings = found.findings;
    // The members may have left since the last round, which only the next commit shows.
    if ((promotion.command.executes && !is_final) ||
        destination_.services().node.faults.planted("promote-held-group"))
        std::erase_if(found.findings,
                      [](const Finding& one) { return one.kind == finding_kind::kGroupNotCopied; });
    const Finding* const blocker = first_blocker(found.findings, promotion.command.accepts_loss);
    if (blocker == nullptr) co_return Status();
    co_return obstacle(blocker->sentence() + (blocker->severity == Severity::loss
                                                  ? ". With --accept-loss it is promoted anyway"
                                                  : ""));
}

Task<Findings> Syncer::judge_for_sibling() {
    if (state_.groups.empty()) co_return Findings();
    Survey survey = co_await destination_.survey(mirror_.name);
    Observation seen{Purpose::promote, std::set<std::string>(), std::move(survey), state_};
    Assessment found = co_await assess(destination_, mirror_, std::move(seen));
    std::erase_if(found.findings, [](const Finding& one) {
        return one.kind != finding_kind::kGroupBeyondCopy &&
               one.kind != finding_kind::kGroupNotCopied;
    });
    co_return std::move(found.findings);
}

/// An application that writes to the promoted topics may read those of a sibling. To know that its group has stopped,
/// the sibling needs a reading from the start of the standstill, whatever its sync.interval.ms is.
void Syncer::watch_siblings(Standstill& standstill) {
    constexpr Duration kMaxGap = 20s;
    const Instant now = destination_.now();
    if (now - std::exchange(standstill.attempted_at, now) > kMaxGap) {
        standstill.began_at = now;
        standstill.siblings_read_at.reset();
        standstill.flushed_at = kLongAgo;
    }
    bool are_all_read = true;
    for (const std::shared_ptr<Syncer>& sibling : siblings_with_groups()) {
        if (sibling->state_.groups_read_at.value_or(kLongAgo) >= standstill.began_at) continue;
        are_all_read = false;
        sibling->next_round_ = {};
        sibling->changed_.notify_all();
    }
    if (are_all_read && !standstill.siblings_read_at) standstill.siblings_read_at = now;
}

/// This does not wait, because the siblings in turn need this mirror's ends. The command is repeated instead.
Status Syncer::flush_siblings(Standstill& standstill, bool accepts_loss) {
    const Instant now = destination_.now();
    const bool is_due = now - standstill.siblings_read_at.value_or(now) >= kStandstill;
    if (is_due && standstill.flushed_at == kLongAgo) standstill.flushed_at = now;
    Status status;
    for (const std::shared_ptr<Syncer>& sibling : siblings_with_groups()) {
        if (!is_due || !sibling->flush_offsets(standstill.flushed_at))
            status = obstacle(
                fmt::format("mirror {} of the same source has not stored its latest group offsets. "
                            "With --accept-loss it is promoted anyway",
                            sibling->mirror_.name));
    }
    const bool has_waited = now - standstill.began_at > kStandstill + 2 * kMaxSiblingWait;
    return accepts_loss && has_waited ? Status() : status;
}

Task<Status> Syncer::prepare(Promotion& promotion, Topics& topics) {
    constexpr size_t kMaxStandstills = 16;
    const client::MirrorCommand& command = promotion.command;
    const Instant began = destination_.now();
    CO_TRY(Snapshot snapshot, co_await read_source(true, true));
    set_problem(kTheSource, {});
    CO_TRY(topics, named_topics(destination_.image(), command));
    std::erase_if(topics, [this](const auto& topic) {
        return !MirroredTopic(destination_.image(), topic->name).is_read_only();
    });
    // The findings say why the others need not, or cannot, be equal to the source's.
    Topics compared = topics;
    std::erase_if(compared, [this](const auto& topic) {
        return is_vendor_topic(topic->name) || !state_.source_topics.contains(topic->id);
    });
    co_await read_expired(snapshot.cluster, compared);
    survey_ = co_await destination_.survey(mirror_.name);
    OffsetReading own = snapshot.reading;
    keep_only(compared, own);
    if (standstills_.size() == kMaxStandstills) standstills_.clear();
    Standstill& standstill = standstills_[command.topics];
    if (std::string moved = what_moved(destination_.image(), standstill.reading, own);
        !moved.empty() || standstill.moved.empty())
        standstill = {own, moved.empty() ? "the topics" : std::move(moved), destination_.now()};
    if (command.executes) watch_siblings(standstill);
    CO_TRY_STATUS(co_await judge(promotion, false));
    if (!command.executes) co_return Status();
    if (began - standstill.since < kStandstill)
        co_return obstacle(
            standstill.moved +
            " at the source have not stood still for 5 s: stop its producers and consumers");
    CO_TRY_STATUS(flush_siblings(standstill, command.accepts_loss));
    // The same offsets were read then.
    const Instant read_at = std::exchange(snapshot.reading.at, began + -kStandstill);
    for (const auto& [key, end] : own.ends) {
        if (!is_confirmed(survey_, key, snapshot.reading.at) &&
            !destination_.services().node.faults.planted("promote-behind"))
            co_return obstacle("a partition has not been compared with the source in the last 5 s");
    }
    CO_TRY_STATUS(co_await copy_the_rest(std::move(snapshot), compared, read_at));
    // Only now is it known which groups have moved, and what could not be copied.
    Status judged = co_await judge(promotion, true);
    // The next attempt needs newer offsets of the siblings too.
    if (!judged) standstill.flushed_at = kLongAgo;
    co_return judged;
}

Task<Status> Syncer::copy_the_rest(Snapshot snapshot, const Topics& topics, Instant read_at) {
    std::vector<std::string> names;
    for (const metadata::TopicPtr& topic : topics) names.push_back(topic->name);
    CO_TRY_STATUS(co_await topics_.read_settings(names));
    CO_TRY_STATUS(co_await topics_.apply_settings(survey_));
    const Status queues = co_await groups_.copy_settings(true);
    CO_TRY_STATUS(about("the settings of groups", queues));
    collect_settings();
    for (const std::string& name : names) {
        if (topics_.is_pending(name))
            co_return obstacle(
                fmt::format("changed settings of topic {} are not copied yet", name));
    }
    const Status acls = co_await copy_acls(snapshot.cluster);
    CO_TRY_STATUS(about("ACLs", acls));
    if (MirrorEntry(destination_.image(), mirror_.name).imports_schemas()) {
        const Status imported = co_await schemas_.run(SchemaImport::Extent::everything);
        state_.schemas = schemas_.differences();
        CO_TRY_STATUS(about("schemas", imported));
    }
    pending_.reset();
    co_return co_await commit_for_promotion(std::move(snapshot.reading), topics, read_at);
}

/// An application that writes to the promoted topics may read others that stay mirrored. Nothing tells
/// which group that is, so all offsets are stored, even if some unrelated partition is behind.
Task<Status> Syncer::commit_for_promotion(OffsetReading reading,
                                          const Topics& topics,
                                          Instant read_at) {
    const std::vector<std::string> siblings = siblings_of(destination_.image(), mirror_.name);
    OffsetReading own = reading;
    keep_only(topics, own);
    std::map<std::string_view, size_t> own_offsets;
    for (const broker::MirroredGroup& group : own.groups)
        own_offsets[group.id] = group.offsets.size();
    std::erase_if(reading.groups, [&own_offsets](const broker::MirroredGroup& group) {
        return own_offsets.contains(group.id) && own_offsets.at(group.id) == group.offsets.size();
    });
    if (own.groups.empty() && reading.groups.empty()) co_return Status();
    Survey survey = survey_;
    const auto measure = [&] {
        return std::max(progress_of(destination_.image(), reading, survey),
                        progress_of_siblings(siblings, read_at));
    };
    Progress progress = measure();
    for (const Instant until =
             destination_.now() + (siblings.empty() ? Duration(1s) : kMaxSiblingWait);
         progress == Progress::behind && destination_.now() < until;) {
        CO_TRY_STATUS(co_await background_.sleep_for(kSettleInterval / 2));
        survey = co_await destination_.survey(mirror_.name);
        progress = measure();
    }
    // Their own go by the survey that has confirmed them, so that none is left out.
    const bool is_ahead = progress != Progress::reached;
    CO_TRY_STATUS(co_await groups_.commit(std::move(own), survey_, is_ahead));
    if (reading.groups.empty()) co_return Status();
    co_return co_await groups_.commit(std::move(reading), survey, is_ahead);
}

}  // namespace ottla::mirroring
