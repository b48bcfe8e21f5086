# SPDX-License-Identifier: Apache-2.0
"""Compares two recorded answers field by field, and reads the list of intended differences."""
import collections
import dataclasses
import json
import re

ABSENT = "absent"
# Elements of an array are matched by these fields, because Apache Kafka returns most arrays in hash order.
KEYS = ("api_key name topic topic_name topic_id partition partition_index partition_id index group_id member_id key "
        "transactional_id producer_id resource_type resource_name user feature mechanism entity_type entity principal "
        "operation permission_type pattern_type").split()
# Clients depend on the order of these.
ORDERED = re.compile(r"DescribeTopicPartitions .*|Fetch responses.*|.*synonyms|CreateAcls results|.* filter_results")


def keyed(elements):
    found, seen = {}, collections.Counter()
    for element in elements:
        parts = [element[key] for key in KEYS if key in element and (key != "topic_id" or not element.get("name"))]
        key = ",".join(str(sorted(map(str, part)) if isinstance(part, list) else part) for part in parts)
        seen[key] += 1
        found[key + "'" * (seen[key] - 1)] = element
    return found


def differences(api, kafka, ottla, path=""):
    """(path, Kafka's value, Ottla's value) of each field that differs. The wording of a message is not compared."""
    if isinstance(kafka, dict) and isinstance(ottla, dict):
        for name in kafka | ottla:
            yield from differences(api, kafka.get(name, ABSENT), ottla.get(name, ABSENT), f"{path}.{name}".lstrip("."))
    elif isinstance(kafka, list) and isinstance(ottla, list):
        if all(isinstance(element, dict) for element in kafka + ottla):
            kafka, ottla = keyed(kafka), keyed(ottla)
            for key in kafka | ottla:
                yield from differences(api, kafka.get(key, ABSENT), ottla.get(key, ABSENT), f"{path}[{key}]")
            if ORDERED.fullmatch(f"{api} {path}") and kafka.keys() == ottla.keys() and list(kafka) != list(ottla):
                yield f"{path}.order", list(kafka), list(ottla)
        elif sorted(kafka) != sorted(ottla):
            yield path, kafka, ottla
    elif kafka != ottla and not (path.endswith(("error_message", "documentation", "status_detail")) and kafka and ottla):
        yield path, kafka, ottla


def lines(kafka, ottla):
    """One line for each difference between two transcripts: `API vN scenario: label | path | Kafka -> Ottla`."""
    def show(value):
        return value if value in (ABSENT, "closed") else json.dumps(value, ensure_ascii=False)

    for case in kafka | ottla:
        for path, theirs, ours in differences(case.split()[0], kafka.get(case, ABSENT), ottla.get(case, ABSENT)):
            yield f"{case} | {path or 'answer'} | {show(theirs)} -> {show(ours)}"


@dataclasses.dataclass
class Rule:
    text: str
    pattern: re.Pattern
    uses: int = 0


def read_rules(text):
    """An indented line is a pattern for whole lines of `lines`: `*` is any text and `<a,b>` is a or b."""
    def compiled(line):
        pattern = re.escape(line).replace(r"\*", ".*")
        return re.compile(re.sub(r"<([^>]*)>", lambda choice: f"(?:{choice[1].replace(',', '|')})", pattern))

    return [Rule(line.strip(), compiled(line.strip())) for line in text.splitlines() if line.startswith(" ")]


def unintended(found, rules):
    for line in found:
        rule = next((rule for rule in rules if rule.pattern.fullmatch(line)), None)
        if rule:
            rule.uses += 1
        else:
            yield line
