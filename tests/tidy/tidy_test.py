#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Proves of every rule that it can fail, and that good code passes. Small trees in a temporary folder."""

import pathlib
import sys
import tempfile
import unittest
from unittest import mock

sys.dont_write_bytecode = True
import clang_tidy  # noqa: E402
import tidy  # noqa: E402
from new_files import has_suffix  # noqa: E402
from source import RULES, Tree  # noqa: E402

HEAD = "// SPDX-License-Identifier: Apache-2.0\n// A thing of the test: it owns nothing and promises nothing.\n"
_FIX = "FIX" + "ME"


def header(body, pure=False):
    return HEAD + ("// pure\n" if pure else "") + "#pragma once\n" + body


def unit(body):
    return "// SPDX-License-Identifier: Apache-2.0\n" + body


# rule -> trees that must fail it; a tree is {path: text}.
BAD = {
    "layer": [
        {"src/storage/log/log.h": header('#include "server/session.h"\n')},
        {"src/raft/voters.h": header('#include "storage/log/log.h"\n')},
        {"include/ottla/x.h": header('#include "base/endian.h"\n')},
        {"src/shard/x.h": header('#include "io/reactor.h"\n')},
        {"src/features/a/x.h": header('#include "shard/shard.h"\n')},
        {"src/features/a/x.h": header('#include "features/groups/groups.h"\n')},
        {"src/server/x.h": header('#include "contracts/group_report.h"\n')},
        {"src/newcomer/x.h": header("")},
    ],
    "raw-sync": [
        {"src/storage/flush/x.cc": unit(f"Task<> f() {{\n    co_await {call};\n}}\n")}
        for call in ("file->sync()", "(*file).check()", "files_.check(path)", "home.files().sync_directory(path)",
                     "files.sync_all(path)", "file->write_and_sync(0, bytes)", "replace_file(files, path, text)",
                     "storage::write_file(files, path, text)", "file->write(0, bytes, {.then_sync = true})",
                     "DirectorySync(files).sync_folder(path)")
    ],
    "unit": [
        {"src/raft/CMakeLists.txt": "ottla_module(raft UNIT a.cc b.cc)\n",
         "src/raft/a.cc": unit(f"namespace ottla {{\nnamespace {{\n{private}\n}}\n}}\n"),
         "src/raft/b.cc": unit('#include "raft/b.h"\nnamespace ottla {\nint f() { return size_of("x"); }\n}\n'),
         "src/raft/b.h": header("namespace ottla {\nstruct B { Offset at; };\n}\n")}
        for private in ("int size_of(const char* text) { return 1; }", "using Offset = int;")
    ],
    "retired-word": [
        {"src/raft/x.h": header(body)}
        for body in ("struct VoteAnswer {};\n", "constexpr int kMostVoters = 9;\n", "void f(Duration patience);\n",
                     "enum class Kind { plain, wish };\n", "void f() { auto [news, n] = g(); }\n",
                     "using Terms = int;\n", "std::vector<int> asked;\n", "class StandingPoll {};\n",
                     "int standing_polls_;\n", "struct One {};\n", "class Budget {};\n", "bool has_other_word();\n",
                     "bool knows_enough();\n", "bool is_content();\n", "void keep_promises();\n",
                     "Task<> append_group(int shard);\n")
    ] + [{"src/storage/log/x.h": header(body)} for body in ("struct SpaceClaim {};\n", "int64_t claimed_;\n")],
    "comment-file": [
        {"src/raft/x.h": header("// See gone.h.\n")},
        {"src/raft/x.cc": unit("int x;  /* first\n (storage/y.h) */\n"), "src/raft/y.h": header("")},
        {"src/raft/x.h": header("// See log.h.\n"), "src/raft/metadata_log.h": header("")},
        {"tests/x.py": "x = 1  # as in gone.py\n"},
        {"tests/x/run": '#!/usr/bin/env python3\ndef f():\n    """Follows docs/GONE.md."""\n'},
    ],
    "room": [
        {"src/storage/log.h": header("")},
        {"src/storage/segment/x.h": header('#include "storage/log/log.h"\n')},
    ],
    "adr-index": [{"docs/adr/README.md": "# Decisions\n", "docs/adr/0001-x.md": "# X\n"}],
    "io-is-private": [{"tests/unit/storage/x_test.cc": unit('#include "io/reactor.h"\n')}],
    "third-party": [
        {"src/server/x.h": header("#include <boost/asio.hpp>\n")},
        {"src/server/x.h": header("#include <openssl/ssl.h>\n")},
        {"src/storage/x.h": header("#include <spdlog/spdlog.h>\n")},
        {"src/shard/x.h": header("#include <yaml-cpp/yaml.h>\n")},
        {"src/raft/x.h": header("#include <mutex>\n")},
        {"src/storage/x.h": header("#include <sys/stat.h>\n")},
        {"tests/sim/x.h": header("#include <thread>\n")},
        {"src/server/x.h": header("#include <atomic>\n")},
    ],
    "pure": [
        {"include/ottla/runtime.h": header(""), "src/raft/raft.h": header('#include "ottla/runtime.h"\n', True)},
        {"include/ottla/file.h": header(""), "src/base/a.h": header('#include "base/b.h"\n', True),
         "src/base/b.h": header('#include "ottla/file.h"\n')},
        {"include/ottla/file.h": header(""), "src/base/a.h": header("", True),
         "src/base/a.cc": unit('#include "base/a.h"\n#include "ottla/file.h"\n')},
    ],
    "settings": [
        {"src/base/settings/topic.cc": unit('R r[] = {{"a.b", int32, "1", "", kStatic, {}}};\n'),
         "src/shard/x.cc": unit('auto x = settings.number("a.b");\n')},
        {"src/base/settings/topic.cc": unit('R r[] = {{"a.b", int32, "1", "", kStatic, "Does it."}};\n')},
        {"src/base/settings/topic.cc": unit('R r[] = {{"a", list, "", "", kStatic, {}}};\n'
                                            'S s[] = {{"t.a", {"x", "a"}}};\n'),
         "src/base/settings/topic.h": header('constexpr TopicTextKey kA{"t.a"};\n'),
         "src/base/settings/rows.cc": unit('R r[] = {{topic_setting::kA, list, "", "", kStatic, "Does it."}};\n'),
         "src/shard/x.cc": unit("auto x = topic_text(settings, overrides, topic_setting::kA);\n")},
        {"src/base/settings/topic.h": header('constexpr TopicFlagKey kA{"a"};\n'),
         "src/base/settings/topic.cc": unit('R r[] = {{topic_setting::kA, int32, "1", "", kStatic, "Does it."}};\n'),
         "src/shard/x.cc": unit("auto x = topic_flag(settings, overrides, topic_setting::kA);\n")},
        {"src/base/settings/resources.h": header('constexpr GroupNumberKey kA{"a"};\n')},
        {"src/base/settings/topic.cc": unit('R r[] = {{"a", list, "", "", kStatic, "Does it.", "Why?"}};\n'),
         "src/shard/x.cc": unit('auto x = settings.list("a");\n')},
    ],
    "banned-word": [
        {"src/raft/x.cc": unit(line + "\n")} for line in (
            "auto t = std::chrono::steady_clock::now();", "std::random_device device;", "int x = rand();",
            "int __count;", "class _Log;",
            "std::uniform_int_distribution<int> d(0, 9);", "std::thread worker;", "std::mutex lock;",
            "std::atomic<int> count;", "thread_local int here;", 'auto h = getenv("HOME");', "::fsync(fd);",
            "pwrite(fd, p, n, 0);", "using namespace std;", "std::function<void()> f;", 'printf("x");',
            "std::cout << 1;", "assert(x);", "v.shrink_to_fit();",
            "friend class LogTest;", "std::map<Node*, int> order;",
            "std::set<const Node*> order;", "struct LogManager {};", "throw 1;", "try { f(); } catch (...) {}",
            "time(nullptr);", "std::shuffle(a, b, g);")
    ] + [{"tests/sim/x.cc": unit("auto t = std::chrono::system_clock::now();\n")}],
    "leftover": [{"src/raft/x.cc": unit(f"// {_FIX}: later\n")}],
    "two-draws": [{"src/raft/x.cc": unit("void f() { g(r.random(), r.random()); }\n")}],
    "unordered-walk": [
        {"src/raft/x.cc": unit("std::unordered_map<int, int> peers_;\nvoid f() {\nfor (auto& p : peers_) g(p);\n}\n")},
        {"src/raft/x.h": header("std::unordered_set<int> peers_;\n"),
         "src/raft/x.cc": unit("void f() {\nfor (auto& p : this->peers_) g(p);\n}\n")},
    ],
    "function-length": [
        {"src/raft/x.cc": unit("void f() {\n" + "    g();\n" * 70 + "}\n")},
        {"src/raft/x.cc": unit("namespace n {\nX::X(int a) : a_{a}, b_(2) {\n" + "    g();\n" * 70 + "}\n}\n")},
        {"src/raft/x.h": header("class X {\n    int f() const {\n" + "    g();\n" * 70 + "}\n};\n")},
    ],
    "co-await-shape": [
        {"src/raft/x.cc": unit("Task<> f() {\n" + line + "\n}\n")} for line in (
            "auto x = g(co_await a(), co_await b());", "if (co_await a()) b();", "while (co_await a()) {}",
            "switch (co_await a()) {}", "auto x = c ? co_await a() : b();", "auto x = Pair{co_await a(), 2};",
            "for (auto& x : co_await a()) b(x);", "EXPECT_EQ(co_await a(), 1);", "f({co_await a()});",
            "if (auto r = co_await a(); !r) b();", "if (x && !(co_await a()).ok()) b();",
            "return_list = {1, co_await a()};", "CHECK(co_await a(), \"why\");")
    ],
    "lambda-coroutine": [
        {"src/raft/x.cc": unit("void f() { spawn([this]() -> Task<> { co_await g(); }); }\n")},
        {"src/raft/x.cc": unit("void f() { auto l = [&](int a) -> Task<int> { co_return a; }; }\n")},
        {"tests/unit/raft/x.cc": unit("void f() { spawn([x = 1] { return [x]() -> Task<> { co_return; }; }); }\n")},
    ],
    "file-length": [{"src/raft/x.cc": unit("int x;\n" * 801)}],
    "file-size": [{"docs/x.txt": "x\n" * 110_000}],
    "whitespace": [{"docs/x.md": "word \n"}, {"docs/x.md": "no end"}, {"src/raft/x.cc": unit("\tint x;\n")}],
    "licence": [{"src/raft/x.cc": "int x;\n"}, {"dev": "#!/bin/sh\necho\n"}],
    "head": [
        {"src/raft/x.h": "// SPDX-License-Identifier: Apache-2.0\n#pragma once\n"},
        {"src/raft/x.h": "// SPDX-License-Identifier: Apache-2.0\n// pure\n#pragma once\n"},
        {"src/raft/x.h": HEAD + "int x;\n"},
    ],
    "file-name": [{"src/raft/RaftLog.cc": unit("")}],
    "duplicate": [
        {"src/raft/a.cc": unit("".join(f"step_{i}(x);\n" for i in range(12))),
         "src/raft/b.cc": unit("int y;\n" + "".join(f"step_{i}(x);\n" for i in range(12)))},
    ],
    "cmake-list": [
        {"src/raft/x.cc": unit(""), "src/raft/CMakeLists.txt": "ottla_module(raft SOURCES y.cc xx.cc)\n"},
        {"src/raft/x.cc": unit("")},
    ],
    "changed-table": [
        {"tests/support/changed.txt": "src/ assertions\n", "src/raft/x.h": header("")},
        {"tests/support/changed.txt": "src/features/ assertions\n", "src/features/a/x.h": header("")},
        {"tests/support/changed.txt": "src/raft/ clutser\n", "src/raft/x.h": header("")},
        {"tests/support/changed.txt": "src/gone/ assertions\n"},
    ],
    "python-import": [
        {"tests/a/shared.py": "import os\nLIMIT = 1\n", "tests/a/other.py": "", "tests/b/run.py": text + "\n"} | more
        for text, more in (
            ("from tests.a.gone import LIMIT", {}), ("from tests.a.shared import GONE", {}), ("import shared", {}),
            ("from tests.a import shared\nshared.GONE", {}), ("from own import GONE", {"tests/b/own.py": ""}),
            ("from tests.a import shared", {"tests/a/shared.py": "import other\n"}),
            ("from tests.a import shared", {"tests/a/other.py": "import shared\n"}))
    ],
    "planted-bug": [
        {"src/raft/x.cc": unit('bool b = faults.planted("a");\n')},
        {"src/raft/x.cc": unit('bool b = faults.planted("a");\n'), "tests/sim/planted_bugs.h": header('    {"a", {}}\n')},
        {"tests/sim/planted_bugs.h": header('    {"a", {}}\n'), "tests/sim/CMakeLists.txt": "ottla_finds_bugs(s a)\n"},
    ],
    "link": [
        {"docs/x.md": "[y](y.md)\n"}, {"docs/x.md": "see `src/nowhere/x.h`\n"},
        {"docs/x.md": "[y](y.md#three)\n", "docs/y.md": "# One\n## Two\n"},
    ],
    "version": [{"CMakeLists.txt": "project(x VERSION 0.2.0 )\n", "docs/x.md": "docker push ottla:0.1.0\n"}],
    "generated": [
        {"src/protocol/generate.py": "print('new')\n", "docs/PROTOCOL.md": "old\n"},
        {"src/protocol/generate.py": "raise SystemExit(1)\n", "docs/PROTOCOL.md": "old\n"},
    ],
}

# Trees that no rule may complain about.
GOOD = [
    {path: "# SPDX-License-Identifier: Apache-2.0\n" + text for path, text in (
        ("tests/a/__init__.py", "from .shared import LIMIT\n"), ("tests/a/shared.py", "import os\nLIMIT = 1\n"),
        ("tests/b/own.py", "def f(): pass\n"),
        ("tests/b/run.py", "import own, yaml\nfrom tests.a import LIMIT, shared\nown.f(shared.LIMIT)\n"))},
    {"src/storage/log/log.h": header('#include "records/batch.h"\n#include "ottla/file.h"\n'),
     "tests/unit/storage/log/log_test.cc": unit('#include "storage/log/log.h"\n'),
     "tests/unit/storage/CMakeLists.txt": "ottla_tests(log/log_test.cc)\n"},
    {"src/raft/driver.h": header('#include "storage/log/log.h"\n'),
     "tests/unit/raft/driver_test.cc": unit(""), "tests/unit/raft/CMakeLists.txt": "ottla_tests(driver_test.cc)\n"},
    {"include/ottla/x.h": header("// std::mutex in prose, \"rand()\" and using namespace std;\n", True)},
    {"tests/unit/raft/x_test.cc": unit(
        'const char* s = "std::mutex"; const char* raw = R"(rand() co_await // )"; int n = 1\'000;\n'
        "Task<> f(std::map<int, Node*> by_id) {\n"
        "    auto x = co_await g(a, b);\n    CO_TRY(auto y, co_await h(x));\n    co_await i({.a = 1, .b = x});\n"
        "    co_return co_await k();\n}\n"
        "void l() { spawn([](int a) -> Task<> { co_await g(a); }(1)); }\n"
        "auto m = [&] { return list[0]; };\n"
        "for (auto& p : sorted_) { g(p); }\n"),
     "tests/unit/raft/CMakeLists.txt": "ottla_tests(x_test.cc)\n"},
    {"tests/unit/raft/x_test.cc": unit(
        "std::string_view name(int x) {\n    switch (x) {\n" + "        case 1: return \"a\";\n" * 90 + "    }\n}\n"
        "std::unordered_map<int, int> counts_;\nvoid f() {\n"
        "    // order-free: a sum.\n    for (auto& c : counts_) sum += c.second;\n}\n"),
     "tests/unit/raft/CMakeLists.txt": "ottla_tests(x_test.cc)\n"},
    {"include/ottla/x.h": header("struct NodeFacts;\nstruct X : Y { void stir() override; };\n"
                                 "inline Answer f(Turn step) { return ask(step, returned, a > kMost); }\n")},
    {"include/ottla/x.h": header("struct FetchBudget { Budget bytes; int one; bool is_content_type; };\n"
                                 "void describe_group(std::string claim, int outstanding_polls);\n")},
    {"src/storage/log/log.h": header("void reclaim(int reclaimed_bytes);\n"),
     "tests/unit/storage/log/log_test.cc": unit('#include "storage/log/log.h"\n'),
     "tests/unit/storage/CMakeLists.txt": "ottla_tests(log/log_test.cc)\n"},
    {"include/ottla/x.h": header('// x.h, ottla/x.h, protocol/fetch.h, <zlib.h>, *_test.cc, https://example.org/a.md\n'
                                 'inline auto kName = "// gone.h";\n'),
     "src/protocol/schema/fetch.msg": "# Fetch\n",
     "tests/x.py": '# SPDX-License-Identifier: Apache-2.0\n"""Like x.py."""\nname = "# gone.py"\n'},
    {"docs/x.md": "# Two words: `code`\n[here](#two-words-code) [there](y.md) [web](https://example.org)\n"
                  "```\n[no](link.md)\n```\n", "docs/y.md": "text\n"},
]


def names_of(tree):
    with tempfile.TemporaryDirectory() as folder:
        for path, text in tree.items():
            full = pathlib.Path(folder, path)
            full.parent.mkdir(parents=True, exist_ok=True)
            full.write_text(text, encoding="utf-8")
        with (mock.patch("retired.new_files", return_value=set(tree)),
              mock.patch("comments.new_files", return_value=set(tree))):
            return [(name, f"{path}:{line}: {message}") for name, path, line, message in tidy.findings(folder)]


class TidyTest(unittest.TestCase):
    def test_every_rule_has_a_tree_that_fails_it(self):
        self.assertEqual(set(BAD), set(RULES))

    def test_bad_trees_fail_their_rule(self):
        for name, trees in BAD.items():
            for tree in trees:
                with self.subTest(rule=name, tree=tree):
                    self.assertIn(name, [found for found, _ in names_of(tree)])

    def test_good_trees_pass_every_rule(self):
        for tree in GOOD:
            with self.subTest(tree=tree):
                self.assertEqual([], names_of(tree))

    def test_a_script_without_a_suffix_is_python_if_its_first_line_says_so(self):
        script = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "run")
        for text, is_python in (("#!/usr/bin/python3\n", True), ("#!/usr/bin/env python3\n", True),
                                ("#!/bin/sh\npython3 x.py\n", False), ("", False)):
            with self.subTest(text=text):
                script.write_text(text)
                self.assertEqual(has_suffix(script, [".py"]), is_python)
                self.assertFalse(has_suffix(script, [".h", ".cc"]))


class ClangTidyBatches(unittest.TestCase):
    def test_units_are_joined_unless_their_flags_differ_or_their_names_collide(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "src").mkdir()
        a, b, c, d = files = [folder.resolve() / f"src/{name}.cc" for name in "abcd"]
        for path, text in zip(files, ("int kMax = 1;", "struct B {};", "int kMax = 2;", ""), strict=True):
            path.write_text("namespace ottla {\nnamespace {\n" + text + "\n}\n}\n")
        found = clang_tidy.batches(Tree(folder), [(["-O1"], [a]), (["-O1"], [b]), (["-O1"], [c]), (["-O0"], [d])])
        self.assertEqual(found, [(["-O1"], [[a], [b]]), (["-O1"], [[c]]), (["-O0"], [[d]])])

    def test_a_finding_in_a_batch_is_reported_for_its_unit(self):
        def run(_flags, files):
            return mock.Mock(returncode=int("bad" in files), stdout="")

        def codes(units):
            return [done.returncode for done in clang_tidy.check_batch(run, [], units)]

        self.assertEqual(codes([["good"], ["fine"]]), [0])
        self.assertEqual(codes([["good"], ["bad"]]), [0, 1])


if __name__ == "__main__":
    unittest.main()
