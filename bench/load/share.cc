// SPDX-License-Identifier: Apache-2.0
// The closed loop of `share`: consumers of a new share group read partition 0 from its start. Like
// Kafka's share consumer with its defaults, each fetches 500 records and accepts them in its next
// fetch. They send no heartbeats, which delivery does not depend on.
#include <fmt/format.h>

#include "app/cli/cli.h"
#include "base/uuid.h"
#include "bench/load/load.h"
#include "protocol/alter_share_group_offsets.h"
#include "protocol/find_coordinator.h"
#include "protocol/share_fetch.h"

namespace ottla::bench {
namespace {

constexpr Duration kResponseTimeout = std::chrono::seconds(60);
constexpr int32_t kMaxPollRecords = 500;
constexpr int8_t kAccept = 1;

}  // namespace

Task<Status> create_share_group(Runtime& runtime,
                                client::Connection& connection,
                                const Load& load,
                                ShareGroup& group) {
    const Instant deadline = runtime.now() + kResponseTimeout;
    CO_TRY(const auto ends, co_await ends_of(connection, load, deadline));
    group = {.name = fmt::format("{}-{}", load.topic, runtime.wall_time().value()),
             .end = ends.at(0)};
    protocol::FindCoordinatorRequest find;  // It has the broker create __consumer_offsets.
    find.coordinator_keys = {group.name};
    const protocol::AlterShareGroupOffsetsRequest alter{group.name, {{load.topic, {{0, 0}}}}};
    while (runtime.now() < deadline) {
        CO_TRY_STATUS(co_await connection.call(find, deadline));
        CO_TRY(const auto altered, co_await connection.call(alter, deadline));
        if (altered.error_code == 0 && altered.responses.at(0).partitions.at(0).error_code == 0) {
            group.topic_id = altered.responses[0].topic_id;
            co_return Status();
        }
        (void)co_await runtime.sleep_for(std::chrono::milliseconds(100));
    }
    co_return fail(ErrorCode::request_timed_out, "the share group was not created");
}

Task<int> share_loop(Bench& bench, client::Connection& connection, int32_t number) {
    Runtime& runtime = bench.ports.runtime;
    protocol::ShareFetchRequest request{
        .group_id = bench.share.name,
        .member_id = to_string(make_uuid(1, static_cast<uint64_t>(number))),
        .max_wait_ms = 500,
        .min_bytes = 1,
        .max_bytes = 50 * 1024 * 1024,
        .max_records = kMaxPollRecords,
        .batch_size = kMaxPollRecords};
    request.topics.push_back({bench.share.topic_id, {{0, {}}}});
    auto& accepted = request.topics[0].partitions[0].acknowledgement_batches;
    for (; bench.goes_on(connection) && bench.loops_that_read > 0; ++request.share_session_epoch) {
        const Instant began = runtime.now();
        const auto response = co_await connection.call(request, began + kResponseTimeout);
        if (!response) co_return app::complain(response.error());
        protocol::ShareFetchResponse::PartitionData result;
        if (!response->responses.empty()) result = response->responses[0].partitions.at(0);
        for (const int16_t code :
             {response->error_code, result.error_code, result.acknowledge_error_code}) {
            if (code != 0)
                co_return app::complain({ErrorCode{code}, std::string(name_of(ErrorCode{code}))});
        }
        bench.count(began);
        bench.score.bytes += static_cast<int64_t>(result.records.size());
        for (const auto& batch : accepted)
            bench.score.records += batch.last_offset - batch.first_offset + 1;
        accepted.clear();
        for (const auto& range : result.acquired_records) {
            accepted.push_back({range.first_offset, range.last_offset, {kAccept}});
            if (range.last_offset + 1 >= bench.share.end) bench.loops_that_read = 0;
        }
    }
    co_return 0;
}

}  // namespace ottla::bench
