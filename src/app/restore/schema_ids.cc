// SPDX-License-Identifier: Apache-2.0
#include "app/restore/schema_ids.h"

#include <algorithm>

#include "base/json.h"
#include "base/json_writer.h"
#include "features/registry/state/subject.h"
#include "records/batch_limit.h"

namespace ottla::app::restore {

namespace {

constexpr int64_t kSchemaIdJump = 100'000;
constexpr std::string_view kMaxIdOf = "ottlaMaxIdOf";

}  // namespace

Status SchemaIds::note(const BatchView& batch, Codecs& codecs) {
    TRY(const auto plain, codecs.records_of(batch, kMaxStoredBatchBytes));
    RecordIterator records(batch, plain);
    for (Record record; records.next(record);) {
        if (!record.key || !record.value) continue;
        const auto key = Json::parse(as_text(*record.key));
        const auto value = Json::parse(as_text(*record.value));
        if (!key || !value || !value->integer("id")) continue;
        const std::string subject = key->text("subject").value_or("");
        int64_t& max_id =
            max_ids_[key->text(kMaxIdOf).value_or(std::string(registry::context_of(subject)))];
        max_id = std::max(max_id, std::min<int64_t>(*value->integer("id"), INT32_MAX));
    }
    return {};
}

void SchemaIds::append_gaps(BatchBuilder& builder, WallTime time, int64_t restores_since) const {
    auto all = max_ids_;
    all.emplace(registry::kDefaultContext, 0);
    for (const auto& [context, max_id] : all) {
        JsonWriter key;
        key.open('{')
            .key("keytype")
            .text("NOOP")
            .key(kMaxIdOf)
            .text(context)
            .key("magic")
            .number(0)
            .close('}');
        JsonWriter value;
        value.open('{')
            .key("id")
            .number(max_id +
                    std::min(kSchemaIdJump * (1 + restores_since), (INT32_MAX - max_id) / 2))
            .close('}');
        builder.append(time, as_bytes(key.written()), as_bytes(value.written()));
    }
}

}  // namespace ottla::app::restore
