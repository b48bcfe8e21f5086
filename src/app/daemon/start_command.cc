// SPDX-License-Identifier: Apache-2.0
// ottla start [FILE] [--override key=value]...: one broker, until SIGTERM, SIGINT or SIGHUP.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/resource.h>

#include <climits>
#include <csignal>

#include "app/cli/cli.h"
#include "app/common/configuration.h"
#include "app/common/core_dumps.h"
#include "app/common/java_web_options.h"
#include "app/common/mounted_secrets.h"
#include "app/common/text_file.h"
#include "app/container/image.h"
#include "app/daemon/aws_auth.h"
#include "app/daemon/backend_options.h"
#include "app/daemon/console_log.h"
#include "app/daemon/machine_name.h"
#include "app/daemon/mirror_sources.h"
#include "app/daemon/node_configuration.h"
#include "app/daemon/object_stores.h"
#include "app/daemon/service_manager.h"
#include "app/daemon/shard_count.h"
#include "base/background.h"
#include "base/sensitive_values.h"
#include "base/settings/admin.h"
#include "base/settings/balancer.h"
#include "base/settings/process.h"
#include "base/settings/quorum.h"
#include "base/version.h"
#include "config/descriptors.h"
#include "config/log_dirs.h"
#include "config/memory_fit.h"
#include "config/tls_settings.h"
#include "io/backend.h"
#include "io/file_system_traits.h"
#include "io/heap.h"
#include "io/memory_limit.h"
#include "io/thread_budget.h"
#include "ottla/broker.h"
#include "ottla/workers.h"
#include "security/hash_support.h"

namespace ottla::app {

namespace {

/// In place of an exit code: the node starts again, to join a recovered quorum.
constexpr int kRestart = -1;

Result<Configured> read_configuration(Arguments& arguments, bool as_image) {
    TRY(auto overrides, arguments.options("--override"));
    std::string file = arguments.word().value_or("");
    TRY_STATUS(arguments.finish());
    TRY(Configured configured,
        read_node_configuration(std::move(file), std::move(overrides), as_image));
    TRY_STATUS(load_mirror_sources(configured));
    if (configured.settings.list(setting::kOttlaBalancerDecommission).empty()) return configured;
    return fail(
        ErrorCode::invalid_config,
        "ottla.balancer.decommission cannot be set at startup: use `ottla broker decommission`");
}

/// Every file that the process may open counts: the soft limit is raised to the hard one, and what it
/// comes to is a setting like any other.
Status limit_open_files(Settings& settings) {
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return {};
    const auto asked = static_cast<rlim_t>(settings.number(setting::kOttlaOpenFiles));
    limit.rlim_cur = asked > 0 ? std::min(asked, limit.rlim_max) : limit.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &limit) != 0 && getrlimit(RLIMIT_NOFILE, &limit) != 0) return {};
    const auto most = std::min<rlim_t>(limit.rlim_cur, INT32_MAX);
    return settings.set("ottla.open.files", std::to_string(most), Settings::Source::command_line);
}

/// Refuses a host on which the node would hang or end later.
Status check_host(const Settings& settings, uint32_t shards) {
    // Listeners, the metadata log and a few connections; an event loop; a journal and a few segments.
    const auto directories = static_cast<int64_t>(broker::log_directory_count(settings));
    const int64_t needed = 64 + (4 + 12 * directories) * shards;
    const int64_t allowed = settings.number(setting::kOttlaOpenFiles);
    if (allowed > 0 && allowed < needed) {
        return fail(
            ErrorCode::invalid_config,
            fmt::format("the limit on open files is {}, but this node needs at least {}; raise it "
                        "(ulimit -n, LimitNOFILE, ottla.open.files) or lower ottla.shards",
                        allowed, needed));
    }
    TRY_STATUS(security::check_hash_support("SHA2-256"));
    return security::check_hash_support("SHA2-512");
}

/// Once, and only where the node starts: one that is refused says why, and nothing else.
void warn_of_settings_without_effect(const Configured& configured, Logger& log) {
    const auto tell = [&log](LogLevel level, std::string_view why,
                             const std::vector<std::string>& names) {
        if (!names.empty()) log.write(level, fmt::format("{}: {}", why, fmt::join(names, ", ")));
    };
    tell(LogLevel::warning,
         "these settings have no effect, because the security feature that they "
         "configure is disabled",
         configured.without_effect);
    // Kafka's own files are full of them.
    tell(LogLevel::info, "these settings have no effect in this version", configured.not_yet);
}

/// Returns the exit code. A JSON log has no lines of another format.
int fail_start(Error error, const Configured& configured, ServerLog& log) {
    const Settings& settings = configured.settings;
    error.detail = without_sensitive_values(error.detail, settings);
    const Error why =
        explain_configuration_error(error, SensitiveSettings(settings), configured.variables);
    if (settings.text(setting::kOttlaLogFormat) != "json" && log.flush()) return complain(why);
    log.write(LogLevel::error, "failed to start: " + why.detail);
    return why.code == ErrorCode::invalid_argument ? 2 : 1;
}

/// What ends the process: a signal (also one that comes while it starts), or the node itself.
struct Ending {
    explicit Ending(Runtime& runtime) : came(runtime), over(runtime) {}
    Event came;
    Event over;  ///< nobody needs to watch any more
    bool asked = false;
    std::optional<Error> failure;
};

Task<> watch_node_signals(io::Backend& backend, Broker& broker, Ending& ending) {
    const size_t first = co_await when_any(backend.wait_for_signal(), ending.over.wait());
    if (first != 0) co_return;
    ending.asked = true;
    broker.give_up_start();
    ending.came.notify_all();
}

Task<> watch_failure(Broker& broker, Ending& ending) {
    Error why = co_await broker.failed();
    if (why.code == ErrorCode::cancelled) co_return;
    ending.failure = std::move(why);
    ending.came.notify_all();
}

Task<int> run_broker(io::Backend& backend,
                     Broker& broker,
                     ServerLog& log,
                     const Configured& configured,
                     std::optional<std::string> when_ready) {
    Runtime& runtime = backend.ports(ShardIndex{0}).runtime;
    Ending ending(runtime);
    runtime.spawn(watch_node_signals(backend, broker, ending));
    notify_service_manager("STATUS=Opening the logs and waiting for the controller quorum", log);
    const Status started = co_await broker.start();
    if (started) {
        runtime.spawn(watch_failure(broker, ending));
        log.announce(fmt::format("node {} is ready, serving on {}", broker.id().value(),
                                 to_string(*broker.endpoint())));
        if (when_ready) log.announce(*when_ready);
        notify_service_manager("READY=1\nSTATUS=Serving", log);
        while (!ending.asked && !ending.failure) (void)co_await ending.came.wait();
        if (!ending.failure) log.write(LogLevel::info, "stopping");  // The broker tells a failure.
    }
    const std::optional<Error> failure = started ? ending.failure : started.error();
    const bool restarts = failure && failure->code == ErrorCode::rebootstrap_required;
    if (!restarts) {
        notify_service_manager("STOPPING=1\nSTATUS=Stopping", log);
        ending.over.notify_all();
    }
    const Status stopped = co_await broker.stop();
    if (restarts) {
        ending.over.notify_all();
        co_await runtime.yield();
        if (!ending.asked) co_return kRestart;
    }
    if (!started && !ending.asked) co_return fail_start(started.error(), configured, log);
    if (ending.failure || !stopped) co_return 1;
    log.conclude("shutdown complete");
    co_return 0;
}

Task<> trim_heap_when_due(Runtime& runtime, Background& background, uint64_t memory_limit) {
    io::TrimPolicy policy(memory_limit);
    auto trim = [] {
        io::trim_heap();
        return io::anonymous_memory();
    };
    while (!background.is_stopped()) {
        const uint64_t resident = io::anonymous_memory();
        if (policy.is_due(resident)) policy.on_trimmed(co_await run_on_worker(runtime, trim));
        const std::chrono::seconds interval(resident < memory_limit / 8 ? 10 : 1);
        (void)co_await background.sleep_for(interval);
    }
}

Task<int> with_heap_trimming(Runtime& runtime, uint64_t memory_limit, Task<int> node) {
    Background background(runtime);
    background.spawn(trim_heap_when_due(runtime, background, memory_limit));
    const int code = co_await std::move(node);
    co_await background.close();
    co_return code;
}

int run_node(const Configured& configured,
             ServerLog& log,
             bool as_image,
             std::optional<std::string> when_ready) {
    const uint32_t shards = shard_count(configured.settings);
    io::BackendOptions options{.shards = shards, .is_broker = true};
    const uint64_t allowed = io::memory_limit();
    const auto in_memory =
        io::directories_in_memory(broker::configured_log_dirs(configured.settings));
    const broker::MemoryPlan plan =
        broker::fit_memory(configured.settings, allowed, shards, in_memory);
    io::configure_heap(allowed, plan.returns_large_blocks);
    configure_backend(options, configured.settings, plan);
    options.warn = [&log](const std::string& line) { log.write(LogLevel::warning, line); };
    options.web = java_web_options();
    io::Backend backend(std::move(options));
    BrokerParts parts{.settings = configured.settings, .shards = {}, .log = log, .faults = {}};
    parts.memory_limit = allowed;
    parts.directories_in_memory = in_memory;
    parts.host_name =
        machine_name(configured.settings.list(setting::kControllerQuorumBootstrapServers));
    for (const std::string& name : broker::key_files(parts.settings)) {
        auto content = read_text_file(name);
        if (content) parts.key_files.emplace(name, *std::move(content));
    }
    parts.key_sources = std::make_shared<const broker::KeySources>(configured.key_sources);
    parts.key_renewal = &backend;
    for (uint32_t i = 0; i <= shards; ++i) parts.shards.push_back(backend.ports(ShardIndex{i}));
    AwsAuth external_auth(backend);
    parts.external_auth = &external_auth;
    const auto stores = open_broker_stores(backend, parts.settings);
    if (!stores) return fail_start(stores.error(), configured, log);
    for (const auto& store : *stores) parts.object_stores.push_back(store.get());
    auto broker = make_broker(std::move(parts));
    if (!broker) return fail_start(broker.error(), configured, log);
    warn_of_settings_without_effect(configured, log);
    if (as_image && !when_ready) when_ready = container::ready_line((*broker)->id().value());
    auto node = run_broker(backend, **broker, log, configured, when_ready);
    Runtime& runtime = backend.ports(ShardIndex{0}).runtime;
    return backend.run(with_heap_trimming(runtime, allowed, std::move(node)));
}

}  // namespace

int start_command(Arguments arguments) {
    auto when_ready = arguments.option("--when-ready");
    if (!when_ready) return complain(when_ready.error());
    const bool as_image = arguments.flag("--container");
    auto configured = read_configuration(arguments, as_image);
    if (!configured) return complain(configured.error());
    if (!configured->settings.flag(setting::kOttlaCoreDumps)) disable_core_dumps();
    // The broker starts no process. As a container's process 1 it inherits orphans, which the kernel then reaps.
    std::signal(SIGCHLD, SIG_IGN);
    adopt_krb5_conf();
    const std::unique_ptr<ServerLog> log = make_console_log(configured->settings);
    log->announce(fmt::format("starting ottla {}", version()));
    for (const std::string& warning : configured->warnings) log->write(LogLevel::warning, warning);
    for (const std::string& note : configured->notes) log->write(LogLevel::info, note);

    const Status limited = limit_open_files(configured->settings);
    if (!limited) return fail_start(limited.error(), *configured, *log);
    const uint32_t shards = shard_count(configured->settings);
    const Status usable = check_host(configured->settings, shards);
    if (!usable) return fail_start(usable.error(), *configured, *log);
    io::ThreadBudget::of_process().set_limit(io::startable_threads(),
                                             io::essential_threads(shards));
    int code = kRestart;
    while (code == kRestart) code = run_node(*configured, *log, as_image, *when_ready);
    return code;
}

}  // namespace ottla::app
