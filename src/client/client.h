// SPDX-License-Identifier: Apache-2.0
// A cluster as a client sees it: bootstrap addresses, who leads which partition, one connection per
// broker, opened when needed. Retries are the caller's (producer.h, consumer.h): a call here says
// once what happened, and after not_leader_or_follower or a broken connection `forget` makes the
// next look-up fresh. Belongs to one shard. Close it before it dies (simulation excepted).
//
// Any broker may be dead, cut off or behind the others. So questions go to one broker until it fails or
// what it said turns out wrong, then to the next; an address that keeps silent costs a part of the
// deadline, not all of it; and no answer takes back a leader of a newer epoch.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/connections.h"
#include "protocol/metadata.h"

namespace ottla::client {

struct Topic {
    std::string name;
    Uuid id;
    std::map<int32_t, BrokerId> leaders;  ///< by partition; kNoBroker while there is none
    std::map<int32_t, int32_t> epochs;    ///< in which they lead, from brokers that say so
};

/// What a coordinator looks after; the number is FindCoordinator's key type.
enum class Coordinated : int8_t { group = 0, transaction = 1 };

struct Coordinator {
    BrokerId id;
    Endpoint endpoint;
    Connection* connection;  ///< valid until the caller waits for something else than a call on it
};

class Client {
public:
    Client(Ports ports, std::vector<Endpoint> bootstrap, ConnectionOptions options = {});

    /// A connection to any broker: the one that was asked last while it is good, else the next that answers.
    Task<Result<Connection*>> any(Instant deadline);
    Task<Result<Connection*>> broker(BrokerId id, Instant deadline);
    /// Whoever listens there.
    Task<Result<Connection*>> at(Endpoint address, Instant deadline) {
        return connections_.to(std::move(address), deadline);
    }
    /// What the cluster says about a topic, cached until `forget`. unknown_topic_or_partition if there
    /// is none.
    Task<Result<Topic>> topic(std::string name, bool create, Instant deadline);
    /// leader_not_available while the partition has none.
    Task<Result<Connection*>> leader(std::string topic, int32_t partition, Instant deadline);
    /// What is known about it has misled the caller: the next look-up asks, and asks another broker.
    void forget(const std::string& topic);
    /// Every broker there is now, asked anew.
    Task<Result<std::vector<BrokerId>>> brokers(Instant deadline);
    /// Whoever coordinates this group or transactional id; waits while its topic is created or read.
    Task<Result<Coordinator>> coordinator(Coordinated what, std::string key, Instant deadline);

    /// False once the client has waited too long in total for unreachable brokers, so that a command
    /// for many groups does not wait again for each.
    bool take_reconnect_time(Duration wait) { return (reconnect_time_ -= wait) >= Duration(0); }

    [[nodiscard]] Runtime& runtime() { return ports_.runtime; }
    Task<> close() { return connections_.close(); }

private:
    struct Known {
        Topic topic;
        bool is_fresh = true;
    };
    void learn(const protocol::MetadataResponse& metadata);
    [[nodiscard]] std::vector<Endpoint> addresses() const;
    Task<Result<Coordinator>> find_coordinator(Coordinated what, std::string key, Instant deadline);

    Ports ports_;
    std::vector<Endpoint> bootstrap_;
    std::map<BrokerId, Endpoint> brokers_;
    Connections connections_;
    std::map<std::string, Known> topics_;
    size_t turn_ = 0;  ///< which of the addresses is asked
    /// Longer than Kafka takes by default to fence a broker.
    Duration reconnect_time_ = std::chrono::seconds(15);
};

/// "host:port,host:port"; a missing port is 9092, IPv6 literals in brackets. invalid_argument
/// otherwise.
Result<std::vector<Endpoint>> parse_bootstrap(std::string_view text);

}  // namespace ottla::client
