// SPDX-License-Identifier: Apache-2.0
// Records as text: the format strings and JSON lines of `ottla consume`, and the JSON lines that
// `ottla produce` reads. A record survives the way through JSON byte for byte: a field that is not
// UTF-8 also appears in base64, under its name with the suffix _base64. pure
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/record_types.h"
#include "ottla/result.h"

namespace ottla::app {

/// Replaces \n, \r, \t, \0, \\ and \xHH. Any other backslash stands for itself.
std::string unescape(std::string_view text);

/// Which of a record's parts are JSON texts that a schema converts. In a JSON line, such a part is a
/// value of its own, and not the content of a string.
struct JsonParts {
    bool key = false;
    bool value = false;
};

struct RecordView {
    std::string_view topic;
    int32_t partition;
    int64_t offset;
    int64_t timestamp;
    const std::optional<std::string>& key;
    const std::optional<std::string>& value;
    const std::vector<client::Header>& headers;
    client::TransactionOutcome transaction = client::TransactionOutcome::committed;
    JsonParts json_parts{};
};

/// One object, without a line end.
std::string record_json(const RecordView& record);

inline constexpr size_t kMaxInputHeaders = 500'000;

struct InputRecord {
    std::optional<std::string> key;
    std::optional<std::string> value;
    std::vector<client::Header> headers;
    std::optional<int64_t> timestamp;
    std::optional<int32_t> partition;
    client::TransactionOutcome transaction = client::TransactionOutcome::committed;

    /// Fails beyond kMaxInputHeaders.
    Status add_header(std::string name, std::optional<std::string> content);
};
/// Reads what record_json writes. Only "value" is required, and "headers" may be an object too.
/// A key or value that is not a string is taken as it is written. An unknown field is an error.
Result<InputRecord> parse_record_json(std::string_view line, JsonParts json_parts = {});

class RecordFormat {
public:
    /// invalid_argument names a placeholder that does not exist. See `ottla help consume`.
    static Result<RecordFormat> parse(std::string_view text);

    /// `for_terminal` escapes the control characters of the record, but not those of the format.
    void append(std::string& out, const RecordView& record, bool for_terminal) const;

private:
    enum class Encoding : uint8_t { plain, hex, base64, json, iso };
    struct Piece {
        std::string literal;
        char field = 0;  ///< follows the literal; 0: none
        Encoding encoding = Encoding::plain;
    };
    static Encoding take_encoding(char field, std::string_view& rest);
    static std::string encode(const std::optional<std::string>& bytes, Encoding encoding);
    static std::string field_text(const Piece& piece, const RecordView& record);

    std::vector<Piece> pieces_;
};

}  // namespace ottla::app
