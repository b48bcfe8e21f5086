// SPDX-License-Identifier: Apache-2.0
// Path: the position of a recursive walk, which only becomes text when something is reported. pure
#pragma once

#include <fmt/format.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/printable.h"

namespace ottla::schemas {

class Path {
public:
    struct Segment {
        Segment() = default;
        Segment(const char* text) : name(text) {}
        Segment(std::string_view text) : name(text) {}
        Segment(const std::string& text) : name(text) {}
        Segment(std::string&&) = delete;
        Segment(size_t position) : index(position) {}

        std::string_view name;
        std::optional<size_t> index;
    };

    /// Extends the path while it lives.
    class Scope {
    public:
        Scope(Path& path, std::initializer_list<Segment> segments)
            : path_(path), size_(path.size()) {
            path.segments_.insert(path.segments_.end(), segments);
        }
        Scope(const Scope&) = delete;
        Scope& operator=(const Scope&) = delete;
        ~Scope() { path_.segments_.resize(size_); }

    private:
        Path& path_;
        size_t size_;
    };

    [[nodiscard]] size_t size() const { return segments_.size(); }

    /// Such as "/fields/2/type".
    [[nodiscard]] std::string as_pointer() const {
        std::string text;
        for (const Segment& segment : segments_) {
            text += '/';
            text +=
                segment.index ? std::to_string(*segment.index) : printable(segment.name, kMaxName);
        }
        return text.empty() ? "/" : printable(text, kMaxText);
    }

    /// Such as "lines[2].price".
    [[nodiscard]] std::string as_field() const {
        std::string text;
        for (const Segment& segment : segments_) {
            if (!segment.index && !text.empty() && segment.name != "[]") text += '.';
            text += segment.index ? fmt::format("[{}]", *segment.index)
                                  : printable(segment.name, kMaxName);
        }
        return printable(text, kMaxText);
    }

private:
    static constexpr size_t kMaxName = 200;
    static constexpr size_t kMaxText = 1000;
    std::vector<Segment> segments_;
};

}  // namespace ottla::schemas
