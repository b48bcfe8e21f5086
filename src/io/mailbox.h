// SPDX-License-Identifier: Apache-2.0
// Mailbox: how a shard is given work by other threads. Any thread pushes, one drains; the nodes are the
// senders' own (Message::next_in_mailbox), so nothing is allocated and nothing is locked.
//
// A stack of messages behind one atomic word. Draining takes the whole stack and turns it round, hence
// messages of one sender run in the order they were pushed. Before its thread blocks it puts a mark
// into the empty word; whoever takes the mark away must wake it. So a busy shard is never woken, and
// a sleeping one exactly once, without a second atomic and its fences.
#pragma once

#include <atomic>
#include <bit>
#include <cstdint>
#include <utility>

#include "ottla/runtime.h"

namespace ottla::io {

class Mailbox {
public:
    Mailbox() = default;
    Mailbox(const Mailbox&) = delete;
    Mailbox& operator=(const Mailbox&) = delete;

    /// From any thread. True: the owner sleeps and it is the caller's part to wake it.
    [[nodiscard]] bool push(Message& message) noexcept {
        return (push_keeping(message, 0) & kAsleep) != 0;
    }
    /// From any thread. An owner that sleeps finds the message when something else wakes it.
    void push_lazily(Message& message) noexcept { push_keeping(message, kAsleep); }

    /// Owner. Calls f(Message&) for what has come; a message may be gone when f returns.
    template <class F>
    void drain(F f) {
        if (top_.load(std::memory_order_relaxed) == 0) return;
        Message* taken = message_of(top_.exchange(0, std::memory_order_acq_rel));
        Message* oldest = nullptr;
        while (taken != nullptr) {
            Message* next = std::exchange(taken->next_in_mailbox, oldest);
            oldest = std::exchange(taken, next);
        }
        while (oldest != nullptr) {
            Message& message = *std::exchange(oldest, oldest->next_in_mailbox);
            f(message);
        }
    }

    /// Owner. False: something is there, do not block. `drain` takes the mark away.
    [[nodiscard]] bool prepare_to_sleep() noexcept {
        uintptr_t top = 0;
        if (top_.compare_exchange_strong(top, kAsleep, std::memory_order_acq_rel)) return true;
        return top == kAsleep;
    }

    [[nodiscard]] bool empty() const noexcept {
        return message_of(top_.load(std::memory_order_acquire)) == nullptr;
    }

private:
    static constexpr uintptr_t kAsleep = 1;

    static Message* message_of(uintptr_t top) { return std::bit_cast<Message*>(top & ~kAsleep); }
    /// Returns the previous word.
    uintptr_t push_keeping(Message& message, uintptr_t kept_bits) noexcept {
        const auto address = std::bit_cast<uintptr_t>(&message);
        uintptr_t top = top_.load(std::memory_order_relaxed);
        do {
            message.next_in_mailbox = message_of(top);
        } while (!top_.compare_exchange_weak(top, address | (top & kept_bits),
                                             std::memory_order_acq_rel, std::memory_order_relaxed));
        return top;
    }

    /// The newest message, and kAsleep in its lowest bit.
    std::atomic<uintptr_t> top_{0};
};

}  // namespace ottla::io
