// SPDX-License-Identifier: Apache-2.0
// Report: the response to a command, as the JSON of client/mirrors.h.
// A number that is not known is null. No report has any part of a login.
#pragma once

#include <string>
#include <vector>

#include "base/json_writer.h"
#include "features/mirroring/sync/syncer.h"

namespace ottla::mirroring {

struct TopicRow {
    std::string topic;
    int64_t partitions = 0;
    std::string_view state;
    std::string reason{};
};

/// Nothing for the report of a broker that has no findings yet.
std::optional<Findings> findings_in(std::string_view report);

class Report {
public:
    static constexpr size_t kSomeOfKind = 100;
    static constexpr size_t kAllOfKind = 20'000;

    Report() { out_.open('{'); }

    void note(std::string text) { notes_.push_back(std::move(text)); }
    /// The command has not done all that it should, and exits with 1.
    void set_obstacle(std::string text) { obstacle_ = std::move(text); }
    [[nodiscard]] bool has_obstacle() const { return !obstacle_.empty(); }
    /// Of the topics that the command names.
    void add_partitions(const MirrorView& view);
    void add_topics(const std::vector<TopicRow>& rows);
    void add_settings(const Definition& mirror);
    void add_groups(const SyncState& state, Instant now);
    /// As rows and as notes. Beyond `max_of_kind`, the findings of a kind are only counted.
    void add_findings(const Findings& findings, size_t max_of_kind = kSomeOfKind);
    /// One row of the list of mirrors.
    void add_mirror(const Definition& mirror, const MirrorView& view);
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
