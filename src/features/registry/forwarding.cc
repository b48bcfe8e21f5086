// SPDX-License-Identifier: Apache-2.0
#include "features/registry/forwarding.h"

#include <cstdint>
#include <string>

#include "protocol/wire.h"

namespace ottla::registry {

namespace {

void write_text(protocol::Writer& out, std::string_view text) {
    out.bytes(Buffer::copy_of(text), protocol::Lengths::compact);
}

std::string read_text(protocol::Reader& in) {
    return std::string(in.bytes(protocol::Lengths::compact).text());
}

size_t read_count(protocol::Reader& in) {
    const size_t count = in.uint32();
    if (count > kMaxChanges) in.fail("too many changes");
    return in.ok() ? count : 0;
}

}  // namespace

Buffer encode_changes(const Changes& changes) {
    protocol::Writer out;
    out.int32(changes.epoch.value());
    out.uint32(static_cast<uint32_t>(changes.calls.size()));
    for (const broker::RegistryCall& call : changes.calls) {
        for (const std::string* const text : {&call.method, &call.target, &call.body})
            write_text(out, *text);
    }
    return out.finish().flatten();
}

Result<Changes> decode_changes(const Buffer& bytes) {
    protocol::Reader in(bytes);
    Changes changes{LeaderEpoch{in.int32()}, {}};
    changes.calls.resize(read_count(in));
    for (broker::RegistryCall& call : changes.calls) {
        for (std::string* const text : {&call.method, &call.target, &call.body})
            *text = read_text(in);
    }
    TRY_STATUS(in.finished());
    return changes;
}

Buffer encode_responses(const Responses& responses) {
    protocol::Writer out;
    out.uint32(static_cast<uint32_t>(responses.size()));
    for (const broker::RegistryResponse& response : responses) {
        out.int32(response.status);
        write_text(out, response.body);
    }
    return out.finish().flatten();
}

Result<Responses> decode_responses(const Buffer& bytes) {
    protocol::Reader in(bytes);
    Responses responses(read_count(in));
    for (broker::RegistryResponse& response : responses) {
        response.status = in.int32();
        response.body = read_text(in);
    }
    TRY_STATUS(in.finished());
    return responses;
}

}  // namespace ottla::registry
