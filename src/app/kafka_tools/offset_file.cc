// SPDX-License-Identifier: Apache-2.0
#include "app/kafka_tools/offset_file.h"

#include <fmt/format.h>

#include <algorithm>

#include "app/cli/repeated_notices.h"
#include "app/cli/requests.h"
#include "app/cli/topics.h"
#include "app/common/text_file.h"
#include "base/java_text.h"

namespace ottla::app {

Result<OffsetFile> OffsetFile::read(const std::string& path,
                                    const std::optional<std::string>& only_group,
                                    const std::vector<TopicChoice>& topics) {
    TRY(std::string text, read_file_up_to(path, kMaxPlanFile));
    TRY(text, decode_text_file(text));
    OffsetFile file;
    TRY(file.rows, parse_offset_csv(text, only_group));
    for (const OffsetRow& row : file.rows) {
        const auto covers = [&row](const TopicChoice& choice) {
            return choice.topic == row.partition.topic &&
                   (choice.partitions.empty() ||
                    std::ranges::count(choice.partitions, row.partition.partition) > 0);
        };
        if (topics.empty() || std::ranges::any_of(topics, covers)) continue;
        return usage_error(fmt::format("--from-file: line {} resets {}, which --topic leaves out",
                                       row.line, partition_name(row.partition)));
    }
    return file;
}

Task<Result<OffsetsByGroup>> OffsetFile::select(Session session,
                                                std::vector<std::string> groups,
                                                bool are_all) const {
    std::ranges::sort(groups);
    OffsetsByGroup offsets;
    RepeatedNotices skipped;
    std::map<std::string, client::Topic> topics;
    for (const OffsetRow& row : rows) {
        const std::string where = fmt::format("--from-file: line {}", row.line);
        if (!std::ranges::binary_search(groups, row.group)) {
            if (are_all)
                co_return fail(
                    ErrorCode::group_id_not_found,
                    fmt::format("{}: group {} does not exist; name it with --group to create it",
                                where, row.group));
            skipped.add(where,
                        fmt::format("skipped, because no --group names its group, {}", row.group));
            continue;
        }
        const std::string& name = row.partition.topic;
        if (!topics.contains(name)) {
            auto topic = co_await find_topic(session, name, false);
            if (!topic)
                co_return fail(topic.error().code,
                               fmt::format("{}: {}", where, error_text(topic.error())));
            topics[name] = *std::move(topic);
        }
        const Status exists = check_partition(topics[name], row.partition.partition.value());
        if (!exists)
            co_return fail(ErrorCode::unknown_topic_or_partition,
                           fmt::format("{}: {}", where, exists.error().detail));
        offsets[row.group][row.partition] = row.offset;
    }
    co_return offsets;
}

}  // namespace ottla::app
