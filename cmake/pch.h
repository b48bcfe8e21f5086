// SPDX-License-Identifier: Apache-2.0
// The smallest precompiled header: the standard headers that most units use, fmt, and the vocabulary.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <any>
#include <array>
#include <bit>
#include <charconv>
#include <chrono>
#include <compare>
#include <concepts>
#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <deque>
#include <expected>
#include <functional>
#include <limits>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

// The contracts: who changes one of them rebuilds nearly everything anyway. Every file still includes what it uses.
#include "ottla/buffer.h"
#include "ottla/check.h"
#include "ottla/op.h"
#include "ottla/ports.h"
#include "ottla/result.h"
#include "ottla/sync.h"
#include "ottla/task.h"
#include "ottla/types.h"
