// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/service_manager.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <system_error>

namespace ottla::app {

namespace {

/// A busy service manager is waited for, because a lost READY=1 would leave the start hanging.
constexpr timeval kNotifyTimeout{.tv_sec = 1, .tv_usec = 0};

/// Returns 0 or an errno value. A leading '@' names a socket in the abstract namespace.
int send_datagram(std::string_view path, std::string_view text) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    if (path.size() >= sizeof(address.sun_path)) return ENAMETOOLONG;
    path.copy(address.sun_path, path.size());
    if (path.starts_with('@')) address.sun_path[0] = '\0';
    const int descriptor = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return errno;
    ::setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &kNotifyTimeout, sizeof(kNotifyTimeout));
    const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
    const ssize_t sent = ::sendto(descriptor, text.data(), text.size(), MSG_NOSIGNAL,
                                  reinterpret_cast<const sockaddr*>(&address), length);
    const int error = sent < 0 ? errno : 0;
    ::close(descriptor);
    return error;
}

}  // namespace

void notify_service_manager(std::string_view state, Logger& log) {
    const char* const path = std::getenv("NOTIFY_SOCKET");
    if (path == nullptr || *path == '\0') return;
    const int error = send_datagram(path, state);
    if (error == 0) return;
    log.write(LogLevel::warning,
              fmt::format("failed to notify the service manager at NOTIFY_SOCKET={}: {}", path,
                          std::generic_category().message(error)));
}

}  // namespace ottla::app
