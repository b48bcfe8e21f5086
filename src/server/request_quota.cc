// SPDX-License-Identifier: Apache-2.0
#include "server/request_quota.h"

#include "protocol/field_access.h"
#include "protocol/message.h"
#include "server/api_table.h"
#include "server/charge.h"

namespace ottla::server {

namespace {

using metadata::QuotaType;

/// `frame` with `value` in place of the four bytes at `position`. It reads none of its bytes.
Chain with_int32(const Chain& frame, size_t position, int32_t value) {
    protocol::Writer field;
    field.int32(value);
    Chain before;
    Chain after;
    size_t begin = 0;
    for (const Buffer& piece : frame.pieces()) {
        const auto within = [&](size_t at) { return std::clamp(at, begin, begin + piece.size()) - begin; };
        const size_t behind = within(position + sizeof(value));
        before.append(piece.slice(0, within(position)));
        after.append(piece.slice(behind, piece.size() - behind));
        begin += piece.size();
    }
    before.append(field.finish());
    before.append(std::move(after));
    return before;
}

/// The same response with another throttle time. Unless that is its first field, the body is decoded and encoded
/// again; only throttled requests pay for that.
Chain with_throttle_time(const Chain& frame,
                         protocol::ApiKey key,
                         int16_t version,
                         Duration pause) {
    protocol::Writer header;
    protocol::encode_response_header(header, key, version, 0);
    const size_t body_start = sizeof(int32_t) + header.size();
    const auto* row =
        protocol::find_message(protocol::MessageKind::response, static_cast<int16_t>(key));
    const auto fields = row->layout().fields;
    const auto field = std::ranges::find(fields, "throttleTimeMs", &protocol::FieldLayout::name);
    if (field == fields.end() || !field->versions.contains(version)) return frame;
    // A Fetch response must take this way, because its records may be mapped, and cannot be read then.
    if (field == fields.begin()) return with_int32(frame, body_start, to_milliseconds(pause));
    const Buffer whole = frame.flatten();
    auto body = protocol::AnyMessage::decode(*row, version,
                                             whole.slice(body_start, whole.size() - body_start));
    if (!body) return frame;  // Beyond the decoder's limits; the connection is paused all the same.
    protocol::member<int32_t>(protocol::place(*field, body->get())) = to_milliseconds(pause);
    Chain changed;
    changed.append(whole.slice(0, body_start));
    changed.append(body->encode(version));
    return changed;
}

}  // namespace

std::optional<metadata::QuotaShare> request_quota_of(const Context& context) {
    if (context.office != nullptr || context.session.is_stranger()) return std::nullopt;
    return quota_of(context, QuotaType::request_time);
}

void throttle(Answer& answer, protocol::ApiKey key, int16_t version, Duration pause) {
    if (pause <= answer.pause) return;
    answer.pause = pause;
    if (!answer.frame.empty()) answer.frame = with_throttle_time(answer.frame, key, version, pause);
}

Task<Answer> serve_within_quota(Context context,
                                const ApiHandler& api,
                                Buffer body,
                                metadata::QuotaShare share) {
    RequestTimer timer;
    context.count_time_in(timer);
    auto answering = timer.run(context.runtime(), api.serve(context, std::move(body)));
    Answer answer = co_await std::move(answering);
    // Charging may wait for another shard, and the next pipelined request must not run meanwhile.
    if (answer.close) context.session.has_failed = true;
    if (timer.is_exempt() || !api.is_charged) co_return answer;
    const double percent_seconds = 100 * std::chrono::duration<double>(timer.spent()).count();
    auto charging = charge(context, QuotaType::request_time, std::move(share), percent_seconds);
    const Duration pause = co_await std::move(charging);
    // With acks=0 there is no answer to carry the time, and Kafka does not pause such a producer.
    if (!answer.frame.empty()) throttle(answer, api.key, context.version(), pause);
    co_return answer;
}

}  // namespace ottla::server
