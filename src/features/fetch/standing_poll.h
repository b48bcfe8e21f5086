// SPDX-License-Identifier: Apache-2.0
// StandingPoll: a consumer that has nothing to read sends the same fetch again and again, and gets the same empty
// answer. After the second one its partitions stay watched between the requests. As long as no shard reports, the
// next one is not decoded, planned or sent to any shard: it waits for its time and gets the last answer's bytes. So
// it costs the same whatever the number of its partitions (docs/adr/0096).
//
//   remembered ---- the same again, as empty ----> standing ---- news, other metadata, another request, 10 s ----> gone
//
// Invariant: an answer is repeated only while the image is the one that it was made with (permissions, quotas,
// leaders) and no partition has reported a change. What no watch tells, a log start that retention moved, is told when
// the poll has stood for its time. One for a connection; call `end` before it is destroyed.
#pragma once

#include <optional>
#include <string>

#include "features/fetch/apis.h"
#include "features/fetch/fetch.h"
#include "features/fetch/fetch_sessions.h"
#include "features/fetch/shard_watches.h"

namespace ottla::server {

/// A fetch that has waited in vain, of a consumer that has read everything.
struct EmptyPoll {
    broker::FetchCaller caller;
    Watched watched;
    Duration wait{};
    /// Of the metadata that it was planned with.
    Offset image_end;
    /// Where the next request will have the next epoch; else it has no session.
    std::optional<broker::FetchSessions::Request> session;
};

class StandingPoll final : public SessionState {
public:
    /// Is a fetch with such a body and wait worth remembering?
    [[nodiscard]] static bool suits(const Buffer& body, Duration wait);

    StandingPoll(const FetchContext& context, std::string body, const EmptyPoll& poll);
    /// `answer`: the frame that the fetch was answered with.
    void stand(const FetchContext& context, EmptyPoll poll, const Chain& answer);

    [[nodiscard]] bool is_repeated_by(const FetchContext& context, const Buffer& body) const {
        return context.version() == version_ && body.text() == next_body_;
    }
    [[nodiscard]] Buffer next_body() const { return Buffer::copy_of(next_body_); }
    /// Of a request that repeats it: the frame of its answer, once it has waited. Nothing, as soon as that is known,
    /// if it has to be served like any other.
    Task<std::optional<Chain>> wait_and_repeat(const FetchContext& context);
    Task<> end() override { return watches_.disarm(); }

private:
    void expect_next_epoch();

    ShardWatches watches_;
    const int16_t version_;
    std::string next_body_;
    std::optional<broker::FetchSessions::Request> session_;
    std::string answer_;
    Duration wait_{};
    Offset image_end_;
    Instant stands_until_{};
};

}  // namespace ottla::server
