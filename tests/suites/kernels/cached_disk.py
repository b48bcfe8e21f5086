# SPDX-License-Identifier: Apache-2.0
"""A disk with a volatile write cache, served to QEMU over NBD. Killing QEMU alone would lose nothing that it wrote."""

import contextlib
import os
import socket
import struct
import threading

BLOCK_BYTES = 4096
REQUEST = struct.Struct(">IHH8sQI")  # magic, flags, command, cookie, position, length
REPLY_MAGIC, OPTION_REPLY_MAGIC = 0x67446698, 0x3E889045565A9
READ, WRITE, DISCONNECT, FLUSH = range(4)
FIXED_NEWSTYLE, NO_ZEROES = 1, 2
HAS_FLAGS, SEND_FLUSH = 1, 4
EXPORT_NAME, UNSUPPORTED = 1, (1 << 31) + 1


def take(stream, size):
    data = stream.read(size)
    if len(data) < size:
        raise ConnectionError("QEMU has ended")
    return data


class CachedDisk:
    def __init__(self, image):
        self.file = os.open(image, os.O_RDWR)
        self.address = f"{image}.socket"
        self.listener = socket.create_server(self.address, family=socket.AF_UNIX)
        self.honours_flushes = True
        # For each block that was written since the last flush, what it held before each of those writes.
        self.earlier = {}
        self.server = None
        self.stops_at_flush = self.has_stopped = False

    def close(self):
        self.listener.close()
        os.close(self.file)

    def power_on(self):
        """Serves one run of QEMU."""
        self.stops_at_flush = self.has_stopped = False
        self.server = threading.Thread(target=self._serve, daemon=True)
        self.server.start()

    def stop_at_next_flush(self):
        """The disk then responds no more, with as much in its cache as it ever has."""
        self.stops_at_flush = True

    def power_off(self, choose):
        """After QEMU has ended. `choose` picks what survives of a block from its contents, the oldest first.
        Returns how many blocks have lost a write."""
        self.server.join()
        lost = 0
        for position, contents in self.earlier.items():
            newest = os.pread(self.file, BLOCK_BYTES, position)
            survivor = choose([*contents, newest])
            os.pwrite(self.file, survivor, position)
            lost += survivor != newest
        self.earlier.clear()
        return lost

    def _serve(self):
        connection, _ = self.listener.accept()
        with contextlib.suppress(ConnectionError), connection, connection.makefile("rb") as stream:
            self._negotiate(connection, stream)
            while True:
                _, _, command, cookie, position, length = REQUEST.unpack(take(stream, REQUEST.size))
                if command == DISCONNECT:
                    return
                if command == FLUSH and self.stops_at_flush:
                    self.has_stopped = True
                    stream.read()
                elif command == WRITE:
                    self._write(position, take(stream, length))
                elif command == FLUSH and self.honours_flushes:
                    self.earlier.clear()
                data = os.pread(self.file, length, position) if command == READ else b""
                connection.sendall(struct.pack(">II8s", REPLY_MAGIC, 0, cookie) + data)

    def _negotiate(self, connection, stream):
        connection.sendall(b"NBDMAGICIHAVEOPT" + struct.pack(">H", FIXED_NEWSTYLE | NO_ZEROES))
        take(stream, 4)
        while True:
            _, option, length = struct.unpack(">QII", take(stream, 16))
            take(stream, length)
            if option == EXPORT_NAME:
                break
            connection.sendall(struct.pack(">QIII", OPTION_REPLY_MAGIC, option, UNSUPPORTED, 0))
        connection.sendall(struct.pack(">QH", os.fstat(self.file).st_size, HAS_FLAGS | SEND_FLUSH))

    def _write(self, position, data):
        for block in range(position - position % BLOCK_BYTES, position + len(data), BLOCK_BYTES):
            self.earlier.setdefault(block, []).append(os.pread(self.file, BLOCK_BYTES, block))
        os.pwrite(self.file, data, position)
