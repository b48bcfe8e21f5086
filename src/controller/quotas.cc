// SPDX-License-Identifier: Apache-2.0
#include "controller/quotas.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <set>

#include <fmt/format.h>

#include "base/ip_address.h"
#include "ottla/result.h"

namespace ottla::controller {
namespace {

using metadata::QuotaEntity;
using protocol::AlterClientQuotasRequest;
using protocol::AlterClientQuotasResponse;
using MetadataRecords = std::vector<protocol::MetadataRecord>;

constexpr std::string_view kUser = "user";
constexpr std::string_view kClientId = "client-id";
constexpr std::string_view kAddress = "ip";

/// A quota's name, whether addresses have it or users and client ids, and the most that it may be.
struct QuotaKey {
    std::string_view name;
    bool of_addresses = false;
    bool is_whole = false;
    double most = 0;
};
constexpr QuotaKey kKeys[] = {
    {"connection_creation_rate", true, true, std::numeric_limits<int32_t>::max()},
    {"consumer_byte_rate", false, true, 9.2233720368547758e18},
    {"controller_mutation_rate", false, false, std::numeric_limits<double>::max()},
    {"producer_byte_rate", false, true, 9.2233720368547758e18},
    {"request_percentage", false, false, std::numeric_limits<double>::max()},
};

std::unexpected<Error> bad(std::string detail) {
    return fail(ErrorCode::invalid_request, std::move(detail));
}

Result<QuotaEntity> entity_of(const AlterClientQuotasRequest::EntryData& entry) {
    QuotaEntity entity;
    for (const auto& part : entry.entity) {
        const std::string& type = part.entity_type;
        if (type != kUser && type != kClientId && type != kAddress) {
            return bad(fmt::format("Unhandled client quota entity type: {}", type));
        }
        if (part.entity_name && part.entity_name->empty()) {
            return bad(fmt::format("Empty {} not supported", type));
        }
        if (!entity.emplace(type, part.entity_name).second) {
            return bad(fmt::format("Invalid client quota entity, duplicate entity entry {}", type));
        }
    }
    if (entity.empty()) return bad("Invalid empty client quota entity");
    const auto address = entity.find(kAddress);
    if (address == entity.end()) return entity;
    if (entity.size() > 1) {
        return bad(
            "Invalid quota entity combination, an IP entity cannot be combined with User or "
            "ClientId");
    }
    // Kafka asks a name server too; connections are counted by address, so that a name would limit nobody.
    // One that was set there can still be removed.
    const bool sets =
        std::ranges::any_of(entry.ops, [](const auto& change) { return !change.remove; });
    if (sets && address->second && !parse_ip_address(*address->second)) {
        return bad(fmt::format("{} is not a valid IP address.", *address->second));
    }
    return entity;
}

Status check_quota(const std::string& key, double value, bool of_addresses) {
    const auto* const row = std::ranges::find(kKeys, key, &QuotaKey::name);
    if (row == std::end(kKeys) || row->of_addresses != of_addresses) {
        return bad(fmt::format("Invalid configuration key {}", key));
    }
    if (!(value > 0)) return bad(fmt::format("Quota {} must be greater than 0", key));
    if (value > row->most) return bad(fmt::format("Proposed value for {} is too large.", key));
    if (row->is_whole && std::abs(std::fmod(value, 1.0)) > 1e-6) {
        return bad(fmt::format("{} cannot be a fractional value.", key));
    }
    return {};
}

Result<MetadataRecords> alter_one(const metadata::MetadataImage& image,
                                  const QuotaEntity& entity,
                                  const AlterClientQuotasRequest::EntryData& entry) {
    const auto* const known = image.client_quotas.find(entity);
    static const metadata::Quotas kNone;
    const metadata::Quotas& before = known == nullptr ? kNone : **known;
    std::set<std::string_view> keys;
    MetadataRecords records;
    for (const auto& change : entry.ops) {
        if (!keys.insert(change.key).second) {
            return bad(fmt::format("Duplicate quota key {}", change.key));
        }
        const auto old = before.find(change.key);
        protocol::ClientQuotaRecord record;
        for (const auto& [type, name] : entity) record.entity.push_back({type, name});
        record.key = change.key;
        record.remove = change.remove;
        if (change.remove) {
            if (old == before.end()) continue;
        } else {
            TRY_STATUS(check_quota(change.key, change.value, entity.contains(kAddress)));
            if (old != before.end() && old->second == change.value) continue;
            record.value = change.value;
        }
        records.emplace_back(std::move(record));
    }
    return records;
}

}  // namespace

Decision<AlterClientQuotasResponse> alter_client_quotas(const metadata::MetadataImage& image,
                                                        const AlterClientQuotasRequest& request) {
    Decision<AlterClientQuotasResponse> decision;
    std::map<QuotaEntity, size_t> times;
    for (const auto& entry : request.entries) {
        if (const auto entity = entity_of(entry)) ++times[*entity];
    }
    for (const auto& entry : request.entries) {
        auto& told = decision.response.entries.emplace_back();
        for (const auto& part : entry.entity)
            told.entity.push_back({part.entity_type, part.entity_name});
        const Result<QuotaEntity> entity = entity_of(entry);
        Result<MetadataRecords> made =
            bad("The quota entity appears more than once in the request.");
        if (!entity) {
            made = std::unexpected(entity.error());
        } else if (times[*entity] == 1) {
            made = alter_one(image, *entity, entry);
        }
        if (made && decision.records.size() + made->size() > kMaxRecordsPerRequest) {
            made = fail(ErrorCode::policy_violation,
                        fmt::format("Cannot alter more than {} quotas in a single request.",
                                    kMaxRecordsPerRequest));
        }
        if (made) {
            std::ranges::move(*made, std::back_inserter(decision.records));
        } else {
            told.error_code = wire_code(made.error().code);
            told.error_message = made.error().detail;
        }
    }
    if (request.validate_only) decision.records.clear();
    return decision;
}

}  // namespace ottla::controller
