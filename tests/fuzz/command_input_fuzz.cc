// SPDX-License-Identifier: Apache-2.0
// Reads the input as each text that commands parse. As a record, it must survive the way through JSON.
#include "app/cli/apply_file.h"
#include "app/cli/date_time.h"
#include "app/cli/record_text.h"
#include "app/common/json_view.h"
#include "app/kafka_tools/java_formats.h"
#include "app/kafka_tools/offset_csv.h"
#include "app/kafka_tools/partition_file.h"
#include "app/sandbox/lines.h"
#include "base/json.h"
#include "ottla/buffer.h"
#include "ottla/check.h"
#include "tests/fuzz/fuzzers.h"

namespace ottla {

namespace {

void check_same_json(const Json& tree, const app::JsonView& view) {
    if (view.is_string()) CHECK(view.text() == tree.value(), "a string is the same");
    auto item = view.first_item();
    for (size_t i = 0; i < tree.items().size(); ++i, item = item->next_item()) {
        if (view.is_object()) {
            CHECK(item && item->text() == tree.keys()[i], "a key is the same");
            item = item->next_item();
        }
        CHECK(item.has_value(), "no item is missing");
        check_same_json(tree.items()[i], *item);
    }
    CHECK(!item, "no item is added");
}

void check_sandbox_input(const std::string& text) {
    using namespace app::sandbox;
    const auto request = parse_request(text, {.nodes = 3});
    if (request && request->action != Action::leader && request->action != Action::wait_for_group)
        CHECK(request->node >= 1 && request->node <= 3, "a command names a node that exists");
    if (!request) {
        const std::string line = response_line(std::unexpected(request.error()));
        CHECK(Json::parse(line) && line.find('\n') == line.size() - 1,
              "an error is one line of JSON");
    }
    for (const char* const option : {"--topic", "--override"}) {
        app::Arguments arguments({option, text});
        (void)read_options(arguments);
    }
}

}  // namespace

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
    check_sandbox_input(*text);
    if (const auto tree = Json::parse(*text)) {
        const auto json = app::JsonView::parse(*text, app::JsonView::Source::file);
        CHECK(json.has_value(), "both JSON readers accept it");
        check_same_json(*tree, *json);
    }
    (void)app::parse_offset_csv(*text, "g");
    const app::OffsetsByGroup offsets{{*text, {{{"-t", PartitionIndex{1}}, Offset{2}}}}};
    const auto rows = app::parse_offset_csv(app::offset_csv(offsets, true), std::nullopt);
    CHECK(rows && rows->size() == 1 && rows->front().group == *text &&
              rows->front().partition.topic == "-t",
          "an export is read back");
    for (const char* name : {"DoubleDeserializer", "FloatDeserializer", "UUIDDeserializer"})
        (void)app::find_deserializer(name)(*text);
    for (const char* name : {"OffsetsMessageFormatter", "GroupMetadataMessageFormatter",
                             "TransactionLogMessageFormatter"}) {
        const size_t split = std::min(text->find('|'), text->size());
        (void)app::find_record_formatter(name)(text->substr(0, split),
                                               text->substr(std::min(split + 1, text->size())));
    }
    if (const auto file = app::parse_partition_file(*text)) {
        const std::string written = app::partition_file_text(*file);
        const auto read = app::parse_partition_file(written);
        CHECK(read && app::partition_file_text(*read) == written, "an assignment is read back");
    }
    CHECK(app::parse_time_bound("--since", *text, WallTime{1000}).value_or(0) >= 0,
          "negative times mean other things to ListOffsets");
}

}  // namespace ottla
