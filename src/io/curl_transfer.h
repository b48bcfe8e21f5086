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

/// The trusted certificates. libcurl parses them once only if they come from a file, and from no folder.
struct CurlTrust {
    std::string pem;
    std::string file;
    /// The system's bundle has not sufficed, so its folder of certificates counts too.
    bool needs_folder = false;
};

class CurlTransfer {
public:
    CurlTransfer(const Curl& curl, HttpRequest request, std::shared_ptr<Doorbell::Button> button);

    // For the shard.
    [[nodiscard]] bool wants_piece() const { return !has_next_piece_; }
    void supply(Buffer piece);
    void abandon() { is_abandoned_ = true; }
    [[nodiscard]] bool is_done() const { return is_done_; }
    /// The bytes that were sent and received.
    [[nodiscard]] uint64_t progress() const { return progress_; }
    Result<HttpResponse> take_result() { return std::move(result_); }

    // For the thread.
    Result<CURL*> open(const WebDefaults& defaults, const CurlTrust& trust);
    [[nodiscard]] bool skips_ca_folder() const { return skips_ca_folder_; }
    [[nodiscard]] bool is_abandoned() const { return is_abandoned_; }
    void resume_if_supplied();
    void finish(CURLcode code);
    void complete(Result<HttpResponse> result);

private:
    void set_body();
    static int on_socket(void* unused, curl_socket_t socket, curlsocktype purpose);
    static int on_progress(void* transfer,
                           curl_off_t to_receive,
                           curl_off_t received,
                           curl_off_t to_send,
                           curl_off_t sent);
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
    bool skips_ca_folder_ = false;
    std::atomic<uint64_t> progress_{0};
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
