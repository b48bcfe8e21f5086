// SPDX-License-Identifier: Apache-2.0
#include "node/quorum/quorum_link.h"

#include "peers/common_version.h"

namespace ottla::node {

using protocol::ApiKey;

WireQuorumLink::WireQuorumLink(Ports ports, const client::ConnectionOptions& options)
    : runtime_(ports.runtime),
      handshake_(client::handshake_cost(options)),
      polls_(ports, options),
      questions_(ports, options),
      others_(ports, options),
      hangs_up_(ports.runtime),
      inside_(ports.runtime) {}

Task<Result<Buffer>> WireQuorumLink::ask(
    Endpoint to, ApiKey key, int16_t version, Buffer body, Instant deadline) {
    const auto call = std::make_shared<Call>(runtime_);
    if (!hung_up_) {
        runtime_.spawn(carry_out(call, std::move(to), key, version, std::move(body), deadline));
    }
    while (!call->answer && !hung_up_) {
        auto answered = call->answered.wait();
        auto hangs_up = hangs_up_.wait();
        (void)co_await when_any(answered, hangs_up);
    }
    if (call->answer) co_return *std::move(call->answer);
    co_return fail(ErrorCode::cancelled, "the metadata quorum is closing");
}

Task<> WireQuorumLink::carry_out(std::shared_ptr<Call> call,
                                 Endpoint to,
                                 ApiKey key,
                                 int16_t version,
                                 Buffer body,
                                 Instant deadline) {
    const Gate::Pass pass = inside_.enter();
    auto exchanging = exchange(std::move(to), key, version, std::move(body), deadline);
    call->answer = co_await std::move(exchanging);
    call->answered.notify_all();
}

Task<Result<Buffer>> WireQuorumLink::exchange(
    Endpoint to, ApiKey key, int16_t version, Buffer body, Instant deadline) {
    const bool polls = key == ApiKey::fetch || key == ApiKey::fetch_snapshot;
    client::Connections& others = key == ApiKey::describe_quorum ? questions_ : others_;
    auto reaching = (polls ? polls_ : others).to(std::move(to), deadline);
    CO_TRY(client::Connection* const connection, co_await std::move(reaching));
    CO_TRY(const int16_t common, connection->version_of(key, version));
    // Without its newest field a question whether one would vote becomes a request for the vote.
    if (key == ApiKey::vote && common < version) {
        co_return fail(ErrorCode::unsupported_version,
                       "the voter does not support pre-vote (KIP-996)");
    }
    auto calling =
        peers::call_in_common_version(*connection, key, version, std::move(body), deadline);
    if (polls) polling_.push_back(connection);
    Result<Buffer> response = co_await std::move(calling);
    if (polls) polling_.erase(std::ranges::find(polling_, connection));
    co_return response;
}

std::optional<Instant> WireQuorumLink::fetch_progressed_at() const {
    std::optional<Instant> latest;
    for (const client::Connection* const connection : polling_)
        latest = std::max(latest.value_or(Instant()), connection->progressed_at());
    return latest;
}

void WireQuorumLink::hang_up() {
    hung_up_ = true;
    hangs_up_.notify_all();
}

Task<> WireQuorumLink::close() {
    hang_up();
    co_await polls_.close();
    co_await questions_.close();
    co_await others_.close();
    co_await inside_.close();
}

}  // namespace ottla::node
