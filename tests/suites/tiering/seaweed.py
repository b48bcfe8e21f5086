# SPDX-License-Identifier: Apache-2.0
"""SeaweedFS as an S3 server on loopback. Importing this module removes all AWS variables from the environment
and turns the instance metadata service off, so no node that a test starts can use a real account."""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import urllib.parse
import xml.etree.ElementTree

from tests.support.harness import free_port, wait_until

VERSION = "4.18"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "ottla")
PREFIX = CACHE / f"seaweedfs-{VERSION}"
BUCKET, ACCESS_KEY, SECRET_KEY = "tier", "tester", "not/a+real-secret"
CURL_OPTIONS = ["-sf", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", f"{ACCESS_KEY}:{SECRET_KEY}"]
CURL_OPTIONS += ["-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]

for variable in [name for name in os.environ if name.startswith("AWS_")]:
    del os.environ[variable]
os.environ["AWS_EC2_METADATA_DISABLED"] = "true"


def install():
    if (PREFIX / "bin/weed").exists():
        return
    if not shutil.which("micromamba"):
        print("micromamba is needed, to install SeaweedFS")
        sys.exit(77)
    subprocess.run(
        ["micromamba", "create", "-q", "-y", "-p", PREFIX, "-c", "conda-forge", f"seaweedfs={VERSION}"], check=True
    )


def settings(endpoint, prefix):
    return [
        f"ottla.remote.storage=s3://{BUCKET}/{prefix}",
        f"rsm.config.storage.s3.endpoint.url={endpoint}",
        f"rsm.config.storage.aws.access.key.id={ACCESS_KEY}",
        f"rsm.config.storage.aws.secret.access.key={SECRET_KEY}",
    ]


def curl(*words, stdin=None, check=True):
    return subprocess.run(["curl", *CURL_OPTIONS, *words], input=stdin, capture_output=True, check=check, timeout=600)


class Seaweed:
    def __enter__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="ottla-s3-"))
        identity = {
            "name": "test",
            "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}],
            "actions": ["Admin", "Read", "Write", "List"],
        }
        (self.folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
        ports = {
            f"{part}.port{kind}": free_port() for part in ("master", "volume", "filer", "s3") for kind in ("", ".grpc")
        }
        self.port = ports["s3.port"]
        self.url = f"http://127.0.0.1:{self.port}"
        words = "server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.peers=none".split()
        words += "-master.volumeSizeLimitMB=1024 -volume.max=100 -s3 -s3.port.iceberg=0 -s3.config=s3.json".split()
        self.process = subprocess.Popen(
            [PREFIX / "bin/weed", *words, *(f"-{name}={port}" for name, port in ports.items())],
            cwd=self.folder,
            env={"HOME": str(self.folder), "AWS_EC2_METADATA_DISABLED": "true"},
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        try:
            wait_until(lambda: curl("-X", "PUT", f"{self.url}/{BUCKET}", check=False).returncode == 0)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.folder)

    def get(self, key):
        return curl(f"{self.url}/{BUCKET}/{urllib.parse.quote(key)}").stdout

    def put(self, key, content):
        url = f"{self.url}/{BUCKET}/{urllib.parse.quote(key)}"
        curl("-X", "PUT", "-H", "content-type: application/octet-stream", "--data-binary", "@-", url, stdin=content)

    def delete(self, key):
        curl("-X", "DELETE", f"{self.url}/{BUCKET}/{urllib.parse.quote(key)}")

    def copy(self, source, target):
        """Of the objects with a prefix, those that do not vanish meanwhile."""
        for key in self.keys(source):
            with contextlib.suppress(subprocess.CalledProcessError):
                self.put(target + key.removeprefix(source), self.get(key))

    def keys(self, prefix):
        """Of the first page, sorted."""
        page = curl(f"{self.url}/{BUCKET}?list-type=2&prefix={urllib.parse.quote(prefix, safe='')}").stdout
        return sorted(key.text for key in xml.etree.ElementTree.fromstring(page).findall(".//{*}Key"))
