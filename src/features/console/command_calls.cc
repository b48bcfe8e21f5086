// SPDX-License-Identifier: Apache-2.0
// The calls that do what `ottla client list`, `topic trash`, `topic undelete` and `user` do, with the same client code.
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/coordinator_topics.h"
#include "base/json_writer.h"
#include "base/uuid.h"
#include "client/access.h"
#include "client/client_list.h"
#include "client/trash.h"
#include "features/console/calls.h"
#include "features/console/user_client.h"
#include "ottla/workers.h"

namespace ottla::console {

namespace {

JsonTask undelete(UserClient& user, Uuid id, client::UndeleteOptions options) {
    // A preview does not keep the topic in the trash.
    const Uuid held = options.validates_only ? Uuid() : id;
    CO_TRY(const auto survey, co_await client::survey_trash(user.client(), held, user.deadline()));
    const auto found = survey.topics.find(id);
    if (found == survey.topics.end() || found->second.state != TrashState::deleted)
        co_return fail(ErrorCode::not_found, "the topic is no longer in the trash");
    const client::TrashedTopic& topic = found->second;
    if (options.name != topic.name && find_system_topic(options.name) != nullptr)
        co_return fail(ErrorCode::invalid_request, "that is the name of an internal topic");
    const bool validates_only = std::exchange(options.validates_only, true);
    CO_TRY_STATUS(co_await client::undelete_topic(user.client(), topic, options, user.deadline()));
    if (validates_only) co_return "{}";
    std::string warning;
    if (options.name == topic.name) {
        const auto aborted =
            co_await client::abort_transactions_in(user.client(), topic.name, user.deadline());
        if (!aborted)
            warning = "Failed to abort the running transactions that wrote to it: " +
                      aborted.error().detail;
    }
    options.validates_only = false;
    CO_TRY(const auto result,
           co_await client::undelete_topic(user.client(), topic, options, user.deadline()));
    if (!result.ottla_warning.empty())
        warning.insert(0, result.ottla_warning + (warning.empty() ? "" : " "));
    co_return JsonWriter().open('{').key("warning").text(warning).close('}').take();
}

JsonTask run_undelete(Calls& calls, Caller& caller, const Json& params, bool validates_only) {
    const Uuid id = parse_uuid(params.text("id").value_or("")).value_or(Uuid());
    if (id.is_zero()) co_return fail(ErrorCode::invalid_request, "id must be a topic id");
    client::UndeleteOptions options;
    options.validates_only = validates_only;
    CO_TRY(options.name, name_in(params, "name"));
    UserClient user(caller, calls.node_view());
    co_return co_await user.finish(undelete(user, id, std::move(options)));
}

Result<std::vector<client::UserCredential>> credentials_in(const Json& params) {
    TRY(const std::string name, name_in(params, "name"));
    const auto invalid = [] {
        return fail(ErrorCode::invalid_request,
                    "credentials must have one or two mechanisms, with 4,096 to 16,384 iterations");
    };
    const Json* const given = params.find("credentials");
    if (given == nullptr || given->items().empty() || given->items().size() > 2) return invalid();
    std::vector<client::UserCredential> credentials;
    for (const Json& one : given->items()) {
        const int64_t mechanism = one.integer("mechanism").value_or(0);
        const int64_t iterations = one.integer("iterations").value_or(0);
        if ((mechanism != 1 && mechanism != 2) || iterations < security::kLeastIterations ||
            iterations > security::kMostIterations)
            return invalid();
        credentials.push_back({name, static_cast<security::ScramMechanism>(mechanism),
                               static_cast<int32_t>(iterations)});
    }
    return credentials;
}

/// Without a password, it removes them. A request can change only one credential of a user, but one call changes all,
/// because the first change may end the caller's own session.
JsonTask change_credentials(UserClient& user,
                            std::vector<client::UserCredential> credentials,
                            std::optional<std::string> password) {
    client::Users users(user.client());
    const Instant deadline = user.deadline();
    JsonWriter out;
    out.open('[');
    for (const client::UserCredential& one : credentials) {
        Task<Status> changing = password ? users.set(one, *password, deadline)
                                         : users.remove(one.user, one.mechanism, deadline);
        const Status changed = co_await std::move(changing);
        out.open('{').key("errorCode").number(changed ? 0 : wire_code(changed.error().code));
        out.key("errorMessage").text(changed ? "" : changed.error().detail).close('}');
    }
    co_return out.close(']').take();
}

}  // namespace

JsonTask call_clients(Calls& calls, Caller& caller, const Json& params) {
    constexpr int32_t kMaxClients = 1000;
    UserClient user(caller, calls.node_view());
    auto listing = client::list_clients(user.client(), params.text("topic").value_or(""),
                                        kMaxClients, user.deadline());
    CO_TRY(client::ClientList list, co_await user.finish(std::move(listing)));
    auto write = [&list] {
        const protocol::DescribeClusterResponse all{.ottla_clients = std::move(list.clients)};
        return JsonWriter()
            .open('{')
            .key("gaps")
            .list(list.gaps)
            .key("cluster")
            .raw(protocol::to_json(0, all))
            .close('}')
            .take();
    };
    co_return co_await run_on_worker(caller.runtime(), write);
}

JsonTask call_trash(Calls& calls, Caller& caller, const Json& /*params*/) {
    UserClient user(caller, calls.node_view());
    auto surveying = client::survey_trash(user.client(), Uuid(), user.deadline());
    CO_TRY(const client::TrashSurvey survey, co_await user.finish(std::move(surveying)));
    auto write = [&survey] {
        constexpr std::array kStates{"deleted", "unexplained", "purging"};
        JsonWriter out;
        out.open('{').key("gaps").list(survey.gaps).key("topics").open('[');
        for (const auto& [id, topic] : survey.topics) {
            out.open('{')
                .key("id")
                .text(to_string(id))
                .key("name")
                .text(topic.name)
                .key("state")
                .text(kStates.at(static_cast<size_t>(topic.state)));
            out.key("since")
                .number(topic.since_ms)
                .key("expires")
                .number(topic.expires_ms)
                .key("partitions")
                .number(topic.partitions);
            out.key("size")
                .number(topic.bytes)
                .key("isComplete")
                .flag(topic.is_complete())
                .close('}');
        }
        return out.close(']').close('}').take();
    };
    co_return co_await run_on_worker(caller.runtime(), write);
}

JsonTask call_undelete(Calls& calls, Caller& caller, const Json& params) {
    return run_undelete(calls, caller, params, /*validates_only=*/false);
}

JsonTask call_check_undelete(Calls& calls, Caller& caller, const Json& params) {
    return run_undelete(calls, caller, params, /*validates_only=*/true);
}

JsonTask call_set_user(Calls& calls, Caller& caller, const Json& params) {
    CO_TRY(auto credentials, credentials_in(params));
    CO_TRY(std::string password, name_in(params, "password"));
    UserClient user(caller, calls.node_view());
    co_return co_await user.finish(
        change_credentials(user, std::move(credentials), std::move(password)));
}

JsonTask call_delete_user(Calls& calls, Caller& caller, const Json& params) {
    CO_TRY(auto credentials, credentials_in(params));
    UserClient user(caller, calls.node_view());
    co_return co_await user.finish(change_credentials(user, std::move(credentials), std::nullopt));
}

}  // namespace ottla::console
