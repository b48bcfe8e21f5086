// SPDX-License-Identifier: Apache-2.0
// Permits: what a request to the controller may do, judged by whoever asked in the end (KIP-590): the client of a
// broker that passed it on, or a broker for itself. A request for many things loses those that its asker may not do; their
// refusals join the answer to the rest.
//
//   TRY(Permitted permitted, permit(rules, image, std::move(ask)));
//   if (permitted.refusal) return *permitted.refusal;      nothing of it is allowed
//   ... decide on permitted.ask ...
//   return permitted.complete(answer);
//
// What this very node asks for itself (Asker::is_this_process) nobody judges. pure
#pragma once

#include <optional>

#include "audit/queue.h"
#include "controller/access_rules.h"
#include "controller/ask.h"

namespace ottla::controller {

struct Permitted {
    ControllerAsk ask;
    std::optional<Buffer> refusal;
    /// Of what was taken out of the request; to be joined with the answer to the rest.
    std::optional<Buffer> withheld;
    Result<Buffer> (*join)(int16_t version, Buffer answer, Buffer withheld) = nullptr;

    [[nodiscard]] Result<Buffer> complete(Buffer answer) const {
        return withheld ? join(ask.version, std::move(answer), *withheld)
                        : Result<Buffer>(std::move(answer));
    }
};

/// Where decisions are recorded; by default nowhere.
struct Auditing {
    audit::Queue* queue = nullptr;
    WallTime now{};
};

/// malformed for a body that is none.
Result<Permitted> permit(const AccessRules& rules,
                         const metadata::MetadataImage& image,
                         ControllerAsk ask,
                         Auditing auditing = {});

}  // namespace ottla::controller
