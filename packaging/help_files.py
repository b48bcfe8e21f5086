# SPDX-License-Identifier: Apache-2.0
"""Writes the manual page and the bash, zsh and fish completion from what the program prints as its help.

usage: help_files.py PROGRAM FOLDER [KAFKA_TOOL]...
"""

import dataclasses
import os
import pathlib
import re
import subprocess
import sys
import time

# The other commands connect to a broker, and take the options that the overview lists.
OFFLINE = {"start", "storage", "inspect", "audit", "profile"}


@dataclasses.dataclass
class Command:
    name: str
    summary: str
    usage: str
    actions: list[str]
    options: list[str]


def output_of(program: str, *words: str, name: str = "ottla") -> str:
    return subprocess.run([name, *words], executable=program, check=True, capture_output=True, text=True).stdout


def options_in(text: str) -> list[str]:
    return re.findall(r"--[a-z][a-z-]*", text)


def actions_in(name: str, usage: str) -> list[str]:
    """The first word of each alternative of `ottla NAME a | b X | c|d Y`, if it is a literal."""
    actions: list[str] = []
    for rest in re.findall(rf"(?m)^(?:usage:)? +ottla {name} (.*)", usage):
        for alternative in rest.split(" | "):
            if literal := re.fullmatch(r"\[?([a-z][a-z|-]*)\]?", alternative.split()[0]):
                actions += literal[1].split("|")
    return sorted(set(actions))


def read_commands(program: str) -> list[Command]:
    _, table, notes = output_of(program, "help").split("\n\n")
    common = [option for option in options_in(notes) if option != "--help"]
    commands = []
    for line in table.splitlines():
        name, summary = line.split(maxsplit=1)
        usage = output_of(program, "help", name)
        options = {"--help", *options_in(usage.split("\n\n")[0]), *([] if name in OFFLINE else common)}
        commands.append(Command(name, summary, usage, actions_in(name, usage), sorted(options)))
    names = [command.name for command in commands]
    return [
        *commands,
        Command("help", "print the usage of a command", "usage: ottla help [COMMAND]", names, []),
        Command("version", "print the version", "usage: ottla version", [], []),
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


def shell_cases(commands: list[Command]) -> str:
    """Branches of a `case` that set `actions` and `options`, for bash and zsh."""
    return "\n".join(
        f"        {one.name}) actions='{' '.join(one.actions)}' options='{' '.join(one.options)}' ;;"
        for one in commands
    )


def option_values(commands: list[Command]) -> dict[str, str]:
    """The options that take one of a few words, with those words."""
    found = re.findall(r"(--[a-z-]+) ([a-z][\w-]*(?:\|[\w-]+)+)", "".join(one.usage for one in commands))
    return {option: values.replace("|", " ") for option, values in [*found, ("--output", "table|json")]}


def value_cases(commands: list[Command], program: str) -> str:
    """Branches of a `case` over the two previous words that set `values`, for bash and zsh."""
    profiles = f"""$({program} profile list 2>/dev/null | awk 'NR > 1 {{ print $1 }}')"""
    lines = [f"        *' {option}') values='{values}' ;;" for option, values in option_values(commands).items()]
    return "\n".join([*lines, f"        *' --profile' | 'profile use' | 'profile remove') values={profiles} ;;"])


def bash_completion(commands: list[Command]) -> str:
    return f"""# bash completion for ottla, generated from its help.
_ottla() {{
    local current=${{COMP_WORDS[COMP_CWORD]}} actions='' options='' values='' offered=''
    case "${{COMP_WORDS[COMP_CWORD > 1 ? COMP_CWORD - 2 : 0]}} ${{COMP_WORDS[COMP_CWORD - 1]}}" in
{value_cases(commands, '"${COMP_WORDS[0]}"')}
    esac
    case ${{COMP_WORDS[1]}} in
{shell_cases(commands)}
    esac
    if (( COMP_CWORD == 1 )); then offered='{" ".join(one.name for one in commands)}'
    elif [[ -n $values ]]; then offered=$values
    elif [[ $current == -* ]]; then offered=$options
    elif (( COMP_CWORD == 2 )); then offered=$actions
    fi
    mapfile -t COMPREPLY < <(compgen -W "$offered" -- "$current")
}}
complete -o default -F _ottla ottla
"""


def zsh_completion(commands: list[Command]) -> str:
    return f"""#compdef ottla
# zsh completion for ottla, generated from its help.
local actions='' options_of_command='' values=''
case "$words[CURRENT-2] $words[CURRENT-1]" in
{value_cases(commands, "$words[1]")}
esac
case $words[2] in
{shell_cases(commands).replace(" options=", " options_of_command=")}
esac
if (( CURRENT == 2 )); then compadd -- {" ".join(one.name for one in commands)}
elif [[ -n $values ]]; then compadd -- ${{=values}}
elif [[ $PREFIX == -* ]]; then compadd -- ${{=options_of_command}}
elif (( CURRENT == 3 )); then compadd -- ${{=actions}} || _files
else _files
fi
"""


def fish_completion(commands: list[Command]) -> str:
    lines = [
        "# fish completion for ottla, generated from its help.",
        'function __ottla_is; set -l words (commandline -opc); test "$words[2]" = $argv[1]; end',
        "function __ottla_at; test (count (commandline -opc)) = $argv[1]; end",
        "function __ottla_profiles; ottla profile list 2>/dev/null | awk 'NR > 1 { print $1 }'; end",
    ]
    values = option_values(commands) | {"--profile": "(__ottla_profiles)"}
    for one in commands:
        summary = one.summary.replace("\\", "\\\\").replace("'", "\\'")
        lines.append(f"complete -c ottla -f -n '__ottla_at 1' -a {one.name} -d '{summary}'")
        if one.actions:
            files = "" if one.name in OFFLINE else " -f"
            when = f"__ottla_is {one.name}; and __ottla_at 2"
            lines.append(f"complete -c ottla{files} -n '{when}' -a '{' '.join(one.actions)}'")
        for option in one.options:
            choices = f" -x -a '{values[option]}'" if option in values else ""
            lines.append(f"complete -c ottla -n '__ottla_is {one.name}' -l {option[2:]}{choices}")
    when = "__ottla_is profile; and __ottla_at 3; and __fish_seen_subcommand_from use remove"
    lines.append(f"complete -c ottla -f -n '{when}' -a '(__ottla_profiles)'")
    return "\n".join(lines) + "\n"


def main(program: str, folder: str, *tools: str) -> None:
    commands = read_commands(program)
    files = {
        "ottla.1": manual_page(program, commands, sorted(tools)),
        "ottla.bash": bash_completion(commands),
        "_ottla": zsh_completion(commands),
        "ottla.fish": fish_completion(commands),
    }
    for name, text in files.items():
        pathlib.Path(folder, name).write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
