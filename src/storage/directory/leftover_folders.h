// SPDX-License-Identifier: Apache-2.0
// LeftoverFolders: removes the folders of deleted logs that a crash or a shutdown has left. Many of them do not delay
// the start, unless their space may be needed. The folders of the trash stay.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "ottla/ports.h"

namespace ottla::storage {

class LeftoverFolders {
public:
    Task<Status> remove(Ports ports, std::string directory);
    /// The next start removes the rest.
    void stop() { pending_.reset(); }

private:
    /// A background task removes these while they are held here.
    std::shared_ptr<std::vector<std::string>> pending_;
};

}  // namespace ottla::storage
