// SPDX-License-Identifier: Apache-2.0
// Changes of any number of ACLs, in requests of a size that controllers accept. Denials are created
// first and deleted last, so a change that is interrupted leaves no permission without its exceptions.
// The cluster's own ACLs come after all others, because they may lock this client out.
#pragma once

#include <vector>

#include "app/cli/cli.h"
#include "security/acl.h"

namespace ottla::app {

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
