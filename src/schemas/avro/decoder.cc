// SPDX-License-Identifier: Apache-2.0
// Converts Avro's binary encoding to JSON.
#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/java_text.h"
#include "base/json_writer.h"
#include "schemas/avro/decimal.h"
#include "schemas/avro/types.h"
#include "schemas/conversion.h"

namespace ottla::schemas::avro {

namespace {

class Decoder {
public:
    Decoder(std::string_view payload, Unions unions, Conversion& conversion)
        : rest_(payload), unions_(unions), conversion_(conversion) {}

    Result<std::string> run(const Type& type) {
        // Confluent's serializers write top-level bytes without their length.
        TRY_STATUS(type.kind == Kind::bytes ? read_bytes(type, rest_.size()) : read(type));
        if (rest_.empty()) return out_.take();
        return conversion_.error(
            fmt::format("{} bytes follow the end of the record", rest_.size()));
    }

private:
    Status read(const Type& type) {
        TRY_STATUS(conversion_.charge(0, out_.written().size()));
        switch (type.kind) {
            case Kind::null: out_.null(); return {};
            case Kind::boolean: return read_fixed_width(1);
            case Kind::float32: return read_fixed_width(sizeof(float));
            case Kind::float64: return read_fixed_width(sizeof(double));
            case Kind::fixed: return read_bytes(type, type.size);
            case Kind::record: return read_record(type);
            case Kind::array:
            case Kind::map: return read_blocks(type);
            default: break;
        }
        TRY(const int64_t number, take_long());
        const auto index = static_cast<size_t>(number);
        if (type.kind == Kind::bytes || type.kind == Kind::string) return read_bytes(type, index);
        if (index < type.children.size()) return read_branch(*type.children[index]);
        if (index < type.symbols.size()) {
            out_.text(type.symbols[index]);
        } else if (type.kind == Kind::int64 ||
                   (type.kind == Kind::int32 && std::in_range<int32_t>(number))) {
            out_.number(number);
        } else {
            return conversion_.error(
                fmt::format("{} is out of range for the {}", number, type.kind_name()));
        }
        return {};
    }

    Status read_fixed_width(size_t size) {
        const std::optional<uint64_t> bits = take_little_endian(rest_, size);
        if (!bits) return truncated();
        if (size == 1 && *bits > 1)
            return conversion_.error(fmt::format("{} is not a boolean", *bits));
        size == 1 ? out_.flag(*bits == 1) : out_.raw(floating_json(*bits, size));
        return {};
    }

    Status read_bytes(const Type& type, size_t size) {
        TRY(const std::string_view bytes, take(size));
        const bool is_number = is_short_decimal(type) && unions_ == Unions::plain;
        if (type.kind == Kind::string) {
            out_.text(bytes);
        } else if (const auto number = is_number ? decimal_to_number(type, bytes) : std::nullopt) {
            out_.raw(*number);
        } else {
            std::string text;
            for (const char byte : bytes) append_utf8(text, static_cast<uint8_t>(byte));
            out_.text(text);
        }
        return {};
    }

    Status read_record(const Type& type) {
        out_.open('{');
        for (const Field& field : type.fields) {
            const Path::Scope scope(conversion_.field(), {field.name});
            out_.key(field.name);
            TRY_STATUS(read(*field.type));
        }
        out_.close('}');
        return {};
    }

    Status read_branch(const Type& branch) {
        if (unions_ == Unions::plain || branch.kind == Kind::null) return read(branch);
        out_.open('{').key(branch.label());
        TRY_STATUS(read(branch));
        out_.close('}');
        return {};
    }

    Status read_blocks(const Type& type) {
        out_.open(type.kind == Kind::map ? '{' : '[');
        for (size_t index = 0;;) {
            TRY(int64_t count, take_long());
            if (count == 0) break;
            // A negative count is followed by the size of the block.
            if (count < 0) TRY_STATUS(take_long());
            for (; count != 0; count += count < 0 ? 1 : -1) TRY_STATUS(read_element(type, index++));
        }
        out_.close(type.kind == Kind::map ? '}' : ']');
        return {};
    }

    Status read_element(const Type& type, Path::Segment position) {
        if (type.kind == Kind::map) {
            TRY(const int64_t size, take_long());
            TRY(position, take(static_cast<size_t>(size)));
            out_.key(position.name);
        }
        const Path::Scope scope(conversion_.field(), {position});
        return read(*type.children[0]);
    }

    Result<int64_t> take_long() {
        if (const std::optional<int64_t> value = take_zigzag(rest_)) return *value;
        return truncated();
    }

    Result<std::string_view> take(size_t size) {
        if (size > rest_.size()) return truncated();
        return std::exchange(rest_, rest_.substr(size)).substr(0, size);
    }

    std::unexpected<Error> truncated() {
        return conversion_.error("the record is truncated, or has another schema");
    }

    std::string_view rest_;
    Unions unions_;
    Conversion& conversion_;
    JsonWriter out_;
};

}  // namespace

Result<std::string> decode(const Type& type,
                           std::string_view payload,
                           Unions unions,
                           Conversion& conversion) {
    return Decoder(payload, unions, conversion).run(type);
}

}  // namespace ottla::schemas::avro
