// SPDX-License-Identifier: Apache-2.0
// DedupeLedger: which cleaner has borrowed how much of the shared part of the dedupe buffer, and which ones wait.
//
// Invariants: no loan is made or raised beyond the capacity; requests are granted in order, and no loan grows while one
// waits; a cleaner that waits holds nothing, so that there is no deadlock.
// pure
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <string>

#include "ottla/check.h"

namespace ottla::storage {

class DedupeLedger {
public:
    /// Loans above a lower capacity stay until they are returned.
    void set_capacity(size_t bytes) {
        capacity_ = bytes;
        grant();
    }
    /// Raises a loan towards `bytes`, as far as is possible now.
    void grow(const std::string& cleaner, size_t bytes) {
        size_t& loan = loans_[cleaner];
        if (waiting_.empty() && bytes > loan) loan += std::min(bytes - loan, available());
    }
    /// Queues for `bytes`, or for the capacity if that is less.
    void request(const std::string& cleaner, size_t bytes) {
        CHECK(loan_of(cleaner) == 0 && !is_waiting(cleaner), "a cleaner that waits holds nothing");
        waiting_.push_back({cleaner, bytes});
        grant();
    }
    /// Lowers a loan to at most `bytes`, and withdraws the cleaner's request.
    void shrink(const std::string& cleaner, size_t bytes) {
        std::erase_if(waiting_, [&](const Request& one) { return one.cleaner == cleaner; });
        loans_[cleaner] = std::min(loan_of(cleaner), bytes);
        grant();
    }

    [[nodiscard]] size_t loan_of(const std::string& cleaner) const {
        const auto loan = loans_.find(cleaner);
        return loan == loans_.end() ? 0 : loan->second;
    }
    [[nodiscard]] bool is_waiting(const std::string& cleaner) const {
        return std::ranges::find(waiting_, cleaner, &Request::cleaner) != waiting_.end();
    }
    [[nodiscard]] size_t available() const {
        size_t rest = capacity_;
        for (const auto& [cleaner, loan] : loans_) rest -= std::min(rest, loan);
        return rest;
    }

private:
    struct Request {
        std::string cleaner;
        size_t bytes = 0;
    };

    void grant() {
        while (!waiting_.empty()) {
            const size_t bytes = std::min(waiting_.front().bytes, capacity_);
            if (bytes > available()) return;
            loans_[waiting_.front().cleaner] = bytes;
            waiting_.pop_front();
        }
    }

    size_t capacity_ = 0;
    std::map<std::string, size_t> loans_;
    std::deque<Request> waiting_;
};

}  // namespace ottla::storage
