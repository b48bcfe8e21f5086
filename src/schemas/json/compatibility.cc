// SPDX-License-Identifier: Apache-2.0
// Decides as Confluent's registry does whether a reader accepts what a writer allows. These are rules
// of thumb for nodes of the same kind, not a proof of inclusion: docs/SCHEMAS.md lists them.
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "schemas/json/nodes.h"

namespace ottla::schemas::json {

namespace {

using Nodes = std::vector<const Node*>;

struct BoundRule {
    Kind kind;
    const Json* Node::* bound;
    bool is_upper;
    const char* keyword;
    const char* error_prefix;
};

constexpr auto kBoundRules = std::to_array<BoundRule>({
    {Kind::string, &Node::maximum, true, "maxLength", "MAX_LENGTH"},
    {Kind::string, &Node::minimum, false, "minLength", "MIN_LENGTH"},
    {Kind::number, &Node::maximum, true, "maximum", "MAXIMUM"},
    {Kind::number, &Node::minimum, false, "minimum", "MINIMUM"},
    {Kind::number, &Node::exclusive_maximum, true, "exclusiveMaximum", "EXCLUSIVE_MAXIMUM"},
    {Kind::number, &Node::exclusive_minimum, false, "exclusiveMinimum", "EXCLUSIVE_MINIMUM"},
    {Kind::array, &Node::maximum, true, "maxItems", "MAX_ITEMS"},
    {Kind::array, &Node::minimum, false, "minItems", "MIN_ITEMS"},
    {Kind::object, &Node::maximum, true, "maxProperties", "MAX_PROPERTIES"},
    {Kind::object, &Node::minimum, false, "minProperties", "MIN_PROPERTIES"},
});

constexpr const char* kOnlyInReader = "is restricted by {0} in {reader}, but not in {writer}";

const Node& target_of(const Node& node) {
    return node.kind == Kind::reference ? *node.children[0] : node;
}

bool is_open(const Node& node) {
    return !node.is_closed && node.additional == nullptr && node.pattern_properties.empty();
}

std::string_view type_name(const Node& node) {
    if (!node.is_implicit) return node.name();
    return node.kind == Kind::all_of ? "a combination of constraints" : "a list of types";
}

/// Pairs as many written branches as possible with distinct branches that read them.
class BranchMatching {
public:
    BranchMatching(const Nodes& readers, const Nodes& writers, Comparison& comparison)
        : readers_(readers),
          writers_(writers),
          comparison_(comparison),
          writer_of_(readers.size(), kNone),
          reader_of_(writers.size(), kNone) {
        // Most branches are unchanged, and pairing those first keeps large unions linear.
        std::unordered_map<size_t, size_t> by_fingerprint;
        for (size_t r = 0; r < readers.size(); ++r) by_fingerprint[readers[r]->fingerprint] = r;
        for (size_t w = 0; w < writers.size(); ++w) {
            const auto same = by_fingerprint.find(writers[w]->fingerprint);
            const size_t r = same == by_fingerprint.end() ? w : same->second;
            if (r >= readers.size() || writer_of_[r] != kNone || !reads(r, w)) continue;
            writer_of_[r] = w;
            reader_of_[w] = r;
        }
        for (size_t w = 0; w < writers.size(); ++w) {
            if (reader_of_[w] == kNone) augment(w);
        }
    }

    /// A reader and a writer without a partner, if both sides have one.
    [[nodiscard]] std::optional<std::pair<const Node*, const Node*>> unmatched() const {
        const auto r =
            static_cast<size_t>(std::ranges::find(writer_of_, kNone) - writer_of_.begin());
        const auto w =
            static_cast<size_t>(std::ranges::find(reader_of_, kNone) - reader_of_.begin());
        if (r == readers_.size() || w == writers_.size()) return std::nullopt;
        return std::pair(readers_[r], writers_[w]);
    }

private:
    static constexpr size_t kNone = SIZE_MAX;

    bool reads(size_t r, size_t w) {
        return comparison_.trial([&] { compare_nodes(*readers_[r], *writers_[w], comparison_); });
    }

    /// Searches breadth first for a free reader, which may move other writers to new readers.
    void augment(size_t start) {
        std::unordered_map<size_t, size_t> reached_from;
        std::vector<size_t> queue{start};
        for (size_t next = 0; next < queue.size() && comparison_.step(readers_.size()); ++next) {
            for (size_t r = 0; r < readers_.size(); ++r) {
                if (reached_from.contains(r) || !reads(r, queue[next])) continue;
                reached_from[r] = queue[next];
                if (writer_of_[r] == kNone) return reassign(r, reached_from);
                queue.push_back(writer_of_[r]);
            }
        }
    }

    void reassign(size_t r, const std::unordered_map<size_t, size_t>& reached_from) {
        while (r != kNone) {
            writer_of_[r] = reached_from.at(r);
            r = std::exchange(reader_of_[writer_of_[r]], r);
        }
    }

    const Nodes& readers_;
    const Nodes& writers_;
    Comparison& comparison_;
    std::vector<size_t> writer_of_;
    std::vector<size_t> reader_of_;
};

/// The comparison of two nodes, neither of which is a reference.
class NodePair {
public:
    NodePair(const Node& reader, const Node& writer, Comparison& comparison)
        : reader_(reader), writer_(writer), comparison_(comparison) {}

    void compare() {
        if (reader_.is_combination() && writer_.is_combination()) return compare_combinations();
        if (reader_.kind != writer_.kind) return compare_kinds();
        switch (reader_.kind) {
            case Kind::string: compare_patterns(); break;
            case Kind::number: compare_numbers(); break;
            case Kind::object: compare_objects(); break;
            case Kind::array: compare_arrays(); break;
            case Kind::enumeration:
            case Kind::constant: return compare_values();
            case Kind::negation: return compare_negations();
            default: return;
        }
        for (const BoundRule& rule : kBoundRules) {
            if (rule.kind == reader_.kind) compare_bound(rule);
        }
    }

private:
    void compare_kinds() {
        if (reader_.is_connect_bytes && writer_.is_connect_bytes) return;
        // One branch is enough in a reader's union and in a writer's intersection.
        const bool reader_combines = reader_.is_combination();
        const Node& combined = reader_combines ? reader_ : writer_;
        const Node& plain = reader_combines ? writer_ : reader_;
        Nodes candidates = combined.is_combination() ? branches(combined) : Nodes();
        if (candidates.size() > 1 && reader_combines == (combined.kind == Kind::all_of))
            candidates.clear();
        const auto check = [&](const Node* branch) {
            compare_nodes(reader_combines ? *branch : plain, reader_combines ? plain : *branch,
                          comparison_);
        };
        const Node* closest = nullptr;
        for (const Node* branch : candidates) {
            if (comparison_.trial([&] { check(branch); })) return;
            if (target_of(*branch).kind == plain.kind) closest = branch;
        }
        comparison_.report("TYPE_CHANGED", "is {0} in {reader} and {1} in {writer}",
                           type_name(reader_), type_name(writer_));
        if (closest != nullptr) comparison_.refine([&] { check(closest); });
    }

    /// Since 2019-09, Confluent counts the parts of a branch as branches.
    Nodes branches(const Node& node) {
        Nodes all;
        for (const Node* child : node.children) {
            if (node.is_modern && child->is_implicit && child->kind == Kind::all_of) {
                all.insert(all.end(), child->children.begin(), child->children.end());
            } else {
                all.push_back(child);
            }
        }
        comparison_.step(4 * all.size());
        return all;
    }

    void compare_combinations() {
        Nodes readers = branches(reader_);
        Nodes writers = branches(writer_);
        // With one branch, the three keywords mean the same.
        const Kind read_as =
            readers.size() == 1 && writer_.kind == Kind::all_of ? Kind::all_of : reader_.kind;
        const bool is_widened =
            read_as == Kind::any_of ||
            (writers.size() == 1 && (read_as == Kind::one_of || readers.size() == 1));
        if (read_as != writer_.kind && !is_widened) {
            return comparison_.report("COMBINED_TYPE_CHANGED",
                                      "is {0} in {reader} and {1} in {writer}", type_name(reader_),
                                      type_name(writer_));
        }
        for (Nodes* side : {&readers, &writers}) {
            std::set<size_t> seen;
            std::erase_if(*side,
                          [&](const Node* node) { return !seen.insert(node->fingerprint).second; });
        }
        if (readers.size() > writers.size() && reader_.kind == Kind::all_of) {
            comparison_.report("PRODUCT_TYPE_EXTENDED",
                               "must satisfy more schemas in {reader} than in {writer}");
        }
        if (readers.size() < writers.size() && writer_.kind != Kind::all_of) {
            comparison_.report("SUM_TYPE_NARROWED",
                               "has fewer alternatives in {reader} than in {writer}");
        }
        if (!comparison_.step()) return;
        if (const auto pair = BranchMatching(readers, writers, comparison_).unmatched()) {
            comparison_.report("COMBINED_TYPE_SUBSCHEMAS_CHANGED",
                               "has a branch in {writer} that no branch in {reader} accepts");
            comparison_.refine([&] { compare_nodes(*pair->first, *pair->second, comparison_); });
        }
    }

    void compare_negations() {
        if (comparison_.trial(
                [&] { compare_nodes(*writer_.children[0], *reader_.children[0], comparison_); }))
            return;
        report_at("not", "NOT_TYPE_EXTENDED", "excludes more values in {reader} than in {writer}");
    }

    void compare_bound(const BoundRule& rule) {
        const auto is_number = [](const Json* bound) {
            return bound != nullptr && bound->kind() == Json::Kind::number;
        };
        const Json* const read = reader_.*rule.bound;
        const Json* const written = writer_.*rule.bound;
        if (!is_number(read)) return;
        const std::string prefix = rule.error_prefix;
        if (!is_number(written))
            return report_at(rule.keyword, prefix + "_ADDED", kOnlyInReader, rule.keyword);
        if (rule.is_upper ? read->as_double() >= written->as_double()
                          : read->as_double() <= written->as_double())
            return;
        report_at(rule.keyword, prefix + (rule.is_upper ? "_DECREASED" : "_INCREASED"),
                  "has {0} in {reader}, but {1} in {writer}",
                  fmt::format("{} {}", rule.keyword, read->value()), written->value());
    }

    void compare_patterns() {
        if (reader_.pattern == nullptr || !comparison_.step(reader_.pattern->text())) return;
        if (writer_.pattern == nullptr)
            return report_at("pattern", "PATTERN_ADDED", kOnlyInReader, "a pattern");
        if (reader_.pattern->text() == writer_.pattern->text()) return;
        report_at("pattern", "PATTERN_CHANGED",
                  "has the pattern {0} in {reader}, but {1} in {writer}", reader_.pattern->text(),
                  writer_.pattern->text());
    }

    void compare_numbers() {
        if (reader_.is_integer && !writer_.is_integer)
            comparison_.report("TYPE_NARROWED",
                               "is an integer in {reader}, but any number in {writer}");
        const Json* const read = reader_.multiple_of;
        const Json* const written = writer_.multiple_of;
        if (read == nullptr || !comparison_.step(100)) return;
        if (written == nullptr)
            return report_at("multipleOf", "MULTIPLE_OF_ADDED", kOnlyInReader, "multipleOf");
        if (read->value() == written->value() || is_multiple(*written, *read)) return;
        report_at("multipleOf",
                  is_multiple(*read, *written) ? "MULTIPLE_OF_EXPANDED" : "MULTIPLE_OF_CHANGED",
                  "is a multiple of {0} in {reader}, but of {1} in {writer}", read->value(),
                  written->value());
    }

    /// An element of `set` that `other` lacks.
    template <class Set>
    std::optional<std::string_view> find_extra(const Set& set, const Set& other) {
        for (const auto& element : set) {
            if (!comparison_.step(element)) break;
            if (!other.contains(element)) return element;
        }
        return std::nullopt;
    }

    void compare_values() {
        const std::optional<std::string_view> lost = find_extra(writer_.values, reader_.values);
        if (!lost) return;
        report_at(reader_.name(),
                  find_extra(reader_.values, writer_.values) ? "ENUM_ARRAY_CHANGED"
                                                             : "ENUM_ARRAY_NARROWED",
                  "can be {0} in {writer}, but not in {reader}", *lost);
    }

    void compare_objects() {
        for (const auto& [name, read] : reader_.properties) {
            if (!comparison_.step(name)) return;
            compare_property(name, *read);
        }
        for (const auto& [name, written] : writer_.properties) {
            if (!comparison_.step(name)) return;
            const Path::Scope path(comparison_.path(), {"properties", name});
            const Path::Scope field(comparison_.field(), {name});
            if (!reader_.properties.contains(name)) check_removed(name, *written);
        }
        compare_dependencies();
        compare_additional("additionalProperties", "ADDITIONAL_PROPERTIES");
    }

    void compare_property(std::string_view name, const Node& read) {
        const Path::Scope field(comparison_.field(), {name});
        const bool is_needed = reader_.required.contains(name) && !read.has_default;
        const auto written = writer_.properties.find(name);
        if (written != writer_.properties.end() && is_needed && !writer_.required.contains(name)) {
            const Path::Scope path(comparison_.path(), {"required", name});
            comparison_.report(
                "REQUIRED_ATTRIBUTE_ADDED",
                "is required without a default in {reader}, but optional in {writer}");
        }
        const Path::Scope path(comparison_.path(), {"properties", name});
        if (written != writer_.properties.end())
            return compare_nodes(read, *written->second, comparison_);
        check_added(name, read);
        if (is_needed && !is_open(writer_)) {
            comparison_.report(
                "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL",
                "is required without a default in {reader}, but missing in {writer}");
        }
    }

    void compare_dependencies() {
        const Path::Scope path(comparison_.path(), {"dependencies"});
        for (const auto& [name, read] : reader_.dependent_names) {
            if (!comparison_.step(name)) return;
            const auto written = writer_.dependent_names.find(name);
            const bool is_added = written == writer_.dependent_names.end();
            const std::optional<std::string_view> extra =
                is_added ? *read.begin() : find_extra(read, written->second);
            if (!extra) continue;
            const char* const change = is_added                            ? "ADDED"
                                       : find_extra(written->second, read) ? "CHANGED"
                                                                           : "EXTENDED";
            const Path::Scope field(comparison_.field(), {name});
            report_at(name, fmt::format("DEPENDENCY_ARRAY_{}", change),
                      "requires '{0}' in {reader}, but not in {writer}", *extra);
        }
        for (const auto& [name, read] : reader_.dependent_schemas) {
            if (!comparison_.step(name)) return;
            const Path::Scope member(comparison_.path(), {name});
            if (writer_.dependent_schemas.contains(name)) {
                compare_nodes(*read, *writer_.dependent_schemas.at(name), comparison_);
            } else {
                comparison_.report(
                    "DEPENDENCY_SCHEMA_ADDED",
                    "has a schema that depends on '{0}' in {reader}, but not in {writer}", name);
            }
        }
    }

    void compare_arrays() {
        if (reader_.each != nullptr && writer_.each == nullptr) {
            report_at("items", "SCHEMA_ADDED", kOnlyInReader, "items");
        } else if (reader_.each != nullptr) {
            const Path::Scope path(comparison_.path(), {"items"});
            const Path::Scope field(comparison_.field(), {"[]"});
            compare_nodes(*reader_.each, *writer_.each, comparison_);
        }
        for (size_t i = 0;
             i < std::max(reader_.children.size(), writer_.children.size()) && comparison_.step();
             ++i) {
            const Path::Scope path(comparison_.path(), {"items", i});
            const Path::Scope field(comparison_.field(), {i});
            if (i >= writer_.children.size()) {
                check_added({}, *reader_.children[i]);
            } else if (i >= reader_.children.size()) {
                check_removed({}, *writer_.children[i]);
            } else {
                compare_nodes(*reader_.children[i], *writer_.children[i], comparison_);
            }
        }
        compare_additional("additionalItems", "ADDITIONAL_ITEMS");
        if (reader_.has_unique_items && !writer_.has_unique_items)
            report_at("uniqueItems", "UNIQUE_ITEMS_ADDED", kOnlyInReader, "uniqueItems");
    }

    /// The schema that applies to a property or an item that `node` does not list.
    const Node* unlisted_schema(const Node& node, std::string_view name) {
        for (const auto& [pattern, schema] : node.pattern_properties) {
            if (!comparison_.step(pattern->search_cost(name) / 16)) break;
            if (pattern->search(name).value_or(true)) return schema;
        }
        return node.additional;
    }

    /// Only the reader lists this property or item.
    void check_added(std::string_view name, const Node& read) {
        if (const Node* const written = unlisted_schema(writer_, name)) {
            if (comparison_.passes([&] { compare_nodes(read, *written, comparison_); }) ||
                is_lenient())
                return;
            report_member("ADDED_NOT_COVERED_BY_PARTIALLY_OPEN",
                          "of {reader} does not accept all that {writer} allows in its place");
        } else if (is_open(writer_) && read.kind != Kind::anything && !is_lenient()) {
            report_member(
                "ADDED_TO_OPEN",
                "is only in {reader}, and {writer} is open, so it allows any value there");
        }
    }

    /// Only the writer lists it.
    void check_removed(std::string_view name, const Node& written) {
        if (const Node* const read = unlisted_schema(reader_, name)) {
            if (comparison_.passes([&] { compare_nodes(*read, written, comparison_); }) ||
                is_lenient())
                return;
            report_member("REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN",
                          "of {writer} does not fit what {reader} allows in its place");
        } else if (!is_open(reader_) && written.kind != Kind::nothing) {
            report_member("REMOVED_FROM_CLOSED",
                          "is only in {writer}, and {reader} is closed, so it does not allow it");
        }
    }

    void compare_additional(const char* keyword, std::string_view error_prefix) {
        const Path::Scope path(comparison_.path(), {keyword});
        if (reader_.additional != nullptr && writer_.additional != nullptr) {
            const Path::Scope field(comparison_.field(), {"[]"});
            return compare_nodes(*reader_.additional, *writer_.additional, comparison_);
        }
        if (writer_.is_closed || is_lenient() ||
            (!reader_.is_closed && reader_.additional == nullptr))
            return;
        comparison_.report(
            fmt::format("{}_{}", error_prefix, reader_.is_closed ? "REMOVED" : "NARROWED"),
            "allows fewer {0} in {reader} than in {writer}", keyword);
    }

    [[nodiscard]] bool is_lenient() const {
        return reader_.kind == Kind::object && comparison_.is_lenient();
    }

    void report_member(std::string_view change, const char* predicate) {
        comparison_.report(fmt::format("{}_{}_CONTENT_MODEL",
                                       reader_.kind == Kind::object ? "PROPERTY" : "ITEM", change),
                           predicate);
    }

    void report_at(std::string_view keyword,
                   std::string_view kind,
                   const char* predicate,
                   std::string_view first = {},
                   std::string_view second = {}) {
        const Path::Scope path(comparison_.path(), {keyword});
        comparison_.report(kind, predicate, first, second);
    }

    const Node& reader_;
    const Node& writer_;
    Comparison& comparison_;
};

}  // namespace

void compare_nodes(const Node& reader, const Node& writer, Comparison& comparison) {
    const Node& read = target_of(reader);
    const Node& written = target_of(writer);
    if (!comparison.step(8) || read.kind == Kind::anything || written.kind == Kind::nothing) return;
    NodePair pair(read, written, comparison);
    const auto is_leaf = [](const Node& node) {
        return node.kind <= Kind::number || node.kind == Kind::constant;
    };
    if (is_leaf(read) && is_leaf(written)) return pair.compare();
    comparison.visit(&read, &written, [&] { pair.compare(); });
}

}  // namespace ottla::schemas::json
