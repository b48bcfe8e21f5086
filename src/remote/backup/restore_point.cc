// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/restore_point.h"

#include <algorithm>
#include <concepts>
#include <string_view>
#include <type_traits>

#include "base/endian.h"
#include "protocol/wire.h"
#include "remote/backup/heads.h"

namespace ottla::remote {

namespace {

constexpr protocol::Lengths kPointLengths = protocol::Lengths::compact;
constexpr uint32_t kMaxExtentBytes = 1U << 30U;
constexpr int16_t kTailFormat = 2;
constexpr int32_t kMaxListLevel = 20;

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
auto stored_fields(Is<TailPart> auto& of) { return std::tie(of.extent, of.level); }
auto stored_fields(Is<LogTail> auto& of) {
    return std::tie(of.start, of.end, of.last_epoch, of.complete_at, of.parts, of.recent);
}

// Those that follow in format 2.
auto added_fields(Is<PartitionBackup> auto& of) { return std::tie(of.tail, of.is_held_back); }
auto added_fields(Is<BackupReport> auto& of) { return std::tie(of.passed_barrier, of.leaderships); }
auto added_fields(Is<RestorePoint> auto& of) {
    return std::tie(of.safe_offsets, of.awaited_offsets, of.barrier);
}

int16_t format_of(const PartitionBackups& partitions, bool has_added_fields) {
    const auto is_new = [](const auto& one) {
        return one.second->tail || one.second->is_held_back;
    };
    return has_added_fields || std::ranges::any_of(partitions, is_new) ? kTailFormat : kHeadFormat;
}

bool is_valid_part(const TailPart& part) { return part.level >= 0 && part.level <= kMaxListLevel; }

/// Sums and differences of such times and offsets do not overflow.
bool is_in_range(int64_t number) { return number >= -1 && number <= INT64_MAX / 4; }

bool is_valid_tail(const LogTail& tail, Offset from) {
    const auto is_inside = [&tail](const Extent& extent) { return extent.end <= tail.end; };
    return tail.end >= from && is_in_range(tail.end.value()) &&
           is_in_range(tail.complete_at.value()) && tail.last_epoch <= kMaxStoredEpoch &&
           std::ranges::all_of(tail.parts, is_valid_part) &&
           std::ranges::all_of(tail.parts, is_inside, &TailPart::extent) &&
           std::ranges::all_of(tail.recent, is_inside);
}

bool is_valid_backup(const PartitionBackup& backup) {
    bool fits = true;
    backup.for_each_extent([&](const Extent& one) { fits = fits && one.size <= kMaxExtentBytes; });
    return fits && backup.kind <= PartitionBackup::Kind::none && backup.log_start >= Offset{0} &&
           backup.end >= backup.log_start && is_in_range(backup.end.value()) &&
           is_in_range(backup.written.value()) && is_in_range(backup.history_start.value()) &&
           backup.leader_epoch <= kMaxStoredEpoch && backup.last_epoch <= kMaxStoredEpoch &&
           (!backup.tail || (backup.kind != PartitionBackup::Kind::batches &&
                             is_valid_tail(*backup.tail, backup.end)));
}

class PointWriter {
public:
    explicit PointWriter(int16_t format) : format_(format) {}

    void write(bool value) { out_.int8(value ? 1 : 0); }
    void write(const std::optional<LogTail>& tail) {
        write(tail.has_value());
        if (tail) write(*tail);
    }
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
            const auto write_all = [this](const auto&... field) { (this->write(field), ...); };
            std::apply(write_all, stored_fields(value));
            if constexpr (requires { added_fields(value); }) {
                if (format_ >= kTailFormat) std::apply(write_all, added_fields(value));
            }
        }
    }
    Buffer finish() { return framed_head(out_.finish(), format_); }

private:
    const int16_t format_;
    protocol::Writer out_;
    std::map<std::string_view, uint32_t> texts_;
};

class PointReader {
public:
    PointReader(Buffer bytes, int16_t format) : format_(format), in_(std::move(bytes)) {
        in_.lift_array_limits();
    }

    void read(bool& value) { value = in_.int8() != 0; }
    void read(std::optional<LogTail>& tail) {
        if (in_.int8() != 0) read(tail.emplace());
    }
    void read(Uuid& id) { id = in_.uuid(); }
    void read(PartitionBackup::Kind& kind) {
        kind = static_cast<PartitionBackup::Kind>(in_.int8());
    }
    void read(PartitionBackupPtr& into) {
        PartitionBackup backup;
        read(backup);
        if (!is_valid_backup(backup)) in_.fail("invalid partition");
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
            const auto read_all = [this](auto&... field) { (this->read(field), ...); };
            std::apply(read_all, stored_fields(value));
            if constexpr (requires { added_fields(value); }) {
                if (format_ >= kTailFormat) std::apply(read_all, added_fields(value));
            }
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

    const int16_t format_;
    protocol::Reader in_;
    std::vector<std::string_view> texts_;
};

template <class T>
Buffer encode_stored(const T& value, int16_t format) {
    PointWriter out(format);
    out.write(value);
    return out.finish();
}

template <class T>
Result<T> decode_stored(const Buffer& bytes) {
    TRY(Buffer fields, head_fields(bytes, kTailFormat));
    PointReader in(std::move(fields), load_be<int16_t>(bytes.data()));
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

WallTime complete_at(const PartitionBackup& backup) {
    if (backup.tail) return backup.tail->complete_at;
    if (backup.kind != PartitionBackup::Kind::batches) return kNoTimestamp;
    // An older leader carries both numbers over, but changes `written`.
    if (backup.aborted.size() != 2 || backup.aborted[0].value() != backup.written.value())
        return backup.written;
    return std::min(std::max(WallTime{backup.aborted[1].value()}, kNoTimestamp), backup.written);
}

void set_complete_at(PartitionBackup& backup, WallTime time) {
    if (backup.tail) backup.tail->complete_at = time;
    if (backup.kind != PartitionBackup::Kind::batches) return;
    backup.written = std::max(backup.written, time);
    backup.aborted.clear();
    if (time < backup.written)
        backup.aborted = {ProducerId{backup.written.value()}, ProducerId{time.value()}};
}

bool has_backlog(const PartitionBackup& backup) {
    return (backup.tail || backup.kind == PartitionBackup::Kind::batches) &&
           backup.written > complete_at(backup);
}

PartitionBackupPtr RestorePoint::find(const PartitionId& id) const {
    const auto found = partitions.find(id);
    return found == partitions.end() ? nullptr : found->second;
}

PartitionBackupPtr RestorePoint::find_restorable(const PartitionId& id) const {
    const auto earlier = safe_offsets.find(id);
    return earlier == safe_offsets.end() ? find(id) : earlier->second;
}

Offset RestorePoint::kept_start(const PartitionId& id) const {
    if (const auto earlier = kept_starts.find(id); earlier != kept_starts.end())
        return earlier->second;
    const PartitionBackupPtr own = find(id);
    return own && own->kind == PartitionBackup::Kind::segments ? own->log_start : Offset{INT64_MAX};
}

Buffer encode_point(const RestorePoint& point) {
    return encode_stored(point, format_of(point.partitions, !point.safe_offsets.empty()));
}
Buffer encode_report(const BackupReport& report) {
    return encode_stored(report, format_of(report.partitions, report.passed_barrier != 0));
}
Result<RestorePoint> decode_point(const Buffer& bytes) {
    return decode_stored<RestorePoint>(bytes);
}
Result<BackupReport> decode_report(const Buffer& bytes) {
    return decode_stored<BackupReport>(bytes);
}

Buffer encode_part_list(const std::vector<TailPart>& parts) {
    return encode_stored(parts, kTailFormat);
}

Result<std::vector<TailPart>> decode_part_list(const Buffer& bytes, int32_t level) {
    TRY(std::vector<TailPart> parts, decode_stored<std::vector<TailPart>>(bytes));
    const auto fits = [level](const TailPart& part) {
        return is_valid_part(part) && part.level + 1 == level &&
               part.extent.size <= kMaxExtentBytes;
    };
    if (!std::ranges::all_of(parts, fits)) return fail(ErrorCode::corrupt, "invalid list of parts");
    return parts;
}

}  // namespace ottla::remote
