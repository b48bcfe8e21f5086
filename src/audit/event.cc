// SPDX-License-Identifier: Apache-2.0
#include "audit/event.h"

#include <fmt/format.h>

#include <chrono>

#include "base/json_writer.h"
#include "base/sensitive_settings.h"
#include "protocol/api_table.h"

namespace ottla::audit {

namespace {

/// An empty value is left out.
void add(JsonWriter& members, std::string_view name, std::string_view value) {
    if (value.empty()) return;
    std::string limited(value.substr(0, kMaxValueBytes));
    if (limited.size() < value.size()) limited += "...";
    members.key(name).text(limited);
}

std::string rule_of(const Decision& decision, const security::Authorizer* authorizer) {
    if (decision.operation == security::Operation::unknown) return "no permission needed";
    if (authorizer == nullptr) return "no authorizer";
    const security::Verdict verdict =
        authorizer->explain(decision.actor, decision.operation, decision.type, decision.resource);
    using enum security::Verdict::Ground;
    switch (verdict.ground) {
        case super_user: return "super.users";
        case rule: return to_string(*verdict.rule);
        case nothing_ruled: return "allow.everyone.if.no.acl.found";
        case no_rule_allows: break;
    }
    return "no rule allows it";
}

}  // namespace

std::string describe(const Decision& decision, const security::Authorizer* authorizer) {
    JsonWriter members;
    add(members, "event", "authorization");
    add(members, "result", decision.allowed ? "allowed" : "denied");
    add(members, "principal", decision.actor.principal);
    add(members, "host", decision.actor.host);
    add(members, "client_id", decision.client_id);
    add(members, "listener", decision.listener);
    add(members, "api",
        decision.http_api.empty() ? protocol::find_api(static_cast<int16_t>(decision.api))->name
                                  : decision.http_api);
    if (decision.operation != security::Operation::unknown) {
        add(members, "operation", name_of(decision.operation));
    }
    add(members, "resource_type", name_of(decision.type));
    add(members, "resource", decision.resource);
    add(members, "request", decision.request);
    add(members, "rule", rule_of(decision, authorizer));
    return members.take();
}

std::string describe(const Login& login) {
    JsonWriter members;
    add(members, "event", "authentication");
    add(members, "result", login.allowed ? "allowed" : "denied");
    if (!login.user.empty()) add(members, "principal", fmt::format("User:{}", login.user));
    add(members, "host", login.host);
    add(members, "listener", login.listener);
    add(members, "mechanism", login.mechanism);
    if (login.by_token) add(members, "credential", "delegation token");
    add(members, "reason", login.reason);
    return members.take();
}

std::string describe(const ConsoleChange& change) {
    JsonWriter members;
    add(members, "event", change.event);
    add(members, "result", change.error.empty() ? "done" : "failed");
    add(members, "principal", change.actor.principal);
    add(members, "host", change.actor.host);
    add(members, "api", change.api);
    add(members, "request", without_url_logins(change.request));
    add(members, "reason", without_url_logins(change.error));
    return members.take();
}

std::string describe(const AutomaticChange& change) {
    JsonWriter members;
    add(members, "event", "automatic");
    add(members, "result", change.is_committed ? "done" : "unknown");
    add(members, "cause", change.cause);
    add(members, "request", change.changes);
    return members.take();
}

void append_item(std::vector<std::string>& lines, std::string_view item) {
    constexpr std::string_view kSeparator = "; ";
    if (lines.empty() || lines.back().size() + kSeparator.size() + item.size() > kMaxValueBytes) {
        lines.emplace_back(item);
    } else {
        lines.back().append(kSeparator).append(item);
    }
}

std::string with_time(WallTime time, std::string_view members) {
    const std::chrono::milliseconds since_epoch(time.value());
    const auto days = std::chrono::floor<std::chrono::days>(since_epoch);
    const std::chrono::year_month_day date{std::chrono::sys_days(days)};
    const std::chrono::hh_mm_ss of_day(since_epoch - days);
    const std::string text =
        fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                    static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                    of_day.hours().count(), of_day.minutes().count(), of_day.seconds().count(),
                    of_day.subseconds().count());
    return JsonWriter().key("time").text(text).raw(members).take();
}

}  // namespace ottla::audit
