# SPDX-License-Identifier: Apache-2.0
"""Hatchling's build hook: puts the program into the wheel.

package.py names a folder of finished files in OTTLA_WHEEL_FILES, and their platform in OTTLA_WHEEL_PLATFORM. Otherwise
the hook builds the release, which then uses this machine's libraries.
"""

import os
import platform
import subprocess
import sys
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class ProgramHook(BuildHookInterface):  # type: ignore[type-arg]
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if version == "editable":
            sys.exit("Ottla has no editable installation: run pip install without -e")
        if platform.system() != "Linux":
            return  # A team's requirements install everywhere, and a Cluster says why it cannot start.
        if files := os.environ.get("OTTLA_WHEEL_FILES"):
            build_data["force_include"][files] = "ottla"
            tag = os.environ["OTTLA_WHEEL_PLATFORM"]
        else:
            if subprocess.run([f"{self.root}/dev", "build", "release", "ottla"], check=False).returncode != 0:
                sys.exit("building Ottla failed; the lines above say why")
            build_data["force_include"][f"{self.root}/build/release/ottla"] = "ottla/bin/ottla"
            tag = f"linux_{platform.machine()}"
        build_data.update(tag=f"py3-none-{tag}", pure_python=False)
