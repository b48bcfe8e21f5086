// SPDX-License-Identifier: Apache-2.0
// Reads the input as each text that commands parse. As a record, it must survive the way through JSON.
#include "app/cli/apply_file.h"
#include "app/cli/date_time.h"
#include "app/cli/record_text.h"
#include "app/kafka_tools/partition_file.h"
#include "ottla/buffer.h"
#include "ottla/check.h"
#include "tests/fuzz/fuzzers.h"

namespace ottla {

void fuzz_command_input(std::span<const std::byte> input) {
    const std::optional<std::string> text(as_text(input));
    const std::vector<client::Header> headers{{*text, text}, {"", std::nullopt}};
    const app::RecordView view{"t", 1, 2, std::ssize(input), text, text, headers};
    const auto again = app::parse_record_json(app::record_json(view));
    CHECK(again && again->key == text && again->value == text && again->headers == headers,
          "a record is read back from its JSON");
    if (const auto format = app::RecordFormat::parse(*text)) {
        std::string out;
        format->append(out, view, true);
    }
    CHECK(app::unescape(*text).size() <= text->size(), "an escape is longer than its byte");
    (void)app::parse_record_json(*text);
    (void)app::parse_apply_file(*text);
    (void)app::parse_topics_file(*text);
    if (const auto file = app::parse_partition_file(*text)) {
        const std::string written = app::partition_file_text(*file);
        const auto read = app::parse_partition_file(written);
        CHECK(read && app::partition_file_text(*read) == written, "an assignment is read back");
    }
    CHECK(app::parse_time_bound("--since", *text, WallTime{1000}).value_or(0) >= 0,
          "negative times mean other things to ListOffsets");
}

}  // namespace ottla
