# SPDX-License-Identifier: Apache-2.0
"""Generates the inputs of `run`: mostly well-formed, and dense in the characters that the formats treat specially."""
import re

PROPERTY_PIECES = [
    *"abku=:#! \t\f", "=", "\\", "\\", "\\\\", "\n", "\n", "\r", "\r\n", "\\\n", "\\\r\n", "\\\r", "\\t", "\\n",
    "\\ ", "\\=", "\\u00fc", "\\u00FC", "\\u20ac", "\\u003d", "\\u000a", "\\u005c", "\\ud83d\\ude00",
    "\\u00\\\n  e9", "ü", "é", "\u00a0", "\x85", "\x0b", "\x1a", "key", "key=", "00", "\"", "'",
]
RARE_PROPERTY_PIECES = [
    "\\u12", "\\u-001", "\\u+001", "\\uu0041", "=\\ud83d", "=\\ude00", "€", "😀", "\u2028", "x\ufeff",
]
PADDING = ["", "", "", " ", "  ", "\t", "\r", "\n", "\f", "\x0b", "\x01", "\u00a0"]
INTEGERS = [
    "0", "1", "-1", "-2", "+7", "007", "-0", "+-1", "--1", "100", "1024", "32767", "32768", "1048576",
    "2147483647", "2147483648", "-2147483649", "9223372036854775807", "9223372036854775808", "1.0", "1e3", "0x10",
    "1_000", "1,000", "1 000", "10L", "5m", "", "+", "-",
]
DOUBLES = [
    "0", "1", "0.5", ".5", "1.", "+0.25", "-0.1", "1.5", "5e-1", "5E-1", "0.5d", "0.5F", "1D", "0x1p-1",
    "0X.8P0f", "0x1", "0,5", "50%", "1e", "d", "", "Infinity", "-Infinity", "Infinityd", "+-1", "0.5dd",
]
BOOLEANS = ["true", "false", "True", "FALSE", "tRuE", "yes", "1", "0", "on", "", "truee", '"true"']
TEXTS = ["a", "two words", "grün", '"quoted"', "a=b", "#x"]
JAAS_VALUE_PIECES = [
    *"ab1 =;{}/*#'", "ü", "\\\\", '\\"', "\\n", "\\t", "\\a", "\\v", "\\101", "\\7", "\\374", "\\477", "\\8",
    "\\u00fc", "\\d", "//", "/*", "\\\n",
]
JAAS_WORDS = ["true", "a-b_c$d", "x1.2", "grün", "user_alice", "/etc/kafka.keytab", "123", "a@b", "a/b", "http://h/x"]
JAAS_GAPS = [
    " ", " ", " ", " ", "  ", "\t", "\n", "\r\n", "\r", "\x0b", " /* c; */ ", "/**/", " // c\"\n", "// c\r",
    " / c\n",
]
PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"]


def properties_file(random):
    pieces = PROPERTY_PIECES + (RARE_PROPERTY_PIECES if random.random() < 0.3 else [])
    text = "".join(random.choices(pieces, k=random.randrange(1, 40)))
    mark = b"\xef\xbb\xbf" if random.random() < 0.1 else b""
    return mark + text.encode(random.choice(["utf-8", "latin-1"]), errors="replace")


def property_value(random):
    return "".join(random.choices(PROPERTY_PIECES + RARE_PROPERTY_PIECES, k=random.randrange(8))).encode()


def in_any_case(random, word):
    return random.choice([word, word, word, word.upper(), word.lower(), word.capitalize()])


def setting_values(random, kind, validator):
    """Values for a setting of that type. The limits and words in the text of Kafka's validator are among them."""
    bracket = re.search(r"\[(.*)\]", validator)
    limits = [word.strip() for word in bracket[1].split(",") if word.strip(". ")] if bracket else []
    if kind in ("SHORT", "INT", "LONG"):
        numbers = [int(limit) for limit in limits if re.fullmatch(r"-?\d+", limit)]
        values = INTEGERS + [str(number + step) for number in numbers for step in (-1, 0, 1)]
    elif kind == "LIST":
        comma = [",", ", ", " , ", ",\t", "\f,"]
        lists = [random.choices(limits or TEXTS, k=count) for count in (1, 1, 1, 2, 2, 2, 3, 3, 3, 3)]
        values = [random.choice(comma).join(in_any_case(random, word) for word in words) for words in lists]
    elif kind in ("STRING", "PASSWORD"):
        values = TEXTS + [in_any_case(random, word) for word in limits * 4]
    else:
        values = {"DOUBLE": DOUBLES, "BOOLEAN": BOOLEANS}.get(kind, [])
    return values + [random.choice(PADDING) + value + random.choice(PADDING) for value in values]


def jaas_module(random):
    def gap():
        return random.choice(JAAS_GAPS)

    def value():
        if random.random() < 0.25:
            return random.choice(JAAS_WORDS)
        quote = random.choice('""""\'')
        text = "".join(random.choices(JAAS_VALUE_PIECES, k=random.randrange(5)))
        return quote + text + random.choice([quote] * 20 + ["\n"])

    def maybe_gap():
        return random.choice(["", "", gap()])

    keys = random.choices(["username", "password", "user_a-1", "user_b.c", '"user_a@b"'], k=random.randrange(4))
    options = "".join(f"{gap()}{key}{maybe_gap()}={maybe_gap()}{value()}" for key in keys)
    flag = in_any_case(random, random.choice(["required", "requisite", "sufficient", "optional"]))
    return f"{maybe_gap()}a.b.PlainLoginModule{gap()}{flag}{options}{maybe_gap()};{maybe_gap()}"


def jaas_file(random):
    modules = "".join(jaas_module(random) for _ in range(random.choice([1, 1, 2])))
    return f"{random.choice(JAAS_GAPS)}KafkaServer{random.choice(JAAS_GAPS)}{{{modules}}};{random.choice(JAAS_GAPS)}"


def listeners_file(random):
    """A combined node with one or two client listeners, with or without a protocol map."""
    names = random.sample([*PROTOCOLS, "INSIDE"], random.choice([1, 2]))
    listeners = [f"{in_any_case(random, name)}://localhost:{port}"
                 for port, name in enumerate([*names, "CONTROLLER"], 9092)]
    lines = ["node.id=1", "process.roles=broker,controller", "controller.quorum.voters=1@localhost:9099",
             "controller.listener.names=CONTROLLER", "listeners=" + random.choice([",", " , "]).join(listeners),
             f"inter.broker.listener.name={names[0]}"]
    if random.random() < 0.7:
        mapped = [in_any_case(random, name) for name in [*names, "CONTROLLER"]]
        mapped += random.choices([*mapped, "OTHER"], k=random.randrange(3))
        entries = [name + random.choice([":"] * 12 + [": ", " : ", " :", "="])
                   + in_any_case(random, random.choice(PROTOCOLS * 8 + ["TLS"])) for name in mapped]
        lines.append("listener.security.protocol.map=" + random.choice([",", ", ", " ,", ","]).join(entries))
    return "\n".join(lines)
