// SPDX-License-Identifier: Apache-2.0
// The trash of a cluster, as its brokers report it, and the requests that undelete or purge a topic.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/trash_state.h"
#include "client/client.h"
#include "protocol/create_topics.h"
#include "protocol/describe_log_dirs.h"

namespace ottla::client {

/// By broker id. A fenced broker is not asked, and has the error broker_not_available.
using LogDirListings = std::map<int32_t, Result<protocol::DescribeLogDirsResponse>>;
/// Of these registered brokers, or of all if `brokers` is empty.
Task<Result<LogDirListings>> list_log_dirs(Client& client,
                                           protocol::DescribeLogDirsRequest request,
                                           std::set<int32_t> brokers,
                                           Instant deadline);
/// The directories and the trash of all brokers, without their replicas.
Task<Result<LogDirListings>> list_trash(Client& client,
                                        protocol::DescribeLogDirsRequest request,
                                        Instant deadline);
/// The error of such a listing, or unsupported_version if its broker has no trash.
Status check_has_trash(const Result<protocol::DescribeLogDirsResponse>& listing);

struct TrashedTopic {
    Uuid id;
    std::string name;
    TrashState state = TrashState::purging;
    int64_t since_ms = -1;
    int64_t expires_ms = -1;
    int32_t partitions = 0;
    /// Of all replicas, without remote segments.
    int64_t bytes = 0;
    bool has_remote_part = false;
    /// A broker is still setting logs aside.
    bool is_busy = false;
    std::vector<protocol::CreateTopicsRequest::OttlaCopy> copies;

    /// Every partition has a copy with all its acknowledged records.
    [[nodiscard]] bool is_complete() const;
};

struct TrashSurvey {
    std::map<Uuid, TrashedTopic> topics;
    /// A sentence for each registered broker or log directory that could not be examined.
    std::vector<std::string> gaps;
    /// Of `survey_purge`: what is left to do in the remote store.
    std::string purge_backlog;
};

/// Unless `held` is zero, only that topic, which the brokers then keep for an undelete. It waits, for at
/// most half the time, for logs that are still being set aside.
Task<Result<TrashSurvey>> survey_trash(Client& client, Uuid held, Instant deadline);
/// The whole trash, after the purge of a topic.
Task<Result<TrashSurvey>> survey_purge(Client& client, Uuid purged, Instant deadline);

struct UndeleteOptions {
    std::string name;
    bool accepts_loss = false;
    std::map<std::string, std::string> configs;
    bool validates_only = false;
};
using UndeleteResult = protocol::CreateTopicsResponse::CreatableTopicResult;
/// eligible_leaders_not_available: a partition has no complete copy.
Task<Result<UndeleteResult>> undelete_topic(Client& client,
                                            TrashedTopic topic,
                                            UndeleteOptions options,
                                            Instant deadline);
/// Before an undelete under the old name, which no topic has then. The brokers abort these transactions' part in the
/// topic, so their other parts must not commit. Returns the transactional ids.
Task<Result<std::vector<std::string>>> abort_transactions_in(Client& client,
                                                             std::string topic,
                                                             Instant deadline);
/// Returns when the metadata has recorded it.
Task<Status> purge_topic(Client& client, Uuid id, Instant deadline);

}  // namespace ottla::client
