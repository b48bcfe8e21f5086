// SPDX-License-Identifier: Apache-2.0
#include "io/tls.h"

#include <gtest/gtest.h>

#include "security/key_store.h"
#include "tests/unit/io/tcp_pair.h"
#include "tests/unit/security/stores.h"

namespace ottla::io::test {
namespace {

using ottla::test::kKeyPassword;
using ottla::test::kOwnPem;

/// The one certificate there is serves both sides, and vouches for itself.
TlsProfile profile() {
    const auto own = security::read_own_key(kOwnPem, {{}, kKeyPassword});
    TlsProfile made;
    made.certificates = own->certificates;
    made.key = own->key;
    made.trusted = own->certificates;
    return made;
}
TlsProfilePtr shared(TlsProfile made) {
    return std::make_shared<const TlsProfile>(std::move(made));
}

/// What a server met: the first bytes that came, who sent them, or why there were none.
struct Guest {
    Result<Buffer> first = fail(ErrorCode::unknown_server_error);
    std::string name;
    std::unique_ptr<Stream> stream;
};

Task<> meet(Listener& listener, Guest& guest) {
    auto accepting = listener.accept();
    auto stream = co_await accepting;
    guest.stream = std::move(stream).value();
    guest.first = co_await guest.stream->read();
    guest.name = guest.stream->peer_principal();
    if (guest.first) (void)co_await guest.stream->write(Chain(*guest.first));
    // One that is refused is let go.
    if (!guest.first) guest.stream->close();
}

/// Sends a word and gives what comes back.
Task<Result<std::string>> greet(Ports ports, Endpoint to, TlsProfilePtr tls) {
    const Instant deadline = ports.runtime.now() + std::chrono::seconds(5);
    auto connecting = ports.transport.connect(to, deadline, std::move(tls));
    CO_TRY(const auto stream, co_await std::move(connecting));
    CO_TRY_STATUS(co_await stream->write(Chain(Buffer::copy_of("hello"))));
    CO_TRY(const Buffer answer, co_await stream->read());
    co_return std::string(as_text(answer.span()));
}

struct Meeting {
    Result<std::string> heard = fail(ErrorCode::unknown_server_error);
    Guest guest;
};

Task<int> hold(
    Ports ports, TlsProfilePtr server, TlsProfilePtr client, std::string host, Meeting& meeting) {
    const auto listener = ports.transport.listen({"0.0.0.0", 0}, 16, std::move(server)).value();
    ports.runtime.spawn(meet(*listener, meeting.guest));
    auto greeting = greet(ports, {std::move(host), listener->local().port}, std::move(client));
    meeting.heard = co_await std::move(greeting);
    for (int i = 0; i < 1000 && !meeting.guest.stream; ++i) co_await ports.runtime.yield();
    if (meeting.guest.stream) meeting.guest.stream->close();
    for (int i = 0; i < 10; ++i) co_await ports.runtime.yield();
    meeting.guest.stream.reset();
    co_return 0;
}

void meet_with(TlsProfilePtr server,
               TlsProfilePtr client,
               const std::string& host,
               Meeting& meeting) {
    Process process;
    process.run(hold(process.on(0), std::move(server), std::move(client), host, meeting));
}

TEST(Tls, BothSidesHearEachOtherAndTheClientIsKnownByItsCertificate) {
    TlsProfile server = profile();
    server.client_certificate = ClientCertificate::required;
    Meeting meeting;
    meet_with(shared(server), shared(profile()), "127.0.0.1", meeting);
    ASSERT_TRUE(meeting.heard) << meeting.heard.error().detail;
    EXPECT_EQ(*meeting.heard, "hello");
    EXPECT_EQ(meeting.guest.name, "CN=broker.test,OU=Ottla");
}

TEST(Tls, WithoutACertificateAClientIsNobodyOrStaysOutside) {
    TlsProfile bare = profile();
    bare.certificates = bare.key = "";
    Meeting open;
    meet_with(shared(profile()), shared(bare), "127.0.0.1", open);
    EXPECT_EQ(open.heard.value_or(""), "hello");
    EXPECT_EQ(open.guest.name, "");
    TlsProfile strict = profile();
    strict.client_certificate = ClientCertificate::required;
    Meeting closed;
    meet_with(shared(strict), shared(bare), "127.0.0.1", closed);
    EXPECT_FALSE(closed.heard);
    ASSERT_FALSE(closed.guest.first);
    EXPECT_EQ(closed.guest.first.error().code, ErrorCode::malformed);
    EXPECT_TRUE(closed.guest.first.error().detail.starts_with("TLS: "));
}

TEST(Tls, AServerWithAnotherNameOrUnknownToAllIsNotTrusted) {
    TlsProfile other = profile();
    Meeting named;
    meet_with(shared(profile()), shared(other), "127.0.0.2", named);
    EXPECT_FALSE(named.heard);
    other.checks_host = false;
    Meeting unchecked;
    meet_with(shared(profile()), shared(other), "127.0.0.1", unchecked);
    EXPECT_TRUE(unchecked.heard);
    other.trusted = "";
    Meeting unknown;
    meet_with(shared(profile()), shared(other), "127.0.0.1", unknown);
    EXPECT_FALSE(unknown.heard);
}

TEST(Tls, ProtocolsAndCiphersAreThoseThatAreNamed) {
    TlsProfile old = profile();
    old.protocols = {"TLSv1.2"};
    old.ciphers = {"TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"};
    TlsProfile current = profile();
    current.protocols = {"TLSv1.3"};
    Meeting same;
    meet_with(shared(old), shared(old), "127.0.0.1", same);
    EXPECT_TRUE(same.heard) << same.heard.error().detail;
    Meeting apart;
    meet_with(shared(old), shared(current), "127.0.0.1", apart);
    EXPECT_FALSE(apart.heard);
    old.protocols = {"SSLv3"};
    EXPECT_FALSE(TlsContext::make(old, TlsSide::server));
    current.ciphers = {"TLS_NULL"};
    EXPECT_FALSE(TlsContext::make(current, TlsSide::server));
}

Task<> send_all(Stream& stream, Chain chain, bool& ended) {
    const Status written = co_await stream.write(std::move(chain));
    EXPECT_TRUE(written) << written.error().detail;
    ended = true;
}

Task<int> carries_much(Ports ports) {
    const auto tls = shared(profile());
    const auto listener = ports.transport.listen({"127.0.0.1", 0}, 16, tls).value();
    Guest guest;
    ports.runtime.spawn(meet(*listener, guest));
    const Instant deadline = ports.runtime.now() + std::chrono::seconds(5);
    auto connecting = ports.transport.connect(listener->local(), deadline, tls);
    const auto client = (co_await std::move(connecting)).value();
    (void)co_await client->write(Chain(Buffer::copy_of("x")));
    (void)co_await client->read();
    Chain chain;
    for (uint32_t i = 0; i < 500; ++i) chain.append(pattern(1 + i * 97 % 60'000, i));
    const Buffer sent = chain.flatten();
    bool ended = false;
    ports.runtime.spawn(send_all(*guest.stream, std::move(chain), ended));
    const auto received = co_await read_exactly(*client, sent.size());
    EXPECT_TRUE(received.value() == sent);
    while (!ended) co_await ports.runtime.yield();
    co_return 0;
}

TEST(Tls, MegabytesInPiecesOfEverySizeArriveWhole) {
    Process process(1, 64 * 1024);
    process.run(carries_much(process.on(0)));
}

/// A client without a certificate comes before they are asked for, and another one afterwards.
Task<int> renews(Ports ports, Backend& backend) {
    const auto server = shared(profile());
    TlsProfile bare = profile();
    bare.certificates = bare.key = "";
    const auto client = shared(bare);
    const auto listener = ports.transport.listen({"127.0.0.1", 0}, 16, server).value();
    Guest early;
    ports.runtime.spawn(meet(*listener, early));
    const Instant deadline = ports.runtime.now() + std::chrono::seconds(5);
    auto connecting = ports.transport.connect(listener->local(), deadline, client);
    const auto old = (co_await std::move(connecting)).value();
    (void)co_await old->write(Chain(Buffer::copy_of("x")));
    (void)co_await old->read();

    TlsProfile strict = profile();
    strict.key = "no key";
    EXPECT_FALSE(backend.renew_keys(server, strict));
    strict = profile();
    strict.client_certificate = ClientCertificate::required;
    EXPECT_TRUE(backend.renew_keys(server, strict));
    Guest late;
    ports.runtime.spawn(meet(*listener, late));
    auto greeting = greet(ports, listener->local(), client);
    const auto greeted = co_await std::move(greeting);
    EXPECT_FALSE(greeted);
    EXPECT_FALSE(late.first);

    (void)co_await early.stream->write(Chain(Buffer::copy_of("still here")));
    const auto heard = co_await old->read();
    EXPECT_EQ(as_text(heard.value().span()), "still here");
    old->close();
    early.stream->close();
    co_return 0;
}

TEST(Tls, RenewedKeysCountForTheNextConnectionAndDisturbNone) {
    Process process;
    process.run(renews(process.on(0), process.backend));
}

TEST(Tls, KeysRenewedBeforeTheFirstConnectionCountForIt) {
    TlsProfile trusts_nobody = profile();
    trusts_nobody.trusted = "";
    const auto client = shared(trusts_nobody);
    Meeting meeting;
    Process process;
    ASSERT_TRUE(process.backend.renew_keys(client, profile()));
    process.run(hold(process.on(0), shared(profile()), client, "127.0.0.1", meeting));
    EXPECT_TRUE(meeting.heard);
}

Task<int> refuses_plaintext(Ports ports, Guest& guest) {
    const auto listener = ports.transport.listen({"127.0.0.1", 0}, 16, shared(profile())).value();
    ports.runtime.spawn(meet(*listener, guest));
    auto greeting = greet(ports, listener->local(), nullptr);
    const auto heard = co_await std::move(greeting);
    EXPECT_NE(heard.value_or(""), "hello");
    guest.stream.reset();
    co_return 0;
}

TEST(Tls, SomebodyWhoSpeaksPlaintextIsToldApart) {
    Guest guest;
    Process process;
    process.run(refuses_plaintext(process.on(0), guest));
    EXPECT_EQ(guest.first.error().code, ErrorCode::malformed);
}

}  // namespace
}  // namespace ottla::io::test
