// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/close_directories.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>

#include "storage/directory/interrupted_moves.h"
#include "storage/directory/log_directory.h"
#include "storage/directory/log_store.h"

namespace ottla::storage {

namespace {

struct Opened {
    std::unique_ptr<LogDirectory> directory;
    /// -1 unless it had been closed cleanly before.
    BrokerEpoch epoch;
};

void report_warnings(LogDirectory& directory, const CloseOptions& options) {
    if (options.warnings == nullptr) return;
    std::ranges::move(directory.take_warnings(), std::back_inserter(*options.warnings));
}

Task<Result<Opened>> open_to_close(Ports ports,
                                   std::string path,
                                   StorageSettings settings,
                                   const CloseOptions& options) {
    const auto entries = co_await ports.files.list(path);
    const bool absent = !entries && entries.error().code == ErrorCode::not_found;
    if (absent) co_return fail(ErrorCode::not_found, "no such directory");
    if (!entries) co_return std::unexpected(entries.error());
    if (std::ranges::none_of(*entries, tells_of_logs)) {
        co_return fail(ErrorCode::not_found, "not a log directory");
    }
    CO_TRY(auto directory, co_await LogDirectory::open(ports, path, settings));
    if (options.accepts_loss) CO_TRY_STATUS(co_await directory->remove_incarnation());
    Status recovered = co_await directory->recover();
    if (!recovered && recovered.error().code == ErrorCode::corrupt && options.accepts_loss) {
        recovered = co_await directory->salvage();
        report_warnings(*directory, options);
        CO_TRY_STATUS(recovered);
        directory.reset();
        CO_TRY(directory, co_await LogDirectory::open(ports, path, settings));
        recovered = co_await directory->recover();
    }
    report_warnings(*directory, options);
    CO_TRY_STATUS(recovered);
    const BrokerEpoch epoch =
        options.accepts_loss ? BrokerEpoch{-1} : directory->previous_broker_epoch();
    co_return Opened{std::move(directory), epoch};
}

Task<Status> serve_and_close(Ports ports, Opened& opened, StorageSettings settings) {
    LogDirectory& directory = *opened.directory;
    CO_TRY_STATUS(co_await directory.begin_serving());
    LogStore store(ports, settings);
    std::vector<ServedDirectory> served;
    served.push_back(directory.served());
    CO_TRY_STATUS(co_await store.open(std::move(served)));
    Status done;
    for (const FoundLog& found : directory.logs()) {
        const auto log = co_await store.open_log(found, std::nullopt);
        if (!log) done = std::unexpected(log.error());
        if (!log) break;
    }
    const Status closed = co_await store.close();
    CO_TRY_STATUS(done);
    CO_TRY_STATUS(closed);
    co_return co_await directory.close(store.checkpoints(directory.path()), opened.epoch);
}

/// The replicas of two nodes would be taken for an interrupted move, and one of them might be deleted.
Status check_one_node(const std::vector<LogDirectory*>& directories) {
    const LogDirectory* first = nullptr;
    for (const LogDirectory* const one : directories) {
        if (!one->meta()) continue;
        if (first == nullptr) first = one;
        if (one->meta()->node_id == first->meta()->node_id &&
            one->meta()->cluster_id == first->meta()->cluster_id)
            continue;
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{} and {} belong to different nodes: run the command once for "
                                "each node, with all of its log directories",
                                first->path(), one->path()));
    }
    return {};
}

Error in_directory(const std::string& path, const Error& why) {
    return {why.code, fmt::format("{}: {}", path, why.detail)};
}

}  // namespace

Task<Status> close_directories(Ports ports,
                               std::vector<std::string> paths,
                               StorageSettings settings,
                               CloseOptions options) {
    std::vector<Opened> all;
    std::vector<LogDirectory*> directories;
    for (const std::string& path : paths) {
        auto opened = co_await open_to_close(ports, path, settings, options);
        if (!opened) co_return std::unexpected(in_directory(path, opened.error()));
        directories.push_back(opened->directory.get());
        all.push_back(*std::move(opened));
    }
    CO_TRY_STATUS(check_one_node(directories));
    for (const LogDirectory* const directory : directories) {
        const auto copy = find_copy_without_log(*directory, directories);
        if (!copy || options.accepts_loss) continue;
        co_return fail(ErrorCode::not_found,
                       fmt::format("{} is an unfinished copy of a log that none of these "
                                   "directories has: name all log directories of the node, or add "
                                   "--accept-loss to remove it",
                                   *copy));
    }
    // Only the metadata knows which directories were given up, so each of them may have been.
    std::set<std::string> returned;
    for (const LogDirectory* const directory : directories) returned.insert(directory->path());
    CO_TRY_STATUS(co_await resolve_interrupted_moves(ports.files, std::move(directories), nullptr,
                                                     std::move(returned)));
    for (Opened& one : all) {
        const Status closed = co_await serve_and_close(ports, one, settings);
        report_warnings(*one.directory, options);
        if (!closed) {
            co_return std::unexpected(in_directory(one.directory->path(), closed.error()));
        }
    }
    co_return Status();
}

}  // namespace ottla::storage
