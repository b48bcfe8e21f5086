// SPDX-License-Identifier: Apache-2.0
#include "controller/acls.h"

#include <fmt/format.h>

#include <map>
#include <set>
#include <tuple>

#include "controller/access_rules.h"
#include "controller/refusal.h"

namespace ottla::controller {

namespace {

using protocol::AccessControlEntryRecord;
using protocol::CreateAclsRequest;
using protocol::CreateAclsResponse;
using protocol::DeleteAclsRequest;
using protocol::DeleteAclsResponse;
using protocol::DescribeAclsRequest;
using protocol::DescribeAclsResponse;

/// KIP-1276.
constexpr int16_t kFirstWithRanges = 32;

/// A rule as it stands in the image, without a copy of its texts.
using Key = std::tuple<int8_t,
                       std::string_view,
                       int8_t,
                       std::string_view,
                       std::string_view,
                       int8_t,
                       int8_t>;
Key key_of(const AccessControlEntryRecord& record) {
    return {record.resource_type, record.resource_name, record.pattern_type,   record.principal,
            record.host,          record.operation,     record.permission_type};
}

AccessControlEntryRecord acl_record(const CreateAclsRequest::AclCreation& creation) {
    AccessControlEntryRecord record;
    record.resource_type = creation.resource_type;
    record.resource_name = creation.resource_name;
    record.pattern_type = creation.resource_pattern_type;
    record.principal = creation.principal;
    record.host = creation.host;
    record.operation = creation.operation;
    record.permission_type = creation.permission_type;
    return record;
}

Status check_creation(const metadata::MetadataImage& image, const security::Acl& acl) {
    TRY_STATUS(security::check_new(acl));
    const bool is_cluster = acl.resource == security::ResourceType::cluster;
    if (is_cluster && acl.name != security::kCluster) {
        return fail(ErrorCode::invalid_request,
                    fmt::format("The only valid name for the CLUSTER resource is {}",
                                security::kCluster));
    }
    if (security::is_range(acl.host) && image.metadata_version() < kFirstWithRanges) {
        return fail(ErrorCode::unsupported_version,
                    fmt::format("{}: ACLs with a CIDR range require metadata.version {}", acl.host,
                                kFirstWithRanges));
    }
    return {};
}

/// The fields of both filters are the same.
template <class Filter>
security::AclFilter filter_of(const Filter& filter) {
    return {static_cast<security::ResourceType>(filter.resource_type_filter),
            filter.resource_name_filter,
            static_cast<security::PatternType>(filter.pattern_type_filter),
            filter.principal_filter,
            filter.host_filter,
            static_cast<security::Operation>(filter.operation),
            static_cast<security::Effect>(filter.permission_type)};
}

DeleteAclsResponse::DeleteAclsMatchingAcl matching(const AccessControlEntryRecord& record) {
    DeleteAclsResponse::DeleteAclsMatchingAcl told;
    told.resource_type = record.resource_type;
    told.resource_name = record.resource_name;
    told.pattern_type = record.pattern_type;
    told.principal = record.principal;
    told.host = record.host;
    told.operation = record.operation;
    told.permission_type = record.permission_type;
    return told;
}

/// Of one DeleteAcls request. Filters may overlap, so its response can list an ACL several times.
constexpr size_t kMaxListedAcls = 10 * kMaxRecordsPerRequest;
constexpr size_t kMaxAclComparisons = 20'000'000;

/// Narrows down the ACLs that a filter can match.
class AclCandidates {
public:
    using Records = std::vector<const AccessControlEntryRecord*>;

    AclCandidates(const metadata::MetadataImage& image, size_t filters)
        : is_indexed_(filters > kMaxUnindexedFilters) {
        for (const auto& [id, record] : image.acls) {
            all_.push_back(record.get());
            if (!is_indexed_) continue;
            by_name_[record->resource_name].push_back(record.get());
            by_principal_[record->principal].push_back(record.get());
        }
    }
    [[nodiscard]] const Records& of(const security::AclFilter& filter) const {
        if (!is_indexed_) return all_;
        const bool has_exact_name = filter.name && filter.pattern != security::PatternType::match;
        const Records& named = has_exact_name ? listed_in(by_name_, *filter.name) : all_;
        const Records& owned =
            filter.principal ? listed_in(by_principal_, *filter.principal) : all_;
        return named.size() < owned.size() ? named : owned;
    }

private:
    /// Building the indexes costs as much as comparing this many filters with every ACL.
    static constexpr size_t kMaxUnindexedFilters = 8;

    using Index = std::map<std::string_view, Records>;

    [[nodiscard]] const Records& listed_in(const Index& index, std::string_view key) const {
        const auto found = index.find(key);
        return found == index.end() ? none_ : found->second;
    }

    const bool is_indexed_;
    Records all_;
    Records none_;
    Index by_name_;
    Index by_principal_;
};

}  // namespace

Decision<CreateAclsResponse> create_acls(const metadata::MetadataImage& image,
                                         const CreateAclsRequest& request,
                                         std::span<const Uuid> fresh_ids) {
    Decision<CreateAclsResponse> decision;
    std::vector<AccessControlEntryRecord> wanted;
    for (size_t i = 0; i < request.creations.size(); ++i) {
        AccessControlEntryRecord record = acl_record(request.creations[i]);
        const Status good = check_creation(image, acl_of(record));
        auto& result = decision.response.results.emplace_back();
        if (!good) {
            result.error_code = wire_code(good.error().code);
            result.error_message = good.error().detail;
            continue;
        }
        record.id = fresh_ids[i];
        wanted.push_back(std::move(record));
    }
    std::set<Key> fresh;
    for (const AccessControlEntryRecord& record : wanted) fresh.insert(key_of(record));
    for (const auto& [id, known] : image.acls) fresh.erase(key_of(*known));
    for (const AccessControlEntryRecord& record : wanted) {
        if (fresh.erase(key_of(record)) != 0) decision.records.emplace_back(record);
    }
    if (decision.records.size() <= kMaxRecordsPerRequest) return decision;
    return {{},
            refuse(request, {ErrorCode::policy_violation,
                             fmt::format("Cannot create more than {} ACLs in a single request.",
                                         kMaxRecordsPerRequest)})};
}

Decision<DeleteAclsResponse> delete_acls(const metadata::MetadataImage& image,
                                         const DeleteAclsRequest& request) {
    Decision<DeleteAclsResponse> decision;
    std::set<Uuid> removed;
    const AclCandidates candidates(image, request.filters.size());
    size_t compared = 0;
    size_t listed = 0;
    for (const auto& wanted : request.filters) {
        auto& result = decision.response.filter_results.emplace_back();
        const security::AclFilter filter = filter_of(wanted);
        if (const Status good = security::check(filter); !good) {
            result.error_code = wire_code(good.error().code);
            result.error_message = good.error().detail;
            continue;
        }
        for (const AccessControlEntryRecord* const record : candidates.of(filter)) {
            ++compared;
            if (!filter.matches(acl_of(*record))) continue;
            ++listed;
            result.matching_acls.push_back(matching(*record));
            removed.insert(record->id);
        }
        if (removed.size() > kMaxRecordsPerRequest) break;
        if (listed > kMaxListedAcls || compared > kMaxAclComparisons) {
            return {{},
                    refuse(request,
                           {ErrorCode::invalid_request,
                            "The filters cover too many acls: send fewer or narrower filters."})};
        }
    }
    if (removed.size() > kMaxRecordsPerRequest) {
        // Not a part of them: whoever reads a long answer would not notice.
        return {{},
                refuse(request, {ErrorCode::invalid_request,
                                 fmt::format("Cannot remove more than {} acls in a single delete "
                                             "operation.",
                                             kMaxRecordsPerRequest)})};
    }
    for (const Uuid& id : removed) {
        decision.records.emplace_back(protocol::RemoveAccessControlEntryRecord{id});
    }
    return decision;
}

DescribeAclsResponse describe_acls(const metadata::MetadataImage& image,
                                   const DescribeAclsRequest& request) {
    const security::AclFilter filter = filter_of(request);
    if (const Status good = security::check(filter); !good) return refuse(request, good.error());
    using Resource = std::tuple<int8_t, std::string, int8_t>;
    std::map<Resource, DescribeAclsResponse::DescribeAclsResource> resources;
    for (const auto& [id, record] : image.acls) {
        if (!filter.matches(acl_of(*record))) continue;
        auto& resource =
            resources[{record->resource_type, record->resource_name, record->pattern_type}];
        resource.resource_type = record->resource_type;
        resource.resource_name = record->resource_name;
        resource.pattern_type = record->pattern_type;
        resource.acls.push_back(
            {record->principal, record->host, record->operation, record->permission_type});
    }
    DescribeAclsResponse response;
    for (auto& [name, resource] : resources) response.resources.push_back(std::move(resource));
    return response;
}

}  // namespace ottla::controller
