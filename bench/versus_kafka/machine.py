# SPDX-License-Identifier: Apache-2.0
"""What the figures were taken on, and the memory and CPU of a process, read from /proc."""
import contextlib
import os
import pathlib
import platform
import re
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]


def first_match(pattern, path):
    found = re.search(pattern, pathlib.Path(path).read_text(), re.MULTILINE)
    return found.group(1).strip() if found else ""


def output_of(*words):
    try:
        done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    except OSError:
        return ""
    return done.stdout.strip()


def facts(directory, kafka_jars, program):
    """What a reader needs to compare: the machine and both programs."""
    return {
        "cpu": first_match(r"^model name\s*:\s*(.*)$", "/proc/cpuinfo") or platform.machine(),
        "cpus": len(os.sched_getaffinity(0)),
        "memory_gib": round(int(first_match(r"^MemTotal:\s*(\d+)", "/proc/meminfo")) / 1024 / 1024, 1),
        "kernel": ".".join(platform.release().split(".")[:2]),
        "system": first_match(r'^PRETTY_NAME="?([^"\n]*)', "/etc/os-release"),
        "file_system": output_of("df", "--output=fstype", directory).split("\n")[-1],
        "java": re.search(r'version "(\d+)', output_of("java", "-version"))[1],
        "kafka": next(pathlib.Path(kafka_jars).glob("kafka_2.*.jar")).stem.rsplit("-", 1)[1],
        "ottla": output_of(program, "version").capitalize(),
    }


def device_bytes(directory):
    """All that was written so far to the block device of `directory`; None if it has none of its own."""
    device = os.stat(directory).st_dev
    with contextlib.suppress(OSError):
        fields = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()
        return int(fields[6]) * 512
    return None


def busy_seconds():
    """Seconds of all cores since boot that were not idle."""
    with open("/proc/stat", encoding="ascii") as stat:
        words = [int(word) for word in stat.readline().split()[1:]]
    return (sum(words[:3]) + words[5] + words[6]) / os.sysconf("SC_CLK_TCK")


def memory_mib(pid):
    """Resident and proportional set size."""
    rollup = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text()
    kib = {name: int(value) for name, value in re.findall(r"^(\w+):\s*(\d+) kB", rollup, re.MULTILINE)}
    return kib["Rss"] / 1024, kib["Pss"] / 1024


def compiler_seconds(pid):
    """What a JVM has spent on compiling its code; 0 for any other process. Compiler threads that have ended are missed."""
    seconds = 0
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):
            if "CompilerThre" in (task / "comm").read_text():
                seconds += cpu_seconds(f"{pid}/task/{task.name}")
    return seconds


def cpu_seconds(pid):
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
