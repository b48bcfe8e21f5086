// SPDX-License-Identifier: Apache-2.0
// Opens a log from its catalogue entry. Only the bytes that the journal's replay has added since are read.
//
// Invariant: the result is what reading all its files would have given.
#pragma once

#include "storage/load/loading_log.h"

namespace ottla::storage {

/// `corrupt`: the entry does not fit the files, which the caller then reads.
Task<Status> load_from_catalogue(LoadingLog& log, FoundLog found);

}  // namespace ottla::storage
