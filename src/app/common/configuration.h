// SPDX-License-Identifier: Apache-2.0
// Turns what an operator wrote into Settings: a YAML file or a Kafka `server.properties`, `KAFKA_*`
// environment variables as Kafka's images name them (environment.h), and `--override key=value`.
//
// Unknown keys give a warning that names the nearest known one and are otherwise ignored; a value
// that does not fit is an error in one sentence that says where it stands, and so is a file without a single
// known setting: it is no configuration, and its node would run on defaults. Later sources win (file,
// environment, command line), and only the value that wins is validated. YAML may nest (`log: {retention: {ms: 1}}`) or use Kafka's dotted
// names; a sequence is a list. The parsers are pure functions of their text. pure
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "app/common/setting_entries.h"
#include "base/properties.h"
#include "base/sensitive_settings.h"
#include "ottla/result.h"
#include "ottla/settings.h"

namespace ottla::app {

/// One document: maps of scalars, sequences and maps. A sequence is joined with the separator of its setting. Errors
/// carry the line.
Result<KeyValues> parse_yaml(const std::string& bytes);
/// "key=value"; invalid_argument otherwise.
Result<std::pair<std::string, std::string>> parse_override(std::string_view text);

/// The environment variable that gives a setting its value, by the setting's name.
using VariableNames = std::map<std::string, std::string>;

struct Configured {
    Settings settings;
    std::vector<std::string> warnings;
    /// Settings that only tune protection which is off, as node/listeners/protection.h lets a node start.
    std::vector<std::string> without_effect;
    /// Settings that this version does not honour yet, where they ask for something else than the default.
    std::vector<std::string> not_yet;
    /// For the log: what the container image has decided, or the variables that override a file.
    std::vector<std::string> notes;
    /// The entries ottla.mirror.*, for daemon/mirror_sources.h.
    KeyValues of_mirrors{};
    /// It is empty in the container image, where variables are the usual source.
    VariableNames variables{};
    /// daemon/mirror_sources.h adds the mirrors.
    broker::KeySources key_sources{};
};

/// What the sources say, in order of strength. `file_name` is for messages; empty without a file,
/// and its ending decides the format: .yaml and .yml in any case, anything else is properties.
struct Sources {
    /// For config.providers; gives the content of a file.
    Result<std::string> (*read_file)(const std::string& name) = nullptr;
    std::string file_name;
    std::string file_text;
    std::map<std::string, std::string> environment;
    std::vector<std::string> overrides;
    bool is_image = false;
};
Result<Configured> configure(const Sources& sources);

/// The two steps of `configure`, between which the container image applies its rules.
struct Collected {
    Entries entries;
    /// Keys whose values came from config providers, and are therefore sensitive.
    std::set<std::string> provided;
    std::vector<std::string> warnings;
    VariableNames variables{};
    std::vector<std::string> notes{};
    bool requires_crl = false;

    [[nodiscard]] SensitiveSettings sensitive() const;
};
Result<Collected> collect(const Sources& sources);
Result<Configured> validate(Collected collected);

/// An error about the configuration, as it is shown: without secrets, and with the variables behind the settings that
/// it mentions.
Error explain_configuration_error(Error error,
                                  const SensitiveSettings& sensitive,
                                  const VariableNames& variables);

}  // namespace ottla::app
