# SPDX-License-Identifier: Apache-2.0
"""A DNS server for the nodes of a test, on an address of the test's own network. It knows A records only."""
import select
import socket
import struct
import threading

TYPE_A = 1
NO_ERROR, NO_SUCH_NAME = 0x8180, 0x8183


class NameServer(threading.Thread):
    """`records` maps a name to its addresses. Names in `ignored` get no response; with `is_silent`, no name does."""

    def __init__(self, address, records):
        super().__init__(daemon=True)
        self.records, self.ignored, self.is_silent = records, set(), False
        self.ending = threading.Event()
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((address, 53))
        self.start()

    def close(self):
        self.ending.set()
        self.join()
        self.socket.close()

    def run(self):
        while not self.ending.is_set():
            if select.select([self.socket], [], [], 0.1)[0]:
                query, client = self.socket.recvfrom(512)
                if response := self.respond(query):
                    self.socket.sendto(response, client)

    def respond(self, query):
        labels, at = [], 12
        while length := query[at]:
            labels.append(query[at + 1:at + 1 + length].decode())
            at += 1 + length
        name, (kind,) = ".".join(labels), struct.unpack_from(">H", query, at + 1)
        if self.is_silent or name in self.ignored:
            return None
        addresses = self.records.get(name, []) if kind == TYPE_A else []
        flags = NO_ERROR if name in self.records else NO_SUCH_NAME
        answers = b"".join(struct.pack(">HHHIH", 0xC00C, TYPE_A, 1, 0, 4) + socket.inet_aton(one) for one in addresses)
        return query[:2] + struct.pack(">HHHHH", flags, 1, len(addresses), 0, 0) + query[12:at + 5] + answers
