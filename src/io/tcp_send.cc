// SPDX-License-Identifier: Apache-2.0
#include "io/tcp_send.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "io/mapped_files.h"

namespace ottla::io {

namespace {

constexpr size_t kPiecesPerSend = 1024;  // IOV_MAX on Linux.
/// A thread that copies inside the kernel is in the way of whoever wakes up on its core: a mebibyte would be
/// for 100 to 300 us.
constexpr size_t kBytesPerCall = 256UZ * 1024;
using Pieces = Chain::Pieces;

void advance(const Pieces& pieces, SendPlace& place, size_t sent) {
    sent += place.of_piece;
    while (place.piece < pieces.size() && sent >= pieces[place.piece].size()) {
        sent -= pieces[place.piece++].size();
    }
    place.of_piece = sent;
}

ssize_t send_once(int descriptor, const Pieces& pieces, const SendPlace& place, size_t at_most) {
    if (const Buffer& first = pieces[place.piece]; is_mapped(first)) {
        return send_mapped(descriptor, first, place.of_piece,
                           std::min(first.size() - place.of_piece, at_most));
    }
    int flags = MSG_DONTWAIT | MSG_NOSIGNAL;
    std::array<iovec, kPiecesPerSend> vectors;
    size_t count = 0;
    size_t bytes = 0;
    for (size_t i = place.piece; i < pieces.size() && count < vectors.size() && bytes < at_most;
         ++i) {
        if (is_mapped(pieces[i])) {
            flags |= MSG_MORE;
            break;
        }
        const size_t skip = i == place.piece ? place.of_piece : 0;
        const size_t size = std::min(pieces[i].size() - skip, at_most - bytes);
        vectors[count++] = {const_cast<std::byte*>(pieces[i].data()) + skip, size};
        bytes += size;
    }
    msghdr message{};
    message.msg_iov = vectors.data();
    message.msg_iovlen = count;
    return ::sendmsg(descriptor, &message, flags);
}

}  // namespace

Sent send_pieces(int descriptor, const Chain& chain, SendPlace& place, size_t at_most) {
    const Pieces& pieces = chain.pieces();
    Sent outcome;
    while (place.piece < pieces.size()) {
        if (outcome.bytes == at_most) {
            outcome.end = Sent::End::limit;
            return outcome;
        }
        const ssize_t sent =
            send_once(descriptor, pieces, place, std::min(at_most - outcome.bytes, kBytesPerCall));
        if (sent >= 0) {
            outcome.bytes += static_cast<size_t>(sent);
            advance(pieces, place, static_cast<size_t>(sent));
        } else if (errno == EAGAIN) {
            outcome.end = Sent::End::blocked;
            return outcome;
        } else if (errno != EINTR) {
            outcome.end = Sent::End::failed;
            outcome.error = errno;
            return outcome;
        }
    }
    return outcome;
}

uint64_t acknowledged_bytes_of(int descriptor) {
    // The beginning of the kernel's tcp_info. The C library's copy ends before this field, and the two headers clash.
    struct {
        std::array<uint64_t, 15> earlier_fields;
        uint64_t bytes_acked;
    } info{};
    socklen_t size = sizeof(info);
    return ::getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 ? info.bytes_acked : 0;
}

}  // namespace ottla::io
