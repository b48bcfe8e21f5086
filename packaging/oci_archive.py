# SPDX-License-Identifier: Apache-2.0
"""Turns what `docker save` wrote into an OCI archive that `docker load` reads too.

Docker before 25 saves no OCI layout, and skopeo's conversion would drop the image's health check.
"""

import gzip
import hashlib
import json
import tarfile
from pathlib import Path

MEDIA_TYPE = "application/vnd.oci.image"


def write_layout(saved: Path, name: str, folder: Path) -> None:
    """Fills the new `folder` with the archive's files. `name` is REPOSITORY:TAG."""
    (folder / "blobs/sha256").mkdir(parents=True)

    def add_blob(kind: str, content: bytes) -> dict[str, object]:
        digest = hashlib.sha256(content).hexdigest()
        (folder / "blobs/sha256" / digest).write_bytes(content)
        return {"mediaType": f"{MEDIA_TYPE}.{kind}", "digest": f"sha256:{digest}", "size": len(content)}

    def path_of(blob: dict[str, object]) -> str:
        return f"blobs/{blob['digest']}".replace(":", "/")

    with tarfile.open(saved) as archive:

        def read(member: str) -> bytes:
            file = archive.extractfile(member)
            assert file is not None, f"{member} is no file"
            return file.read()

        (image,) = json.loads(read("manifest.json"))
        config = add_blob("config.v1+json", read(image["Config"]))
        # The containerd image store saves layers that are already compressed.
        layers = [
            add_blob("layer.v1.tar+gzip", layer if layer.startswith(b"\x1f\x8b") else gzip.compress(layer, 6, mtime=0))
            for layer in map(read, image["Layers"])
        ]
    manifest = {"schemaVersion": 2, "mediaType": f"{MEDIA_TYPE}.manifest.v1+json", "config": config, "layers": layers}
    entry = add_blob("manifest.v1+json", json.dumps(manifest).encode())
    entry["annotations"] = {"org.opencontainers.image.ref.name": name}
    files = {
        "oci-layout": {"imageLayoutVersion": "1.0.0"},
        "index.json": {"schemaVersion": 2, "manifests": [entry]},
        "manifest.json": [{"Config": path_of(config), "RepoTags": [name], "Layers": list(map(path_of, layers))}],
    }
    for file, content in files.items():
        (folder / file).write_text(json.dumps(content))
