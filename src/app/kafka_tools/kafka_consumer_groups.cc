// SPDX-License-Identifier: Apache-2.0
// kafka-consumer-groups --list|--describe|--delete|--reset-offsets|--delete-offsets|--validate-regex
// kafka-share-groups and kafka-streams-groups have the same actions, except for the last.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>

#include "app/cli/group_view.h"
#include "app/cli/repeated_notices.h"
#include "app/kafka_tools/group_tables.h"
#include "app/kafka_tools/internal_topic_choice.h"
#include "app/kafka_tools/kafka_tools.h"
#include "app/kafka_tools/offset_file.h"
#include "base/java_text.h"
#include "coordinator/topic_pattern.h"
#include "ottla/settings.h"

namespace ottla::app {

namespace consumer_groups_tool {
namespace {

using client::GroupKind;

/// What Kafka's tables have where there is nothing.
constexpr std::string_view kNothing = "-";
constexpr size_t kLeastName = 15;

template <class T>
std::string text_of(const std::optional<T>& value) {
    if (!value) return std::string(kNothing);
    if constexpr (std::is_same_v<T, Offset>) {
        return std::to_string(value->value());
    } else {
        return std::to_string(*value);
    }
}
std::string text_of(const std::string& text) { return text.empty() ? std::string(kNothing) : text; }

using Line = std::vector<std::string>;

/// A line for each, the first one being the heads; names make their columns wider.
std::string table(const std::vector<Line>& lines, std::vector<size_t> least) {
    for (const Line& line : lines) {
        for (size_t i = 0; i < least.size(); ++i)
            least[i] = std::max(least[i], escaped(line[i]).size());
    }
    std::string text;
    for (const Line& line : lines) text += "\n" + columns(least, line);
    return text + "\n";
}

/// The groups that an action is about: those named, or all of their kind.
struct GroupChoice {
    GroupKind kind = GroupKind::consumer;
    std::vector<std::string> names;  ///< empty: all
    [[nodiscard]] std::optional<std::string> only_one() const {
        return names.size() == 1 ? std::optional(names.front()) : std::nullopt;
    }
};
Result<GroupChoice> take_groups(Arguments& arguments, GroupKind kind) {
    GroupChoice choice{.kind = kind};
    TRY(choice.names, arguments.options("--group"));
    if (arguments.flag("--all-groups") != choice.names.empty()) {
        return fail(ErrorCode::invalid_argument,
                    "specify the groups: one or more --group GROUP, or --all-groups");
    }
    return choice;
}

Task<Result<std::vector<client::ListedGroup>>> groups_of_kind(Session session,
                                                              GroupKind kind,
                                                              Status* completeness = nullptr) {
    client::Groups groups(session.client);
    CO_TRY(auto listed, co_await groups.list(session.deadline(), completeness));
    std::erase_if(listed, [kind](const auto& group) {
        return kind == GroupKind::consumer ? !group.is_of_consumers()
                                           : group.type != kind_name(kind);
    });
    co_return listed;
}

Task<Result<std::vector<std::string>>> names_of(Session session, GroupChoice choice) {
    if (!choice.names.empty()) co_return choice.names;
    CO_TRY(const auto listed, co_await groups_of_kind(session, choice.kind));
    std::vector<std::string> names;
    for (const client::ListedGroup& group : listed) names.push_back(group.id);
    co_return names;
}

/// As a sentence begins with it.
std::string kind_title(GroupKind kind) {
    if (kind == GroupKind::consumer) return "Consumer";
    return kind == GroupKind::share ? "Share" : "Streams";
}

std::string states_of(GroupKind kind) {
    if (kind == GroupKind::share) return "Stable, Empty, Dead";
    if (kind == GroupKind::streams) return "Stable, Empty, NotReady, Assigning, Reconciling, Dead";
    return "Stable, Empty, PreparingRebalance, CompletingRebalance, Assigning, Reconciling, Dead";
}

/// Keeps the tools for share and streams groups from changing a group of another kind.
Task<Status> check_kind(Session session, std::string name, GroupKind kind) {
    if (kind == GroupKind::consumer) co_return Status{};
    CO_TRY_STATUS(co_await describe_group(session.client, name, kind, session.deadline()));
    co_return Status{};
}

class List final : public Command {
public:
    GroupKind kind = GroupKind::consumer;
    std::optional<std::string> states;  ///< "" for all: then the column is shown
    std::optional<std::string> types;

    Task<Status> run(Session session) override {
        CO_TRY_STATUS(check("--state", states, states_of(kind)));
        CO_TRY_STATUS(check("--type", types, "Classic, Consumer"));
        Status completeness;
        CO_TRY(const auto listed, co_await groups_of_kind(session, kind, &completeness));
        std::vector<Line> lines{{"GROUP"}};
        if (types) lines.front().emplace_back("TYPE");
        if (states) lines.front().emplace_back("STATE");
        for (const client::ListedGroup& group : listed) {
            if (!lets_in(types, group.type) || !lets_in(states, group.state)) continue;
            Line& line = lines.emplace_back(Line{group.id});
            if (types) line.push_back(capital(group.type));
            if (states) line.push_back(group.state);
        }
        if (!types && !states) lines.erase(lines.begin());
        print_lines(lines);
        co_return completeness;
    }

private:
    static std::string capital(std::string text) {
        return text.replace(0, 1, ascii_upper(text.substr(0, 1)));
    }
    static bool lets_in(const std::optional<std::string>& filter, const std::string& word) {
        if (!filter || filter->empty()) return true;
        const std::vector<std::string> words = split_list(ascii_lower(*filter));
        return std::ranges::find(words, ascii_lower(word)) != words.end();
    }
    static Status check(std::string_view option,
                        const std::optional<std::string>& filter,
                        const std::string& known) {
        for (const std::string& word : split_list(filter.value_or(""))) {
            if (lets_in(known, word)) continue;
            return fail(ErrorCode::invalid_argument,
                        fmt::format("{} {}: must be one of {}", option, word, known));
        }
        return {};
    }
    void print_lines(const std::vector<Line>& lines) const {
        const size_t gap = kind == GroupKind::consumer ? 10 : 0;
        std::vector<size_t> widths{0};
        for (const Line& line : lines) {
            widths.resize(line.size(), 20);
            widths[0] = std::max({widths[0], kLeastName + gap, line[0].size() + gap});
        }
        std::string text;
        for (const Line& line : lines) text += columns(widths, line) + "\n";
        print(text);
    }
};

/// Says what scripts look for, on standard error as Kafka does.
void tell_state(const client::DescribedGroup& group) {
    if (group.state == "Empty") {
        print_error(fmt::format("\n{} group '{}' has no active members.\n", kind_title(group.kind),
                                escaped(group.id)));
    } else if (group.state != "Stable" && group.kind == GroupKind::consumer) {
        print_error(
            fmt::format("\nWarning: Consumer group '{}' is rebalancing.\n", escaped(group.id)));
    }
}

using Aspect = GroupAspect;

class Describe final : public Command {
public:
    GroupChoice choice;
    Aspect aspect = Aspect::offsets;
    bool verbose = false;

    Task<Status> run(Session session) override {
        CO_TRY(const auto names, co_await names_of(session, choice));
        for (const std::string& name : names) {
            const auto view =
                co_await view_group(session.client, name, choice.kind, session.deadline());
            if (!view && view.error().code == ErrorCode::group_id_not_found) {
                co_return fail(view.error().code, fmt::format("{} group '{}' does not exist.",
                                                              kind_title(choice.kind), name));
            }
            if (!view) co_return std::unexpected(view.error());
            if (choice.kind != GroupKind::share || aspect != Aspect::offsets)
                tell_state(view->group);
            if (choice.kind == GroupKind::share) print(share_group_table(*view, aspect, verbose));
            if (choice.kind == GroupKind::streams) {
                CO_TRY(const std::string text,
                       co_await streams_group_table(session, *view, aspect, verbose));
                print(text);
            }
            if (choice.kind != GroupKind::consumer) continue;
            if (aspect == Aspect::offsets) print(offsets_of(*view));
            if (aspect == Aspect::members) print(members_of(view->group));
            if (aspect == Aspect::state) print(state_of(view->group));
        }
        co_return Status{};
    }

private:
    [[nodiscard]] std::string offsets_of(const GroupView& view) const {
        std::vector<Line> lines{{"GROUP", "TOPIC", "PARTITION", "CURRENT-OFFSET", "LOG-END-OFFSET",
                                 "LAG", "CONSUMER-ID", "HOST", "CLIENT-ID"}};
        for (const GroupRow& row : view.rows) {
            if (!row.partition) continue;
            lines.push_back({view.group.id, row.partition->topic,
                             std::to_string(row.partition->partition.value()),
                             text_of(row.committed), text_of(row.log_end), text_of(row.lag()),
                             text_of(row.member_id), text_of(row.host), text_of(row.client_id)});
            if (!verbose) continue;
            const auto epoch = view.committed_epochs.find(*row.partition);
            const bool is_known = epoch != view.committed_epochs.end();
            lines.back().insert(lines.back().begin() + 3,
                                text_of(is_known ? std::to_string(epoch->second) : ""));
        }
        if (lines.size() == 1) return {};
        std::vector<size_t> widths{kLeastName, kLeastName, 10,         15, 15,
                                   15,         kLeastName, kLeastName, 0};
        if (verbose) {
            lines.front().insert(lines.front().begin() + 3, "LEADER-EPOCH");
            widths.insert(widths.begin() + 3, 15);
        }
        return table(lines, std::move(widths));
    }

    /// "orders:0,1;payments:2"
    static std::string assignment_of(const std::vector<TopicPartition>& partitions) {
        return text_of(assignment_text(partitions));
    }

    [[nodiscard]] std::string members_of(const client::DescribedGroup& group) const {
        const bool has_static = std::ranges::any_of(
            group.members, [](const auto& member) { return member.instance_id.has_value(); });
        Line heads{"GROUP", "CONSUMER-ID", "HOST", "CLIENT-ID", "#PARTITIONS"};
        std::vector<size_t> widths{kLeastName, kLeastName, kLeastName, kLeastName, 15};
        if (has_static) {
            heads.insert(heads.begin() + 2, "GROUP-INSTANCE-ID");
            widths.insert(widths.begin() + 2, 17);
        }
        if (verbose) {
            heads.insert(heads.end(), {"CURRENT-EPOCH", "CURRENT-ASSIGNMENT", "TARGET-EPOCH",
                                       "TARGET-ASSIGNMENT"});
            widths.insert(widths.end(), {15, 20, 15, 20});
        }
        std::vector<Line> lines{heads};
        for (const auto& member : group.members) {
            Line line{group.id, member.id, member.host, member.client_id,
                      std::to_string(member.assigned.size())};
            if (has_static) line.insert(line.begin() + 2, member.instance_id.value_or(""));
            if (verbose) {
                line.insert(line.end(),
                            {text_of(member.epoch), assignment_of(member.assigned),
                             text_of(group.target_epoch), assignment_of(member.target)});
            }
            lines.push_back(std::move(line));
        }
        return lines.size() == 1 ? std::string() : table(lines, std::move(widths));
    }

    [[nodiscard]] std::string state_of(const client::DescribedGroup& group) const {
        const std::string coordinator =
            fmt::format("{}  ({})", to_string(group.endpoint), group.coordinator.value());
        Line heads{"GROUP", "COORDINATOR (ID)", "ASSIGNMENT-STRATEGY", "STATE", "#MEMBERS"};
        Line line{group.id, coordinator, text_of(group.assignor), group.state,
                  std::to_string(group.members.size())};
        std::vector<size_t> widths{kLeastName, 25, 20, 20, 0};
        if (verbose) {
            heads.insert(heads.end() - 1, {"GROUP-EPOCH", "TARGET-ASSIGNMENT-EPOCH"});
            line.insert(line.end() - 1, {text_of(group.epoch), text_of(group.target_epoch)});
            widths = {kLeastName, 25, 20, 20, 15, 25, 0};
        }
        return table({heads, line}, std::move(widths));
    }
};

class Delete final : public Command {
public:
    InternalTopicChoice internal_topics;
    GroupChoice choice;

    Task<Status> run(Session session) override {
        CO_TRY(const auto names, co_await names_of(session, choice));
        std::vector<std::string> deleted;
        Status done;
        for (const std::string& name : names) {
            const Status removed = co_await remove(session, name);
            if (removed) deleted.push_back(escaped(name));
            if (!removed && done) done = removed;
        }
        if (!deleted.empty()) {
            const std::string list = fmt::to_string(
                fmt::join(deleted, choice.kind == GroupKind::consumer ? ", " : "', '"));
            print(fmt::format("Deletion of requested {} groups ('{}') was successful.\n",
                              kind_name(choice.kind), list));
            if (internal_topics.is_all) {
                print(
                    fmt::format("Deletion of associated internal topics of the streams groups "
                                "('{}') was successful.\n",
                                list));
            }
        }
        co_return done;
    }

private:
    Task<Status> remove(Session session, std::string name) {
        CO_TRY_STATUS(co_await check_kind(session, name, choice.kind));
        CO_TRY(auto topics, co_await internal_topics.resolve(session, name));
        client::Groups groups(session.client);
        CO_TRY_STATUS(co_await groups.remove(name, session.deadline()));
        co_return co_await delete_internal_topics(session, std::move(topics));
    }
};

/// All groups are planned before the first is changed. An active one does not hold up the others.
class Reset final : public Command {
public:
    GroupChoice choice;
    ResetWish wish;
    std::optional<OffsetFile> from_file;
    bool exports = false;
    InternalTopicChoice internal_topics;

    Task<Status> run(Session session) override {
        CO_TRY(const auto names, co_await names_of(session, choice));
        if (from_file) {
            CO_TRY(listed_, co_await from_file->select(session, names, choice.names.empty()));
        }
        Status last_failure;
        RepeatedNotices failures;
        const auto skip = [&](const Error& error) {
            if (!last_failure) failures.add("not reset", error_text(last_failure.error()));
            last_failure = std::unexpected(error);
        };
        std::map<std::string, Plan> plans;
        for (const std::string& name : names) {
            if (from_file && choice.names.empty() && !listed_.contains(name)) continue;
            auto plan = co_await plan_group(session, name);
            if (plan) {
                plans[name] = *std::move(plan);
            } else if (plan.error().code == ErrorCode::non_empty_group ||
                       (choice.names.empty() && !from_file)) {
                skip(plan.error());
            } else {
                co_return std::unexpected(plan.error());
            }
        }
        for (auto& [name, plan] : plans) {
            const Status done = co_await carry_out(session, name, std::move(plan));
            if (!done) skip(done.error());
        }
        if (!last_failure && planned_.empty()) co_return last_failure;
        print(exports ? offset_csv(planned_, !choice.only_one()) : planned_table());
        if (!wish.execute)
            print_error(
                "Dry run, nothing was changed: add --execute to apply this "
                "plan.\n");
        co_return last_failure;
    }

private:
    struct Plan {
        std::vector<PlannedOffset> offsets;
        std::vector<std::string> topics_to_delete;
    };

    Task<Result<Plan>> plan_group(Session session, std::string group) {
        if (choice.kind == GroupKind::streams)
            CO_TRY_STATUS(co_await check_kind(session, group, choice.kind));
        CO_TRY(auto topics, co_await internal_topics.resolve(session, group));
        ResetWish own = wish;
        if (from_file) {
            const auto found = listed_.find(group);
            if (found == listed_.end()) {
                co_return fail(ErrorCode::not_found,
                               fmt::format("--from-file has no offsets for group {}", group));
            }
            own.listed = found->second;
        }
        CO_TRY(auto offsets,
               co_await plan_reset(session.client, group, choice.kind, own, session.deadline()));
        co_return Plan{std::move(offsets), std::move(topics)};
    }

    Task<Status> carry_out(Session session, std::string group, Plan plan) {
        if (wish.execute) {
            CO_TRY_STATUS(co_await commit_plan(session.client, group, choice.kind, plan.offsets,
                                               session.deadline()));
            CO_TRY_STATUS(
                co_await delete_internal_topics(session, std::move(plan.topics_to_delete)));
        }
        for (const PlannedOffset& one : plan.offsets) planned_[group][one.partition] = one.to;
        co_return Status{};
    }

    [[nodiscard]] std::string planned_table() const {
        std::vector<Line> lines{{"GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"}};
        for (const auto& [group, offsets] : planned_) {
            for (const auto& [where, offset] : offsets) {
                lines.push_back({group, where.topic, std::to_string(where.partition.value()),
                                 std::to_string(offset.value())});
            }
        }
        const size_t width = choice.kind == GroupKind::share ? kLeastName : 30;
        return table(lines, {width, width, 10, 15});
    }

    OffsetsByGroup listed_;
    OffsetsByGroup planned_;
};

class DeleteOffsets final : public Command {
public:
    GroupKind kind = GroupKind::consumer;
    std::string group;
    std::vector<TopicChoice> topics;

    Task<Status> run(Session session) override {
        CO_TRY_STATUS(co_await check_kind(session, group, kind));
        CO_TRY(auto partitions, co_await partitions_of(session.client, topics, session.deadline()));
        client::Groups groups(session.client);
        if (topics.empty()) {
            CO_TRY(const auto committed, co_await groups.committed(group, session.deadline()));
            for (const auto& [partition, offset] : committed) partitions.push_back(partition);
        }
        CO_TRY(const auto results,
               co_await groups.forget_offsets(group, std::move(partitions), session.deadline()));
        std::vector<Line> lines{{"TOPIC", "PARTITION", "STATUS"}};
        Status done;
        for (const auto& [partition, code] : results) {
            const bool is_done = code == ErrorCode::none;
            lines.push_back({partition.topic, std::to_string(partition.partition.value()),
                             is_done ? "Successful" : fmt::format("Error: {}", name_of(code))});
            if (is_done || !done) continue;
            done = fail(code, fmt::format("some offsets of group {} could not be deleted: {}",
                                          group, name_of(code)));
        }
        if (done)
            print(fmt::format("Request succeeded for deleting offsets from group {}.\n",
                              escaped(group)));
        print(table(lines, {kLeastName, 10, 15}));
        co_return done;
    }
};

class DeleteShareOffsets final : public Command {
public:
    std::string group;
    std::vector<std::string> topics;

    Task<Status> run(Session session) override {
        CO_TRY(const auto results,
               co_await delete_share_offsets(session.client, group, topics, session.deadline()));
        std::vector<Line> lines{{"TOPIC", "STATUS"}};
        Status done;
        for (const auto& [topic, code] : results) {
            lines.push_back({topic, code == ErrorCode::none
                                        ? "Successful"
                                        : fmt::format("Error: {}", name_of(code))});
            if (done) done = client::check_group(group, wire_code(code), topic);
        }
        print(table(lines, {kLeastName, 0}));
        co_return done;
    }
};

Result<std::unique_ptr<Command>> read_describe(Arguments& arguments, GroupKind kind) {
    auto describe = std::make_unique<Describe>();
    TRY(describe->choice, take_groups(arguments, kind));
    if (kind == GroupKind::streams && arguments.flag("--topology")) {
        return usage_error(
            "--topology needs a broker plugin that stores topology descriptions (KIP-1331), which "
            "Ottla does not have; the console shows a group's subtopologies and their topics");
    }
    const bool offsets = arguments.flag("--offsets");
    const bool members = arguments.flag("--members");
    const bool state = arguments.flag("--state");
    if (int{offsets} + int{members} + int{state} > 1) {
        return fail(ErrorCode::invalid_argument,
                    "--offsets, --members and --state cannot be used together");
    }
    if (members) describe->aspect = Aspect::members;
    if (state) describe->aspect = Aspect::state;
    describe->verbose = arguments.flag("--verbose");
    return describe;
}

Result<std::unique_ptr<Command>> read_reset(Arguments& arguments, GroupKind kind) {
    auto reset = std::make_unique<Reset>();
    TRY(reset->choice, take_groups(arguments, kind));
    if (kind == GroupKind::streams) {
        TRY(reset->internal_topics, InternalTopicChoice::take(arguments));
    }
    reset->exports = arguments.flag("--export");
    TRY(const auto file, arguments.option("--from-file"));
    if (!file) {
        TRY(reset->wish, take_reset_wish(arguments));
        return reset;
    }
    arguments.flag("--all-topics");
    TRY(const auto topics, take_topic_choices(arguments));
    TRY(reset->wish.execute, take_execute(arguments));
    TRY(reset->from_file, OffsetFile::read(*file, reset->choice.only_one(), topics));
    return reset;
}

Result<std::unique_ptr<Command>> read_action(Arguments& arguments, GroupKind kind) {
    constexpr std::array<std::string_view, 5> kActions = {"--list", "--describe", "--delete",
                                                          "--reset-offsets", "--delete-offsets"};
    TRY(const std::string_view action, take_action(arguments, kActions));
    if (action == "--describe") return read_describe(arguments, kind);
    if (action == "--reset-offsets") return read_reset(arguments, kind);
    if (action == "--list") {
        auto list = std::make_unique<List>();
        list->states = arguments.flag_or_option("--state");
        list->kind = kind;
        if (kind == GroupKind::consumer) list->types = arguments.flag_or_option("--type");
        return list;
    }
    if (action == "--delete") {
        auto remove = std::make_unique<Delete>();
        TRY(remove->choice, take_groups(arguments, kind));
        if (kind == GroupKind::streams) {
            TRY(remove->internal_topics, InternalTopicChoice::take(arguments));
        }
        return remove;
    }
    if (kind == GroupKind::share) {
        auto remove = std::make_unique<DeleteShareOffsets>();
        TRY(remove->group, required_option(arguments, "--group"));
        TRY(remove->topics, arguments.options("--topic"));
        if (remove->topics.empty()) return usage_error("--delete-offsets needs --topic");
        return remove;
    }
    auto forget = std::make_unique<DeleteOffsets>();
    forget->kind = kind;
    const bool is_all = kind == GroupKind::streams && arguments.flag("--all-topics");
    TRY(const auto group, arguments.option("--group"));
    TRY(forget->topics, take_topic_choices(arguments));
    if (!group || forget->topics.empty() != is_all) {
        return fail(ErrorCode::invalid_argument, "--delete-offsets needs --group and --topic");
    }
    forget->group = *group;
    return forget;
}

template <GroupKind Kind>
Result<std::unique_ptr<Command>> read_command(Arguments& arguments) {
    return read_action(arguments, Kind);
}

/// By RE2, as coordinators read subscriptions (KIP-848). A broker may be named, but is not asked.
Status validate_regex(const std::string& text, Arguments& arguments) {
    TRY_STATUS(arguments.option("--bootstrap-server"));
    TRY_STATUS(arguments.option("--command-config"));
    TRY_STATUS(arguments.finish());
    TRY_STATUS(coordinator::TopicPattern::parse(text));
    print(fmt::format("The regular expression `{}` is valid.\n", text));
    return {};
}

}  // namespace
}  // namespace consumer_groups_tool

int kafka_consumer_groups(Arguments arguments) {
    const auto regex = arguments.option("--validate-regex");
    if (!regex) return complain(regex.error());
    if (!*regex)
        return run_kafka_tool(std::move(arguments),
                              consumer_groups_tool::read_command<client::GroupKind::consumer>);
    const Status valid = consumer_groups_tool::validate_regex(**regex, arguments);
    return valid ? 0 : complain(valid.error());
}

int kafka_share_groups(Arguments arguments) {
    return run_kafka_tool(std::move(arguments),
                          consumer_groups_tool::read_command<client::GroupKind::share>);
}

int kafka_streams_groups(Arguments arguments) {
    arguments.alias("--input-topic", "--topic");
    arguments.alias("--all-input-topics", "--all-topics");
    return run_kafka_tool(std::move(arguments),
                          consumer_groups_tool::read_command<client::GroupKind::streams>);
}

}  // namespace ottla::app
