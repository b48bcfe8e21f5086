// SPDX-License-Identifier: Apache-2.0
// Java's login configuration, as Kafka's users write it: names and passwords stand in there.
//
//   sasl.jaas.config   org.apache.kafka.common.security.plain.PlainLoginModule required
//                          username="admin" password="secret" user_alice="alice-secret";
//   a mounted file     KafkaServer { module required key="value" ...; module ...; };  inside.KafkaServer { ... };
//
// Text that Java's tokenizer accepts has the meaning that it has there: its comments, its escapes in quoted values, and
// a quoted value that ends with its line. Beyond that, a value without quotes may hold anything but blanks and `;{}=`.
// Errors: invalid_config with the line, never with a value. pure
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/result.h"

namespace ottla::security {

struct JaasModule {
    std::string name;  ///< of the Java class
    std::map<std::string, std::string, std::less<>> options;

    /// The option's value; empty without one.
    [[nodiscard]] std::string option(std::string_view key) const;
    /// Is it that class, in whatever package?
    [[nodiscard]] bool is(std::string_view class_name) const;
};

/// One module, as sasl.jaas.config has it.
Result<JaasModule> parse_jaas_entry(std::string_view text);
/// Modules by the name of their context.
using JaasFile = std::map<std::string, std::vector<JaasModule>, std::less<>>;
Result<JaasFile> parse_jaas_file(std::string_view text);
/// Text that parse_jaas_file reads as `file`.
std::string jaas_file_text(const JaasFile& file);
/// The modules of that class as one, as Kafka looks options up: the first module that has an option wins.
std::optional<JaasModule> merged_module(const std::vector<JaasModule>& modules,
                                        std::string_view class_name);

}  // namespace ottla::security
