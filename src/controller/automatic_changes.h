// SPDX-License-Identifier: Apache-2.0
// What the audit log says of the changes that Ottla makes by itself to ACLs, users and operators' settings.
//
// Invariant: the changes are read from the metadata records, and every decision has a cause unless a client has asked
// for exactly its records. So a new kind of decision is audited without further code.
// pure
#pragma once

#include <span>
#include <string>
#include <vector>

#include "controller/ask.h"
#include "metadata/image.h"
#include "protocol/metadata_records.h"

namespace ottla::controller {

/// A node restores settings under this client id after a quorum recovery.
inline constexpr std::string_view kRecoveryClientId = "ottla-quorum-recovery";

/// The result is empty if the request itself names the changes, which its authorization line then has.
std::string cause_of_changes(const ControllerAsk& request);

/// Names what `records` change in `image`, in parts that each fit a line. Ottla's own bookkeeping is left out, and so
/// are passwords and values.
std::vector<std::string> describe_changes(const metadata::MetadataImage& image,
                                          std::span<const protocol::MetadataRecord> records);

}  // namespace ottla::controller
