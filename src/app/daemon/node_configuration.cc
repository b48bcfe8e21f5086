// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/node_configuration.h"

#include "app/common/environment.h"
#include "app/common/mounted_secrets.h"
#include "app/common/text_file.h"
#include "app/container/this_container.h"

namespace ottla::app {

Result<Configured> read_node_configuration(std::string file,
                                           std::vector<std::string> overrides,
                                           bool as_image) {
    Sources sources;
    sources.read_file = &read_text_file;
    sources.file_name = std::move(file);
    sources.overrides = std::move(overrides);
    sources.environment = environment_variables();
    if (as_image) return container::enter_image(std::move(sources));
    if (!sources.file_name.empty()) {
        TRY(sources.file_text, read_file_up_to(sources.file_name, kMaxSettingsFile));
    }
    TRY(sources.mounted, mounted_secrets(sources.environment, &read_text_file));
    return configure(sources);
}

}  // namespace ottla::app
