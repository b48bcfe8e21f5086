// SPDX-License-Identifier: Apache-2.0
#include "app/cli/topic_trash.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "app/cli/config_changes.h"
#include "app/inspect/report.h"
#include "base/backoff.h"
#include "base/coordinator_topics.h"
#include "base/uuid.h"
#include "client/offsets.h"
#include "client/trash.h"

namespace ottla::app {

namespace trash_verbs {
namespace {

using client::TrashedTopic;
using client::TrashSurvey;

void warn_of_gaps(const TrashSurvey& survey) {
    for (const std::string& gap : survey.gaps) notice("part of the trash is unknown: " + gap);
}

Cell time_or_none(int64_t milliseconds) {
    constexpr int64_t kYear10000 = 253'402'300'800'000;
    return milliseconds > 0 && milliseconds < kYear10000 ? time_cell(milliseconds)
                                                         : Cell(std::monostate());
}

class List final : public Command {
public:
    Task<Status> run(Session session) override {
        constexpr std::array kStates{"deleted", "unexplained", "purging"};
        CO_TRY(const auto survey,
               co_await client::survey_trash(session.client, {}, session.deadline()));
        Rows rows{{"topic", "since", "state", "expires", "partitions", "complete", "bytes",
                   "has_remote", "brokers", "id"},
                  {}};
        for (const auto& [id, topic] : survey.topics) {
            std::set<int32_t> brokers;
            for (const auto& copy : topic.copies) brokers.insert(copy.broker_id);
            rows.rows.push_back({escaped(topic.name), time_or_none(topic.since_ms),
                                 std::string(kStates.at(static_cast<size_t>(topic.state))),
                                 time_or_none(topic.expires_ms), int64_t{topic.partitions},
                                 topic.is_complete(), topic.bytes, topic.has_remote_part,
                                 number_list({brokers.begin(), brokers.end()}), to_string(id)});
        }
        std::ranges::sort(rows.rows);
        print(render(rows, session.format));
        warn_of_gaps(survey);
        co_return Status();
    }
};

struct Selection {
    std::string name;
    std::optional<Uuid> id;

    /// An --id that no broker lists is returned too: only the remote store may have that topic.
    [[nodiscard]] Task<Result<Uuid>> resolve(Session session) const {
        CO_TRY(const auto survey,
               co_await client::survey_trash(session.client, {}, session.deadline()));
        if (id && survey.topics.contains(*id) && survey.topics.at(*id).name != name)
            co_return fail(ErrorCode::unknown_topic_id,
                           fmt::format("that id belongs to topic {}", survey.topics.at(*id).name));
        if (id) co_return *id;
        std::optional<Uuid> found;
        std::set<std::string> choices;
        for (const auto& [own, topic] : survey.topics) {
            const bool is_purging = topic.state == TrashState::purging;
            if (topic.name != name || (is_purging && found)) continue;
            found = own;
            if (!is_purging)
                choices.insert(fmt::format("{}: --id {}", plain_text(time_or_none(topic.since_ms)),
                                           to_string(own)));
        }
        if (choices.size() > 1) {
            co_return fail(ErrorCode::invalid_request,
                           fmt::format("the trash has {} topics named {}; choose one ({})",
                                       choices.size(), name, fmt::join(choices, "; ")));
        }
        if (found) co_return *found;
        warn_of_gaps(survey);
        co_return not_in_trash();
    }

    [[nodiscard]] std::unexpected<Error> not_in_trash() const {
        return fail(ErrorCode::not_found,
                    fmt::format("topic {} is not in the trash: it has expired, was purged or "
                                "undeleted, or was never kept; see `ottla topic trash`",
                                name));
    }
};

class Undelete final : public Command {
public:
    Selection selection;
    client::UndeleteOptions options;

    Task<Status> run(Session session) override {
        CO_TRY(const Uuid id, co_await selection.resolve(session));
        CO_TRY(const auto survey,
               co_await client::survey_trash(session.client, id, session.deadline()));
        warn_of_gaps(survey);
        has_gaps_ = !survey.gaps.empty();
        const auto found = survey.topics.find(id);
        if (found == survey.topics.end() || found->second.state == TrashState::purging)
            co_return selection.not_in_trash();
        const TrashedTopic& topic = found->second;
        CO_TRY_STATUS(co_await request(session, topic, /*validates_only=*/true));
        const Status fenced = co_await abort_transactions(session);
        if (!fenced)
            notice("failed to abort the running transactions that wrote to it: " +
                   error_text(fenced.error()));
        CO_TRY(const auto result, co_await request(session, topic, /*validates_only=*/false));
        if (!result.ottla_warning.empty()) notice(result.ottla_warning);
        CO_TRY_STATUS(co_await verify(session, result));
        notice(
            "committed offsets are not restored: set them with `ottla group reset-offsets`. "
            "Transactions that were open in the topic are aborted");
        if (topic.state == TrashState::unexplained)
            notice(
                "its settings were unknown, so it keeps every record: set them with `ottla topic "
                "alter`, and check its number of partitions");
        co_return Status();
    }

private:
    Task<Result<client::UndeleteResult>> request(Session session,
                                                 TrashedTopic topic,
                                                 bool validates_only) {
        options.validates_only = validates_only;
        auto result = co_await client::undelete_topic(session.client, std::move(topic), options,
                                                      session.deadline());
        if (result) co_return result;
        Error error = result.error();
        if (error.code == ErrorCode::topic_already_exists && !error.detail.starts_with("Topic id"))
            error.detail += " Choose another name with --as NAME.";
        if (error.code == ErrorCode::eligible_leaders_not_available) {
            error.detail +=
                has_gaps_ ? " Start the missing brokers." : " All registered brokers are running.";
            error.detail +=
                " A copy is also incomplete if segment files were removed from it."
                " A disk that was removed from log.dirs, or a broker that was unregistered, may "
                "have the rest: bring it back first. Or restore what is left with --accept-loss, "
                "which also gives up the copies that return later.";
        }
        co_return std::unexpected(std::move(error));
    }

    [[nodiscard]] Task<Status> abort_transactions(Session session) const {
        if (options.name != selection.name) co_return Status();
        const Instant deadline = session.client.runtime().now() + std::chrono::seconds(10);
        CO_TRY(const auto ids,
               co_await client::abort_transactions_in(session.client, options.name, deadline));
        for (const std::string& id : ids) notice("aborted the open transaction of " + id);
        co_return Status();
    }

    /// Waits until consumers can read up to the end of the logs that were chosen.
    [[nodiscard]] Task<Status> verify(Session session, client::UndeleteResult result) const {
        std::vector<TopicPartition> partitions;
        partitions.reserve(result.ottla_end_offsets.size());
        for (int32_t i = 0; i < std::ssize(result.ottla_end_offsets); ++i)
            partitions.push_back({options.name, PartitionIndex{i}});
        const auto is_short = [&result](const auto& end) {
            return end.second.value() <
                   result.ottla_end_offsets.at(static_cast<size_t>(end.first.partition.value()));
        };
        const Instant deadline = session.deadline();
        auto ends =
            co_await client::offsets_at(session.client, partitions, client::kLogEnd, deadline);
        Backoff backoff(session.client.runtime(), kDefaultBackoff);
        while (!ends || std::ranges::any_of(*ends, is_short)) {
            const bool is_denied =
                !ends && ends.error().code == ErrorCode::topic_authorization_failed;
            if (is_denied || !backoff.has_time(deadline)) {
                co_return fail(ErrorCode::request_timed_out,
                               fmt::format("topic {0} was undeleted, but its records cannot all be "
                                           "read yet ({1}); see `ottla topic describe {0}`",
                                           options.name,
                                           ends ? "too few replicas may be in sync"
                                                : error_text(ends.error())));
            }
            CO_TRY_STATUS(co_await backoff.sleep());
            session.client.forget(options.name);
            ends =
                co_await client::offsets_at(session.client, partitions, client::kLogEnd, deadline);
        }
        Rows rows{{"topic", "partition", "log_end", "complete"}, {}};
        for (const auto& [partition, end] : *ends) {
            const int32_t index = partition.partition.value();
            rows.rows.push_back({options.name, int64_t{index}, end.value(),
                                 !std::ranges::binary_search(result.ottla_incomplete, index)});
        }
        print(render(rows, session.format));
        co_return Status();
    }

    bool has_gaps_ = false;
};

class Purge final : public Command {
public:
    Selection selection;

    Task<Status> run(Session session) override {
        CO_TRY(const Uuid id, co_await selection.resolve(session));
        CO_TRY(auto survey, co_await client::survey_trash(session.client, {}, session.deadline()));
        if (!survey.topics.contains(id)) {
            const auto live =
                co_await session.client.topic(selection.name, false, session.deadline());
            if (live && live->id == id) co_return selection.not_in_trash();
            notice("no running broker has a log with that id");
        }
        CO_TRY_STATUS(co_await client::purge_topic(session.client, id, session.deadline()));
        const Instant deadline = session.deadline();
        Backoff backoff(session.client.runtime(), kDefaultBackoff);
        do {
            CO_TRY_STATUS(co_await backoff.sleep());
            CO_TRY(survey, co_await client::survey_purge(session.client, id, session.deadline()));
        } while ((survey.topics.contains(id) || !survey.purge_backlog.empty()) &&
                 session.client.runtime().now() < deadline);
        if (!survey.purge_backlog.empty()) survey.gaps.push_back(survey.purge_backlog);
        if (survey.topics.contains(id))
            survey.gaps.emplace_back("the brokers are still removing them");
        if (!survey.gaps.empty()) {
            co_return fail(
                ErrorCode::broker_not_available,
                fmt::format("the purge is recorded, but files may be left ({}); each broker "
                            "removes its own when it can. Check again with --id {}",
                            fmt::join(survey.gaps, "; "), to_string(id)));
        }
        print(render({{"purged", "id"}, {{selection.name, to_string(id)}}}, session.format));
        co_return Status();
    }
};

Result<Selection> read_selection(std::string_view verb, Arguments& arguments) {
    TRY(const auto id, arguments.option("--id"));
    const auto name = arguments.word();
    if (!name) return usage_error(fmt::format("topic {} requires a topic name", verb));
    Selection selection{*name, id ? parse_uuid(*id) : std::nullopt};
    if (id && selection.id.value_or(Uuid()).is_zero())
        return usage_error("--id takes a topic id, as `ottla topic trash` shows it");
    return selection;
}

Result<std::unique_ptr<Command>> read_undelete(Arguments& arguments) {
    auto command = std::make_unique<Undelete>();
    command->options.accepts_loss = arguments.flag("--accept-loss");
    TRY(const auto name, arguments.option("--as"));
    TRY(const auto configs, take_config_changes(arguments, "--config", "--delete-config"));
    for (const auto& [key, value] : configs) {
        if (!value) return usage_error("topic undelete has no option --delete-config");
        command->options.configs[key] = *value;
    }
    TRY(command->selection, read_selection("undelete", arguments));
    command->options.name = name.value_or(command->selection.name);
    if (name && *name != command->selection.name && find_system_topic(*name) != nullptr)
        return usage_error("--as cannot name an internal topic");
    return command;
}

}  // namespace
}  // namespace trash_verbs

Result<std::unique_ptr<Command>> read_trash_command(std::string_view verb, Arguments& arguments) {
    if (verb == "trash") return std::make_unique<trash_verbs::List>();
    if (verb == "undelete") return trash_verbs::read_undelete(arguments);
    if (verb != "purge") return nullptr;
    auto command = std::make_unique<trash_verbs::Purge>();
    TRY(command->selection, trash_verbs::read_selection(verb, arguments));
    return command;
}

}  // namespace ottla::app
