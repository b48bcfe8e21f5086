// SPDX-License-Identifier: Apache-2.0
// Frees the unused capacity of a vector. `shrink_to_fit` does nothing in libstdc++ when exceptions are off.
// pure
#pragma once

#include <iterator>
#include <vector>

namespace ottla {

template <class T>
void free_unused_capacity(std::vector<T>& items) {
    if (items.capacity() == items.size()) return;
    items = std::vector<T>(std::make_move_iterator(items.begin()), std::make_move_iterator(items.end()));
}

}  // namespace ottla
