// SPDX-License-Identifier: Apache-2.0
// ottla storage close DIR...: finishes an unclean stop without starting a broker, so that Apache
// Kafka can open the directories: all log.dirs of a broker at once, should a log have been moving.
#include <fmt/format.h>

#include "app/cli/cli.h"
#include "app/cli/usage.h"
#include "io/backend.h"
#include "storage/directory/close_directories.h"

namespace ottla::app {

namespace {

Task<int> close_all(Ports ports, std::vector<std::string> directories, bool accepts_loss) {
    std::vector<std::string> warnings;
    const Status closed =
        co_await storage::close_directories(ports, directories, {}, {accepts_loss, &warnings});
    for (const std::string& line : warnings) notice(line);
    if (!closed) co_return complain(closed.error());
    for (const std::string& directory : directories) print(fmt::format("{}: closed\n", directory));
    co_return 0;
}

}  // namespace

int storage_command(Arguments arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "orphans") return orphans_command(std::move(arguments));
    const bool accepts_loss = arguments.flag("--accept-loss");
    std::vector<std::string> directories;
    while (auto word = arguments.word()) directories.push_back(*std::move(word));
    const Status finished = arguments.finish();
    if (!finished) return complain(finished.error());
    if (verb != "close" || directories.empty()) {
        return complain({ErrorCode::invalid_argument, std::string(kStorageUsage)});
    }
    io::Backend backend({.shards = 1});
    return backend.run(
        close_all(backend.ports(ShardIndex{0}), std::move(directories), accepts_loss));
}

}  // namespace ottla::app
