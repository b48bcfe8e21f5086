// SPDX-License-Identifier: Apache-2.0
// Decrypts a plan's users and tokens, finds the point whose rights count (rights.h), and tells the
// operator how they differ from the plan's.
//
// Invariant: no rights come from behind a held point of the newest generation, since the metadata may
// have gone back there.
#pragma once

#include <string>

#include "app/restore/point_reader.h"
#include "app/restore/restore_context.h"

namespace ottla::app::restore {

/// `password`: ottla.backup.key, or empty. `keeps_own`: the operator wants the point's rights.
Task<Status> take_newest_rights(RestoreContext& context,
                                PointReader& points,
                                RestorePlan& plan,
                                std::string password,
                                bool keeps_own);
/// After that, for a node with allow.everyone.if.no.acl.found. It names each topic that has an ACL in any
/// point, and none in the plan.
Task<Status> warn_of_open_topics(RestoreContext& context,
                                 PointReader& points,
                                 const RestorePlan& plan);

}  // namespace ottla::app::restore
