# SPDX-License-Identifier: Apache-2.0
"""Data directories as .tar.xz, and the plain-text lists beside them."""

import lzma
import pathlib
import subprocess
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
MAX_BYTES = 200 * 1024
STORE, SOURCE = "store", "source"
# The same files give the same bytes. Modification times stay, because .ottla-sums names that of
# .kafka_cleanshutdown. Sparse format 0.0 is the one that puts no process id into the names.
TAR_OPTIONS = [
    "--format=posix",
    "--pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime",
    "--sort=name",
    "--owner=0",
    "--group=0",
    "--numeric-owner",
    "--mode=u=rwX,go=rX",
    "--sparse",
    "--sparse-version=0.0",
    "--hole-detection=raw",
]


def pack(directory):
    """The uncompressed tar of the nodes, the remote store and a mirror's source. The zeros of journals become holes."""
    names = sorted(path.name for pattern in ("node-*", STORE, SOURCE) for path in directory.glob(pattern))
    with tempfile.TemporaryDirectory() as copy:
        subprocess.run(["cp", "-a", "--sparse=always", *names, copy], cwd=directory, check=True)
        return subprocess.check_output(["tar", "-c", *TAR_OPTIONS, *names], cwd=copy)


def write(path, tar):
    data = lzma.compress(tar)
    assert len(data) <= MAX_BYTES, f"{path.name} would have {len(data)} bytes"
    path.write_bytes(data)


def unpack(path, directory):
    """Returns the number of nodes."""
    directory.mkdir(exist_ok=True)
    tar = lzma.decompress(path.read_bytes())
    subprocess.run(["tar", "-x", "--no-same-owner", "--warning=no-timestamp"], input=tar, cwd=directory, check=True)
    return len(list(directory.glob("node-*")))


def read_list(path):
    return [line for line in path.read_text().splitlines() if line and not line.startswith("#")]


def rows(lines, kind):
    """The other words of the lines that begin with `kind`."""
    return [words[1:] for words in map(str.split, lines) if words[0] == kind]


def write_list(path, heading, lines):
    path.write_text("".join(f"# {line}\n" for line in heading.splitlines()) + "".join(f"{line}\n" for line in lines))


def files_with(directory, pattern, text):
    return [path for path in directory.glob(pattern) if path.is_file() and text in path.read_bytes()]


def find_missing(directory, patterns):
    return next((f"there is no {pattern}" for pattern in patterns if not any(directory.glob(pattern))), None)


def find_missing_metadata(directory, keys):
    missing = [key for key in keys if not files_with(directory, "node-1/__cluster_metadata-0/*.log", key)]
    return f"the metadata log lacks {missing}" if missing else None


def state_files(directory, pattern):
    """The journals, pending files or shared commits of all nodes: in the guard, or hidden as before 0.6.0."""
    return [*directory.glob(f"*/ottla-journal/{pattern}"), *directory.glob(f"*/.ottla-{pattern}")]


def is_in_state_files(directory, pattern, text):
    return any(text in path.read_bytes() for path in state_files(directory, pattern))


def is_only_in_journals(directory, text):
    return is_in_state_files(directory, "journal-*", text) and not files_with(directory, "*/*/*.log", text)
