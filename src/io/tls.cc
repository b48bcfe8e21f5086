// SPDX-License-Identifier: Apache-2.0
#include "io/tls.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <poll.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "base/ip_address.h"
#include "base/printable.h"
#include "ottla/check.h"
#include "security/certificate_name.h"
#include "security/revocation.h"

namespace ottla::io {

namespace {

/// One record of TLS: small pieces are gathered into it, large ones are cut.
constexpr size_t kRecord = 16UZ * 1024;

using security::Bio;
using security::Certificate;
using security::Freed;
using security::reader;
using Key = security::PrivateKey;
using Context = std::unique_ptr<SSL_CTX, Freed<SSL_CTX_free>>;

/// The oldest reason is the one that matters.
std::string reason() {
    const unsigned long code = ERR_get_error();
    ERR_clear_error();
    const char* const text = ERR_reason_error_string(code);
    return text == nullptr ? "unknown reason" : text;
}

std::unexpected<Error> bad(std::string_view what) {
    return fail(ErrorCode::invalid_config, fmt::format("TLS: {}: {}", what, reason()));
}

Status use_own_key(SSL_CTX& context, const TlsProfile& profile) {
    if (profile.key.empty()) return {};
    const Bio certificates = reader(profile.certificates);
    const Certificate own(PEM_read_bio_X509(certificates.get(), nullptr, nullptr, nullptr));
    const Key key(PEM_read_bio_PrivateKey(reader(profile.key).get(), nullptr, nullptr, nullptr));
    if (!own || SSL_CTX_use_certificate(&context, own.get()) != 1)
        return bad("cannot load the certificate");
    while (
        const Certificate more{PEM_read_bio_X509(certificates.get(), nullptr, nullptr, nullptr)}) {
        SSL_CTX_add1_chain_cert(&context, more.get());
    }
    ERR_clear_error();
    if (!key || SSL_CTX_use_PrivateKey(&context, key.get()) != 1)
        return bad("cannot load the private key");
    if (SSL_CTX_check_private_key(&context) != 1) return bad("cannot load the private key");
    return {};
}

Status trust(SSL_CTX& context, const std::string& certificates) {
    if (certificates.empty()) {
        return SSL_CTX_set_default_verify_paths(&context) == 1 ? Status()
                                                               : bad("cannot load the system trust "
                                                                     "store");
    }
    // As in Java, every certificate of a trust store is an anchor, self-signed or not.
    X509_STORE_set_flags(SSL_CTX_get_cert_store(&context), X509_V_FLAG_PARTIAL_CHAIN);
    const Bio in = reader(certificates);
    while (const Certificate one{PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr)}) {
        X509_STORE_add_cert(SSL_CTX_get_cert_store(&context), one.get());
        SSL_CTX_add_client_CA(&context, one.get());
    }
    ERR_clear_error();
    return {};
}

Status limit_protocols(SSL_CTX& context, const std::vector<std::string>& names) {
    SSL_CTX_set_min_proto_version(&context, TLS1_2_VERSION);
    if (names.empty()) return {};
    bool has_12 = false;
    bool has_13 = false;
    for (const std::string& name : names) {
        has_12 = has_12 || name == "TLSv1.2";
        has_13 = has_13 || name == "TLSv1.3";
    }
    if (!has_12 && !has_13) {
        return fail(ErrorCode::invalid_config,
                    "TLS: ssl.enabled.protocols must include TLSv1.2 or TLSv1.3; older versions "
                    "are not supported");
    }
    SSL_CTX_set_min_proto_version(&context, has_12 ? TLS1_2_VERSION : TLS1_3_VERSION);
    SSL_CTX_set_max_proto_version(&context, has_13 ? TLS1_3_VERSION : TLS1_2_VERSION);
    return {};
}

/// By the standards' names, which OpenSSL has beside its own.
Status limit_ciphers(SSL_CTX& context, const std::vector<std::string>& names) {
    if (names.empty()) {
        // OpenSSL's default for TLS 1.2 includes CBC and key exchange without forward secrecy.
        return SSL_CTX_set_cipher_list(&context, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1
                   ? Status()
                   : bad("cannot set the cipher suites");
    }
    std::string old;
    std::string current;
    const std::unique_ptr<SSL, Freed<SSL_free>> probe(SSL_new(&context));
    STACK_OF(SSL_CIPHER)* const all = SSL_get_ciphers(probe.get());
    for (const std::string& name : names) {
        for (int i = 0; i < sk_SSL_CIPHER_num(all); ++i) {
            const SSL_CIPHER* const cipher = sk_SSL_CIPHER_value(all, i);
            const char* const standard = SSL_CIPHER_standard_name(cipher);
            if (standard == nullptr || name != standard) continue;
            const bool is_13 = std::strcmp(SSL_CIPHER_get_version(cipher), "TLSv1.3") == 0;
            std::string& list = is_13 ? current : old;
            if (!list.empty()) list += ':';
            list += SSL_CIPHER_get_name(cipher);
        }
    }
    if (old.empty() && current.empty()) {
        return fail(ErrorCode::invalid_config,
                    "TLS: none of the cipher suites in ssl.cipher.suites is supported");
    }
    if (!old.empty() && SSL_CTX_set_cipher_list(&context, old.c_str()) != 1)
        return bad("cannot set the cipher suites");
    if (SSL_CTX_set_ciphersuites(&context, current.c_str()) != 1)
        return bad("cannot set the cipher suites");
    // One protocol's ciphers alone are that protocol alone.
    if (old.empty()) SSL_CTX_set_min_proto_version(&context, TLS1_3_VERSION);
    if (current.empty()) SSL_CTX_set_max_proto_version(&context, TLS1_2_VERSION);
    return {};
}

/// Those of Mozilla's "intermediate" profile: the larger ones let a stranger make us compute many times as much.
Status limit_groups(SSL_CTX& context) {
    constexpr const char* kGroups =
        OPENSSL_VERSION_PREREQ(3, 5) ? "X25519MLKEM768:X25519:P-256:P-384" : "X25519:P-256:P-384";
    return SSL_CTX_set1_groups_list(&context, kGroups) == 1
               ? Status()
               : bad("cannot set the key exchange groups");
}

int verify_mode(const TlsProfile& profile, TlsSide side) {
    if (side == TlsSide::client) return SSL_VERIFY_PEER;
    switch (profile.client_certificate) {
        case ClientCertificate::none: return SSL_VERIFY_NONE;
        case ClientCertificate::requested: return SSL_VERIFY_PEER;
        case ClientCertificate::required: return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
    }
    return SSL_VERIFY_PEER;
}

/// OpenSSL's own check of CRLs would reject every certificate of a CA whose CRL is missing or has expired.
int verify_peer(X509_STORE_CTX* check, void* /*argument*/) {
    if (X509_verify_cert(check) != 1) return 0;
    const auto* const session = static_cast<const SSL*>(
        X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
    const auto* const context = static_cast<const TlsContext*>(SSL_get_app_data(session));
    if (!context->revokes(X509_STORE_CTX_get0_chain(check))) return 1;
    X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REVOKED);
    return 0;
}

/// The next bytes of the chain, gathered when they lie in small pieces. The same place gives the same bytes.
std::span<const std::byte> next_record(const Chain& chain,
                                       const SendPlace& place,
                                       std::span<std::byte> scratch) {
    const auto& pieces = chain.pieces();
    const Buffer& first = pieces[place.piece];
    const size_t left = first.size() - place.of_piece;
    const bool is_last = place.piece + 1 == pieces.size();
    if (left >= kRecord || is_last) return {first.data() + place.of_piece, std::min(left, kRecord)};
    size_t size = 0;
    size_t skip = place.of_piece;
    for (size_t i = place.piece; i < pieces.size() && size < kRecord; ++i) {
        const size_t some = std::min(pieces[i].size() - skip, kRecord - size);
        std::memcpy(scratch.data() + size, pieces[i].data() + skip, some);
        size += some;
        skip = 0;
    }
    return scratch.first(size);
}

void advance_in_chain(const Chain& chain, SendPlace& place, size_t sent) {
    const auto& pieces = chain.pieces();
    sent += place.of_piece;
    while (place.piece < pieces.size() && sent >= pieces[place.piece].size()) {
        sent -= pieces[place.piece++].size();
    }
    place.of_piece = sent;
}

/// While it lives the kernel sends only full segments, not a short one for each record (ADR 0085).
class Cork {
public:
    explicit Cork(int descriptor) : descriptor_(descriptor) { set(1); }
    ~Cork() { set(0); }
    Cork(const Cork&) = delete;
    Cork& operator=(const Cork&) = delete;

private:
    void set(int on) const { ::setsockopt(descriptor_, IPPROTO_TCP, TCP_CORK, &on, sizeof(on)); }
    int descriptor_;
};

Result<Context> make_context(const TlsProfile& profile, TlsSide side) {
    Context made(SSL_CTX_new(side == TlsSide::server ? TLS_server_method() : TLS_client_method()));
    if (!made) return fail(ErrorCode::invalid_config, "OpenSSL cannot be used: " + reason());
    SSL_CTX_set_mode(made.get(), SSL_MODE_ENABLE_PARTIAL_WRITE |
                                     SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                     SSL_MODE_RELEASE_BUFFERS);
    // A client may half-close without close_notify and still expect its responses. Frames have lengths, so a
    // truncated one is noticed anyway.
    SSL_CTX_set_options(made.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_options(made.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                        SSL_OP_NO_TICKET | SSL_OP_CIPHER_SERVER_PREFERENCE);
    SSL_CTX_set_session_cache_mode(made.get(), SSL_SESS_CACHE_OFF);
    SSL_CTX_set_read_ahead(made.get(), 1);
    SSL_CTX_set_num_tickets(made.get(), 0);
    SSL_CTX_set_verify(made.get(), verify_mode(profile, side), nullptr);
    SSL_CTX_set_cert_verify_callback(made.get(), verify_peer, nullptr);
    TRY_STATUS(limit_protocols(*made, profile.protocols));
    TRY_STATUS(limit_ciphers(*made, profile.ciphers));
    if (side == TlsSide::server && profile.ciphers.empty()) TRY_STATUS(limit_groups(*made));
    TRY_STATUS(use_own_key(*made, profile));
    TRY_STATUS(trust(*made, profile.trusted));
    return made;
}

}  // namespace

Result<std::shared_ptr<TlsContext>> TlsContext::make(const TlsProfile& profile, TlsSide side) {
    TRY(Context made, make_context(profile, side));
    std::shared_ptr<TlsContext> context(new TlsContext(made.release(), side));
    context->crls_ = std::make_shared<const security::RevocationLists>(profile.crls);
    return context;
}

Status TlsContext::renew(const TlsProfile& profile, RevocationListsPtr crls) {
    TRY(Context made, make_context(profile, side_));
    const std::lock_guard lock(mutex_);
    made.reset(std::exchange(current_, made.release()));  // Sessions keep theirs.
    crls_.swap(crls);
    renewals_.fetch_add(1, std::memory_order_release);
    return {};
}

bool TlsContext::revokes(const STACK_OF(X509) * chain) const {
    std::unique_lock lock(mutex_);
    const RevocationListsPtr crls = crls_;
    lock.unlock();
    return crls->revokes(chain);
}

SSL* TlsContext::new_session() const {
    const std::lock_guard lock(mutex_);
    SSL* const session = SSL_new(current_);
    if (session != nullptr) SSL_set_app_data(session, const_cast<TlsContext*>(this));
    return session;
}

Result<TlsContextPtr> TlsContexts::of(const TlsProfilePtr& profile, TlsSide side) {
    if (!profile) return TlsContextPtr();
    const std::lock_guard lock(mutex_);
    std::erase_if(known_, [](const Known& known) { return known.profile.expired(); });
    for (const Known& known : known_) {
        if (known.profile.lock() == profile && known.context->side() == side) return known.context;
    }
    TRY(auto context, TlsContext::make(*profile, side));
    known_.push_back({profile, context});
    return context;
}

RevocationListsPtr TlsContexts::shared_crls(const std::string& pem) {
    std::unique_lock lock(mutex_);
    if (last_crls_ && pem == last_crls_pem_) return last_crls_;
    lock.unlock();
    auto crls = std::make_shared<const security::RevocationLists>(pem);
    if (pem.empty()) return crls;
    std::string text = pem;
    RevocationListsPtr kept = crls;
    lock.lock();
    last_crls_pem_.swap(text);
    last_crls_.swap(kept);
    lock.unlock();
    return crls;
}

Status TlsContexts::renew(const TlsProfilePtr& profile, const TlsProfile& now) {
    // Also for a side that has no connection yet: its first one must not get the old keys.
    for (const TlsSide side : {TlsSide::server, TlsSide::client}) TRY_STATUS(of(profile, side));
    // Shards take the lock for each connection, and large CRLs take long to parse.
    std::unique_lock lock(mutex_);
    const std::vector<Known> all = known_;
    lock.unlock();
    const RevocationListsPtr crls = shared_crls(now.crls);
    for (const Known& known : all) {
        if (known.profile.lock() == profile) TRY_STATUS(known.context->renew(now, crls));
    }
    return {};
}

Result<std::unique_ptr<TlsSession>> TlsSession::make(const TlsContextPtr& context,
                                                     int descriptor,
                                                     const std::string& host,
                                                     bool checks_host) {
    std::unique_ptr<TlsSession> made(new TlsSession(context));
    SSL* const session = made->session_;
    const auto refused = [] {
        return fail(ErrorCode::network_exception, "TLS: cannot create a session: " + reason());
    };
    if (session == nullptr || SSL_set_fd(session, descriptor) != 1) return refused();
    if (context->side() == TlsSide::server) {
        SSL_set_accept_state(session);
        return made;
    }
    SSL_set_connect_state(session);
    if (host.empty()) return made;
    if (parse_ip_address(host)) {
        if (checks_host &&
            X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), host.c_str()) != 1)
            return refused();
    } else {
        if (checks_host && SSL_set1_host(session, host.c_str()) != 1) return refused();
        SSL_set_tlsext_host_name(session, host.c_str());
    }
    return made;
}

TlsOutcome TlsSession::outcome_of(int result) {
    using enum TlsOutcome::End;
    const int system = errno;
    switch (SSL_get_error(session_, result)) {
        case SSL_ERROR_WANT_READ: return {wants_read, 0, {}};
        case SSL_ERROR_WANT_WRITE: return {wants_write, 0, {}};
        case SSL_ERROR_ZERO_RETURN: return {ended, 0, {}};
        case SSL_ERROR_SYSCALL:
            ERR_clear_error();
            if (system == 0) return {ended, 0, {}};
            return {failed, 0, std::strerror(system)};
        default: break;
    }
    const long verified = SSL_get_verify_result(session_);
    const unsigned long first = ERR_peek_error();
    if (ERR_GET_REASON(first) == SSL_R_UNEXPECTED_EOF_WHILE_READING) {
        ERR_clear_error();  // Many clients leave without a word.
        return {ended, 0, {}};
    }
    std::string why = "TLS: " + reason();
    if (verified != X509_V_OK) {
        why += fmt::format(" ({})", X509_verify_cert_error_string(verified));
    }
    return {failed, 0, std::move(why)};
}

TlsOutcome TlsSession::shake_hands() {
    // Clients that gave up while they waited must not cost a signature each, or the queue never shrinks.
    if (SSL_is_server(session_) == 1 && SSL_get_state(session_) == TLS_ST_BEFORE) {
        constexpr unsigned char kHandshakeRecord = 22;
        pollfd client{.fd = SSL_get_fd(session_), .events = POLLIN | POLLRDHUP, .revents = 0};
        // OpenSSL must not read a hello that arrives after this check.
        if (::poll(&client, 1, 0) == 0) return {.end = TlsOutcome::End::wants_read};
        unsigned char first = 0;
        if ((client.revents & POLLRDHUP) != 0 && ::recv(client.fd, &first, 1, MSG_PEEK) == 1 &&
            first == kHandshakeRecord)
            return {.end = TlsOutcome::End::ended};
    }
    ERR_clear_error();
    errno = 0;
    const int result = SSL_do_handshake(session_);
    return result == 1 ? TlsOutcome{} : outcome_of(result);
}

bool TlsSession::is_peer_revoked() {
    const uint64_t renewals = context_->renewals();
    if (renewals != checked_renewals_ && !is_peer_revoked_ && is_established()) {
        checked_renewals_ = renewals;
        is_peer_revoked_ = context_->revokes(SSL_get0_verified_chain(session_));
    }
    return is_peer_revoked_;
}

TlsOutcome TlsSession::receive(std::span<std::byte> into) {
    if (is_peer_revoked()) {
        return {TlsOutcome::End::failed, 0,
                fmt::format("TLS: the certificate of {} was revoked", in_quotes(peer_name()))};
    }
    TlsOutcome whole;
    while (whole.bytes < into.size()) {
        ERR_clear_error();
        errno = 0;
        size_t count = 0;
        const int result =
            SSL_read_ex(session_, into.data() + whole.bytes, into.size() - whole.bytes, &count);
        if (result == 1) {
            whole.bytes += count;
            continue;
        }
        TlsOutcome why = outcome_of(result);
        if (whole.bytes == 0) return why;
        // What came before an end is delivered first; the end shows itself again.
        if (why.end == TlsOutcome::End::wants_read) whole.end = why.end;
        break;
    }
    return whole;
}

Sent TlsSession::send(const Chain& chain, SendPlace& place, size_t at_most) {
    if (is_peer_revoked()) {
        Sent refused;
        refused.end = Sent::End::failed;
        refused.error = EKEYREVOKED;
        return refused;
    }
    std::array<std::byte, kRecord> scratch;
    std::optional<Cork> cork;
    if (chain.size() > kRecord) cork.emplace(SSL_get_fd(session_));
    Sent outcome;
    while (place.piece < chain.pieces().size()) {
        if (outcome.bytes >= at_most) {
            outcome.end = Sent::End::limit;
            return outcome;
        }
        const std::span<const std::byte> record = next_record(chain, place, scratch);
        if (record.empty()) {
            advance_in_chain(chain, place, 0);
            continue;
        }
        ERR_clear_error();
        errno = 0;
        size_t count = 0;
        const int result = SSL_write_ex(session_, record.data(), record.size(), &count);
        amid_record_ = result != 1;
        if (result == 1) {
            outcome.bytes += count;
            advance_in_chain(chain, place, count);
            continue;
        }
        const TlsOutcome why = outcome_of(result);
        const bool waits =
            why.end == TlsOutcome::End::wants_write || why.end == TlsOutcome::End::wants_read;
        outcome.end = waits ? Sent::End::blocked : Sent::End::failed;
        outcome.error = waits ? 0 : ECONNRESET;
        return outcome;
    }
    return outcome;
}

void TlsSession::say_goodbye() {
    if (SSL_is_init_finished(session_) == 1 && !amid_record_) SSL_shutdown(session_);
    ERR_clear_error();
}

std::string TlsSession::peer_name() const {
    const Certificate certificate(SSL_get1_peer_certificate(session_));
    if (!certificate) return {};
    return security::certificate_name(*X509_get_subject_name(certificate.get()));
}

}  // namespace ottla::io
