// SPDX-License-Identifier: Apache-2.0
// The model of a cloud volume: memory that is served as one FUSE file, on which volume.py puts a loop device.
// A request waits for its turn under one limit on operations and one on bytes, and then for a fixed latency.
//
// usage: ottla_volume FUSE_DESCRIPTOR PANEL_DESCRIPTOR; it starts to serve when its standard input ends
#include <linux/fuse.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <map>
#include <vector>

namespace {

constexpr uint64_t kVolumeBytes = 64ULL << 30U;
constexpr uint64_t kMaxStoredBytes = 8ULL << 30U;
constexpr uint64_t kTouchedBytes = 2ULL << 30U;
constexpr uint64_t kPageBytes = 16ULL << 10U;
constexpr uint32_t kMaxRequestBytes = 1U << 20U;
/// As on AWS: the largest operation, and the size from which sequential requests count as parts of one.
constexpr double kOperationBytes = 256 << 10;
constexpr uint32_t kMinMergedBytes = 32U << 10U;
/// So much of an unused limit is saved up, in write latencies.
constexpr double kBurstLatencies = 100;

/// Shared with volume.py, which sets the first five and reads the others.
struct Panel {
    double operations_per_second;  ///< 0: no limits and no latency
    double bytes_per_second;
    double write_seconds;
    double read_seconds;
    double should_erase;
    double operations;
    double writes;
    double written_bytes;
    double read_bytes;
};

struct Transfer {
    uint64_t id;
    uint64_t position;
    uint32_t bytes;
    bool is_read;
};

double seconds_now() {
    return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch())
        .count();
}

/// Only pages that were written take memory. Page 0 of the pool stays zero.
class Pages {
public:
    Pages()
        : pool_(static_cast<char*>(::mmap(nullptr,
                                          kMaxStoredBytes,
                                          PROT_READ | PROT_WRITE,
                                          MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE,
                                          -1,
                                          0))) {
        ::madvise(pool_, kMaxStoredBytes, MADV_HUGEPAGE);
    }
    void erase() {
        std::ranges::fill(places_, 0);
        used_ = 1;
        // In a virtual machine, the first write to a page can take longer than the modelled latency.
        for (uint64_t at = 0; at < kTouchedBytes; at += 4096) pool_[at] = 0;
    }
    /// Empty if the pool is full.
    std::vector<iovec> memory_of(const Transfer& transfer) {
        std::vector<iovec> parts;
        const uint64_t end = transfer.position + transfer.bytes;
        for (uint64_t at = transfer.position; at < end; at += parts.back().iov_len) {
            const uint64_t bytes = std::min(end - at, kPageBytes - at % kPageBytes);
            uint32_t& place = places_[at / kPageBytes];
            if (place == 0 && !transfer.is_read) {
                if (used_ == kMaxStoredBytes / kPageBytes) return {};
                place = used_++;
                if (bytes < kPageBytes) std::memset(pool_ + place * kPageBytes, 0, kPageBytes);
            }
            parts.push_back({pool_ + place * kPageBytes + at % kPageBytes, bytes});
        }
        return parts;
    }

private:
    char* pool_;
    std::vector<uint32_t> places_ = std::vector<uint32_t>(kVolumeBytes / kPageBytes);
    uint32_t used_ = 1;
};

class Limits {
public:
    /// Counts the transfer, and returns when it ends.
    double charge(Panel& panel, const Transfer& transfer) {
        const double operations = operations_of(transfer);
        panel.operations += operations;
        panel.writes += transfer.is_read ? 0 : 1;
        (transfer.is_read ? panel.read_bytes : panel.written_bytes) += transfer.bytes;
        const Panel set = panel;
        const double now = seconds_now();
        if (set.operations_per_second == 0) return operations_paid_ = bytes_paid_ = now;
        const double oldest = now - kBurstLatencies * set.write_seconds;
        operations_paid_ =
            std::max(operations_paid_, oldest) + operations / set.operations_per_second;
        bytes_paid_ = std::max(bytes_paid_, oldest) + transfer.bytes / set.bytes_per_second;
        return std::max({now, operations_paid_, bytes_paid_}) +
               (transfer.is_read ? set.read_seconds : set.write_seconds);
    }

private:
    double operations_of(const Transfer& transfer) {
        auto* stream = std::ranges::find(stream_ends_, transfer.position);
        const bool is_merged = stream != stream_ends_.end() && transfer.bytes >= kMinMergedBytes;
        if (stream == stream_ends_.end()) stream = &stream_ends_[streams_++ % stream_ends_.size()];
        *stream = transfer.position + transfer.bytes;
        const double operations = transfer.bytes / kOperationBytes;
        return is_merged ? operations : std::ceil(operations);
    }

    std::array<uint64_t, 32> stream_ends_{};
    size_t streams_ = 0;
    double operations_paid_ = 0;
    double bytes_paid_ = 0;
};

class Device {
public:
    Device(int fuse, Panel& panel) : fuse_(fuse), panel_(panel) {}

    /// Until the file is unmounted.
    void serve() {
        std::vector<char> request(2UZ * kMaxRequestBytes);
        while (true) {
            const timespec timeout{0, static_cast<long>(finish_due() * 1e9)};
            pollfd ready{fuse_, POLLIN, 0};
            if (::ppoll(&ready, 1, &timeout, nullptr) <= 0) continue;
            if (::read(fuse_, request.data(), request.size()) > 0) {
                handle(*reinterpret_cast<const fuse_in_header*>(request.data()));
            } else if (errno != EAGAIN && errno != EINTR && errno != ENOENT) {
                return;
            }
        }
    }

private:
    void respond(uint64_t id, int error, std::vector<iovec> parts = {}) const {
        fuse_out_header header{sizeof header, -error, id};
        for (const iovec& part : parts) header.len += static_cast<uint32_t>(part.iov_len);
        parts.insert(parts.begin(), {&header, sizeof header});
        // It fails only if the kernel no longer waits for it.
        [[maybe_unused]] const auto sent =
            ::writev(fuse_, parts.data(), static_cast<int>(parts.size()));
    }
    void respond_with(uint64_t id, auto body) const { respond(id, 0, {{&body, sizeof body}}); }

    /// Returns the seconds until the next transfer ends, less than one.
    double finish_due() {
        constexpr double kMaxWait = 0.5;
        for (; !running_.empty(); running_.erase(running_.begin())) {
            const auto& [due, transfer] = *running_.begin();
            if (const double left = due - seconds_now(); left > 0) return std::min(left, kMaxWait);
            if (transfer.is_read) {
                respond(transfer.id, 0, pages_.memory_of(transfer));
            } else {
                respond_with(transfer.id, fuse_write_out{.size = transfer.bytes});
            }
        }
        return kMaxWait;
    }

    void start_transfer(const fuse_in_header& header) {
        if (panel_.should_erase != 0) {
            pages_.erase();
            panel_.should_erase = 0;
        }
        // A read request starts with the same fields.
        const auto* const request = reinterpret_cast<const fuse_write_in*>(&header + 1);
        const Transfer transfer{header.unique, request->offset, request->size,
                                header.opcode == FUSE_READ};
        if (!transfer.is_read) {
            const std::vector<iovec> parts = pages_.memory_of(transfer);
            if (parts.empty()) return respond(transfer.id, ENOSPC);
            const auto* from = reinterpret_cast<const char*>(request + 1);
            for (const iovec& part : parts) {
                std::memcpy(part.iov_base, from, part.iov_len);
                from += part.iov_len;
            }
        }
        running_.emplace(limits_.charge(panel_, transfer), transfer);
    }

    void handle(const fuse_in_header& header) {
        constexpr fuse_init_out kFeatures{
            .major = 7,
            .minor = 31,
            .flags = FUSE_ASYNC_READ | FUSE_ASYNC_DIO | FUSE_BIG_WRITES | FUSE_MAX_PAGES,
            .max_background = 1024,
            .congestion_threshold = 1024,
            .max_write = kMaxRequestBytes,
            .max_pages = kMaxRequestBytes / 4096};
        constexpr fuse_attr_out kAttributes{
            .attr_valid = 86'400,
            .attr = {.ino = 1, .size = kVolumeBytes, .mode = S_IFREG | 0600U, .nlink = 1}};
        switch (header.opcode) {
            case FUSE_READ:
            case FUSE_WRITE: return start_transfer(header);
            case FUSE_INIT: return respond_with(header.unique, kFeatures);
            case FUSE_GETATTR:
            case FUSE_SETATTR: return respond_with(header.unique, kAttributes);
            case FUSE_OPEN: return respond_with(header.unique, fuse_open_out{});
            case FUSE_RELEASE: return respond(header.unique, 0);
            case FUSE_FORGET:
            case FUSE_INTERRUPT: return;
            default: return respond(header.unique, ENOSYS);
        }
    }

    const int fuse_;
    Panel& panel_;
    Pages pages_;
    Limits limits_;
    std::multimap<double, Transfer> running_;
};

}  // namespace

int main(int argc, char** argv) {
    if (argc != 3) return 2;
    void* const panel =
        ::mmap(nullptr, sizeof(Panel), PROT_READ | PROT_WRITE, MAP_SHARED, std::atoi(argv[2]), 0);
    char unused = 0;
    if (panel == MAP_FAILED || ::read(STDIN_FILENO, &unused, 1) != 0) return 1;
    // A real device does not wait for a core.
    ::prctl(PR_SET_TIMERSLACK, 1000);
    ::setpriority(PRIO_PROCESS, 0, -15);
    Device(std::atoi(argv[1]), *static_cast<Panel*>(panel)).serve();
}
