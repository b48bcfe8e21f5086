// SPDX-License-Identifier: Apache-2.0
// Permissions as Kafka names them: an operation on a kind of resource (org.apache.kafka.common.acl, KIP-11; numbers
// as on the wire). Each row of server/api_table.cc says what its callers need.
// pure
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace ottla::security {

enum class Operation : int8_t {
    unknown = 0,
    any = 1,  ///< in filters
    all = 2,  ///< in rules: every operation
    read = 3,
    write = 4,
    create = 5,
    remove = 6,  ///< Kafka: DELETE
    alter = 7,
    describe = 8,
    cluster_action = 9,
    describe_configs = 10,
    alter_configs = 11,
    idempotent_write = 12,
    create_tokens = 13,
    describe_tokens = 14,
    two_phase_commit = 15,
};

enum class ResourceType : int8_t {
    unknown = 0,
    any = 1,  ///< the request's own resources say which; in filters: all of them
    topic = 2,
    group = 3,
    cluster = 4,
    transactional_id = 5,
    delegation_token = 6,
    user = 7,
};

struct Permission {
    Operation operation;
    ResourceType resource;
    bool operator==(const Permission&) const = default;
};

/// The name of the one resource of type cluster.
inline constexpr std::string_view kCluster = "kafka-cluster";

/// A bit for each operation, as `authorized_operations` of responses has them.
constexpr int32_t bits_of(std::initializer_list<Operation> operations) {
    int32_t bits = 0;
    for (const Operation one : operations) bits |= 1 << static_cast<int>(one);
    return bits;
}

/// What can be done at all with a resource of this type, hence what an unrestricted caller may do.
constexpr int32_t operations_on(ResourceType type) {
    using enum Operation;
    switch (type) {
        case ResourceType::topic:
            return bits_of(
                {read, write, create, remove, alter, describe, describe_configs, alter_configs});
        case ResourceType::group:
            return bits_of({read, remove, describe, describe_configs, alter_configs});
        case ResourceType::cluster:
            return bits_of({create, alter, describe, cluster_action, describe_configs,
                            alter_configs, idempotent_write});
        case ResourceType::transactional_id: return bits_of({write, describe, two_phase_commit});
        case ResourceType::delegation_token: return bits_of({describe});
        case ResourceType::user: return bits_of({create_tokens, describe_tokens});
        case ResourceType::unknown:
        case ResourceType::any: return 0;
    }
    return 0;
}

}  // namespace ottla::security
