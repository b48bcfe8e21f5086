// SPDX-License-Identifier: Apache-2.0
// AuthThreads: the production ExternalAuth. Accepting Kerberos clients, and asking the KDC, saslauthd or an OAuth issuer
// each have their own threads, so that a service that hangs delays only the logins that need it. Threads start with their
// first call; calls beyond a fixed number in flight are refused (broker_not_available).
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <vector>

#include "base/external_auth.h"
#include "io/http_fetch.h"
#include "io/io_threads.h"

namespace ottla::io {

class AuthThreads final : public ExternalAuth {
public:
    /// One home for each shard, by index; they outlive the object.
    AuthThreads(std::vector<IoHome*> homes, WebDefaults web)
        : homes_(std::move(homes)), web_(std::move(web)) {}

    Status check_acceptor(const KerberosLogin& login) override;
    std::unique_ptr<GssapiExchange> accept(ShardIndex shard, KerberosLogin login) override;
    std::unique_ptr<GssapiExchange> initiate(ShardIndex shard,
                                             KerberosLogin login,
                                             std::string host) override;
    Task<Status> check_password(ShardIndex shard, PasswordCheck check, Instant deadline) override;
    Task<Result<std::string>> fetch(ShardIndex shard,
                                    WebRequest request,
                                    Instant deadline,
                                    Event* stop) override;

private:
    class Exchange;
    class Pool {
    public:
        Pool(const char* service, size_t threads) : service_(service), threads_(threads) {}
        template <class T>
        Task<Result<T>> run(IoHome& home, std::function<Result<T>()> function, Instant deadline,
                            Event* stop = nullptr);

    private:
        const char* const service_;
        const size_t threads_;
        std::once_flag started_;
        std::optional<IoQueue> queue_;
        std::atomic<size_t> in_flight_{0};
    };

    const std::vector<IoHome*> homes_;
    const WebDefaults web_;
    Pool acceptors_{"GSSAPI", 2};
    Pool initiators_{"KDC", 2};
    Pool passwords_{"saslauthd", 4};
    Pool issuers_{"HTTP", 8};
};

}  // namespace ottla::io
