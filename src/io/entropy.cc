// SPDX-License-Identifier: Apache-2.0
#include "io/entropy.h"

#include <openssl/sha.h>
#include <unistd.h>

#include <fstream>

#include "io/posix_error.h"

namespace ottla::io {

Entropy::Entropy() {
    if (::getentropy(secret_.data(), sizeof(secret_)) == 0) return;
    if (std::ifstream("/dev/urandom")
            .read(reinterpret_cast<char*>(secret_.data()), sizeof(secret_)))
        return;
    exit_at_startup(
        "no source of random numbers; allow the system call getrandom, or provide /dev/urandom");
}

uint64_t Entropy::next() {
    if (left_ == 0 && ::getentropy(words_.data(), sizeof(words_)) == 0) left_ = words_.size();
    if (left_ == 0) {
        ++secret_.front();
        // Unlike their successors, these functions allocate nothing and cannot fail.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
        SHA512_CTX hash;
        SHA512_Init(&hash);
        SHA512_Update(&hash, secret_.data(), sizeof(secret_));
        SHA512_Final(reinterpret_cast<unsigned char*>(words_.data()), &hash);
#pragma GCC diagnostic pop
        left_ = SHA512_DIGEST_LENGTH / sizeof(uint64_t);
    }
    return words_[--left_];
}

}  // namespace ottla::io
