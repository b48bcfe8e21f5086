// SPDX-License-Identifier: Apache-2.0
// MD5 over a stream, by OpenSSL. It is a checksum for S3 (Content-MD5) and protects no secret.
// pure
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace ottla::security {

class Md5 {
public:
    Md5();
    void update(std::string_view bytes);
    /// The 16 bytes of the digest; empty where OpenSSL is configured without MD5.
    std::string finish();

private:
    struct State;
    std::shared_ptr<State> state_;
};

}  // namespace ottla::security
