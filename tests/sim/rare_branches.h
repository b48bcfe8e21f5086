// SPDX-License-Identifier: Apache-2.0
// Paths of a cluster that few runs take, recognised by what brokers write into their logs. A run that held says
// little about a path that it never took, so `./dev sim` prints how many seeds reached each.
// pure
#pragma once

#include <array>
#include <string_view>

namespace ottla::sim {

struct RareBranch {
    std::string_view name;
    std::string_view
        logged;  ///< a part of the log line; empty if the simulator notes the branch itself
};

inline constexpr RareBranch kUncleanElection{"a leader is elected uncleanly", {}};
inline constexpr RareBranch kRemotePart{"a replica has records only in the remote store", {}};
inline constexpr RareBranch kDiskLostInReassignment{"a disk is lost during a reassignment", {}};
inline constexpr RareBranch kUndelete{"a topic is undeleted", {}};
inline constexpr RareBranch kTrashGivesWay{"the trash gives way", "is short of space: removing"};
inline constexpr RareBranch kNoSpaceForTrash{"a full disk keeps a log out of the trash", "the disk is full, so it was deleted"};

inline constexpr std::array kRareBranches = {
    RareBranch{"a follower truncates its log", "that the leader does not have"},
    RareBranch{"a follower starts over at the leader's log start", "to restart at offset"},
    RareBranch{"a follower may have missed a purge", "that this replica never received"},
    RareBranch{"a partition has no leader", "have no leader until"},
    RareBranch{"a log directory goes offline", " is offline: "},
    RareBranch{"file operations wait for a descriptor", "limit file_resources reached"},
    RareBranch{"writes resume after a full disk", "disk space is available again"},
    RareBranch{"a replica on a full disk gives way", "offline until disk space is freed"},
    RareBranch{"a controller whose disk hangs resigns", "this node resigns as leader"},
    RareBranch{"a broker whose disk hangs gives way", "rejects client requests until"},
    RareBranch{"a controlled shutdown times out", "controlled shutdown timed out"},
    RareBranch{"a metadata log has a torn tail", "the metadata log was not closed cleanly"},
    RareBranch{"a node installs a metadata snapshot", "replaces this node's metadata log"},
    RareBranch{"the quorum's leader loses its majority", "no majority of the metadata quorum"},
    RareBranch{"the voters change", "changing the voters of the metadata"},
    RareBranch{"the quorum's leader is removed", "this node was removed from the voters"},
    RareBranch{"a leader cancels an uncertain AlterPartition", "cancels an earlier request"},
    RareBranch{"a leader raises the partition epoch by its directory", "ignored an unchanged ISR"},
    RareBranch{"a follower restarts behind the remote part",
               "the earlier records are in the remote store"},
    RareBranch{"retention moves the start of a tiered log", "the log start offset of both tiers"},
    RareBranch{"a download is corrupt", "is corrupt: at byte"},
    RareBranch{"a cleaner waits for the dedupe buffer", "after waiting for the dedupe buffer"},
    RareBranch{"a compaction keeps every segment", ", writing 0 bytes"},
    kRemotePart,
    kUncleanElection,
    kDiskLostInReassignment,
    kUndelete,
    kTrashGivesWay,
    kNoSpaceForTrash,
};

}  // namespace ottla::sim
