// SPDX-License-Identifier: Apache-2.0
#include "app/cli/cli.h"

#include <fmt/format.h>

#include <fmt/ranges.h>
#include <cstdlib>

#include "app/cli/client_file.h"
#include "app/cli/diagnosis.h"
#include "app/cli/profiles.h"
#include "app/cli/take_survey.h"
#include "app/cli/usage.h"
#include "app/common/core_dumps.h"
#include "app/common/java_exception.h"
#include "app/common/java_web_options.h"
#include "app/common/mounted_secrets.h"
#include "base/backoff.h"
#include "base/printable.h"
#include "base/sensitive_settings.h"
#include "io/backend.h"
#include "ottla/settings.h"
#include "ottla/sync.h"
#include "protocol/describe_cluster.h"

namespace ottla::app {

void notice(std::string_view text) {
    print_error(fmt::format("ottla: {}\n", printable(without_url_logins(text))));
}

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

Status SessionOptions::load_properties(const std::optional<std::string>& file,
                                       const std::vector<std::string>& overrides,
                                       PropertyUser user) {
    command_config = file.value_or("");
    TRY(properties, read_checked_properties(file, overrides, user));
    TRY(connection, connection_options(file.value_or("client properties"), properties));
    if (const int64_t ms = number_property(properties, "default.api.timeout.ms", 0); ms > 0)
        timeout = std::chrono::milliseconds(std::min<int64_t>(ms, INT32_MAX));
    return {};
}

Status SessionOptions::set_bootstrap(std::string_view servers) {
    std::vector<std::string> addresses = split_list(servers);
    for (std::string& address : addresses) {
        const size_t scheme = address.find("://");
        if (scheme != std::string::npos) address.erase(0, scheme + 3);
    }
    TRY(bootstrap, client::parse_bootstrap(fmt::to_string(fmt::join(addresses, ","))));
    return {};
}

Result<SessionOptions> take_session_options(Arguments& arguments, PropertyUser user) {
    for (const char* option : {"--output", "--timeout-ms", "--wait-ms"})
        TRY_STATUS(arguments.keep_last(option));
    SessionOptions options;
    TRY(auto servers, arguments.option("--bootstrap-server"));
    TRY(auto file, arguments.option("--command-config"));
    TRY(const auto name, arguments.option("--profile"));
    // The credentials of a default profile must not go to a server that the command line names.
    if (name || !servers) {
        TRY(const auto profile, choose_profile(name));
        if (profile && !servers) servers = profile->bootstrap_servers;
        if (profile && !file && !profile->command_config.empty()) file = profile->command_config;
    }
    TRY_STATUS(options.load_properties(file, {}, user));
    if (servers) {
        TRY(options.bootstrap, client::parse_bootstrap(*servers));
    } else {
        TRY_STATUS(options.set_bootstrap(
            property_or(options.properties, "bootstrap.servers", "localhost:9092")));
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
        default: break;
    }
    return error;
}

/// Replaces an error that only shows a broken connection by its cause, if a few probes find one.
Task<Error> with_diagnosis(Ports ports, const SessionOptions& options, Error error) {
    const ErrorCode code = error.code;
    const bool is_opaque = code == ErrorCode::end_of_stream ||
                           code == ErrorCode::connection_reset || code == ErrorCode::malformed ||
                           code == ErrorCode::illegal_sasl_state;
    if (!is_opaque || options.is_of_controllers) {
        const bool is_unreachable =
            code == ErrorCode::connection_refused || code == ErrorCode::not_found;
        if (is_unreachable && error.detail.contains("connect to "))
            error.detail += "; `ottla doctor` checks the addresses";
        co_return error;
    }
    const Target target{ports, options.bootstrap.front(), options.connection,
                        std::min<Duration>(options.timeout, std::chrono::seconds(5))};
    const auto again = co_await try_bootstrap(target);
    if (again) co_return error;
    const Finding cause = co_await diagnose(target, again.error());
    if (cause.check != "connection") error.detail = fmt::format("{}: {}", cause.detail, cause.fix);
    co_return error;
}

/// Leaves the options as they are if no controller names an active one.
Task<> find_active_controller(Ports ports, SessionOptions& options) {
    constexpr int8_t kControllerEndpoints = 2;
    client::Client client(ports, options.bootstrap, options.connection);
    const Instant deadline = ports.runtime.now() + options.timeout;
    const auto connection = co_await client.any(deadline);
    if (connection) {
        protocol::DescribeClusterRequest request;
        request.endpoint_type = kControllerEndpoints;
        const auto response = co_await (*connection)->call(request, deadline);
        const auto cluster = response.value_or(protocol::DescribeClusterResponse());
        for (const auto& node : cluster.brokers) {
            if (node.broker_id != cluster.controller_id) continue;
            options.bootstrap.insert(options.bootstrap.begin(),
                                     {node.host, static_cast<uint16_t>(node.port)});
        }
    }
    co_await client.close();
}

/// The command itself reports a broker that stays away, or that rejects the connection.
Task<> wait_for_broker(client::Client& client, Duration wait) {
    Runtime& runtime = client.runtime();
    const Instant deadline = runtime.now() + wait;
    for (Backoff backoff(runtime, kDefaultBackoff); runtime.now() < deadline;) {
        const auto connection = co_await client.any(deadline);
        const ErrorCode code = connection ? ErrorCode::none : connection.error().code;
        const bool is_absent = code == ErrorCode::connection_refused ||
                               code == ErrorCode::not_found || code == ErrorCode::io_error;
        if (!is_absent) co_return;
        (void)co_await backoff.sleep();
    }
}

Task<int> run_command(io::Backend& backend, SessionOptions options, Command& command) {
    const Ports ports = backend.ports(ShardIndex{0});
    std::string& client_id = options.connection.client_id;
    if (client_id == client::ConnectionOptions().client_id) client_id = "ottla-cli";
    options.connection.sasl.external = &backend.external_auth();
    if (options.is_of_controllers) co_await find_active_controller(ports, options);
    client::Client client(ports, options.bootstrap, options.connection);
    co_await wait_for_broker(client, options.wait);
    Event over(ports.runtime);
    Gate watching(ports.runtime);
    if (command.ends_itself()) {
        ports.runtime.spawn(watch_signals(backend, command, over, watching.enter()));
    }
    const Session session{client, options.format, options.timeout, &options, &ports, &backend};
    Status done = co_await command.run(session);
    if (!done && done.error().code == ErrorCode::request_timed_out) {
        const auto why = co_await find_lost_quorum(session);
        if (why) {
            done.error().detail = fmt::format("{}. {}", error_text(done.error()), *why);
        }
    }
    over.notify_all();
    co_await watching.close();
    co_await client.close();
    if (done) co_return 0;
    const Error error = co_await with_diagnosis(ports, options, done.error());
    const int code = complain(with_advice(error, options.connection));
    const auto exception = as_java_exception(done.error());
    if (options.names_java_exception && exception) print_error(printable(*exception) + "\n");
    co_return code;
}

}  // namespace

int run_session(const SessionOptions& options, Command& command) {
    disable_core_dumps();
    adopt_krb5_conf();
    io::Backend backend({.shards = 1, .web = java_web_options()});
    return backend.run(run_command(backend, options, command));
}

int run_parsed(Arguments arguments, ReadCommand read, PropertyUser user) {
    const auto options = take_session_options(arguments, user);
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
