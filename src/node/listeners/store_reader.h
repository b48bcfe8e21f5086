// SPDX-License-Identifier: Apache-2.0
// StoreReader: reads the files behind the TLS settings of a node or of a mirror. Those are the stores
// that the settings name, and the files from which config providers took their values.
#pragma once

#include <map>
#include <string>

#include "config/key_sources.h"
#include "node/listeners/store_state.h"
#include "ottla/file.h"

namespace ottla::node {

class StoreReader {
public:
    /// It ignores the provided values of other settings.
    StoreReader(FileSystem& files, broker::ProvidedValues provided);

    /// Computes the provided values again. One whose files cannot be read stays as it was.
    Task<> refresh();

    /// Dynamic values in `settings` win over provided ones.
    Task<StoreInput> read(Settings settings, std::string listener) const;

private:
    /// Those of the last refresh that concern the listener.
    [[nodiscard]] std::vector<std::string> failures(std::string_view listener) const;
    Task<Result<std::string>> resolve(const broker::ProvidedValue& value) const;

    FileSystem& files_;
    broker::ProvidedValues provided_;
    std::map<std::string, std::string> values_;
    std::map<std::string, std::string> failures_;
};

}  // namespace ottla::node
