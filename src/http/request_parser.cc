// SPDX-License-Identifier: Apache-2.0
#include "http/request_parser.h"

#include <boost/beast/http/basic_parser.hpp>

#include <algorithm>

#include "base/exceptions.h"
#include "base/java_text.h"
#include "ottla/result.h"

namespace ottla::http {

namespace {

namespace beast = boost::beast;

std::unexpected<Response> reject(int status, std::string_view why) {
    return std::unexpected(make_response(status, std::string(why) + "\n"));
}

std::unexpected<Response> reject(const beast::error_code& error) {
    if (error == beast::http::error::body_limit)
        return reject(413, "the request body is too large");
    return reject(400, "malformed HTTP/1.1 request: " + error.message());
}

/// The position after the empty line that ends a head; npos if it has not arrived.
size_t head_end(std::string_view received) {
    for (size_t at = received.find('\n'); at != std::string_view::npos;
         at = received.find('\n', at + 1)) {
        const std::string_view rest = received.substr(at + 1);
        if (rest.starts_with("\r\n")) return at + 3;
        if (rest.starts_with('\n')) return at + 2;
    }
    return std::string_view::npos;
}

std::string with_crlf(std::string_view head) {
    std::string text;
    text.reserve(head.size());
    while (!head.empty()) {
        const std::string_view line = take_until(head, '\n');
        text.append(line).append(line.ends_with('\r') ? "\n" : "\r\n");
    }
    return text;
}

size_t count_of(const Request& request, std::string_view header) {
    return static_cast<size_t>(
        std::ranges::count(request.headers, header, &Fields::value_type::first));
}

}  // namespace

class RequestParser::BeastParser final : public beast::http::basic_parser<true> {
public:
    Request request;

    size_t consume(std::string_view bytes, beast::error_code& error) {
        const auto used = catch_exceptions(ErrorCode::malformed, [&]() -> Result<size_t> {
            return put(boost::asio::const_buffer(bytes.data(), bytes.size()), error);
        });
        if (!used) error = beast::http::error::bad_value;
        return used.value_or(0);
    }

private:
    using Text = beast::string_view;

    void on_request_impl(beast::http::verb /*verb*/,
                         Text method,
                         Text target,
                         int /*version*/,
                         beast::error_code& /*error*/) override {
        request.method.assign(method.data(), method.size());
        std::string_view rest(target.data(), target.size());
        request.path = take_until(rest, '?');
        request.query = rest;
        constexpr size_t kUsualHeaders = 8;
        request.headers.reserve(kUsualHeaders);
    }
    void on_field_impl(beast::http::field /*field*/,
                       Text name,
                       Text value,
                       beast::error_code& /*error*/) override {
        if (is_header_done()) return;  // A trailer must not pass for a header.
        request.headers.emplace_back(ascii_lower({name.data(), name.size()}),
                                     std::string(value.data(), value.size()));
    }
    size_t on_body_impl(Text bytes, beast::error_code& /*error*/) override {
        request.body.append(bytes.data(), bytes.size());
        return bytes.size();
    }
    size_t on_chunk_body_impl(uint64_t /*left*/, Text bytes, beast::error_code& error) override {
        return on_body_impl(bytes, error);
    }
    void on_response_impl(int, Text, int, beast::error_code&) override {}
    void on_header_impl(beast::error_code&) override {}
    void on_body_init_impl(const boost::optional<uint64_t>&, beast::error_code&) override {}
    void on_chunk_header_impl(uint64_t, Text, beast::error_code&) override {}
    void on_finish_impl(beast::error_code&) override {}
};

RequestParser::RequestParser(size_t max_body_bytes, size_t max_head_bytes)
    : max_body_bytes_(max_body_bytes), max_head_bytes_(max_head_bytes) {}
RequestParser::~RequestParser() = default;

size_t RequestParser::expected_body_bytes(size_t small) const {
    if (!current_) return 0;
    const size_t arrived = current_->request.body.size();
    return current_->content_length().value_or(arrived > small ? max_body_bytes_ : arrived);
}

bool RequestParser::take_continue() { return std::exchange(expects_continue_, false); }

std::expected<bool, Response> RequestParser::parse_head() {
    // Some clients send empty lines between requests.
    received_.erase(0, std::min(received_.find_first_not_of("\r\n"), received_.size()));
    if (received_.starts_with('\x16')) return reject(400, "this port serves HTTP, not HTTPS");
    const size_t end = head_end(received_);
    if (std::min(end, received_.size()) > max_head_bytes_) {
        return reject(431, "the request headers are too large");
    }
    if (end == std::string::npos) return false;
    const std::string head = with_crlf(std::string_view(received_).substr(0, end));
    received_.erase(0, end);
    current_ = std::make_unique<BeastParser>();
    current_->header_limit(static_cast<uint32_t>(2 * max_head_bytes_));
    current_->body_limit(max_body_bytes_);
    beast::error_code error;
    current_->consume(head, error);
    if (error) return reject(error);
    const Request& request = current_->request;
    if (!request.path.starts_with('/')) return reject(400, "the request target must be a path");
    const size_t encodings = count_of(request, "transfer-encoding");
    const bool is_chunked =
        encodings == 1 && ascii_lower(*request.header("transfer-encoding")) == "chunked";
    const bool is_ambiguous =
        (encodings != 0 && (!is_chunked || request.header("content-length"))) ||
        (head.size() != end && !current_->is_done()) || count_of(request, "host") > 1;
    if (is_ambiguous) return reject(400, "the request could be read in more than one way");
    expects_continue_ = ascii_lower(request.header("expect").value_or("")) == "100-continue";
    return true;
}

std::expected<std::optional<Request>, Response> RequestParser::next() {
    if (!current_) {
        TRY(const bool has_head, parse_head());
        if (!has_head) return std::nullopt;
    }
    std::string_view rest = received_;
    while (!current_->is_done() && !rest.empty()) {
        // Beast 1.81 asserts that it is not shown the last chunk twice with less than "0\r\n\r\n".
        if (current_->chunked() && rest.starts_with('0') && rest.size() < 5) break;
        beast::error_code error;
        const size_t used = current_->consume(rest, error);
        rest.remove_prefix(used);
        if (error && error != beast::http::error::need_more) return reject(error);
        if (used == 0) break;
    }
    received_.erase(0, received_.size() - rest.size());
    if (received_.empty()) std::string().swap(received_);  // An idle connection holds nothing.
    if (!current_->is_done()) {
        if (received_.size() > max_head_bytes_) return reject(431, "a chunk header is too large");
        return std::nullopt;
    }
    const std::unique_ptr<BeastParser> done = std::move(current_);
    done->request.keep_alive = done->keep_alive();
    expects_continue_ = false;
    return std::move(done->request);
}

}  // namespace ottla::http
