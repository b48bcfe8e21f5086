// SPDX-License-Identifier: Apache-2.0
#include "security/json.h"

#include <algorithm>
#include <charconv>

#include "base/numbers.h"

namespace ottla::security {

namespace {

constexpr int kMostLevels = 16;
constexpr uint32_t kFirstHigh = 0xD800;
constexpr uint32_t kFirstLow = 0xDC00;
constexpr uint32_t kBehindLow = 0xE000;

std::unexpected<Error> bad() { return fail(ErrorCode::malformed, "this is no JSON"); }

std::optional<double> number_in(std::string_view text) {
    double value = 0;
    const char* const end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.data(), end, value);
    return error == std::errc() && stop == end ? std::optional(value) : std::nullopt;
}

void append_utf8(std::string& text, uint32_t letter) {
    const auto add = [&text](uint32_t byte) { text += static_cast<char>(byte); };
    if (letter < 0x80) return add(letter);
    if (letter < 0x800) {
        add(0xC0 | letter >> 6);
    } else if (letter < 0x10000) {
        add(0xE0 | letter >> 12);
        add(0x80 | (letter >> 6 & 63));
    } else {
        add(0xF0 | letter >> 18);
        add(0x80 | (letter >> 12 & 63));
        add(0x80 | (letter >> 6 & 63));
    }
    add(0x80 | (letter & 63));
}

}  // namespace

class JsonParser {
public:
    explicit JsonParser(std::string_view text) : rest_(text) {}

    Result<Json> whole() {
        TRY(Json value, parse_value(0));
        skip_blanks();
        if (!rest_.empty()) return bad();
        return value;
    }

private:
    void skip_blanks() {
        rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
    }
    bool take(char expected) {
        skip_blanks();
        if (!rest_.starts_with(expected)) return false;
        rest_.remove_prefix(1);
        return true;
    }
    Result<Json> parse_value(int level) {
        if (level > kMostLevels) return bad();
        Json value;
        if (take('{')) return parse_object(level);
        if (take('[')) return parse_list(level);
        if (take('"')) {
            value.kind_ = Json::Kind::text;
            TRY(value.text_, parse_text());
            return value;
        }
        value.text_ = rest_.substr(0, std::min(rest_.find_first_of(" \t\r\n,]}"), rest_.size()));
        rest_.remove_prefix(value.text_.size());
        if (value.text_ == "null") return value;
        const bool is_boolean = value.text_ == "true" || value.text_ == "false";
        value.kind_ = is_boolean ? Json::Kind::boolean : Json::Kind::number;
        const bool begins_well =
            value.text_.starts_with('-') || (value.text_ >= "0" && value.text_ < ":");
        if (is_boolean || (begins_well && number_in(value.text_))) return value;
        return bad();
    }
    Result<Json> parse_list(int level) {
        Json list;
        list.kind_ = Json::Kind::list;
        if (take(']')) return list;
        do {
            TRY(Json item, parse_value(level + 1));
            list.items_.push_back(std::move(item));
        } while (take(','));
        if (!take(']')) return bad();
        return list;
    }
    Result<Json> parse_object(int level) {
        Json object;
        object.kind_ = Json::Kind::object;
        if (take('}')) return object;
        do {
            if (!take('"')) return bad();
            TRY(std::string key, parse_text());
            if (!take(':')) return bad();
            TRY(Json item, parse_value(level + 1));
            object.keys_.push_back(std::move(key));
            object.items_.push_back(std::move(item));
        } while (take(','));
        if (!take('}')) return bad();
        std::vector<std::string_view> keys(object.keys_.begin(), object.keys_.end());
        std::ranges::sort(keys);
        if (std::ranges::adjacent_find(keys) != keys.end()) return bad();
        return object;
    }
    /// Behind the opening quote.
    Result<std::string> parse_text() {
        std::string text;
        while (!rest_.empty()) {
            const char c = rest_.front();
            rest_.remove_prefix(1);
            if (c == '"') return text;
            if (static_cast<unsigned char>(c) < ' ') return bad();
            if (c != '\\') {
                text += c;
                continue;
            }
            TRY_STATUS(parse_escape(text));
        }
        return bad();
    }
    Status parse_escape(std::string& text) {
        constexpr std::string_view kNames = "\"\\/bfnrt";
        constexpr std::string_view kMeant = "\"\\/\b\f\n\r\t";
        if (rest_.empty()) return bad();
        const char name = rest_.front();
        rest_.remove_prefix(1);
        if (name != 'u') {
            const size_t at = kNames.find(name);
            if (at == std::string_view::npos) return bad();
            text += kMeant[at];
            return {};
        }
        TRY(uint32_t letter, parse_unit());
        if (letter >= kFirstHigh && letter < kFirstLow) {
            if (!rest_.starts_with("\\u")) return bad();
            rest_.remove_prefix(2);
            TRY(const uint32_t low, parse_unit());
            if (low < kFirstLow || low >= kBehindLow) return bad();
            letter = 0x10000 + ((letter - kFirstHigh) << 10) + (low - kFirstLow);
        } else if (letter >= kFirstLow && letter < kBehindLow) {
            return bad();
        }
        append_utf8(text, letter);
        return {};
    }
    Result<uint32_t> parse_unit() {
        const std::string_view digits = rest_.substr(0, 4);
        const auto unit = whole_number<uint32_t>(digits, 16);
        if (digits.size() != 4 || !unit) return bad();
        rest_.remove_prefix(4);
        return *unit;
    }

    std::string_view rest_;
};

Result<Json> Json::parse(std::string_view text) { return JsonParser(text).whole(); }

const Json* Json::find(std::string_view key) const {
    const auto found = std::ranges::find(keys_, key);
    return found == keys_.end() ? nullptr : &items_[static_cast<size_t>(found - keys_.begin())];
}

std::optional<std::string> Json::text(std::string_view key) const {
    const Json* const found = find(key);
    if (found == nullptr || found->kind_ != Kind::text) return std::nullopt;
    return found->text_;
}

std::optional<double> Json::number(std::string_view key) const {
    const Json* const found = find(key);
    if (found == nullptr || found->kind_ != Kind::number) return std::nullopt;
    return number_in(found->text_);
}

}  // namespace ottla::security
