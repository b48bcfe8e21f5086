// SPDX-License-Identifier: Apache-2.0
// Reads the input as what the container image is given: lines NAME=VALUE for its environment, and the same text as a
// mounted file, a mount table and a list of topics.
#include "app/container/image.h"
#include "app/container/this_container.h"
#include "node/partitions/initial_topics.h"
#include "ottla/buffer.h"
#include "ottla/check.h"
#include "tests/fuzz/fuzzers.h"

namespace ottla {

namespace {

app::container::Environment environment_in(std::string_view text) {
    app::container::Environment environment;
    while (!text.empty()) {
        const std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
        const size_t equals = line.find('=');
        if (equals == std::string_view::npos) continue;
        environment[std::string(line.substr(0, equals))] = line.substr(equals + 1);
    }
    return environment;
}

}  // namespace

void fuzz_image(std::span<const std::byte> input) {
    const std::string_view text = as_text(input);
    app::Sources sources;
    sources.environment = environment_in(text);
    const bool has_files = sources.environment.contains("FILES");
    const app::container::Host host{.name = "0123456789ab",
                                    .is_unreachable = sources.environment.contains("ROOTLESS"),
                                    .mounts = app::container::parse_mounts(text),
                                    .read = [&](const std::string& path) -> Result<std::string> {
                                        if (has_files) return std::string(text);
                                        return fail(ErrorCode::not_found, path + ": missing");
                                    },
                                    .list =
                                        [&](const std::string&) {
                                            return has_files
                                                       ? std::vector<std::string>{"meta.properties"}
                                                       : std::vector<std::string>();
                                        },
                                    .can_write = [](const std::string&) { return true; }};
    const auto image = app::container::configure_image(std::move(sources), host);
    CHECK(image || !image.error().detail.empty(), "a refusal says why");
    for (const auto& topic :
         node::parse_initial_topics(text).value_or(std::vector<node::InitialTopic>())) {
        CHECK(!topic.name.empty(), "a topic has a name");
    }
}

}  // namespace ottla
