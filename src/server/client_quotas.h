// SPDX-License-Identifier: Apache-2.0
// ClientQuotas: what clients did lately, for those that have a quota on it.
//
// Every shard has the rules of its metadata image, so a client without a quota costs one look. What clients that
// share a quota did together is added up on one shard, whichever of them their connections are on: `meter_of` names
// it, and `record` is called there. Meters are bounded: client ids are chosen by clients.
// pure
#pragma once

#include <tuple>

#include "base/rates.h"
#include "base/recent.h"
#include "metadata/quota_rules.h"

namespace ottla::broker {

class ClientQuotas {
public:
    explicit ClientQuotas(RateWindows windows) : windows_(windows), meters_(kMostMeters) {}

    /// The rules of this image act from now on.
    void follow(const metadata::MetadataImage& image);
    [[nodiscard]] const metadata::QuotaRules& rules() const { return rules_; }
    /// The most that can be done at once without being too much by itself.
    [[nodiscard]] double burst(const metadata::QuotaShare& share) const;

    static ShardIndex meter_of(const metadata::QuotaShare& share, uint32_t shards);
    /// How long those who share the quota have to be quiet now.
    Duration record(metadata::QuotaType type,
                    const metadata::QuotaShare& share,
                    double amount,
                    Instant now);

private:
    static constexpr size_t kMostMeters = 10'000;
    using Name = std::tuple<metadata::QuotaType, std::string, std::string>;

    const RateWindows windows_;
    metadata::QuotaRules rules_;
    Recent<Name, RateMeter> meters_;
};

}  // namespace ottla::broker
