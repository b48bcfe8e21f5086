// SPDX-License-Identifier: Apache-2.0
#include "base/name_cache.h"

#include <algorithm>

#include "ottla/check.h"

namespace ottla {
namespace {

void move_to_front(Addresses& addresses, const std::string& address) {
    const auto found = std::ranges::find(addresses, address);
    if (found != addresses.end()) std::rotate(addresses.begin(), found, found + 1);
}

}  // namespace

NameCache::Entry& NameCache::entry(const std::string& name, Instant now) {
    if (entries_.size() == kMaxNames && !entries_.contains(name)) {
        const auto used = [](const auto& one) { return one.second.used; };
        entries_.erase(std::ranges::min_element(entries_, {}, used));
    }
    Entry& found = entries_[name];
    found.used = now;
    return found;
}

bool NameCache::begin_lookup(const std::string& name, Instant now, bool force) {
    Entry& known = entry(name, now);
    if (known.lookup_started || now < known.next_lookup) return false;
    if (known.is_fresh(now) && !force) return false;
    known.lookup_started = now;
    return true;
}

void NameCache::resolved(const std::string& name, const Result<Addresses>& result, Instant now) {
    Entry& known = entry(name, now);
    known.lookup_started.reset();
    if (result) {
        CHECK(!result->empty(), "a lookup without an address has failed");
        Addresses addresses = *result;
        if (!known.addresses.empty()) move_to_front(addresses, known.addresses.front());
        known.addresses = std::move(addresses);
        known.error.reset();
        known.expires = now + kTimeToLive;
        known.is_suspect = false;
    } else {
        known.error = result.error();
    }
    known.next_lookup = now + (known.addresses.empty() ? kRetryInterval : kRefreshInterval);
}

void NameCache::connected(const std::string& name, const std::string& address, Instant now) {
    move_to_front(entry(name, now).addresses, address);
}

}  // namespace ottla
