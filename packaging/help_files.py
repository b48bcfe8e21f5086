# SPDX-License-Identifier: Apache-2.0
"""Writes the manual page from what the program prints as its help, and its bash, zsh and fish completion.

usage: help_files.py PROGRAM FOLDER [KAFKA_TOOL]...
"""

import dataclasses
import os
import pathlib
import re
import subprocess
import sys
import time


@dataclasses.dataclass
class Command:
    name: str
    summary: str
    usage: str


def output_of(program: str, *words: str, name: str = "ottla") -> str:
    return subprocess.run([name, *words], executable=program, check=True, capture_output=True, text=True).stdout


def read_commands(program: str) -> list[Command]:
    rows = [line.split(maxsplit=1) for line in output_of(program, "help").split("\n\n")[1].splitlines()]
    return [
        *(Command(name, summary, output_of(program, "help", name)) for name, summary in rows),
        Command("help", "print the usage of a command", "usage: ottla help [COMMAND]"),
        Command("version", "print the version", "usage: ottla version"),
    ]


def roff(text: str) -> str:
    escaped = text.replace("\\", r"\e").replace("-", r"\-").replace("'", r"\(aq")
    return re.sub(r"(?m)^\.", r"\\&.", escaped)


def roff_usage(usage: str) -> str:
    syntax, *details = usage.rstrip().split("\n\n")
    paragraphs = [re.sub(r"(?m)^(usage: | {7})", "", syntax), *details]
    return ".PP\n".join(f".nf\n{roff(paragraph)}\n.fi\n" for paragraph in paragraphs)


def manual_page(program: str, commands: list[Command], tools: list[str]) -> str:
    template = pathlib.Path(__file__).with_name("ottla.1.in").read_text(encoding="utf-8")
    date = time.gmtime(int(os.environ.get("SOURCE_DATE_EPOCH", time.time())))
    parts = {
        "DATE": time.strftime("%Y-%m-%d", date),
        "VERSION": output_of(program, "version"),
        "NOTES": roff(output_of(program, "help").split("\n\n")[-1]),
        "COMMANDS": "".join(f".SS {one.name}\n{roff(one.summary)}\n.PP\n{roff_usage(one.usage)}" for one in commands),
        "TOOLS": "".join(f".SS {roff(tool)}\n{roff_usage(output_of(program, '--help', name=tool))}" for tool in tools),
    }
    return re.sub(r"@([A-Z]+)@", lambda found: parts[found[1]].strip(), template)


def main(program: str, folder: str, *tools: str) -> None:
    commands = read_commands(program)
    files = {
        "ottla.1": manual_page(program, commands, sorted(tools)),
        "ottla.bash": output_of(program, "completion", "bash"),
        "_ottla": output_of(program, "completion", "zsh"),
        "ottla.fish": output_of(program, "completion", "fish"),
    }
    for name, text in files.items():
        pathlib.Path(folder, name).write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
