// SPDX-License-Identifier: Apache-2.0
#include "app/cli/client_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "app/cli/cli.h"
#include "app/cli/usage.h"
#include "base/json_writer.h"
#include "client/client_list.h"

namespace ottla::app {

namespace client_verbs {
namespace {

Shown name_cell(const std::string& name) {
    return {name.empty() ? "-" : escaped(name), JsonWriter().text(name).take()};
}

Shown id_cell(const client::ListedClient& one) {
    Shown cell = name_cell(one.client_id);
    if (one.id_count > 0)
        cell.plain = fmt::format("({} id{} like {})", one.id_count, one.id_count == 1 ? "" : "s",
                                 escaped(one.sample_id));
    return cell;
}

Shown byte_rate_cell(double rate) {
    // The rate comes from a response, so it may be any number, or NaN.
    constexpr double kMaxRate = 1e18;
    const int64_t bytes = rate > 0 ? std::llround(std::min(rate, kMaxRate)) : 0;
    return {byte_size(bytes) + "/s", std::to_string(bytes)};
}

Shown topics_cell(const client::ListedClient& one) {
    constexpr int32_t kMaxShown = 3;
    std::vector<std::string> names;
    names.reserve(one.topics.size());
    for (const auto& topic : one.topics) names.push_back(topic.name);
    std::string json = JsonWriter().list(names).take();
    if (one.topic_count > kMaxShown) {
        names.resize(kMaxShown);
        names.push_back(fmt::format("+{}", one.topic_count - kMaxShown));
    }
    return {names.empty() ? "-" : escaped(fmt::to_string(fmt::join(names, ","))), std::move(json)};
}

class List final : public Command {
public:
    std::string topic;
    int32_t limit = 0;

    Task<Status> run(Session session) override {
        CO_TRY(const client::ClientList list,
               co_await client::list_clients(session.client, topic, limit, session.deadline()));
        Rows rows{{"principal", "client_id", "address", "software", "cpu_percent", "produce_rate",
                   "consume_rate", "request_rate", "errors", "last_error", "throttle_ms", "topics"},
                  {}};
        const bool is_json = session.format == OutputFormat::json;
        if (is_json)
            rows.columns.insert(rows.columns.end(), {"produced_bytes", "consumed_bytes", "age_ms",
                                                     "idle_ms", "id_count", "sample_id"});
        for (const client::ListedClient& one : list.clients) {
            const std::string requests = fmt::format("{:.1f}", one.request_rate);
            std::vector<Cell> row{name_cell(one.principal),
                                  id_cell(one),
                                  name_cell(one.host),
                                  name_cell(one.software),
                                  Shown{fmt::format("{:.2f}", one.cpu_percent),
                                        fmt::format("{:.4f}", one.cpu_percent)},
                                  byte_rate_cell(one.produce_rate),
                                  byte_rate_cell(one.consume_rate),
                                  Shown{requests + "/s", requests},
                                  one.errors,
                                  name_cell(one.last_error),
                                  one.throttle_ms,
                                  topics_cell(one)};
            if (is_json)
                row.insert(row.end(),
                           {Cell(one.produced_bytes), Cell(one.consumed_bytes), Cell(one.age_ms),
                            Cell(one.idle_ms), Cell(std::max<int64_t>(one.id_count, 1)),
                            Cell(name_cell(one.sample_id))});
            rows.rows.push_back(std::move(row));
        }
        print(render(rows, session.format));
        for (const std::string& gap : list.gaps) notice(gap);
        co_return Status();
    }
};

Result<std::unique_ptr<Command>> read_client_command(Arguments& arguments) {
    auto command = std::make_unique<List>();
    TRY(const auto topic, arguments.option("--topic"));
    if (topic && topic->empty()) return usage_error("--topic requires a topic name");
    command->topic = topic.value_or("");
    TRY(const auto limit, arguments.number("--limit", 1, client::kMaxListedClients));
    command->limit = static_cast<int32_t>(limit.value_or(100));
    if (arguments.word() != "list")
        return fail(ErrorCode::invalid_argument, std::string(kClientUsage));
    return command;
}

}  // namespace
}  // namespace client_verbs

int client_command(Arguments arguments) {
    return run_parsed(std::move(arguments), client_verbs::read_client_command);
}

}  // namespace ottla::app
