// SPDX-License-Identifier: Apache-2.0
#include "features/transactions/transaction_coordinators.h"

#include <algorithm>

#include "base/backoff.h"
#include "base/settings/transactions.h"
#include "config/internal_topic_names.h"
#include "features/transactions/handlers/apis.h"

namespace ottla::broker {

using coordinator::EndingTransaction;
using coordinator::Ticket;
using coordinator::Transactions;
using coordinator::Turn;

namespace {

using namespace std::chrono_literals;

/// A topic that this shard does not know may be new, and another shard knew it when it became part of the
/// transaction. After tries with pauses of this length in total it is deleted.
constexpr Duration kNewTopicPauses = 3s;

/// The partition will never want this marker.
bool is_over(ErrorCode code) {
    return code == ErrorCode::none || code == ErrorCode::invalid_producer_epoch;
}

struct MarkerPlace {
    size_t ending;
    std::string topic;
    int32_t partition;
};

}  // namespace

TransactionCoordinators::TransactionCoordinators(const Services& services,
                                                 server::Frontend& frontend)
    : Coordinators(services, kTransactionTopic),
      node_(services.node),
      metadata_(services.metadata),
      partitions_(services.partitions),
      producer_ids_(services),
      markers_(services),
      peers_(services, markers_),
      commits_(services.metrics.counter("ottla_transaction_commits_total",
                                        "Transactions that were committed.")),
      aborts_(services.metrics.counter("ottla_transaction_aborts_total",
                                       "Transactions that were aborted, for any reason.")),
      timeouts_(services.metrics.counter("ottla_transaction_timeouts_total",
                                         "Aborts because of transaction.timeout.ms.")),
      marker_times_(services.metrics.histogram(
          "ottla_transaction_marker_duration_seconds",
          "Time from a transaction's decision until all of its markers were written.")),
      load_times_(services.metrics.histogram("ottla_transaction_load_duration_seconds",
                                             "Time to load a partition of __transaction_state.")) {
    frontend.add_apis(*this, server::transaction_apis());
}

Task<> TransactionCoordinators::stop() {
    // First: the work behind a transaction may wait for another broker.
    co_await peers_.close();
    co_await Coordinators::stop();
}

std::unique_ptr<coordinator::Machine> TransactionCoordinators::make_machine() {
    return std::make_unique<Transactions>(settings_, &timeouts_);
}

TransactionCounts TransactionCoordinators::count_transactions() const {
    const int64_t now_ms = runtime().wall_time().value();
    TransactionCounts counts;
    for (const auto& [key, one] : all()) {
        if (!one->state.is_serving()) continue;
        const auto& transactions = static_cast<const Transactions&>(*one->machine);
        counts.ids += transactions.size();
        counts.open += transactions.open_since().size();
        const auto oldest = transactions.open_since().lower_bound(WallTime{0});
        if (oldest == transactions.open_since().end() || oldest->value() > now_ms) continue;
        counts.oldest_age = std::max<Duration>(counts.oldest_age,
                                               std::chrono::milliseconds(now_ms - oldest->value()));
    }
    return counts;
}

void TransactionCoordinators::read_settings(const metadata::MetadataImage& image) {
    const Settings& settings = metadata_.settings();
    settings_.version = image.feature("transaction.version");
    settings_.expiration_ms = settings.number(setting::kTransactionalIdExpirationMs);
    settings_.expiration_interval_ms =
        settings.number(setting::kTransactionRemoveExpiredTransactionCleanupIntervalMs);
    limits_.max_timeout_ms =
        static_cast<int32_t>(settings.number(setting::kTransactionMaxTimeoutMs));
    limits_.patience =
        std::chrono::milliseconds(settings.number(setting::kAddPartitionsToTxnRetryBackoffMaxMs));
}

void TransactionCoordinators::on_metadata(const metadata::MetadataImage& image) {
    read_settings(image);
    Coordinators::on_metadata(image);
}

void TransactionCoordinators::started(One& one) { runtime().spawn(finish_all(one)); }

Task<> TransactionCoordinators::finish_all(One& one) {
    const Gate::Pass inside = one.helpers.enter();
    const Instant began = runtime().now();
    auto nothing = [](Turn) {};
    auto loading = one.state.tell(nothing);  // It comes behind the log.
    co_await std::move(loading);
    if (one.state.is_serving()) load_times_.observe(runtime().now() - began);
    auto& transactions = static_cast<Transactions&>(*one.machine);
    uint64_t seen = 0;
    for (Backoff backoff(runtime(), kFailoverBackoff); one.state.is_serving();) {
        auto look = [&transactions, seen](Ticket asked, Turn turn) {
            transactions.next_endings(asked, seen, turn);
        };
        auto looking = one.state.ask<Endings>(Ticket{router().next_ticket()}, look);
        Result<Endings> found = co_await std::move(looking);
        if (!found) {  // Its partition may be about to go.
            co_await backoff.sleep_unless(one.resigned);
            continue;
        }
        backoff.reset();
        // A decision that is not committed yet is asked for again.
        if (found->empty()) continue;
        seen = found->back().order;
        runtime().spawn(finish(one, *std::move(found)));
    }
}

Task<> TransactionCoordinators::finish(One& one, Endings endings) {
    const Gate::Pass inside = one.helpers.enter();
    std::vector<uint64_t> done;
    const Instant began = runtime().now();
    Backoff backoff(runtime(), kPeerBackoff);
    for (Duration paused{}; inside && one.state.is_serving();) {
        auto writing = write_markers(one, endings, paused < kNewTopicPauses);
        co_await std::move(writing);
        std::erase_if(endings, [&](const EndingTransaction& ending) {
            if (!ending.partitions.empty()) return false;
            done.push_back(ending.order);
            (ending.committed ? commits_ : aborts_).add();
            marker_times_.observe(runtime().now() - began);
            return true;
        });
        auto telling = tell_finished(one, done);
        const bool is_told = co_await std::move(telling);
        if (is_told) done.clear();
        const bool is_done = endings.empty() && done.empty();
        if (is_done || !one.state.is_serving()) co_return;
        const Duration pause = backoff.next();
        auto sleep = runtime().sleep_for(pause);
        auto resigned = one.resigned.wait();
        (void)co_await when_any(sleep, resigned);
        paused += pause;
    }
}

Task<bool> TransactionCoordinators::tell_finished(One& one, std::vector<uint64_t> orders) {
    if (orders.empty()) co_return true;
    auto& transactions = static_cast<Transactions&>(*one.machine);
    auto tell = [&transactions, &orders](Ticket asked, Turn turn) {
        transactions.finished(asked, orders, turn);
    };
    auto telling = one.state.ask<size_t>(Ticket{router().next_ticket()}, tell);
    const Result<size_t> told = co_await std::move(telling);
    co_return told.has_value();
}

Task<> TransactionCoordinators::write_markers(One& one, Endings& endings, bool waits_for_topics) {
    std::vector<MarkerItem> items;
    std::vector<MarkerPlace> places;
    const metadata::ImagePtr image = metadata_.image_pointer();
    for (size_t i = 0; i < endings.size(); ++i) {
        EndingTransaction& ending = endings[i];
        const TransactionMarker marker{.producer = ending.producer.id,
                                       .epoch = ending.producer.epoch,
                                       .end = {ending.committed, one.state.terms().epoch.value()},
                                       .version = ending.version};
        for (auto& [name, partitions] : ending.partitions) {
            const metadata::TopicPtr topic = image->topic(name);
            // A topic may have been deleted and made again with fewer partitions.
            std::erase_if(partitions, [&](const int32_t partition) {
                const PartitionIndex index{partition};
                if (!topic || topic->partition(index) == nullptr) return !waits_for_topics;
                items.push_back({{topic->id, index}, marker});
                places.push_back({i, name, partition});
                return false;
            });
        }
        std::erase_if(ending.partitions, [](const auto& entry) { return entry.second.empty(); });
    }
    auto writing = peers_.write_markers(std::move(items));
    const std::vector<ErrorCode> codes = co_await std::move(writing);
    for (size_t i = 0; i < codes.size(); ++i) {
        if (!is_over(codes[i])) continue;
        coordinator::PartitionNames& left = endings[places[i].ending].partitions;
        const auto topic = left.find(places[i].topic);
        topic->second.erase(places[i].partition);
        if (topic->second.empty()) left.erase(topic);
    }
}

}  // namespace ottla::broker
