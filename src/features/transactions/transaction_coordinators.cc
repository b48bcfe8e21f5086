// SPDX-License-Identifier: Apache-2.0
#include "features/transactions/transaction_coordinators.h"

#include <algorithm>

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

constexpr Duration kFirstPause = 10ms;
constexpr Duration kLongestPause = 1s;
/// A topic that this shard does not know may be new, and another shard knew it when it became part of the
/// transaction. After so many tries it is deleted.
constexpr int kTriesOfNewTopic = 10;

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
      peers_(services, markers_) {
    frontend.add_apis(*this, server::transaction_apis());
}

Task<> TransactionCoordinators::stop() {
    // First: the work behind a transaction may wait for another broker.
    co_await peers_.close();
    co_await Coordinators::stop();
}

std::unique_ptr<coordinator::Machine> TransactionCoordinators::make_machine() {
    return std::make_unique<Transactions>(settings_);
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
    auto nothing = [](Turn) {};
    auto loading = one.state.tell(nothing);  // It comes behind the log.
    co_await std::move(loading);
    auto& transactions = static_cast<Transactions&>(*one.machine);
    uint64_t seen = 0;
    while (one.state.is_serving()) {
        auto look = [&transactions, seen](Ticket asked, Turn turn) {
            transactions.next_endings(asked, seen, turn);
        };
        auto looking = one.state.ask<Endings>(Ticket{router().next_ticket()}, look);
        Result<Endings> found = co_await std::move(looking);
        if (!found) {  // Its partition may be about to go.
            auto sleep = runtime().sleep_for(kFirstPause);
            auto resigned = one.resigned.wait();
            (void)co_await when_any(sleep, resigned);
            continue;
        }
        // A decision that is not committed yet is asked for again.
        if (found->empty()) continue;
        seen = found->back().order;
        runtime().spawn(finish(one, *std::move(found)));
    }
}

Task<> TransactionCoordinators::finish(One& one, Endings endings) {
    const Gate::Pass inside = one.helpers.enter();
    std::vector<uint64_t> done;
    Duration pause = kFirstPause;
    for (int tries = 1; inside && one.state.is_serving(); ++tries) {
        auto writing = write_markers(one, endings, tries < kTriesOfNewTopic);
        co_await std::move(writing);
        std::erase_if(endings, [&done](const EndingTransaction& ending) {
            if (ending.partitions.empty()) done.push_back(ending.order);
            return ending.partitions.empty();
        });
        auto telling = tell_finished(one, done);
        const bool is_told = co_await std::move(telling);
        if (is_told) done.clear();
        const bool is_done = endings.empty() && done.empty();
        if (is_done || !one.state.is_serving()) co_return;
        auto sleep = runtime().sleep_for(pause);
        auto resigned = one.resigned.wait();
        (void)co_await when_any(sleep, resigned);
        pause = std::min(pause * 2, kLongestPause);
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
