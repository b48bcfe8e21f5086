// SPDX-License-Identifier: Apache-2.0
// covers features/registry/registry features/rest/rest web/api_listener web/forwarded_calls web/local_client
#include "tests/sim/workload_registry.h"

#include "base/base64.h"
#include "base/json.h"
#include "base/json_string.h"
#include "tests/sim/workload_client.h"
#include "tests/unit/http/http_client.h"

namespace ottla::sim {

namespace {

constexpr uint16_t kRegistryPort = 8081;
constexpr uint16_t kRestPort = 8082;
constexpr uint64_t kStepsPerClient = 80;
constexpr const char* kSubjects[] = {"checked-value", "other-value"};

class RegistryClient final : public WorkloadClient {
public:
    RegistryClient(ClusterWorld& world, Process& process, RegistryHistory& history, bool is_checker)
        : WorkloadClient(world, process), ports_(process.ports(0)), history_(history) {
        runtime_.spawn(is_checker ? check_all() : work());
    }

private:
    using Registration = RegistryHistory::Registration;

    /// It fails if there is no response or a server error.
    Task<Result<Json>> send(std::string line, std::string body, uint16_t port = kRegistryPort) {
        const Endpoint node{world_.brokers()[random_.below(world_.brokers().size())]->host, port};
        const Duration timeout = random_.below(3) == 0 ? std::chrono::seconds(20) : soon();
        std::string request = fmt::format(
            "{} HTTP/1.1\r\nConnection: close\r\nContent-Type: "
            "application/{}json\r\nContent-Length: {}\r\n\r\n{}",
            line, port == kRestPort ? "vnd.kafka.v2+" : "", body.size(), body);
        const test::Conversation result =
            co_await test::converse(ports_, node, std::move(request), timeout);
        const size_t head_end = result.answer.find("\r\n\r\n");
        const std::string text =
            head_end == std::string::npos ? "" : result.answer.substr(head_end + 4);
        if (world_.world.verbose())
            world_.world.note(fmt::format("{} {} on {}: {}", line, body, node.host, text));
        if (result.answer.starts_with("HTTP/1.1 5")) co_return fail(ErrorCode::request_timed_out);
        co_return Json::parse(text);
    }

    Task<Result<Registration>> register_schema(std::string subject, uint64_t number) {
        const std::string schema = fmt::format(R"({{"type":"string","number":{}}})", number);
        CO_TRY(const Json response, co_await send("POST /subjects/" + subject + "/versions",
                                                  "{\"schema\":" + json_string(schema) + "}"));
        const int64_t id = response.integer("id").value_or(0);
        if (id == 0)
            world_.history.fail("a registration fails: " + response.text("message").value_or(""));
        if (history_.schemas.emplace(id, schema).first->second != schema)
            world_.history.fail(fmt::format("id {} names two schemas (invariant 13)", id));
        co_return Registration{subject, response.integer("version").value_or(0), id};
    }

    Task<Status> add() {
        const uint64_t number =
            random_.below(4) == 0 ? history_.next_schema : ++history_.next_schema;
        const std::string subject = kSubjects[random_.below(2)];
        CO_TRY(Registration made, co_await register_schema(subject, number));
        history_.registrations.push_back(made);
        co_return co_await verify(made);
    }

    Task<Status> add_and_delete() {
        const uint64_t number = ++history_.next_schema;
        const std::string subject = fmt::format("brief-{}", number);
        CO_TRY_STATUS(co_await register_schema(subject, number));
        CO_TRY_STATUS(co_await send("DELETE /subjects/" + subject, ""));
        CO_TRY_STATUS(co_await send("DELETE /subjects/" + subject + "?permanent=true", ""));
        co_return Status();
    }

    Task<Status> verify(Registration known) {
        const std::string lines[] = {
            fmt::format("GET /schemas/ids/{}", known.id),
            fmt::format("GET /subjects/{}/versions/{}", known.subject, known.version)};
        for (const std::string& line : lines) {
            CO_TRY(const Json entry, co_await send(line, ""));
            if (entry.text("schema") != history_.schemas.at(known.id) ||
                entry.integer("id").value_or(known.id) != known.id)
                world_.history.fail(fmt::format(
                    "{} lacks the acknowledged schema {} (invariant 13)", line, known.id));
        }
        co_return Status();
    }

    /// No key has a schema, so a record with the id in its key is invalid.
    Task<Status> produce(Registration known) {
        const bool is_valid = known.subject == kSubjects[0];
        const std::string framed{
            0, 0, 0, static_cast<char>(known.id >> 8), static_cast<char>(known.id), 0};
        const std::string body = fmt::format(R"({{"records":[{{"{}":"{}"}}]}})",
                                             is_valid ? "value" : "key", to_base64(framed));
        CO_TRY(const Json response, co_await send("POST /topics/checked", body, kRestPort));
        if (response.find("offsets") == nullptr) co_return co_await create_topic();
        const Json& result = response.find("offsets")->items().at(0);
        if (is_valid ? result.text("error").value_or("").contains("INVALID_RECORD")
                     : result.integer("offset").has_value())
            world_.history.fail(
                fmt::format("validation is wrong about id {} (invariant 13)", known.id));
        co_return Status();
    }

    Task<Status> create_topic() {
        protocol::CreateTopicsRequest request;
        request.timeout_ms = 1000;
        request.topics.push_back({.name = "checked",
                                  .num_partitions = 3,
                                  .replication_factor = world_.replicas(),
                                  .configs = {{"confluent.key.schema.validation", "true"},
                                              {"confluent.value.schema.validation", "true"}}});
        CO_TRY(const auto response, co_await ask(std::move(request), soon()));
        co_return check_created(response.topics.at(0).error_code);
    }

    Task<Status> next_step() {
        const auto& known = history_.registrations;
        switch (known.empty() ? 0 : random_.below(8)) {
            case 1: return add_and_delete();
            case 2: return verify(known[random_.below(known.size())]);
            case 3: return verify(known.back());
            case 4: return produce(known.back());
            default: return add();
        }
    }

    Task<> work() {
        for (uint64_t done = 0; done < kStepsPerClient && goes_on();) {
            const Status result = co_await next_step();
            done += result ? 1 : 0;
            const auto pause = static_cast<int64_t>(random_.below(400));
            (void)co_await runtime_.sleep_for(std::chrono::milliseconds(pause));
        }
        --world_.clients_running;
    }

    Task<> check_all() {
        for (size_t done = 0; done <= history_.registrations.size() && goes_on();) {
            auto step = done == 0 ? add() : verify(history_.registrations[done - 1]);
            const Status result = co_await std::move(step);
            done += result ? 1 : 0;
            if (!result) co_await back_off();
        }
        --world_.clients_running;
    }

    Ports ports_;
    RegistryHistory& history_;
};

void start_registry_client(ClusterWorld& cluster,
                           RegistryHistory& history,
                           const std::string& name,
                           bool is_checker) {
    ++cluster.clients_running;
    cluster.world.add_machine(name).add_process(name, 1).start([&, is_checker](Process& process) {
        return std::make_unique<RegistryClient>(cluster, process, history, is_checker);
    });
}

}  // namespace

void add_registry_settings(ClusterOptions& options) {
    options.wrong_settings.emplace_back("schema.registry.listener",
                                        fmt::format(":{}", kRegistryPort));
    options.wrong_settings.emplace_back("ottla.rest.listener", fmt::format(":{}", kRestPort));
}

void start_registry_clients(ClusterWorld& cluster, RegistryHistory& history) {
    for (int i = 0; i < 4; ++i)
        start_registry_client(cluster, history, fmt::format("client-{}", i), false);
}

void start_registry_checker(ClusterWorld& cluster, RegistryHistory& history) {
    start_registry_client(cluster, history, "registry-checker", true);
}

}  // namespace ottla::sim
