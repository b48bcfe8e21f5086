# SPDX-License-Identifier: Apache-2.0
"""The wheel: what docs/TESTING.md says of it, in a root with nothing but Python, and in one with only glibc 2.34."""

import os
import pathlib
import platform
import re
import shutil
import subprocess
import tempfile
import unittest
import zipfile

from tests.integration import testing_page
from tests.suites.packages.tools import ROOT, VERSION, from_conda_forge, from_pypi, packed_by
from tests.support.harness import run

PLATFORM = f"manylinux_2_34_{platform.machine()}"
TOOLS = ("auditwheel==6.8.2", "hatchling==1.33.0", "mypy==2.5.0")
# Prints the exit code of a client that verifies a node's certificate.
TLS = """
import os, subprocess
settings = ["listeners=SSL://localhost:9093", "inter.broker.listener.name=SSL", "ssl.keystore.type=PEM",
            "ssl.keystore.location=node.pem"]
words = ["ottla", "start", *(word for one in settings for word in ("--override", one))]
with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as node:
    next(line for line in node.stdout if "is ready" in line)
    with open("client.properties", "w") as file:
        file.write("security.protocol=SSL")
    client = "ottla topic create secret --bootstrap-server localhost:9093 --command-config client.properties"
    print(subprocess.run(client.split(), env=os.environ | {"SSL_CERT_FILE": "ca.pem"}, capture_output=True))
    node.kill()
"""


def wheel():
    return packed_by("package") / f"ottla-{VERSION}-py3-none-{PLATFORM}.whl"


def temporary_folder(test):
    return pathlib.Path(test.enterContext(tempfile.TemporaryDirectory()))


def write_entry(script, root, *words):
    """Writes a script that runs `words` and its own arguments in the root, with mounts that nobody else sees."""
    for name in ("proc", "dev", "tmp"):
        (root / name).mkdir(exist_ok=True)
    script.write_text(f"""#!/usr/bin/env -S unshare --mount sh -e
        mount --rbind /proc {root}/proc; mount --rbind /dev {root}/dev
        exec env -i PATH=/venv/bin:/usr/bin {shutil.which("unshare")} --root {root} --wd /tmp {" ".join(words)} "$@"
    """)
    script.chmod(0o755)
    return str(script)


def copy_python(root):
    """Debian's Python and the libraries that it needs itself, without NIS, which would bring Kerberos."""
    program = pathlib.Path("/usr/bin/python3").resolve()
    library = pathlib.Path("/usr/lib", program.name)
    for folder in (library, "/usr/share/python-wheels"):
        shutil.copytree(folder, f"{root}{folder}", ignore=shutil.ignore_patterns("config-*", "test", "nis.*"))
    modules = map(str, pathlib.Path(f"{root}{library}").glob("lib-dynload/*.so"))
    needed = set(re.findall(r"\s(/\S+) \(0x", run("ldd", str(program), *modules).stdout.decode()))
    system = f"/lib/{platform.machine()}-linux-gnu"
    needed |= {f"{system}/lib{name}" for name in ("gcc_s.so.1", "resolv.so.2", "pthread.so.0", "dl.so.2", "rt.so.1")}
    run("cp", "--dereference", "--parents", "/usr/bin/python3", *needed, str(root))
    (root / "etc").mkdir()
    (root / "etc/hosts").write_text("127.0.0.1 localhost\n")


class BareRoot(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        root = folder / "root"
        copy_python(root)
        cls.entry, cls.work = write_entry(folder / "enter", root), root / "tmp"
        testing_page.write_examples(cls.work)
        for file in (wheel(), pathlib.Path(__file__).with_name("plugin_cases.py")):
            shutil.copy(file, cls.work)
        clients = re.search(r"(?m)^pip install (pytest [^#]*)", testing_page.PAGE)[1].split()
        run(f"{from_pypi(*TOOLS)}/bin/pip", "download", "--quiet", "--dest", f"{root}/downloads", *clients, timeout=900)
        cls.inside("python3", "-m", "venv", "/venv")
        cls.inside("pip", "install", "--no-index", wheel().name)
        cls.inside("pip", "install", "--no-index", "--no-compile", "--find-links", "/downloads", *clients)

    @classmethod
    def inside(cls, *words, code=0):
        """Runs a command in the root. Its network has only loopback, and its processes end with it."""
        private = ["unshare", "--net", "--pid", "--kill-child", "--mount-proc", "sh", "-ec", 'ip link set lo up; "$@"']
        done = run(*private, "sh", cls.entry, *words, check=False, timeout=900)
        assert done.returncode == code, f"{words} ended with {done.returncode}: {(done.stdout + done.stderr).decode()}"
        return done.stdout.decode()

    def test_the_command_is_on_the_path_and_loads_only_the_c_runtime_from_the_system(self):
        self.assertEqual(self.inside("ottla", "version"), f"ottla {VERSION}\n")
        trace = "import os, _ottla_program as p; os.execve(p.PATH, ['ottla'], {'LD_TRACE_LOADED_OBJECTS': '1'})"
        of_the_system = set(re.findall(r"(\S+)\.so\S* => (?!/venv/)", self.inside("python", "-c", trace)))
        self.assertEqual(of_the_system - {"libresolv"}, {"libc", "libm", "libgcc_s"})

    def test_the_manuals_examples_pass_also_under_xdist_and_leave_nothing(self):
        self.assertIn("3 passed", self.inside("pytest"))
        self.assertRegex(self.inside("pytest", "-n", "2"), r"(?s)2 workers.*3 passed")
        self.inside("python", "restart.py")
        self.assertEqual(list(self.work.glob("ottla-sandbox*")), [])

    def test_an_argument_of_a_wrong_type_gets_a_message(self):
        for call, message in {
            "(cluster := Cluster()).kill(cluster.nodes[0])": '"node" must be an integer from 1 to 1',
            "Cluster(overrides=['num.partitions=2'])": "overrides must map settings",
            "Cluster(overrides={'log.cleanup.policy': ['compact']})": "overrides must map settings",
            "Cluster(topics=[('orders', 3)])": "a topic name has",
        }.items():
            script = f"from ottla import *\ntry: {call}\nexcept ClusterError as error: print(error)"
            self.assertIn(message, self.inside("python", "-c", script))

    def test_tls_works_without_openssls_folders(self):
        certificate = "-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost"
        run("sh", "-ec", f"cd {self.work}; openssl req {certificate} -keyout key -out ca.pem; cat key ca.pem >node.pem")
        self.assertIn("returncode=0", self.inside("python", "-c", TLS))

    def test_a_worker_of_xdist_reports_the_log(self):
        report = self.inside("pytest", "-n", "1", "plugin_cases.py", "-k", "fails_with_the_shared", code=1)
        self.assertRegex(report, r"(?s)Ottla's log.*node 1 is ready")

    def test_the_fixtures_obey_their_options_and_a_failed_test_has_the_log(self):
        report = self.inside("pytest", "-o", "ottla_nodes=3", "--strict-markers", "plugin_cases.py", code=1)
        self.assertIn("2 failed, 2 passed, 2 errors", report)
        parts = re.split(r"(?m)^_+ .*?(test_\w+) _+$", report)
        shown = dict(zip(parts[1::2], parts[2::2], strict=True))
        self.assertRegex(shown["test_fails_with_the_shared_cluster"], r"(?s)\(ottla_shared_cluster\).*node 3 is ready")
        self.assertRegex(shown["test_fails_in_a_fixture"], r"(?s)\(own_cluster\).*node 1 is ready")
        self.assertNotIn("Ottla's log", shown["test_fails_without_a_cluster"])
        self.assertIn("cannot change ottla_shared_cluster", shown["test_marks_the_shared_cluster"])


class Contents(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder(self)
        with zipfile.ZipFile(wheel()) as archive:
            archive.extractall(self.folder)
        (self.folder / "ottla/bin/ottla").chmod(0o755)

    def test_auditwheel_confirms_glibc_2_34(self):
        shown = run(f"{from_pypi(*TOOLS)}/bin/auditwheel", "show", str(wheel()), timeout=900).stdout.decode()
        self.assertIn(f'consistent with the following platform tag: "{PLATFORM}"', " ".join(shown.split()))

    def test_it_serves_in_a_root_with_nothing_but_glibc_2_34_and_with_the_oldest_python_and_pytest(self):
        sysroot = {"x86_64": "sysroot_linux-64", "aarch64": "sysroot_linux-aarch64"}[platform.machine()]
        old = from_conda_forge(f"{sysroot}=2.34", "libgcc", "python=3.9", "pytest=7.0")
        root = temporary_folder(self)
        (root / "lib64").mkdir()
        (root / "lib").symlink_to("lib64")
        for name in ("ld-linux*", "libc.so.6", "libm.so.6", "libresolv.so.2"):
            shutil.copy(next(old.glob(f"*/sysroot/lib*/{name}")), root / "lib64")
        shutil.copy(old / "lib/libgcc_s.so.1", root / "lib64")
        shutil.copytree(self.folder / "ottla", root / "ottla")
        program = write_entry(self.folder / "enter", root, "/ottla/bin/ottla")
        (self.folder / "test_old.py").write_text(
            "import pytest\n"
            "@pytest.mark.ottla(nodes=3, topics=['orders'])\n"
            "def test_failover(ottla_cluster):\n"
            "    ottla_cluster.kill(ottla_cluster.leader('orders', 0))\n"
            "    assert ottla_cluster.leader('orders', 0)\n"
        )
        variables = [f"PYTHONPATH={self.folder}", f"OTTLA_PROGRAM={program}"]
        words = [f"{old}/bin/pytest", "-p", "ottla.pytest_plugin", "--disable-warnings", f"{self.folder}/test_old.py"]
        shutil.rmtree(self.folder / f"ottla-{VERSION}.dist-info")  # The plugin is named above.
        self.assertIn("1 passed", run("env", *variables, *words, check=False, timeout=300).stdout.decode())

    def test_it_has_no_dependencies_and_the_licence_of_each_library(self):
        information = self.folder / f"ottla-{VERSION}.dist-info"
        self.assertNotIn("Requires-Dist", (information / "METADATA").read_text())
        self.assertTrue(list(information.rglob("LICENSE")))
        licences = {path.stem for path in (self.folder / "ottla/licenses").iterdir()}
        for library in (self.folder / "ottla/lib").iterdir():
            owner = run("dpkg-query", "--search", f"*/{library.name}").stdout.decode().split(":")[0]
            self.assertIn(owner, licences)
        self.assertLessEqual({"README", "libstdc++-12", "libprotobuf", "libunistring", "LGPL-3"}, licences)

    def test_a_type_checker_finds_a_users_mistake(self):
        user = temporary_folder(self)
        testing_page.write_examples(user)
        (user / "wrong.py").write_text("import ottla\nottla.Cluster().kill('2')\n")
        words = [f"{from_pypi(*TOOLS)}/bin/mypy", "--strict", "restart.py", "wrong.py"]
        variables = os.environ | {"PYTHONPATH": str(self.folder)}
        found = subprocess.run(words, cwd=user, env=variables, capture_output=True, text=True, check=False).stdout
        self.assertRegex(found, r'^wrong.py:2: .*expected "int".*\nFound 1 error')


class OtherSystems(unittest.TestCase):
    def test_the_source_installs_without_a_program_and_says_why(self):
        folder = temporary_folder(self)
        python = f"{from_pypi(*TOOLS)}/bin/python"
        build = "import platform, hatchling.build as b; platform.system = lambda: 'Darwin'; print(b.build_wheel(%r))"
        name = run("env", "-C", str(ROOT), python, "-IBc", build % str(folder)).stdout.decode().strip()
        self.assertEqual(name, f"ottla-{VERSION}-py3-none-any.whl")
        for call in ("import ottla; ottla.Cluster()", "import _ottla_program; _ottla_program.main()"):
            done = run("env", f"PYTHONPATH={folder / name}", python, "-c", call, check=False)
            self.assertIn(b"Ottla runs only on Linux", done.stderr)


if __name__ == "__main__":
    unittest.main()
