// SPDX-License-Identifier: Apache-2.0
// What a checkpoint writes to the catalogue about one log, so that a start can open the log without reading its files.
#pragma once

#include "storage/segment/catalogue.h"
#include "storage/state/log_state.h"

namespace ottla::storage {

/// Only the ends, which stay true whatever the journal loses.
CatalogueEntry basic_catalogue_entry(const LogState& log);
CatalogueEntry catalogue_entry(const LogState& log);

}  // namespace ottla::storage
