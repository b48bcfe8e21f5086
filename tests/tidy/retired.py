# SPDX-License-Identifier: Apache-2.0
"""Names that new files declare use the standard terms of the field. Older files have private words for some of them
(the glossary in docs/ARCHITECTURE.md); new code may call those, but does not add to them."""

import re

from new_files import new_files
from source import rule

# Retired word -> what to write.
RETIRED = {
    "answer": "response or result", "ask": "request or params", "asker": "caller", "patience": "timeout or deadline",
    "feed": "fetch session", "picture": "snapshot or entry", "lane": "queue", "office": "active controller",
    "sweep": "sync", "rhythm": "adaptive timeout", "hurt": "corrupt", "sums": "checksums", "upkeep": "maintenance",
    "turn": "step, interval or lock", "facts": "config or info", "home": "directory", "most": "max",
    "room": "capacity or free space", "terms": "options", "refusal": "error", "news": "update", "wish": "request",
    "guest": "connection", "stranger": "unauthenticated client", "stir": "notify or wake", "anew": "again or full",
    "parting": "divergence",
}
# The same for words that are standard elsewhere: a token has claims.
RETIRED_IN_STORAGE = {"claim": "reservation or reserve"}
# Words that are retired only in this sequence, anywhere in a name.
RETIRED_PHRASES = {
    "standing poll": "idle fetch cache", "other word": "error or redirect", "knows enough": "log is up to date",
    "keep promises": "wait for durable state",
}
# Whole names. Their words are fine in others, such as FetchBudget, is_content_type and describe_group.
RETIRED_NAMES = {
    "One": "what it is one of", "Budget": "Semaphore, or Mutex if it has one unit", "is_content": "has_live_leader",
} | {f"{call}_group": f"{call}_on_owner" for call in ("append", "read", "list_offsets", "delete_records", "epoch_end")}
_ENDINGS = ("", "s", "es", "ed", "ing")
_NOT_TYPES = r"(?:return|co_return|co_await|case|else|new|delete|goto|using|operator|sizeof|public|private)\b"
_DECLARATIONS = [
    # A type, then the name: variables, parameters, members and functions.
    re.compile(rf"(?:\b(?!{_NOT_TYPES})\w+|(?<![ -])>)[&*]*\s+(\w+)(?=\s*(?:[;,)=({{\[]|:(?!:)))"),
    re.compile(r"\busing\s+(\w+)\s*="),
]
_LISTS = re.compile(r"\bauto&{0,2}\s*\[([^\]]*)\]|\benum\b[^{;]*\{([^}]*)\}")


def declared_names(code):
    """(name, position). An override or a forward declaration repeats an existing name."""
    code = re.sub(r"\b(?:class|struct) \w+;", lambda match: " " * len(match.group(0)), code)
    for pattern in _DECLARATIONS:
        for match in pattern.finditer(code):
            if not re.match(r"\([^;{]*\boverride\b", code[match.end():match.end() + 400]):
                yield match.group(1), match.start(1)
    for match in _LISTS.finditer(code):
        for name in re.findall(r"(?:^|,)\s*(\w+)", match.group(1) or match.group(2) or ""):
            yield name, match.start()


def retired_word(name, path):
    """(what is retired in the name, what to write), or None."""
    if name in RETIRED_NAMES:
        return name, RETIRED_NAMES[name]
    words = " ".join(re.findall(r"[A-Z]?[a-z]+", name)).lower()
    local = RETIRED_IN_STORAGE if path.startswith(("src/storage/", "tests/unit/storage/")) else {}
    for retired, standard in (RETIRED | RETIRED_PHRASES | local).items():
        if retired in words and any(f" {retired}{ending} " in f" {words} " for ending in _ENDINGS):
            return retired, standard
    return None


def findings_in(source):
    for name, position in sorted(set(declared_names(source.code)), key=lambda found: found[1]):
        if found := retired_word(name, source.path):
            line = source.code.count("\n", 0, position) + 1
            yield source.path, line, f"{name}: '{found[0]}' is retired; write {found[1]}"


@rule("retired-word")
def retired_words(tree):
    new = new_files(tree.root) or ()
    for source in tree.cpp():
        if source.path in new:
            yield from findings_in(source)
