// SPDX-License-Identifier: Apache-2.0
// The definition that `create` or `alter` asks for.
//
// Invariant: a stored login is never sent to another address than the stored one.
#pragma once

#include <string>

#include "client/mirrors.h"
#include "features/mirroring/definition.h"

namespace ottla::mirroring {

/// `fresh_id` is for a new mirror.
Result<Definition> wanted_definition(const MetadataImage& image,
                                     const Settings& configured,
                                     const client::MirrorCommand& command,
                                     const Uuid& fresh_id);

/// Whether the command sets or unsets it.
bool names_setting(const client::MirrorCommand& command, const std::string& name);
/// Whether a mirror whose topics are all promoted takes new ones again.
bool reopens(const client::MirrorCommand& command);
/// Whether the mirror gets another address or login.
bool changes_access(const client::MirrorCommand& command);

/// The error of a definition that cannot be used.
inline std::unexpected<Error> rejected(std::string why) {
    return fail(ErrorCode::invalid_config, std::move(why));
}

}  // namespace ottla::mirroring
