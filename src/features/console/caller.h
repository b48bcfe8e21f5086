// SPDX-License-Identifier: Apache-2.0
// Caller: the user of one console call, on the node that runs it. It sends Kafka requests to this node's own handlers
// with the user's principal and the browser's address, so authorization, the audit log and quotas apply as they do to
// any client. Belongs to shard 0.
#pragma once

#include <string>

#include "base/json.h"
#include "contracts/console_calls.h"
#include "protocol/message.h"
#include "server/context.h"
#include "web/local_client.h"

namespace ottla::console {

/// The body of a request, from the field names of Kafka's message definitions. `validates_only` sets the field of that name.
Result<Buffer> request_from_json(protocol::ApiKey key,
                                 int16_t version,
                                 const Json& fields,
                                 bool validates_only = false);

class Caller {
public:
    /// `call` outlives it.
    Caller(server::Frontend& frontend, const broker::ConsoleCall& call, bool is_remote_browser);

    [[nodiscard]] server::Frontend& frontend() const { return frontend_; }
    [[nodiscard]] const broker::Services& services() const { return frontend_.services(); }
    [[nodiscard]] Runtime& runtime() const { return frontend_.runtime(); }
    [[nodiscard]] const broker::ConsoleCall& call() const { return call_; }
    [[nodiscard]] security::Actor actor() const { return client_.session().actor(); }
    /// The user, for requests to the active controller.
    [[nodiscard]] controller::Asker identity() const;
    /// For calls that only filter what they list, which the audit log does not record.
    [[nodiscard]] bool may(security::Operation operation,
                           security::ResourceType type,
                           std::string_view name) const;
    [[nodiscard]] bool may_describe(security::ResourceType type, std::string_view name) const {
        return may(security::Operation::describe, type, name);
    }
    /// Whether a response may quote the cluster's settings and ACLs.
    [[nodiscard]] bool may_see_settings() const;
    /// The topic that `params` names. Only a user who may describe it learns whether it exists.
    [[nodiscard]] Result<metadata::TopicPtr> topic_in(const Json& params) const;

    /// Takes the body of a request and returns that of the response.
    Task<Result<Buffer>> send(protocol::ApiKey key, int16_t version, Buffer body) {
        return client_.send(key, version, std::move(body));
    }
    /// The same in JSON. See `request_from_json`.
    Task<Result<std::string>> send_json(protocol::ApiKey key,
                                        int16_t version,
                                        const Json& fields,
                                        bool validates_only);

private:
    server::Frontend& frontend_;
    const broker::ConsoleCall& call_;
    const bool is_remote_browser_;
    web::LocalClient client_;
};

}  // namespace ottla::console
