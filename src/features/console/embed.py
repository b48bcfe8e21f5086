# SPDX-License-Identifier: Apache-2.0
"""embed.py OUTPUT FILE...: writes the C++ source that holds the console's files (assets.h)."""
import pathlib
import sys

TYPES = {".html": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8",
         ".js": "text/javascript; charset=utf-8", ".svg": "image/svg+xml"}


def row(path: pathlib.Path) -> str:
    content = path.read_bytes()
    escaped = "".join(f"\\{byte:03o}" for byte in content)
    return f'    {{"{path.name}", "{TYPES[path.suffix]}", {{"{escaped}", {len(content)}}}}},\n'


def main(output: str, *files: str) -> None:
    rows = "".join(row(path) for path in sorted(map(pathlib.Path, files)) if path.suffix in TYPES)
    pathlib.Path(output).write_text(
        '#include "features/console/assets.h"\n\nnamespace ottla::console {\n\n'
        f"constexpr Asset kAssets[] = {{\n{rows}}};\n\n"
        "std::span<const Asset> assets() { return kAssets; }\n\n}  // namespace ottla::console\n", encoding="ascii")


if __name__ == "__main__":
    main(*sys.argv[1:])
