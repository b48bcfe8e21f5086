// SPDX-License-Identifier: Apache-2.0
#include "app/sandbox/supervisor.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "app/cli/cli.h"
#include "app/cli/line_reader.h"
#include "app/common/environment.h"
#include "app/sandbox/folder.h"
#include "base/uuid.h"
#include "io/entropy.h"
#include "io/thread.h"

namespace ottla::app::sandbox {
namespace {

std::unexpected<Error> cannot(std::string_view what) {
    return fail(ErrorCode::io_error, fmt::format("cannot {}: {}", what, std::strerror(errno)));
}

/// Binds a socket that never listens, and stays open until the process ends. A node can listen on its
/// port, a stopped node refuses connections there, and no request for a free port gets it.
Result<Endpoint> reserve_port(int port) {
    sockaddr_in address{.sin_family = AF_INET,
                        .sin_port = htons(static_cast<uint16_t>(port)),
                        .sin_addr = {htonl(INADDR_LOOPBACK)},
                        .sin_zero = {}};
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof(address);
    const int on = 1;
    const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (socket < 0 || ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
        ::bind(socket, generic, size) != 0 || ::getsockname(socket, generic, &size) != 0) {
        return cannot(port == 0 ? "reserve a free port" : fmt::format("use 127.0.0.1:{}", port));
    }
    return Endpoint{"127.0.0.1", ntohs(address.sin_port)};
}

/// Without the variables that are meant for the application, or for its service manager.
std::vector<std::string> node_environment() {
    std::vector<std::string> entries;
    for (const auto& [name, value] : environment_variables()) {
        if (!name.starts_with("KAFKA_") && name != "NOTIFY_SOCKET")
            entries.push_back(fmt::format("{}={}", name, value));
    }
    return entries;
}

std::vector<char*> null_terminated(std::vector<std::string>& texts) {
    std::vector<char*> pointers(texts.size() + 1);
    for (size_t i = 0; i < texts.size(); ++i) pointers[i] = texts[i].data();
    return pointers;
}

/// Runs between fork and exec, where only async-signal-safe calls are allowed.
[[noreturn]] void become_node(pid_t sandbox, int log, char** words, char** environment) {
    sigset_t none;
    ::sigemptyset(&none);
    const int input = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    // In a process group of its own, the node does not get the terminal's Ctrl-C.
    if (::prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && ::getppid() == sandbox && ::setpgid(0, 0) == 0 &&
        ::dup2(input, STDIN_FILENO) >= 0 && ::dup2(log, STDOUT_FILENO) >= 0 &&
        ::dup2(log, STDERR_FILENO) >= 0 && ::sigprocmask(SIG_SETMASK, &none, nullptr) == 0) {
        ::execve(words[0], words, environment);
    }
    constexpr std::string_view kText = "cannot run the program ottla\n";
    [[maybe_unused]] const ssize_t written = ::write(log, kText.data(), kText.size());
    ::_exit(127);
}

std::string failure_of(const NodeLayout& node, int status) {
    if (WIFSIGNALED(status)) {
        return fmt::format("node {} was ended by signal {} ({})", node.id, WTERMSIG(status),
                           ::strsignal(WTERMSIG(status)));
    }
    std::string last;
    LineReader log(node.log, false);
    if (log.open()) {
        for (auto line = log.next(); line && *line; line = log.next()) last = **std::move(line);
    }
    return fmt::format("node {} exited with code {}: {}", node.id, WEXITSTATUS(status),
                       last.starts_with("ottla: ") ? last.substr(last.find(' ') + 1) : last);
}

}  // namespace

Supervisor::Supervisor(Options options)
    : options_(std::move(options)),
      parent_(::getppid()),
      nodes_(static_cast<size_t>(options_.nodes)) {
    ::sigemptyset(&signals_);
    // While SIGTTIN is blocked, a background job's read of the terminal fails instead of stopping it.
    for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGCHLD, SIGTTIN})
        ::sigaddset(&signals_, signal);
    ::sigprocmask(SIG_BLOCK, &signals_, nullptr);
    std::signal(SIGCHLD, SIG_DFL);
    // It also comes when only the parent's thread ends, so `watch` compares the parent's id.
    ::prctl(PR_SET_PDEATHSIG, SIGCHLD);
}

Status Supervisor::reserve_ports() {
    // The chosen ports come first, because a free one could be among them.
    for (int32_t id = 1; id <= options_.nodes; ++id) {
        NodeLayout& node = layout_.nodes.emplace_back();
        node.id = id;
        TRY(node.broker, reserve_port(options_.port == 0 ? 0 : options_.port + id - 1));
    }
    for (NodeLayout& node : layout_.nodes) {
        TRY(node.controller, reserve_port(0));
        TRY(node.admin, reserve_port(0));
        TRY(node.registry, reserve_port(0));
    }
    return {};
}

Status Supervisor::open() {
    std::error_code error;
    program_ = std::filesystem::read_symlink("/proc/self/exe", error);
    if (error) return fail(ErrorCode::io_error, "cannot read /proc/self/exe: " + error.message());
    TRY_STATUS(reserve_ports());
    TRY(layout_.folder, create_folder());
    io::Entropy entropy;
    layout_.cluster_id = to_string(make_uuid(entropy.next(), entropy.next()));
    for (NodeLayout& node : layout_.nodes) {
        node.data = fmt::format("{}/node-{}", layout_.folder, node.id);
        node.log = node.data + ".log";
    }
    const int signals = ::signalfd(-1, &signals_, SFD_CLOEXEC | SFD_NONBLOCK);
    if (signals < 0) return cannot("watch for signals");
    TRY(io::Thread watcher, io::Thread::start("supervisor", io::ThreadKind::prompt,
                                              [this, signals] { watch(signals); }));
    watcher.detach();
    for (const NodeLayout& node : layout_.nodes) TRY_STATUS(start(node.id));
    remove_abandoned_folders(layout_.folder);
    return {};
}

void Supervisor::end(int code) {
    mutex_.lock();  // It is never released, so the other thread starts nothing more.
    std::erase_if(nodes_, [](const NodeProcess& node) { return node.state == NodeState::stopped; });
    for (const NodeProcess& node : nodes_) ::kill(node.pid, SIGKILL);
    for (const NodeProcess& node : nodes_) ::waitpid(node.pid, nullptr, 0);
    if (!layout_.folder.empty()) remove_folder(layout_.folder);
    std::_Exit(code);
}

Status Supervisor::start(int32_t id) {
    const auto index = static_cast<size_t>(id - 1);
    const NodeLayout& node = layout_.nodes[index];
    std::vector<std::string> words = start_words(options_, layout_, node);
    words.insert(words.begin(), program_);
    std::vector<std::string> environment = node_environment();
    std::vector<char*> argv = null_terminated(words);
    std::vector<char*> envp = null_terminated(environment);
    const pid_t sandbox = ::getpid();

    const std::scoped_lock lock(mutex_);
    CHECK(nodes_[index].state == NodeState::stopped, "a node has one process");
    const int log = ::open(node.log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (log < 0) return cannot("open " + node.log);
    const pid_t pid = ::fork();
    if (pid == 0) become_node(sandbox, log, argv.data(), envp.data());
    Status started;
    if (pid < 0) started = cannot(fmt::format("start node {}", id));
    if (pid > 0) nodes_[index] = {.state = NodeState::running, .pid = pid};
    ::close(log);
    return started;
}

void Supervisor::send(int32_t id, int signal) {
    const std::scoped_lock lock(mutex_);
    NodeProcess& node = nodes_[static_cast<size_t>(id - 1)];
    if (node.state == NodeState::stopped) return;
    if (signal == SIGTERM || signal == SIGKILL) node.is_ending = true;
    ::kill(node.pid, signal);
    if (signal == SIGTERM) ::kill(node.pid, SIGCONT);
}

NodeProcess Supervisor::node(int32_t id) const {
    const std::scoped_lock lock(mutex_);
    return nodes_[static_cast<size_t>(id - 1)];
}

std::vector<std::string> Supervisor::reap() {
    const std::scoped_lock lock(mutex_);
    std::vector<std::string> failures;
    for (size_t i = 0; i < nodes_.size(); ++i) {
        NodeProcess& node = nodes_[i];
        int status = 0;
        while (node.state != NodeState::stopped &&
               ::waitpid(node.pid, &status, WNOHANG | WUNTRACED | WCONTINUED) > 0) {
            node.state = WIFCONTINUED(status) ? NodeState::running
                         : WIFSTOPPED(status) ? NodeState::paused
                                              : NodeState::stopped;
            if (node.state != NodeState::stopped || node.is_ending) continue;
            node.failure = failure_of(layout_.nodes[i], status);
            failures.push_back(node.failure);
        }
    }
    return failures;
}

void Supervisor::watch(int signals) {
    std::array<pollfd, 3> watched{
        {{signals, POLLIN, 0}, {STDIN_FILENO, POLLRDHUP, 0}, {STDOUT_FILENO, 0, 0}}};
    auto& [signalled, input, output] = watched;
    while (::getppid() == parent_ && (input.fd >= 0 || output.fd >= 0)) {
        if (::poll(watched.data(), watched.size(), -1) < 0) continue;
        if (input.revents != 0) input.fd = -1;
        if (output.revents != 0) output.fd = -1;
        is_input_closed_ = input.fd < 0;
        for (signalfd_siginfo info{}; ::read(signalled.fd, &info, sizeof(info)) > 0;) {
            if (info.ssi_signo != SIGCHLD && info.ssi_signo != SIGTTIN) end(0);
        }
        for (const std::string& failure : reap()) {
            if (reports_failures_) notice(failure);
        }
    }
    end(0);
}

}  // namespace ottla::app::sandbox
