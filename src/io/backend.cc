// SPDX-License-Identifier: Apache-2.0
#include "io/backend.h"

#include <atomic>
#include <csignal>

#include "io/auth_threads.h"
#include "io/io_threads.h"
#include "io/posix_file_system.h"
#include "io/runtime_loop.h"
#include "io/signals.h"
#include "io/tcp_transport.h"
#include "ottla/allocation_cache.h"

namespace ottla::io {

namespace {

constexpr Duration kNoLimit = kNever.since_start;
constexpr Duration kQuietStep = std::chrono::milliseconds(1);

Task<> run_main(Task<int> main, std::optional<int>& result) { result = co_await std::move(main); }

}  // namespace

struct Backend::World {
    /// What one shard has of its own, in the order of dependence.
    struct Shard final : Message {
        Shard(World& world, ShardIndex index)
            : loop(index, world.loops, world.options.shards, world.origin, world.options.seed),
              network(loop,
                      *world.threads,
                      home,
                      world.options.receive_block_bytes,
                      world.options.sockets),
              home(loop) {}
        /// As a message: main has returned.
        void run(Runtime&) override { transport->shut_down(); }
        RuntimeLoop loop;
        ShardNetwork network;
        IoHome
            home;  ///< Ends before `network`: a job that nobody was told about may hold a connection.
        std::optional<PosixFileSystem> files;
        std::optional<TcpTransport> transport;
    };

    explicit World(BackendOptions chosen);
    ~World() {
        files->mapped().set_closer({});
        threads.reset();  // Jobs come home to loops that are still there.
    }
    void start_workers();
    void serve(Shard& shard);
    void run_until_quiet();
    [[nodiscard]] bool is_quiet() const;

    const BackendOptions options;
    const RuntimeLoop::Clock::time_point origin = RuntimeLoop::Clock::now();
    Shards loops;
    std::vector<std::unique_ptr<Shard>> shards;
    std::shared_ptr<ProcessFiles> files = std::make_shared<ProcessFiles>(options.files);
    std::unique_ptr<IoThreads> threads = std::make_unique<IoThreads>();
    std::optional<IoQueue> workers;
    std::optional<IoQueue> control_workers;
    NameThreads names;  ///< Ends before the shards, to which it delivers results.
    std::optional<Acceptors> acceptors;
    TlsContexts contexts;
    std::optional<Signals> signals;
    std::optional<AuthThreads> auth;
    std::atomic<bool> stopping{false};
};

Backend::World::World(BackendOptions chosen) : options(std::move(chosen)) {
    CHECK(options.shards > 0, "a process has a shard");
    std::vector<IoHome*> homes;
    for (uint32_t i = 0; i < options.shards + (options.is_broker ? 1 : 0); ++i) {
        shards.push_back(std::make_unique<Shard>(*this, ShardIndex{i}));
        loops.push_back(&shards.back()->loop);
        homes.push_back(&shards.back()->home);
    }
    auth.emplace(std::move(homes), options.web);
    acceptors.emplace(options.warn);
    signals.emplace(*loops.front());
    for (auto& shard : shards) {
        shard->files.emplace(*threads, shard->home, files, options.files);
        shard->transport.emplace(shard->network, *acceptors, contexts, names, shard->home,
                                 shard == shards.front() ? options.warn : nullptr);
    }
    files->mapped().set_closer([this](dev_t device, ChargedDescriptor descriptor) {
        close_on(threads->bulk(device), shards.front()->home, std::move(descriptor));
    });
    if (options.is_broker) start_workers();
}

void Backend::World::start_workers() {
    // A decision, the replay of committed records, a snapshot and a plan can be under way together.
    constexpr size_t kMaxControlWorkers = 4;
    workers.emplace("ottla-worker", ThreadKind::bulk, 1, std::max(options.shards, 2U), nullptr,
                    ThreadPriority::essential);
    control_workers.emplace("ottla-ctl-work", ThreadKind::prompt, 1, kMaxControlWorkers, nullptr,
                            ThreadPriority::essential);
    for (uint32_t i = 0; i < shards.size(); ++i) {
        const bool is_control = i == options.shards;
        RuntimeLoop& loop = shards[i]->loop;
        loop.use_workers(is_control ? *control_workers : *workers, shards[i]->home);
        loop.steps().log_to(options.warn,
                            is_control ? "the control shard" : "shard " + std::to_string(i));
    }
}

void Backend::World::serve(Shard& shard) {
    const auto allocations = std::make_unique<AllocationCache>();
    while (!stopping.load(std::memory_order_acquire)) shard.loop.step(kNoLimit);
}

bool Backend::World::is_quiet() const {
    return std::ranges::all_of(loops, [](const RuntimeLoop* loop) { return loop->is_quiet(); });
}

/// Until nothing runs anywhere, seen twice: a message between two shards may hide from one look.
void Backend::World::run_until_quiet() {
    RuntimeLoop& loop = *loops.front();
    const Instant latest = loop.now() + options.stop_grace;
    for (int looks = 0; looks < 2 && loop.now() < latest;) {
        loop.step(kQuietStep);
        looks = is_quiet() ? looks + 1 : 0;
    }
    for (const RuntimeLoop* stuck : loops) {
        if (stuck->is_quiet() || !options.warn) continue;
        options.warn("shard " + std::to_string(stuck->shard().value()) +
                     " still has running tasks at process exit; skipping its cleanup");
    }
}

Backend::Backend(BackendOptions options) {
    std::signal(SIGPIPE, SIG_IGN);
    std::signal(SIGXFSZ, SIG_IGN);
    std::signal(SIGUSR1, SIG_IGN);
    std::signal(SIGUSR2, SIG_IGN);
    world_ = std::make_unique<World>(std::move(options));
}

Backend::~Backend() = default;

Ports Backend::ports(ShardIndex shard) {
    World::Shard& own = *world_->shards.at(shard.value());
    return {own.loop, *own.files, *own.transport};
}

ExternalAuth& Backend::external_auth() { return *world_->auth; }

std::vector<IoHome*> Backend::data_shard_homes() {
    std::vector<IoHome*> homes;
    for (uint32_t i = 0; i < world_->options.shards; ++i) homes.push_back(&world_->shards[i]->home);
    return homes;
}

int Backend::run(Task<int> main) {
    /// Wakes a shard that sleeps so that it sees the end.
    struct Nudge final : Message {
        void run(Runtime&) override {}
    };
    World& world = *world_;
    std::vector<Thread> threads;
    for (size_t i = 1; i < world.shards.size(); ++i) {
        const std::string name =
            i == world.options.shards ? "ottla-control" : "ottla-shard-" + std::to_string(i);
        threads.push_back(
            start_thread(name, ThreadKind::prompt, [&world, i] { world.serve(*world.shards[i]); }));
    }
    schedule_as(ThreadKind::prompt);
    const auto allocations = std::make_unique<AllocationCache>();
    RuntimeLoop& loop = *world.loops.front();
    loop.step(Duration::zero());  // The clock: main starts now, not when we were constructed.
    std::optional<int> result;
    name_activity(StepMonitor::kStartAndStop);
    loop.spawn(run_main(std::move(main), result), StepMonitor::kStartAndStop);
    loop.steps().end_step();
    while (!result) loop.step(kNoLimit);
    for (const auto& shard : world.shards) shard->loop.deliver(*shard);
    world.run_until_quiet();
    world.stopping.store(true, std::memory_order_release);
    std::vector<Nudge> nudges(world.loops.size());
    for (size_t i = 1; i < world.loops.size(); ++i) world.loops[i]->deliver(nudges[i]);
    for (Thread& thread : threads) thread.join();
    return *result;
}

Status Backend::check_keys(const TlsProfile& profile) const {
    TRY_STATUS(TlsContext::make(profile, TlsSide::server));
    return {};
}

Status Backend::renew_keys(const TlsProfilePtr& known, const TlsProfile& now) {
    return world_->contexts.renew(known, now);
}

SignalOp Backend::wait_for_signal() { return SignalOp{*world_->signals}; }

}  // namespace ottla::io
