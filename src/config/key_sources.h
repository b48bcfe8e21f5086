// SPDX-License-Identifier: Apache-2.0
// Where a node's keys come from, beyond the files that its settings name. The program that reads
// the configuration fills this in, and node/listeners/certificates.h follows it. pure
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "ottla/settings.h"

namespace ottla {
class TlsProfile;
}  // namespace ottla

namespace ottla::broker {

/// Contents by name.
using KeyFiles = std::map<std::string, std::string, std::less<>>;

/// The value of a setting that was taken from files, as by a config provider.
class ProvidedValue {
public:
    virtual ~ProvidedValue() = default;
    [[nodiscard]] virtual const std::vector<std::string>& files() const = 0;
    /// Computes the value again. `contents` has every one of `files`.
    [[nodiscard]] virtual Result<std::string> compute(const KeyFiles& contents) const = 0;
};
using ProvidedValuePtr = std::shared_ptr<const ProvidedValue>;
/// By the name of the setting.
using ProvidedValues = std::map<std::string, ProvidedValuePtr, std::less<>>;

/// The stores of a mirror whose login is in this node's configuration.
struct MirrorStores {
    std::string mirror;
    /// They are those of schema.registry.ssl.*.
    bool is_for_registry = false;
    /// The ssl.* properties, without any prefix.
    Settings settings{};
    ProvidedValues provided{};
    /// As the stores were at startup.
    std::shared_ptr<const TlsProfile> profile{};
};

struct KeySources {
    ProvidedValues provided{};
    std::vector<MirrorStores> mirrors{};
    /// KAFKA_OPTS has -Dcom.sun.net.ssl.checkRevocation=true.
    bool requires_crl = false;
};

}  // namespace ottla::broker
