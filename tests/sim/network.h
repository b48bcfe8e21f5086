// SPDX-License-Identifier: Apache-2.0
// Network: which hosts there are, what listens where, how the links between them behave.
//
// A host is a machine's name; "localhost" and "127.0.0.1" are the caller's own. Who is called sees an address
// (10.0.0.3), as with a real socket. Links are directed, so partitions may be one-sided. What is in flight when a link
// is blocked waits, as TCP would have it, until the link heals or the connection times out.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/name_cache.h"
#include "tests/sim/connection.h"
#include "tests/sim/random.h"
#include "tests/sim/world.h"

namespace ottla::sim {

class Machine;
class SimListener;
class SimTransport;

/// Requests of one API are delayed on their way, as by a proxy, while other connections pass.
struct LateRequests {
    int16_t api_key = -1;  ///< -1: none
    uint32_t chance = 0;   ///< per million
    Duration min_delay{};
    Duration max_delay{};
    uint32_t reset = 0;  ///< chance that the sender sees a reset before the request arrives
    std::string sender;  ///< a host; empty: any
};

struct NetworkFaults {
    Duration latency_low = std::chrono::microseconds(40);
    Duration latency_high = std::chrono::microseconds(300);
    Duration per_mebibyte = std::chrono::microseconds(800);
    Duration give_up_after = std::chrono::seconds(20);  ///< TCP's patience with a silent peer
    uint32_t cut = 300'000;                             ///< a read delivers less than there is
    uint32_t stall = 200;                               ///< a piece takes `stall_by` longer
    Duration stall_by = std::chrono::milliseconds(60);
    uint32_t reset = 0;  ///< a piece that arrives kills its connection instead
    size_t window = size_t{256} << 10U;
    LateRequests late;
};

/// What happens to DNS lookups, until everything heals.
struct NameFault {
    std::string asker;  ///< a host; empty: all
    std::string name;   ///< empty: all
    Duration delay{};
    bool fails = false;
    Duration until = Duration::max();
};

class Network {
public:
    explicit Network(World& world);

    NetworkFaults faults;

    void add_host(const std::string& name, Machine& machine);
    /// As those see it who are called from there.
    [[nodiscard]] const std::string& address_of(const std::string& host) const {
        return addresses_.at(host);
    }
    void block(const std::string& from, const std::string& to) {
        links_[{from, to}].blocked = true;
    }
    void unblock(const std::string& from, const std::string& to);
    void block_both(const std::string& a, const std::string& b);
    void slow(const std::string& from, const std::string& to, Duration by) {
        links_[{from, to}].slower_by = by;
    }
    /// Latency that is no fault: it stays when everything heals.
    void set_distance(const std::string& from, const std::string& to, Duration latency) {
        links_[{from, to}].distance = latency;
    }
    void heal_all();
    [[nodiscard]] bool is_blocked(const std::string& from, const std::string& to) const;
    /// Resets every connection, or those of one host.
    void reset_connections(const std::string& host = {});
    /// Delays what is sent from now on in one direction of one connection of the host, until `span` is over.
    void hold_a_connection(const std::string& host, Duration span);

    void add_name_fault(NameFault fault) { name_faults_.push_back(std::move(fault)); }
    /// Makes `name` resolve to these hosts. Without it, the name of a host resolves to that host.
    void set_name(const std::string& name, Addresses hosts) { names_[name] = std::move(hosts); }
    [[nodiscard]] uint64_t lookups() const { return lookups_; }
    [[nodiscard]] uint64_t connections_made() const { return next_connection_ - 1; }

    // For transports.
    /// The result of a lookup that begins now, and how long it takes.
    std::pair<Result<Addresses>, Duration> look_up(const std::string& asker,
                                                   const std::string& name);
    struct Port {
        const Incarnation* owner = nullptr;
        std::vector<SimListener*> listeners;
        size_t next = 0;
    };
    Port* port(const std::string& host, uint16_t number);
    /// Binds a listener of one shard; the number it got, or 0 when another process has it.
    uint16_t bind(const std::string& host, uint16_t number, SimListener& listener);
    void unbind(const std::string& host, uint16_t number, SimListener& listener);
    [[nodiscard]] bool knows(const std::string& host) const { return hosts_.contains(host); }
    [[nodiscard]] bool has_power(const std::string& host) const;
    std::shared_ptr<Connection> make_connection();
    void process_died(const Incarnation& incarnation, bool without_power);
    Duration latency(const std::string& from, const std::string& to, size_t bytes);
    uint16_t ephemeral_port() { return static_cast<uint16_t>(32768 + next_ephemeral_++ % 28000); }
    Random& random() { return random_; }
    World& world() { return world_; }

private:
    struct Link {
        bool blocked = false;
        Duration slower_by{};
        Duration distance{};
    };
    std::vector<std::shared_ptr<Connection>> open_connections();

    World& world_;
    Random random_;
    std::map<std::string, Machine*> hosts_;
    std::map<std::string, std::string> addresses_;
    std::map<std::pair<std::string, std::string>, Link> links_;
    std::map<std::pair<std::string, uint16_t>, Port> ports_;
    std::map<uint64_t, std::weak_ptr<Connection>> connections_;
    std::map<std::string, Addresses> names_;
    std::vector<NameFault> name_faults_;
    uint64_t lookups_ = 0;
    uint64_t next_connection_ = 1;
    uint32_t next_ephemeral_ = 0;
};

}  // namespace ottla::sim
