// SPDX-License-Identifier: Apache-2.0
#include "app/cli/cli.h"

#include <fmt/format.h>

#include <cstdlib>

#include "app/cli/client_file.h"
#include "app/cli/usage.h"
#include "app/common/core_dumps.h"
#include "app/common/java_web_options.h"
#include "app/common/mounted_secrets.h"
#include "base/printable.h"
#include "io/backend.h"
#include "ottla/sync.h"

namespace ottla::app {

void notice(std::string_view text) { print_error(fmt::format("ottla: {}\n", printable(text))); }

std::unexpected<Error> usage_error(std::string_view why) {
    return fail(ErrorCode::invalid_argument, std::string(why));
}

int complain(const Error& error) {
    // How a command is called may take several lines; anything else may be the text of a stranger.
    if (error.detail.starts_with(kUsage)) {
        print_error(error.detail + "\n");
    } else {
        notice(error_text(error));
    }
    return error.code == ErrorCode::invalid_argument ? 2 : 1;
}

Result<SessionOptions> take_session_options(Arguments& arguments) {
    SessionOptions options;
    TRY(const std::string servers, arguments.option_or("--bootstrap-server", "localhost:9092"));
    TRY(options.bootstrap, client::parse_bootstrap(servers));
    TRY(const auto file, arguments.option("--command-config"));
    if (file) {
        TRY(options.connection, read_client_file(*file));
    }
    TRY(const std::string format, arguments.option_or("--output", "table"));
    TRY(options.format, parse_output_format(format));
    TRY(const auto timeout, arguments.number("--timeout-ms", 1, 86'400'000));
    if (timeout) options.timeout = std::chrono::milliseconds(*timeout);
    TRY(const auto wait, arguments.number("--wait-ms", 0, 86'400'000));
    options.wait = std::chrono::milliseconds(wait.value_or(0));
    return options;
}

namespace {

constexpr int kEndedBySignal = 128;

/// The first signal asks the command to end, the second one does not wait for it.
Task<> watch_signals(io::Backend& backend, Command& command, Event& over, Gate::Pass) {
    for (bool is_asked = false;; is_asked = true) {
        auto signal = backend.wait_for_signal();
        const size_t first = co_await when_any(signal, over.wait());
        if (first != 0) co_return;
        if (is_asked) std::_Exit(kEndedBySignal + signal.signal);
        command.interrupt();
    }
}

/// Adds what only the command knows: how it logged in.
Error with_advice(Error error, const client::ConnectionOptions& options) {
    const security::SaslIdentity& sasl = options.sasl;
    error.detail = error_text(error);
    switch (error.code) {
        case ErrorCode::topic_authorization_failed:
        case ErrorCode::group_authorization_failed:
        case ErrorCode::cluster_authorization_failed:
        case ErrorCode::transactional_id_authorization_failed:
            error.detail +=
                fmt::format(" (the ACLs do not allow this for {}; see `ottla acl check`)",
                            sasl.user.empty() ? "this client" : "user " + sasl.user);
            break;
        case ErrorCode::sasl_authentication_failed:
            if (!sasl.user.empty()) error.detail += fmt::format(" (user {})", sasl.user);
            break;
        case ErrorCode::end_of_stream:
            if (sasl.mechanism.empty())
                error.detail += " (if the listener requires SASL or TLS, use --command-config)";
            break;
        default: break;
    }
    return error;
}

/// The command itself reports a broker that stays away, or that rejects the connection.
Task<> wait_for_broker(client::Client& client, Duration wait) {
    constexpr std::chrono::milliseconds kRetryInterval{100};
    Runtime& runtime = client.runtime();
    const Instant deadline = runtime.now() + wait;
    while (runtime.now() < deadline) {
        const auto connection = co_await client.any(deadline);
        const ErrorCode code = connection ? ErrorCode::none : connection.error().code;
        const bool is_absent = code == ErrorCode::connection_refused ||
                               code == ErrorCode::not_found || code == ErrorCode::io_error;
        if (!is_absent) co_return;
        co_await runtime.sleep_for(kRetryInterval);
    }
}

Task<int> run_command(io::Backend& backend, SessionOptions options, Command& command) {
    const Ports ports = backend.ports(ShardIndex{0});
    std::string& client_id = options.connection.client_id;
    if (client_id == client::ConnectionOptions().client_id) client_id = "ottla-cli";
    options.connection.sasl.external = &backend.external_auth();
    client::Client client(ports, options.bootstrap, options.connection);
    co_await wait_for_broker(client, options.wait);
    Event over(ports.runtime);
    Gate watching(ports.runtime);
    if (command.ends_itself()) {
        ports.runtime.spawn(watch_signals(backend, command, over, watching.enter()));
    }
    const Status done = co_await command.run({client, options.format, options.timeout});
    over.notify_all();
    co_await watching.close();
    co_await client.close();
    co_return done ? 0 : complain(with_advice(done.error(), options.connection));
}

}  // namespace

int run_session(const SessionOptions& options, Command& command) {
    disable_core_dumps();
    adopt_krb5_conf();
    io::Backend backend({.shards = 1, .web = java_web_options()});
    return backend.run(run_command(backend, options, command));
}

int run_parsed(Arguments arguments, ReadCommand read) {
    const auto options = take_session_options(arguments);
    if (!options) return complain(options.error());
    return run_read(*options, std::move(arguments), read);
}

int run_read(const SessionOptions& options, Arguments arguments, ReadCommand read) {
    const auto command = read(arguments);
    if (!command) return complain(command.error());
    const Status finished = arguments.finish();
    if (!finished) return complain(finished.error());
    return run_session(options, **command);
}

}  // namespace ottla::app
