// SPDX-License-Identifier: Apache-2.0
#include "server/long_list.h"

namespace ottla::server {

LongList::~LongList() {
    if (has_slot_) context_.frontend().long_lists().give_back(1);
}

Task<> LongList::end_slice() {
    protocol::EncodedElements* const encoded = context_.encoded_elements;
    if (encoded != nullptr) {
        CHECK(encoded->count == 0 || encoded->offset == offset_, "a response has one long list");
        encoded->offset = offset_;
        context_.count_errors(layout_, response_);
        protocol::encode_elements(context_.version(), layout_, response_, *encoded);
    }
    // The request's timer has counted the first slice.
    if (slice_began_) context_.count_work(precise_now(context_.runtime()) - *slice_began_);
    if (!has_slot_ && encoded != nullptr && encoded->bytes.size() > protocol::kLargeMessageBytes) {
        (void)co_await context_.frontend().long_lists().take(1);
        has_slot_ = true;
    }
    co_await slice_.yield();
    slice_began_ = precise_now(context_.runtime());
}

}  // namespace ottla::server
