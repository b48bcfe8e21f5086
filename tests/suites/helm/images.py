# SPDX-License-Identifier: Apache-2.0
"""The project's image without Docker: the steps of docker/Dockerfile run in a chroot, and the results become layers."""

import hashlib
import io
import json
import pathlib
import platform
import re
import shutil
import tarfile
import tempfile

from tests.support.debian_packages import debian_mirror
from tests.support.harness import run

ROOT = pathlib.Path(__file__).resolve().parents[3]
DOCKERFILE = (ROOT / "docker/Dockerfile").read_text().replace("\\\n", " ")


def instruction(name):
    return re.search(rf"(?m)^{name} (.*)", DOCKERFILE)[1]


def base_layer(cache):
    """Debian with the Dockerfile's packages, pruned. It is kept until those steps change."""
    steps = instruction("RUN") + "\n" + (ROOT / "docker/prune").read_text()
    layer = cache / f"image-base-{hashlib.sha256(steps.encode()).hexdigest()[:12]}.tar"
    if not layer.exists():
        with tempfile.TemporaryDirectory() as root:
            pathlib.Path(root).chmod(0o755)
            private = ["unshare", "--mount"]
            run(*private, "debootstrap", "--variant=minbase", "bookworm", root, debian_mirror(), timeout=1800)
            run(*private, "chroot", root, "bash", "-ec", steps, timeout=1800)
            run("tar", "-C", root, "-cf", f"{layer}.new", ".")
        pathlib.Path(f"{layer}.new").rename(layer)
    return layer


def program_layer(base, program, folder):
    """What docker/install adds to the base."""
    for name in ("changes", "work", "root"):
        (folder / name).mkdir(parents=True)
    built = folder / "changes/built"
    shutil.copytree(ROOT / "docker", built / "docker")
    shutil.copy(ROOT / "LICENSE", built)
    run("strip", "-o", str(built / "docker/ottla"), str(program))
    script = f"""cd {folder}; mount -t overlay -o lowerdir={base},upperdir=changes,workdir=work overlay root
        chroot root /built/docker/install /built; rm -r root/built; tar -C changes -cf layer.tar ."""
    run("unshare", "--mount", "bash", "-ec", script)
    return folder / "layer.tar"


def write_archive(path, base, programs):
    """As `docker save` writes it. `programs` has the names of each program's image."""
    with tempfile.TemporaryDirectory() as temporary, tarfile.open(path, "w") as archive:

        def add_json(name, value):
            member, data = tarfile.TarInfo(name), json.dumps(value).encode()
            member.size = len(data)
            archive.addfile(member, io.BytesIO(data))
            return name

        def add_layer(layer):
            with open(layer, "rb") as content:
                digest = "sha256:" + hashlib.file_digest(content, "sha256").hexdigest()
            archive.add(layer, digest)
            return digest

        def add_image(names, layers, config):
            architecture = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
            rootfs = {"type": "layers", "diff_ids": layers}
            image = {"architecture": architecture, "os": "linux", "config": config, "rootfs": rootfs}
            manifest.append({"Config": add_json(f"{len(manifest)}.json", image), "RepoTags": names, "Layers": layers})

        manifest, debian, unpacked = [], add_layer(base), pathlib.Path(temporary, "base")
        unpacked.mkdir()
        run("tar", "-C", str(unpacked), "-xf", str(base))
        add_image(["registry.test/sandbox:1"], [debian], {"Entrypoint": ["/bin/sleep", "infinity"]})
        config = {
            "Env": instruction("ENV").split(),
            "Volumes": {volume: {} for volume in instruction("VOLUME").split()},
            "WorkingDir": "/home/appuser",
        }
        for number, (program, names) in enumerate(programs.items()):
            layer = program_layer(unpacked, program, pathlib.Path(temporary, str(number)))
            add_image(names, [debian, add_layer(layer)], config)
        add_json("manifest.json", manifest)
