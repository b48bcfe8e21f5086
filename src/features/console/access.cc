// SPDX-License-Identifier: Apache-2.0
#include "features/console/access.h"

#include "base/settings/admin.h"
#include "config/node_facts.h"
#include "web/credentials.h"

namespace ottla::console {

Status check_node_access(const broker::Services& services,
                         const broker::NodeView& node_view,
                         Reach reach,
                         bool is_authenticated) {
    const Settings& settings = services.node.settings;
    if (!settings.flag(setting::kOttlaConsoleEnable)) {
        return fail(ErrorCode::policy_violation, "the console is disabled (ottla.console.enable)");
    }
    if (!is_authenticated && web::requires_login(services, node_view)) {
        return fail(ErrorCode::policy_violation,
                    "a listener of this node has authentication, so its console requires a login");
    }
    if (reach >= Reach::preview && !settings.flag(setting::kOttlaConsoleWritable)) {
        return fail(ErrorCode::policy_violation,
                    "the console is read-only (ottla.console.writable)");
    }
    return {};
}

}  // namespace ottla::console
