// SPDX-License-Identifier: Apache-2.0
// The first byte is an API key, and the rest is that request in JSON. What is accepted must be encodable in every version.
#include "ottla/check.h"
#include "protocol/from_json.h"
#include "protocol/message.h"
#include "tests/fuzz/fuzzers.h"

namespace ottla {

void fuzz_json_request(std::span<const std::byte> input) {
    if (input.empty()) return;
    const protocol::MessageRow* const row =
        protocol::find_message(protocol::MessageKind::request, std::to_integer<int16_t>(input[0]));
    const Result<Json> fields = Json::parse(as_text(input.subspan(1)));
    if (row == nullptr || !fields) return;
    protocol::AnyMessage request(*row);
    if (!protocol::fill_from_json(*fields, request.layout(), request.get())) return;
    for (int16_t version = row->min_version; version <= row->max_version; ++version) {
        CHECK(request.encode(version).size() == request.size(version), "a request has its size");
    }
}

}  // namespace ottla
