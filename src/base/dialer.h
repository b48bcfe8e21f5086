// SPDX-License-Identifier: Apache-2.0
// Dialer: connects to a host name, for both implementations of Transport (docs/adr/0103).
//
// A name that is not fresh in the cache is looked up. If it has old addresses, the lookup gets 50 ms and then continues
// in the background while they are used. The addresses are tried in parallel, at most 250 ms apart, and the first
// connection wins (RFC 8305). While an attempt hangs, the name is looked up again and new addresses join in.
//
// An old address may belong to another host by now. A connection to one is therefore closed if the next successful
// lookup does not list it, and a refusal by one is not reported as connection_refused, which callers take as proof
// that a process has ended.
//
// Belongs to one shard, and outlives its roots.
#pragma once

#include <memory>
#include <string>

#include "base/name_cache.h"
#include "ottla/sync.h"
#include "ottla/transport.h"

namespace ottla {

class Dialer {
public:
    using Connected = Result<std::unique_ptr<Stream>>;

    /// What a Dialer needs from its transport.
    class Network {
    public:
        /// Does not wait. The result goes to `resolved` of every shard's Dialer, perhaps before this returns.
        virtual void start_lookup(const std::string& name) = 0;
        /// Connects to `endpoint` at one of its addresses, including the TLS handshake.
        virtual Task<Connected> connect_address(Endpoint endpoint,
                                                std::string address,
                                                Instant deadline,
                                                TlsProfilePtr tls) = 0;

    protected:
        ~Network() = default;
    };

    Dialer(Runtime& runtime, Network& network);
    ~Dialer();

    /// connection_refused only if every current address refused; not_found, request_timed_out, cancelled.
    Task<Connected> connect(Endpoint endpoint, Instant deadline, TlsProfilePtr tls);
    /// True if the lookups of the name begin to fail with this one, and its old addresses stay in use.
    bool resolved(const std::string& name, const Result<Addresses>& result);
    /// Every connect, pending or later, fails with `cancelled`.
    void shut_down();

private:
    struct Race;
    class UnconfirmedStream;

    void refresh(const std::string& name, bool force = false);
    Task<Status> wait_for_addresses(std::string name, Instant deadline);
    Task<> run(std::shared_ptr<Race> race);
    Task<> attempt(std::shared_ptr<Race> race, std::string address);
    Connected confirm(const std::string& name,
                      const std::string& address,
                      std::unique_ptr<Stream> stream);
    Error failure_of(const Race& race);

    Runtime& runtime_;
    Network& network_;
    NameCache cache_;
    LinkList<UnconfirmedStream> unconfirmed_;
    bool is_shut_down_ = false;
    /// A lookup has ended, or the Dialer was shut down.
    Event changed_;
};

}  // namespace ottla
