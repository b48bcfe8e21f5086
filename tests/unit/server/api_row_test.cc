// SPDX-License-Identifier: Apache-2.0
#include "server/api_row.h"

#include <gtest/gtest.h>

#include "protocol/create_acls.h"
#include "protocol/end_txn.h"
#include "protocol/heartbeat.h"
#include "protocol/offset_commit.h"
#include "protocol/offset_fetch.h"
#include "protocol/share_fetch.h"

namespace ottla::server {
namespace {

using security::ResourceType;

/// Returns the one check with which a row of that request compiles.
template <class Request, ResourceType Type>
std::string_view fitting_check() {
    constexpr bool kTable = kCheckFits<Request, TableChecks<security::Operation::read, Type>>;
    static_assert(kTable != kCheckFits<Request, HandlerChecks<security::Operation::read, Type>>);
    return kTable ? "table" : "handler";
}

TEST(ApiRow, TheTableChecksExactlyTheRequestsAboutOneResourceThatItCanRefuse) {
    EXPECT_EQ((fitting_check<protocol::HeartbeatRequest, ResourceType::group>()), "table");
    EXPECT_EQ((fitting_check<protocol::EndTxnRequest, ResourceType::transactional_id>()), "table");
    EXPECT_EQ((fitting_check<protocol::CreateAclsRequest, ResourceType::cluster>()), "table");
    EXPECT_EQ((fitting_check<protocol::HeartbeatRequest, ResourceType::topic>()), "handler");
    EXPECT_EQ((fitting_check<protocol::OffsetFetchRequest, ResourceType::group>()), "handler");
    EXPECT_EQ((fitting_check<protocol::OffsetCommitRequest, ResourceType::group>()), "handler");
    EXPECT_EQ((fitting_check<protocol::ShareFetchRequest, ResourceType::group>()), "handler");
}

TEST(ApiRow, ARowWithoutTheTablesCheckCannotClaimItOrSayNothing) {
    using Table = TableChecks<security::Operation::read, ResourceType::group>;
    EXPECT_FALSE((std::is_constructible_v<RowPermission, Table>));
    EXPECT_FALSE((std::is_constructible_v<RowPermission, security::Permission>));
    EXPECT_FALSE((kCheckFits<protocol::HeartbeatRequest, security::Permission>));
}

}  // namespace
}  // namespace ottla::server
