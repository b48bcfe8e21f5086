// SPDX-License-Identifier: Apache-2.0
// The groups feature as src/node sees it. Its state takes longer to compile than that of any other feature, so the
// list of features does not include it.
#pragma once

#include <memory>

#include "contracts/group_report.h"
#include "contracts/mirrored_offsets.h"
#include "contracts/transaction_entry.h"
#include "server/frontend.h"

namespace ottla::broker {

struct GroupsFeature {
    std::unique_ptr<Feature> feature;
    GroupReporter& reporter;
    MirroredOffsets& mirrored_offsets;
};

GroupsFeature make_groups(const Services& services,
                          server::Frontend& frontend,
                          TransactionAdmission& transactions,
                          ShareStateClient& share_state,
                          const ShareReporter& share_reporter);

}  // namespace ottla::broker
