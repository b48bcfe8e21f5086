# SPDX-License-Identifier: Apache-2.0
"""Packs the program of a built tree: a Debian package and a portable tarball, each with its debug symbols in a separate
file, and a wheel. A release also has the container image and the Helm chart.

`./dev package` and `./dev release` build the tree and run this. It needs a Debian-like system, and no privileges.
DEBFULLNAME and DEBEMAIL name the maintainer; SOURCE_DATE_EPOCH, by default the commit's time, dates the files.
"""

import argparse
import hashlib
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable
from pathlib import Path

import oci_archive

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent
# Every system that can run apt has these, and their sonames do not change.
BASE_LIBRARIES = re.compile(r"(ld-linux.*|lib(c|m|resolv|gcc_s))\.so")
# These must be linked statically (cmake/static.cmake): newer distributions have other sonames.
UNSTABLE_LIBRARIES = re.compile(r"lib(fmt|spdlog|yaml-cpp|re2|protobuf|unistring|boost_\w+)\.so")
# A file of each library that is compiled into the program, to find its licence.
COMPILED_IN = [
    "/usr/share/javascript/chart.js/chart.min.js",
    "boost/version.hpp",
    "fmt/core.h",
    "liburing.h",
    "protozero/version.hpp",
    "re2/re2.h",
    "google/protobuf/descriptor.h",
    "snappy.h",
    "spdlog/spdlog.h",
    "unicase.h",
    "xxhash.h",
    "yaml-cpp/yaml.h",
]
TARBALL_PREFIX = "/opt/ottla"


def run(*words: str | Path, cwd: Path | None = None, env: dict[str, str] | None = None) -> str:
    done = subprocess.run(words, cwd=cwd, env=os.environ | (env or {}), capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{done.stderr}package: {words[0]} failed with exit code {done.returncode}")
    return done.stdout.strip()


def shared_libraries(program: Path) -> dict[str, Path]:
    """By soname, including indirect ones."""
    return {name: Path(path) for name, path in re.findall(r"(\S+) => (/\S+)", run("ldd", program))}


def owner_of(file: Path) -> str:
    """The Debian package that installed it. dpkg knows some libraries only without /usr."""
    real = str(file.resolve())
    found = subprocess.run(
        ["dpkg-query", "--search", real, real.removeprefix("/usr")], capture_output=True, text=True, check=False
    )
    if not found.stdout:
        sys.exit(f"package: {file} belongs to no Debian package, so its licence is unknown")
    return found.stdout.split(":")[0]


def add_licences(folder: Path, files: list[Path]) -> None:
    folder.mkdir()
    shutil.copyfile(HERE / "THIRD_PARTY.txt", folder / "README.txt")
    for package in {owner_of(file) for file in files}:
        text = Path("/usr/share/doc", package, "copyright").read_text(encoding="utf-8")
        (folder / f"{package.removesuffix('-dev')}.txt").write_text(text, encoding="utf-8")
        for name in re.findall(r"/usr/share/common-licenses/([\w.-]*\w)", text):
            if (common := Path("/usr/share/common-licenses", name)).is_file():
                shutil.copyfile(common, folder / name)


def glibc_minor(files: Iterable[Path]) -> int:
    """34 if the newest symbols that the files need are those of glibc 2.34."""
    return max(map(int, re.findall(r"Name: GLIBC_2\.(\d+)", run("readelf", "--wide", "--version-info", *files))))


def files_below(root: Path) -> list[Path]:
    return sorted(path for path in root.rglob("*") if path.is_file() and not path.is_symlink())


class Packer:
    def __init__(self, tree: Path, output: Path, work: Path) -> None:
        self.tree, self.output, self.work = tree, output, work
        built = tree / "ottla"
        self.version = run(built, "version").split()[1]
        self.architecture = run("dpkg", "--print-architecture")
        self.libraries = shared_libraries(built)
        if unstable := [name for name in self.libraries if UNSTABLE_LIBRARIES.match(name)]:
            sys.exit(f"package: {built} needs {', '.join(unstable)}; configure it with -DOTTLA_STATIC=ON")
        self.bundled = {name: path for name, path in self.libraries.items() if not BASE_LIBRARIES.match(name)}
        self.compiler = re.findall(r"(?m)^CMAKE_CXX_COMPILER:\w+=(.*)", (tree / "CMakeCache.txt").read_text())[0]
        self.compiled_in = [Path("/usr/include", name) for name in COMPILED_IN]
        self.compiled_in.append(self.archive("libstdc++.a"))
        self.program, self.symbols = work / "ottla", work / "ottla.debug"
        run("objcopy", "--only-keep-debug", "--compress-debug-sections", built, self.symbols)
        self.symbols.chmod(0o644)
        run("objcopy", "--strip-all", f"--add-gnu-debuglink={self.symbols}", built, self.program)

    def archive(self, name: str) -> Path:
        return Path(run(self.compiler, f"-print-file-name={name}"))

    def bundle(self, libraries: Path, licences: Path) -> None:
        """Fills these two new folders."""
        libraries.mkdir()
        for name, path in self.bundled.items():
            shutil.copyfile(path, libraries / name)
        add_licences(licences, [*self.compiled_in, *self.bundled.values()])

    def install(self, name: str, prefix: str) -> Path:
        """Returns the root under which the prefix lies."""
        root = self.work / name
        run("cmake", "--install", self.tree, "--prefix", prefix, env={"DESTDIR": str(root)})
        shutil.copy(self.program, f"{root}{prefix}/bin/ottla")
        return root

    def dependencies(self) -> str:
        (self.work / "debian").mkdir()
        (self.work / "debian/control").write_text("Source: ottla\n\nPackage: ottla\nArchitecture: any\n")
        return run("dpkg-shlibdeps", "-O", self.program, cwd=self.work).removeprefix("shlibs:Depends=")

    def build_deb(self, root: Path, name: str, fields: dict[str, str]) -> Path:
        files = [file for file in files_below(root) if "DEBIAN" not in file.parts]
        maintainer = os.environ.get("DEBFULLNAME", "The Ottla project")
        if address := os.environ.get("DEBEMAIL"):
            maintainer += f" <{address}>"
        control = {
            "Package": name,
            "Version": self.version,
            "Architecture": self.architecture,
            "Maintainer": maintainer,
            "Installed-Size": str(sum(file.stat().st_size // 1024 + 1 for file in files)),
            "Priority": "optional",
        } | fields
        (root / "DEBIAN").mkdir(exist_ok=True)
        (root / "DEBIAN/control").write_text("".join(f"{key}: {value}\n" for key, value in control.items()))
        checksums = [
            f"{hashlib.md5(file.read_bytes(), usedforsecurity=False).hexdigest()}  {file.relative_to(root)}\n"
            for file in files
            if not file.is_relative_to(root / "etc")
        ]
        (root / "DEBIAN/md5sums").write_text("".join(checksums))
        package = self.output / f"{name}_{self.version}_{self.architecture}.deb"
        run("dpkg-deb", "--root-owner-group", "-Zxz", "-z3", "--build", root, package)
        return package

    def deb(self) -> Path:
        root = self.install("deb", "/usr")
        add_licences(root / "usr/share/doc/ottla/licenses", self.compiled_in)
        shutil.copyfile(root / "usr/share/doc/ottla/LICENSE", root / "usr/share/doc/ottla/copyright")
        run("gzip", "-9n", root / "usr/share/man/man1/ottla.1")
        (root / "var/lib/ottla").mkdir(parents=True)
        shutil.copytree(HERE / "debian", root / "DEBIAN")
        for path in (root / "DEBIAN", *(root / "DEBIAN").iterdir()):
            path.chmod(0o755)
        (root / "etc/needrestart/conf.d").mkdir(parents=True)
        shutil.copyfile(HERE / "needrestart.conf", root / "etc/needrestart/conf.d/ottla.conf")
        (root / "DEBIAN/conffiles").write_text("/etc/needrestart/conf.d/ottla.conf\n/etc/ottla/server.properties\n")
        fields = {
            "Section": "net",
            "Depends": f"{self.dependencies()}, passwd",
            "Recommends": "libcurl4, ca-certificates",
            "Suggests": "libsasl2-modules-gssapi-mit",
            "Description": "Kafka-compatible broker\n"
            " One native program with Apache Kafka's protocol, log directories and settings,\n"
            " and its command-line tools.",
        }
        return self.build_deb(root, "ottla", fields)

    def debug_deb(self) -> Path:
        root = self.work / "debug-deb"
        build_id = re.findall(r"Build ID: (\w+)", run("readelf", "--notes", self.program))[0]
        target = root / f"usr/lib/debug/.build-id/{build_id[:2]}/{build_id[2:]}.debug"
        target.parent.mkdir(parents=True)
        shutil.copy(self.symbols, target)
        fields = {"Section": "debug", "Depends": f"ottla (= {self.version})", "Description": "debug symbols for ottla"}
        return self.build_deb(root, "ottla-dbgsym", fields)

    def tar(self, suffix: str, folder: Path, *members: str) -> Path:
        """The suffix decides whether the archive is compressed."""
        archive = self.output / f"ottla-{self.version}{suffix}"
        uniform = ["--sort=name", "--owner=0", "--group=0", "--numeric-owner", "--mode=go=rX"]
        run("tar", *uniform, f"--mtime=@{os.environ['SOURCE_DATE_EPOCH']}", "-caf", archive, "-C", folder, *members)
        return archive

    def build_tarball(self, folder: Path, suffix: str) -> Path:
        return self.tar(f"-linux-{platform.machine()}{suffix}.tar.gz", folder.parent, folder.name)

    def tarball(self) -> Path:
        root = self.install("tarball", TARBALL_PREFIX)
        folder = Path(f"{root}{TARBALL_PREFIX}").rename(root / f"ottla-{self.version}")
        (folder / "config").symlink_to("share/ottla/config")
        self.bundle(folder / "lib/ottla/fallback", folder / "share/doc/ottla/licenses")
        # The system's own libraries come first: they get security updates, and match its libcurl and SASL plugins.
        # Unlike RUNPATH, RPATH also applies to the libraries' own dependencies.
        search = [f"/usr/lib/{run('dpkg-architecture', '-qDEB_HOST_MULTIARCH')}", "/usr/lib64", "/usr/lib"]
        rpath = ":".join([*search, "$ORIGIN/../lib/ottla/fallback"])
        run("patchelf", "--force-rpath", "--set-rpath", rpath, folder / "bin/ottla")
        return self.build_tarball(folder, "")

    def debug_tarball(self) -> Path:
        """Unpacked over the tarball, it puts the symbols where debuggers look for them."""
        folder = self.work / f"debug-tarball/ottla-{self.version}"
        (folder / "bin").mkdir(parents=True)
        shutil.copy(self.symbols, folder / "bin")
        return self.build_tarball(folder, "-debug")

    def wheel(self) -> Path:
        """docs/adr/0371-wheel.md has the reasons."""
        files = self.work / "wheel"
        (files / "bin").mkdir(parents=True)
        program = Path(shutil.copy(self.program, files / "bin"))
        program.chmod(0o755)
        run("patchelf", "--force-rpath", "--set-rpath", "$ORIGIN/../lib", program)
        self.bundle(files / "lib", files / "licenses")
        expat = files / "lib/libexpat.so.1"
        if glibc_minor([expat]) > glibc_minor([program]):
            flags = ["-O2", "-fno-exceptions", "-fPIC", "-shared", "-nostdlib++", "-s", "-o", str(expat)]
            whole = f"--whole-archive,{self.archive('libexpat.a')},--no-whole-archive"
            linker = f"-Wl,-soname,{expat.name},-Bsymbolic,-z,relro,-z,now,-z,defs,--as-needed,{whole}"
            run(self.compiler, *flags, ROOT / "src/app/arc4random.cc", linker)
        tag = f"manylinux_2_{glibc_minor([program, *files_below(files / 'lib')])}_{platform.machine()}"
        variables = {"OTTLA_WHEEL_FILES": str(files), "OTTLA_WHEEL_PLATFORM": tag}
        run(sys.executable, "-IBm", "hatchling", "build", "-t", "wheel", "-d", self.output, cwd=ROOT, env=variables)
        wheel = self.output / f"ottla-{self.version}-py3-none-{tag}.whl"
        if not wheel.exists():
            sys.exit(f"package: the program has version {self.version}, which is not the version of this source")
        wheel.chmod(0o644)
        return wheel

    def image(self) -> Path:
        context, saved, layout = self.work / "image", self.work / "image.tar", self.work / "oci"
        shutil.copytree(ROOT / "docker", context / "docker", ignore=shutil.ignore_patterns("secrets"))
        shutil.copy(ROOT / "LICENSE", context)
        shutil.copy(self.program, context / "docker/ottla")
        name = f"ottla:{self.version}"
        run("docker", "build", "--no-cache", "--tag", name, "--file", context / "docker/Dockerfile", context)
        run("docker", "save", "--output", saved, name)
        oci_archive.write_layout(saved, name, layout)
        return self.tar(f"-image-{self.architecture}.oci.tar", layout, *sorted(os.listdir(layout)))

    def chart(self) -> Path:
        """A packed chart is a plain archive of its folder. This one has the same bytes on every architecture."""
        return self.tar(".tgz", HERE / "helm", "ottla")


def commit_time() -> str:
    words = ["git", "-C", str(HERE), "log", "-1", "--format=%ct"]
    found = subprocess.run(words, capture_output=True, text=True, check=False).stdout if shutil.which("git") else ""
    return found.strip() or str(int(time.time()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tree", type=Path, help="a build tree that has the program")
    parser.add_argument("output", type=Path, help="the folder for the packages")
    parser.add_argument("--release", action="store_true", help="also write the image, with Docker, and the chart")
    arguments = parser.parse_args()
    os.umask(0o022)
    os.environ.setdefault("SOURCE_DATE_EPOCH", commit_time())
    output = arguments.output.resolve()
    output.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as work:
        packer = Packer(arguments.tree.resolve(), output, Path(work))
        packages = [packer.deb(), packer.debug_deb(), packer.tarball(), packer.debug_tarball(), packer.wheel()]
        if arguments.release:
            packages += [packer.image(), packer.chart()]
    (output / "SHA256SUMS").write_text(run("sha256sum", *(one.name for one in packages), cwd=output) + "\n")
    for package in packages:
        print(f"{package}  {package.stat().st_size / 1e6:.1f} MB")


if __name__ == "__main__":
    main()
