// SPDX-License-Identifier: Apache-2.0
#include "features/groups/consumer/client_blobs.h"

#include <algorithm>

#include "protocol/coordinator_record.h"

namespace ottla::coordinator {

namespace {

/// Later versions only add fields behind those that are known.
template <class Blob>
Result<int16_t> read(const Buffer& bytes, Blob& blob) {
    protocol::Reader in{bytes};
    const int16_t version = in.int16();
    TRY_STATUS(in.status());
    if (version < 0) return fail(ErrorCode::malformed, "the consumer protocol version is negative");
    TRY_STATUS(protocol::decode(in, std::min(version, Blob::kMaxVersion), blob));
    return version;
}

}  // namespace

Result<Subscription> read_subscription(const Buffer& metadata) {
    Subscription subscription;
    TRY(subscription.version, read(metadata, subscription.value));
    return subscription;
}

Result<protocol::ConsumerProtocolAssignment> read_assignment(const Buffer& assignment) {
    protocol::ConsumerProtocolAssignment value;
    if (assignment.size() == 0) return value;
    TRY_STATUS(read(assignment, value));
    return value;
}

Buffer write_assignment(int16_t version,
                        const Assignment& assignment,
                        const ClusterFacts& cluster) {
    protocol::ConsumerProtocolAssignment value;
    for (const auto& [id, partitions] : assignment) {
        const metadata::TopicPtr topic = cluster.topic(id);
        if (!topic) continue;
        value.assigned_partitions.push_back({topic->name, {partitions.begin(), partitions.end()}});
    }
    const int16_t known = std::min(version, protocol::ConsumerProtocolAssignment::kMaxVersion);
    return protocol::encode_record_value(known, value);
}

}  // namespace ottla::coordinator
