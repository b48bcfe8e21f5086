// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/meta_properties.h"

#include <fmt/format.h>

#include <charconv>

#include "base/properties.h"
#include "base/uuid.h"

namespace ottla::storage {

Result<MetaProperties> parse_meta_properties(std::string_view text) {
    if (!text.empty() && text.find_first_not_of('\0') == std::string_view::npos)
        return fail(ErrorCode::corrupt, "meta.properties has only zero bytes");
    const auto found = parse_properties(text);
    if (!found) return fail(ErrorCode::corrupt, "meta.properties: " + found.error().detail);
    const auto value = [&found](std::string_view key) { return trimmed_property(*found, key); };
    if (value("version") != "1") {
        return fail(ErrorCode::corrupt,
                    fmt::format("meta.properties: version is '{}', not 1", value("version")));
    }
    MetaProperties meta;
    if (const std::string* const id = find_property(*found, "cluster.id")) {
        meta.cluster_id = id->substr(0, id->find_last_not_of(' ') + 1);
    }
    if (meta.cluster_id.empty()) {
        return fail(ErrorCode::corrupt, "meta.properties: cluster.id is missing");
    }
    const std::string node = value("node.id");
    int32_t id = -1;
    auto [stop, error] = std::from_chars(node.data(), node.data() + node.size(), id);
    if (error != std::errc{} || stop != node.data() + node.size() || id < 0) {
        return fail(ErrorCode::corrupt, fmt::format("meta.properties: invalid node.id '{}'", node));
    }
    meta.node_id = BrokerId{id};
    const std::string directory = value("directory.id");
    if (!directory.empty()) {
        const auto uuid = parse_uuid(directory);
        if (!uuid) {
            return fail(ErrorCode::corrupt,
                        fmt::format("meta.properties: invalid directory.id '{}'", directory));
        }
        meta.directory_id = *uuid;
    }
    return meta;
}

std::string to_text(const MetaProperties& meta) {
    return fmt::format("#\nversion=1\ncluster.id={}\nnode.id={}\ndirectory.id={}\n",
                       escape_property(meta.cluster_id), meta.node_id.value(),
                       to_string(meta.directory_id));
}

}  // namespace ottla::storage
