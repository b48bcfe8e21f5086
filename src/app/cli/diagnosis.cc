// SPDX-License-Identifier: Apache-2.0
#include "app/cli/diagnosis.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/common/error_text.h"
#include "io/certificate_probe.h"
#include "protocol/sasl_handshake.h"

namespace ottla::app {
namespace {

Instant deadline_of(const Target& target) { return target.ports.runtime.now() + target.timeout; }

Finding problem(std::string check, const Target& target, std::string_view what, std::string fix) {
    return {Finding::State::problem, std::move(check),
            fmt::format("{} {}", to_string(target.endpoint), what), std::move(fix)};
}

/// The enabled SASL mechanisms, if the target speaks Kafka's protocol.
Task<Result<std::vector<std::string>>> sasl_mechanisms(Target target) {
    target.options.sasl = {};
    CO_TRY(auto connection, co_await client::Connection::open(target.ports, target.endpoint,
                                                              target.options, deadline_of(target)));
    auto response =
        co_await connection->call(protocol::SaslHandshakeRequest(), deadline_of(target));
    co_await connection->close();
    co_return response ? std::move(response->mechanisms) : std::vector<std::string>();
}

/// Fails if the target accepts no TCP connection.
Task<Result<bool>> speaks_http(Target target) {
    CO_TRY(auto stream,
           co_await target.ports.transport.connect(target.endpoint, deadline_of(target)));
    Chain request;
    request.append(Buffer::copy_of(std::string_view("HEAD / HTTP/1.0\r\n\r\n")));
    (void)co_await stream->write(std::move(request));
    auto reading = stream->read();
    const auto reply = co_await with_deadline(target.ports.runtime, reading, deadline_of(target));
    stream->close();
    co_return reply && reply->text().starts_with("HTTP/");
}

/// For errors that name their cause already.
std::optional<Finding> explain_directly(const Target& target, const Error& failure) {
    switch (failure.code) {
        case ErrorCode::not_found:
            return problem("dns", target,
                           "has a host name that does not resolve: " + failure.detail,
                           "check the spelling, and the DNS or /etc/hosts of this machine");
        case ErrorCode::connection_refused:
            return problem("connection", target, "refuses connections: nothing listens there",
                           "start the broker, or compare the host and port with its `listeners`; a "
                           "container must publish the port");
        case ErrorCode::sasl_authentication_failed:
            return problem("sasl", target, "rejects the login: " + failure.detail,
                           "check the user and password in sasl.jaas.config; `ottla user list` "
                           "shows the SCRAM users and their mechanisms");
        case ErrorCode::unsupported_sasl_mechanism:
            return Finding{Finding::State::problem, "sasl", failure.detail,
                           "set sasl.mechanism to one of the enabled mechanisms"};
        case ErrorCode::illegal_sasl_state:
            return problem(
                "sasl", target, "does not use SASL, but this client does",
                fmt::format("set security.protocol={}, or use the port of the SASL listener",
                            target.options.tls ? "SSL" : "PLAINTEXT"));
        case ErrorCode::unsupported_version:
            return problem("port", target,
                           "does not serve clients: it is probably a controller listener",
                           "use the port of a broker listener, usually 9092");
        default: return std::nullopt;
    }
}

Finding explain_tls(const Target& target, const Error& failure, WallTime expiry) {
    const std::string& why = failure.detail;
    if (expiry < target.ports.runtime.wall_time()) {
        return problem("certificate", target, "has an expired certificate",
                       "renew the certificate in the broker's ssl.keystore.location; if it is "
                       "still valid, correct this machine's clock");
    }
    if (why.contains("not yet valid")) {
        return problem(
            "clock", target, "has a certificate that is not valid yet",
            "correct the clock of this machine, or of the one that issued the certificate");
    }
    if (why.contains("mismatch")) {
        return problem(
            "certificate", target, "has a certificate for another host",
            fmt::format(
                "connect by a name in the certificate, or add {} to its subject alternative names",
                target.endpoint.host));
    }
    if (why.contains("verify failed")) {
        return problem("certificate", target,
                       "has a certificate that this client does not trust: " + why,
                       "put the issuer's certificate into ssl.truststore.location");
    }
    return problem(
        "tls", target, "ends the TLS connection: " + why,
        "if the listener has ssl.client.auth=required, set ssl.keystore.location to a certificate "
        "that the broker trusts; otherwise compare ssl.enabled.protocols and ssl.cipher.suites");
}

}  // namespace

Task<Result<protocol::MetadataResponse>> try_bootstrap(Target target) {
    CO_TRY(auto connection, co_await client::Connection::open(target.ports, target.endpoint,
                                                              target.options, deadline_of(target)));
    protocol::MetadataRequest request;
    request.topics.emplace();
    auto response = co_await connection->call(std::move(request), deadline_of(target));
    co_await connection->close();
    co_return response;
}

Task<std::optional<security::Validity>> certificate_validity(Target target) {
    const auto pem = io::probe_certificate(target.endpoint,
                                           std::chrono::ceil<std::chrono::seconds>(target.timeout));
    // The probe blocks. The event loop must read the clock again, or the next deadline would be over already.
    (void)co_await target.ports.runtime.sleep_for(std::chrono::milliseconds(1));
    co_return pem ? security::validity_of(*pem) : std::nullopt;
}

Task<Finding> diagnose(Target target, Error failure) {
    if (auto known = explain_directly(target, failure)) co_return *known;
    // First, because an HTTP server lets every other probe run into its timeout.
    const auto is_http = co_await speaks_http(target);
    if (!is_http) {
        co_return problem(
            "connection", target, "cannot be reached: " + is_http.error().detail,
            "check that the machine is up, and that routes and firewalls let this port through");
    }
    if (*is_http)
        co_return problem(
            "port", target, "speaks HTTP, not Kafka's protocol",
            "use the port of a broker listener, usually 9092; 9644 is the admin port");
    const bool has_tls = target.options.tls != nullptr;
    const bool has_sasl = !target.options.sasl.mechanism.empty();
    const auto mechanisms = co_await sasl_mechanisms(target);
    if (mechanisms && !mechanisms->empty() && !has_sasl) {
        co_return problem("sasl", target,
                          fmt::format("requires a SASL login ({})", fmt::join(*mechanisms, ", ")),
                          fmt::format("pass --command-config FILE with security.protocol={}, "
                                      "sasl.mechanism and sasl.jaas.config",
                                      has_tls ? "SASL_SSL" : "SASL_PLAINTEXT"));
    }
    if (mechanisms) {
        co_return problem("connection", target,
                          "is a broker, but failed to serve this client: " + error_text(failure),
                          "see the broker's log, and `ottla cluster health` at another broker");
    }
    const auto expiry = co_await certificate_validity(target);
    if (expiry && has_tls) co_return explain_tls(target, failure, expiry->until);
    if (expiry) {
        co_return problem(
            "tls", target, "expects TLS, but this client connects without it",
            fmt::format(
                "pass --command-config FILE with security.protocol={} and ssl.truststore.location",
                has_sasl ? "SASL_SSL" : "SSL (or SASL_SSL)"));
    }
    target.options.tls = nullptr;
    if (has_tls) {
        const auto without_tls = co_await sasl_mechanisms(target);
        if (without_tls) {
            co_return problem(
                "tls", target, "does not use TLS, but this client does",
                fmt::format("set security.protocol={}, or use the port of the TLS listener",
                            without_tls->empty() ? "PLAINTEXT" : "SASL_PLAINTEXT"));
        }
    }
    co_return problem(
        "port", target,
        "accepts connections, but does not respond as a broker: " + error_text(failure),
        "check that the port is a broker's, that the broker has finished starting and is below "
        "max.connections, and that a proxy in front of it has a backend");
}

}  // namespace ottla::app
