// SPDX-License-Identifier: Apache-2.0
// RemoteSource: one segment in the remote store, as a SegmentSource. Its offset and time indexes are thinned out when they
// are loaded, since a download takes far more than the bytes between two entries anyway.
//
// Errors: those of the store, and `corrupt`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "features/tiering/context.h"
#include "remote/format/segment_objects.h"
#include "storage/segment/abort_bounds.h"
#include "storage/segment/segment_source.h"

namespace ottla::tiering {

class RemoteSource final : public storage::SegmentSource {
public:
    /// `index_memory` bounds the index objects that are being downloaded.
    RemoteSource(const TieringContext& context,
                 Budget& index_memory,
                 const remote::RemotePartition& partition,
                 RemoteSegment segment);

    [[nodiscard]] const RemoteSegment& segment() const { return segment_; }
    [[nodiscard]] const storage::LeaderEpochs& epochs() const { return epochs_; }
    [[nodiscard]] std::string log_path() const override { return keys_.log; }
    /// Known once the indexes have been loaded.
    [[nodiscard]] const storage::AbortBounds& abort_bounds() const { return abort_bounds_; }

    /// Finds out how `.log` is stored, unless the id tells.
    Task<Status> load_layout();
    [[nodiscard]] bool has_layout() const;
    /// After that: reads of whole multiples of this waste nothing. More than 1 for a compressed segment.
    [[nodiscard]] size_t chunk_bytes() const;
    Task<Result<Buffer>> read(uint64_t position,
                              size_t length,
                              std::shared_ptr<storage::CrcWalk> walk) override;
    Task<Result<remote::IndexFiles>> read_index_files();
    /// What was downloaded may be wrong. The result says so.
    std::unexpected<Error> corrupt(const std::string& why);

private:
    Task<Result<storage::IndexBytes>> read_indexes() override;
    [[nodiscard]] bool has_stored_indexes() const override { return true; }
    void on_indexes_loaded() override;
    Task<Result<std::shared_ptr<const remote::Manifest>>> manifest();
    Task<Result<Buffer>> download(std::string key, uint64_t position, size_t length);
    Task<Result<Buffer>> read_compressed(uint64_t position, size_t length);

    const TieringContext& context_;
    Budget& index_memory_;
    const RemoteSegment segment_;
    remote::SegmentKeys keys_;
    const std::optional<remote::SegmentKeys> recorded_keys_;
    storage::LeaderEpochs epochs_;
    std::shared_ptr<const remote::Manifest> manifest_;
    storage::AbortBounds abort_bounds_;
    /// The last stable offset at the end of the segment, if its producer snapshot was needed.
    Offset stable_at_end_ = kNoOffset;
};
using RemoteSourcePtr = std::shared_ptr<RemoteSource>;

}  // namespace ottla::tiering
