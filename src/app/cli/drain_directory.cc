// SPDX-License-Identifier: Apache-2.0
#include "app/cli/drain_directory.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "app/cli/departure_report.h"
#include "app/cli/move_progress.h"
#include "app/cli/requests.h"
#include "config/cordoned.h"
#include "protocol/alter_replica_log_dirs.h"

namespace ottla::app {
namespace {

constexpr Duration kDirectoryPollInterval = std::chrono::milliseconds(100);
constexpr Duration kDirectoryReportInterval = std::chrono::seconds(2);
/// Rounds of moves after which the directory has no fewer replicas.
constexpr int kMaxFruitlessRounds = 5;

struct DirectoryMove {
    TopicPartition partition;
    int64_t bytes = 0;
    std::string to;
};

/// With all replicas, and with what only Ottla says about each directory.
Task<Result<LogDirs>> describe_directories(Session session, int32_t broker) {
    CO_TRY(const auto live, co_await session.client.brokers(session.deadline()));
    if (std::ranges::count(live, BrokerId{broker}) == 0)
        co_return fail(ErrorCode::broker_not_available,
                       fmt::format("broker {} is not running", broker));
    CO_TRY(auto response,
           co_await call_broker(session, broker,
                                protocol::DescribeLogDirsRequest{.ottla_directories = true}));
    CO_TRY_STATUS(
        check_response(fmt::format("log directories of broker {}", broker), response.error_code));
    co_return std::move(response.results);
}

/// The largest replica first, each to the directory with the most free space.
Result<std::vector<DirectoryMove>> plan_directory_moves(const LogDirs& directories,
                                                        const departure::Place& place) {
    std::map<std::string, int64_t> free_bytes;
    for (const auto& one : directories) {
        if (one.log_dir != place.log_dir && one.error_code == 0 && !one.is_cordoned &&
            !one.ottla_is_only_for_metadata)
            free_bytes[one.log_dir] = one.usable_bytes < 0 ? INT64_MAX : one.usable_bytes;
    }
    if (free_bytes.empty())
        return fail(ErrorCode::log_dir_not_found,
                    fmt::format("broker {0} has no other log directory that is online and not "
                                "cordoned: add one, or empty the whole broker with `ottla broker "
                                "drain {0}`",
                                place.broker));
    std::vector<DirectoryMove> moves;
    std::map<TopicPartition, std::string> under_way;
    for (const ReplicaLog& log : replica_logs(directories)) {
        if (log.is_future && free_bytes.contains(log.directory))
            under_way[log.partition] = log.directory;
        if (!log.is_future && log.directory == place.log_dir)
            moves.push_back({log.partition, log.size, {}});
    }
    std::ranges::sort(moves, {}, [](const DirectoryMove& move) {
        return std::tuple<int64_t, const TopicPartition&>(-move.bytes, move.partition);
    });
    for (DirectoryMove& move : moves) {
        const auto begun = under_way.find(move.partition);
        const auto target = begun != under_way.end()
                                ? free_bytes.find(begun->second)
                                : std::ranges::max_element(
                                      free_bytes, {}, [](const auto& one) { return one.second; });
        if (begun == under_way.end() && target->second <= move.bytes)
            return fail(ErrorCode::no_space,
                        fmt::format("{} does not fit into the other log directories of broker {}: "
                                    "move replicas to other brokers with `ottla topic reassign`",
                                    partition_name(move.partition), place.broker));
        move.to = target->first;
        // Empty replicas take turns too.
        target->second -= move.bytes + 1;
    }
    return moves;
}

class DirectoryDrain {
public:
    DirectoryDrain(Session session, departure::Place place, MoveWish options)
        : session_(session), place_(std::move(place)), options_(options) {}

    /// A broker that cannot be cordoned is drained all the same.
    Task<> cordon(LogDirs directories) const {
        std::vector<std::string> paths{place_.log_dir};
        for (const auto& one : directories) {
            if (one.log_dir == place_.log_dir && one.ottla_is_only_for_metadata) co_return;
            if (one.log_dir != place_.log_dir && one.is_cordoned) paths.push_back(one.log_dir);
        }
        std::vector<client::ConfigChange> changes{
            {"cordoned.log.dirs", fmt::format("{}", fmt::join(paths, ","))}};
        const Status done = co_await client::alter_configs(
            session_.client, client::ConfigOf::broker, std::to_string(place_.broker),
            std::move(changes), session_.deadline());
        notice(done ? fmt::format("{} is cordoned until `ottla broker uncordon {}`", place_.log_dir,
                                  place_.broker)
                    : fmt::format("{} is not cordoned, so it can get new replicas, and keeps its "
                                  "trash: {}",
                                  place_.log_dir, error_text(done.error())));
    }

    Task<Result<departure::Verdict>> run_throttled(DepartureReport& report) {
        if (!options_.throttle) co_return co_await run(report);
        ConfigEdits edits;
        edits[{client::ConfigOf::broker, std::to_string(place_.broker)}].push_back(
            {std::string(kLogDirThrottle), std::to_string(*options_.throttle)});
        CO_TRY(ConfigEdits undo, co_await undo_edits(session_, edits));
        CO_TRY_STATUS(co_await apply_edits(session_, std::move(edits)));
        Result<departure::Verdict> verdict = co_await run(report);
        CO_TRY_STATUS(co_await apply_edits(session_, std::move(undo)));
        co_return verdict;
    }

private:
    /// An undelete can put replicas there meanwhile, so it ends only by the verdict.
    Task<Result<departure::Verdict>> run(DepartureReport& report) {
        int64_t fewest = INT64_MAX;
        for (int fruitless = 0;;) {
            CO_TRY(const LogDirs directories,
                   co_await describe_directories(session_, place_.broker));
            CO_TRY(const auto moves, plan_directory_moves(directories, place_));
            for (size_t begun = 0; begun < moves.size(); begun += options_.at_once) {
                const auto some = std::span(moves).subspan(
                    begun, std::min(options_.at_once, moves.size() - begun));
                CO_TRY_STATUS(co_await begin(some));
                CO_TRY_STATUS(co_await wait_for(some, moves.size() - begun));
            }
            CO_TRY(departure::Verdict verdict, co_await report.settle());
            const int64_t left = verdict.replica_count();
            if (left == 0) co_return verdict;
            if (left >= fewest && ++fruitless == kMaxFruitlessRounds)
                co_return fail(
                    ErrorCode::kafka_storage_error,
                    fmt::format("{} replica(s) stay in {}, first of topic {}; the log of broker {} "
                                "says why",
                                left, place_.log_dir, verdict.replicas.front().name,
                                place_.broker));
            fewest = std::min(fewest, left);
        }
    }

    Task<Status> begin(std::span<const DirectoryMove> moves) const {
        protocol::AlterReplicaLogDirsRequest request;
        std::map<std::string, std::map<std::string, std::vector<int32_t>>> by_target;
        for (const DirectoryMove& move : moves)
            by_target[move.to][move.partition.topic].push_back(move.partition.partition.value());
        for (const auto& [path, topics] : by_target) {
            request.dirs.push_back({path, {}});
            for (const auto& [name, partitions] : topics)
                request.dirs.back().topics.push_back({name, partitions});
        }
        CO_TRY(const auto response,
               co_await call_broker(session_, place_.broker, std::move(request)));
        for (const auto& topic : response.results) {
            for (const auto& one : topic.partitions) {
                const ErrorCode code{one.error_code};
                // It was deleted or reassigned since the plan.
                if (code == ErrorCode::unknown_topic_or_partition ||
                    code == ErrorCode::replica_not_available)
                    continue;
                CO_TRY_STATUS(check_response(
                    fmt::format("{}-{}", topic.topic_name, one.partition_index), one.error_code));
            }
        }
        co_return Status();
    }

    Task<Status> wait_for(std::span<const DirectoryMove> moves, size_t left) {
        Runtime& runtime = session_.client.runtime();
        std::vector<TopicPartition> partitions;
        for (const DirectoryMove& move : moves) partitions.push_back(move.partition);
        std::ranges::sort(partitions);
        while (true) {
            CO_TRY_STATUS(co_await runtime.sleep_for(kDirectoryPollInterval));
            CO_TRY(const LogDirs directories,
                   co_await describe_log_dirs(session_, place_.broker, &partitions));
            const auto copies =
                std::ranges::count_if(replica_logs(directories), &ReplicaLog::is_future);
            if (copies == 0) co_return Status();
            const size_t remaining = left - moves.size() + static_cast<size_t>(copies);
            if (runtime.now() < next_report_ || std::exchange(reported_, remaining) == remaining)
                continue;
            next_report_ = runtime.now() + kDirectoryReportInterval;
            notice(fmt::format("{} replicas are left in {}", remaining, place_.log_dir));
        }
    }

    Session session_;
    departure::Place place_;
    MoveWish options_;
    Instant next_report_{};
    size_t reported_ = 0;
};

}  // namespace

Task<Status> drain_directory(Session session,
                             departure::Place place,
                             MoveWish options,
                             bool accepts_loss) {
    CO_TRY(const LogDirs directories, co_await describe_directories(session, place.broker));
    std::vector<std::string> paths;
    for (const auto& one : directories) paths.push_back(one.log_dir);
    const auto own = std::ranges::find_if(directories, [&place](const auto& one) {
        return broker::is_same_directory(one.log_dir, place.log_dir);
    });
    if (own == directories.end())
        co_return fail(ErrorCode::log_dir_not_found,
                       fmt::format("{} is not a log directory of broker {}, which has {}",
                                   place.log_dir, place.broker, fmt::join(paths, ", ")));
    if (own->error_code != 0)
        co_return fail(ErrorCode::kafka_storage_error,
                       fmt::format("{} is offline, so nothing can be moved: see \"Replace a disk "
                                   "or a machine\" in docs/RECOVERY.md",
                                   place.log_dir));
    place.log_dir = own->log_dir;
    CO_TRY(const auto moves, plan_directory_moves(directories, place));
    Rows rows{.columns = {"topic", "partition", "bytes", "new_log_dir"}, .rows = {}};
    for (const DirectoryMove& move : moves)
        rows.rows.push_back(
            {move.partition.topic, int64_t{move.partition.partition.value()}, move.bytes, move.to});
    if (!moves.empty() || session.format == OutputFormat::json) print(render(rows, session.format));
    if (own->ottla_directory_id.is_zero())
        notice(
            fmt::format("broker {} does not say where its metadata log is. If {} is first in its "
                        "log.dirs, see \"Take a disk out of use\" in docs/OPERATIONS.md",
                        place.broker, place.log_dir));
    DepartureReport report(session, {place});
    if (!options.execute) {
        CO_TRY(const departure::Verdict verdict, co_await report.look());
        report.show(verdict);
        notice(
            "dry run, nothing was changed: add --execute to move the replicas, the trash and "
            "the set-aside logs");
        co_return Status();
    }
    DirectoryDrain drain(session, place, options);
    co_await drain.cordon(directories);
    CO_TRY(const departure::Verdict verdict, co_await drain.run_throttled(report));
    if (!verdict.lost.empty() || !verdict.fewer.empty())
        notice("the broker has not moved all of its trash; its log says why");
    CO_TRY_STATUS(report.conclude(verdict, accepts_loss));
    // An older Ottla lists its trash, but neither moves it nor says which directory has it.
    if (!verdict.unseen.empty() && verdict.unknown.contains(place) && !accepts_loss)
        co_return fail(
            ErrorCode::policy_violation,
            fmt::format("do not remove {} yet: it may have the last copy of {} deleted topic(s), "
                        "first of {}. Upgrade the broker, or undelete or purge them. Then repeat "
                        "this command, or add --accept-loss to give up all of it",
                        departure::to_string({place}), verdict.unseen.size(),
                        verdict.unseen.front().name));
    notice(fmt::format("{} has no replicas left: stop the node, and remove it from log.dirs",
                       departure::to_string({place})));
    co_return Status();
}

Task<> report_cordon(Session session, int32_t broker) {
    const auto directories = co_await describe_directories(session, broker);
    if (!directories) co_return;
    departure::Places cordoned;
    for (const auto& one : *directories) {
        if (one.is_cordoned) cordoned.insert({broker, one.log_dir});
    }
    if (cordoned.empty()) co_return;
    const bool is_whole = cordoned.size() == directories->size();
    const std::string option = is_whole ? "" : " --log-dir " + cordoned.begin()->log_dir;
    if (is_whole) cordoned = {departure::Place{broker}};
    DepartureReport report(session, cordoned);
    const auto verdict = co_await report.look();
    if (!verdict) co_return;
    report.warn(*verdict);
    notice(
        fmt::format("{} replica(s) are on {}. Before you remove a disk, run `ottla broker drain "
                    "{}{} --execute`",
                    verdict->replica_count(), departure::to_string(cordoned), broker, option));
}

}  // namespace ottla::app
