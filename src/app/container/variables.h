// SPDX-License-Identifier: Apache-2.0
// The environment as the start scripts of Kafka's images see it. Besides settings it has variables
// that instruct those scripts (users, certificates, topics), and leftovers of Kubernetes' service
// links. pure
#pragma once

#include <string>
#include <string_view>

#include "app/container/host.h"

namespace ottla::app::container {

struct Variables {
    /// For common/environment.h.
    Environment settings;
    Environment instructions;
    /// The paths from NAME_FILE, by NAME.
    Environment files;
    /// Some variable exists only in Bitnami's image, so its defaults apply.
    bool is_bitnami = false;

    /// Empty if it is not set.
    [[nodiscard]] std::string instruction(const std::string& name) const;
};

/// Reads NAME from the file that NAME_FILE names, and removes the quotes that a list of variables
/// in a compose file leaves around a value, except around secrets.
Result<Variables> read_variables(Environment environment, const Host& host);

}  // namespace ottla::app::container
