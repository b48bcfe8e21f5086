// SPDX-License-Identifier: Apache-2.0
// LongList: builds an array of a response that grows with the cluster or the request, in slices.
//
//     LongList list(context, response, response.topics);
//     for (...) {
//         if (list.is_slice_over()) co_await list.end_slice();
//         response.topics.push_back(...);
//     }
//
// `end_slice` encodes the elements, which takes a fraction of their memory, removes them from the array and
// lets other work run. So the handler must not go back to an element, must hold on to the metadata that it
// iterates over, and must return this response. A shard builds only a few long lists at a time, so the
// handler must wait for nothing else while the list exists.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/time_slice.h"
#include "server/context.h"

namespace ottla::server {

class LongList {
public:
    /// `array` is a member of `response`.
    template <protocol::Message Response, class Element>
    LongList(const Context& context, Response& response, std::vector<Element>& array)
        : context_(context),
          layout_(Response::layout()),
          response_(&response),
          offset_(static_cast<size_t>(reinterpret_cast<std::byte*>(&array) -
                                      reinterpret_cast<std::byte*>(&response))),
          slice_(context.runtime()) {}
    LongList(const LongList&) = delete;
    LongList& operator=(const LongList&) = delete;
    ~LongList();

    bool is_slice_over() { return slice_.is_over(); }
    Task<> end_slice();

private:
    const Context& context_;
    const protocol::Layout& layout_;
    void* const response_;
    const size_t offset_;
    TimeSlice slice_;
    std::optional<Instant> slice_began_;
    bool has_slot_ = false;
};

}  // namespace ottla::server
