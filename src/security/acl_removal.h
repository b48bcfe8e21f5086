// SPDX-License-Identifier: Apache-2.0
// Which ACLs can be removed without giving anybody more access.
//
// Invariant: after the `removed` ACLs have gone, no request is allowed that was denied with them.
// pure
#pragma once

#include <vector>

#include "security/acl.h"

namespace ottla::security {

struct AclRemoval {
    std::vector<Acl> removed;
    std::vector<Acl> kept_denials;
    /// Without these, no ACL would cover their resource, or some of the names that their pattern matches.
    std::vector<Acl> kept_last;
};

/// `staying` are all other ACLs. `allows_without_acls` is allow.everyone.if.no.acl.found.
AclRemoval plan_removal(std::vector<Acl> unwanted,
                        const std::vector<Acl>& staying,
                        bool allows_without_acls);

}  // namespace ottla::security
