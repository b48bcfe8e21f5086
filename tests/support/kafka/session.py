# SPDX-License-Identifier: Apache-2.0
"""Session: sends the requests of one scenario to one broker and records the answers in a form that can be compared.

What a broker chooses freely (ids, ports, paths, the time) is replaced by a name. Setup goes through `prepare`, which
must succeed and is not recorded.
"""
import copy
import hashlib
import itertools
import re
import struct
import time
import uuid

from tests.integration import messages
from tests.integration.messages import NO_ID, Codec, Connection, error_codes

CLOSED = "closed"
UNKNOWN_ID = uuid.UUID(int=0x1234 << 64 | 0x5678)
CONCURRENT_TRANSACTIONS = 51
DAY_MS = 86_400_000
# Tagged fields that Ottla acts on and Kafka skips.
OTTLA_FIELDS = ("ottla_log_epoch", "ottla_rewinds", "ottla_trash", "ottla_undelete_id", "ottla_purged_id",
                "ottla_max_clients", "ottla_clients_of", "ottla_clock")
# Apache Kafka answers these before its broker has applied the change.
CHANGE_METADATA = {"CreateTopics", "DeleteTopics", "CreatePartitions", "AlterConfigs", "IncrementalAlterConfigs",
                   "AlterClientQuotas", "AlterUserScramCredentials", "CreateAcls", "DeleteAcls", "UpdateFeatures",
                   "CreateDelegationToken", "RenewDelegationToken", "ExpireDelegationToken"}
BARRIER = {"entity_type": "client-id", "entity_name": "barrier"}
BARRIER_VALUES = itertools.count(1)


def boundary_values(field, value):
    """{description: value} to try in place of one scalar."""
    if field.type == "bool":
        return {not value: not value}
    if field.type == "float64":
        return {number: number for number in (-1.0, 0.0, 0.5, 1e30)}
    if field.type in messages.NUMBERS:
        most = (1 << 8 * struct.calcsize(messages.NUMBERS[field.type]) - 1) - 1
        if field.name == "producer_id":  # Small ones belong to other producers.
            return {-1: -1, "max": most}
        return {0: 0, "next": min(value + 1, most), "max": most} | ({} if field.type[0] == "u" else {-1: -1, -9: -9})
    if field.type == "uuid":
        return {"zero": NO_ID, "unknown": UNKNOWN_ID}
    if field.type == "string":
        value = value or ""
        return {"empty": "", "other": value + "-other", "illegal": value + " /ü", "long": value + "x" * 300}
    return {"empty": b"", "garbage": b"\xff" * 70}


def variations(codec, values, fields, path=()):
    """(path, description, value) for each way to change one field of a request."""
    for field in codec.present(fields):
        here, value = (*path, field.name), values.get(field.name, codec.default(field))
        if codec.nullable(field) and value is not None:
            yield here, "null", None
        if field.array:
            if value != []:
                yield here, "none", []
            if not value:
                continue
            yield here, "twice", [*value, value[0]]
            here, value = (*here, 0), value[0]
        if not field.is_struct:
            yield from ((here, *pair) for pair in boundary_values(field, value).items() if pair[1] != value)
        elif field.name in values and value is not None:
            yield from variations(codec, value, codec.message.structs[field.type], here)


def changed(values, path, value):
    values = inner = copy.deepcopy(values)
    for step in path[:-1]:
        inner = inner[step]
    inner[path[-1]] = value
    return values


def advertised(broker):
    """{API: (oldest, newest)}; Produce is advertised from version 0 and served from 3."""
    apis = {api.key: api for api in messages.APIS.values()}
    rows = messages.Connection(broker.port).call("ApiVersions", 0, {})["api_keys"]
    return {api.name: (max(row["min_version"], api.versions[0]), row["max_version"])
            for row in rows for api in [apis[row["api_key"]]]}


class Session:
    def __init__(self, broker, name, ranges=None):
        self.broker, self.name, self.ranges = broker, name, ranges or advertised(broker)
        self.answers = {}
        self.names = {}
        self.counter = itertools.count()
        self.setup = self.connect()
        self.login, self.connection = self.connect, None
        self.cluster_id = self.prepare("DescribeCluster", {})["cluster_id"]

    def connect(self, port=None):
        return Connection(port or self.broker.port, messages.LIMIT_SECONDS)

    def use(self, login):
        """Recorded requests go over connections that `login()` makes."""
        self.login, self.connection = login, None

    def versions(self, api):
        """All that both brokers serve."""
        return range(self.ranges[api][0], self.ranges[api][1] + 1)

    def ends(self, api):
        return sorted(set(self.ranges[api]))

    def fresh(self):
        """A name that nothing has yet, the same on both brokers."""
        return f"{self.name.replace('_', '-')}-{next(self.counter)}"

    def prepare(self, api, fields, version=None):
        answer = self.setup.succeed(api, self.ranges[api][1] if version is None else version, fields)
        if api in CHANGE_METADATA:
            self.settle()
        return answer

    def wait_for_coordinators(self):
        for kind in (0, 1):
            self.prepare("FindCoordinator", {"coordinator_keys": ["any"], "key_type": kind})
        self.settle()
        for api in ("ListGroups", "ListTransactions", "InitProducerId"):
            self.prepare(api, {})
        return self

    def until(self, api, fields, condition):
        """Asks, without recording, until the answer meets the condition."""
        limit = time.monotonic() + messages.LIMIT_SECONDS
        while not condition(answer := self.setup.call(api, self.ranges[api][1], fields)):
            assert time.monotonic() < limit, f"{api} still answers {answer}"
            time.sleep(0.005)
        return answer

    def settle(self):
        """Returns when the broker has applied all metadata. A first change can become visible while the batch that
        holds it is still being applied; a second one cannot."""
        for value in itertools.islice(BARRIER_VALUES, 2):
            values = [{"key": "producer_byte_rate", "value": value}]
            self.setup.succeed("AlterClientQuotas", 1, {"entries": [{"entity": [BARRIER], "ops": values}]})
            self.until("DescribeClientQuotas", {"components": [{"entity_type": "client-id", "match": "barrier"}]},
                       lambda answer, values=values: [entry["values"] for entry in answer["entries"]] == [values])

    def ask(self, label, api, fields, version=None):
        """Records the answer and returns it; CLOSED if the broker closed the connection instead."""
        version = self.ranges[api][1] if version is None else version
        self.connection = self.connection or self.login()
        limit = time.monotonic() + 5
        try:
            answer = self.connection.call(api, version, fields)
            while CONCURRENT_TRANSACTIONS in error_codes(answer) and time.monotonic() < limit:
                time.sleep(0.01)
                answer = self.connection.call(api, version, fields)
        except ConnectionError:
            self.connection, answer = None, CLOSED
        except TimeoutError:
            self.connection, answer = None, "no answer"
        is_dry = isinstance(fields, dict) and fields.get("validate_only")
        if api in CHANGE_METADATA and 0 in error_codes(answer) and not is_dry:
            self.settle()
        return self.record(label, api, version, answer)

    def begin(self, label, api, fields, version):
        """Sends a request that the broker will hold. Calling the result waits for the answer and records it."""
        connection = self.login()
        connection.request(api, version, fields)
        return lambda: self.record(label, api, version, connection.response(api, version))

    def both(self, label, api, fields):
        """In the oldest and the newest version."""
        for version in self.ends(api):
            self.ask(label, api, fields, version)

    def each(self, label, api, fields):
        for version in self.versions(api):
            self.ask(label, api, fields, version)

    def explore(self, api, request, fixed=(), then=None, also=()):
        """A good request in every version; then, in the oldest and newest version and those in `also`, with one field
        at a time at each boundary, except the fields or `field=value` in `fixed`. A request that changes state is given
        as a function that prepares new state for each attempt. `then(label, good request)` records the effect."""
        make = request if callable(request) else lambda: request
        for version in self.versions(api):
            good = make()
            self.ask("good", api, good, version)
            if then:
                then(f"after {api} v{version} good", good)
        for version in [*self.ends(api), *also]:
            codec = Codec(api + "Request", version)
            for path, what, _ in list(variations(codec, make(), codec.message.fields)):
                steps = [step for step in path if step != 0]
                if {steps[-1], f"{steps[-1]}={what}"} & {"timeout_ms", *OTTLA_FIELDS, *fixed}:
                    continue
                good, label = make(), f"{'.'.join(steps)}={what}"
                value = next(one[2] for one in variations(codec, good, codec.message.fields) if one[:2] == (path, what))
                self.ask(label, api, changed(good, path, value), version)
                if then:
                    then(f"after {api} v{version} {label}", good)

    def record(self, label, api, version, answer):
        case = f"{api} v{version} {self.name}: {label}"
        unique = next(name for n in itertools.count(1) if (name := case + f" #{n}" * (n > 1)) not in self.answers)
        self.answers[unique] = self.normal("", answer)
        return answer

    def normal(self, name, value):
        if isinstance(value, dict):
            return {key: self.normal(key, inner) for key, inner in value.items()}
        if isinstance(value, list):
            return [self.normal(name, inner) for inner in value]
        if isinstance(value, uuid.UUID):
            return {NO_ID: "zero", UNKNOWN_ID: "unknown"}.get(value) or self.names.get(value, "ID")
        if name in ("hmac", "token_id") and value:
            return "SECRET"
        if isinstance(value, bytes):
            return self.batches(value) if name == "records" else value.hex()
        if isinstance(value, str):
            value = self.names.get(value, value).replace(self.broker.directory, "DIRECTORY")
            if name == "member_id":
                value = re.sub(r"^[\w-]{21}[AQgw]$", "ID", value)
            return re.sub(r"[0-9a-f]{8}-[-0-9a-f]{27}", "ID", value).replace(self.cluster_id, "CLUSTER")
        if name == "producer_id" and 0 <= value < 1 << 40:
            return self.names.get(value, "PRODUCER")
        if name == "session_id" and value:
            return "SESSION"
        if name == "subscription_id" and value:
            return "SUBSCRIPTION"
        if name == "port":
            return {self.broker.port + n: f"PORT+{n}" for n in range(3)}.get(value, value)
        if "time" in name and abs(days := round((value - time.time() * 1000) / DAY_MS)) < 30:
            return f"NOW+{days}d"
        return value

    def batches(self, data):
        """The header fields of each record batch, and a digest of its records."""
        names = ("base_offset length leader_epoch magic attributes last_offset_delta first_timestamp max_timestamp "
                 "producer_id producer_epoch base_sequence count").split()
        found = []
        while len(data) >= 61 and len(data) >= (size := 12 + struct.unpack_from(">i", data, 8)[0]):
            header = dict(zip(names, struct.unpack_from(">qiib4xhiqqqhii", data)))
            found.append(self.normal("", header) | {"digest": hashlib.sha256(data[61:size]).hexdigest()[:12]})
            data = data[size:]
        return {"batches": found, "partial_bytes": len(data)}
