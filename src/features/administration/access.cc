// SPDX-License-Identifier: Apache-2.0
// Access rules and credentials. Without an authorizer rules are neither shown nor taken, although the metadata may
// keep some; of credentials is told who has which, never what they are.
#include <map>

#include "controller/acls.h"
#include "controller/refusal.h"
#include "features/administration/apis.h"
#include "ottla/workers.h"
#include "protocol/metadata_records.h"
#include "server/common.h"
#include "server/long_list.h"

namespace ottla::server {

namespace {

using protocol::DescribeUserScramCredentialsRequest;
using protocol::DescribeUserScramCredentialsResponse;
using UserAnswer = DescribeUserScramCredentialsResponse::DescribeUserScramCredentialsResult;

constexpr std::string_view kNoAuthorizer = "No Authorizer is configured.";

UserAnswer describe_user(const Context& context, const std::string& user) {
    UserAnswer answer;
    answer.user = user;
    const auto& credentials = context.image().scram_credentials;
    const metadata::ScramUser first{user, 0};
    for (auto at = credentials.lower_bound(first);
         at != credentials.end() && at->first.first == user; ++at) {
        answer.credential_infos.push_back({at->first.second, at->second->iterations});
    }
    if (answer.credential_infos.empty()) {
        answer.error_code = to_wire(ErrorCode::resource_not_found);
        answer.error_message = "Attempt to describe a user credential that does not exist: " + user;
    }
    return answer;
}

/// CreateAcls, DeleteAcls: the controller decides (controller/acls.h).
template <class Request>
Task<typename Request::Response> alter_acls(Context context, Request request) {
    if (context.access().authorizer() == nullptr) {
        co_return controller::refuse(request, {ErrorCode::security_disabled, std::string(kNoAuthorizer)});
    }
    auto asking = context.ask_controller(request);
    const auto answer = co_await std::move(asking);
    co_return answer ? *answer : controller::refuse(request, answer.error());
}

}  // namespace

Task<protocol::DescribeAclsResponse> handle_describe_acls(Context context,
                                                          protocol::DescribeAclsRequest request) {
    if (context.access().authorizer() != nullptr) {
        const metadata::ImagePtr image = context.services().metadata.image_pointer();
        auto describe = [&] { return controller::describe_acls(*image, request); };
        co_return co_await run_on_worker(context.runtime(), describe);
    }
    co_return controller::refuse(
        request, {ErrorCode::security_disabled, "No Authorizer is configured on the broker"});
}

Task<protocol::CreateAclsResponse> handle_create_acls(Context context,
                                                      protocol::CreateAclsRequest request) {
    return alter_acls(context, std::move(request));
}

Task<protocol::DeleteAclsResponse> handle_delete_acls(Context context,
                                                      protocol::DeleteAclsRequest request) {
    return alter_acls(context, std::move(request));
}

Task<protocol::AlterUserScramCredentialsResponse> handle_alter_user_scram_credentials(
    Context context, protocol::AlterUserScramCredentialsRequest request) {
    auto asking = context.ask_controller(request);
    const auto answer = co_await std::move(asking);
    co_return answer ? *answer : controller::refuse(request, answer.error());
}

Task<DescribeUserScramCredentialsResponse> handle_describe_user_scram_credentials(
    Context context, DescribeUserScramCredentialsRequest request) {
    // Nobody named is everybody.
    std::map<std::string, size_t> times;
    if (request.users) {
        for (const auto& user : *request.users) ++times[user.name];
    }
    if (times.empty()) {
        for (const auto& [user, credential] : context.image().scram_credentials)
            times[user.first] = 1;
    }
    DescribeUserScramCredentialsResponse response;
    LongList list(context, response, response.results);
    for (const auto& [user, count] : times) {
        if (list.is_slice_over()) co_await list.end_slice();
        if (count == 1) {
            response.results.push_back(describe_user(context, user));
            continue;
        }
        UserAnswer& answer = response.results.emplace_back();
        answer.user = user;
        answer.error_code = to_wire(ErrorCode::duplicate_resource);
        answer.error_message =
            "Cannot describe SCRAM credentials for the same user twice in a single request: " +
            user;
    }
    co_return response;
}

}  // namespace ottla::server
