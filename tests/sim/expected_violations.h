// SPDX-License-Identifier: Apache-2.0
// What `--must-fail` expects of each planted bug: a part of the message of the violation that it causes. A bug that
// scenarios notice in different ways has several rows.
#pragma once

#include <string_view>
#include <vector>

namespace ottla::sim {

struct ExpectedViolation {
    std::string_view bug;
    std::string_view text;
};

inline constexpr std::string_view kCommittedRecordLost = "are committed (invariant 3)";
inline constexpr std::string_view kFileCorrupt = "damage was reported, but none was planted";
inline constexpr std::string_view kWrongAfterRestart = "after a start: found";

inline constexpr ExpectedViolation kExpectedViolations[] = {
    {"accept-out-of-sequence", "(invariant 4)"},
    {"accept-out-of-sequence", "was sent again"},
    {"acknowledge-before-durable", "is behind log end"},
    {"acknowledge-before-durable", kCommittedRecordLost},
    {"admit-unasked", "is read as committed"},
    {"apply-min-isr-first", kCommittedRecordLost},
    {"append-schema-unfenced", "(invariant 13)"},
    {"assign-unreleased-task", "is active twice"},
    {"believe-sync-all", kFileCorrupt},
    {"commit-old-generation", "and now the group has read"},
    {"commit-old-generation", "is active twice"},
    {"commit-without-majority", "another committed batch"},
    {"confirm-schema-early", "(invariant 13)"},
    {"confirm-share-ack-early", "after its acknowledgement"},
    {"copy-ignores-truncation", "read another batch"},
    {"count-flushes-during-sync", kFileCorrupt},
    {"count-unwritten-rest", kFileCorrupt},
    {"deliver-before-due", "before its time"},
    {"direct-write-before-name", kFileCorrupt},
    {"drop-before-copy-finished", "nor in a finished remote segment"},
    {"drop-dead-letter", "has no dead letter"},
    {"drop-journals-before-sweep", kFileCorrupt},
    {"elect-outside-isr", kCommittedRecordLost},
    {"fetch-before-sync", kCommittedRecordLost},
    {"forget-last-journal-group", "records are missing"},
    {"forget-last-journal-group", kCommittedRecordLost},
    {"forget-log-start", kWrongAfterRestart},
    {"forget-move-mark", "after an interrupted move"},
    {"forget-reserved-tail", "left reserved room"},
    {"forget-uncertain-proposal", kCommittedRecordLost},
    {"free-journal-before-names", kFileCorrupt},
    {"ignore-delivery-limit", "has the delivery count"},
    {"ignore-divergence", kCommittedRecordLost},
    {"ignore-key-order", "a later record of its key"},
    {"ignore-later-remote-aborts", "is read as committed"},
    {"ignore-metadata-divergence", "another committed batch"},
    {"ignore-purges", "(invariant 11)"},
    {"ignore-task-process", "twice in one process"},
    {"join-isr-early", kCommittedRecordLost},
    {"journal-outruns-segment", kFileCorrupt},
    {"keep-part-over-truncation", kFileCorrupt},
    {"keep-producers-over-truncation", "OUT_OF_ORDER_SEQUENCE_NUMBER"},
    {"keep-segment-unchecked", "the compacted part repeats a key"},
    {"keep-snapshots-over-truncation", "the last stable offset is"},
    {"serve-stale-piece", "read another batch"},
    {"keep-verified-range", "read no whole batches"},
    {"late-flush-undoes-truncation", kFileCorrupt},
    {"list-aborted-later", "says the index"},
    {"move-drops-request", "unexpected correlation id"},
    {"overtake-queued-batch", "OUT_OF_ORDER_SEQUENCE_NUMBER"},
    {"overwrite-pending-entries", kWrongAfterRestart},
    {"read-stale-schemas", "(invariant 13)"},
    {"recreate-inherits", kWrongAfterRestart},
    {"relax-whole-group", kWrongAfterRestart},
    {"release-other-members", "held by two members"},
    {"repair-without-delay", "before the repair delay"},
    {"replay-recycled-block", "records are missing"},
    {"restart-keeps-leader-epochs", "(invariant 2)"},
    {"retry-failed-sync", kWrongAfterRestart},
    {"retry-failed-sync", "is corrupt or missing, although the later group"},
    {"serve-unchecked-object", "damaged bytes were served"},
    {"shrink-isr-unconfirmed", kCommittedRecordLost},
    {"skip-share-state-holes", "has no dead letter"},
    {"swap-before-sync", kFileCorrupt},
    {"sync-active-segment-only", kFileCorrupt},
    {"take-isr-from-response", kCommittedRecordLost},
    {"tell-before-committed", "after its acknowledgement"},
    {"tell-before-committed", "and now the group has read"},
    {"trust-bytes-in-cache", kFileCorrupt},
    {"trust-timed-out-upload", "nor in a finished remote segment"},
    {"trust-torn-direct-write", kFileCorrupt},
    {"unclean-elections", kCommittedRecordLost},
    {"vote-before-durable", "would make it forget"},
    {"vote-for-shorter-log", "another committed batch"},
    {"vote-twice", "would make it forget"},
};

inline std::vector<std::string_view> expected_violations(std::string_view bug) {
    std::vector<std::string_view> texts;
    for (const ExpectedViolation& row : kExpectedViolations) {
        if (row.bug == bug) texts.push_back(row.text);
    }
    return texts;
}

}  // namespace ottla::sim
