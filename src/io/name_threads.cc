// SPDX-License-Identifier: Apache-2.0
#include "io/name_threads.h"

#include <fmt/format.h>
#include <netdb.h>

#include <array>
#include <mutex>
#include <set>

#include "io/net_address.h"

namespace ottla::io {
namespace {

/// Carries a result to one shard.
class Delivery final : public IoJob {
public:
    Delivery(IoHome& completions,
             NameThreads::Receiver receiver,
             std::string name,
             Result<Addresses> result)
        : IoJob(completions),
          receiver_(std::move(receiver)),
          name_(std::move(name)),
          result_(std::move(result)) {}
    void perform() override {}
    void come_home() override { receiver_(name_, result_); }

private:
    NameThreads::Receiver receiver_;
    std::string name_;
    Result<Addresses> result_;
};

}  // namespace

Result<Addresses> look_up_name(const std::string& name) {
    TRY(const auto found, resolve({.host = name}));
    Addresses addresses;
    for (const SocketAddress& address : found) {
        // Unlike inet_ntop, getnameinfo keeps the zone of a link-local address.
        std::array<char, NI_MAXHOST> text{};
        const int failure = ::getnameinfo(address.get(), address.size, text.data(), text.size(),
                                          nullptr, 0, NI_NUMERICHOST);
        if (failure == 0) addresses.emplace_back(text.data());
    }
    if (addresses.empty())
        return fail(ErrorCode::not_found, name + ": the host name resolves to no address");
    return addresses;
}

struct NameThreads::State {
    /// The caller holds the mutex.
    void publish(const std::string& name, const Result<Addresses>& result) {
        for (const auto& [completions, receiver] : subscribers) {
            completions->deliver(
                *std::make_unique<Delivery>(*completions, receiver, name, result).release());
        }
    }

    Status look_up(const std::string& name) {
        std::unique_lock lock(mutex);
        --queued;
        if (is_closed) return {};
        lock.unlock();
        const Result<Addresses> result = lookup(name);
        lock.lock();
        pending.erase(name);
        publish(name, result);
        return {};
    }

    Lookup lookup;
    std::mutex mutex;
    std::vector<std::pair<IoHome*, Receiver>> subscribers;
    /// Queued or running.
    std::set<std::string> pending;
    size_t queued = 0;
    bool is_closed = false;
};

NameThreads::NameThreads(Lookup lookup)
    : state_(std::make_shared<State>()),
      threads_({.name = "ottla-names",
                .max_threads = kMaxThreads,
                .kept_threads = 1,
                .kind = ThreadKind::prompt,
                .first_priority = ThreadPriority::essential,
                .later_priority = ThreadPriority::extra}) {
    state_->lookup = std::move(lookup);
}

NameThreads::~NameThreads() {
    const std::lock_guard lock(state_->mutex);
    state_->is_closed = true;
    state_->subscribers.clear();
}

void NameThreads::subscribe(IoHome& completions, Receiver receiver) {
    const std::lock_guard lock(state_->mutex);
    state_->subscribers.emplace_back(&completions, std::move(receiver));
}

void NameThreads::start(const std::string& name) {
    const std::lock_guard lock(state_->mutex);
    if (state_->pending.contains(name)) return;
    if (state_->queued == kMaxQueued) {
        state_->publish(name, fail(ErrorCode::not_found,
                                   fmt::format("{}: {} other DNS lookups are waiting already", name,
                                               kMaxQueued)));
        return;
    }
    const Status posted = threads_.post([state = state_, name] { return state->look_up(name); });
    if (!posted)
        return state_->publish(name,
                               fail(ErrorCode::not_found, name + ": " + posted.error().detail));
    state_->pending.insert(name);
    ++state_->queued;
}

}  // namespace ottla::io
