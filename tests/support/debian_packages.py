# SPDX-License-Identifier: Apache-2.0
"""Unpacks packages of any Debian release, from the mirror that this machine's apt uses. It installs nothing."""

import os
import pathlib
import re
import subprocess

KEYS = "/usr/share/keyrings/debian-archive-keyring.gpg"


def debian_mirror():
    """None on a machine whose apt has no source of Debian."""
    command = ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages", "Label: Debian"]
    return next(iter(subprocess.check_output(command, text=True).split()), None)


class Release:
    """Keeps its package lists and downloads in `folder`."""

    def __init__(self, name, folder, architecture=None):
        self.folder = pathlib.Path(folder)
        (self.folder / "sources.list").write_text(f"deb [signed-by={KEYS}] {debian_mirror()} {name} main\n")
        (self.folder / "lists/partial").mkdir(parents=True)
        options = {
            "Dir::Etc::SourceList": self.folder / "sources.list",
            "Dir::Etc::SourceParts": "-",
            "Dir::State::Lists": self.folder / "lists",
            "Dir::State::Status": os.devnull,
            "Dir::Cache": self.folder,
            "APT::Sandbox::User": "root",
        }
        if architecture:
            options |= {"APT::Architecture": architecture, "APT::Architectures": architecture}
        self.options = [f"-o{option}={value}" for option, value in options.items()]
        subprocess.run(["apt-get", "-qq", *self.options, "update"], check=True)

    def first_dependency(self, package):
        listed = subprocess.check_output(["apt-cache", *self.options, "show", package], text=True)
        return re.search(r"(?m)^Depends: ([^\s,]+)", listed)[1]

    def unpack(self, *packages):
        """Returns the folder that has their files."""
        subprocess.run(["apt-get", "-qq", *self.options, "download", *packages], cwd=self.folder, check=True)
        for package in self.folder.glob("*.deb"):
            subprocess.run(["dpkg", "-x", package, self.folder / "files"], check=True)
        return self.folder / "files"
