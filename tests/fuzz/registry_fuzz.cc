// SPDX-License-Identifier: Apache-2.0
// Reads each line as a call of the schema registry (`METHOD TARGET BODY`) or as a record of its topic (`R KEY VALUE`).
// What the registry writes must replay, and its indexes must agree.
#include "features/registry/api/api.h"
#include "features/registry/forwarding.h"
#include "http/message.h"
#include "ottla/check.h"
#include "tests/fuzz/fuzzers.h"

namespace ottla {

void fuzz_registry(std::span<const std::byte> input) {
    (void)registry::decode_changes(Buffer::copy_of(input));
    (void)registry::decode_responses(Buffer::copy_of(input));
    registry::State state;
    registry::SchemaCache cache(4096);
    int64_t offset = 0;
    for (std::string_view lines = as_text(input); !lines.empty();) {
        std::string_view line = http::take_until(lines, '\n');
        const broker::RegistryCall call{std::string(http::take_until(line, ' ')),
                                        std::string(http::take_until(line, ' ')),
                                        std::string(line)};
        (void)registry::read_plain_version({call.target, call.body});
        if (call.method == "R") registry::replay(state, {call.target, call.body, Offset{offset++}});
        const auto request = registry::route_call(call);
        if (!request) continue;
        registry::Permissions everything;
        const registry::Outcome outcome =
            execute(*request, {state,
                               {},
                               everything,
                               registry::Stage::writer,
                               request->needs_cache ? &cache : nullptr});
        CHECK(!outcome.needs_later_stage(), "the writer is the last stage");
        for (const registry::TopicRecord& record : outcome.records) {
            const bool is_applied =
                registry::replay(state, {record.key, record.value, Offset{offset++}});
            CHECK(is_applied, "the registry reads what it writes");
        }
    }
    size_t counted = 0;
    for (const registry::SubjectInfo& subject : state.subjects_from("")) {
        for (const auto visibility : {registry::Visibility::live, registry::Visibility::deleted})
            CHECK(subject.has(visibility) == (state.latest(subject.name, visibility) != nullptr),
                  "a subject's counts match its versions");
        counted += static_cast<size_t>(subject.live + subject.deleted);
    }
    CHECK(counted == state.version_count(), "every version is counted");
    for (const registry::VersionPtr& version : state.versions_from("")) {
        const std::string_view context = registry::context_of(version->subject);
        CHECK(state.find_id(context, version->id)->content == version->content,
              "an id names one schema");
        CHECK(version->id <= state.max_id(context) && !state.with_guid(version->guid).empty(),
              "every version is indexed");
    }
}

}  // namespace ottla
