// SPDX-License-Identifier: Apache-2.0
// CurlTransfer: one HTTP request on its way, shared by the shard that waits for it and the thread that runs libcurl.
// A streamed body passes through a slot of one piece, so an upload holds two pieces at most.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/growing_buffer.h"
#include "base/http_client.h"
#include "io/curl_handle.h"
#include "io/doorbell.h"

namespace ottla::io {

class CurlTransfer {
public:
    CurlTransfer(const Curl& curl, HttpRequest request, std::shared_ptr<Doorbell::Button> button);

    // For the shard.
    [[nodiscard]] bool wants_piece() const { return !has_next_piece_; }
    void supply(Buffer piece);
    void abandon() { is_abandoned_ = true; }
    [[nodiscard]] bool is_done() const { return is_done_; }
    Result<HttpResponse> take_result() { return std::move(result_); }

    // For the thread.
    Result<CURL*> open(const WebDefaults& defaults, const std::string& trusted);
    [[nodiscard]] bool is_abandoned() const { return is_abandoned_; }
    void resume_if_supplied();
    void finish(CURLcode code);
    void complete(Result<HttpResponse> result);

private:
    void set_body();
    static size_t on_read(char* into, size_t one, size_t capacity, void* transfer);
    static size_t on_header(char* bytes, size_t one, size_t size, void* transfer);
    static size_t on_body(char* bytes, size_t one, size_t size, void* transfer);

    const Curl& curl_;
    const HttpRequest request_;
    const uint64_t stream_size_;
    const std::shared_ptr<Doorbell::Button> button_;
    std::optional<CurlHandle> handle_;
    Buffer piece_;
    bool is_paused_ = false;
    std::map<std::string, std::string> headers_;
    GrowingBuffer body_;
    /// Each flag hands the member before it to the other side.
    Buffer next_piece_;
    std::atomic<bool> has_next_piece_{false};
    Result<HttpResponse> result_;
    std::atomic<bool> is_done_{false};
    std::atomic<bool> is_abandoned_{false};
};

}  // namespace ottla::io
