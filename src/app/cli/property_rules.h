// SPDX-License-Identifier: Apache-2.0
// What each command does with the properties of Kafka's clients, line reader and message formatter. A
// property is obeyed, refused, ignored with a warning, or listed as unable to change the result. One
// file may serve several kinds of client, so a property of another kind is no error. pure
#pragma once

#include <string>
#include <string_view>

#include "base/properties.h"

namespace ottla::app {

/// Who reads a set of properties. They are bits, so that a rule can name several.
using PropertyUser = unsigned;
inline constexpr PropertyUser kAdminCommand = 1U;
inline constexpr PropertyUser kOttlaConsume = 2U;
inline constexpr PropertyUser kOttlaProduce = 4U;
inline constexpr PropertyUser kKafkaConsumer = 8U;
inline constexpr PropertyUser kShareConsumer = 16U;
inline constexpr PropertyUser kConsoleProducer = 32U;
inline constexpr PropertyUser kPerfProducer = 64U;
inline constexpr PropertyUser kMessageReader = 128U;
inline constexpr PropertyUser kMessageFormatter = 256U;
/// The client file of a mirror's source.
inline constexpr PropertyUser kMirrorSource = 512U;

/// invalid_argument if `user` refuses it; otherwise a warning, or nothing. An unknown key is refused,
/// except in a file if it resembles no known one that `all` lacks: applications keep their own settings there too.
Result<std::string> check_property(PropertyUser user,
                                   std::string_view key,
                                   std::string_view value,
                                   bool is_in_file,
                                   const KeyValues& all = {});

bool is_obeyed(PropertyUser user, std::string_view client_key);
/// Whether it says how Confluent's serializers reach their registry, with or without the prefix schema.registry.
bool is_of_registry_client(std::string_view key);

/// These read properties that have passed the check.
bool is_true(const KeyValues& properties, std::string_view key);
bool is_false(const KeyValues& properties, std::string_view key);
int64_t number_property(const KeyValues& properties, std::string_view key, int64_t otherwise);
/// Not trimmed, because separators may be blanks.
std::string property_or(const KeyValues& properties,
                        std::string_view key,
                        std::string_view otherwise);

/// "StringDeserializer" for a class of Apache Kafka; any other name is returned whole.
std::string_view kafka_class_name(std::string_view java_class);

}  // namespace ottla::app
