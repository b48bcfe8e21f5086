# SPDX-License-Identifier: Apache-2.0
"""Certificates whose validity began in the past, which `openssl req` cannot make before OpenSSL 3.4."""

import pathlib
import tempfile
import time

from tests.support.harness import run

CONFIGURATION = """[ca]
default_ca = own
[own]
database = {folder}/index
new_certs_dir = {folder}
rand_serial = yes
default_md = default
copy_extensions = copy
policy = any
[any]
commonName = supplied
"""


def dated_certificate(name, first_day, last_day, hosts="DNS:localhost,IP:127.0.0.1", authority=None):
    """A key and its certificate in PEM. Day 0 is now. `authority` is the files of a CA: certificate and key."""
    with tempfile.TemporaryDirectory() as folder:
        key, request, configuration = (f"{folder}/{file}" for file in ("key", "request", "configuration"))
        pathlib.Path(folder, "index").touch()
        pathlib.Path(configuration).write_text(CONFIGURATION.format(folder=folder))
        words = f"openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name}".split()
        run(*words, "-addext", f"subjectAltName={hosts}", "-keyout", key, "-out", request)
        first, last = (
            time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + 86400 * day)) for day in (first_day, last_day)
        )
        signer = ("-cert", authority[0], "-keyfile", authority[1]) if authority else ("-selfsign", "-keyfile", key)
        words = f"openssl ca -batch -notext -startdate {first} -enddate {last}".split()
        return pathlib.Path(key).read_bytes() + run(*words, "-config", configuration, "-in", request, *signer).stdout
