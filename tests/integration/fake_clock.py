# SPDX-License-Identifier: Apache-2.0
"""A clock that a test steps, and that libfaketime shows to one process."""

import glob
import pathlib
import shutil
import subprocess

# Asio lets a timer expire at once by setting it to the absolute time of 1 ns. libfaketime shifts that value too, and
# the timer then never expires, so this call has to go past it.
REAL_TIMERS = """
#include <sys/syscall.h>
#include <unistd.h>
int timerfd_settime(int fd, int flags, const void* value, void* old) {
    return syscall(SYS_timerfd_settime, fd, flags, value, old);
}
"""


class FakeClock:
    def __init__(self, directory, *, monotonic=False):
        """With `monotonic`, a step also moves the monotonic clock, so the process's timers expire."""
        self.file = pathlib.Path(directory, "clock")
        self.options = (
            ["FAKETIME_NO_CACHE=1"] if monotonic else ["FAKETIME_CACHE_DURATION=1", "FAKETIME_DONT_FAKE_MONOTONIC=1"]
        )
        self.real_timers = pathlib.Path(directory, "real_timers.so")
        compiler = shutil.which("cc") or shutil.which("clang-19")
        command = [compiler, "-shared", "-fPIC", "-o", self.real_timers, "-x", "c", "-"]
        subprocess.run(command, input=REAL_TIMERS, text=True, check=True)
        self.set(0)

    def wrap(self, command):
        library = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0]
        preload = f"LD_PRELOAD={self.real_timers} {library}"
        return ["env", preload, f"FAKETIME_TIMESTAMP_FILE={self.file}", *self.options, *command]

    def set(self, seconds_ahead):
        new = self.file.with_suffix(".new")
        new.write_text(f"{seconds_ahead:+d}\n", encoding="utf-8")
        new.replace(self.file)


def remove_shared_memory(pid):
    """libfaketime removes it only when the process exits by itself."""
    for path in pathlib.Path("/dev/shm").glob(f"*faketime_*_{pid}"):
        path.unlink()


def with_clock(test, node):
    """Gives the node a clock of its own from its next start on."""
    clock = FakeClock(node.directory)
    plain = node.command
    node.command = lambda: clock.wrap(plain())
    spawn = node.spawn

    def spawn_and_clean_up():
        events = spawn()
        test.addCleanup(remove_shared_memory, node.process.pid)
        return events

    node.spawn = spawn_and_clean_up
    return clock
