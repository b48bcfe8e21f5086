// SPDX-License-Identifier: Apache-2.0
// Reads the input as a properties file with settings, and as a JAAS file. What was read must
// survive being written and read again.
#include "base/java_text.h"
#include "base/properties.h"
#include "base/protocol_map.h"
#include "ottla/buffer.h"
#include "ottla/check.h"
#include "security/jaas.h"
#include "tests/fuzz/fuzzers.h"

namespace ottla {

void fuzz_configuration(std::span<const std::byte> input) {
    Settings settings;
    for (const auto& [key, value] : parse_properties(as_text(input)).value_or(KeyValues())) {
        CHECK(is_utf8(key) && is_utf8(value), "properties are UTF-8");
        CHECK((parse_properties("k=" + escape_property(value)) == KeyValues{{"k", value}}),
              "an escaped value is read back");
        (void)settings.set(key, value, Settings::Source::file);
    }
    (void)listener_protocol(settings, "CONTROLLER");
    if (const auto file = security::parse_jaas_file(as_text(input))) {
        const std::string text = security::jaas_file_text(*file);
        const auto again = security::parse_jaas_file(text);
        CHECK(is_utf16(text) || (again && security::jaas_file_text(*again) == text),
              "a JAAS file is read back");
    }
}

}  // namespace ottla
