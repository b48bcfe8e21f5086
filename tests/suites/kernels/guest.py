# SPDX-License-Identifier: Apache-2.0
"""A broker in a virtual machine. Its clients run outside, so they outlive a power cut."""

import socket

from tests.suites.kernels.cached_disk import CachedDisk
from tests.suites.kernels.guest_files import download, pack_root
from tests.support import harness

# QEMU's command, and the guest's names of two serial ports: its console, and the one that takes commands.
MACHINES = {
    "amd64": ("qemu-system-x86_64 -cpu qemu64 -device isa-serial,chardev=commands,index=1", "ttyS0", "ttyS1"),
    "arm64": ("qemu-system-aarch64 -M virt -cpu neoverse-n1 -device pci-serial,chardev=commands", "ttyAMA0", "ttyS0"),
}
# Newer tools turn on features that Linux 5.10 lacks.
MKFS = {
    "ext4": "mkfs.ext4 -qF -O ^orphan_file -E lazy_itable_init=0,lazy_journal_init=0",
    "xfs": "mkfs.xfs -qf -i nrext64=0",
    "btrfs": "mkfs.btrfs -qf --sectorsize {page_kib}k",
}
DISK_BYTES = 4 << 30
# The processor is emulated.
LIMIT_SECONDS = harness.broker.START_LIMIT_SECONDS = 600


class Guest(harness.Broker):
    """`start` boots the machine. `stop` and `cut_power` end it."""

    EMPTY_FOLDERS = ()

    def __init__(self, kernel, file_system, program=harness.OTTLA):
        super().__init__("ottla.shards=2")
        self.overrides += [f"listeners=PLAINTEXT://:{self.port}", f"advertised.listeners=PLAINTEXT://{self.address}"]
        self.data = "/disk/data"
        self.kernel, self.file_system = kernel, file_system
        self.root, self.serial_port, image = (f"{self.directory}/{name}" for name in ("root", "serial", "image"))
        pack_root(kernel, file_system, program, self.root, self.EMPTY_FOLDERS)
        with open(image, "wb") as file:
            file.truncate(DISK_BYTES)
        harness.run(*MKFS[file_system].format(page_kib=kernel.page_kib).split(), image)
        self.disk = CachedDisk(image)

    def __exit__(self, *error):
        super().__exit__(*error)
        self.disk.close()

    def arguments(self):
        """Of the program."""
        return super().command()[1:]

    def command(self):
        machine, console, commands = MACHINES[self.kernel.architecture]
        options = f"console={console} quiet mitigations=off nowatchdog tsc=reliable panic=-1 LD_LIBRARY_PATH=/lib"
        return [
            *machine.split(),
            *"-accel tcg,thread=multi -smp 2 -m 1024".split(),
            *"-nodefaults -display none -no-reboot -serial file:/dev/stdout".split(),
            *("-chardev", f"socket,id=commands,path={self.serial_port},server=on,wait=off"),
            *("-kernel", str(download(self.kernel) / "vmlinuz"), "-initrd", self.root),
            *("-append", " ".join([options, "--", self.file_system, commands, *self.arguments()])),
            *("-netdev", f"user,id=net,restrict=on,hostfwd=tcp:{self.address}-:{self.port}"),
            *("-device", "virtio-net-pci,netdev=net,romfile="),
            *("-drive", f"if=none,id=disk,format=raw,cache=writeback,file=nbd:unix:{self.disk.address}"),
            *("-device", "virtio-blk-pci,drive=disk"),
        ]

    def start(self):
        self.disk.power_on()
        super().start()
        self.wait_for_log(f"the kernel is {self.kernel.version}.")
        self.wait_for_log(f"its pages have {self.kernel.page_kib} kB")

    def cut_power(self, choose):
        self.kill()
        return self.disk.power_off(choose)

    def stop(self, once="true"):
        """Shuts down cleanly as soon as the shell command `once` succeeds in the guest."""
        before = len(self.lines)
        with socket.socket(socket.AF_UNIX) as serial_port:
            serial_port.connect(self.serial_port)
            serial_port.sendall(f"{once}\n".encode())
            self.process.wait(LIMIT_SECONDS)
        self.cut_power(oldest)
        assert any("has stopped cleanly" in line for line in self.lines[before:]), "the broker did not stop cleanly"


def oldest(contents):
    """Only what was flushed survives."""
    return contents[0]
