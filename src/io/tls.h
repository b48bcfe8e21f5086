// SPDX-License-Identifier: Apache-2.0
// TLS by OpenSSL on a socket that does not block: what TcpConnection calls instead of recv and sendmsg.
//
//   TlsContext   one side's keys, trust and rules, made of a TlsProfile; shared by the connections of a process
//   TlsSession   one connection. The handshake happens before the first receive (server) or before the stream exists
//                (client), so that a stranger who is slow costs a descriptor and nothing else
//
// A write that the socket did not take whole is repeated with the same bytes: they are sealed already. No renegotiation, no
// compression; sessions are not resumed, so that a certificate counts for every connection. After each renewal, a session checks
// its peer against the new CRLs before it receives or sends anything more.
#pragma once

#include <openssl/ssl.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/tls_profile.h"
#include "io/tcp_send.h"

namespace ottla::security {
class RevocationLists;
}  // namespace ottla::security

namespace ottla::io {

using RevocationListsPtr = std::shared_ptr<const security::RevocationLists>;

enum class TlsSide : uint8_t { server, client };

class TlsContext {
public:
    /// invalid_config says what of the profile OpenSSL does not take.
    static Result<std::shared_ptr<TlsContext>> make(const TlsProfile& profile, TlsSide side);
    ~TlsContext() { SSL_CTX_free(current_); }
    TlsContext(const TlsContext&) = delete;
    TlsContext& operator=(const TlsContext&) = delete;

    /// For sessions to come; those that there are go on as they are, unless `crls` revoke their peer.
    /// After an error nothing has changed.
    Status renew(const TlsProfile& profile, RevocationListsPtr crls);
    [[nodiscard]] bool revokes(const STACK_OF(X509) * chain) const;
    /// It grows with each renewal.
    [[nodiscard]] uint64_t renewals() const { return renewals_.load(std::memory_order_acquire); }
    /// Of the profile that counts now. Null if OpenSSL fails.
    [[nodiscard]] SSL* new_session() const;
    [[nodiscard]] TlsSide side() const { return side_; }

private:
    TlsContext(SSL_CTX* context, TlsSide side) : current_(context), side_(side) {}
    mutable std::mutex mutex_;
    SSL_CTX* current_;
    RevocationListsPtr crls_;
    std::atomic<uint64_t> renewals_{0};
    const TlsSide side_;
};
using TlsContextPtr = std::shared_ptr<const TlsContext>;

/// Those of a process, by the profiles that they were made of.
class TlsContexts {
public:
    /// Null for no profile.
    Result<TlsContextPtr> of(const TlsProfilePtr& profile, TlsSide side);
    /// What was made of `profile` goes by `now`, on every shard.
    Status renew(const TlsProfilePtr& profile, const TlsProfile& now);

private:
    /// Listeners usually have the same CRLs, and large ones take much memory.
    RevocationListsPtr shared_crls(const std::string& pem);

    struct Known {
        std::weak_ptr<const TlsProfile> profile;
        std::shared_ptr<TlsContext> context;
    };
    std::mutex mutex_;
    std::vector<Known> known_;
    std::string last_crls_pem_;
    RevocationListsPtr last_crls_;
};

/// What an operation on the session came to.
struct TlsOutcome {
    enum class End : uint8_t { done, wants_read, wants_write, ended, failed };
    End end = End::done;
    size_t bytes = 0;
    std::string why;  ///< of `failed`
};

class TlsSession {
public:
    /// `host`: what a client connects to. A name is sent as SNI, also if the certificate need not have it.
    static Result<std::unique_ptr<TlsSession>> make(const TlsContextPtr& context,
                                                    int descriptor,
                                                    const std::string& host,
                                                    bool checks_host = true);
    ~TlsSession() { SSL_free(session_); }
    TlsSession(const TlsSession&) = delete;
    TlsSession& operator=(const TlsSession&) = delete;

    /// Advances the handshake as far as the socket allows. That can take milliseconds, so workers call it.
    TlsOutcome shake_hands();
    [[nodiscard]] bool is_established() const { return SSL_is_init_finished(session_) == 1; }
    /// Fills `into` as far as there are bytes; with some, `wants_read` says that there are no more for now.
    TlsOutcome receive(std::span<std::byte> into);
    /// Like send_pieces. A place that did not move has to be sent from again.
    Sent send(const Chain& chain, SendPlace& place, size_t at_most);
    /// Bytes are sealed that the socket has not taken: the next send has to repeat them.
    [[nodiscard]] bool is_amid_record() const { return amid_record_; }
    /// The last call stopped because it needs bytes from the peer.
    [[nodiscard]] bool wants_read() const { return SSL_want_read(session_); }
    /// Tells the other side that this was all, if there is room for it.
    void say_goodbye();
    /// The name in the peer's certificate (security/certificate_name.h); empty without one.
    [[nodiscard]] std::string peer_name() const;

private:
    explicit TlsSession(TlsContextPtr context)
        : context_(std::move(context)),
          checked_renewals_(context_->renewals()),
          session_(context_->new_session()) {}
    TlsOutcome outcome_of(int result);
    [[nodiscard]] bool is_peer_revoked();

    const TlsContextPtr context_;
    uint64_t checked_renewals_;
    bool is_peer_revoked_ = false;
    SSL* session_;
    bool amid_record_ = false;
};

}  // namespace ottla::io
