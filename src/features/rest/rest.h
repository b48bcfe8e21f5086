// SPDX-License-Identifier: Apache-2.0
// Records over HTTP (docs/REST_PROXY.md). Every broker has this feature, because it may lead a partition that another broker's
// listener is used for.
#pragma once

#include <memory>

#include "contracts/schema_registry.h"
#include "web/api_listener.h"
#include "web/forwarded_calls.h"

namespace ottla::rest {

struct RestFeature {
    std::unique_ptr<broker::Feature> feature;
    web::Api& api;
};

RestFeature make_rest(server::Frontend& frontend,
                      broker::SchemaRegistry& registry,
                      web::ForwardedCalls& forwarded);

}  // namespace ottla::rest
