#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A FUSE file system in memory that, like virtiofsd, ignores the flags of a write: only fsync makes anything durable.

usage: fuse_server.py MOUNT_POINT SURVIVORS

It prints a line when it is mounted. When its standard input ends, the power is cut: it writes what was durable to the
folder SURVIVORS, and exits.
"""

import errno
import os
import pathlib
import stat
import sys

import pyfuse3
import trio

SIZE = 8 << 30


class Node:
    """`content` is the bytes of a file, or the names and inode numbers in a folder."""

    def __init__(self, is_folder):
        self.is_folder = is_folder
        self.content = {} if is_folder else bytearray()
        self.durable = self.content.copy()


class Server(pyfuse3.Operations):
    def __init__(self):
        super().__init__()
        self.nodes = {pyfuse3.ROOT_INODE: Node(True)}

    def find(self, parent, name):
        if name not in self.nodes[parent].content:
            raise pyfuse3.FUSEError(errno.ENOENT)
        return self.nodes[parent].content[name]

    def add(self, parent, name, is_folder):
        inode = max(self.nodes) + 1
        self.nodes[inode] = Node(is_folder)
        self.nodes[parent].content[name] = inode
        return inode

    def export(self, inode, path):
        node = self.nodes[inode]
        if not node.is_folder:
            path.write_bytes(node.durable)
            return
        path.mkdir(exist_ok=True)
        for name, child in node.durable.items():
            self.export(child, path / os.fsdecode(name))

    async def getattr(self, inode, _context=None):
        node, about = self.nodes[inode], pyfuse3.EntryAttributes()
        about.st_ino, about.st_size = inode, len(node.content)
        about.st_mode = (stat.S_IFDIR if node.is_folder else stat.S_IFREG) | 0o755
        return about

    async def setattr(self, inode, wanted, fields, _handle, _context):
        if fields.update_size:
            content = self.nodes[inode].content
            del content[wanted.st_size :]
            content.extend(bytes(wanted.st_size - len(content)))
        return await self.getattr(inode)

    async def lookup(self, parent, name, _context):
        return await self.getattr(self.find(parent, name))

    async def mkdir(self, parent, name, _mode, _context):
        return await self.getattr(self.add(parent, name, True))

    async def create(self, parent, name, _mode, _flags, _context):
        inode = self.add(parent, name, False)
        return pyfuse3.FileInfo(fh=inode), await self.getattr(inode)

    async def open(self, inode, flags, _context):
        if flags & os.O_TRUNC:
            self.nodes[inode].content.clear()
        return pyfuse3.FileInfo(fh=inode)

    async def read(self, inode, position, size):
        return bytes(self.nodes[inode].content[position : position + size])

    async def write(self, inode, position, data):
        content = self.nodes[inode].content
        content.extend(bytes(max(position - len(content), 0)))
        content[position : position + len(data)] = data
        return len(data)

    async def fsync(self, inode, _only_data):
        self.nodes[inode].durable = self.nodes[inode].content.copy()

    async def unlink(self, parent, name, _context):
        self.find(parent, name)
        del self.nodes[parent].content[name]

    async def rename(self, parent, name, new_parent, new_name, _flags, context):
        inode = self.find(parent, name)
        await self.unlink(parent, name, context)
        self.nodes[new_parent].content[new_name] = inode

    async def opendir(self, inode, _context):
        return inode

    async def readdir(self, inode, after, token):
        for name, child in sorted(self.nodes[inode].content.items(), key=lambda entry: entry[1]):
            if child > after and not pyfuse3.readdir_reply(token, name, await self.getattr(child), child):
                return

    async def statfs(self, _context):
        about = pyfuse3.StatvfsData()
        about.f_bsize = about.f_frsize = 4096
        about.f_blocks = about.f_bfree = about.f_bavail = SIZE // 4096
        about.f_namemax = 255
        return about

    async def release(self, _inode):
        pass

    fsyncdir, rmdir, releasedir = fsync, unlink, release


async def serve_until_input_ends():
    async with trio.open_nursery() as tasks:
        tasks.start_soon(pyfuse3.main)
        print("mounted", flush=True)
        await trio.to_thread.run_sync(sys.stdin.read)
        tasks.cancel_scope.cancel()


def main():
    server = Server()
    pyfuse3.init(server, sys.argv[1], set())
    try:
        trio.run(serve_until_input_ends)
        server.export(pyfuse3.ROOT_INODE, pathlib.Path(sys.argv[2]))
    finally:
        pyfuse3.close()


if __name__ == "__main__":
    main()
