# SPDX-License-Identifier: Apache-2.0
"""usage: build_test.py CMAKE COMPILER [TEST]...

The commands that CMake generates follow the user's choices, and the compiler reports an ignored Result."""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
CMAKE, COMPILER = sys.argv[1:3]
# The environment of a package build has its own.
CHOICES = {"CXXFLAGS", "CPPFLAGS", "LDFLAGS", "CMAKE_BUILD_TYPE"}


def commands(*options, **variables):
    """Of the files that become the program."""
    inherited = {name: value for name, value in os.environ.items() if name not in CHOICES}
    with tempfile.TemporaryDirectory() as tree:
        subprocess.run(
            [CMAKE, "-S", ROOT, "-B", tree, *options],
            env=inherited | {"CXX": COMPILER} | variables,
            stdout=subprocess.DEVNULL,
            check=True,
        )
        entries = json.loads(pathlib.Path(tree, "compile_commands.json").read_text())
    return [entry["command"] for entry in entries if re.search(r" -o (src/\S*)", entry["command"])
            or entry["directory"].startswith(f"{tree}/src")]


def levels(lines):
    return {(re.findall(r" (-O\w)", line) or ["-O0"])[-1] for line in lines}


class Flags(unittest.TestCase):
    def test_the_default_is_optimized_and_hardened_without_planted_bugs(self):
        lines = commands()
        self.assertEqual(levels(lines), {"-O1", "-O2"})
        for line in lines:
            self.assertRegex(line, "-fstack-protector-strong.*-D_FORTIFY_SOURCE=2")
            self.assertRegex(line, " -fcf-protection | -mbranch-protection=standard ")
            self.assertNotRegex(line, "PLANTED_BUGS| -w | -Werror ")

    def test_the_build_type_is_obeyed(self):
        self.assertEqual(levels(commands("-DCMAKE_BUILD_TYPE=Debug")), {"-O0"})
        self.assertEqual(levels(commands("-DCMAKE_BUILD_TYPE=MinSizeRel")), {"-Os"})

    def test_the_flags_of_a_packager_are_not_overridden(self):
        lines = commands(CXXFLAGS="-g -O3 -fstack-protector-all", CPPFLAGS="-D_FORTIFY_SOURCE=3")
        self.assertEqual(levels(lines), {"-O3"})
        for line in lines:
            self.assertEqual(re.findall(r"stack-protector\S*", line), ["stack-protector-all"])
            self.assertEqual(re.findall(r"FORTIFY_SOURCE\S*", line), ["FORTIFY_SOURCE=3"])

    def test_unity_builds_and_precompiled_headers_can_be_switched_off(self):
        lines = commands("-DCMAKE_UNITY_BUILD=OFF", "-DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON")
        self.assertGreaterEqual(len(lines), len(list(ROOT.glob("src/**/*.cc"))))
        self.assertEqual([line for line in lines if "cmake_pch" in line or "/Unity/" in line], [])


class Warnings(unittest.TestCase):
    def test_a_result_that_is_ignored_is_reported(self):
        statements = ["status();", "result();"]
        if "clang" in subprocess.check_output([COMPILER, "--version"], text=True):  # GCC 14 misses these.
            statements += ["co_await later();", "co_await event.wait();"]
        source = f"""#include "ottla/sync.h"
            ottla::Status status();
            ottla::Result<int> result();
            ottla::Task<ottla::Result<int>> later();
            ottla::Task<> ignore(ottla::Event& event) {{ {" ".join(statements)} co_return; }}"""
        command = [COMPILER, "-std=c++23", "-fsyntax-only", f"-I{ROOT}/include", "-x", "c++", "-"]
        done = subprocess.run(command, input=source, capture_output=True, text=True, check=True)
        self.assertEqual(done.stderr.count("-Wunused-result"), len(statements), done.stderr)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
