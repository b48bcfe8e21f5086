// SPDX-License-Identifier: Apache-2.0
// SnapshotSet: a sorted set whose copy shares its chunks with the original, and copies each when it first changes it.
// Unlike metadata::PersistentMap, a run of changes allocates almost nothing, which a fast start needs.
//
// Invariant: a set that was copied is not changed any more. Any thread may then read it. pure
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

namespace ottla::registry {

/// `KeyOf` maps an item to its key. `RankOf`, if given, maps keys to numbers in the same order. Those are stored, which
/// saves a search most of its cache misses.
template <class Item, auto KeyOf, auto RankOf = nullptr>
class SnapshotSet {
public:
    using Key = decltype(KeyOf(std::declval<const Item&>()));

    struct Iterator {
        const SnapshotSet* set;
        size_t chunk;
        size_t index;

        const Item& operator*() const { return (*set->chunks_[chunk].items)[index].item; }
        void operator++() {
            if (++index < set->chunks_[chunk].items->size()) return;
            ++chunk;
            index = 0;
        }
        bool operator==(const Iterator&) const = default;
    };
    struct Range {
        Iterator first;
        Iterator last;

        [[nodiscard]] Iterator begin() const { return first; }
        [[nodiscard]] Iterator end() const { return last; }
        /// Null if it is empty.
        [[nodiscard]] const Item* front() const { return first == last ? nullptr : &*first; }
    };

    [[nodiscard]] size_t size() const { return size_; }
    [[nodiscard]] Range from(const Key& key) const {
        return {lower_bound(key), {this, chunks_.size(), 0}};
    }
    [[nodiscard]] Range range(const Key& key, const Key& key_end) const {
        return {lower_bound(key), lower_bound(key_end)};
    }
    [[nodiscard]] const Item* find(const Key& key) const {
        const Item* const item = from(key).front();
        return item != nullptr && KeyOf(*item) == key ? item : nullptr;
    }
    [[nodiscard]] const Item* last_before(const Key& key) const {
        const Iterator at = lower_bound(key);
        if (at.index > 0) return &*Iterator{this, at.chunk, at.index - 1};
        return at.chunk == 0 ? nullptr : &chunks_[at.chunk - 1].items->back().item;
    }

    /// Replaces an item with the same key.
    void put(Item item) {
        Iterator at = lower_bound(KeyOf(item));
        if (chunks_.empty()) {
            chunks_.emplace_back();
        } else if (at.chunk == chunks_.size()) {
            at = {this, at.chunk - 1, chunks_.back().items->size()};
        } else if (KeyOf(*at) == KeyOf(item)) {
            writable(at.chunk)[at.index].item = std::move(item);
            return;
        }
        Items& items = writable(at.chunk);
        const uint64_t rank = rank_of(KeyOf(item));
        items.insert(nth(items, at.index), {rank, std::move(item)});
        note_last(at.chunk);
        ++size_;
        if (items.size() < kChunkItems) return;
        const auto middle = nth(items, kChunkItems / 2);
        chunks_.emplace(nth(chunks_, at.chunk + 1))
            ->items->assign(std::move_iterator(middle), std::move_iterator(items.end()));
        items.erase(middle, items.end());
        note_last(at.chunk);
        note_last(at.chunk + 1);
    }
    void erase(const Key& key) {
        if (find(key) == nullptr) return;
        const Iterator at = lower_bound(key);
        Items& items = writable(at.chunk);
        items.erase(nth(items, at.index));
        --size_;
        if (!items.empty()) return note_last(at.chunk);
        chunks_.erase(nth(chunks_, at.chunk));
    }

private:
    static constexpr size_t kChunkItems = 256;
    static constexpr ptrdiff_t kGuessRadius = 8;
    struct Ranked {
        uint64_t rank;
        Item item;
    };
    using Items = std::vector<Ranked>;

    /// Never empty.
    struct Chunk {
        Chunk() : items(std::make_shared<Items>()) {}
        Chunk(const Chunk& other)
            : items(other.items), last_rank(other.last_rank), is_shared(true) {}
        Chunk(Chunk&&) noexcept = default;
        Chunk& operator=(Chunk&&) noexcept = default;

        std::shared_ptr<Items> items;
        uint64_t last_rank = 0;
        bool is_shared = false;
    };

    static auto nth(auto& list, size_t index) {
        return list.begin() + static_cast<ptrdiff_t>(index);
    }
    static uint64_t rank_of([[maybe_unused]] const Key& key) {
        if constexpr (std::is_null_pointer_v<decltype(RankOf)>) {
            return 0;
        } else {
            return RankOf(key);
        }
    }
    void note_last(size_t index) { chunks_[index].last_rank = chunks_[index].items->back().rank; }
    [[nodiscard]] Iterator lower_bound(const Key& key) const {
        const uint64_t rank = rank_of(key);
        const auto is_before = [&](const Ranked& one) {
            return one.rank != rank ? one.rank < rank : KeyOf(one.item) < key;
        };
        const auto ends_before = [&](const Chunk& one) {
            return one.last_rank != rank ? one.last_rank < rank : is_before(one.items->back());
        };
        if (chunks_.empty() || ends_before(chunks_.back())) return {this, chunks_.size(), 0};
        const auto chunk = std::partition_point(chunks_.begin(), chunks_.end(), ends_before);
        auto first = chunk->items->begin();
        auto last = chunk->items->end();
        // Ids and guids are spread evenly, so the rank tells about where in the chunk to look.
        if (chunk != chunks_.begin() && chunk[-1].last_rank < chunk->last_rank) {
            const uint64_t low = chunk[-1].last_rank;
            const double share =
                static_cast<double>(rank - low) / static_cast<double>(chunk->last_rank - low);
            const auto guess =
                first + static_cast<ptrdiff_t>(share * static_cast<double>(last - first));
            if (guess - first > kGuessRadius && guess[-kGuessRadius].rank < rank)
                first = guess - kGuessRadius;
            if (last - guess > kGuessRadius && guess[kGuessRadius].rank > rank)
                last = guess + kGuessRadius;
        }
        const auto item = std::partition_point(first, last, is_before);
        return {this, static_cast<size_t>(chunk - chunks_.begin()),
                static_cast<size_t>(item - chunk->items->begin())};
    }
    Items& writable(size_t index) {
        Chunk& chunk = chunks_[index];
        if (std::exchange(chunk.is_shared, false))
            chunk.items = std::make_shared<Items>(*chunk.items);
        return *chunk.items;
    }

    std::vector<Chunk> chunks_;
    size_t size_ = 0;
};

}  // namespace ottla::registry
