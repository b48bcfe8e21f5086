# SPDX-License-Identifier: Apache-2.0
"""What AWS's own signers produce for given keys and times. They are installed into the user's cache on first use.

Keys are an access key, a secret key and a session token. A time is the value of X-Amz-Date.
"""

import contextlib
import datetime
import importlib
import os
import pathlib
import subprocess
import sys
import threading
from unittest import mock

PACKAGES = ["aws-msk-iam-sasl-signer-python==1.0.2", "boto3==1.45.11", "botocore==1.45.11"]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "ottla")
FOLDER = CACHE / f"aws-signer-1.0.2-{sys.implementation.cache_tag}"

if not (FOLDER / "aws_msk_iam_sasl_signer").exists():
    subprocess.run([pathlib.Path(__file__).resolve().parents[3] / "dev", "install", "python3-pip"], check=True)
    subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "--target", FOLDER, *PACKAGES], check=True)
sys.path.insert(0, str(FOLDER))
auth, requests, credentials = (importlib.import_module(f"botocore.{x}") for x in ("auth", "awsrequest", "credentials"))
provider = importlib.import_module("aws_msk_iam_sasl_signer.MSKAuthTokenProvider")
LOCK = threading.Lock()


@contextlib.contextmanager
def at(time):
    now = datetime.datetime.strptime(time + "+0000", "%Y%m%dT%H%M%SZ%z")
    with LOCK, mock.patch.object(auth, "get_current_datetime", lambda: now):
        yield


def token(keys, region, time):
    with at(time), mock.patch.object(provider, "__load_default_credentials__", lambda: credentials.Credentials(*keys)):
        return provider.generate_auth_token(region)[0]


def connect_url(keys, region, time, host):
    request = requests.AWSRequest("GET", f"https://{host}/", params={"Action": "kafka-cluster:Connect"})
    with at(time):
        auth.SigV4QueryAuth(credentials.Credentials(*keys), "kafka-cluster", region, expires=900).add_auth(request)
    return request.url


def sts_authorization(keys, region, headers, body):
    signed = {name: headers[name] for name in ("content-type", "x-amz-content-sha256")}
    request = requests.AWSRequest("POST", f"http://{headers['host']}/", signed, body)
    with at(headers["x-amz-date"]):
        auth.SigV4Auth(credentials.Credentials(*keys), "sts", region).add_auth(request)
    return request.headers["Authorization"]
