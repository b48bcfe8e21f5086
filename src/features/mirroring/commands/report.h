// SPDX-License-Identifier: Apache-2.0
// Report: the response to a command, as the JSON of client/mirrors.h.
// A number that is not known is null. No report has any part of a login.
#pragma once

#include <string>
#include <vector>

#include "base/json_writer.h"
#include "features/mirroring/sync/syncer.h"

namespace ottla::mirroring {

struct PartitionRow {
    std::string topic;
    PartitionIndex index;
    std::string_view state;
    /// -1 where it is not known.
    int64_t source_end = -1;
    int64_t log_end = -1;
    int64_t lag = -1;
    int64_t lag_seconds = -1;
    std::string reason{};
    /// It was promoted although the source may have other records below the local end.
    bool may_differ = false;
};

std::vector<PartitionRow> partition_rows(const MetadataImage& image,
                                         const Topics& topics,
                                         const Survey& survey,
                                         const Offsets& source_ends,
                                         Instant now);

struct TopicRow {
    std::string topic;
    int64_t partitions = 0;
    std::string_view state;
    std::string reason{};
};

class Report {
public:
    Report() { out_.open('{'); }

    void note(std::string text) { notes_.push_back(std::move(text)); }
    /// The command has not done all that it should, and exits with 1.
    void set_obstacle(std::string text) { obstacle_ = std::move(text); }
    [[nodiscard]] bool has_obstacle() const { return !obstacle_.empty(); }
    void add_partitions(const std::vector<PartitionRow>& rows);
    void add_topics(const std::vector<TopicRow>& rows);
    void add_settings(const Definition& mirror);
    /// The groups, and the problems as notes.
    void add_sync_state(const SyncState& state, Instant now);
    /// One row of the list of mirrors.
    void add_mirror(const Definition& mirror,
                    const std::vector<PartitionRow>& rows,
                    size_t problems);
    void add_deleted(const std::string& name) {
        mirrors_.open('{').key("deleted").text(name).close('}');
    }

    std::string finish();

private:
    JsonWriter out_;
    JsonWriter mirrors_;
    std::vector<std::string> notes_;
    std::string obstacle_;
};

}  // namespace ottla::mirroring
