// SPDX-License-Identifier: Apache-2.0
#include "app/sandbox/lines.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/common/error_text.h"
#include "app/common/spelling.h"
#include "base/json.h"
#include "base/json_writer.h"
#include "base/printable.h"

namespace ottla::app::sandbox {
namespace {

/// In the order of Action.
constexpr std::string_view kActionNames[] = {"stop",  "kill",        "pause",  "resume",
                                             "start", "move_leader", "leader", "wait_for_group"};

std::unexpected<Error> wrong_line(std::string why) {
    return fail(ErrorCode::invalid_argument, std::move(why));
}

/// The fields of one line. `finish` refuses those that were not looked for.
class Fields {
public:
    explicit Fields(const Json& object) : object_(object) {}

    /// Null counts as missing.
    bool has(std::string_view key) {
        known_.emplace_back(key);
        const Json* const value = object_.find(key);
        return value != nullptr && value->kind() != Json::Kind::null;
    }
    Result<std::string> text(std::string_view key) {
        // The protocol's strings have a length of 15 bits.
        std::string value = has(key) ? object_.text(key).value_or("") : "";
        if (!value.empty() && value.size() <= INT16_MAX) return value;
        return wrong_line(fmt::format("\"{}\" must be a string of 1 to {} bytes", key, INT16_MAX));
    }
    Result<int32_t> number(std::string_view key, int64_t min, int64_t max) {
        const auto value = has(key) ? object_.integer(key) : std::nullopt;
        if (value && *value >= min && *value <= max) return static_cast<int32_t>(*value);
        return wrong_line(fmt::format("\"{}\" must be an integer from {} to {}{}", key, min, max,
                                      value ? fmt::format(", not {}", *value) : ""));
    }
    Result<bool> flag(std::string_view key) {
        if (!has(key)) return false;
        if (object_.find(key)->kind() == Json::Kind::boolean) return object_.find(key)->is_true();
        return wrong_line(fmt::format("\"{}\" must be true or false", key));
    }
    [[nodiscard]] Status finish() const {
        for (const std::string& key : object_.keys()) {
            if (std::ranges::count(known_, key) != 0) continue;
            return wrong_line(
                fmt::format("unknown field {}{}", in_quotes(key), suggestion(key, known_)));
        }
        return {};
    }

private:
    const Json& object_;
    std::vector<std::string> known_;
};

Result<Action> action_named(std::string_view name) {
    const auto* const found = std::ranges::find(kActionNames, name);
    if (found != std::end(kActionNames)) return static_cast<Action>(found - kActionNames);
    return wrong_line(fmt::format("unknown command {}; the commands are {}", in_quotes(name),
                                  fmt::join(kActionNames, ", ")));
}

std::string bootstrap_servers(const Layout& layout) {
    std::string text;
    for (const NodeLayout& node : layout.nodes)
        text += (text.empty() ? "" : ",") + to_string(node.broker);
    return text;
}

std::string url_of(const Endpoint& endpoint) { return "http://" + to_string(endpoint); }

void write_urls(JsonWriter& out, const NodeLayout& node) {
    out.key("schema_registry_url").text(url_of(node.registry));
    out.key("console_url").text(url_of(node.admin));
}

}  // namespace

Result<Request> parse_request(std::string_view line, const Options& options) {
    const Result<Json> json = Json::parse(line);
    if (!json || json->kind() != Json::Kind::object || json->find("command") == nullptr) {
        return wrong_line(fmt::format(
            R"(a line must be a JSON object with a command, such as {{"command": "kill", "node": 1}}{})",
            json ? "" : ": " + json.error().detail));
    }
    Fields fields(*json);
    Request request;
    TRY(const std::string name, fields.text("command"));
    TRY(request.action, action_named(name));
    if (request.action == Action::move_leader || request.action == Action::leader) {
        TRY(request.partition.topic, fields.text("topic"));
        TRY(const int32_t index, fields.number("partition", 0, INT32_MAX));
        request.partition.partition = PartitionIndex{index};
    }
    if (request.action == Action::wait_for_group) {
        TRY(request.group, fields.text("group"));
        TRY(request.no_lag, fields.flag("no_lag"));
        if (fields.has("members")) {
            TRY(request.members, fields.number("members", 0, INT32_MAX));
        }
    } else if (request.action != Action::leader) {
        TRY(request.node, fields.number("node", 1, options.nodes));
    }
    request.timeout = options.timeout;
    if (fields.has("timeout_ms")) {
        TRY(const int32_t timeout, fields.number("timeout_ms", 0, kMaxTimeoutMs));
        request.timeout = std::chrono::milliseconds(timeout);
    }
    TRY_STATUS(fields.finish());
    return request;
}

std::string response_line(const Result<Response>& response) {
    JsonWriter out = JsonWriter::spaced();
    out.open('{').key("ok").flag(response.has_value());
    if (!response) out.key("error").text(error_text(response.error()));
    if (response && response->node) out.key("node").number(*response->node);
    if (response && response->pid) out.key("pid").number(*response->pid);
    return out.close('}').take() + "\n";
}

std::string ready_line(const Layout& layout, std::span<const int32_t> pids) {
    JsonWriter out = JsonWriter::spaced();
    out.open('{').key("bootstrap_servers").text(bootstrap_servers(layout));
    out.key("folder").text(layout.folder);
    write_urls(out, layout.nodes.front());
    out.key("nodes").open('[');
    for (size_t i = 0; i < pids.size(); ++i) {
        const NodeLayout& node = layout.nodes[i];
        out.open('{').key("id").number(node.id).key("address").text(to_string(node.broker));
        out.key("pid").number(pids[i]).key("log").text(node.log);
        write_urls(out, node);
        out.close('}');
    }
    return out.close(']').close('}').take() + "\n";
}

std::string ready_text(const Layout& layout, std::span<const int32_t> pids) {
    const NodeLayout& first = layout.nodes.front();
    std::string text =
        fmt::format("Bootstrap servers  {}\nSchema registry    {}\nConsole            {}\n",
                    bootstrap_servers(layout), url_of(first.registry), url_of(first.admin));
    for (size_t i = 0; i < pids.size(); ++i) {
        const NodeLayout& node = layout.nodes[i];
        text += fmt::format("Node {}             {}, process {}, log {}\n", node.id,
                            to_string(node.broker), pids[i], node.log);
    }
    return text + "\nType a command such as {\"command\": \"kill\", \"node\": 1}.\n" +
           "Ctrl-C ends the sandbox and deletes its data.\n";
}

}  // namespace ottla::app::sandbox
