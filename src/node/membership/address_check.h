// SPDX-License-Identifier: Apache-2.0
// AddressCheck: whether other nodes can reach this one where it tells them to (docs/adr/0109).
//
// A node cannot always reach itself at a correct address, for example behind NAT. So an address counts as wrong only
// if it refuses connections while the same host accepts them on the port that the listener is bound to. It is tried
// again until it works. Any other failure is a warning. Belongs to the control shard; close it before it is destroyed.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ottla/log.h"
#include "ottla/ports.h"
#include "ottla/runtime.h"
#include "ottla/sync.h"
#include "ottla/transport.h"

namespace ottla::node {

class AddressCheck {
public:
    class Observer {
    public:
        virtual void set_unreachable(bool is) = 0;

    protected:
        ~Observer() = default;
    };
    struct Address {
        /// The setting that names it, for messages.
        std::string setting;
        Endpoint told;
        Endpoint bound;
        /// What follows while it is wrong, for messages.
        std::string consequence;
        /// Null, or told when the address is found wrong and when it works after all.
        Observer* observer = nullptr;
    };

    AddressCheck(Ports ports, Logger& log)
        : ports_(ports), log_(log), closing_(ports.runtime), inside_(ports.runtime) {}

    /// The listener is bound. Returns when it is known whether the address is wrong.
    Task<> check(Address address);
    /// A sentence for each address that is wrong now.
    [[nodiscard]] std::vector<std::string> problems() const;
    Task<> close();

private:
    Task<Status> connect(Endpoint endpoint);
    Task<> retry_until_it_works(Address address);
    Task<> warn_unless_reachable(Address address);

    Ports ports_;
    Logger& log_;
    /// By setting.
    std::map<std::string, std::string> problems_;
    bool is_closed_ = false;
    Event closing_;
    Gate inside_;
};

}  // namespace ottla::node
