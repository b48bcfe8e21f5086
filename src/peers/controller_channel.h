// SPDX-License-Identifier: Apache-2.0
// ControllerChannel: the one way to the active controller, wherever it is. Asks the one of this process
// directly and another one over the wire; follows the leadership of the metadata quorum while it waits.
//
// On the wire, requests of clients travel in an Envelope with the principal that made them (KIP-590);
// those that a broker makes for itself (Asker::is_this_process) go as they are, in the newest version that
// both sides know.
//
// A request is sent again, until its deadline, after not_controller and when it surely never arrived. When
// the connection broke while the controller had it, only a broker's own requests are repeated (they name
// their incarnation or epoch, so that twice is once); of a client's request nobody can tell then whether it
// was carried out: request_timed_out, as any broker answers that ran out of time. The same holds when another
// controller is elected meanwhile: one that is paused or cut off is not waited for.
//
// Belongs to the control shard. Close it before it dies (simulation excepted).
#pragma once

#include <memory>

#include "controller/ask.h"
#include "ottla/ports.h"
#include "ottla/sync.h"
#include "peers/peers.h"

namespace ottla::peers {

/// What this node knows about the metadata quorum.
class QuorumView {
public:
    /// Who leads it, as far as anybody has told us; kNoBroker while there is none.
    [[nodiscard]] virtual BrokerId active_controller() const = 0;
    /// Asks the controller of this process.
    virtual Task<Result<Buffer>> answer_here(controller::ControllerAsk ask) = 0;

protected:
    ~QuorumView() = default;
};

class ControllerChannel {
public:
    /// `socket_timeout` (controller.socket.timeout.ms) limits each attempt over the wire.
    ControllerChannel(Runtime& runtime,
                      BrokerId self,
                      QuorumView& quorum,
                      Peers& peers,
                      Duration socket_timeout = std::chrono::seconds(30));
    ControllerChannel(const ControllerChannel&) = delete;
    ControllerChannel& operator=(const ControllerChannel&) = delete;

    /// The bytes of the answer, in the version that was asked in. Errors: not_controller (none was found in
    /// time, or the channel closed), request_timed_out, and what the controller refuses as a whole.
    Task<Result<Buffer>> ask(controller::ControllerAsk ask, Instant deadline);
    /// The leader of the quorum may be another one: whoever waits looks again.
    void leadership_changed() { changed_.notify_all(); }
    /// Whoever waits gets not_controller; returns when nobody is inside.
    Task<> close();

private:
    struct Attempt {
        Result<Buffer> answer;
        bool again = false;
    };
    Task<Attempt> try_once(controller::ControllerAsk ask, BrokerId controller, Instant deadline);
    struct Call;
    Task<> carry_out(std::shared_ptr<Call> call, controller::ControllerAsk ask, Instant deadline);
    Task<Attempt> ask_here(controller::ControllerAsk ask);
    Task<Attempt> ask_remote(Call& call, controller::ControllerAsk ask, Instant deadline);
    /// A client's request, in an envelope.
    static Task<Attempt> forward(client::Connection& connection,
                                 controller::ControllerAsk ask,
                                 Instant deadline);
    /// A broker's own.
    static Task<Attempt> ask_as_itself(client::Connection& connection,
                                       controller::ControllerAsk ask,
                                       Instant deadline);

    Runtime& runtime_;
    const BrokerId self_;
    QuorumView& quorum_;
    Peers& peers_;
    const Duration socket_timeout_;
    Event changed_;
    Gate inside_;
};

/// Client requests that a broker passes on to the controller.
bool is_forwarded(protocol::ApiKey key);

}  // namespace ottla::peers
