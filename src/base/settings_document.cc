// SPDX-License-Identifier: Apache-2.0
// docs/CONFIG.md, from the tables.
#include <fmt/format.h>

#include "base/resource_settings.h"
#include "base/settings/tables.h"

namespace ottla {

namespace {

constexpr std::string_view kIntroduction = R"(# Settings

Names and defaults are Kafka's, except for `ottla.*`, `schema.*`, `confluent.*` and `admin.listener`. Ottla reads a file (`server.properties` or
YAML), then `KAFKA_*` environment variables, then `--override key=value`; the last value wins.

- **Needs a restart**: "no" means that `ottla config` or `kafka-configs` can change it on a running broker, and
  "no, per broker" that this works for one broker at a time only.
- **No effect**: the setting is accepted and reported with Kafka's default, so existing files keep working, but it changes
  nothing. "not needed" comes with the reason; "not implemented" is a feature of Kafka that Ottla lacks.

Settings that start with `ssl.` or `sasl.`, `max.connections` and `max.connection.creation.rate` can be given for one
listener, with the prefix `listener.name.NAME.`. [Operating](OPERATIONS.md#add-or-remove-a-listener) describes which of
them can change on a running broker.

`ottla config document` generates this page from `src/base/settings`.

## The settings that matter

A single node needs none. These twenty are enough for most clusters, and the tables below have their defaults.

| to | set |
|---|---|
| [form a cluster](DEPLOYING.md) | `node.id`, `cluster.id`, `process.roles`, `controller.quorum.voters` |
| let clients and monitoring reach a node | `listeners`, `advertised.listeners`, `admin.listener` |
| say where records are kept, and for how long | `log.dirs`, `log.retention.ms`, `log.retention.bytes` |
| [survive the loss of a node or a zone](REPLICATION.md) | `default.replication.factor`, `min.insync.replicas`, `broker.rack` |
| shape new topics | `num.partitions`, `auto.create.topics.enable`, `message.max.bytes` |
| [keep others out](SECURITY.md) | `ssl.keystore.location`, `sasl.enabled.mechanisms`, `authorizer.class.name`, `super.users` |
)";

std::string shown_default(const Setting& row) {
    if (!row.default_value) return "unset";
    return row.default_value->empty() ? "empty" : fmt::format("`{}`", *row.default_value);
}

std::string shown_bounds(const Setting& row) {
    std::string bounds;
    for (const char letter : row.bounds) bounds += letter == '|' ? " or " : std::string(1, letter);
    return bounds;
}

std::string_view shown_restart(const Setting& row) {
    if (row.update == Update::read_only) return "yes";
    // An open listener reloads its key store and trust store, and nothing else.
    const bool is_security = row.name.starts_with("ssl.") || row.name.starts_with("sasl.");
    const bool is_store = row.name.contains("store.") || row.name == "ssl.key.password" ||
                          row.name == "ssl.crl.location";
    if (is_security && !is_store) return "yes, except for a new listener";
    return row.update == Update::per_broker ? "no, per broker" : "no";
}

/// Settings of topics, groups and subscriptions never need a restart.
void add_table(std::string_view heading,
               std::span<const Setting> rows,
               bool is_of_broker,
               std::string& page) {
    page += fmt::format(
        "\n{}\n\n| setting | default | allowed | needs a restart | no effect | description "
        "|\n|---|---|---|---|---|---|\n",
        heading);
    for (const Setting& row : rows) {
        const std::string_view no_effect = row.moot.empty() ? "not implemented" : "not needed";
        page += fmt::format("| `{}` | {} | {} | {} | {} | {} |\n", row.name, shown_default(row),
                            shown_bounds(row), is_of_broker ? shown_restart(row) : "no",
                            row.honoured() ? "" : no_effect, row.honoured() ? row.prose : row.moot);
    }
}

}  // namespace

std::string settings_document() {
    std::string page = fmt::format("{}\n## Broker\n", kIntroduction);
    for (const setting::Subject& subject : setting::kSubjects) {
        add_table(fmt::format("### {}", subject.title), subject.rows(), true, page);
    }
    add_table("## Topic", topic_settings(), false, page);
    std::vector<Setting> of_groups;
    for (const GroupSetting& one : group_settings()) of_groups.push_back(one.row);
    add_table("## Group", of_groups, false, page);
    add_table("## Client metrics", client_metrics_settings(), false, page);
    return page;
}

}  // namespace ottla
