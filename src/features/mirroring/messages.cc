// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/messages.h"

#include <algorithm>

#include "protocol/wire.h"

namespace ottla::mirroring {
namespace {

constexpr int8_t kMaxMessageVersion = 2;
constexpr auto kCompact = protocol::Lengths::compact;

void fields(auto& io, PartitionKey& m) { io(m.topic_id, m.index); }
void fields(auto& io, SurveyRequest& m) {
    io(m.mirror, m.metadata_end);
    m.version = io.version;
}
void fields(auto& io, broker::LocalOffset& m) { io(m.partition, m.offset, m.is_mirrored); }
void fields(auto& io, broker::MirroredOffset& m) { io(m.partition, m.offset, m.metadata); }
void fields(auto& io, broker::MirroredGroup& m) {
    io(m.id, m.is_share, m.offsets);
    if (io.version >= 1) io(m.is_complete);
}
void fields(auto& io, CommitRequest& m) { io(m.mirror, m.metadata_end, m.sequence, m.groups); }
void fields(auto& io, CommitResult& m) {
    io(m.has_moved, m.error);
    if (io.version >= kLocalOffsetsVersion) io(m.offsets);
}
void fields(auto& io, PartitionStatus& m) {
    io(m.key, m.epoch, m.epoch_start, m.high_watermark, m.reached, m.source_end, m.current_at,
       m.confirmed_at, m.complete_at, m.missed, m.is_stopped, m.reason, m.only_at_source);
    if (io.version >= 1) io(m.log_start);
}

struct FieldWriter {
    void operator()(auto&... all) { (write(all), ...); }
    void write(bool& value) { out.boolean(value); }
    void write(int64_t& value) { out.int64(value); }
    void write(Offset& value) { out.int64(value.value()); }
    void write(Uuid& value) { out.uuid(value); }
    void write(Instant& value) { out.int64((now - value).count()); }
    void write(std::string& value) { out.string(protocol::clipped(value), kCompact); }
    template <class Tag>
    void write(Id<Tag, int32_t>& value) {
        out.int32(value.value());
    }
    template <class Item>
    void write(std::vector<Item>& items) {
        out.array_size(items.size(), kCompact);
        for (Item& item : items) write(item);
    }
    void write(auto& message) { fields(*this, message); }

    protocol::Writer& out;
    Instant now;
    int8_t version;
};

struct FieldReader {
    void operator()(auto&... all) { (read(all), ...); }
    void read(bool& value) { value = in.boolean(); }
    void read(int64_t& value) { value = in.int64(); }
    void read(Offset& value) { value = Offset{in.int64()}; }
    void read(Uuid& value) { value = in.uuid(); }
    void read(Instant& value) {
        value = now + -std::clamp<Duration>(Duration(in.int64()), {}, kLongestInterval);
    }
    void read(std::string& value) { value = in.string(kCompact); }
    template <class Tag>
    void read(Id<Tag, int32_t>& value) {
        value = Id<Tag, int32_t>{in.int32()};
    }
    template <class Item>
    void read(std::vector<Item>& items) {
        for (size_t left = in.array_size(kCompact); left > 0 && in.ok(); --left)
            read(items.emplace_back());
    }
    void read(auto& message) { fields(*this, message); }

    protocol::Reader& in;
    Instant now;
    int8_t version;
};

}  // namespace

template <class Message>
Buffer encode_message(Message message, Instant now, int8_t version) {
    protocol::Writer out;
    out.int8(version);
    FieldWriter{out, now, version}(message);
    return out.finish().flatten();
}

template <class Message>
Result<Message> decode_message(const Buffer& bytes, Instant now) {
    protocol::Reader in(bytes);
    const int8_t version = in.int8();
    if (version < 0 || version > kMaxMessageVersion) in.fail("unknown version");
    Message message;
    FieldReader{in, now, version}(message);
    TRY_STATUS(in.finished());
    return message;
}

template Buffer encode_message(SurveyRequest, Instant, int8_t);
template Buffer encode_message(std::vector<PartitionStatus>, Instant, int8_t);
template Buffer encode_message(CommitRequest, Instant, int8_t);
template Buffer encode_message(std::vector<CommitResult>, Instant, int8_t);
template Result<SurveyRequest> decode_message(const Buffer&, Instant);
template Result<std::vector<PartitionStatus>> decode_message(const Buffer&, Instant);
template Result<CommitRequest> decode_message(const Buffer&, Instant);
template Result<std::vector<CommitResult>> decode_message(const Buffer&, Instant);

}  // namespace ottla::mirroring
