# SPDX-License-Identifier: Apache-2.0
"""A broker in a virtual machine. Its clients run outside, so they outlive a power cut."""

import os
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile

import harness
from cached_disk import CachedDisk
from debian_packages import Release

HERE = pathlib.Path(__file__).resolve().parent
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "ottla/kernels")
RELEASES = {"5.10": "bullseye", "6.1": "bookworm"}
MODULES = ("crc32c_generic", "virtio_pci", "virtio_blk", "virtio_net", "ext4", "xfs")
# Newer tools turn on features that Linux 5.10 lacks.
MKFS = {
    "ext4": "mkfs.ext4 -qF -O ^orphan_file -E lazy_itable_init=0,lazy_journal_init=0",
    "xfs": "mkfs.xfs -qf -i nrext64=0",
}
DISK_BYTES = 4 << 30
# The processor is emulated.
LIMIT_SECONDS = harness.START_LIMIT_SECONDS = 600


def load_order(names, files, order):
    """Appends each module's file to `order`, after those that it needs. A module without a file is built in."""
    for name in names:
        file = files.get(name.replace("-", "_"))
        if file is not None and file not in order:
            needed = re.search(rb"\0depends=([^\0]*)", file.read_bytes())[1].decode()
            load_order(needed.split(","), files, order)
            order.append(file)
    return order


def download(version):
    """Returns a folder of the user's cache with `vmlinuz`, and a `root` that has busybox and the modules."""
    kept = CACHE / version
    if kept.exists():
        return kept
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE) as folder:
        release = Release(RELEASES[version], folder)
        files = release.unpack(release.first_dependency("linux-image-cloud-amd64"), "busybox-static")
        made = pathlib.Path(folder, "made")
        for name in ("bin", "modules"):
            (made / "root" / name).mkdir(parents=True)
        shutil.copy(next(files.glob("boot/vmlinuz-*")), made / "vmlinuz")
        shutil.copy(files / "bin/busybox", made / "root/bin")
        modules = {file.stem.replace("-", "_"): file for file in files.rglob("*.ko")}
        for number, file in enumerate(load_order(MODULES, modules, [])):
            shutil.copy(file, made / f"root/modules/{number:02}-{file.name}")
        made.rename(kept)
    return kept


def pack_root(kernel, archive):
    """Adds the program and the libraries that it is linked with."""
    with tempfile.TemporaryDirectory() as folder:
        root = shutil.copytree(kernel / "root", pathlib.Path(folder, "root"))
        shutil.copy(HERE / "init", root)
        harness.run("strip", "-o", str(root / "ottla"), harness.OTTLA)
        (root / "lib").mkdir()
        # For a static program, ldd fails and names nothing.
        linked = harness.run("ldd", harness.OTTLA, check=False).stdout.decode()
        for name, path in re.findall(r"(?m)^\s*(?:(\S+) => )?(/\S+)", linked):
            copy = root / "lib" / name if name else root / path.lstrip("/")
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(path, copy)
        names = "\n".join(str(path.relative_to(root)) for path in sorted(root.rglob("*"))).encode()
        with open(archive, "wb") as output:
            pack = [root / "bin/busybox", "cpio", "-o", "-H", "newc"]
            subprocess.run(pack, input=names, stdout=output, cwd=root, check=True)


class Guest(harness.Broker):
    """`start` boots the machine. `stop` and `cut_power` end it."""

    def __init__(self, version, file_system):
        super().__init__("ottla.shards=2")
        self.overrides += [f"listeners=PLAINTEXT://:{self.port}", f"advertised.listeners=PLAINTEXT://{self.address}"]
        self.data = "/disk/data"
        self.kernel, self.file_system = download(version), file_system
        self.root, self.serial_port, image = (f"{self.directory}/{name}" for name in ("root", "serial", "image"))
        pack_root(self.kernel, self.root)
        with open(image, "wb") as file:
            file.truncate(DISK_BYTES)
        harness.run(*MKFS[file_system].split(), image)
        self.disk = CachedDisk(image)

    def __exit__(self, *error):
        super().__exit__(*error)
        self.disk.close()

    def command(self):
        options = "console=ttyS0 quiet mitigations=off nowatchdog tsc=reliable panic=-1 LD_LIBRARY_PATH=/lib"
        return [
            *"qemu-system-x86_64 -accel tcg,thread=multi -cpu qemu64 -smp 2 -m 1024".split(),
            *"-nodefaults -display none -no-reboot -serial file:/dev/stdout".split(),
            *("-serial", f"unix:{self.serial_port},server=on,wait=off"),
            *("-kernel", str(self.kernel / "vmlinuz"), "-initrd", self.root),
            *("-append", " ".join([options, "--", self.file_system, *super().command()[1:]])),
            *("-netdev", f"user,id=net,restrict=on,hostfwd=tcp:{self.address}-:{self.port}"),
            *("-device", "virtio-net-pci,netdev=net,romfile="),
            *("-drive", f"if=none,id=disk,format=raw,cache=writeback,file=nbd:unix:{self.disk.address}"),
            *("-device", "virtio-blk-pci,drive=disk"),
        ]

    def start(self):
        self.disk.power_on()
        super().start()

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
