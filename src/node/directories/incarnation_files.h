// SPDX-License-Identifier: Apache-2.0
// IncarnationFiles: `.ottla-incarnation` in every log directory, by which a broker proves after a crash that it still
// has everything it acknowledged. It then registers with its previous broker epoch and stays an eligible leader
// (KIP-966), which Apache Kafka's brokers do only after a clean stop (docs/adr/0089).
//
//   0 <incarnation id> <previous broker epoch> <boot id, or "synced"> <crc32c>
//
// The files are written before the incarnation registers, so no crash falls between the two: if the metadata names this
// incarnation, the epoch is that of its registration, otherwise still the previous one. The boot id is written before
// any record is acknowledged unsynced (relaxed durability); the files then count only until the machine restarts.
// Invariant: a file that is missing, damaged or out of date can only lead to -1. Belongs to the control shard.
#pragma once

#include <string>
#include <vector>

#include "metadata/image.h"
#include "ottla/file.h"
#include "ottla/task.h"

namespace ottla::node {

class IncarnationFiles {
public:
    IncarnationFiles(FileSystem& files, BrokerId self) : files_(files), self_(self) {}

    /// After the directories were replayed, which removes the file of a corrupt one.
    Task<> open(std::vector<std::string> directories);
    /// What to register with. `image` is up to date; `online` are this run's directories; `clean` is the epoch of a
    /// clean stop, or -1.
    [[nodiscard]] BrokerEpoch previous_epoch(const metadata::MetadataImage& image,
                                             const std::vector<Uuid>& online,
                                             BrokerEpoch clean) const;
    /// Before `incarnation` registers.
    Task<> begin(Uuid incarnation, BrokerEpoch previous, bool stopped_cleanly);
    /// Before a record is acknowledged unsynced. Fails if no directory can record that.
    Task<Status> note_relaxed();

private:
    struct Content {
        Uuid incarnation;
        BrokerEpoch previous{-1};
        bool relaxed = false;
    };
    [[nodiscard]] std::string to_text(const Content& content) const;
    [[nodiscard]] Content parse(std::string_view text) const;
    Task<Status> write();
    Task<Status> remove(std::string directory);

    FileSystem& files_;
    const BrokerId self_;
    std::vector<std::string> directories_;
    /// Empty where the system does not tell.
    std::string boot_id_;
    /// One for each directory.
    std::vector<Content> found_;
    Content own_;
};

}  // namespace ottla::node
