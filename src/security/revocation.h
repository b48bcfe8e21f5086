// SPDX-License-Identifier: Apache-2.0
// RevocationLists: the CRLs of a trust store and of ssl.crl.location. Handshakes, open connections
// and the judgement of renewed files all ask this class.
//
// It only ever rejects what a list names. A list that has expired still applies, and a CA without
// a list is accepted. It does not change after its construction, so threads may share it. pure
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/types.h"
#include "security/openssl_handles.h"

namespace ottla::security {

class RevocationLists {
public:
    /// `pem` is from read_crls or read_trust_store.
    explicit RevocationLists(std::string_view pem);

    [[nodiscard]] bool empty() const { return lists_.empty(); }
    /// Whether a list names any certificate of the chain, in which each is followed by its issuer.
    [[nodiscard]] bool revokes(const STACK_OF(X509) * chain) const;
    /// Whether this CA has signed a list.
    [[nodiscard]] bool covers(X509& authority) const;

    struct Expiry {
        std::string issuer;
        WallTime next_update;
    };
    /// One for each issuer, from its newest list. A list without a next update never expires.
    [[nodiscard]] std::vector<Expiry> expiries() const;

    struct Loss {
        std::string issuer;
        WallTime next_update;
        std::string pem;
        /// `next` has a list of the issuer, but an older one.
        bool is_rolled_back = false;
        /// It names a certificate that `next` does not.
        bool undoes_revocation = false;
    };
    /// The lists for which `next` has none of the same issuer that is at least as new.
    [[nodiscard]] std::vector<Loss> losses_in(const RevocationLists& next) const;

private:
    std::vector<Crl> lists_;
};

}  // namespace ottla::security
