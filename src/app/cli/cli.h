// SPDX-License-Identifier: Apache-2.0
// The commands of the `ottla` program. Each takes its words and returns the exit code: 0 done, 1 it
// failed (one line on stderr says why), 2 it was called wrongly. Commands that talk to a broker
// share a `Session`: a client over one shard of the real backend.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "app/cli/property_rules.h"
#include "app/common/arguments.h"
#include "app/common/error_text.h"
#include "app/common/output.h"
#include "app/common/standard_streams.h"
#include "client/client.h"

namespace ottla::io {
class Backend;
}  // namespace ottla::io

namespace ottla::app {

/// "ottla: <why>" on stderr; 2 for invalid_argument, else 1.
int complain(const Error& error);

/// "ottla: <text>" on stderr, with control characters escaped.
void notice(std::string_view text);
/// An error that makes the command exit with 2.
std::unexpected<Error> usage_error(std::string_view why);

struct SessionOptions;

struct Session {
    client::Client& client;
    OutputFormat format = OutputFormat::table;
    Duration timeout = std::chrono::seconds(30);
    /// For commands that open connections of their own.
    const SessionOptions* options = nullptr;
    const Ports* ports = nullptr;
    io::Backend* backend = nullptr;
    [[nodiscard]] Instant deadline() const { return client.runtime().now() + timeout; }
};

/// Reads --profile, --bootstrap-server, --command-config, --output and --timeout-ms; what is left is the command's.
struct SessionOptions {
    std::vector<Endpoint> bootstrap;
    OutputFormat format = OutputFormat::table;
    Duration timeout = std::chrono::seconds(30);
    /// How long to retry until some broker accepts a connection.
    Duration wait{};
    /// How brokers are reached: --command-config says so.
    client::ConnectionOptions connection{};
    /// The file that `connection` was read from; empty: none.
    std::string command_config{};
    /// `bootstrap` names controllers; the command then talks to the active one (KIP-919).
    bool is_of_controllers = false;
    KeyValues properties{};
    /// A failure also prints the exception that Kafka's tool would print.
    bool names_java_exception = false;

    /// Reads client properties, and takes `connection` and `timeout` from them.
    Status load_properties(const std::optional<std::string>& file,
                           const std::vector<std::string>& overrides,
                           PropertyUser user);
    /// Kafka's clients accept the syntax of a listener too: PLAINTEXT://kafka:9092.
    Status set_bootstrap(std::string_view servers);
};
Result<SessionOptions> take_session_options(Arguments& arguments,
                                            PropertyUser user = kAdminCommand);

/// Work of one command against a broker.
class Command {
public:
    virtual ~Command() = default;
    virtual Task<Status> run(Session session) = 0;
    /// Whether it has something to put in order when a signal asks for its end; others end where they are.
    [[nodiscard]] virtual bool ends_itself() const { return false; }
    /// SIGINT, SIGTERM or SIGHUP came, for the first time: `run` should return soon.
    virtual void interrupt() {}
};
int run_session(const SessionOptions& options, Command& command);

/// Takes the command's own words from what a session's options left.
using ReadCommand = Result<std::unique_ptr<Command>> (*)(Arguments&);
/// Reads the whole command line, refuses what nobody took, and runs it.
int run_parsed(Arguments arguments, ReadCommand read, PropertyUser user = kAdminCommand);
/// The same once the session's options have been taken.
int run_read(const SessionOptions& options, Arguments arguments, ReadCommand read);

int start_command(Arguments arguments);
int topic_command(Arguments arguments);
int group_command(Arguments arguments);
int txn_command(Arguments arguments);
int produce_command(Arguments arguments);
int consume_command(Arguments arguments);
int audit_command(Arguments arguments);
int storage_command(Arguments arguments);
int orphans_command(Arguments arguments);
int restore_command(Arguments arguments);
int inspect_command(Arguments arguments);
int config_command(Arguments arguments);
int schema_command(Arguments arguments);
int quota_command(Arguments arguments);
int acl_command(Arguments arguments);
int user_command(Arguments arguments);
int token_command(Arguments arguments);
int cluster_command(Arguments arguments);
int quorum_command(Arguments arguments);
int broker_command(Arguments arguments);
int apply_command(Arguments arguments);
int config_check_command(Arguments arguments);
int completion_command(Arguments arguments);
int doctor_command(Arguments arguments);
int feature_command(Arguments arguments);
int migrate_command(Arguments arguments);
int mirror_command(Arguments arguments);
int profile_command(Arguments arguments);

}  // namespace ottla::app
