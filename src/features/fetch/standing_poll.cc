// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/standing_poll.h"

#include <limits>

#include "base/endian.h"
#include "features/fetch/apis.h"
#include "features/fetch/fetch.h"

namespace ottla::server {

namespace {

using namespace std::chrono_literals;

constexpr Duration kStanding = 10s;
/// A report from another shard takes far less, so an answer is never repeated past one that is on its way.
constexpr Duration kShortestWait = 50ms;
/// Some 120 partitions without a session; bounds what an idle connection holds.
constexpr size_t kLongestBody = 4096;
/// In an answer's frame it follows the length.
constexpr size_t kCorrelationIdAt = sizeof(int32_t);

/// In a request's body only fields of a fixed size come before it (schema/fetch.msg).
size_t session_epoch_at(int16_t version) {
    constexpr int16_t kFirstWithoutReplicaId = 15;
    constexpr size_t kLimitsAndSessionId = 17;
    return kLimitsAndSessionId + (version < kFirstWithoutReplicaId ? sizeof(int32_t) : 0);
}

void put_int32(std::string& bytes, size_t at, int32_t value) {
    CHECK(at + sizeof(value) <= bytes.size(), "the field is there: it was decoded or encoded");
    store_be(reinterpret_cast<std::byte*>(bytes.data() + at), value);
}

}  // namespace

bool StandingPoll::suits(const Buffer& body, Duration wait) {
    return body.size() <= kLongestBody && wait >= kShortestWait && 2 * wait <= kStanding;
}

StandingPoll::StandingPoll(const FetchContext& context, std::string body, const EmptyPoll& poll)
    : watches_(context.feature().reader()),
      version_(context.version()),
      next_body_(std::move(body)),
      session_(poll.session) {
    expect_next_epoch();
}

void StandingPoll::stand(const FetchContext& context, EmptyPoll poll, const Chain& answer) {
    answer_ = answer.flatten().text();
    wait_ = poll.wait;
    image_end_ = poll.image_end;
    stands_until_ = context.runtime().now() + kStanding;
    watches_.arm(poll.caller, std::move(poll.watched), {.deadline = stands_until_});
}

void StandingPoll::expect_next_epoch() {
    if (!session_) return;
    int32_t& epoch = session_->epoch;
    epoch = epoch == std::numeric_limits<int32_t>::max() ? 1 : epoch + 1;
    put_int32(next_body_, session_epoch_at(version_), epoch);
}

Task<std::optional<Chain>> StandingPoll::wait_and_repeat(const FetchContext& context) {
    Runtime& runtime = context.runtime();
    const Instant deadline = runtime.now() + wait_;
    const auto holds = [&] {
        return deadline < stands_until_ && !watches_.has_update() && !context.session.is_gone &&
               context.image().end == image_end_;
    };
    while (holds() && runtime.now() < deadline) {
        auto report = watches_.wait();
        auto gone = context.session.gone.wait();
        auto over = runtime.sleep_until(deadline);
        (void)co_await when_any(report, gone, over);
    }
    if (!holds()) co_return std::nullopt;
    // Nothing is told, so the session only has to count this fetch.
    if (session_ && !context.feature().sessions().begin(*session_, runtime.now()))
        co_return std::nullopt;
    expect_next_epoch();
    put_int32(answer_, kCorrelationIdAt, context.header.correlation_id);
    co_return Chain(Buffer::copy_of(answer_));
}

}  // namespace ottla::server
