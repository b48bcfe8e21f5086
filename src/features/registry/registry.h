// SPDX-License-Identifier: Apache-2.0
// The schema registry (docs/SCHEMA_REGISTRY.md, docs/adr/0181). Every broker has this feature, because any may lead `_schemas`
// or a topic with validation. Without the listener it does nothing until that happens.
//
//   state/   the pure state, and the records of the topic
//   api/     the pure HTTP API
#pragma once

#include <memory>

#include "contracts/group_report.h"
#include "contracts/schema_registry.h"
#include "contracts/schema_validation.h"
#include "web/api_listener.h"
#include "web/forwarded_calls.h"

namespace ottla::registry {

struct RegistryFeature {
    std::unique_ptr<broker::Feature> feature;
    broker::SchemaRegistry& schemas;
    broker::SchemaValidator& validator;
    web::Api& api;
};

RegistryFeature make_registry(server::Frontend& frontend,
                              broker::GroupReporter& groups,
                              web::ForwardedCalls& forwarded);

}  // namespace ottla::registry
