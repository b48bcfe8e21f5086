// SPDX-License-Identifier: Apache-2.0
// Backend: the real world for one process. Owns the shard threads, their loops and sockets, and the I/O
// threads; gives each shard its Ports. Shard 0 is the thread that calls `run`, so signals
// arrive there; the others have threads of their own for as long as `run` lasts.
//
// Order of life: construct, `run(main)` once, destroy. When `main` has returned, every shard goes on until no
// root is left (main should have ended them: listeners closed, gates drained), at most `stop_grace`;
// what is stuck then is reported and left alone, because a frame with a pending Op is never destroyed.
// SIGPIPE and SIGXFSZ are ignored: a broken connection or a full quota is an error, not a death. So are SIGUSR1
// and SIGUSR2, which log rotation sends to anybody: they mean nothing here, and would be a stop without an end.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/external_auth.h"
#include "base/tls_profile.h"
#include "io/http_fetch.h"
#include "io/options.h"
#include "ottla/ports.h"

namespace ottla::io {

struct BackendOptions {
    uint32_t shards = 1;
    /// A broker also gets a control shard, whose index is `shards`, and worker threads.
    bool is_broker = false;
    /// Of Runtime::random, for tests. Without one its values are unpredictable: they become nonces and token ids.
    std::optional<uint64_t> seed;
    size_t receive_block_bytes = size_t{256} * 1024;
    SocketBuffers sockets;
    FileSystemOptions files;
    Duration stop_grace = std::chrono::seconds(10);
    /// Told, on any shard, what an operator should read.
    std::function<void(const std::string&)> warn;
    WebDefaults web;
};

class IoHome;
class Signals;

/// Completes with the number of the next SIGINT, SIGTERM or, unless the process was started to ignore it
/// (nohup), SIGHUP: the terminal is gone.
class SignalOp final : public Awaitable<SignalOp> {
public:
    explicit SignalOp(Signals& signals) : signals_(signals) {}
    void start();
    Result<int> result() const {
        if (failed()) return std::unexpected(error());
        return signal;
    }
    int signal = 0;  ///< out

private:
    Signals& signals_;
};

class Backend final : public KeyRenewal {
public:
    explicit Backend(BackendOptions options);
    Backend(const Backend&) = delete;
    Backend& operator=(const Backend&) = delete;
    ~Backend();

    Status renew_keys(const TlsProfilePtr& known, const TlsProfile& now) override;
    [[nodiscard]] Status check_keys(const TlsProfile& profile) const override;
    [[nodiscard]] Ports ports(ShardIndex shard);
    [[nodiscard]] ExternalAuth& external_auth();
    /// Where threads deliver results to the data shards, by index.
    [[nodiscard]] std::vector<IoHome*> data_shard_homes();
    /// Runs `main` as a root of shard 0; returns what it returned.
    int run(Task<int> main);
    /// On shard 0, one at a time. From the first call on these signals no longer end the process;
    /// one that comes while nobody waits is kept for the next wait.
    SignalOp wait_for_signal();

private:
    struct World;
    std::unique_ptr<World> world_;
};

}  // namespace ottla::io
