// SPDX-License-Identifier: Apache-2.0
// changes_between: what is different from one image to another, for who got the second one whole. A node that was
// too far behind the metadata log receives a snapshot instead of the records in between, and whoever follows
// the images must not notice: the answer is what a MetadataDelta would have said, except that a partition which
// changed and changed back is not named.
//
// What both images share is skipped, so that two images of one history cost what differs; those of a snapshot
// share nothing and are compared as a whole.
// pure
#pragma once

#include "metadata/delta.h"

namespace ottla::metadata {

/// A topic that was deleted and undeleted under another name appears as a deletion and a creation.
void add_topic_changes(TopicPtr before, TopicPtr after, MetadataChanges& changes);

MetadataChanges changes_between(const MetadataImage& before, const MetadataImage& after);

/// About how many entries of `before` are not shared with `after`, and so are freed with it.
size_t replaced_entries(const MetadataImage& before,
                        const MetadataImage& after,
                        const MetadataChanges& changes);

}  // namespace ottla::metadata
