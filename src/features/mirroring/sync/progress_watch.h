// SPDX-License-Identifier: Apache-2.0
// ProgressWatch: tells the other mirrors of a source whether this one has all that the source had at some time. A group
// may read in one mirror and write in another, so its offsets wait for both. Each mirror reads its own ends, because
// their logins may see different topics, and it does so only while another one waits.
//
// Invariant: `reached` rests on ends that were read after the time in question.
// pure
#pragma once

#include <algorithm>
#include <optional>

#include "features/mirroring/sync/plan.h"

namespace ottla::mirroring {

class ProgressWatch {
public:
    /// The caller repeats it for as long as the result is `behind`.
    Progress progress_since(Instant since, Instant now) {
        if (reached_at_ >= since) return Progress::reached;
        if (blocked_at_ >= since) return Progress::blocked;
        wanted_ = std::max(wanted_, since);
        requested_at_ = now;
        return Progress::behind;
    }

    [[nodiscard]] bool is_active(Instant now) const {
        return wanted_ > std::max(reached_at_, blocked_at_) &&
               now - requested_at_ < kRequestLifetime;
    }
    /// Whether the mirror should read the source's ends before its next round.
    [[nodiscard]] bool needs_reading(Instant now) const {
        return is_active(now) &&
               now - tried_at_ >= (awaited_ || has_failed_ ? kRepeatInterval : kMinInterval);
    }

    void begin_reading(Instant now) {
        tried_at_ = now;
        has_failed_ = true;
    }
    void end_reading(const OffsetReading& reading, Instant now) {
        has_failed_ = false;
        if (!is_active(now)) {
            awaited_.reset();
        } else if (awaited_) {
            awaited_->correct_ends(reading);
        } else {
            awaited_ = OffsetReading{reading.at, {}, reading.ends, reading.lacks_topics};
        }
    }

    void check(const MetadataImage& image, const Survey& survey) {
        const Progress progress =
            awaited_ ? progress_of(image, *awaited_, survey) : Progress::behind;
        if (progress == Progress::behind) return;
        (progress == Progress::reached ? reached_at_ : blocked_at_) = awaited_->at;
        awaited_.reset();
    }

private:
    static constexpr Duration kMinInterval = std::chrono::seconds(1);
    static constexpr Duration kRepeatInterval = std::chrono::seconds(5);
    static constexpr Duration kRequestLifetime = std::chrono::seconds(30);

    /// Its ends stay as they are, so that a busy copy reaches them.
    std::optional<OffsetReading> awaited_;
    Instant wanted_ = kLongAgo;
    Instant requested_at_ = kLongAgo;
    Instant tried_at_ = kLongAgo;
    bool has_failed_ = false;
    Instant reached_at_ = kLongAgo;
    Instant blocked_at_ = kLongAgo;
};

}  // namespace ottla::mirroring
