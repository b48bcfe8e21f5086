// SPDX-License-Identifier: Apache-2.0
#include "io/curl_transfer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <string_view>

#include "base/java_text.h"
#include "base/numbers.h"

namespace ottla::io {

namespace {

constexpr long kConnectTimeoutSeconds = 10;
/// S3 closes a connection after 20 idle seconds.
constexpr long kMaxIdleSeconds = 15;
constexpr long kTransferBufferBytes = 128L * 1024;
constexpr size_t kMaxErrorBodyBytes = 64UZ * 1024;
constexpr size_t kMaxResponseHeaders = 100;

}  // namespace

CurlTransfer::CurlTransfer(const Curl& curl,
                           HttpRequest request,
                           std::shared_ptr<Doorbell::Button> button)
    : curl_(curl),
      request_(std::move(request)),
      stream_size_(request_.stream == nullptr ? 0 : request_.stream->size()),
      button_(std::move(button)) {}

void CurlTransfer::supply(Buffer piece) {
    next_piece_ = std::move(piece);
    has_next_piece_ = true;
}

Result<CURL*> CurlTransfer::open(const WebDefaults& defaults, const CurlTrust& trust) {
    TRY(const WebAddress address, parse_web_address(curl_, request_.url));
    CurlHandle& handle = handle_.emplace(curl_, request_.url);
    handle.set_proxy(address, defaults);
    if (request_.bypasses_proxy) handle.set(CURLOPT_PROXY, "");
    if (address.is_https) {
        WebRequest tls;
        const TlsProfile own = request_.tls ? *request_.tls : TlsProfile();
        tls.trusted = own.trusted.empty() ? trust.pem : own.trusted;
        tls.client_certificates = own.certificates;
        tls.client_key = own.key;
        handle.set_tls(tls);
        const bool has_file = tls.trusted.empty() && !trust.file.empty();
        skips_ca_folder_ = tls.trusted.empty() && !has_file && !trust.needs_folder;
        if (has_file) handle.set(CURLOPT_CAINFO, trust.file.c_str());
        if (has_file || skips_ca_folder_)
            handle.set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
        handle.set(CURLOPT_SSL_VERIFYPEER, request_.verifies_certificate ? 1L : 0L);
        handle.set(CURLOPT_SSL_VERIFYHOST,
                   request_.verifies_certificate && own.checks_host ? 2L : 0L);
    }
    // Throughput comes from parallel connections, which HTTP/2 would merge into one.
    handle.set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    handle.set(CURLOPT_PATH_AS_IS, 1L);
    handle.set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
    handle.set(CURLOPT_CONNECTTIMEOUT, kConnectTimeoutSeconds);
    handle.set(CURLOPT_SOCKOPTFUNCTION, &on_socket);
    handle.set(CURLOPT_NOPROGRESS, 0L);
    handle.set(CURLOPT_XFERINFOFUNCTION, &on_progress);
    handle.set(CURLOPT_XFERINFODATA, this);
    handle.set(CURLOPT_MAXAGE_CONN, kMaxIdleSeconds);
    handle.set(CURLOPT_BUFFERSIZE, kTransferBufferBytes);
    handle.set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    handle.set(CURLOPT_HEADERFUNCTION, &on_header);
    handle.set(CURLOPT_HEADERDATA, this);
    handle.set(CURLOPT_WRITEFUNCTION, &on_body);
    handle.set(CURLOPT_WRITEDATA, this);
    for (const auto& [name, value] : request_.headers) {
        if (value.find_first_of("\r\n") != std::string::npos)
            return fail(ErrorCode::io_error,
                        fmt::format("the value of the header {} has a line break", name));
        handle.add_header(fmt::format("{}: {}", name, value));
    }
    set_body();
    TRY_STATUS(handle.check_options());
    return handle.get();
}

void CurlTransfer::set_body() {
    if (stream_size_ > 0) {
        handle_->set(CURLOPT_UPLOAD, 1L);
        handle_->set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(stream_size_));
        handle_->set(CURLOPT_UPLOAD_BUFFERSIZE, kTransferBufferBytes);
        handle_->set(CURLOPT_READFUNCTION, &on_read);
        handle_->set(CURLOPT_READDATA, this);
    } else if (request_.method != "GET") {
        const Buffer& body = request_.body;
        handle_->set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
        handle_->set(CURLOPT_POSTFIELDS,
                     body.empty() ? "" : reinterpret_cast<const char*>(body.data()));
    }
}

void CurlTransfer::resume_if_supplied() {
    if (has_next_piece_ && std::exchange(is_paused_, false))
        curl_.easy_pause(handle_->get(), CURLPAUSE_CONT);
}

/// A full send buffer would hide the progress of a slow upload for minutes.
int CurlTransfer::on_socket(void* /*unused*/, curl_socket_t socket, curlsocktype /*purpose*/) {
    const int max_unsent = 2 * kTransferBufferBytes;
    (void)::setsockopt(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &max_unsent, sizeof max_unsent);
    return CURL_SOCKOPT_OK;
}

int CurlTransfer::on_progress(void* transfer,
                              curl_off_t /*to_receive*/,
                              curl_off_t received,
                              curl_off_t /*to_send*/,
                              curl_off_t sent) {
    static_cast<CurlTransfer*>(transfer)->progress_ = static_cast<uint64_t>(received + sent);
    return 0;
}

size_t CurlTransfer::on_read(char* into, size_t /*one*/, size_t capacity, void* transfer) {
    auto& self = *static_cast<CurlTransfer*>(transfer);
    if (self.piece_.empty()) {
        self.is_paused_ = !self.has_next_piece_;
        if (self.is_paused_) return CURL_READFUNC_PAUSE;
        self.piece_ = std::exchange(self.next_piece_, Buffer());
        self.has_next_piece_ = false;
        self.button_->ring();
    }
    const size_t size = std::min(capacity, self.piece_.size());
    std::memcpy(into, self.piece_.data(), size);
    self.piece_ = self.piece_.slice(size, self.piece_.size() - size);
    return size;
}

size_t CurlTransfer::on_header(char* bytes, size_t /*one*/, size_t size, void* transfer) {
    auto& headers = static_cast<CurlTransfer*>(transfer)->headers_;
    const std::string_view line(bytes, size);
    const size_t colon = line.find(':');
    if (colon != std::string_view::npos && headers.size() < kMaxResponseHeaders)
        headers[ascii_lower(line.substr(0, colon))] = java_trim(line.substr(colon + 1));
    return size;
}

size_t CurlTransfer::on_body(char* bytes, size_t /*one*/, size_t size, void* transfer) {
    auto& self = *static_cast<CurlTransfer*>(transfer);
    const size_t limit =
        self.handle_->status() < 300 ? self.request_.max_response_bytes : kMaxErrorBodyBytes;
    if (self.body_.size() + size > limit) return 0;
    if (self.body_.size() == 0)
        self.body_.reserve(
            std::min(limit, whole_number<size_t>(self.headers_["content-length"]).value_or(0)));
    self.body_.append(as_bytes({bytes, size}));
    return size;
}

void CurlTransfer::finish(CURLcode code) {
    const auto status = static_cast<int>(handle_->status());
    // A server that rejects an upload may close the connection before the body is sent.
    if (code != CURLE_OK && status < 300) {
        return complete(fail(
            code == CURLE_OPERATION_TIMEDOUT ? ErrorCode::request_timed_out : ErrorCode::io_error,
            code == CURLE_WRITE_ERROR ? "the response is larger than requested"
                                      : handle_->error_text(code)));
    }
    Buffer body = body_.capacity() == body_.size() ? body_.take() : Buffer::copy_of(body_.span());
    complete(HttpResponse{status, std::move(headers_), std::move(body)});
}

void CurlTransfer::complete(Result<HttpResponse> result) {
    handle_.reset();
    result_ = std::move(result);
    is_done_ = true;
    button_->ring();
}

}  // namespace ottla::io
