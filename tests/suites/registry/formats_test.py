# SPDX-License-Identifier: Apache-2.0
"""Gives generated schemas and records to src/schemas (schema_tool.cc), to Apache Avro's Java library, and to protoc and
its Python runtime, and compares the results. OTTLA_SEED chooses other cases. Needs Maven Central."""

import base64
import json
import os
import pathlib
import re
import struct
import subprocess
import tempfile
import unittest

from schema_cases import Choices, avro_type, proto_file

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
JARS = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "ottla/avro-1.12.1"
OURS = [ROOT / "build/dev/tests/suites/registry/ottla_schema_tool"]
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{JARS}/*", HERE / "avro/AvroOracle.java"]
SEED = os.environ.get("OTTLA_SEED", "1")


def setUpModule():  # noqa: N802
    packages = ["default-jdk-headless", "maven", "protobuf-compiler", "python3-protobuf"]
    subprocess.run([ROOT / "dev", "install", *packages], check=True)
    subprocess.run([ROOT / "dev", "build", "dev", "ottla_schema_tool"], check=True)
    if not JARS.exists():
        goal = ["dependency:copy-dependencies", f"-DoutputDirectory={JARS}"]
        subprocess.run(["mvn", "-q", "-B", "-f", HERE / "avro/pom.xml", *goal], check=True)


def results(program, cases):
    lines = "".join(json.dumps(case) + "\n" for case in cases).encode()
    printed = subprocess.run(program, input=lines, stdout=subprocess.PIPE, check=True).stdout
    return [json.loads(line) for line in printed.splitlines()]


def avro_text(number, changes=0.0):
    return json.dumps(avro_type(Choices(f"{SEED}:{number}", changes)))


def single_precision(text):
    """Java prints a float with the digits of a double."""
    return json.loads(text, parse_float=lambda digits: struct.pack("f", float(digits)))


class Avro(unittest.TestCase):
    def test_texts_and_verdicts_are_those_of_the_java_library(self):
        cases = [{"type": "AVRO", "schema": avro_text(n, 0.06), "old": avro_text(n)} for n in range(2000)]
        seen = set()
        for case, theirs, ours in zip(cases, results(JAVA, cases), results(OURS, cases), strict=True):
            self.assertEqual(
                (theirs.get("text"), "error" in theirs), (ours.get("text"), "error" in ours), (case, theirs, ours)
            )
            seen |= theirs.keys() & {"error"}
            for direction in theirs.keys() & {"backward", "forward"}:
                if theirs[direction] is None:
                    self.assertTrue(ours[direction], case)
                else:
                    self.assertEqual(set(theirs[direction]), set(ours[direction]), (direction, case))
                    seen.update(theirs[direction] or ["compatible"])
        self.assertEqual(len(seen), 8, f"all six reasons, errors and compatible pairs must occur: {seen}")

    def test_records_have_the_bytes_and_the_json_of_the_java_library(self):
        # Java's generator does not end on every recursive type, and its JSON encoder fails on empty records.
        unsupported = re.compile(r'(?<!"name": )"p\.q\.T|"fields": \[\]|logicalType')
        cases = [{"type": "AVRO", "schema": avro_text(n), "seed": n} for n in range(2000)]
        cases = [case for case in cases if '"fields"' in case["schema"] and not unsupported.search(case["schema"])]
        rows = zip(cases, results(JAVA, cases), strict=True)
        cases = [case | {"decode": java["binary"], "encode": java["json"]} for case, java in rows if "json" in java]
        self.assertGreater(len(cases), 300)
        for case, ours in zip(cases, results(OURS, cases), strict=True):
            self.assertEqual(case["decode"], ours.get("encoded"), (case, ours))
            self.assertEqual(single_precision(case["encode"]), single_precision(ours["decoded"]), case)
            case["encode"] = ours["decoded"]
        self.assertEqual([case["decode"] for case in cases], [ours["encoded"] for ours in results(OURS, cases)])


def compile_proto(text):
    """The descriptors of the imports, and last that of the file."""
    from google.protobuf import descriptor_pb2

    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "default").write_text(text)
        done = subprocess.run(
            ["protoc", "--include_imports", "-o/dev/stdout", "default"], cwd=folder, capture_output=True
        )
    assert done.returncode == 0, (done.stderr, text)
    return list(descriptor_pb2.FileDescriptorSet.FromString(done.stdout).file)


def first_message(files):
    from google.protobuf import descriptor_pool, message_factory

    pool = descriptor_pool.DescriptorPool()
    for file in files:
        pool.Add(file)
    return message_factory.MessageFactory(pool).GetPrototype(
        pool.FindFileByName("default").message_types_by_name["First"]
    )


def meaning(message):
    """What a descriptor says, without the order of its declarations."""
    result = []
    for field, value in message.ListFields():
        for item in value if field.label == field.LABEL_REPEATED else [value]:
            if field.name == "field" and item.HasField("oneof_index"):
                result.append(f"{item.name} in {message.oneof_decl[item.oneof_index].name}")
            if field.name != "oneof_index":
                result.append(f"{field.name}: {meaning(item) if field.message_type else item}")
    return "{" + ", ".join(sorted(result)) + "}"


def as_generated_code_has_it(messages):
    for message in messages:
        as_generated_code_has_it(message.nested_type)
        for field in message.field:
            if not field.json_name.startswith("j"):
                field.ClearField("json_name")


class Protobuf(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.files = [proto_file(Choices(f"{SEED}:{number}")) for number in range(200)]

    def test_printed_files_mean_the_same_to_protoc_and_descriptors_normalize_like_their_texts(self):
        for text, _ in self.files:
            descriptor = compile_proto(text)[-1]
            expected = meaning(descriptor)
            as_generated_code_has_it(descriptor.message_type)
            schemas = [text, base64.b64encode(descriptor.SerializeToString()).decode()]
            written, described = results(OURS, [{"type": "PROTOBUF", "schema": one, "old": text} for one in schemas])
            for style in ("text", "normalized"):
                self.assertEqual(expected, meaning(compile_proto(written[style])[-1]), text)
            self.assertEqual(written["normalized"], described["normalized"])
            self.assertEqual([], described["backward"] + described["forward"], text)

    def test_records_have_the_bytes_and_the_json_of_the_python_runtime(self):
        from google.protobuf import json_format

        for text, value in self.files:
            *imports, descriptor = compile_proto(text)
            message = first_message([*imports, descriptor])
            pool = message.DESCRIPTOR.file.pool
            payload = json_format.Parse(value, message(), descriptor_pool=pool).SerializeToString()
            case = {"type": "PROTOBUF", "schema": text, "format": "serialized", "encode": value}
            (ours,) = results(OURS, [case | {"decode": base64.b64encode(payload).decode()}])
            self.assertEqual(payload, base64.b64decode(ours.get("encoded", "")), (text, value, ours.get("error")))
            # Our descriptor and our JSON must lead to the same bytes again.
            served = first_message([*imports, descriptor.FromString(base64.b64decode(ours["formatted"]))])
            parsed = json_format.Parse(ours["decoded"], served(), descriptor_pool=pool)
            self.assertEqual(payload, parsed.SerializeToString(), (text, ours["decoded"]))


if __name__ == "__main__":
    unittest.main()
