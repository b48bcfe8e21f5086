// SPDX-License-Identifier: Apache-2.0
// TlsProfile: what one side of a TLS connection has and asks for. Plain data: security/key_store.h reads the stores that
// an operator names, src/io makes OpenSSL obey. Immutable once it is shared.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ottla/transport.h"

namespace ottla {

/// Is a client asked for a certificate, and may it say no?
enum class ClientCertificate : uint8_t { none, requested, required };

class TlsProfile {
public:
    /// PEM: our own certificate and those behind it; empty: none, as clients may.
    std::string certificates;
    /// PEM, not encrypted.
    std::string key;
    /// PEM: who may vouch for the other side; empty: whom the system trusts.
    std::string trusted;
    /// PEM: what these name is rejected, also on connections that are open when they are renewed.
    std::string crls;
    ClientCertificate client_certificate = ClientCertificate::none;
    /// "TLSv1.2", "TLSv1.3"; empty: both.
    std::vector<std::string> protocols;
    /// As the standards call them (TLS_AES_256_GCM_SHA384, ...); empty: AEAD ciphers with forward secrecy.
    std::vector<std::string> ciphers;
    /// Of connections that we open: does the certificate have to be that of the host?
    bool checks_host = true;
    bool operator==(const TlsProfile&) const = default;
};

/// Certificates run out while connections go on: who speaks TLS for the process can be given new ones.
class KeyRenewal {
public:
    /// Connections to come that would go by `known` go by `now`. After an error nothing has changed.
    /// Any thread may call it.
    virtual Status renew_keys(const TlsProfilePtr& known, const TlsProfile& now) = 0;
    /// Would `renew_keys` take this profile for a listener?
    [[nodiscard]] virtual Status check_keys(const TlsProfile& profile) const = 0;

protected:
    ~KeyRenewal() = default;
};

}  // namespace ottla
