// SPDX-License-Identifier: Apache-2.0
// Supervisor: the processes, ports and folder of a sandbox, and its end.
//
// A thread of its own ends the sandbox, whatever the main thread is waiting for: on SIGINT, SIGTERM,
// SIGHUP or SIGQUIT, when the parent process has died, and when both standard input and output are
// closed. If the sandbox is killed instead, the kernel kills the nodes.
//
// Invariants: a node's state is what waitpid last reported, and only a node that has not been reaped is
// sent a signal. Only the main thread starts nodes, because they die with the thread that forked them.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <csignal>
#include <mutex>
#include <string>
#include <vector>

#include "app/sandbox/options.h"

namespace ottla::app::sandbox {

enum class NodeState : uint8_t { stopped, running, paused };

struct NodeProcess {
    NodeState state = NodeState::stopped;
    pid_t pid = 0;
    /// How it ended, if the sandbox did not end it.
    std::string failure{};
    bool is_ending = false;
};

class Supervisor {
public:
    /// Construct it before any thread exists. From then on, the process must end through `end`.
    explicit Supervisor(Options options);

    /// Reserves the ports, creates the folder and starts every node.
    Status open();
    /// Kills the nodes, removes the folder and exits.
    [[noreturn]] void end(int code);

    /// The node must be stopped.
    Status start(int32_t id);
    /// SIGTERM also resumes the node.
    void send(int32_t id, int signal);

    [[nodiscard]] const Layout& layout() const { return layout_; }
    [[nodiscard]] NodeProcess node(int32_t id) const;
    /// Whether the writer of standard input has left. Lines may still be unread.
    [[nodiscard]] bool is_input_closed() const { return is_input_closed_; }
    /// From now on, a node that ends by itself is reported on standard error.
    void report_failures() { reports_failures_ = true; }

private:
    Status reserve_ports();
    [[noreturn]] void watch(int signals);
    /// Returns the new failures.
    std::vector<std::string> reap();

    const Options options_;
    const pid_t parent_;
    sigset_t signals_{};
    std::string program_;
    Layout layout_;
    mutable std::mutex mutex_;
    std::vector<NodeProcess> nodes_;
    std::atomic<bool> is_input_closed_ = false;
    std::atomic<bool> reports_failures_ = false;
};

}  // namespace ottla::app::sandbox
