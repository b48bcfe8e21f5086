// SPDX-License-Identifier: Apache-2.0
#include "features/telemetry/otlp.h"

#include <optional>
#include <utility>

#include <protozero/pbf_reader.hpp>

#include "base/exceptions.h"
#include "base/printable.h"

namespace ottla::telemetry {
namespace {

using protozero::pbf_reader;
using protozero::pbf_wire_type;

// Field numbers of opentelemetry/proto/metrics/v1/metrics.proto and common.proto.
constexpr uint32_t kResourceMetricsField = 1;
constexpr uint32_t kResourceField = 1;
constexpr uint32_t kResourceAttributesField = 1;
constexpr uint32_t kScopeMetricsField = 2;
constexpr uint32_t kMetricsField = 2;
constexpr uint32_t kNameField = 1;
constexpr uint32_t kGaugeField = 5;
constexpr uint32_t kSumField = 7;
constexpr uint32_t kPointsField = 1;
constexpr uint32_t kPointDoubleField = 4;
constexpr uint32_t kPointIntField = 6;
constexpr uint32_t kPointAttributesField = 7;
constexpr uint32_t kKeyField = 1;
constexpr uint32_t kValueField = 2;
constexpr uint32_t kStringValueField = 1;
constexpr uint32_t kIntValueField = 3;

/// Label names with their escaped values.
using Attributes = std::map<std::string, std::string>;

bool next_field(pbf_reader& reader, uint32_t field) {
    return reader.next(field, pbf_wire_type::length_delimited);
}

pbf_reader message_in(pbf_reader reader, uint32_t field) {
    return next_field(reader, field) ? reader.get_message() : pbf_reader();
}

std::string_view string_in(pbf_reader reader, uint32_t field) {
    if (!next_field(reader, field)) return {};
    const protozero::data_view text = reader.get_view();
    return {text.data(), text.size()};
}

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

std::string identifier(std::string_view text) {
    std::string name(text.substr(0, kMaxTextBytes));
    for (char& c : name) {
        if (!is_letter(c) && (c < '0' || c > '9')) c = '_';
    }
    return name;
}

std::string label_value(std::string_view text) {
    std::string value;
    for (const char c : printable(text, kMaxTextBytes)) {
        if (c == '"' || c == '\\') value += '\\';
        value += c;
    }
    return value;
}

void add_attributes(pbf_reader owner, uint32_t field, Attributes& into) {
    while (into.size() < kMaxLabels && next_field(owner, field)) {
        const pbf_reader pair = owner.get_message();
        const std::string_view key = string_in(pair, kKeyField);
        pbf_reader any = message_in(pair, kValueField);
        std::string value = label_value(string_in(any, kStringValueField));
        if (any.next(kIntValueField, pbf_wire_type::varint))
            value = std::to_string(any.get_int64());
        // To Prometheus, an empty label is no label, and names like __name__ are its own.
        if (key.empty() || !is_letter(key.front()) || value.empty()) continue;
        into.emplace(identifier(key), std::move(value));
    }
}

std::optional<double> point_value(pbf_reader point) {
    pbf_reader again = point;
    if (point.next(kPointDoubleField, pbf_wire_type::fixed64)) return point.get_double();
    if (!again.next(kPointIntField, pbf_wire_type::fixed64)) return std::nullopt;
    return static_cast<double>(again.get_sfixed64());
}

class SeriesCollector {
public:
    SeriesCollector(std::span<const std::string> prefixes, const Labels& identity, size_t max_bytes)
        : prefixes_(prefixes), max_bytes_(max_bytes) {
        for (const auto& [name, value] : identity) identity_.emplace(name, label_value(value));
    }

    void add_resource(pbf_reader resource) {
        resource_.clear();
        add_attributes(message_in(resource, kResourceField), kResourceAttributesField, resource_);
        while (next_field(resource, kScopeMetricsField)) {
            pbf_reader scope = resource.get_message();
            while (next_field(scope, kMetricsField)) add_metric(scope.get_message());
        }
    }

    broker::ClientMetrics finish() {
        result_.series.reserve(values_.size());
        for (const auto& [key, value] : values_) {
            result_.series.push_back({key.first, key.second, value});
        }
        return std::move(result_);
    }

private:
    [[nodiscard]] bool is_requested(std::string_view name) const {
        for (const std::string& prefix : prefixes_) {
            if (prefix == "*" || name.starts_with(prefix)) return true;
        }
        return false;
    }

    void add_metric(pbf_reader metric) {
        constexpr std::string_view kCommonPrefix = "org.apache.kafka.";
        std::string_view given = string_in(metric, kNameField);
        if (given.empty() || !is_requested(given)) return;
        if (given.starts_with(kCommonPrefix)) given.remove_prefix(kCommonPrefix.size());
        const std::string name = "kafka_client_" + identifier(given);
        for (const uint32_t kind : {kGaugeField, kSumField}) {
            pbf_reader points = message_in(metric, kind);
            while (!result_.is_truncated && next_field(points, kPointsField)) {
                add_point(name, points.get_message());
            }
        }
    }

    void add_point(const std::string& name, pbf_reader point) {
        const std::optional<double> value = point_value(point);
        if (!value) return;
        Attributes all = resource_;
        add_attributes(point, kPointAttributesField, all);
        for (const auto& [label, text] : identity_) all[label] = text;
        std::string labels;
        for (const auto& [label, text] : all) {
            labels.append(labels.empty() ? "" : ",").append(label).append("=\"");
            labels.append(text).append("\"");
        }
        // A repeated series counts again, so that the limit also bounds the time.
        const size_t bytes = sizeof(broker::ClientSeries) + name.size() + labels.size();
        result_.is_truncated = result_.bytes + bytes > max_bytes_;
        if (result_.is_truncated) return;
        result_.bytes += bytes;
        values_[{name, std::move(labels)}] = *value;
    }

    std::span<const std::string> prefixes_;
    size_t max_bytes_;
    Attributes identity_;
    Attributes resource_;
    std::map<std::pair<std::string, std::string>, double> values_;
    broker::ClientMetrics result_;
};

}  // namespace

Result<broker::ClientMetrics> parse_otlp(std::string_view bytes,
                                         std::span<const std::string> prefixes,
                                         const Labels& identity,
                                         size_t max_bytes) {
    SeriesCollector collector(prefixes, identity, max_bytes);
    return catch_exceptions(ErrorCode::invalid_record, [&]() -> Result<broker::ClientMetrics> {
        pbf_reader all(bytes.data(), bytes.size());
        while (next_field(all, kResourceMetricsField)) collector.add_resource(all.get_message());
        return collector.finish();
    });
}

}  // namespace ottla::telemetry
