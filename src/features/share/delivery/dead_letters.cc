// SPDX-License-Identifier: Apache-2.0
#include "features/share/delivery/dead_letters.h"

#include <fmt/format.h>

#include "base/settings/share_delivery.h"
#include "base/settings/topic.h"
#include "config/node_facts.h"
#include "protocol/create_topics.h"
#include "shard/controller_client.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"

namespace ottla::share {

namespace {

constexpr size_t kOriginalsBytes = 512UZ * 1024;
constexpr TopicFlagKey kEnableSetting = topic_setting::kErrorsDeadletterqueueGroupEnable;

std::unexpected<Error> unfit(std::string why) {
    return fail(ErrorCode::invalid_config, std::move(why));
}

bool is_size_error(ErrorCode code) {
    return code == ErrorCode::message_too_large || code == ErrorCode::record_list_too_large;
}

}  // namespace

DeadLetters::DeadLetters(const broker::Services& services)
    : services_(services), client_(services) {}

Task<Result<size_t>> DeadLetters::write(const ShareKey& source,
                                        LeaderEpoch leader_epoch,
                                        GroupOptions options,
                                        std::span<const DeadRecord> records) {
    CO_TRY(const metadata::TopicPtr topic, co_await find_topic(options.dead_letter_topic));
    const metadata::TopicPtr source_topic =
        services_.metadata.image().topic(source.partition.topic_id);
    if (!source_topic) co_return fail(ErrorCode::unknown_topic_id, "the source topic was deleted");
    const auto& own = services_.metadata.image().config(metadata::ResourceType::topic, topic->name);
    const Settings& settings = services_.metadata.settings();
    DeadLetterParams params{.group = source.group,
                            .topic = source_topic->name,
                            .partition = source.partition.index,
                            .now = services_.ports.runtime.wall_time(),
                            .max_bytes = static_cast<size_t>(
                                topic_number(settings, own, topic_setting::kMaxMessageBytes)),
                            .max_decompressed_bytes = services_.node.memory.max_decompressed_bytes,
                            .origin = {source_topic->id, leader_epoch}};
    if (options.copies_dead_records) {
        CO_TRY(params.originals, co_await read_originals(source.partition, records.front().offset));
    }
    const PartitionIndex index{source.partition.index.value() %
                               static_cast<int32_t>(topic->partitions.size())};
    while (true) {
        CO_TRY(const Buffer batch, dead_letter_batch(params, records, services_.codecs));
        const auto count = static_cast<size_t>(BatchView(batch.span()).record_count());
        const Result<Offset> appended = co_await client_.append({topic->id, index}, batch);
        if (appended) co_return count;
        const Error& error = appended.error();
        if (!is_size_error(error.code) && error.code != ErrorCode::invalid_record)
            co_return std::unexpected(error);
        // The topic refuses the content: try one record, and then its headers alone.
        if (count == 1 && params.originals.batches().empty())
            co_return fail(ErrorCode::invalid_record, error.detail);
        if (count == 1) params.originals = {};
        records = records.first(1);
    }
}

Task<Result<metadata::TopicPtr>> DeadLetters::find_topic(std::string name) {
    const broker::MetadataView& view = services_.metadata;
    const std::string prefix = view.settings().text(setting::kErrorsDeadletterqueueTopicNamePrefix);
    if (name.empty()) co_return unfit("the group no longer has one");
    if (name.starts_with("__") || !name.starts_with(prefix)) {
        co_return unfit(fmt::format(R"(its name must begin with "{}", and not with "__")", prefix));
    }
    if (!view.image().topic(name)) {
        if (!view.settings().flag(setting::kErrorsDeadletterqueueAutoCreateTopicsEnable)) {
            co_return unfit("it does not exist");
        }
        CO_TRY_STATUS(co_await create_topic(name));
    }
    metadata::TopicPtr topic = view.image().topic(name);
    if (!topic) co_return fail(ErrorCode::unknown_topic_or_partition, "it is being created");
    if (!topic_flag(view.settings(), view.image().config(metadata::ResourceType::topic, name),
                    kEnableSetting)) {
        co_return unfit(fmt::format("it does not have {}=true", kEnableSetting.name));
    }
    co_return topic;
}

Task<Status> DeadLetters::create_topic(std::string name) {
    protocol::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = std::move(name);
    topic.num_partitions = -1;
    topic.replication_factor = -1;
    topic.configs.push_back({std::string(kEnableSetting.name), "true"});
    CO_TRY(const auto response, co_await services_.controller.send(std::move(request)));
    for (const auto& result : response.topics) {
        const ErrorCode code{result.error_code};
        if (code == ErrorCode::none || code == ErrorCode::topic_already_exists) continue;
        co_return fail(
            code == ErrorCode::invalid_topic_exception ? ErrorCode::invalid_config : code,
            result.error_message.value_or("it cannot be created"));
    }
    co_return Status();
}

Task<Result<Originals>> DeadLetters::read_originals(PartitionKey source, Offset from) {
    replication::Partition* const partition = services_.partitions.find(source);
    if (partition == nullptr) co_return std::unexpected(services_.partitions.why_missing(source));
    const bool is_stable = from < partition->look({.from = from, .committed = true}).readable_end;
    const replication::FetchAsk params{.from = from,
                                       .max_bytes = kOriginalsBytes,
                                       .at_least_one = true,
                                       .committed = is_stable,
                                       .use = storage::ReadUse::internal};
    replication::FetchAnswer read = co_await partition->fetch(params);
    if (read.error == ErrorCode::offset_out_of_range || read.error == ErrorCode::corrupt)
        co_return Originals();
    if (read.error != ErrorCode::none || from >= read.readable_end) {
        co_return fail(ErrorCode::offset_not_available, "the original record cannot be read now");
    }
    co_return Originals{LogPiece(from, std::move(read.records), read.aborted), is_stable};
}

}  // namespace ottla::share
