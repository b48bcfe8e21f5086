// SPDX-License-Identifier: Apache-2.0
// The scenario `damage`: between two runs of a StorageWorld's process one bit of one file flips.
// The next start may refuse by name (the directory for a file of its own, else the log whose file it is),
// lose the one batch that was hit and say so, or not mind because something else knows better; what it
// must not do is serve it, or lose what it was promised without a word, or suffer elsewhere. With the
// bit as it was, everything is there again.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "storage/journal/journal_replay.h"
#include "storage/journal/shared_format.h"
#include "storage/segment/file_names.h"
#include "storage/segment/segment_sums.h"
#include "tests/sim/bugs.h"
#include "tests/sim/scenario.h"
#include "tests/sim/storage_program.h"

namespace ottla::sim {

namespace {

struct Flip {
    std::string path;
    uint64_t position = 0;
    unsigned bit = 0;
};

class Damage {
public:
    explicit Damage(const StorageOptions& options) : storage_(options) {}

    void round() {
        storage_.start();
        if (!storage_.run_until_serving()) return;
        const uint64_t events = storage_.random.between(200, 4000);
        for (uint64_t i = 0; i < events && storage_.failure.empty(); ++i) {
            if (!storage_.step()) break;
        }
        if (!storage_.failure.empty()) return;
        const uint64_t end = storage_.random.below(4);
        if (end < 2) storage_.stop_cleanly();
        if (end < 3) storage_.kill();
        if (end == 3) storage_.power_cut();
        if (storage_.failure.empty()) strike();
    }
    [[nodiscard]] StorageWorld& world() { return storage_; }
    [[nodiscard]] bool was_met() const { return was_met_; }

private:
    void strike() {
        std::optional<Flip> flip = draw();
        if (!flip) return;
        SimDisk& disk = storage_.machine.disk();
        const bool hides_epoch_start = is_in_first_epoch_field(*flip);
        if (!disk.flip_bit(flip->path, flip->position, flip->bit)) return;
        storage_.world.note(
            fmt::format("bit {} of byte {} of {} flips", flip->bit, flip->position, flip->path));
        const auto hurt = disk.contents(flip->path);
        storage_.damaged = flip->path;
        storage_.has_planted_damage = true;
        storage_.refusals = 0;
        storage_.start();
        const bool serves = storage_.run_until_serving();
        // Retention, cleaner and scrubber go on meanwhile.
        const uint64_t events = storage_.random.between(0, 2000);
        for (uint64_t i = 0; serves && i < events && storage_.failure.empty(); ++i) {
            if (!storage_.step()) break;
        }
        storage_.damaged.reset();
        if (!storage_.failure.empty()) {
            storage_.failure += fmt::format(" (bit {} of byte {} of {} had flipped)", flip->bit,
                                            flip->position, flip->path);
        }
        if (!storage_.failure.empty()) return;
        storage_.kill();
        if (serves && storage_.refusals == 0) return;
        was_met_ = true;
        ++storage_.refused;
        // If only that batch knew where its epoch began, the history now has the next batch, and keeps it.
        if (hides_epoch_start) return;
        flip->path = storage_.follow(flip->path);
        if (is_still_there(*flip, *hurt)) {
            disk.flip_bit(flip->path, flip->position, flip->bit);
        }
        storage_.healed = flip->path;
        storage_.start();
        storage_.run_until_serving();
        storage_.healed.reset();
        storage_.kill();
        if (!storage_.failure.empty()) {
            storage_.failure += fmt::format(" (bit {} of byte {} of {} is as it was)", flip->bit,
                                            flip->position, flip->path);
        }
    }

    /// A start that found it may have made the file anew, or have written on behind it.
    [[nodiscard]] bool is_still_there(const Flip& flip, const std::string& hurt) const {
        const std::string now = contents(flip.path);
        const size_t known = flip.position + 1;
        return now.size() >= known && now.compare(0, known, hurt, 0, known) == 0;
    }

    [[nodiscard]] std::string contents(const std::string& path) const {
        return storage_.machine.disk().contents(path).value_or("");
    }

    std::optional<Flip> draw() {
        // A kind first: most files are segments.
        std::map<std::string, std::vector<std::string>> kinds;
        for (const std::string& path : storage_.machine.disk().files()) {
            const std::string kind = kind_of(path.substr(path.rfind('/') + 1));
            if (path.contains(storage::kBarrierFolder)) continue;  // Only its size is read.
            if (!kind.empty() && !contents(path).empty()) kinds[kind].push_back(path);
        }
        if (kinds.empty()) return {};
        const auto kind =
            std::next(kinds.begin(), static_cast<ptrdiff_t>(storage_.random.below(kinds.size())));
        Flip flip;
        flip.path = kind->second[storage_.random.below(kind->second.size())];
        const uint64_t size = contents(flip.path).size();
        flip.position = storage_.random.below(size);
        if (kind->first == storage::kLogSuffix && storage_.random.below(2) == 0) {
            flip.position = somewhere_in_a_head(contents(flip.path));
        }
        flip.bit = static_cast<unsigned>(storage_.random.below(8));
        return is_covered(flip, kind->first) ? std::optional(flip) : std::nullopt;
    }

    /// What Kafka's CRC leaves out, for the most part.
    uint64_t somewhere_in_a_head(const std::string& bytes) {
        std::vector<uint64_t> heads{0};
        BatchCursor cursor(as_bytes(bytes));
        while (cursor.next() == BatchStep::batch) heads.push_back(cursor.position());
        const uint64_t head = heads[storage_.random.below(heads.size())];
        const uint64_t position = head + storage_.random.below(batch_layout::kAttributes);
        return std::min<uint64_t>(position, bytes.size() - 1);
    }

    /// Empty: never read again, or not before something else takes its place.
    static std::string kind_of(const std::string& name) {
        for (const char* passing : {".tmp", ".cleaned", ".swap", ".deleted"}) {
            if (name.ends_with(passing)) return "";
        }
        for (const char* shards : {"journal-", "catalogue-", ".ottla-catalogue-", "retired-"}) {
            if (name.starts_with(shards)) return shards;
        }
        const bool numbered = !name.empty() && name.front() >= '0' && name.front() <= '9';
        return numbered ? name.substr(name.find('.')) : name;
    }

    /// Is there something that such a flip can be told by?
    bool is_covered(const Flip& flip, const std::string& kind) {
        // Like the newest group, it cannot be told from what a power cut leaves.
        if (kind.starts_with(storage::kPendingPrefix)) return false;
        if (kind == storage::kSharedCommitFile) {
            const auto found = storage::parse_shared_file(Buffer::copy_of(contents(flip.path)));
            return !found || flip.position - found->newest_position >= found->newest.size();
        }
        if (kind == storage::kJournalPrefix) return !is_newest_group(flip);
        if (kind == storage::kTimeIndexSuffix || kind == storage::kTransactionIndexSuffix) {
            return has_sums(flip.path);
        }
        if (kind != storage::kLogSuffix) return true;
        if (is_newest_group(flip)) return false;
        // A base offset next to a gap can be another one.
        const std::string bytes = contents(flip.path);
        const std::string name = flip.path.substr(flip.path.rfind('/') + 1);
        storage::HeadSummer heads(*storage::parse_offset_file(name, storage::kLogSuffix));
        BatchCursor cursor(as_bytes(bytes));
        uint64_t last = 0;
        for (; cursor.next() == BatchStep::batch; last = cursor.position()) {
            heads.note(cursor.batch());
        }
        // A log that was read from its files knows a leader epoch by the neighbours in the segment
        // (ADR 0042), and one of these has none on one side.
        if (is_in_epoch(flip, 0) || is_in_epoch(flip, last)) return false;
        return !heads.has_gaps() || has_sums(flip.path);
    }
    /// Whether it hits the leader epoch of the first batch of an epoch.
    [[nodiscard]] bool is_in_first_epoch_field(const Flip& flip) const {
        if (!flip.path.ends_with(storage::kLogSuffix)) return false;
        const std::string bytes = contents(flip.path);
        BatchCursor cursor(as_bytes(bytes));
        LeaderEpoch previous = kNoLeaderEpoch;
        for (uint64_t head = 0; cursor.next() == BatchStep::batch; head += cursor.batch().size()) {
            const LeaderEpoch epoch = cursor.batch().leader_epoch();
            if (is_in_epoch(flip, head)) return epoch != previous;
            previous = epoch;
        }
        return false;
    }
    static bool is_in_epoch(const Flip& flip, uint64_t head) {
        const uint64_t begin = head + batch_layout::kLeaderEpoch;
        return flip.position >= begin && flip.position < begin + sizeof(int32_t);
    }
    /// Of the segment whose file it is, as it is now.
    [[nodiscard]] bool has_sums(const std::string& path) const {
        const std::string stem = path.substr(0, path.rfind('.'));
        const std::string bytes = contents(stem + std::string(storage::kSumsSuffix));
        const auto sums = storage::parse_sums(as_bytes(bytes));
        return sums && sums->log_bytes == contents(stem + ".log").size();
    }

    /// Nothing can tell a flipped bit there from a group that the power cut tore.
    bool is_newest_group(const Flip& flip) {
        storage_.process.start();
        Ports ports = storage_.process.ports(0);
        bool newest = true;
        for (size_t i = 0; i < kDirectories.size(); ++i) {
            const std::string directory = kDirectories[i];
            if (!flip.path.starts_with(directory + "/")) continue;
            Uuid id;
            id.bytes.fill(static_cast<uint8_t>(7 + i));
            const auto guard = storage::StateLocation::guard(directory);
            const auto names = run(storage_.world, ports.runtime, ports.files.list(guard.folder));
            if (!names) continue;
            storage::JournalSearch search{
                .location = guard, .directory_id = id, .names = *names, .most_held = SIZE_MAX};
            auto finding = storage::find_journals(ports, std::move(search));
            const auto found = run(storage_.world, ports.runtime, std::move(finding));
            newest = !found || in_newest(*found, flip);
        }
        storage_.process.kill();
        return newest;
    }
    /// Or at the same place of another log's segment.
    static bool is_written_directly(const storage::ReplayGroup& group, const Flip& flip) {
        CHECK(!group.bytes.empty(), "the search keeps the journal in memory");
        storage::EntryCursor entries(group.bytes.span().subspan(storage::kGroupHeaderBytes));
        for (auto next = entries.next(); next && *next; next = entries.next()) {
            const storage::JournalEntry& entry = **next;
            if (entry.kind == storage::EntryKind::direct && flip.position >= entry.position &&
                flip.position < entry.written_to &&
                flip.path.ends_with(
                    storage::offset_file_name(entry.segment_base, storage::kLogSuffix))) {
                return true;
            }
        }
        return false;
    }
    static bool in_newest(const storage::FoundJournals& found, const Flip& flip) {
        for (const storage::JournalChain& chain : found.chains) {
            const storage::ReplayGroup& group = chain.groups.back();
            const uint64_t end = group.position + group.header.blocks_bytes();
            if (is_written_directly(group, flip)) return true;
            const bool same = chain.paths[group.file] == flip.path;
            if (same && flip.position >= group.position && flip.position < end) return true;
        }
        return false;
    }

    StorageWorld storage_;
    bool was_met_ = false;
};

}  // namespace

ScenarioOutcome run_damage_scenario(const ScenarioOptions& options) {
    StorageOptions storage_options{.seed = options.seed, .verbose = options.verbose};
    set_bug(storage_options.bugs, options.bug);
    Damage damage(storage_options);
    StorageWorld& storage = damage.world();
    // A life that met damage leaves producers that lack what could not be read: no more is promised
    // of them, also when the bit is as it was.
    for (int i = 0; i < 6 && storage.failure.empty() && !damage.was_met(); ++i) {
        damage.round();
    }
    return storage.outcome();
}

}  // namespace ottla::sim
