// SPDX-License-Identifier: Apache-2.0
// The content of a key store of any format, as Java's KeyStore shows it. All bytes are DER. pure
#pragma once

#include <string>
#include <vector>

namespace ottla::security {

struct StoreEntries {
    struct Key {
        std::string alias;
        /// An EncryptedPrivateKeyInfo, or a key that is not encrypted.
        std::string key;
        /// The key's certificate first, as far as the store tells.
        std::vector<std::string> certificates;
    };
    std::vector<Key> keys;
    std::vector<std::string> trusted;
};

}  // namespace ottla::security
