// SPDX-License-Identifier: Apache-2.0
// The one place that includes yaml-cpp, and one of the few that catch exceptions: the library's
// own.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <map>
#include <set>
#include <sstream>
#include <utility>

#include "app/common/configuration.h"
#include "app/common/yaml_tree.h"
#include "base/exceptions.h"
#include "base/java_text.h"
#include "base/listener_settings.h"

namespace ottla::app {

namespace {

constexpr int kMaxDepth = 16;
/// Aliases let a small file stand for billions of nodes.
constexpr size_t kMaxNodes = 100'000;
constexpr size_t kMaxBytes = 16UZ * 1024 * 1024;
constexpr int kMaxDocuments = 100;

const Setting* row_of(std::string_view key) {
    const Setting* const row = find_broker_setting(key);
    return row == nullptr ? find_listener_setting(key) : row;
}

/// Whether the items of the setting are NAME:VALUE, so that it can be written as a map.
bool holds_pairs(std::string_view key) {
    return key == "listener.security.protocol.map" || key == "max.connections.per.ip.overrides" ||
           key == "ottla.first.users";
}

/// What stands between the items of a setting; empty if it takes a single value.
std::string_view separator_of(std::string_view key) {
    const Setting* const row = row_of(key);
    if (row == nullptr || row->type == SettingType::list) return ",";
    if (key == "super.users" || key == "ottla.first.users") return ";";
    const bool has_commas =
        row->name == "ssl.principal.mapping.rules" || key.ends_with(".providers");
    return has_commas || holds_pairs(key) ? "," : "";
}

/// Other programs give tags such as !env or !!binary a meaning, which would be lost here.
bool is_plain_tag(const std::string& tag) {
    constexpr std::string_view kCore = "tag:yaml.org,2002:";
    if (!tag.starts_with(kCore)) return tag.empty() || tag == "?" || tag == "!";
    return tag.substr(kCore.size()) != "binary";
}

class Flattener {
public:
    Status add(const YAML::Node& node, const std::string& key, int depth) {
        if (depth > kMaxDepth) return wrong(node, key, "is nested too deeply");
        TRY_STATUS(visit(node, key));
        if (node.IsNull() || node.IsScalar()) {
            values.emplace_back(key, node.IsNull() ? "" : node.Scalar());
            return {};
        }
        if (node.IsSequence() || holds_pairs(key)) return add_items(node, key);
        return add_map(node, key, depth);
    }
    KeyValues values;

private:
    static std::unexpected<Error> wrong(const YAML::Node& node,
                                        std::string_view key,
                                        std::string_view what) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("line {}: {} {}", node.Mark().line + 1, key, what));
    }

    Status visit(const YAML::Node& node, const std::string& key) {
        bytes_ += key.size() + node.Scalar().size();
        if (++nodes_ > kMaxNodes || bytes_ > kMaxBytes) {
            return wrong(node, key, "makes the configuration too large");
        }
        if (is_plain_tag(node.Tag())) return {};
        return wrong(node, key, "has a YAML tag; quote a value that starts with '!'");
    }

    Result<std::string> scalar(const YAML::Node& node, const std::string& key) {
        if (!node.IsScalar()) return wrong(node, key, "must be a list of plain values");
        TRY_STATUS(visit(node, key));
        return node.Scalar();
    }

    Status add_items(const YAML::Node& node, const std::string& key) {
        std::vector<std::string> items;
        for (const auto& entry : node) {
            TRY(std::string item, scalar(node.IsMap() ? entry.first : YAML::Node(entry), key));
            if (node.IsMap()) {
                TRY(const std::string value, scalar(entry.second, key));
                item += ":" + value;
            }
            // YAML cuts [User:CN=a,O=b] at the comma; a part without a principal type continues the name.
            if (key == "super.users" && !items.empty() && !item.contains(':') &&
                item.contains('=')) {
                items.back() += "," + item;
            } else {
                items.push_back(std::move(item));
            }
        }
        const std::string_view separator = separator_of(key);
        if (items.size() > 1 && separator.empty()) {
            return wrong(node, key, "takes one value, not a list");
        }
        const auto has_semicolon = [](const std::string& item) { return item.contains(';'); };
        if (separator == ";" && (items.size() > 1 || node.IsMap()) &&
            std::ranges::any_of(items, has_semicolon)) {
            return wrong(node, key,
                         "has an item that contains ';', which is the separator of this "
                         "list");
        }
        values.emplace_back(key, fmt::to_string(fmt::join(items, separator)));
        return {};
    }

    /// `<<: *other`, or a list of those, of which the first wins.
    Status add_merged(const YAML::Node& merged, const std::string& prefix, int depth) {
        const size_t count = merged.IsSequence() ? merged.size() : 1;
        for (size_t i = count; i-- > 0;) {
            const YAML::Node map = merged.IsSequence() ? merged[i] : merged;
            if (!map.IsMap()) return wrong(map, "<<", "must refer to a map");
            TRY_STATUS(add(map, prefix, depth + 1));
        }
        return {};
    }

    Status add_map(const YAML::Node& node, const std::string& prefix, int depth) {
        for (const auto& entry : node) {
            if (!entry.first.IsScalar()) {
                return wrong(node, prefix.empty() ? "the file" : prefix,
                             "has a key that is not plain text");
            }
            if (entry.first.Scalar() == "<<") TRY_STATUS(add_merged(entry.second, prefix, depth));
        }
        for (const auto& entry : node) {
            const std::string& name = entry.first.Scalar();
            if (name == "<<") continue;
            const std::string key = prefix.empty() ? name : fmt::format("{}.{}", prefix, name);
            if (node.Style() == YAML::EmitterStyle::Flow && entry.second.IsNull() &&
                row_of(key) == nullptr) {
                return wrong(entry.first, prefix.empty() ? "the file" : prefix,
                             "has a key without a value; inside { }, a comma ends a value unless "
                             "it is in quotes, and a colon needs a space after it");
            }
            const size_t before = values.size();
            TRY_STATUS(add(entry.second, key, depth + 1));
            // Some settings, such as sasl.oauthbearer.scope, are also the prefix of others.
            if (row_of(prefix) != nullptr && prefix != "config.providers" &&
                values.size() > before && row_of(values.back().first) == nullptr) {
                return wrong(node, prefix, "takes a value, not a map");
            }
        }
        return {};
    }

    size_t nodes_ = 0;
    size_t bytes_ = 0;
};

/// Finds the first line of content after the first document.
class LaterContent final : public YAML::EventHandler {
public:
    std::optional<int> line;

    void OnDocumentStart(const YAML::Mark&) override {}
    void OnDocumentEnd() override { is_later_ = true; }
    void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
    void OnAlias(const YAML::Mark&, YAML::anchor_t) override {}
    void OnScalar(const YAML::Mark& mark,
                  const std::string&,
                  YAML::anchor_t,
                  const std::string&) override {
        if (is_later_ && !line) line = mark.line + 1;
    }
    void OnSequenceStart(const YAML::Mark&,
                         const std::string&,
                         YAML::anchor_t,
                         YAML::EmitterStyle::value) override {}
    void OnSequenceEnd() override {}
    void OnMapStart(const YAML::Mark&,
                    const std::string&,
                    YAML::anchor_t,
                    YAML::EmitterStyle::value) override {}
    void OnMapEnd() override {}

private:
    bool is_later_ = false;
};

/// Not with YAML::LoadAll, which never returns from some malformed texts.
Status check_single_document(const std::string& text) {
    std::istringstream input(text);
    YAML::Parser parser(input);
    LaterContent later;
    for (int documents = 0; !later.line && parser.HandleNextDocument(later); ++documents) {
        if (documents == kMaxDocuments) {
            return fail(ErrorCode::invalid_config, "malformed YAML after the first document");
        }
    }
    if (!later.line) return {};
    return fail(ErrorCode::invalid_config,
                fmt::format("line {}: a second YAML document begins; put all settings into one",
                            *later.line));
}

/// yaml-cpp reads UTF-16 itself, but neither Latin-1 nor a CR without LF.
Result<std::string> decode(const std::string& bytes) {
    if (is_utf16(bytes)) return bytes;
    TRY(std::string text, decode_text_file(bytes));
    for (size_t at = 0; (at = text.find('\r', at)) != std::string::npos; ++at) {
        if (text[at + 1] != '\n') text[at] = '\n';
    }
    return text;
}

/// yaml-cpp does not name the two causes that an editor does not show.
std::unexpected<Error> syntax_error(const YAML::Exception& error, std::string_view text) {
    const std::string_view before =
        text.substr(0, text.find('\n', static_cast<size_t>(error.mark.pos)));
    std::string_view hint;
    if (before.contains("\n\t")) hint = "; YAML must be indented with spaces, not tabs";
    if (before.contains("\u00a0"))
        hint = "; the file has no-break spaces, which are not spaces to YAML";
    return fail(ErrorCode::invalid_config,
                fmt::format("line {}: {}{}", error.mark.line + 1, error.msg, hint));
}

/// yaml-cpp scans all of a `[...]` or `{...}` before its first event, at 100 bytes for each token.
Status check_entry_count(std::string_view text, size_t max_entries) {
    size_t entries = 0;
    for (size_t at = 1; at < text.size(); ++at) {
        const char c = text[at];
        const bool ends_key =
            c == ':' && (text[at - 1] == '"' || text.substr(at).starts_with(": "));
        entries += c == ',' || c == '[' || c == '{' || ends_key ? 1 : 0;
    }
    if (entries <= max_entries) return {};
    return fail(ErrorCode::invalid_config,
                fmt::format("too large: the limit is {} keys, commas and brackets", max_entries));
}

/// Builds the tree from the parser's events, because yaml-cpp's own nodes take several times the
/// memory. After an error it cuts the input short, and ignores the remaining events.
class TreeBuilder final : public YAML::EventHandler {
public:
    explicit TreeBuilder(const std::string& text) : text_(text), input_(text) {}

    Result<YamlNode> build() {
        try {
            YAML::Parser parser(input_);
            while (status_ && parser.HandleNextDocument(*this)) {
            }
        } catch (const YAML::Exception& error) {
            if (status_) return syntax_error(error, text_);
        }
        TRY_STATUS(status_);
        return std::move(root_).value_or(YamlNode());
    }

    void OnDocumentStart(const YAML::Mark& mark) override {
        if (++documents_ > kMaxDocuments)
            return stop(mark.line + 1, "malformed YAML after the first document");
    }
    void OnDocumentEnd() override {}
    void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
        if (root_) return;
        const std::string word =
            ascii_lower(text_.substr(std::min(static_cast<size_t>(mark.pos), text_.size()), 4));
        // Positions in UTF-16 are not those of the bytes.
        const bool is_written = word == "null" || word.starts_with('~') || is_utf16(text_);
        open(mark, "", anchor, YamlNode::Kind::null, is_written ? "null" : "");
        close();
    }
    void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
        if (!status_) return;
        const auto found = anchors_.find(anchor);
        if (found == anchors_.end()) return stop(mark.line + 1, "an alias refers to itself");
        charge(found->second, open_.size());
        open_.emplace_back(found->second, YAML::NullAnchor);
        close();
    }
    void OnScalar(const YAML::Mark& mark,
                  const std::string& tag,
                  YAML::anchor_t anchor,
                  const std::string& value) override {
        open(mark, tag, anchor, YamlNode::Kind::scalar, value);
        close();
    }
    void OnSequenceStart(const YAML::Mark& mark,
                         const std::string& tag,
                         YAML::anchor_t anchor,
                         YAML::EmitterStyle::value) override {
        open(mark, tag, anchor, YamlNode::Kind::list, "");
    }
    void OnSequenceEnd() override { close(); }
    void OnMapStart(const YAML::Mark& mark,
                    const std::string& tag,
                    YAML::anchor_t anchor,
                    YAML::EmitterStyle::value) override {
        open(mark, tag, anchor, YamlNode::Kind::map, "");
    }
    void OnMapEnd() override {
        if (status_) pair_up(open_.back().first);
        close();
    }

private:
    void stop(int line, const std::string& why) {
        if (status_)
            status_ = fail(ErrorCode::invalid_config, fmt::format("line {}: {}", line, why));
        input_.str("");
    }

    void charge(const YamlNode& node, size_t depth) {
        constexpr size_t kMaxTreeNodes = 1'500'000;
        bytes_ += node.key.size() + node.text.size();
        if (std::cmp_greater(depth, kMaxDepth) || ++nodes_ > kMaxTreeNodes || bytes_ > kMaxBytes) {
            return stop(node.line, "the document is too large or nested too deeply");
        }
        for (const YamlNode& item : node.items) charge(item, depth + 1);
    }

    void open(const YAML::Mark& mark,
              const std::string& tag,
              YAML::anchor_t anchor,
              YamlNode::Kind kind,
              const std::string& text) {
        if (!status_) return;
        const int line = mark.line + 1;
        if (root_) return stop(line, "a second YAML document begins; put all settings into one");
        if (!is_plain_tag(tag)) return stop(line, "YAML tags are not supported");
        YamlNode node{kind, line, "", text, {}};
        charge(node, open_.size());
        open_.emplace_back(std::move(node), anchor);
    }

    void close() {
        if (!status_) return;
        auto [node, anchor] = std::move(open_.back());
        open_.pop_back();
        if (anchor != YAML::NullAnchor) {
            charge(node, 0);
            anchors_[anchor] = node;
        }
        (open_.empty() ? root_.emplace() : open_.back().first.items.emplace_back()) =
            std::move(node);
    }

    /// Turns keys and values in turn into items with keys, and expands `<<`.
    void pair_up(YamlNode& map) {
        std::vector<YamlNode> parts = std::exchange(map.items, {});
        map.items.reserve(parts.size() / 2);
        std::set<std::string> keys;
        std::vector<YamlNode> merged;
        for (size_t i = 0; i + 1 < parts.size(); i += 2) {
            const YamlNode& key = parts[i];
            YamlNode& item = parts[i + 1];
            if (key.kind != YamlNode::Kind::scalar)
                return stop(key.line, "a key must be plain text");
            if (!keys.insert(key.text).second) return stop(key.line, key.text + " is given twice");
            item.key = key.text;
            item.line = key.line;
            if (key.text != "<<") {
                map.items.push_back(std::move(item));
            } else if (item.kind == YamlNode::Kind::list) {
                merged = std::move(item.items);
            } else {
                merged.push_back(std::move(item));
            }
        }
        for (YamlNode& other : merged) {
            if (other.kind != YamlNode::Kind::map)
                return stop(other.line, "<< must refer to a map");
            for (YamlNode& item : other.items) {
                if (keys.insert(item.key).second) map.items.push_back(std::move(item));
            }
        }
    }

    std::string_view text_;
    std::istringstream input_;
    Status status_;
    std::optional<YamlNode> root_;
    std::vector<std::pair<YamlNode, YAML::anchor_t>> open_;
    std::map<YAML::anchor_t, YamlNode> anchors_;
    int documents_ = 0;
    size_t nodes_ = 0;
    size_t bytes_ = 0;
};

}  // namespace

Result<YamlNode> parse_yaml_tree(const std::string& bytes) {
    if (bytes.size() > kMaxBytes) return fail(ErrorCode::invalid_config, "larger than 16 MiB");
    TRY(const std::string text, decode(bytes));
    TRY_STATUS(check_entry_count(text, 1'000'000));
    return catch_exceptions(ErrorCode::invalid_config, [&] { return TreeBuilder(text).build(); });
}

Result<KeyValues> parse_yaml(const std::string& bytes) {
    TRY(const std::string text, decode(bytes));
    TRY_STATUS(check_entry_count(text, kMaxNodes));
    try {
        TRY_STATUS(check_single_document(text));
        const YAML::Node root = YAML::Load(text);
        if (root.IsNull()) return KeyValues();
        if (!root.IsMap()) return fail(ErrorCode::invalid_config, "must be a map of settings");
        Flattener flattener;
        TRY_STATUS(flattener.add(root, "", 0));
        return std::move(flattener.values);
    } catch (const YAML::Exception& error) {
        return syntax_error(error, text);
    } catch (const std::exception& error) {
        return fail(ErrorCode::invalid_config, error.what());
    }
}

}  // namespace ottla::app
