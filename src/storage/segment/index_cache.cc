// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/index_cache.h"

namespace ottla::storage {

IndexCache::IndexCache(size_t most_bytes, IndexObserver* observer)
    : places_(std::make_shared<Places>(most_bytes, observer)) {}

IndexCache::~IndexCache() { places_->observer = nullptr; }

void IndexCache::keep(KeptIndexes& segment) {
    if (segment.among_ != places_) {
        segment.leave();
        segment.among_ = places_;
    }
    segment.trim_indexes();
    segment.update_place();
}

void IndexCache::Places::recount(size_t before, size_t now) {
    bytes += now;
    bytes -= before;
    if (before != now && observer != nullptr) observer->indexes_take(bytes);
}

void IndexCache::Places::shed() {
    while (bytes > most && !idle.empty()) {
        KeptIndexes& oldest = idle.pop_front();
        if (idle.empty()) {
            // Whoever reads a segment from end to end comes back for it.
            idle.push_back(oldest);
            return;
        }
        oldest.leave();
        oldest.drop_indexes();
    }
}

void KeptIndexes::pin() {
    ++pins_;
    unlink();
}

void KeptIndexes::unpin() {
    CHECK(pins_ > 0, "a pin is given back once");
    --pins_;
    if (among_ != nullptr) update_place();
}

void KeptIndexes::update_place() {
    // Held here: those of the last segment may go with their directory.
    const std::shared_ptr<IndexCache::Places> among = among_;
    unlink();
    among->recount(bytes_, index_bytes());
    bytes_ = index_bytes();
    if (pins_ == 0 && bytes_ > 0) among->idle.push_back(*this);
    among->shed();
}

void KeptIndexes::leave() {
    unlink();
    const std::shared_ptr<IndexCache::Places> among = std::exchange(among_, nullptr);
    if (among != nullptr) among->recount(std::exchange(bytes_, 0), 0);
}

}  // namespace ottla::storage
