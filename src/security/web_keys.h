// SPDX-License-Identifier: Apache-2.0
// The keys by which an issuer signs its tokens, as it publishes them (RFC 7517), and what they say of a signature
// (RFC 7518: RS, PS and ES with 256, 384 and 512; RFC 8037: EdDSA). A key serves only its own kind of signature: what a
// token's header asks for never makes a public key a secret one. Keys of other kinds, or for encryption, are passed over.
// pure
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/result.h"

namespace ottla::security {

class WebKeys {
public:
    /// malformed for what is no set of keys; invalid_config when none of them can be used.
    static Result<WebKeys> parse(std::string_view text);

    [[nodiscard]] bool has(std::string_view id) const;
    /// `id` empty: whichever fits.
    [[nodiscard]] bool verify(std::string_view id,
                              std::string_view algorithm,
                              std::string_view data,
                              std::string_view signature) const;

private:
    struct Key;
    std::vector<std::shared_ptr<const Key>> keys_;
};

}  // namespace ottla::security
