# SPDX-License-Identifier: Apache-2.0
"""docs/PROTOCOL.md: the table of APIs and their versions, with a link to each schema."""

from language import FOREVER


def span(bounds):
    return f"{bounds[0]}" if bounds[0] == bounds[1] else f"{bounds[0]}-{bounds[1]}"


def page(schema):
    out = [INTRODUCTION.strip(), "", "## APIs", "", TABLE_NOTE.strip(), "",
           "| key | API | versions | flexible from | listeners |", "|---:|---|---|---|---|"]
    for api in schema.apis:
        stable = (api.versions[0], min(api.versions[1], api.unstable - 1))
        flexible = "never" if api.flexible == FOREVER else api.flexible
        out.append(f"| {api.key} | [{api.name}](../src/protocol/schema/{api.file}.msg) | {span(stable)} | {flexible} | "
                   f"{', '.join(api.listeners)} |")
    gone = ", ".join(f"{key} {name}" for key, name in schema.retired)
    out += ["", f"These keys have no version left: {gone}."]
    return "\n".join(out) + "\n"


INTRODUCTION = """
# The protocol

Ottla has the messages of Apache Kafka 4.4.0. Their fields, and those of the metadata and coordinator records, are in
[the schemas](../src/protocol/schema), whose notation [language.py](../src/protocol/generator/language.py) explains.
`src/protocol/generate.py --docs` writes this page from them.

## Decoding and encoding

- From its first flexible version on, a message has compact lengths, and each structure ends with tagged fields (KIP-482).
  Unknown tags are skipped and dropped. The size of a tag must be that of its value.
- The decoder checks the [limits](LIMITS.md#requests) before it allocates. An array cannot have more elements than the
  remaining bytes can hold. All elements of a message may take 1 MiB of memory, plus 8 bytes for each byte of the message.
- A null that a version cannot express is written as an empty value.
- The server ignores bytes after the last field of a request, as Kafka does. `ottla inspect message` reports them as an error.

`ottla inspect message` prints a message as Kafka's JSON converters do: names in camelCase, UUIDs in URL-safe base64, bytes in
base64, and tagged fields only if they differ from their default. Unlike Kafka, it also shows record payloads.

## Tests

`tests/unit/golden` has the bytes that Kafka's own classes wrote for every version of every message: filled, with nulls and
with defaults. Decoding and encoding must give the same bytes. For a new Kafka release, change the schemas, raise the version in
`tests/unit/golden/pom.xml`, run `tests/unit/golden/capture.sh`, and then run the tests.
"""

TABLE_NOTE = """
The table lists what the codec supports; a broker's ApiVersions response lists what it serves. Produce 0 to 2 are advertised
but refused, because old versions of librdkafka infer the support for compression from that range (KAFKA-18659).
"""
