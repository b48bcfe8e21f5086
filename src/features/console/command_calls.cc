// SPDX-License-Identifier: Apache-2.0
// The calls that do what `ottla client list`, `topic trash`, `topic undelete` and `user` do, with the same client code.
#include <array>
#include <string>
#include <utility>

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
    CO_TRY(const auto survey, co_await client::survey_trash(user.client(), id, user.deadline()));
    const auto found = survey.topics.find(id);
    if (found == survey.topics.end() || found->second.state != TrashState::deleted)
        co_return fail(ErrorCode::not_found, "the topic is no longer in the trash");
    const client::TrashedTopic& topic = found->second;
    if (options.name != topic.name && find_system_topic(options.name) != nullptr)
        co_return fail(ErrorCode::invalid_request, "that is the name of an internal topic");
    options.validates_only = true;
    CO_TRY_STATUS(co_await client::undelete_topic(user.client(), topic, options, user.deadline()));
    std::string warning;
    if (options.name == topic.name) {
        const auto aborted =
            co_await client::abort_transactions_in(user.client(), topic.name, user.deadline());
        if (!aborted)
            warning = "Failed to abort the running transactions that wrote to it: " +
                      aborted.error().detail;
    }
    options.validates_only = false;
    CO_TRY_STATUS(co_await client::undelete_topic(user.client(), topic, options, user.deadline()));
    co_return JsonWriter().open('{').key("warning").text(warning).close('}').take();
}

/// For both mechanisms, so that no old password stays valid.
JsonTask set_password(UserClient& user, std::string name, std::string password) {
    client::Users users(user.client());
    for (const auto mechanism :
         {security::ScramMechanism::sha256, security::ScramMechanism::sha512}) {
        const client::UserCredential credential{name, mechanism, security::kLeastIterations};
        CO_TRY_STATUS(co_await users.set(credential, password, user.deadline()));
    }
    co_return "{}";
}

JsonTask delete_user(UserClient& user, std::string name) {
    client::Users users(user.client());
    bool has_deleted = false;
    for (const auto mechanism :
         {security::ScramMechanism::sha256, security::ScramMechanism::sha512}) {
        const Status removed = co_await users.remove(name, mechanism, user.deadline());
        if (!removed && removed.error().code != ErrorCode::resource_not_found)
            co_return std::unexpected(removed.error());
        has_deleted = has_deleted || removed;
    }
    if (!has_deleted) co_return fail(ErrorCode::not_found, "this user does not exist");
    co_return "{}";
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
    const Uuid id = parse_uuid(params.text("id").value_or("")).value_or(Uuid());
    if (id.is_zero()) co_return fail(ErrorCode::invalid_request, "id must be a topic id");
    client::UndeleteOptions options;
    CO_TRY(options.name, name_in(params, "name"));
    UserClient user(caller, calls.node_view());
    co_return co_await user.finish(undelete(user, id, std::move(options)));
}

JsonTask call_set_user(Calls& calls, Caller& caller, const Json& params) {
    CO_TRY(std::string name, name_in(params, "name"));
    CO_TRY(std::string password, name_in(params, "password"));
    UserClient user(caller, calls.node_view());
    co_return co_await user.finish(set_password(user, std::move(name), std::move(password)));
}

JsonTask call_delete_user(Calls& calls, Caller& caller, const Json& params) {
    CO_TRY(std::string name, name_in(params, "name"));
    UserClient user(caller, calls.node_view());
    co_return co_await user.finish(delete_user(user, std::move(name)));
}

}  // namespace ottla::console
