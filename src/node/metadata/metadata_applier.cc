// SPDX-License-Identifier: Apache-2.0
#include "node/metadata/metadata_applier.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/settings/logs.h"
#include "config/cordoned.h"
#include "features/observability/cluster_view.h"
#include "node/membership/registrations.h"
#include "node/metadata/relaxed_topics.h"

namespace ottla::node {

namespace {

constexpr Duration kFirstImageTimeout = std::chrono::seconds(60);
constexpr Duration kApplyTimeout = std::chrono::seconds(30);

}  // namespace

MetadataApplier::MetadataApplier(Lifecycle& lifecycle,
                                 server::Frontend& frontend,
                                 QuorumMember& quorum,
                                 NodeStorage& storage,
                                 NodeRegistration& registration,
                                 PartitionManager& partitions)
    : lifecycle_(lifecycle),
      frontend_(frontend),
      config_(frontend.services().node),
      quorum_(quorum),
      storage_(storage),
      registration_(registration),
      membership_(registration.membership()),
      partitions_(partitions),
      isr_shrinks_(frontend.services().metrics.counter(
          "ottla_isr_shrinks_total", "Replicas that left the ISR of a partition led here.")),
      isr_expands_(frontend.services().metrics.counter(
          "ottla_isr_expands_total", "Replicas that joined the ISR of a partition led here.")),
      published_changed_(lifecycle.runtime()),
      applied_(lifecycle.runtime()) {}

/// The node keeps its place in the quorum meanwhile, which the election of other leaders may need.
Task<Status> MetadataApplier::wait_for_lost_logs(bool may_rebuild) {
    while (true) {
        CO_TRY(std::string awaited, partitions_.placement().check_lost_logs(
                                        *quorum_.image(), partitions_.inventory(), may_rebuild));
        awaits_rebuild_ = !awaited.empty();
        if (!awaits_rebuild_) co_return Status();
        while (published_.size() > 1) published_.pop_front();  // load_image reads only the last.
        const bool go_on = co_await lifecycle_.retries().wait_for(std::move(awaited));
        if (!go_on) co_return fail(ErrorCode::cancelled, "the node was stopped before it joined");
    }
}

/// The first image that knows this incarnation. What was published before it is history: it named
/// the leader epochs of an older one.
Task<Status> MetadataApplier::load_image() {
    const Instant deadline = lifecycle_.runtime().now() + kFirstImageTimeout;
    while (published_.empty() ||
           (config_.is_broker &&
            !has_registration(*published_.back().image, config_.id, membership_.epoch()))) {
        if (lifecycle_.failure()) co_return std::unexpected(*lifecycle_.failure());
        auto wait = published_changed_.wait();
        auto interruption = lifecycle_.interrupted().wait();
        auto timeout = lifecycle_.runtime().sleep_until(deadline);
        const size_t first = co_await when_any(timeout, wait, interruption);
        if (first == 0) {
            co_return fail(ErrorCode::request_timed_out,
                           "the metadata does not show this node's registration");
        }
    }
    metadata::ImagePtr image = published_.back().image;
    published_.clear();
    CO_TRY_STATUS(registration_.check_not_replaced(*image));
    applied_end_ = image->end;
    if (config_.settings.text(setting::kOttlaDurability) == "relaxed" || has_relaxed_topic(*image))
        CO_TRY_STATUS(co_await storage_.incarnation().note_relaxed());
    CO_TRY_STATUS(co_await partitions_.load(image));
    report_cordoned();
    membership_.applied(*image);
    co_return Status();
}

void MetadataApplier::report_cordoned() {
    const Settings& settings = frontend_.services().metadata.settings();
    std::vector<Uuid> cordoned;
    for (const storage::ServedDirectory& served : storage_.directories().served()) {
        if (served.failure) continue;
        if (broker::is_cordoned(settings, served.path)) cordoned.push_back(served.directory_id);
    }
    membership_.cordon(std::move(cordoned));
}

void MetadataApplier::on_published(metadata::ImagePtr image, metadata::MetadataChanges changes) {
    const Offset before = published_.empty() ? applied_end_ : published_.back().image->end;
    CHECK(image->end >= before, "images come in the order of the metadata log");
    const admin::IsrChanges isr = admin::isr_changes(changes, config_.id);
    isr_shrinks_.add(isr.shrinks);
    isr_expands_.add(isr.expands);
    published_.push_back({std::move(image), std::move(changes)});
    published_changed_.notify_all();
}

Task<> MetadataApplier::run(std::move_only_function<void()> on_applied) {
    const Gate::Pass pass = lifecycle_.background().enter();
    while (pass && !lifecycle_.is_stopping()) {
        if (!to_recreate_.empty()) {
            co_await partitions_.recreate(std::exchange(to_recreate_, {}));
            if (!partitions_.withdrawing().empty()) on_applied();
            continue;
        }
        if (published_.empty()) {
            (void)co_await published_changed_.wait();
            continue;
        }
        Published next = std::move(published_.front());
        published_.pop_front();
        const metadata::ImagePtr image = next.image;
        Status applied = registration_.check_not_replaced(*image);
        const bool has_configs = !next.changes.configs.empty();
        // Before partitions act on the image.
        if (applied && has_relaxed_topic(*image, next.changes))
            applied = co_await storage_.incarnation().note_relaxed();
        if (applied) applied = co_await partitions_.apply(image, std::move(next.changes));
        if (!applied) {
            lifecycle_.fail_with(applied.error());
            break;
        }
        applied_end_ = image->end;
        applied_.notify_all();
        if (has_configs) report_cordoned();
        membership_.applied(*image);
        lifecycle_.retries().stir();
        on_applied();
    }
    if (pass) co_await partitions_.resign();
}

Task<Status> MetadataApplier::show_committed() {
    const Instant deadline = lifecycle_.runtime().now() + kApplyTimeout;
    if (quorum_.active_controller() != config_.id)
        CO_TRY_STATUS(co_await quorum_.driver().catch_up(deadline));
    const Offset end = quorum_.image()->end;
    while (applied_end_ < end && !lifecycle_.is_stopping()) {
        auto wait = applied_.wait();
        auto timed = with_deadline(lifecycle_.runtime(), wait, deadline);
        CO_TRY_STATUS(co_await timed);
    }
    co_return Status();
}

Instant MetadataApplier::metadata_valid_until() {
    const raft::QuorumContact& contact = quorum_.driver().contact();
    if (applied_end_ >= contact.committed_end())
        valid_until_ = contact.valid_until(lifecycle_.runtime().now());
    return valid_until_;
}

void MetadataApplier::recreate_log(const broker::PartitionKey& key, Recreation how) {
    to_recreate_[key] = how;
    published_changed_.notify_all();
}

void MetadataApplier::on_controllers(std::map<BrokerId, Endpoint> controllers) {
    if (config_.is_broker) membership_.beat_to(std::move(controllers));
}

void MetadataApplier::watch_stalls() {
    CHECK(!stalls_, "a node has one stall watch");
    stalls_.emplace(frontend_, quorum_.driver(), membership_, storage_.metadata_directory());
    stalls_->start();
}

std::vector<health::DiskSpeed> MetadataApplier::disk_speeds() const {
    return stalls_ ? stalls_->slow_disks().speeds() : std::vector<health::DiskSpeed>();
}

void MetadataApplier::wake() {
    published_changed_.notify_all();
    applied_.notify_all();
}

Task<> MetadataApplier::close() {
    if (stalls_) co_await stalls_->close();
}

}  // namespace ottla::node
