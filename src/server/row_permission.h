// SPDX-License-Identifier: Apache-2.0
// The permission of a row of the API table, and who enforces it. Every row names one of these:
//
//   kTableChecks<Operation::read, ResourceType::group>    the table checks it before the handler runs
//   kHandlerChecks<Operation::read, ResourceType::topic>  the handler checks it for each resource
//   kNeedsNoAcl                                           every client may send the request
//
// `row` of api_row.h does not compile with one that does not fit its request.
#pragma once

#include "security/permission.h"

namespace ottla::server {

template <security::Operation Op, security::ResourceType Type>
struct TableChecks {};
template <security::Operation Op, security::ResourceType Type>
struct HandlerChecks {};
struct NeedsNoAcl {};

template <security::Operation Op, security::ResourceType Type>
inline constexpr TableChecks<Op, Type> kTableChecks;
/// With ResourceType::any, the request's contents decide which permission it needs.
template <security::Operation Op, security::ResourceType Type>
inline constexpr HandlerChecks<Op, Type> kHandlerChecks;
inline constexpr NeedsNoAcl kNeedsNoAcl;

/// A row that is written without `row` has no check in front of its function, so it cannot name kTableChecks.
struct RowPermission : security::Permission {
    template <security::Operation Op, security::ResourceType Type>
    constexpr RowPermission(HandlerChecks<Op, Type> /*check*/) : Permission{Op, Type} {}
    constexpr RowPermission(NeedsNoAcl /*check*/)
        : Permission{security::Operation::unknown, security::ResourceType::any} {}
};

}  // namespace ottla::server
