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
#include "schemas/avro/logical_types.h"
#include "schemas/avro/types.h"
#include "schemas/conversion.h"

namespace ottla::schemas::avro {

namespace {

/// Whether a plain value of that branch could be taken for another branch, or for the name of one.
bool may_be_ambiguous(const Type& choice, const Type& branch) {
    return choice.children.size() > (choice.find("null") ? 2U : 1U) || branch.kind == Kind::map ||
           (branch.fields.size() == 1 && choice.find(branch.fields[0].name));
}

class Decoder {
public:
    Decoder(std::string_view payload, Unions unions, Conversion& conversion)
        : rest_(payload), unions_(unions), conversion_(conversion), trials_(payload.size()) {}

    Result<std::string> run(const Type& type) {
        // Confluent's serializers write top-level bytes without their length.
        TRY_STATUS(type.kind == Kind::bytes ? read_bytes(type, rest_.size()) : read(type));
        if (rest_.empty()) return out_.take();
        return conversion_.error(
            fmt::format("{} bytes follow the end of the record", rest_.size()));
    }

private:
    Status read(const Type& type) {
        TRY_STATUS(conversion_.charge(0, outer_bytes_ + out_.written().size()));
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
        if (index < type.children.size()) return read_branch(type, index);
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
            // A leading zero keeps the value, and makes the encoder take it as bytes.
            if (type.kind == Kind::bytes && type.precision > 0 && looks_like_amount(bytes))
                text += '\0';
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

    Status read_branch(const Type& choice, size_t index) {
        const Type& branch = *choice.children[index];
        if (branch.kind == Kind::null) return read(branch);
        if (unions_ == Unions::plain)
            return may_be_ambiguous(choice, branch) ? read_ambiguous(choice, index) : read(branch);
        out_.open('{').key(branch.label());
        TRY_STATUS(read(branch));
        out_.close('}');
        return {};
    }

    /// Names the branch, unless the encoder would find it from the plain value.
    Status read_ambiguous(const Type& choice, size_t index) {
        const Type& branch = *choice.children[index];
        JsonWriter outer = std::exchange(out_, JsonWriter());
        outer_bytes_ += outer.written().size();
        TRY_STATUS(read(branch));
        outer_bytes_ -= outer.written().size();
        const std::string plain = std::exchange(out_, std::move(outer)).take();
        if (is_encoded_as(choice, index, plain)) {
            out_.raw(plain);
        } else {
            out_.open('{').key(branch.label()).raw(plain).close('}');
        }
        return conversion_.charge(plain.size() / 8);
    }

    bool is_encoded_as(const Type& choice, size_t index, const std::string& plain) {
        if (!trials_.charge(8 * plain.size())) return false;
        // The encoder would take such a member for a wrapper, even that of the same branch.
        if (plain.starts_with(fmt::format("{{\"{}\":", choice.children[index]->label())))
            return false;
        const std::string bytes = encode(choice, plain, Unions::plain, trials_).value_or("");
        std::string_view front = bytes;
        return take_zigzag(front) == static_cast<int64_t>(index);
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
    /// Bounds the work of `is_encoded_as`. Past it, ambiguous branches are named without a trial.
    Conversion trials_;
    JsonWriter out_;
    /// What was written before `out_` began.
    size_t outer_bytes_ = 0;
};

}  // namespace

Result<std::string> decode(const Type& type,
                           std::string_view payload,
                           Unions unions,
                           Conversion& conversion) {
    return Decoder(payload, unions, conversion).run(type);
}

}  // namespace ottla::schemas::avro
