# SPDX-License-Identifier: Apache-2.0
"""What a guest boots: one of Debian's kernels, and a root with busybox, the modules and one program."""

import dataclasses
import lzma
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

from tests.support import harness
from tests.support.debian_packages import Release

HERE = pathlib.Path(__file__).resolve().parent
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "ottla/kernels")
MODULES = ("crc32c_generic", "virtio_pci", "virtio_blk", "virtio_net")
FILE_SYSTEMS = ("ext4", "xfs", "btrfs")


@dataclasses.dataclass(frozen=True)
class Kernel:
    version: str
    release: str
    package: str
    architecture: str = "amd64"
    page_kib: int = 4


LINUX_5_10 = Kernel("5.10", "bullseye", "linux-image-cloud-amd64")
LINUX_6_1 = Kernel("6.1", "bookworm", "linux-image-cloud-amd64")
ARM64_4K = Kernel("6.1", "bookworm", "linux-image-cloud-arm64", "arm64")
ARM64_16K = Kernel("6.12", "trixie", "linux-image-arm64-16k", "arm64", page_kib=16)


def load_order(names, files, order):
    """Adds each module's content to `order`, after those that it needs. A module without a file is built in."""
    for name in (name.replace("-", "_") for name in names):
        if name in files and name not in order:
            content = files[name].read_bytes()
            content = lzma.decompress(content) if files[name].suffix == ".xz" else content
            load_order(re.search(rb"\0depends=([^\0]*)", content)[1].decode().split(","), files, order)
            order[name] = content
    return order


def download(kernel):
    """Returns a folder of the user's cache with `vmlinuz`, `busybox`, and a folder of modules for each file system."""
    kept = CACHE / f"{kernel.release}-{kernel.package}"
    if kept.exists():
        return kept
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE) as folder:
        release = Release(kernel.release, folder, kernel.architecture)
        files = release.unpack(release.first_dependency(kernel.package), "busybox-static")
        made = pathlib.Path(folder, "made")
        made.mkdir()
        shutil.copy(next(files.glob("boot/vmlinuz-*")), made / "vmlinuz")
        shutil.copy(next(files.glob("**/bin/busybox")), made)
        modules = {file.name.split(".")[0].replace("-", "_"): file for file in files.rglob("*.ko*")}
        for file_system in FILE_SYSTEMS:
            (made / file_system).mkdir()
            for number, (name, content) in enumerate(load_order([*MODULES, file_system], modules, {}).items()):
                (made / file_system / f"{number:02}-{name}.ko").write_bytes(content)
        made.rename(kept)
    return kept


def libraries(kernel, program):
    """Yields each library's path in the guest, and its file here. Those of arm64 are below $QEMU_LD_PREFIX."""
    if kernel.architecture == "arm64":
        prefix, ldd = os.environ["QEMU_LD_PREFIX"], ["qemu-aarch64", "-E", "LD_TRACE_LOADED_OBJECTS=1"]
    else:
        prefix, ldd = "", ["ldd"]
    # For a static program, ldd fails and names nothing.
    linked = harness.run(*ldd, program, check=False).stdout.decode()
    for name, path in re.findall(r"(?m)^\s*(?:(\S+) => )?(/\S+)", linked):
        yield f"lib/{name}" if name else path.lstrip("/"), prefix + path.removeprefix(prefix)


def pack_root(kernel, file_system, program, archive, empty_folders=()):
    kept = download(kernel)
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        shutil.copytree(kept / file_system, root / "modules")
        for name, file in [("init", HERE / "init"), ("bin/busybox", kept / "busybox"), *libraries(kernel, program)]:
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, root / name)
        for path in empty_folders:
            (root / path.relative_to("/")).mkdir(parents=True, exist_ok=True)
        strip = "aarch64-linux-gnu-strip" if kernel.architecture == "arm64" else "strip"
        harness.run(strip, "-o", str(root / "program"), program)
        names = "\n".join(str(path.relative_to(root)) for path in sorted(root.rglob("*"))).encode()
        with open(archive, "wb") as output:
            subprocess.run(["cpio", "--quiet", "-o", "-H", "newc"], input=names, stdout=output, cwd=root, check=True)
