// SPDX-License-Identifier: Apache-2.0
#include "features/groups/consumer/consumer_change.h"

#include <fmt/format.h>

#include <algorithm>

#include "features/groups/consumer/consumer_records.h"

namespace ottla::coordinator {

namespace {

/// Topics that come one after the other make one rebalance of those who subscribe by expression.
constexpr int64_t kExpressionPauseMs = 10'000;

bool has_same_expression(const ConsumerMember& one, const ConsumerMember& other) {
    const std::string* first = one.expression();
    const std::string* second = other.expression();
    if (first == nullptr || second == nullptr) return first == second;
    return *first == *second;
}

}  // namespace

ConsumerMember ConsumerChange::replace(const ConsumerMember& old, const std::string& id) {
    ConsumerMember next = old;
    next.id = id;
    next.epoch = 0;
    next.previous_epoch = 0;
    replaced_ = old.id;
    add_member_tombstones(group_.id(), old.id, records_);
    records_.push_back(member_record(group_.id(), next));
    records_.push_back(target_record(group_.id(), id, group_.target_of(old.id)));
    records_.push_back(current_record(group_.id(), next));
    return next;
}

Result<ConsumerMember> ConsumerChange::advance(const Asker& who,
                                               const ConsumerMember& before,
                                               const ConsumerMember& after,
                                               const std::optional<Assignment>& reads) {
    const bool says_more = after.told != before.told;
    const bool subscribes_anew =
        after.told.subscribed_topic_names != before.told.subscribed_topic_names ||
        !has_same_expression(before, after);
    if (says_more) records_.push_back(member_record(group_.id(), after));
    if (subscribes_anew) {
        const bool is_new = group_.find(after.id) == nullptr && !replaced_;
        note({is_new ? RebalanceKind::member_joined : RebalanceKind::subscription_changed,
              fmt::format("member {} {}", after.id,
                          is_new ? "joined" : "changed its subscription")});
    }
    if (says_more || group_.topics_seen != cluster_.topics_version()) {
        topic_subscribers_ = group_.subscribers();
        expression_subscribers_ = group_.expression_subscribers();
        count_member(before, -1, topic_subscribers_, expression_subscribers_);
        count_member(after, 1, topic_subscribers_, expression_subscribers_);
        drop_unused_expressions();
        TRY_STATUS(resolve_expressions(who, after));
        compare_topics();
    }
    const Target target = assign(after);
    if (!subscribes_anew && after.has_reached(target.epoch)) return after;
    const std::set<Uuid> topics = subscribed(after);
    TRY(ConsumerMember next, reconcile(after, {group_, target, topics, subscribes_anew, reads}));
    if (next != after) records_.push_back(current_record(group_.id(), next));
    return next;
}

void ConsumerChange::remove(std::span<const ConsumerMember* const> members,
                            const RebalanceCause& why) {
    topic_subscribers_ = group_.subscribers();
    expression_subscribers_ = group_.expression_subscribers();
    for (const ConsumerMember* member : members) {
        count_member(*member, -1, topic_subscribers_, expression_subscribers_);
        add_member_tombstones(group_.id(), member->id, records_);
        removed_.push_back(member->id);
    }
    drop_unused_expressions();
    note(why);
    compare_topics();
}

ConsumerGroup::Expressions& ConsumerChange::expressions() {
    if (!changed_expressions_) changed_expressions_ = group_.expressions();
    return *changed_expressions_;
}

void ConsumerChange::drop_unused_expressions() {
    for (const auto& [expression, resolved] : group_.expressions()) {
        if (expression_subscribers_.contains(expression)) continue;
        records_.push_back(expression_tombstone(group_.id(), expression));
        expressions().erase(expression);
    }
}

Status ConsumerChange::resolve_expressions(const Asker& who, const ConsumerMember& after) {
    for (const auto& [expression, subscribers] : expression_subscribers_) {
        const auto known = std::as_const(*this).expressions().find(expression);
        const bool is_known = known != std::as_const(*this).expressions().end();
        if (is_known && cluster_.is_up_to_date(Offset{known->second.version})) continue;
        const int64_t age =
            is_known ? terms_.now.value() - known->second.resolved.value() : kExpressionPauseMs;
        if (age >= 0 && age < kExpressionPauseMs) {
            has_seen_topics_ = false;
            continue;
        }
        auto topics = cluster_.matching(expression);
        if (!topics) {
            const bool is_its = after.expression() != nullptr && *after.expression() == expression;
            if (is_its && !is_known) return std::unexpected(std::move(topics).error());
            continue;  // Kafka took it, whose expressions are a little wider.
        }
        cluster_.remove_hidden(who, *topics);
        if (is_known && known->second.topics == *topics) continue;
        ConsumerGroup::Expression resolved{*std::move(topics), cluster_.last_offset().value(),
                                           terms_.now};
        records_.push_back(expression_record(group_.id(), expression, resolved));
        expressions().insert_or_assign(expression, std::move(resolved));
        note({RebalanceKind::topics_changed,
              fmt::format("the topics that match `{}` changed", expression)});
    }
    return {};
}

void ConsumerChange::compare_topics() {
    std::set<std::string> topics;
    for (const auto& [topic, subscribers] : topic_subscribers_) topics.insert(topic);
    for (const auto& [expression, resolved] : std::as_const(*this).expressions()) {
        topics.insert(resolved.topics.begin(), resolved.topics.end());
    }
    const int64_t hash = cluster_.hash_of(topics);
    if (hash != group_.metadata_hash())
        note({RebalanceKind::topics_changed, "the metadata of the subscribed topics changed"});
    if (cause_.empty()) return;
    ++epoch_;
    records_.push_back(group_epoch_record(group_.id(), epoch_, hash));
    if (group_.has_partition_metadata()) {
        records_.push_back(partition_metadata_tombstone(group_.id()));
    }
}

bool ConsumerChange::is_assignment_due() const {
    if (group_.assignment_epoch() >= epoch_) return false;
    const int64_t since = group_.assigned_at().value();
    const int64_t now = terms_.now.value();
    // A clock that was set back must not stop the group.
    return since == 0 || now < since || now >= since + terms_.interval_ms;
}

Assignor ConsumerChange::assignor_for(const ConsumerMember& after) const {
    std::map<std::string, size_t> votes;
    const auto vote = [&votes](const ConsumerMember& member) {
        const auto& name = member.told.server_assignor;
        if (name && find_assignor(*name) != nullptr) ++votes[*name];
    };
    for (const auto& [id, member] : group_.members()) {
        if (id != after.id && id != replaced_) vote(member);
    }
    vote(after);
    const auto by_votes = [](const auto& a, const auto& b) { return a.second < b.second; };
    const auto most = std::ranges::max_element(votes, by_votes);
    return find_assignor(most == votes.end() ? terms_.assignor : most->first);
}

std::set<Uuid> ConsumerChange::subscribed(const ConsumerMember& member) const {
    std::set<Uuid> topics;
    const auto add = [this, &topics](const std::string& name) {
        if (const metadata::TopicPtr topic = cluster_.topic(name)) topics.insert(topic->id);
    };
    std::ranges::for_each(member.told.subscribed_topic_names, add);
    if (const std::string* expression = member.expression()) {
        const auto resolved = expressions().find(*expression);
        if (resolved != expressions().end()) std::ranges::for_each(resolved->second.topics, add);
    }
    return topics;
}

Target ConsumerChange::assign(const ConsumerMember& after) {
    const Assignment& last = group_.target_of(replaced_ ? *replaced_ : after.id);
    if (!is_assignment_due()) return {group_.assignment_epoch(), last};
    // Most members subscribe to the same.
    std::map<std::pair<std::vector<std::string>, std::string>, std::set<Uuid>> subscriptions;
    std::vector<Subscriber> subscribers;
    const auto add = [&](const ConsumerMember& member, const Assignment& target) {
        const std::string* expression = member.expression();
        const auto [topics, is_new] = subscriptions.try_emplace(
            {member.told.subscribed_topic_names, expression == nullptr ? "" : *expression});
        if (is_new) topics->second = subscribed(member);
        subscribers.push_back({member.id, member.told.instance_id, &topics->second, &target});
    };
    for (const auto& [id, member] : group_.members()) {
        if (id != after.id && id != replaced_) add(member, group_.target_of(id));
    }
    add(after, last);
    std::ranges::sort(subscribers, {}, &Subscriber::member);
    PartitionCounts counts;
    for (const auto& [words, topics] : subscriptions) {
        for (const Uuid& topic : topics) {
            counts[topic] = static_cast<int32_t>(cluster_.topic(topic)->partitions.size());
        }
    }
    Targets targets = assignor_for(after)(subscribers, counts);
    for (const auto& [member, target] : targets) {
        const auto before = group_.targets().find(member);
        const bool is_same = before != group_.targets().end() && before->second == target;
        if (!is_same) records_.push_back(target_record(group_.id(), member, target));
    }
    records_.push_back(target_epoch_record(group_.id(), epoch_, terms_.now));
    return {epoch_, std::move(targets[after.id])};
}

}  // namespace ottla::coordinator
