// SPDX-License-Identifier: Apache-2.0
#include "app/common/spelling.h"

#include <algorithm>

namespace ottla::app {
namespace {

constexpr size_t kMaxWordLength = 100;

/// Insertions, deletions, replacements and swaps of neighbours count as one edit each.
size_t edit_distance(std::string_view a, std::string_view b) {
    std::vector<std::vector<size_t>> cost(a.size() + 1, std::vector<size_t>(b.size() + 1));
    for (size_t i = 0; i <= a.size(); ++i) cost[i][0] = i;
    for (size_t j = 0; j <= b.size(); ++j) cost[0][j] = j;
    for (size_t i = 1; i <= a.size(); ++i) {
        for (size_t j = 1; j <= b.size(); ++j) {
            const size_t replaced = cost[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
            cost[i][j] = std::min({cost[i - 1][j] + 1, cost[i][j - 1] + 1, replaced});
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
                cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
            }
        }
    }
    return cost[a.size()][b.size()];
}

}  // namespace

std::string nearest_word(std::string_view word, const std::vector<std::string>& candidates) {
    if (word.empty() || word.size() > kMaxWordLength) return {};
    const size_t letters = word.size() - std::min(word.find_first_not_of('-'), word.size());
    std::string best;
    size_t best_distance = std::max<size_t>(letters / 3, 1) + 1;
    for (const std::string& candidate : candidates) {
        if (candidate == word) return {};
        const bool is_abbreviation = letters >= 3 && candidate.starts_with(word);
        const size_t distance = is_abbreviation ? 1 : edit_distance(word, candidate);
        if (distance >= best_distance) continue;
        best = candidate;
        best_distance = distance;
    }
    return best;
}

std::string suggestion(std::string_view word, const std::vector<std::string>& candidates) {
    const std::string nearest = nearest_word(word, candidates);
    return nearest.empty() ? nearest : " (did you mean " + nearest + "?)";
}

}  // namespace ottla::app
