// SPDX-License-Identifier: Apache-2.0
#include "io/certificate_probe.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <memory>

#include "io/net_address.h"

namespace ottla::io {
namespace {

/// Runs before the server can end the handshake for want of a client certificate.
int keep_certificate(X509_STORE_CTX* store, void* result) {
    const std::unique_ptr<BIO, decltype(&BIO_free)> pem(BIO_new(BIO_s_mem()), BIO_free);
    BUF_MEM* bytes = nullptr;
    if (pem && PEM_write_bio_X509(pem.get(), X509_STORE_CTX_get0_cert(store)) == 1) {
        BIO_ctrl(pem.get(), BIO_C_GET_BUF_MEM_PTR, 0, static_cast<void*>(&bytes));
        static_cast<std::optional<std::string>*>(result)->emplace(bytes->data, bytes->length);
    }
    return 1;
}

std::optional<std::string> certificate_of(int socket, const Endpoint& endpoint) {
    std::optional<std::string> certificate;
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(
        SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    if (!context) return std::nullopt;
    SSL_CTX_set_cert_verify_callback(context.get(), keep_certificate, &certificate);
    const std::unique_ptr<SSL, decltype(&SSL_free)> session(SSL_new(context.get()), SSL_free);
    if (!session || SSL_set_fd(session.get(), socket) != 1) return std::nullopt;
    std::string host = endpoint.host;
    if (!parse_literal(endpoint))
        SSL_ctrl(session.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
                 host.data());
    if (SSL_connect(session.get()) == 1) SSL_shutdown(session.get());
    ERR_clear_error();
    return certificate;
}

}  // namespace

std::optional<std::string> probe_certificate(const Endpoint& endpoint,
                                             std::chrono::seconds timeout) {
    for (const SocketAddress& address : resolve(endpoint).value_or(std::vector<SocketAddress>())) {
        const int socket = ::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (socket < 0) continue;
        const timeval limit{timeout.count(), 0};
        ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
        ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
        const bool is_connected = ::connect(socket, address.get(), address.size) == 0;
        auto certificate = is_connected ? certificate_of(socket, endpoint) : std::nullopt;
        ::close(socket);
        if (is_connected) return certificate;
    }
    return std::nullopt;
}

}  // namespace ottla::io
