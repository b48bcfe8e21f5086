// SPDX-License-Identifier: Apache-2.0
#include "io/tcp_send.h"

#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <cerrno>

namespace ottla::io {

namespace {

constexpr size_t kPiecesPerSend = 1024;  // IOV_MAX on Linux.
/// A thread that copies inside the kernel is in the way of whoever wakes up on its core: a mebibyte would be
/// for 100 to 300 us.
constexpr size_t kBytesPerCall = 256UZ * 1024;
using Pieces = std::vector<Buffer>;

void advance(const Pieces& pieces, SendPlace& place, size_t sent) {
    sent += place.of_piece;
    while (place.piece < pieces.size() && sent >= pieces[place.piece].size()) {
        sent -= pieces[place.piece++].size();
    }
    place.of_piece = sent;
}

const BlockHome::FileOrigin* file_origin_of(const Buffer& piece) {
    const BlockHome* const home = piece.block()->home();
    return home == nullptr ? nullptr : home->file_origin();
}

ssize_t send_from_file(int descriptor, const Buffer& piece, size_t skip, size_t at_most) {
    const BlockHome::FileOrigin& file = *file_origin_of(piece);
    auto position =
        static_cast<off_t>(file.position + skip) + (piece.data() - piece.block()->data());
    const ssize_t sent =
        ::sendfile(descriptor, file.descriptor, &position, std::min(piece.size() - skip, at_most));
    if (sent != 0) return sent;
    errno = EIO;  // The file was truncated.
    return -1;
}

ssize_t send_once(int descriptor, const Pieces& pieces, const SendPlace& place, size_t at_most) {
    if (file_origin_of(pieces[place.piece]) != nullptr) {
        return send_from_file(descriptor, pieces[place.piece], place.of_piece, at_most);
    }
    int flags = MSG_DONTWAIT | MSG_NOSIGNAL;
    std::array<iovec, kPiecesPerSend> vectors;
    size_t count = 0;
    size_t bytes = 0;
    for (size_t i = place.piece; i < pieces.size() && count < vectors.size() && bytes < at_most;
         ++i) {
        if (file_origin_of(pieces[i]) != nullptr) {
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

}  // namespace ottla::io
