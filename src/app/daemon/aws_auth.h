// SPDX-License-Identifier: Apache-2.0
// AwsAuth: a broker's ExternalAuth, with the AWS credentials for mirrors of Amazon MSK. It does nothing
// until a login asks for keys. Each shard renews its own.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/external_auth.h"
#include "io/backend.h"

namespace ottla::app {

class AwsAuth final : public ExternalAuth {
public:
    /// Destroy it before the backend.
    explicit AwsAuth(io::Backend& backend);
    AwsAuth(const AwsAuth&) = delete;
    AwsAuth& operator=(const AwsAuth&) = delete;
    ~AwsAuth();

    Task<Result<AwsKeys>> aws_keys(ShardIndex shard,
                                   AwsIdentity identity,
                                   Instant deadline) override;

    Status check_acceptor(const KerberosLogin& login) override {
        return others_.check_acceptor(login);
    }
    std::unique_ptr<GssapiExchange> accept(ShardIndex shard, KerberosLogin login) override {
        return others_.accept(shard, std::move(login));
    }
    std::unique_ptr<GssapiExchange> initiate(ShardIndex shard,
                                             KerberosLogin login,
                                             std::string host) override {
        return others_.initiate(shard, std::move(login), std::move(host));
    }
    Task<Status> check_password(ShardIndex shard, PasswordCheck check, Instant deadline) override {
        return others_.check_password(shard, std::move(check), deadline);
    }
    Task<Result<std::string>> fetch(ShardIndex shard,
                                    WebRequest request,
                                    Instant deadline,
                                    Event* stop) override {
        return others_.fetch(shard, std::move(request), deadline, stop);
    }

private:
    class Provider;
    struct OfShard;

    io::Backend& backend_;
    ExternalAuth& others_;
    std::vector<OfShard> shards_;
};

}  // namespace ottla::app
