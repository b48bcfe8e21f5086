// SPDX-License-Identifier: Apache-2.0
// Broker: one whole node of a cluster - log directories, metadata quorum, partitions, listeners -
// as an ordinary object. It has no globals and sees the world only through its Ports, so that a
// test process can hold several and the simulator runs it unchanged.
//
// Make it before the runtimes of its shards run; start and stop it on shard 0 (spawn it there).
// Every shard's loop must be running from start() to the end of stop(). Destroy it after all its
// roots are gone: behind stop() in production, behind Runtime::destroy_roots in simulation.
//
//   start()   locks and opens the log directories, formats them when all are empty, replays the
//             journals, leads or follows the metadata quorum, registers, opens its partitions, is
//             unfenced, serves. Waits as long as other nodes are needed and missing. An error is one
//             clear sentence for the person who started it; what it began has been undone as far as
//             other processes can tell (stop() is still to be called).
//   stop()    others take over what this broker leads, for a few seconds at most; no new
//             connections, connections closed, waiting requests failed, logs flushed and synced,
//             checkpoints and the clean-shutdown file written, locks released. An error: all ended,
//             but not cleanly, and the next start replays.
//   failed()  completes when the node cannot continue (its metadata log could not be written): end
//             the process.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/log.h"
#include "ottla/ports.h"
#include "ottla/settings.h"
#include "ottla/task.h"
#include "ottla/test_faults.h"
#include "ottla/types.h"
#include "ottla/witness.h"

namespace ottla {

class ExternalAuth;  // base/external_auth.h
class KeyRenewal;    // base/tls_profile.h
class ObjectStore;
namespace broker {
struct KeySources;  // config/key_sources.h
}  // namespace broker

struct BrokerParts {
    Settings settings;
    /// One entry for each data shard, by index, and a last one for the control shard. Their referents
    /// outlive the broker.
    std::vector<Ports> shards;
    Logger& log;
    TestFaults faults;
    /// Memory that this process may use in all; 0: nobody knows.
    uint64_t memory_limit = 0;
    /// The log directories whose files take memory, with the size of their file system; 0: it has no limit.
    std::map<std::string, uint64_t> directories_in_memory{};
    /// Of the machine, as others may call it; empty: nobody knows.
    std::string host_name{};
    /// Contents of the files that broker::key_files (config/tls_settings.h) names.
    std::map<std::string, std::string, std::less<>> key_files{};
    /// Null: keys come only from the files that the settings name.
    std::shared_ptr<const broker::KeySources> key_sources{};
    /// Takes new keys while the node runs; null: the first ones stay. It outlives the broker.
    KeyRenewal* key_renewal = nullptr;
    /// Of tests; null: nobody. It outlives the broker.
    Witness* witness = nullptr;
    /// Kerberos and saslauthd; null: settings that need them are refused. It outlives the broker.
    ExternalAuth* external_auth = nullptr;
    /// The remote tier: one for each data shard, or none if tiered storage is off. They outlive the broker.
    std::vector<ObjectStore*> object_stores{};
};

class Broker {
public:
    virtual ~Broker() = default;

    virtual Task<Status> start() = 0;
    /// A start that waits for other nodes ends soon, with `cancelled`.
    virtual void give_up_start() = 0;
    virtual Task<Status> stop() = 0;
    /// Until the node has failed for good (its reason) or stop() has begun (ErrorCode::cancelled).
    virtual Task<Error> failed() = 0;

    [[nodiscard]] virtual BrokerId id() const = 0;
    /// Where a listener of this name accepts, with its real port; nothing before start() has bound
    /// it. An empty name: the first listener.
    [[nodiscard]] virtual std::optional<Endpoint> endpoint(
        std::string_view listener = {}) const = 0;
};

/// invalid_config, with one clear sentence, when the settings cannot be honoured. `parts.shards`
/// has at least two entries.
Result<std::unique_ptr<Broker>> make_broker(BrokerParts parts);

}  // namespace ottla
