// SPDX-License-Identifier: Apache-2.0
// Changes of any number of ACLs, in requests of a size that controllers accept. Denials are created
// first and deleted last, so a change that is interrupted leaves no permission without its exceptions.
// The cluster's own ACLs come after all others, because they may lock this client out.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/cli/cli.h"
#include "security/acl_removal.h"

namespace ottla::app {

inline constexpr std::string_view kWidenAccessOption = "--widen-access";

/// A broker's settings that decide together with the ACLs. One that the broker hides has no value.
struct AccessSettings {
    std::optional<std::string> super_users = "";
    std::optional<bool> allows_without_acls = false;
};
Task<Result<AccessSettings>> read_access_settings(Session session, BrokerId broker);

/// With `may_widen`, all of `unwanted` are removed. `staying` are all other ACLs.
Task<security::AclRemoval> plan_acl_removal(Session session,
                                            std::vector<security::Acl> unwanted,
                                            std::vector<security::Acl> staying,
                                            bool may_widen);
/// Names the ACLs that are kept on stderr, and fails if there are any.
Status report_kept_acls(const security::AclRemoval& plan);

/// CreateAcls has no dry run, so this looks at the client's authorized operations.
Task<Status> check_may_change_acls(Session session);
/// Whether the cluster takes ACLs with a CIDR range. `host` is one, for the error.
Task<Status> check_supports_range(Session session, std::string host);
Task<Status> create_acls(Session session, std::vector<security::Acl> acls);
Task<Status> delete_acls(Session session, std::vector<security::Acl> acls);
/// Returns the ACLs that were deleted.
Task<Result<std::vector<security::Acl>>> delete_matching_acls(Session session,
                                                              security::AclFilter filter);

}  // namespace ottla::app
