// SPDX-License-Identifier: Apache-2.0
// NameThreads: runs getaddrinfo for a process, each name on a thread of its own, so that a name whose lookup hangs
// delays no other. Shards that ask for a name at the same time share one lookup, and every shard gets every result.
//
// At most kMaxThreads lookups run at once and kMaxQueued wait; beyond that a lookup fails. One thread stays when
// there is no work, because a limit on tasks might not allow another.
// They are detached, because getaddrinfo cannot be interrupted: the destructor does not wait for them.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/name_cache.h"
#include "io/detached_threads.h"
#include "io/io_threads.h"

namespace ottla::io {

/// Blocks for as long as the name servers take. not_found.
Result<Addresses> look_up_name(const std::string& name);

class NameThreads {
public:
    static constexpr size_t kMaxThreads = 64;
    static constexpr size_t kMaxQueued = NameCache::kMaxNames;

    /// May outlive this object, so it has to own what it uses.
    using Lookup = std::function<Result<Addresses>(const std::string&)>;
    using Receiver = std::function<void(const std::string&, const Result<Addresses>&)>;

    explicit NameThreads(Lookup lookup = look_up_name);
    NameThreads(const NameThreads&) = delete;
    NameThreads& operator=(const NameThreads&) = delete;
    ~NameThreads();

    /// `receiver` is called on the shard of `home`, which has to outlive this object.
    void subscribe(IoHome& completions, Receiver receiver);
    /// From any shard.
    void start(const std::string& name);

private:
    struct State;
    std::shared_ptr<State> state_;
    DetachedThreads threads_;
};

}  // namespace ottla::io
