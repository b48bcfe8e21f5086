// SPDX-License-Identifier: Apache-2.0
// ShareStates: the share coordinator of one partition of __share_group_state (KIP-932). For each key,
// the log has a snapshot and the updates since. The topic is not compacted: `maintain` renews old
// snapshots, so that the records before them can be deleted.
//
// Invariants:
//  - replaying the log from `first_needed()` gives the same state as replaying all of it;
//  - a start offset goes back only by `initialize`, or by the first write of a log epoch if that rewinds;
//  - after a read in some leader epoch, no write of an older epoch succeeds. Every read appends a
//    record, so a coordinator that was replaced without knowing it cannot serve one.
// pure
#pragma once

#include <map>

#include "coordinator/machine.h"
#include "features/share/state/stored_state.h"

namespace ottla::metadata {
struct MetadataImage;
}  // namespace ottla::metadata

namespace ottla::share {

class ShareStates final : public coordinator::Machine {
public:
    /// Of one key. A snapshot of so many ranges fits into a batch of the default size.
    static constexpr size_t kMaxRanges = 45'000;

    struct Maintained {
        /// False: call `maintain` again for the next keys.
        bool is_done = false;
        Offset first_needed;
    };

    explicit ShareStates(int64_t updates_per_snapshot)
        : updates_per_snapshot_(updates_per_snapshot) {}

    /// Responds with a Result<StoredState>, which has content for the two kinds of read.
    void serve(coordinator::Ticket ticket,
               const StateRequest& request,
               const metadata::MetadataImage& image,
               coordinator::Turn step);
    /// One slice of a walk over all keys: removes those of deleted topics, and renews snapshots that
    /// keep many obsolete records alive. Responds with Maintained once that is committed.
    void maintain(coordinator::Ticket ticket,
                  const metadata::MetadataImage& image,
                  coordinator::Turn step);

    Status replay(const coordinator::RecordPlace& place,
                  const coordinator::StateRecord& record) override;
    void end_transaction(const coordinator::RecordPlace&, bool) override {}
    void loaded(coordinator::Turn) override {}
    void written(uint64_t, const Status&, coordinator::Turn) override {}
    [[nodiscard]] Instant next_deadline() const override { return kNever; }
    void expire(coordinator::Turn) override {}

private:
    struct Entry {
        StoredState state;
        /// The highest leader epoch seen. Unlike that of `state`, it outlasts `initialize`.
        LeaderEpoch fence{0};
        int32_t snapshot_epoch = -1;
        WallTime created;
        Offset snapshot_offset;
        int64_t updates = 0;
    };

    [[nodiscard]] Offset first_needed() const;
    Result<StoredState> decide(const StateRequest& request,
                               WallTime now,
                               std::vector<coordinator::StateRecord>& records) const;
    [[nodiscard]] Result<coordinator::StateRecord> record_change(const ShareKey& key,
                                                                 const Entry& entry,
                                                                 StoredState change,
                                                                 WallTime now) const;

    const int64_t updates_per_snapshot_;
    std::map<ShareKey, Entry> entries_;
    Offset log_end_{0};
    /// Where the walk of `maintain` continues, and the offset below which it renews snapshots.
    std::optional<ShareKey> walk_from_;
    Offset renew_below_{0};
};

}  // namespace ottla::share
