// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/restore_point.h"

#include <algorithm>
#include <concepts>
#include <string_view>
#include <type_traits>

#include "protocol/wire.h"
#include "remote/backup/heads.h"

namespace ottla::remote {

namespace {

constexpr protocol::Lengths kPointLengths = protocol::Lengths::compact;
constexpr uint32_t kMaxExtentBytes = 1U << 30U;

template <class T, class Struct>
concept Is = std::same_as<std::remove_const_t<T>, Struct>;

// The stored fields, in their order.
auto stored_fields(Is<Extent> auto& of) {
    return std::tie(of.key, of.position, of.size, of.hash, of.end, of.written);
}
auto stored_fields(Is<PartitionBackup> auto& of) {
    return std::tie(of.kind, of.generation, of.leader_epoch, of.writer, of.revision,
                    of.history_start, of.written, of.log_start, of.end, of.last_epoch, of.aborted,
                    of.extents);
}
auto stored_fields(Is<BackupReport> auto& of) {
    return std::tie(of.broker, of.retention, of.partitions, of.unfinished_packs);
}
auto stored_fields(Is<RestorePoint> auto& of) {
    return std::tie(of.owner, of.metadata, of.metadata_epoch, of.retention, of.partitions,
                    of.purged, of.kept_starts, of.missing_packs, of.changes);
}

class PointWriter {
public:
    void write(const Uuid& id) { out_.uuid(id); }
    void write(const PartitionBackupPtr& backup) { write(*backup); }
    void write(PartitionBackup::Kind kind) { out_.int8(static_cast<int8_t>(kind)); }
    /// Many extents have the same key, so a text follows its number only the first time.
    void write(const std::string& text) {
        const auto [entry, is_new] = texts_.emplace(text, static_cast<uint32_t>(texts_.size()));
        out_.unsigned_varint(entry->second);
        if (is_new) out_.string(text, kPointLengths);
    }
    template <class T>
    void write(const T& value) {
        if constexpr (std::integral<T> && sizeof(T) == sizeof(int32_t)) {
            out_.int32(static_cast<int32_t>(value));
        } else if constexpr (std::integral<T>) {
            out_.int64(static_cast<int64_t>(value));
        } else if constexpr (requires { value.value(); }) {
            write(value.value());
        } else if constexpr (requires { value.first; }) {
            write(value.first);
            write(value.second);
        } else if constexpr (requires { value.begin(); }) {
            out_.array_size(value.size(), kPointLengths);
            for (const auto& item : value) write(item);
        } else {
            std::apply([this](const auto&... field) { (this->write(field), ...); },
                       stored_fields(value));
        }
    }
    Buffer finish() { return framed_head(out_.finish()); }

private:
    protocol::Writer out_;
    std::map<std::string_view, uint32_t> texts_;
};

class PointReader {
public:
    explicit PointReader(Buffer bytes) : in_(std::move(bytes)) { in_.lift_array_limits(); }

    void read(Uuid& id) { id = in_.uuid(); }
    void read(PartitionBackup::Kind& kind) {
        kind = static_cast<PartitionBackup::Kind>(in_.int8());
    }
    void read(PartitionBackupPtr& into) {
        PartitionBackup backup;
        read(backup);
        const auto is_valid = [](const Extent& one) { return one.size <= kMaxExtentBytes; };
        if (backup.kind > PartitionBackup::Kind::none || backup.log_start < Offset{0} ||
            backup.end < backup.log_start || !std::ranges::all_of(backup.extents, is_valid))
            in_.fail("invalid partition");
        into = std::make_shared<const PartitionBackup>(std::move(backup));
    }
    void read(std::string& text) {
        constexpr size_t kMaxLength = 1024;
        const uint32_t number = in_.unsigned_varint();
        if (number == texts_.size()) texts_.push_back(in_.string(kPointLengths));
        if (number >= texts_.size() || texts_[number].size() > kMaxLength)
            return in_.fail("invalid text");
        text = texts_[number];
    }
    template <class T>
    void read(T& value) {
        if constexpr (std::integral<T>) {
            value = static_cast<T>(sizeof(T) == sizeof(int32_t) ? in_.int32() : in_.int64());
        } else if constexpr (requires { value.value(); }) {
            auto number = value.value();
            read(number);
            value = T{number};
        } else if constexpr (requires { value.first; }) {
            read(value.first);
            read(value.second);
        } else if constexpr (requires { typename T::mapped_type; }) {
            read_items<std::pair<typename T::key_type, typename T::mapped_type>>(value);
        } else if constexpr (requires { value.begin(); }) {
            read_items<typename T::value_type>(value);
        } else {
            std::apply([this](auto&... field) { (this->read(field), ...); }, stored_fields(value));
        }
    }
    bool is_finished() { return in_.finished().has_value(); }

private:
    template <class Item, class Items>
    void read_items(Items& items) {
        for (size_t left = in_.array_size(kPointLengths); left > 0 && in_.ok(); --left) {
            Item item{};
            read(item);
            items.insert(items.end(), std::move(item));
        }
    }

    protocol::Reader in_;
    std::vector<std::string_view> texts_;
};

template <class T>
Buffer encode_stored(const T& value) {
    PointWriter out;
    out.write(value);
    return out.finish();
}

template <class T>
Result<T> decode_stored(const Buffer& bytes) {
    TRY(Buffer fields, head_fields(bytes));
    PointReader in(std::move(fields));
    T value;
    in.read(value);
    if (!in.is_finished()) return fail(ErrorCode::corrupt, "invalid fields");
    return value;
}

}  // namespace

uint64_t PartitionBackup::content_bytes() const {
    uint64_t bytes = 0;
    for (const Extent& extent : extents) bytes += extent.size;
    return bytes;
}

PartitionBackupPtr RestorePoint::find(const PartitionId& id) const {
    const auto found = partitions.find(id);
    return found == partitions.end() ? nullptr : found->second;
}

Offset RestorePoint::kept_start(const PartitionId& id) const {
    if (const auto earlier = kept_starts.find(id); earlier != kept_starts.end())
        return earlier->second;
    const PartitionBackupPtr own = find(id);
    return own && own->kind == PartitionBackup::Kind::segments ? own->log_start : Offset{INT64_MAX};
}

Buffer encode_point(const RestorePoint& point) { return encode_stored(point); }
Buffer encode_report(const BackupReport& report) { return encode_stored(report); }
Result<RestorePoint> decode_point(const Buffer& bytes) {
    return decode_stored<RestorePoint>(bytes);
}
Result<BackupReport> decode_report(const Buffer& bytes) {
    return decode_stored<BackupReport>(bytes);
}

}  // namespace ottla::remote
