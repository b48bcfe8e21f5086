// SPDX-License-Identifier: Apache-2.0
// MutationQuotas: how many partitions a client may have made or deleted a second (KIP-599, `controller_mutation_rate`).
//
// The controller counts, so it is one quota whichever brokers are asked. A client may save up some seconds' worth and
// overdraw that once. Until it has made up for it each further topic is refused by name, and the others of the same
// request are not. Versions of the requests that do not know that error get everything done, and are told to pause.
// What a request would do counts also when it only asks.
// pure
#pragma once

#include "base/rates.h"
#include "base/recent.h"
#include "controller/ask.h"
#include "controller/decision.h"
#include "metadata/quota_rules.h"
#include "protocol/create_partitions.h"
#include "protocol/create_topics.h"
#include "protocol/delete_topics.h"

namespace ottla::controller {

class MutationQuotas {
public:
    /// What one request may do. Used up before the next one is decided.
    class Budget {
    public:
        /// False: the quota is overdrawn, and the client knows what that means.
        bool take(int64_t partitions);
        /// How long the client should wait with its next request.
        [[nodiscard]] Duration pause() const { return pause_; }

    private:
        friend class MutationQuotas;
        TokenBucket* bucket_ = nullptr;  // without one there is no limit
        double rate_ = 0;
        bool may_refuse_ = false;
        Instant now_;
        RateWindows windows_;
        Duration pause_{};
    };

    explicit MutationQuotas(RateWindows windows) : windows_(windows), buckets_(kMostBuckets) {}

    /// The rules of this image act from now on.
    void follow(const metadata::MetadataImage& image);
    /// `may_refuse`: the version of the request knows THROTTLING_QUOTA_EXCEEDED.
    Budget budget_of(const Asker& asker, bool may_refuse, Instant now);

private:
    static constexpr size_t kMostBuckets = 10'000;

    const RateWindows windows_;
    metadata::QuotaRules rules_;
    Recent<std::pair<std::string, std::string>, TokenBucket> buckets_;
};

/// Refuses what is beyond the budget, and takes its records out.
void keep_to(MutationQuotas::Budget budget, Decision<protocol::CreateTopicsResponse>& decision);
/// `image`: what the decision was made on.
void keep_to(MutationQuotas::Budget budget,
             const metadata::MetadataImage& image,
             Decision<protocol::DeleteTopicsResponse>& decision);
void keep_to(MutationQuotas::Budget budget,
             const metadata::MetadataImage& image,
             const protocol::CreatePartitionsRequest& request,
             Decision<protocol::CreatePartitionsResponse>& decision);

}  // namespace ottla::controller
