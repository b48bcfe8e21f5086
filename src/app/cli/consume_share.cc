// SPDX-License-Identifier: Apache-2.0
// ConsumeLoop as a member of a share group. Records are acknowledged after `deliver` has taken them, so
// a crash in between repeats them.
#include <fmt/format.h>

#include "app/cli/consume_loop.h"
#include "base/backoff.h"
#include "client/retry.h"

namespace ottla::app {
namespace {

constexpr Duration kSharePollTimeout = std::chrono::milliseconds(500);
/// A new member gets its partitions with the next assignment, which does not count as idle time.
constexpr Duration kAssignmentTimeout = std::chrono::seconds(30);
constexpr int64_t kRecordsPerPoll = 500;

}  // namespace

Status ConsumeOptions::take_acknowledgement(Arguments& arguments) {
    const bool releases = arguments.flag("--release");
    const bool rejects = arguments.flag("--reject");
    if (releases && rejects) return usage_error("give only one of --release and --reject");
    acknowledgement = client::Acknowledgement::accept;
    if (releases) acknowledgement = client::Acknowledgement::release;
    if (rejects) acknowledgement = client::Acknowledgement::reject;
    return {};
}

Task<Status> ConsumeLoop::read_shared(Session session, client::ShareConsumer& consumer) {
    Runtime& runtime = session.client.runtime();
    const Instant assigned_by = runtime.now() + kAssignmentTimeout;
    last_progress_ = runtime.now();
    for (Backoff backoff(runtime, kDefaultBackoff); !is_done();) {
        const bool is_joining = !consumer.is_assigned() && runtime.now() < assigned_by;
        const int64_t wanted =
            std::min(options.max_records.value_or(INT64_MAX) - delivered_, kRecordsPerPoll);
        const auto polled = co_await consumer.poll(kSharePollTimeout, static_cast<int32_t>(wanted));
        if (polled) {
            report_trouble(std::nullopt);
            for (const auto& [topic, records] : *polled) {
                delivered_ += std::ssize(records);
                const Status prepared = co_await prepare(topic, records);
                if (!prepared) co_return prepared;
                CO_TRY(const bool has_reader, deliver(topic, records));
                if (!has_reader) co_return Status();
            }
            const Status stored = co_await consumer.acknowledge(*options.acknowledgement,
                                                                std::exchange(rejected_, {}));
            if (!stored)
                notice(error_text(stored.error()) +
                       "; the last records printed may be delivered again");
        } else {
            if (!client::is_retriable(polled.error().code))
                co_return std::unexpected(polled.error());
            report_trouble(polled.error());
            (void)co_await backoff.sleep();
        }
        if (is_joining || (polled && !polled->empty())) last_progress_ = runtime.now();
        if (options.idle_timeout && runtime.now() - last_progress_ > *options.idle_timeout) break;
    }
    co_return Status();
}

}  // namespace ottla::app
