// SPDX-License-Identifier: Apache-2.0
// Quotas of users, client ids and addresses, as an administrator reads and changes them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/client.h"

namespace ottla::client {

/// "user", "client-id" or "ip" -> whose; nothing stands for everybody without a quota of their own.
using QuotaEntity = std::map<std::string, std::optional<std::string>>;

struct QuotaOf {
    QuotaEntity entity;
    std::map<std::string, double> values;  ///< producer_byte_rate and so on
};

class Quotas {
public:
    explicit Quotas(Client& client) : client_(client) {}

    /// All there are, or exactly that entity's.
    Task<Result<std::vector<QuotaOf>>> list(std::optional<QuotaEntity> entity, Instant deadline);
    /// A value of nothing removes the quota.
    Task<Status> change(QuotaEntity entity,
                        std::map<std::string, std::optional<double>> changes,
                        Instant deadline,
                        bool validate_only = false);

private:
    Client& client_;
};

}  // namespace ottla::client
