# SPDX-License-Identifier: Apache-2.0
"""Amazon MSK's IAM login. A link in front of Ottla plays MSK, and takes only what AWS's own signers produce too.

Nothing here contacts AWS: the instance metadata service is switched off, and STS is a local mock.
"""

import base64
import datetime
import http.server
import json
import os
import pathlib
import tempfile
import threading
import unittest
import urllib.parse
from unittest import mock

import aws_signer
from tests.integration.mirrors import Rewriter, behind_link, create, do, failure, wait_for
from tests.support.harness import Broker

REGION = "eu-west-1"
SECRETS = {"BROKER": ("broker/secret", "a+b/c="), "PROFILE": ("profile-secret", None), "ROLE": ("role-secret", "t")}
CLASSES = "software.amazon.msk.auth.iam."
SASL_AUTHENTICATION_FAILED = 58


def iam_file(options=""):
    return [
        "security.protocol=SASL_PLAINTEXT",
        "sasl.mechanism=AWS_MSK_IAM",
        f"sasl.jaas.config={CLASSES}IAMLoginModule required {options};",
        f"sasl.client.callback.handler.class={CLASSES}IAMClientCallbackHandler",
    ]


def bearer_file(options=""):
    return [
        "security.protocol=SASL_PLAINTEXT",
        "sasl.mechanism=OAUTHBEARER",
        f"sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required {options};",
        f"sasl.login.callback.handler.class={CLASSES}IAMOAuthBearerLoginCallbackHandler",
        f"sasl.client.callback.handler.class={CLASSES}IAMOAuthBearerLoginCallbackHandler",
    ]


def parts_of(url):
    split = urllib.parse.urlsplit(url)
    query = {name.lower(): value for name, value in urllib.parse.parse_qsl(split.query)}
    assert query.pop("user-agent")
    return query | {"host": split.netloc}


def decoded(token):
    return parts_of(base64.urlsafe_b64decode(token + "==").decode())


class Sts(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.forms.append(dict(urllib.parse.parse_qsl(body.decode())))
        expected = aws_signer.sts_authorization(("BROKER", *SECRETS["BROKER"]), "us-west-2", self.headers, body)
        self.send_response(200 if self.headers["Authorization"] == expected else 403)
        self.end_headers()
        expires = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=1)
        values = {"AccessKeyId": "ROLE", "SecretAccessKey": "role-secret", "SessionToken": "t"}
        values["Expiration"] = f"{expires:%Y-%m-%dT%H:%M:%SZ}"
        inner = "".join(f"<{name}>{value}</{name}>" for name, value in values.items())
        result = f"<AssumeRoleResult><Credentials>{inner}</Credentials></AssumeRoleResult>"
        self.wfile.write(f"<AssumeRoleResponse>{result}</AssumeRoleResponse>".encode())

    def log_message(self, *_):
        pass


class Msk(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        profile = "[ops]\naws_access_key_id=PROFILE\naws_secret_access_key=profile-secret"
        (self.folder / "credentials").write_text(profile)
        self.sts = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Sts))
        self.sts.forms = []
        threading.Thread(target=self.sts.serve_forever, daemon=True).start()
        self.addCleanup(self.sts.shutdown)
        environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")} | {
            "AWS_ACCESS_KEY_ID": "BROKER",
            "AWS_SECRET_ACCESS_KEY": SECRETS["BROKER"][0],
            "AWS_SESSION_TOKEN": SECRETS["BROKER"][1],
            "AWS_REGION": REGION,
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_ENDPOINT_URL_STS": f"http://127.0.0.1:{self.sts.server_port}",
            "AWS_SHARED_CREDENTIALS_FILE": str(self.folder / "credentials"),
        }
        self.enterContext(mock.patch.dict(os.environ, environment, clear=True))
        self.logins = []
        self.source = Broker()
        hooks = {"SaslHandshake": lambda request, _: {"mechanisms": [request["mechanism"]]}}
        self.link = self.enterContext(behind_link(self.source, Rewriter, SaslAuthenticate=self.authenticate, **hooks))
        self.enterContext(self.source)
        do(self.source, "topic create t")
        do(self.source, "produce t", "a\n")

    def authenticate(self, request, _forward):
        text = request["auth_bytes"].decode()
        is_bearer = text.startswith("n,,")
        given = decoded(text.split("auth=Bearer ")[1].split("\1")[0]) if is_bearer else json.loads(text)
        user = given["x-amz-credential"].split("/")[0]
        keys, time = (user, *SECRETS[user]), given["x-amz-date"]
        if is_bearer:
            expected = decoded(aws_signer.token(keys, REGION, time))
        else:
            expected = parts_of(aws_signer.connect_url(keys, REGION, time, "127.0.0.1") + "&User-Agent=any")
            expected |= {"version": "2020_10_22", "user-agent": given["user-agent"]}
        if given != expected:
            return {"error_code": SASL_AUTHENTICATION_FAILED, "error_message": "Access denied"}
        self.logins.append(user)
        return {"auth_bytes": b"" if is_bearer else b'{"version":"2020_10_22","request-id":"1"}'}

    def configured(self, properties):
        lines = [f"bootstrap.servers={self.link.address}", *properties]
        return Broker(*(f"ottla.mirror.m.{line}" for line in lines))

    def check_configured(self, properties, user):
        self.logins.clear()
        with self.configured(properties) as copy:
            do(copy, "mirror create m")
            wait_for(copy, "t", log_end=1)
            copy.stop()
        self.assertEqual(set(self.logins), {user})

    def file(self, properties):
        (self.folder / "client.properties").write_text("\n".join(properties))
        return f"--source-config {self.folder / 'client.properties'}"

    def test_the_brokers_identity_serves_the_source_in_their_files(self):
        for properties in (iam_file(), bearer_file()):
            self.check_configured(properties, "BROKER")

    def test_a_profile_and_a_role(self):
        self.check_configured(bearer_file('awsProfileName="ops"'), "PROFILE")
        role = "arn:aws:iam::111122223333:role/mirror"
        self.check_configured(iam_file(f'awsRoleArn="{role}" awsRoleExternalId="x" awsStsRegion="us-west-2"'), "ROLE")
        fips = f'awsRoleArn="{role}" awsRoleExternalId="x" awsStsRegion="us-west-2" awsShouldUseFips="true"'
        self.check_configured(iam_file(fips), "ROLE")
        self.assertEqual({(form["RoleArn"], form["ExternalId"]) for form in self.sts.forms}, {(role, "x")})

    def test_a_request_brings_its_own_keys(self):
        with Broker() as copy:
            line = f"mirror create m --source {self.link.address}"
            for properties in (iam_file(), bearer_file(), iam_file('awsRoleArn="arn:aws:iam::111122223333:role/x"')):
                self.assertIn("own AWS identity", failure(copy, f"{line} {self.file(properties)}"))
            self.assertEqual(self.logins + self.sts.forms, [])
            wrong = iam_file('awsRoleAccessKeyId="PROFILE" awsRoleSecretAccessKey="wrong"')
            self.assertIn("Access denied", failure(copy, f"{line} {self.file(wrong)}"))
            create(copy, self.link, self.file(iam_file('awsProfileName="ops"')))
            wait_for(copy, "t", log_end=1)
            self.assertEqual(set(self.logins), {"PROFILE"})
            self.assertIn("new address", failure(copy, f"mirror alter m --source {self.source.address}"))
