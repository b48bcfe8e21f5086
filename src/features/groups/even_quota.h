// SPDX-License-Identifier: Apache-2.0
// EvenQuota: divides a number of items among members, so that no two differ by more than one.
// pure
#pragma once

#include <cstddef>

namespace ottla::coordinator {

class EvenQuota {
public:
    EvenQuota(size_t items, size_t members) : min_(items / members), extra_(items % members) {}

    /// Whether a member that has `load` items may have another one, which is then counted.
    bool take(size_t load) {
        if (load < min_) return true;
        if (load > min_ || extra_ == 0) return false;
        --extra_;
        return true;
    }

private:
    size_t min_;
    size_t extra_;
};

}  // namespace ottla::coordinator
