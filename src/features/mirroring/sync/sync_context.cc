// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/sync_context.h"

#include <fmt/format.h>

#include "base/printable.h"
#include "config/node_facts.h"
#include "ottla/log.h"
#include "shard/services.h"

namespace ottla::mirroring {

const TestFaults& SyncContext::faults() const { return destination.services().node.faults; }

void SyncContext::set_problem(const std::string& subject,
                              const Status& status,
                              Problem::Blocks blocks) const {
    if (status || background.is_stopped()) {
        state.problems.erase(subject);
        return;
    }
    const Error& error = status.error();
    const std::string text =
        error.detail.empty() ? std::string(name_of(error.code)) : printable(error.detail, 500);
    if (state.problems.insert_or_assign(subject, Problem{text, blocks}).second)
        destination.services().log.write(
            LogLevel::warning, fmt::format("mirror {}: {}: {}", mirror.name, subject, text));
}

std::unexpected<Error> obstacle(std::string why) {
    return fail(ErrorCode::would_block, std::move(why));
}

Status about(std::string_view subject, const Status& status) {
    return status ? status : obstacle(fmt::format("{}: {}", subject, status.error().detail));
}

}  // namespace ottla::mirroring
