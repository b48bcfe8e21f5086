// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/kafka_paced_broker.h"

#include "base/uuid.h"
#include "client/connection.h"
#include "metadata/features.h"
#include "protocol/broker_heartbeat.h"
#include "protocol/broker_registration.h"

namespace ottla::sim {
namespace {

using namespace std::chrono_literals;

constexpr uint16_t kPort = 9092;
constexpr Duration kInterval = 2s;
constexpr Duration kTimeout = 2s;
constexpr Duration kBackoff = 50ms;

class KafkaPacedBroker final : public Program {
public:
    KafkaPacedBroker(Process& process,
                     protocol::BrokerRegistrationRequest registration,
                     std::vector<Endpoint> controllers,
                     client::ConnectionOptions options)
        : ports_(process.ports(0)),
          registration_(std::move(registration)),
          controllers_(std::move(controllers)),
          options_(std::move(options)) {
        ports_.runtime.spawn(accept());
        ports_.runtime.spawn(run());
    }

private:
    Task<> accept() {
        const auto listener = ports_.transport.listen({.host = "", .port = kPort}, 16).value();
        std::vector<std::unique_ptr<Stream>> streams;
        while (true) {
            auto stream = co_await listener->accept();
            if (!stream) co_return;
            streams.push_back(*std::move(stream));
        }
    }

    Task<> run() {
        while (true) {
            const Status done = co_await call_controller();
            if (!done) {
                if (connection_) co_await connection_->close();
                connection_.reset();
                current_ = (current_ + 1) % controllers_.size();
            }
            const Duration pause = done ? kInterval : kBackoff;
            (void)co_await ports_.runtime.sleep_for(pause);
        }
    }

    Task<Status> call_controller() {
        if (connection_ && connection_->has_ended()) {
            co_await connection_->close();
            connection_.reset();
        }
        if (!connection_) {
            auto opening = client::Connection::open(ports_, controllers_.at(current_), options_,
                                                    ports_.runtime.now() + kTimeout);
            CO_TRY(connection_, co_await std::move(opening));
        }
        if (epoch_ < 0) {
            auto registering = connection_->call(registration_, ports_.runtime.now() + kTimeout);
            CO_TRY(const auto registered, co_await std::move(registering));
            if (registered.error_code != 0) co_return fail(ErrorCode{registered.error_code});
            epoch_ = registered.broker_epoch;
        }
        const protocol::BrokerHeartbeatRequest heartbeat{.broker_id = registration_.broker_id,
                                                         .broker_epoch = epoch_,
                                                         .current_metadata_offset = epoch_};
        auto calling = connection_->call(heartbeat, ports_.runtime.now() + kTimeout);
        const auto response = co_await std::move(calling);
        // A real one knows the active controller from the metadata log, and stays with it after a lost response.
        if (!response) current_ += controllers_.size() - (retried_ ? 0 : 1);
        retried_ = !response && !retried_;
        if (!response) co_return std::unexpected(response.error());
        if (response->error_code != 0) co_return fail(ErrorCode{response->error_code});
        co_return Status();
    }

    Ports ports_;
    const protocol::BrokerRegistrationRequest registration_;
    const std::vector<Endpoint> controllers_;
    const client::ConnectionOptions options_;
    std::unique_ptr<client::Connection> connection_;
    size_t current_ = 0;
    bool retried_ = false;
    int64_t epoch_ = -1;
};

}  // namespace

void start_kafka_paced_broker(Process& process,
                              int32_t id,
                              std::string cluster_id,
                              std::vector<Endpoint> controllers,
                              std::string sasl_password) {
    protocol::BrokerRegistrationRequest registration;
    registration.broker_id = id;
    registration.cluster_id = std::move(cluster_id);
    registration.incarnation_id = make_uuid(static_cast<uint64_t>(id), 1);
    registration.log_dirs = {make_uuid(static_cast<uint64_t>(id), 2)};
    registration.listeners = {{"PLAINTEXT", process.machine().name(), kPort, 0}};
    for (const auto& [name, range] : metadata::supported_features()) {
        registration.features.push_back({name, range.min, range.max});
    }
    client::ConnectionOptions options;
    if (!sasl_password.empty()) {
        options.sasl = {.mechanism = "PLAIN", .user = "node", .password = std::move(sasl_password)};
    }
    process.start([&](Process& started) {
        return std::make_unique<KafkaPacedBroker>(started, registration, controllers, options);
    });
}

}  // namespace ottla::sim
