// SPDX-License-Identifier: Apache-2.0
#include "io/curl_client.h"

#include <semaphore>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/curl_transfer.h"
#include "io/thread.h"

namespace ottla::io {

namespace {

using TransferPtr = std::shared_ptr<CurlTransfer>;

/// Owns the connections. Its thread may outlive the client, because libcurl can wait for a DNS lookup that hangs.
class CurlLoop {
public:
    CurlLoop(const Curl& curl, WebDefaults defaults, CurlTrust trust)
        : curl_(curl),
          defaults_(std::move(defaults)),
          trust_(std::move(trust)),
          multi_(curl.multi_init(), curl.multi_cleanup) {}

    bool keep_connections(size_t count) {
        return curl_.multi_setopt(multi_.get(), CURLMOPT_MAXCONNECTS, static_cast<long>(count)) ==
               CURLM_OK;
    }
    void wake() { curl_.multi_wakeup(multi_.get()); }
    void submit(TransferPtr transfer) {
        const std::lock_guard lock(mutex_);
        std::erase_if(submitted_,
                      [](const TransferPtr& waiting) { return waiting->is_abandoned(); });
        submitted_.push_back(std::move(transfer));
        wake();
    }
    /// Whether `run` has returned.
    bool stop() {
        is_stopping_ = true;
        wake();
        return has_stopped_.try_acquire_for(std::chrono::milliseconds(500));
    }

    void run() {
        constexpr int kMaxPollMs = 60'000;
        while (!is_stopping_) {
            start_submitted();
            follow_callers();
            int count = 0;
            curl_.multi_perform(multi_.get(), &count);
            while (const CURLMsg* message = curl_.multi_info_read(multi_.get(), &count))
                finish(message->easy_handle, message->data.result);
            curl_.multi_poll(multi_.get(), nullptr, 0, kMaxPollMs, nullptr);
        }
        follow_callers();
        has_stopped_.release();
    }

private:
    void start_submitted() {
        std::unique_lock lock(mutex_);
        std::vector<TransferPtr> transfers = std::exchange(submitted_, {});
        lock.unlock();
        for (TransferPtr& transfer : transfers) {
            const Result<CURL*> handle = transfer->open(defaults_, trust_);
            if (handle && curl_.multi_add_handle(multi_.get(), *handle) == CURLM_OK) {
                active_.emplace_back(*handle, std::move(transfer));
            } else {
                transfer->complete(fail(ErrorCode::io_error, handle ? "libcurl is out of memory"
                                                                    : handle.error().detail));
            }
        }
    }

    void follow_callers() {
        for (auto next = active_.begin(); next != active_.end();) {
            const auto current = next++;
            if (is_stopping_ || current->second->is_abandoned()) {
                finish(current->first, CURLE_ABORTED_BY_CALLBACK);
            } else {
                current->second->resume_if_supplied();
            }
        }
    }

    void finish(CURL* handle, CURLcode code) {
        curl_.multi_remove_handle(multi_.get(), handle);
        const auto found =
            std::ranges::find(active_, handle, &std::pair<CURL*, TransferPtr>::first);
        const bool is_untrusted =
            code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE;
        if (is_untrusted && found->second->skips_ca_folder()) {
            trust_.needs_folder = true;
            submit(found->second);
        } else {
            found->second->finish(code);
        }
        active_.erase(found);
    }

    const Curl& curl_;
    const WebDefaults defaults_;
    CurlTrust trust_;
    const std::unique_ptr<CURLM, decltype(Curl::multi_cleanup)> multi_;
    std::list<std::pair<CURL*, TransferPtr>> active_;
    std::mutex mutex_;
    std::vector<TransferPtr> submitted_;
    std::atomic<bool> is_stopping_{false};
    std::binary_semaphore has_stopped_{0};
};

class CurlClient final : public HttpClient {
public:
    CurlClient(IoHome& shard, std::shared_ptr<CurlLoop> loop, int64_t max_connections)
        : bell_(shard),
          loop_(std::move(loop)),
          connections_(shard.loop(), max_connections),
          uploads_(shard.loop(), std::max<int64_t>(max_connections / 2, 1)) {}
    ~CurlClient() override {
        if (thread_ && !loop_->stop()) thread_->detach();
    }

    Task<Result<HttpResponse>> send(HttpRequest request, Instant deadline) override {
        const bool is_upload = request.stream != nullptr;
        Runtime& runtime = bell_.runtime();
        std::optional<Duration> max_stall;
        if (request.limits_only_stalls && deadline != kNever) max_stall = deadline - runtime.now();
        // The requests in front either make progress or time out.
        const Instant queued_until = max_stall ? kNever : deadline;
        if (is_upload)
            CO_TRY_STATUS(co_await with_deadline(runtime, uploads_.take(1), queued_until));
        const Status admitted = co_await with_deadline(runtime, connections_.take(1), queued_until);
        if (max_stall) deadline = std::max(deadline, last_response_ + *max_stall);
        Result<HttpResponse> response =
            fail(ErrorCode::request_timed_out, "no connection became free within the timeout");
        if (admitted && runtime.now() < deadline)
            response = co_await perform(std::move(request), deadline, max_stall);
        if (response) last_response_ = runtime.now();
        if (admitted) connections_.give_back(1);
        if (is_upload) uploads_.give_back(1);
        co_return response;
    }

    void close() override { bell_.close(); }

private:
    Task<Result<HttpResponse>> perform(HttpRequest request,
                                       Instant deadline,
                                       std::optional<Duration> max_stall) {
        CO_TRY_STATUS(bell_.check_open());
        if (!thread_) {
            auto started =
                Thread::start("ottla-s3", ThreadKind::bulk, [loop = loop_] { loop->run(); });
            if (!started) co_return fail(ErrorCode::io_error, started.error().detail);
            thread_ = *std::move(started);
        }
        ObjectBody* const stream = request.stream;
        const auto transfer =
            std::make_shared<CurlTransfer>(*curl_library(), std::move(request), bell_.button());
        loop_->submit(transfer);
        const Status finished = co_await wait_for(*transfer, stream, deadline, max_stall);
        if (finished) co_return transfer->take_result();
        transfer->abandon();
        loop_->wake();
        co_return std::unexpected(finished.error());
    }

    Task<Status> wait_for(CurlTransfer& transfer,
                          ObjectBody* stream,
                          Instant deadline,
                          std::optional<Duration> max_stall) {
        constexpr Duration kProgressInterval = std::chrono::seconds(1);
        constexpr Duration kMaxDrainTime = std::chrono::minutes(2);
        const Instant began = bell_.runtime().now();
        uint64_t progress = 0;
        for (uint64_t position = 0; !transfer.is_done();) {
            if (stream != nullptr && position < stream->size() && transfer.wants_piece()) {
                CO_TRY(Buffer piece, co_await stream->read(position));
                position += piece.size();
                transfer.supply(std::move(piece));
                loop_->wake();
                if (transfer.is_done()) break;
            }
            const Instant now = bell_.runtime().now();
            const uint64_t before = std::exchange(progress, position + transfer.progress());
            // The slower a transfer has been, the longer the buffers on its way take to drain.
            if (max_stall && progress != before)
                deadline = now + *max_stall + std::min<Duration>(now - began, kMaxDrainTime);
            CO_TRY_STATUS(co_await bell_.wait(std::min(deadline, now + kProgressInterval)));
        }
        co_return Status();
    }

    Doorbell bell_;
    const std::shared_ptr<CurlLoop> loop_;
    Budget connections_;
    Budget uploads_;
    Instant last_response_;
    std::optional<Thread> thread_;
};

}  // namespace

Result<std::unique_ptr<HttpClient>> make_curl_client(IoHome& shard,
                                                     const WebDefaults& defaults,
                                                     size_t max_connections,
                                                     const std::string& ca_file) {
    const Result<Curl>& curl = curl_library();
    if (!curl) return std::unexpected(curl.error());
    CurlTrust trust{.pem = {}, .file = ca_file};
    if (ca_file.empty() && defaults.read_trusted) {
        TRY(trust.pem, defaults.read_trusted());
    }
    auto loop = std::make_shared<CurlLoop>(*curl, defaults, std::move(trust));
    if (!loop->keep_connections(max_connections))
        return fail(ErrorCode::io_error, "libcurl failed to start");
    return std::make_unique<CurlClient>(shard, std::move(loop),
                                        static_cast<int64_t>(max_connections));
}

}  // namespace ottla::io
