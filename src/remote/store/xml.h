// SPDX-License-Identifier: Apache-2.0
// The XML of S3 and STS as a tree, parsed by expat. Attributes are dropped.
// pure
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "ottla/result.h"

namespace ottla::remote {

struct XmlElement {
    std::string name;
    std::string text;
    std::vector<XmlElement> children;

    /// The text of the first element of that name, at any depth below this one; empty without one.
    [[nodiscard]] std::string find(std::string_view wanted) const;
};

/// io_error, also for a document type, deep nesting or too many elements.
Result<XmlElement> parse_xml(std::string_view text);
std::string xml_escaped(std::string_view text);

}  // namespace ottla::remote
