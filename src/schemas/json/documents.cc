// SPDX-License-Identifier: Apache-2.0
#include "schemas/json/documents.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/numbers.h"

namespace ottla::schemas::json {

namespace {

std::optional<Draft> declared_draft(const Json& document) {
    std::string url = document.text("$schema").value_or("");
    if (url.ends_with('#')) url.pop_back();
    const auto is = [&](const std::string& path) {
        return url == "http://json-schema.org/" + path || url == "https://json-schema.org/" + path;
    };
    if (is("draft-04/schema") || is("schema")) return Draft::v4;
    if (is("draft-06/schema")) return Draft::v6;
    if (is("draft-07/schema")) return Draft::v7;
    if (is("draft/2019-09/schema") || is("draft/2020-12/schema")) return Draft::modern;
    return std::nullopt;
}

/// Resolves a relative URI as in RFC 3986, and drops its fragment.
std::string resolve_uri(std::string_view base, std::string_view uri) {
    uri = uri.substr(0, uri.find('#'));
    if (uri.empty()) return std::string(base);
    if (uri.find(':') < uri.find('/')) return std::string(uri);
    const size_t scheme = base.find("://");
    const size_t path_start =
        scheme == std::string_view::npos ? 0 : std::min(base.find('/', scheme + 3), base.size());
    std::string path;
    if (!uri.starts_with('/') && base.substr(path_start).contains('/'))
        path = base.substr(path_start, base.rfind('/') - path_start);
    for (size_t start = 0, end = 0; start <= uri.size(); start = end + 1) {
        end = std::min(uri.find('/', start), uri.size());
        const std::string_view segment = uri.substr(start, end - start);
        if (segment == ".." && path.contains('/') && !path.ends_with("/..")) {
            path.resize(path.rfind('/'));
        } else if (segment != "." && end > 0) {
            path.append("/").append(segment);
        }
    }
    return std::string(base.substr(0, path_start)) + path;
}

std::string unescape_pointer_token(std::string_view token) {
    std::string key;
    for (size_t i = 0; i < token.size(); ++i) {
        const std::string_view rest = token.substr(i);
        const auto byte =
            rest[0] == '%' ? whole_number<uint8_t>(rest.substr(1, 2), 16) : std::nullopt;
        if (byte) {
            key += static_cast<char>(*byte);
            i += 2;
        } else if (rest.starts_with("~0") || rest.starts_with("~1")) {
            key += token[++i] == '0' ? '~' : '/';
        } else {
            key += rest[0];
        }
    }
    return key;
}

}  // namespace

Result<Subschema> Documents::add(std::string_view name, const Json& document) {
    const Resource none;
    const Resource& first = resources_.empty() ? none : resources_.front();
    const Subschema root{&document, declared_draft(document).value_or(first.root.draft)};
    const std::string location = resolve_uri(first.uri, name);
    TRY_STATUS(limit_.charge(location.size()));
    TRY(Resource* const resource,
        add_resource(resolve_uri(location, document.text(id_keyword(root.draft)).value_or("")),
                     root));
    // A direct reference is added after an indirect one of the same name, and wins.
    by_uri_[location] = resource;
    by_uri_[resolve_uri("", name)] = resource;
    TRY_STATUS(index(document, resource));
    return root;
}

Result<Documents::Resource*> Documents::add_resource(std::string uri, Subschema root) {
    TRY_STATUS(limit_.charge(sizeof(Resource) + 2 * uri.size()));
    Resource& resource = resources_.emplace_back(Resource{std::move(uri), root});
    by_uri_.emplace(resource.uri, &resource);
    return &resource;
}

Status Documents::index(const Json& json, Resource* resource) {
    const Draft draft = resource->root.draft;
    if (const Json* const id = json.find(id_keyword(draft));
        id != nullptr && !id->value().empty()) {
        const std::string_view text = id->value();
        if (!text.starts_with('#') && &json != resource->root.json) {
            TRY(resource, add_resource(resolve_uri(resource->uri, text), {&json, draft}));
        }
        if (text.contains('#')) resource->anchors.emplace(text.substr(text.find('#') + 1), &json);
    }
    for (size_t i = 0; i < json.keys().size(); ++i) {
        const std::string& key = json.keys()[i];
        if (key == "$anchor" || key == "$dynamicAnchor")
            resource->anchors.emplace(json.items()[i].value(), &json);
        if (key == "id" && draft != Draft::modern && json.items()[i].kind() == Json::Kind::text)
            resource->old_ids.emplace(json.items()[i].value(), &json);
        if (!is_reference_keyword(key, draft)) continue;
        TRY_STATUS(limit_.charge(resource->uri.size()));
        scopes_[&json.items()[i]] = resource;
    }
    for (const Json& child : json.items()) TRY_STATUS(index(child, resource));
    return {};
}

Subschema Documents::resolve(const Json& reference) {
    const Resource* const resource = scopes_.at(&reference);
    const Subschema target = follow(reference.value(), resource);
    const auto old = resource->old_ids.find(reference.value());
    if (target.json != nullptr || old == resource->old_ids.end()) return target;
    return {old->second, resource->root.draft};
}

Subschema Documents::follow(std::string_view text, const Resource* resource) {
    if (!text.empty() && !text.starts_with('#')) {
        auto found = by_uri_.find(resolve_uri(resource->uri, text));
        if (found == by_uri_.end()) found = by_uri_.find(resolve_uri("", text));
        if (found == by_uri_.end()) return {};
        resource = found->second;
    }
    const std::string_view fragment = text.contains('#') ? text.substr(text.find('#') + 1) : "";
    if (fragment.empty()) return resource->root;
    // Generators put an `$id` on subschemas and still point into the whole document.
    for (const Resource* scope :
         {resource, text.starts_with('#') ? &std::as_const(resources_).front() : resource}) {
        const Json* json = fragment[0] == '/' ? scope->root.json : nullptr;
        for (size_t start = 1, end = 0; json != nullptr && start <= fragment.size();
             start = end + 1) {
            end = std::min(fragment.find('/', start), fragment.size());
            json = find_child(*json, unescape_pointer_token(fragment.substr(start, end - start)));
        }
        if (json == nullptr && scope->anchors.contains(fragment))
            json = scope->anchors.at(fragment);
        if (json != nullptr) return {json, scope->root.draft};
    }
    return {};
}

const Json* Documents::find_child(const Json& parent, std::string_view key) {
    if (parent.kind() == Json::Kind::list) {
        const size_t position = whole_number<size_t>(key).value_or(SIZE_MAX);
        return position < parent.items().size() ? &parent.items()[position] : nullptr;
    }
    auto& positions = member_positions_[&parent];
    for (size_t i = positions.size(); i < parent.keys().size(); ++i)
        positions.emplace(parent.keys()[i], i);
    const auto found = positions.find(key);
    return found == positions.end() ? nullptr : &parent.items()[found->second];
}

}  // namespace ottla::schemas::json
