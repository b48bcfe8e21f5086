// SPDX-License-Identifier: Apache-2.0
#include "io/saslauthd.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>

#include "io/posix_error.h"

namespace ottla::io {

namespace {

std::string request_of(const PasswordCheck& check) {
    std::string request;
    for (const std::string_view field :
         std::array<std::string_view, 4>{check.user, check.password, "kafka", ""}) {
        CHECK(field.size() <= UINT16_MAX, "the caller limits names and passwords");
        request += static_cast<char>(field.size() >> 8U);
        request += static_cast<char>(field.size());
        request += field;
    }
    return request;
}

std::unexpected<Error> unreachable(const PasswordCheck& check, int error) {
    return std::unexpected(
        socket_error("saslauthd at " + check.socket, error == EAGAIN ? ETIMEDOUT : error));
}

Result<std::string> receive_reply(int descriptor, const PasswordCheck& check, size_t size) {
    std::string bytes(size, '\0');
    const ssize_t count = ::recv(descriptor, bytes.data(), size, MSG_WAITALL);
    if (count != std::ssize(bytes)) return unreachable(check, count < 0 ? errno : ECONNRESET);
    return bytes;
}

Status converse(int descriptor, const PasswordCheck& check) {
    sockaddr_un address{.sun_family = AF_UNIX};
    if (check.socket.size() >= sizeof(address.sun_path)) return unreachable(check, ENAMETOOLONG);
    check.socket.copy(address.sun_path, check.socket.size());
    const std::string request = request_of(check);
    if (::connect(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0 ||
        ::send(descriptor, request.data(), request.size(), MSG_NOSIGNAL) != std::ssize(request)) {
        return unreachable(check, errno);
    }
    TRY(const std::string length, receive_reply(descriptor, check, 2));
    const size_t size = static_cast<uint8_t>(length[0]) * 256UZ + static_cast<uint8_t>(length[1]);
    TRY(const std::string response, receive_reply(descriptor, check, size));
    if (response.starts_with("OK")) return {};
    return fail(ErrorCode::sasl_authentication_failed,
                "saslauthd rejected the user name or password");
}

}  // namespace

Status ask_saslauthd(const PasswordCheck& check, std::chrono::seconds timeout) {
    const int descriptor = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return unreachable(check, errno);
    const timeval limit{.tv_sec = timeout.count(), .tv_usec = 0};
    ::setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
    ::setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
    const Status verdict = converse(descriptor, check);
    ::close(descriptor);
    return verdict;
}

}  // namespace ottla::io
