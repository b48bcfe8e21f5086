// SPDX-License-Identifier: Apache-2.0
#include "io/name_threads.h"

#include <fmt/format.h>
#include <netdb.h>

#include <array>
#include <deque>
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

    void work() {
        std::unique_lock lock(mutex);
        while (!queued.empty() || (threads == 1 && !is_closed)) {
            if (queued.empty()) {
                has_idle_thread = true;
                woken.wait(lock, [this] { return !has_idle_thread || is_closed; });
                continue;
            }
            const std::string name = std::move(queued.front());
            queued.pop_front();
            lock.unlock();
            const Result<Addresses> result = lookup(name);
            lock.lock();
            pending.erase(name);
            publish(name, result);
        }
        --threads;
    }

    Lookup lookup;
    std::mutex mutex;
    std::vector<std::pair<IoHome*, Receiver>> subscribers;
    /// Queued or running.
    std::set<std::string> pending;
    std::deque<std::string> queued;
    size_t threads = 0;
    bool has_idle_thread = false;
    bool is_closed = false;
    std::condition_variable woken;
};

NameThreads::NameThreads(Lookup lookup) : state_(std::make_shared<State>()) {
    state_->lookup = std::move(lookup);
}

NameThreads::~NameThreads() {
    const std::lock_guard lock(state_->mutex);
    state_->is_closed = true;
    state_->woken.notify_all();
    state_->subscribers.clear();
    state_->queued.clear();
}

void NameThreads::subscribe(IoHome& completions, Receiver receiver) {
    const std::lock_guard lock(state_->mutex);
    state_->subscribers.emplace_back(&completions, std::move(receiver));
}

void NameThreads::start(const std::string& name) {
    const std::lock_guard lock(state_->mutex);
    if (state_->pending.contains(name)) return;
    if (state_->queued.size() == kMaxQueued) {
        state_->publish(name, fail(ErrorCode::not_found,
                                   fmt::format("{}: {} other DNS lookups are waiting already", name,
                                               kMaxQueued)));
        return;
    }
    state_->pending.insert(name);
    state_->queued.push_back(name);
    if (std::exchange(state_->has_idle_thread, false)) return state_->woken.notify_one();
    if (state_->threads == kMaxThreads) return;
    auto thread = Thread::start(
        "ottla-names", ThreadKind::prompt, [state = state_] { state->work(); },
        state_->threads == 0 ? ThreadPriority::essential : ThreadPriority::extra);
    if (thread) {
        ++state_->threads;
        thread->detach();
    } else if (state_->threads == 0) {
        state_->pending.clear();
        state_->queued.clear();
        state_->publish(name, fail(ErrorCode::not_found, name + ": " + thread.error().detail));
    }
}

}  // namespace ottla::io
