// SPDX-License-Identifier: Apache-2.0
#include "node/directories/quorum_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <utility>

#include "base/printable.h"
#include "base/settings/logs.h"
#include "base/settings/quorum.h"
#include "base/uuid.h"
#include "config/log_dirs.h"
#include "config/storage_settings.h"
#include "node/quorum/lost_metadata.h"
#include "node/quorum/quorum_setup.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::node {
namespace {

using storage::join_path;

constexpr std::string_view kMetadataFolderName = "__cluster_metadata-0";
constexpr uint64_t kMaxMetaPropertiesBytes = 64ULL * 1024;

/// How much of `part` is in `whole`.
Offset common_end(const raft::MetadataCopy& part, const raft::MetadataCopy& whole) {
    const auto [first, second] = std::minmax(part.state.founded_at, whole.state.founded_at);
    if (first != WallTime{0} && first != second) return Offset{0};
    return std::min(part.quorum.lineage.agreement(part.log, whole.quorum.lineage).end,
                    whole.log.end);
}

bool lacks_committed(const raft::MetadataCopy& whole, const raft::MetadataCopy& part) {
    const Offset committed = std::max(part.snapshot.end, part.committed.value_or(part.log).end);
    return common_end(part, whole) < std::min(committed, part.log.end);
}

/// Times, directory ids and topic ids are not repeated in another cluster.
bool is_same_cluster(const SurvivingCopy& known, const SurvivingCopy& other) {
    if (known.owner) {
        const Uuid& directory = known.owner->directory_id;
        const metadata::Broker* const broker = other.image->broker(known.owner->node_id);
        const raft::VoterSet* const voters = other.copy.quorum.voters();
        const raft::Voter* const voter =
            voters == nullptr ? nullptr : voters->find(known.owner->node_id);
        if (!directory.is_zero() &&
            ((broker != nullptr && std::ranges::count(broker->log_dirs, directory) != 0) ||
             (voter != nullptr && voter->key.directory == directory)))
            return true;
    }
    const WallTime founded_at = known.copy.state.founded_at;
    return (founded_at != WallTime{0} && founded_at == other.copy.state.founded_at) ||
           known.copy.quorum.lineage.agreement(known.copy.log, other.copy.quorum.lineage)
               .is_exact ||
           std::ranges::any_of(known.image->topics_by_id, [&other](const auto& topic) {
               return other.image->topic(topic.first) != nullptr;
           });
}

}  // namespace

QuorumRecovery::QuorumRecovery(Ports ports, const broker::NodeFacts& node, RecoveryOptions options)
    : ports_(ports),
      node_(node),
      options_(std::move(options)),
      directory_(node.settings.find(setting::kMetadataLogDir).value_or("")) {
    const std::vector<std::string> log_dirs = broker::configured_log_dirs(node.settings);
    if (directory_.empty() && !log_dirs.empty()) directory_ = log_dirs.front();
    folder_ = join_path(directory_, kMetadataFolderName);
}

Task<Status> QuorumRecovery::lock() {
    CO_TRY(locked_, co_await LogDirectories::open(ports_, node_,
                                                  broker::storage_settings(node_.settings, node_)));
    const Status finished = co_await raft::finish_replacement(ports_.files, folder_);
    co_return !finished && finished.error().code == ErrorCode::not_found ? Status() : finished;
}

Task<SurvivingCopy> QuorumRecovery::read(std::string path) {
    SurvivingCopy found{.path = path, .image = std::make_shared<metadata::MetadataImage>()};
    std::string directory = path.substr(0, path.rfind(kMetadataFolderName));
    if (directory.empty()) directory = ".";
    const auto meta = co_await storage::read_file(
        ports_.files, join_path(directory, storage::kMetaPropertiesFile), kMaxMetaPropertiesBytes);
    if (const auto owner = storage::parse_meta_properties(meta ? meta->text() : ""))
        found.owner = *owner;
    const std::string inner = join_path(path, kMetadataFolderName);
    const auto has_inner = co_await ports_.files.status(inner);
    if (has_inner) path = inner;
    found.cluster_id = co_await raft::read_cluster_id(ports_.files, path);
    if (found.cluster_id.empty() && found.owner) found.cluster_id = found.owner->cluster_id;
    auto copy = co_await raft::read_metadata_copy(ports_.files, path);
    const auto image = copy ? image_of(*copy) : std::unexpected(copy.error());
    if (!image) {
        if (image.error().code != ErrorCode::not_found) found.damage = image.error().detail;
        co_return found;
    }
    found.copy = *std::move(copy);
    found.image = *image;
    const std::optional<raft::LogEnd>& committed = found.copy.committed;
    if (committed ? committed->end > found.copy.log.end : found.copy.is_torn)
        found.damage = fmt::format("it is unreadable from offset {}", found.copy.log.end.value());
    co_return found;
}

Task<Status> QuorumRecovery::compare() {
    copies_.push_back(co_await read(directory_));
    const auto entries = co_await ports_.files.list(directory_);
    if (entries) {
        has_logs_ = std::ranges::any_of(*entries, [](const DirectoryEntry& one) {
            return one.name != kMetadataFolderName && storage::parse_log_directory(one.name);
        });
    }
    if (options_.choice) options_.sources.push_back(*options_.choice);
    for (const std::string& path : options_.sources) {
        if (std::ranges::count(copies_, path, &SurvivingCopy::path) != 0) continue;
        copies_.push_back(co_await read(path));
        if (copies_.back().is_empty() && copies_.back().damage.empty())
            co_return fail(ErrorCode::not_found, path + " contains no metadata log");
    }
    choose();
    co_return Status();
}

void QuorumRecovery::choose() {
    const auto rank = [this](const SurvivingCopy& one) {
        const bool is_complete = std::ranges::none_of(copies_, [&one](const SurvivingCopy& other) {
            return lacks_committed(one.copy, other.copy);
        });
        return std::tuple(one.path == options_.choice, is_complete, one.copy.log);
    };
    chosen_ = static_cast<size_t>(std::ranges::max_element(copies_, {}, rank) - copies_.begin());
    for (SurvivingCopy& one : copies_) {
        one.diverges = common_end(one.copy, chosen().copy) < one.copy.log.end;
        one.loses_committed = lacks_committed(chosen().copy, one.copy);
    }
}

Status QuorumRecovery::check() {
    TRY_STATUS(check_cluster_id());
    TRY_STATUS(check_voters());
    return check_loss();
}

bool QuorumRecovery::is_identified(const SurvivingCopy& one) const {
    return &one == &copies_.front() || one.is_empty() || !one.cluster_id.empty() ||
           std::ranges::any_of(copies_, [&one](const SurvivingCopy& known) {
               return !known.cluster_id.empty() && is_same_cluster(known, one);
           });
}

Status QuorumRecovery::check_cluster_id() {
    const std::optional<storage::MetaProperties>& own = copies_.front().owner;
    if (own && own->node_id != node_.id) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("{} belongs to node {}, but node.id is {}: give another node's "
                                "directory with --from",
                                directory_, own->node_id.value(), node_.id.value()));
    }
    cluster_id_ = own ? own->cluster_id : node_.settings.find(setting::kClusterId).value_or("");
    const bool can_compare = has_logs_ || std::ranges::any_of(copies_, [](const auto& one) {
                                 return !one.is_empty() && !one.cluster_id.empty();
                             });
    for (const SurvivingCopy& one : copies_) {
        if (can_compare && !is_identified(one)) {
            return fail(ErrorCode::inconsistent_cluster_id,
                        fmt::format("{} seems to belong to another cluster: it has no "
                                    "meta.properties, and nothing in common with this node or the "
                                    "other copies. Copy that file with it",
                                    one.path));
        }
        // A folder may have been put beside the meta.properties of another cluster.
        for (const std::string& id : {one.owner ? one.owner->cluster_id : "", one.cluster_id}) {
            if (cluster_id_.empty()) cluster_id_ = id;
            if (id.empty() || id == cluster_id_) continue;
            return fail(ErrorCode::inconsistent_cluster_id,
                        fmt::format("{} belongs to cluster {}, not to {}", one.path, printable(id),
                                    printable(cluster_id_)));
        }
    }
    if (!cluster_id_.empty()) return {};
    return fail(ErrorCode::invalid_config,
                "the cluster id is unknown: add --override cluster.id=ID, with the id in a "
                "surviving node's meta.properties");
}

Status QuorumRecovery::check_voters() {
    TRY(const QuorumSetup setup, read_quorum_setup(node_));
    voters_ = setup.static_voters;
    if (options_.voters) {
        broker::NodeFacts given = node_;
        TRY_STATUS(given.settings.set(setting::kControllerQuorumVoters.name, *options_.voters,
                                      Settings::Source::command_line));
        const auto named = read_quorum_setup(given);
        if (!named) return fail(ErrorCode::invalid_argument, "--voters: " + named.error().detail);
        voters_ = named->static_voters;
    }
    const raft::VoterSet* const old = chosen().copy.quorum.voters();
    const bool is_alone = setup.beginning == raft::Beginning::alone &&
                          (chosen().is_empty() || (old != nullptr && old->is_only(node_.id)));
    if (voters_.voters.empty() && is_alone)
        voters_.voters.push_back({{node_.id, {}}, LogDirectories::voter_endpoints(node_)});
    if (voters_.voters.empty())
        return fail(ErrorCode::invalid_argument, "name the new voters: --voters ID@HOST:PORT,...");
    // The voter replaces its entry with its advertised address, so another port cannot be meant.
    const raft::Voter* const self = voters_.find(node_.id);
    if (self != nullptr && voters_ != setup.static_voters && !node_.controller_endpoints.empty() &&
        std::ranges::count(node_.controller_endpoints, self->endpoints.front().port,
                           &broker::ListenerConfig::port) == 0) {
        return fail(
            ErrorCode::invalid_argument,
            fmt::format("--voters gives this node port {}, but its controller listener has port {}",
                        self->endpoints.front().port, node_.controller_endpoints.front().port));
    }
    if (chosen().is_empty()) {
        if (!voters_.is_only(node_.id) && !options_.choice) return {};
        const bool may_start_empty = copies_.front().owner && !options_.choice;
        if (may_start_empty && options_.accepts_loss) return {};
        return fail(ErrorCode::not_found,
                    fmt::format("there is no metadata to start the quorum from: give a copy with "
                                "--from{}",
                                may_start_empty ? ". If no other node has one, --accept-loss "
                                                  "starts without it, and keeps the logs"
                                                : ""));
    }
    if (chosen().copy.quorum.kraft_version() > 0 || voters_ == setup.static_voters) return {};
    return fail(ErrorCode::invalid_config,
                "the quorum is static: list the new voters in controller.quorum.voters on every "
                "node, and leave out --voters");
}

Status QuorumRecovery::check_loss() const {
    for (const SurvivingCopy& one : copies_) {
        if (one.loses_committed && !(options_.choice && options_.accepts_loss)) {
            return fail(ErrorCode::policy_violation,
                        fmt::format("{} has committed changes that {} lacks: choose a copy with "
                                    "--use DIR --accept-loss",
                                    one.path, chosen().path));
        }
        if (!one.damage.empty() && !options_.accepts_loss) {
            return fail(ErrorCode::policy_violation,
                        fmt::format("the metadata log in {} is corrupt ({}): add --accept-loss to "
                                    "go on without what only it had",
                                    one.path, one.damage));
        }
    }
    // No gap separates the leader epochs of two branches of one history, so replication would not
    // notice that their records differ.
    const raft::MetadataCopy& own = copies_.front().copy;
    const raft::MetadataCopy& other = chosen().copy;
    if (node_.is_broker && own.committed && lacks_committed(other, own) &&
        lacks_committed(own, other) &&
        own.quorum.lineage.latest_recovery() == other.quorum.lineage.latest_recovery()) {
        return fail(ErrorCode::policy_violation,
                    "this broker has run under another quorum than that of the chosen copy, so its "
                    "replicas may have other records at the same offsets: move its log directories "
                    "away, and repeat the command. It then copies its replicas from the others");
    }
    return {};
}

bool QuorumRecovery::replaces_own() const {
    const SurvivingCopy& own = copies_.front();
    return chosen_ != 0 || own.is_empty() || own.copy.is_torn || !own.damage.empty();
}

/// The metadata directory comes last: without its meta.properties the node does not start.
Task<Result<std::vector<std::string>>> QuorumRecovery::find_unformatted() {
    std::vector<std::string> paths;
    if (copies_.front().owner) co_return paths;
    for (const storage::ServedDirectory& directory : locked_->served()) {
        if (directory.failure) co_return std::unexpected(*directory.failure);
        if (!directory.directory_id.is_zero()) continue;
        CO_TRY(auto entries, co_await ports_.files.list(directory.path));
        std::erase_if(entries, [](const auto& one) { return one.name == kMetadataFolderName; });
        if (std::ranges::any_of(entries, storage::tells_of_logs)) {
            co_return fail(ErrorCode::invalid_config,
                           directory.path + " contains logs but no meta.properties: restore it");
        }
        paths.insert(paths.begin(), directory.path);
    }
    co_return paths;
}

Task<Status> QuorumRecovery::execute() {
    CHECK(locked_ != nullptr, "the copies were compared under the lock");
    CO_TRY_STATUS(check());
    CO_TRY(const auto unformatted, co_await find_unformatted());
    FileSystem& files = ports_.files;
    const Status made = co_await files.make_directory(folder_);
    if (!made && made.error().code != ErrorCode::already_exists) co_return made;
    CO_TRY_STATUS(co_await files.sync_directory(directory_));
    if (!unformatted.empty())
        CO_TRY_STATUS(co_await files.put(join_path(folder_, raft::kRebuildMarker), {}));
    CO_TRY_STATUS(co_await write_log());
    for (const std::string& path : unformatted) {
        const uint64_t high = ports_.runtime.random();
        const uint64_t low = ports_.runtime.random();
        const storage::MetaProperties meta{cluster_id_, node_.id, make_uuid(high, low)};
        CO_TRY_STATUS(co_await files.sync_directory(storage::parent_path(path)));
        storage::DirectorySync syncs(files);
        CO_TRY_STATUS(co_await storage::discard_stale_state(
            syncs, path, storage::StaleState::everything, ports_.runtime.wall_time()));
        CO_TRY_STATUS(co_await storage::replace_file(
            files, join_path(path, storage::kMetaPropertiesFile), Buffer::copy_of(to_text(meta))));
    }
    co_return Status();
}

/// Like the log of a new cluster, it only names the voter.
raft::MetadataCopy QuorumRecovery::empty_copy() const {
    const std::optional<storage::MetaProperties>& own = copies_.front().owner;
    CHECK(own.has_value(), "only a formatted node starts without metadata");
    raft::SnapshotWriting first;
    first.now = first.last_contained_timestamp = ports_.runtime.wall_time();
    first.kraft_version = raft::kMaxKraftVersion;
    first.voters =
        raft::VoterSet{{{{node_.id, own->directory_id}, LogDirectories::voter_endpoints(node_)}}};
    raft::MetadataCopy copy;
    copy.snapshot_bytes = raft::encode_snapshot(first);
    copy.quorum.read_snapshot(first.id, raft::parse_snapshot(copy.snapshot_bytes).value());
    return copy;
}

Task<Status> QuorumRecovery::write_log() {
    raft::MetadataCopy copy = starts_empty() ? empty_copy() : chosen().copy;
    raft::QuorumState state = copies_.front().copy.state;
    // The node must not vote in an ordinary election as if it had all that it once acknowledged.
    const bool is_catching_up = state.is_catching_up || replaces_own();
    for (const SurvivingCopy& one : copies_) {
        const LeaderEpoch seen = std::max(one.copy.state.epoch, one.copy.log.epoch);
        if (seen > state.epoch) state = {.epoch = seen};
    }
    state.is_catching_up = is_catching_up && node_.is_controller && !starts_empty();
    state.founded_at = copy.state.founded_at;
    copy.state = state;
    raft::HistoryFile history{std::min(copy.committed.value_or(raft::LogEnd()), copy.log),
                              copy.quorum.lineage, voters_};
    history.lineage.truncate_end(std::max(history.committed.end, copy.snapshot.end));
    if (!replaces_own()) {
        CO_TRY_STATUS(co_await raft::write_state_file(ports_.files, folder_, copy));
        co_return co_await raft::write_history_file(ports_.files, folder_, std::move(history));
    }
    CO_TRY_STATUS(co_await raft::stage_replacement(ports_.files, folder_, std::move(copy),
                                                   std::move(history), copies_.front().diverges));
    co_return co_await raft::finish_replacement(ports_.files, folder_);
}

}  // namespace ottla::node
