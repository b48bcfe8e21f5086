# SPDX-License-Identifier: Apache-2.0
"""refuse.py ERRNO CALL[,CALL...] PROGRAM...: runs a program for which the kernel refuses these system calls.
With the ERRNO 0, they do nothing and return 0."""
import ctypes
import errno
import os
import platform
import struct
import sys

# The numbers on x86-64 and on arm64.
CALLS = {"cachestat": (451, 451), "fallocate": (285, 47), "io_uring_enter": (426, 426), "io_uring_setup": (425, 425),
         "mincore": (27, 232), "preadv2": (327, 286), "sendfile": (40, 71), "statfs": (137, 43), "statx": (332, 291),
         "sync": (162, 81), "sync_file_range": (277, 84), "syncfs": (306, 267), "getrandom": (318, 278)}
LOAD, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06
FAIL, ALLOW = 0x50000, 0x7FFF0000
PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER = 22, 38, 2


def refuse(calls, error):
    code = [(LOAD, 0, 0, 0)]
    for call in calls:
        code += [(JUMP_IF_EQUAL, 0, 1, CALLS[call][platform.machine() == "aarch64"]), (RETURN, 0, 0, FAIL | error)]
    code.append((RETURN, 0, 0, ALLOW))
    instructions = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *one) for one in code))
    program = struct.pack("HP", len(code), ctypes.addressof(instructions))
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) or libc.prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, program):
        sys.exit(f"seccomp: {os.strerror(ctypes.get_errno())}")


if __name__ == "__main__":
    refuse(sys.argv[2].split(","), 0 if sys.argv[1] == "0" else getattr(errno, sys.argv[1]))
    os.execvp(sys.argv[3], sys.argv[3:])
