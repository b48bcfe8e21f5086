// SPDX-License-Identifier: Apache-2.0
// ClientBytes: memory of one shard that is held at the pace of the other side of a connection. It is
// the base of ReceiveMemory (requests that are arriving) and ResponseMemory (responses not read yet).
//
// A connection that has made no progress for `timeout` is closed, but only while another one waits
// for this memory. So nobody waits for ever, and a client that is merely slow keeps its connection.
// Belongs to one shard; holders and waiters end before it.
#pragma once

#include <string>
#include <string_view>

#include "ottla/sync.h"
#include "shard/limit_log.h"

namespace ottla::broker {

class ClientBytes {
public:
    /// The connection behind a holder.
    class Owner {
    public:
        /// Its client kept others waiting for too long; called while somebody waits for memory.
        virtual void evict(const std::string& why) = 0;

    protected:
        ~Owner() = default;
    };

    /// What one connection holds in one direction.
    class Holder : public Link {
    public:
        Holder(ClientBytes& all, Owner& owner) : all_(&all), owner_(owner) {}
        ~Holder() { hold(0); }

        /// What it holds from now on.
        void hold(size_t bytes);
        /// True: the broker waits for the client, from now on if it did not before.
        void wait_for_client(bool waits);
        /// The client did something: its time starts again.
        void progressed();
        /// Its bytes count against `other` from now on.
        void move_to(ClientBytes& other);
        [[nodiscard]] size_t bytes() const { return bytes_; }
        [[nodiscard]] ClientBytes& memory() const { return *all_; }
        [[nodiscard]] Owner& owner() const { return owner_; }

    private:
        friend class ClientBytes;
        ClientBytes* all_;
        Owner& owner_;
        size_t bytes_ = 0;
        Instant since_;
    };

    ClientBytes(const ClientBytes&) = delete;
    ClientBytes& operator=(const ClientBytes&) = delete;

    [[nodiscard]] Runtime& runtime() const { return runtime_; }
    [[nodiscard]] size_t held() const { return held_; }
    [[nodiscard]] size_t limit() const { return limit_; }
    [[nodiscard]] bool is_full() const { return held_ >= limit_; }

protected:
    /// `stall`: what the log says about the bytes of an evicted connection.
    ClientBytes(Runtime& runtime, size_t limit, Duration timeout, std::string_view stall);
    ~ClientBytes();

    /// Bytes were given back, so a waiter may be able to go on.
    virtual void released() = 0;
    void add(size_t bytes) { held_ += bytes; }
    void remove(size_t bytes);
    [[nodiscard]] bool waits_for_any_client() const { return !stalled_.empty(); }
    /// Evicts the connections whose time is up. Returns when to call it again.
    Instant evict_stalled();

private:
    Runtime& runtime_;
    const size_t limit_;
    const Duration timeout_;
    const std::string_view stall_;
    size_t held_ = 0;
    /// Holders whose clients the broker waits for, the longest wait first.
    LinkList<Holder> stalled_;
};

}  // namespace ottla::broker
