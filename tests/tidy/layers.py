# SPDX-License-Identifier: Apache-2.0
"""Who may include whom: the table of docs/ARCHITECTURE.md as a rule that fails."""

from source import module_of, rule

_CORES = {"base", "protocol", "records", "storage", "raft", "metadata", "controller", "replication", "security",
          "client", "peers", "audit", "health", "remote", "schemas"}

# module -> modules it may include besides itself and include/. A new module needs a row here.
ALLOWED = {
    "include": set(),
    "base": set(),
    "protocol": {"base"},
    "health": {"base", "protocol"},
    "records": {"base"},
    "schemas": {"base"},
    "security": {"base"},
    "audit": {"base", "protocol", "security"},
    "storage": {"base", "records"},
    "metadata": {"base", "protocol"},
    "client": {"base", "protocol", "records", "security", "schemas"},
    "raft": {"base", "protocol", "records"},
    "controller": {"base", "protocol", "records", "metadata", "security", "audit"},
    "peers": {"base", "protocol", "records", "metadata", "controller", "client"},
    "replication": {"base", "protocol", "records", "metadata", "storage"},
    "remote": {"base", "protocol", "records", "storage", "metadata", "security", "client"},
    "config": _CORES,
    "shard": _CORES | {"config"},
    "coordinator": {"base", "protocol", "records", "metadata", "replication", "storage", "config", "shard"},
    "server": _CORES | {"config", "shard"},
    "http": {"base"},
    "contracts": {"protocol", "records", "replication", "shard", "coordinator", "config", "controller", "health",
                  "metadata", "remote", "schemas"},
    "web": _CORES | {"config", "shard", "server", "http", "contracts"},
    # The row of every features/NAME.
    "features": _CORES | {"config", "shard", "coordinator", "server", "http", "contracts", "web"},
    "node": _CORES | {"config", "shard", "server", "http", "contracts", "web", "features"},
    "io": {"base"},
    "app": _CORES | {"config", "coordinator", "features", "node", "io"},
}

# Rooms of a module, from the ground up: each may include those before it.
ROOMS = {"storage": ("segment", "journal", "disk", "state", "read", "flush", "log", "load", "move", "upkeep", "directory"),
         "node": ("lifecycle", "quorum", "directories", "partitions", "membership", "metadata", "listeners", "audit")}

# One file of a module may go further than its module: the driver of a pure core writes its log.
EXTRA = {
    "src/raft/driver": {"storage"},
    "src/raft/raft": {"storage"},  # the epochs of its log are kept as those of every log
    "src/raft/metadata_": {"storage"},
    "src/raft/format": {"storage"},
    "src/io/tls.cc": {"security"},  # handshakes and renewals judge certificates by the same code
    "src/audit/file_sink": {"storage"},
    "src/controller/decision_batches": {"raft"},
    "src/controller/driver": {"raft"},
    "src/controller/image_replay": {"raft"},
    "src/controller/proposer": {"raft"},
    "src/controller/snapshotter": {"raft"},
}

# Third-party headers and the only places that may include them (path prefixes).
THIRD_PARTY = {
    "boost/": ("src/base/json.cc", "src/http/request_parser.cc", "src/io/"),
    "liburing.h": ("src/io/write_ring",),
    "google/protobuf/": ("src/schemas/protobuf/",),
    "protozero/": ("src/features/telemetry/otlp.cc",),
    "curl/": ("src/io/curl_",),
    "expat.h": ("src/remote/store/xml.cc",),
    "pcre2.h": ("src/security/java_regex.cc",),
    "unicase.h": ("src/security/java_regex.cc",),
    "openssl/": ("src/io/", "src/base/base64.cc", "src/security/", "tests/unit/security/"),
    "sasl/": ("src/io/gssapi_session",),
    "gssapi/": ("src/io/gssapi_session",),
    "spdlog/": ("src/app/daemon/log_queue",),
    "yaml-cpp/": ("src/app/common/yaml",),
    "zstd": ("src/records/codec", "tests/unit/records/"),
    "lz4": ("src/records/codec", "tests/unit/records/"),
    "snappy": ("src/records/codec", "src/records/snappy_framing", "tests/unit/records/"),
    "zlib.h": ("src/records/codec", "tests/unit/records/"),
    "isa-l/": ("src/records/fast_gzip.cc", "tests/unit/records/"),
    "re2/": ("src/coordinator/topic_pattern", "src/security/principal_rules", "src/app/common/config_providers",
             "src/schemas/protobuf/encoder",
             "src/schemas/json/patterns.cc"),
    "xxhash.h": ("src/features/groups/cluster_facts", "tests/sim/random.cc"),
    "gtest/": ("tests/",),
    "gmock/": ("tests/",),
    "benchmark/": ("bench/",),
}

# System and standard headers that stand for a clock, a device, a thread or a lock: only the outer shell.
_OUTER = ("src/io/", "src/app/", "tests/unit/io/", "tests/unit/app/", "tests/integration/", "tests/suites/crash/", "bench/")
IMPURE = {
    name: _OUTER
    for name in (
        "thread", "mutex", "condition_variable", "shared_mutex", "future", "semaphore", "latch", "barrier",
        "stop_token", "random", "iostream", "fstream", "filesystem", "regex", "unistd.h", "fcntl.h",
        "pthread.h", "signal.h", "csignal", "poll.h", "netdb.h", "dirent.h", "ctime", "time.h")
}
# A failed CHECK must not block on a full standard error.
IMPURE["poll.h"] += ("src/base/check.cc",)
IMPURE["atomic"] = _OUTER + ("include/ottla/buffer.h", "src/base/metrics",
                             "include/ottla/metrics.h", "src/storage/segment/directory_sync.h")
IMPURE["sys/auxv.h"] = ("src/base/crc32c.cc",)  # It asks which instructions the processor has.
IMPURE["ctime"] = _OUTER + ("tests/sim/sim_main.cc",)  # It times runs from outside.
_IMPURE_FOLDERS = ("sys/", "netinet/", "arpa/", "linux/")
# Tests may look at the real disk (golden files, temporary folders).
_TEST_ONLY_ALLOWED = {"filesystem", "fstream", "iostream"}

PORTS = {"ottla/runtime.h", "ottla/file.h", "ottla/transport.h", "ottla/object_store.h", "ottla/ports.h"}


@rule("layer")
def layers(tree):
    for source in tree.cpp("src", "include"):
        module = source.module
        row = module and module.split("/")[0]
        if row not in ALLOWED:
            yield source.path, 1, f"module '{module}' has no row in tests/tidy/layers.py"
            continue
        allowed = set(ALLOWED[row])
        for prefix, more in EXTRA.items():
            if source.path.startswith(prefix):
                allowed |= more
        for line, name, is_system in source.includes:
            if is_system or "/" not in name:
                continue
            target = module_of(name)
            if name == "shard/shard.h" and row not in ("shard", "node"):
                yield source.path, line, "only node may include the Shard: take its services (shard/services.h)"
            if target in ("ottla", module):
                continue
            if target.split("/")[0] not in allowed:
                yield source.path, line, f"{module} may not include {target} (\"{name}\")"


@rule("room")
def rooms(tree):
    for source in tree.cpp("src"):
        order = ROOMS.get(source.module)
        if order is None:
            continue
        room = source.path.split("/")[2]
        if source.module == "node" and source.path.count("/") == 2:
            continue  # These files put the rooms together.
        if room not in order:
            yield source.path, 1, f"{source.module} has rooms ({', '.join(order)}), and this is in none"
            continue
        for line, name, is_system in source.includes:
            parts = name.split("/")
            if is_system or parts[0] != source.module:
                continue
            if parts[1] not in order[:order.index(room) + 1]:
                yield source.path, line, f"{room} may not include what is above it (\"{name}\")"


@rule("io-is-private")
def io_is_private(tree):
    """Whatever is tested or simulated must not depend on the real backend."""
    for source in tree.cpp("tests"):
        if source.path.startswith(("tests/unit/io/", "tests/unit/app/", "tests/suites/crash/", "tests/integration/")):
            continue
        for line, name, _ in source.includes:
            if name.startswith("io/"):
                yield source.path, line, f"only tests/unit/io, tests/unit/app and tests/suites/crash may include \"{name}\""


@rule("third-party")
def third_party(tree):
    for source in tree.cpp():
        for line, name, is_system in source.includes:
            if not is_system:
                continue
            for prefix, places in THIRD_PARTY.items():
                if name.startswith(prefix) and not source.path.startswith(places):
                    yield source.path, line, f"<{name}> belongs to {', '.join(places)}"
            places = IMPURE.get(name, _OUTER if name.startswith(_IMPURE_FOLDERS) else None)
            if places is None or source.path.startswith(places):
                continue
            if source.folder == "tests" and name in _TEST_ONLY_ALLOWED:
                continue
            yield source.path, line, f"<{name}> belongs to {', '.join(places[:2])}"


def _reaches_port(tree, source, seen):
    """The chain of includes from source to a port, or None."""
    for _, name, is_system in source.includes:
        if is_system:
            continue
        if name in PORTS:
            return [name]
        target = tree.resolve(name)
        if target is None or target.path in seen:
            continue
        seen.add(target.path)
        chain = _reaches_port(tree, target, seen)
        if chain:
            return [name] + chain
    return None


def _is_marked_pure(source):
    return "pure" in source.head


@rule("pure")
def pure(tree):
    """`// pure` holds for the header, for all it includes, and for the .cc that implements it."""
    for source in tree.cpp("src", "include"):
        header = tree.by_path.get(source.path[:-3] + ".h") if source.suffix == ".cc" else None
        if not _is_marked_pure(source) and not (header and _is_marked_pure(header)):
            continue
        chain = _reaches_port(tree, source, {source.path})
        if chain:
            yield source.path, 1, f"marked pure but reaches a port: {' -> '.join(chain)}"
