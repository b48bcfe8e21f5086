# SPDX-License-Identifier: Apache-2.0
"""The `.deb`, the tarball and `cmake --install`. Each package runs in a container of a bare Debian."""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from containers import BOOKWORM, TRIXIE, InContainer, import_trixie, release_files
from tests.integration import shells
from tests.suites.packages.tools import ROOT, VERSION
from tests.support.harness import OTTLA, run


class Tarball(InContainer):
    def serve(self, image, prepare=""):
        """Returns the libraries that the program loads."""
        self.boot(image, "--network", "none")
        served = self.shell(f"""
            {prepare}
            mkdir '/opt/with blank'; tar -C '/opt/with blank' -xf /packages/ottla-*-$(uname -m).tar.gz
            cd /opt/with*/ottla-{VERSION}; ln -s "$PWD/bin/ottla" /usr/local/bin
            start bin/ottla start config/server.properties; write; read_back
            lib/ottla/bin/kafka-topics.sh --bootstrap-server localhost:9092 --list; stop""")
        self.assertEqual(served, "hello\norders\n")
        return self.shell("ldd /opt/with*/*/bin/ottla")

    def test_it_serves_a_record_on_debian_12_without_the_libraries_of_tls_and_kerberos(self):
        loaded = self.serve(BOOKWORM, "rm -f /usr/lib/*/lib{ssl,crypto,sasl2,krb5,k5crypto,gssapi,keyutils}*.so*")
        self.assertRegex(loaded, r"libssl\.so\.3 => /opt/.*/fallback/")
        self.assertNotRegex(loaded, "lib(fmt|spdlog|yaml|re2|protobuf)")

    def test_it_serves_a_record_on_debian_13_and_prefers_the_systems_libraries(self):
        import_trixie()
        self.assertRegex(self.serve(TRIXIE), r"libssl\.so\.3 => /usr/lib/")


class DebianPackage(InContainer):
    def test_upgrade_removal_and_purge_keep_the_data(self):
        self.boot(BOOKWORM)
        self.install()
        self.shell("dpkg --remove ottla; dpkg -i /packages/ottla_*.deb")
        self.assertEqual(
            self.shell("stat -c '%U:%G %a' /etc/ottla /var/lib/ottla"), "root:ottla 750\nottla:ottla 750\n"
        )
        self.assertEqual(self.shell("dpkg --verify ottla; compgen -c kafka- || true"), "")
        self.assertEqual(self.shell("start as_service; write; read_back; stop"), "hello\n")
        self.shell("""
            echo num.partitions=7 >>/etc/ottla/server.properties
            dpkg-deb --raw-extract /packages/ottla_*.deb /tmp/next
            sed -i 's/^Version: .*/&+1/' /tmp/next/DEBIAN/control
            dpkg-deb -Znone --build /tmp/next /tmp/next.deb; dpkg -i /tmp/next.deb
            grep num.partitions=7 /etc/ottla/server.properties""")
        self.assertEqual(self.shell("start as_service; read_back; stop"), "hello\n")
        for action in ("--remove", "--purge"):
            self.shell(f"dpkg {action} ottla; test ! -e /usr/bin/ottla; dpkg -i /packages/ottla_*.deb")
            self.assertEqual(self.shell("start as_service; read_back; stop"), "hello\n")

    def test_it_serves_a_record_on_debian_13(self):
        import_trixie()
        self.boot(TRIXIE)
        self.install()
        self.assertEqual(self.shell("start as_service; write; read_back; stop"), "hello\n")

    def test_three_machines_form_a_cluster_as_the_manual_says(self):
        manual = (ROOT / "docs/DEPLOYING.md").read_text()
        configure = re.search(r"(?s)node=1 cluster=THE-ID\n(.*?)```", manual)[1].replace("sudo ", "")
        cluster = run(OTTLA, "cluster", "new-id").stdout.decode().strip()
        network = "ottla-packages-test"
        run("docker", "network", "create", network)
        self.addCleanup(run, "docker", "network", "rm", network)
        for node in (1, 2, 3):
            name = f"kafka-{node}"
            self.boot(BOOKWORM, "--network", network, "--hostname", name, "--network-alias", name)
            self.install()
            self.shell(f"node={node} cluster={cluster}\n{configure}\nas_service >/tmp/log 2>&1 &")
        self.shell("timeout 120 sh -c 'until ottla cluster health | grep -q brokers.*good.*3; do sleep 0.2; done'")
        self.assertEqual(self.shell("write; read_back"), "hello\n")
        self.assertIn(f"cluster.id={cluster}\n", self.shell("cat /var/lib/ottla/data/meta.properties"))
        self.assertRegex(self.shell("ottla topic describe orders"), r"\b\d,\d,\d\b")

    def install_with_systemd(self, *packages):
        # What systemd needs to manage its own part of the control groups, and to build the unit's sandbox.
        rights = ["--cap-add", "SYS_ADMIN", "--security-opt", "apparmor=unconfined", "--cgroupns", "private"]
        rights += ["--cap-add", "SYS_PTRACE"]  # needrestart reads the memory maps of the container's services.
        init = "until [ -e /go ]; do sleep 0.1; done; umount -R /sys/fs/cgroup; exec /lib/systemd/systemd"
        self.boot(BOOKWORM, *rights, "--tmpfs", "/run", "--env", "container=docker", command=("sh", "-c", init))
        self.install("systemd", *packages)

    def start_systemd(self):
        self.shell("""
            systemctl mask getty.target systemd-sysctl systemd-binfmt; touch /go
            timeout 120 sh -c 'until systemctl --quiet is-active multi-user.target; do sleep 0.2; done'""")

    def test_the_boot_does_not_wait_for_the_quorum(self):
        self.install_with_systemd()
        self.shell("""
            printf '%s\\n' log.dirs=/var/lib/ottla/data node.id=1 process.roles=broker,controller \\
                cluster.id=$(ottla cluster new-id) controller.listener.names=CONTROLLER \\
                listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093 \\
                controller.quorum.voters=1@127.0.0.1:9093,2@127.0.0.1:9094,3@127.0.0.1:9095 \\
                >/etc/ottla/server.properties
            systemctl enable ottla""")
        self.start_systemd()
        self.shell("timeout 60 sh -c 'until systemctl status ottla | grep -q Status.*quorum; do sleep 0.2; done'")
        self.assertEqual(self.shell("systemctl show --value -p SubState ottla"), "start\n")

    def test_needrestart_leaves_an_upgraded_node_running(self):
        self.install_with_systemd("needrestart")
        self.start_systemd()
        pid = "systemctl show -p MainPID ottla"
        before = self.shell(f"systemctl start ottla; {pid}")
        self.shell("dpkg -i /packages/ottla_*.deb; needrestart -l -r a")
        self.assertEqual(self.shell(pid), before)
        self.shell("rm /etc/needrestart/conf.d/ottla.conf; needrestart -l -r a")
        self.assertNotEqual(self.shell(pid), before)

    def test_systemd_runs_the_unit(self):
        self.install_with_systemd("man-db")
        self.assertEqual(self.shell("systemd-analyze verify ottla.service 2>&1"), "")
        self.shell("systemd-analyze security --offline=true --threshold=20 ottla.service")
        self.start_systemd()
        # Neither command waits for the node: systemctl does.
        self.shell("systemctl enable --now ottla; : <>/dev/tcp/127.0.0.1/9092; write; systemctl restart ottla")
        self.assertEqual(self.shell("read_back"), "hello\n")
        status = self.shell("cat /proc/$(systemctl show --value -p MainPID ottla)/status")
        self.assertRegex(status, r"(?s)CapBnd:\t0+\n.*NoNewPrivs:\t1")
        self.shell("""
            systemctl kill --signal KILL ottla
            timeout 60 sh -c 'until [ $(systemctl show --value -p NRestarts ottla) = 1 ]; do sleep 0.2; done'
            systemctl start ottla; read_back
            before=$(systemctl show -p MainPID ottla); dpkg -i /packages/ottla_*.deb
            [ "$before" = "$(systemctl show -p MainPID ottla)" ]
            dpkg --remove ottla; test -e /var/lib/ottla/data/.kafka_cleanshutdown""")


class Contents(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def unpack(self):
        """Returns the prefixes of the Debian package and of the tarball, with their debug symbols."""
        for deb in release_files().glob("*.deb"):
            run("dpkg-deb", "--extract", str(deb), str(self.folder))
        for tarball in release_files().glob("*.tar.gz"):
            run("tar", "-C", str(self.folder), "-xf", str(tarball))
        return self.folder / "usr", self.folder / f"ottla-{VERSION}"

    def test_both_have_kafkas_names_configuration_help_and_licences(self):
        refusal = subprocess.run(["kafka-none"], executable=OTTLA, capture_output=True, text=True, check=False).stderr
        tools = re.search(r"it implements (.*?)\)", refusal)[1].split(", ")
        for prefix in self.unpack():
            names = {path.name for path in (prefix / "lib/ottla/bin").iterdir() if path.samefile(prefix / "bin/ottla")}
            self.assertEqual(names, {tool + suffix for tool in tools for suffix in ("", ".sh")})
            for pattern in (
                "ottla/config/cluster.properties",
                "man/man1/ottla.1*",
                "bash-completion/completions/ottla",
                "zsh/*/_ottla",
                "fish/*/ottla.fish",
                "doc/ottla/LICENSE",
                "doc/ottla/licenses/libre2.txt",
                "doc/ottla/licenses/libprotobuf.txt",
                "doc/ottla/licenses/libstdc++*.txt",
            ):
                self.assertTrue(list(prefix.glob(f"share/{pattern}")), f"{prefix} lacks {pattern}")

    def test_the_symbols_are_separate_and_a_debugger_finds_them(self):
        for prefix in self.unpack():
            program = str(prefix / "bin/ottla")
            self.assertNotIn(b".symtab", run("readelf", "--sections", program).stdout)
            found = run(
                "gdb",
                "--batch",
                "-iex",
                f"set debug-file-directory {self.folder}/usr/lib/debug",
                "-ex",
                "info functions ^ottla::app::start_command",
                program,
            )
            self.assertIn(b"start_command(ottla::app::Arguments)", found.stdout)

    def test_the_manual_page_is_valid_and_has_every_command(self):
        page = str(self.unpack()[1] / "share/man/man1/ottla.1")
        run("mandoc", "-T", "lint", "-W", "warning", page)
        text = re.sub(r".\x08", "", run("mandoc", "-T", "ascii", page).stdout.decode())
        for command in re.findall(r"(?m)^  ([a-z]+) ", run(OTTLA, "help").stdout.decode()):
            self.assertIn(f"ottla {command} ", text)
        self.assertIn("kafka-topics --bootstrap-server", text)

    def test_three_shells_complete_with_the_installed_scripts(self):
        prefix = self.unpack()[1]
        files = {
            "bash": "bash-completion/completions/ottla",
            "fish": "fish/vendor_completions.d/ottla.fish",
            "zsh": "zsh/site-functions/_ottla",
        }
        for shell, file in files.items():
            for line, expected in (("qu", ["quorum", "quota"]), ("topic create t --par", ["--partitions"])):
                with self.subTest(shell=shell, line=line):
                    offered = shells.complete(shell, prefix / "share" / file, f"{prefix}/bin/ottla {line}")
                    self.assertEqual(offered, expected)

    def test_cmake_installs_below_a_prefix_and_keeps_its_configuration(self):
        tree = self.folder / "tree"
        subprocess.run(["cmake", "--preset", "release", "-B", tree], cwd=ROOT, check=True, capture_output=True)
        shutil.copy(OTTLA, tree / "ottla")
        prefix = self.folder / "prefix"
        install = ["cmake", "--install", str(tree), "--prefix", str(prefix)]
        run(*install)
        settings = prefix / "etc/ottla/server.properties"
        self.assertIn("\nlog.dirs=/var/lib/ottla/data\n", settings.read_text())
        unit = prefix / "lib/systemd/system/ottla.service"
        self.assertIn(f"ExecStart={prefix}/bin/ottla start {settings}\n", unit.read_text())
        installed = {str(path) for path in prefix.rglob("*") if not path.is_dir()}
        self.assertEqual(set((tree / "install_manifest.txt").read_text().splitlines()), installed)
        settings.write_text("edited")
        run(*install)
        self.assertEqual(settings.read_text(), "edited")
