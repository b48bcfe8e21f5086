// SPDX-License-Identifier: Apache-2.0
// ShareConsumer: a member of a share group (KIP-932). It holds the records of one poll until they are
// acknowledged, and sends its heartbeats from `poll`.
//
// A call reports one attempt. After a retriable error the next poll starts over, and the broker
// delivers the records that were not acknowledged again.
#pragma once

#include <map>
#include <set>

#include "client/consumer.h"
#include "protocol/share_acknowledge.h"
#include "protocol/share_fetch.h"

namespace ottla::client {

/// With Kafka's numbers.
enum class Acknowledgement : int8_t { gap, accept, release, reject };

class ShareConsumer {
public:
    /// By topic.
    using Records = std::map<std::string, std::vector<ConsumedRecord>>;
    using RecordIds = std::set<std::tuple<std::string, int32_t, Offset>>;

    ShareConsumer(Client& client, std::string group, std::vector<std::string> topics);

    /// At most `max_records`, from one broker. Empty if none arrived within `wait`.
    Task<Result<Records>> poll(Duration wait, int32_t max_records);
    /// Acknowledges the records of the last poll, and returns when the broker has stored that.
    Task<Status> acknowledge(Acknowledgement type, RecordIds rejected);
    /// Releases what it still holds, and leaves the group.
    Task<> close();
    [[nodiscard]] bool is_assigned() const { return !assigned_.empty(); }

private:
    using Partitions = std::set<std::pair<Uuid, int32_t>>;
    struct Session {
        int32_t epoch = 0;
        Partitions partitions;
    };

    Task<Status> heartbeat();
    Task<Result<std::map<BrokerId, Partitions>>> find_leaders();
    Task<Result<Records>> fetch(BrokerId leader,
                                Partitions wanted,
                                Duration wait,
                                int32_t max_records);
    /// Decodes the acquired records, and notes them in `held_`. `left` more may be returned.
    Status decode(const Uuid& topic,
                  const protocol::ShareFetchResponse::PartitionData& data,
                  int32_t& left,
                  Records& out);
    Task<Status> send_acknowledgements(BrokerId leader, int32_t epoch, Instant deadline);
    void forget_leaders();

    Client& client_;
    const std::string group_;
    const std::vector<std::string> topics_;
    std::string id_;
    int32_t member_epoch_ = 0;
    Instant next_heartbeat_;
    Partitions assigned_;
    std::map<Uuid, std::string> names_;
    std::map<BrokerId, Session> sessions_;
    BrokerId last_leader_ = kNoBroker;
    /// Of the last poll, with `accept` for the records that it returned.
    std::vector<protocol::ShareAcknowledgeRequest::AcknowledgeTopic> held_;
    Codecs codecs_;
};

}  // namespace ottla::client
