"""Invitations and signing requests, for the tests that need a server with enrolment."""
import base64
import json
import re
import subprocess
import uuid

from holdfast import run

P256 = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256")


def turn_on_enrolment(one, more=""):
    with open(one.dir / "holdfast.yaml", "a") as config:
        config.write(f"enrolment: {{ca-key: tls/ca.key{more}}}\n")


def invite(one, party, *options):
    """Returns the invitation's file."""
    file = one.folder / f"{uuid.uuid4().hex}.invitation"
    run("invite", party, "--dir", one.dir, "-o", file, *options)
    return file


def invitation_members(file):
    return json.loads(base64.b64decode(re.search(r"-----\n(.*)\n-----END", file.read_text(), re.S)[1])[4:])


def openssl(*arguments):
    return subprocess.run(["openssl", *map(str, arguments)], capture_output=True, check=True).stdout


def signing_request(key, *options):
    """Writes a new private key to `key`, and returns a request for it in PEM."""
    return openssl("req", "-new", "-noenc", "-subj", "/CN=oracle", "-keyout", key, *(options or P256)).decode()


def enrolment_body(invitation, **more):
    """Each call has a new TLS key."""
    request = signing_request(invitation.with_suffix(".key"))
    return json.dumps({"secret": invitation_members(invitation)["secret"], "signing-request": request, **more})
