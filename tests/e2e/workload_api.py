"""The server's side of confined workloads, without containers: an agreement with a workload, statements about made-up
images, their approval, and a client that makes a gateway's calls."""
import base64
import contextlib
import copy
import hashlib
import http.client
import json
import re
import threading

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from holdfast import NO_ADMINISTRATORS, Client, run

JSON = {"Content-Type": "application/json"}
PROTOCOL = {"Holdfast-Protocol": "1"}
WORKLOAD, PARTY = "site", "site-us"
PARTIES = """  site-us: {role: recipient, country: US, operated-by: oracle}
  mailer: {role: recipient, country: US}
"""
FLOW = "  site-account: {to: site-us, use: essential.service, gives: {profile: {name: clear, email: clear}}}\n"
SECTION = """workloads:
  site:
    runs-as: site-us
    destinations:
      mail: {host: mail.example.com, port: 587, protocol: smtp, party: mailer, use: essential.service, limit: 1MiB per day}
    ports:
      web: {port: 8000, to: subjects, limit: 100MiB per address and hour}
"""
KUBERNETES = "    runs-on: kubernetes\n"
SNAPSHOTS = "    snapshots: {keep: 7d}\n"
BYTES = {"Content-Type": "application/octet-stream"}
LOGS = "    logs: {to: [mailer], use: essential.service.operations, approved-by: trustee, for-at-most: 4h}\n"
SERVICE = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": {"ports": [{"port": 8000}]}}


def with_workload(text, section=SECTION):
    """An edit for `Holdfast.adopt`. Workload `site` runs as the new party `site-us`, deposits profiles, reads the flow
    `site-account` and mails through the party `mailer`. The overseer is the auditor, and the trustee can suspend."""
    if "staff:" not in section and "{of: staff" not in text:
        section = section.replace("    ports:", NO_ADMINISTRATORS + "    ports:")
    if "snapshots:" not in section:
        section = re.sub(r"(?m)^    runs-as: .*\n", r"\g<0>    snapshots: none\n", section)
    auditors = "" if "\nauditors:" in text else "auditors: [treasury]\n"
    text = text.replace("\nparties:\n", f"\n{auditors}parties:\n{PARTIES}", 1).replace("\nflows:\n", f"\nflows:\n{FLOW}", 1)
    text = text.replace("from: [app-us, oracle]", "from: [app-us, oracle, site-us]", 1)
    text = text.replace("\nchanges:\n", f"\n{section}changes:\n", 1)
    return text if "\n  suspend:" in text else text + "  suspend: {signed-by: trustee}\n"


def container(name="web", **settings):
    """A container as a statement describes it. No image has the default digest."""
    return {"name": name, "image": "sha256:" + hashlib.sha256(name.encode()).hexdigest(), "command": [], "environment": {},
            "user": "", "workdir": "", "volumes": {}, "tmpfs": [], "secrets": [], "memory_bytes": 1 << 30, "processes": 512,
            **settings}


def varint(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7f | 0x80]) + varint(number >> 7)


def release_hash(workload, containers):
    """Mirrors WorkloadSpec::hash."""
    def sized(item):
        raw = item.encode() if isinstance(item, str) else item
        return varint(len(raw)) + raw

    def option(value):
        if isinstance(value, dict):
            return b"o" + varint(len(value)) + b"".join(sized(key) + option(item) for key, item in value.items())
        if isinstance(value, list):
            return b"l" + varint(len(value)) + b"".join(map(option, value))
        return b"s" + sized(value) if isinstance(value, str) else b"n" + sized(json.dumps(value))

    encoded = b"holdfast workload 1\n" + sized(workload)
    for each in containers:
        head = [each["name"], bytes.fromhex(each["image"].removeprefix("sha256:")), each["user"], each["workdir"]]
        for items in (head, each["command"], each["tmpfs"], each["secrets"]):
            encoded += varint(len(items)) + b"".join(map(sized, items))
        for mapping in (each["environment"], each["volumes"]):
            encoded += varint(len(mapping)) + b"".join(sized(key) + sized(value) for key, value in sorted(mapping.items()))
        encoded += varint(each["memory_bytes"]) + varint(each["processes"])
        known = ("templates", "files", "healthcheck", "depends_on", "writable_root", "millicpus", "secret_commitments")
        if options := {key: each[key] for key in known if key in each}:
            encoded += varint(2) + sized("options") + sized(option(options))
    return hashlib.sha256(encoded).hexdigest()


class Release:
    """A statement in `file`, signed by `signers`. With `objects` it is for Kubernetes. Each method returns the server's answer."""

    def __init__(self, server, version=1, containers=None, workload=WORKLOAD, signers=("bytedance",), objects=None):
        self.server, self.version, self.workload = server, version, workload
        self.containers = containers or [container(environment={"RELEASE": str(version)})]
        self.hash, self.manifests = release_hash(workload, self.containers), None
        kind, predicate = "workload", {"containers": self.containers}
        if objects is not None:
            image = self.containers[0]["image"]
            self.manifests = json.dumps({"salt": str(version), "images": {"web": image}, "services": {}, "objects": objects})
            digest = hashlib.sha256(self.manifests.encode()).hexdigest()
            head = b"holdfast kubernetes workload 1\n" + varint(len(workload)) + workload.encode()
            self.hash = hashlib.sha256(head + bytes.fromhex(digest + image.removeprefix("sha256:"))).hexdigest()
            kind, predicate = "kubernetes-workload", {"manifests": digest, "images": [image]}
        payload = {"_type": "https://in-toto.io/Statement/v1", "subject": [{"name": workload, "digest": {"sha256": self.hash}}],
                   "predicateType": f"urn:holdfast:{kind}:1", "predicate": {"version": version, **predicate}}
        self.file = server.folder / f"{workload}-{version}-{self.hash[:8]}.statement"
        self.file.write_text(json.dumps({"payloadType": "application/vnd.in-toto+json", "signatures": [],
                                         "payload": base64.b64encode(json.dumps(payload).encode()).decode()}))
        self.sign(*signers)

    def sign(self, *signers):
        for signer in signers:
            run("workload", "sign", self.file, "--key", self.server.folder / f"{signer}.key")

    def submission(self):
        envelope = self.file.read_text()
        return json.dumps({"envelope": json.loads(envelope), "manifests": self.manifests}) if self.manifests else envelope

    def submit(self, party="bytedance"):
        return self.server.client(party).call("POST", "/v1/workloads", self.submission(), JSON)

    def show(self, party="treasury"):
        return self.server.client(party).call("GET", f"/v1/modules/{self.hash}")

    def release(self, party="bytedance"):
        return self.server.client(party).call("POST", f"/v1/modules/{self.hash}/release", self.file.read_bytes(), JSON)

    def withdraw(self, party="treasury"):
        return self.server.client(party).call("DELETE", f"/v1/modules/{self.hash}")


def approve(server, version=1, **options):
    """Puts a release in force: submitted by the operator, shown to and signed by the overseer."""
    release = Release(server, version, signers=("bytedance", "treasury"), **options)
    for step in (release.submit, release.show, release.release):
        answer = step()
        assert answer.status < 300, answer.body
    return release


def mirror_report(**members):
    counts = "pending_erasures incomplete_erasures failed_erasures overdue_erasures failed_files rejected_rows problems attention"
    if "withheld" in members:
        members["withheld"] = {"offset": 0, "more": False, "partial": False, **members["withheld"]}
    return json.dumps({"pauses": {}, "failing": False, "copying": False, "can_erase": True, "failing_statement": 0,
                       "health": dict.fromkeys(counts.split(), 0), "withheld": None, "answer": None, "stopped_by": None, **members})


def rights_report(holders, answered=""):
    return json.dumps({"holders": holders, "more": False, "round": answered, "restored": False, "failing": ""})


class Gateway:
    """One machine's gateway. `call` carries the proof; `client.call` is a request of the workload, passed on."""

    def __init__(self, server, machine="machine-1", workload=WORKLOAD, party=PARTY):
        self.server, self.machine, self.workload, self.profile = server, machine, workload, f"gateway-{party}"
        key_file = server.dir / f"clients/{self.profile}.key"
        if not key_file.exists():
            run("key", "certificate", "--gateway", party, "--dir", server.dir)
        key = serialization.load_pem_private_key(key_file.read_bytes(), None)
        signature = key.sign(b"holdfast gateway proof 1", ec.ECDSA(hashes.SHA256()))
        self.proof = {"Holdfast-Gateway-Proof": base64.urlsafe_b64encode(signature).decode().rstrip("="), **PROTOCOL}
        self.instance, self.agreement, self.serving = None, None, "00" * 32
        self.reconnect()

    def reconnect(self):
        """Needed after a restart of the server, which then listens on another port."""
        self.client = self.server.client(self.profile)

    @property
    def path(self):
        return f"/v1/workloads/{self.workload}/instances/{self.instance}"

    def call(self, method, path, body=None):
        if body is None:
            return self.client.call(method, path, None, self.proof)
        return self.client.call(method, path, json.dumps(body), {**JSON, **self.proof})

    def start(self, release, **other):
        """Registers an instance and fetches its policy. `other` replaces members of the request."""
        body = {"version": release.version, "hash": release.hash, "images": [each["image"][7:] for each in release.containers],
                "machine": self.machine, "mirror": None, **other}
        answer = self.call("POST", f"/v1/workloads/{self.workload}/instances", body)
        if answer.status == 201:
            self.instance, self.serving = answer.json()["receipt"], release.hash
            self.policy()
        return answer

    def state(self, **other):
        return {"machine": self.machine, "seen": "", "containers": [], "rollout": "", "serving": self.serving, "outcome": "",
                "unstartable": None, "prepared": {}, "certificates": [], "staff_ports": {}, "failing_ports": {}, "closed_ports": {}, **other}

    def endpoints(self):
        return {each["rule"]["name"]: each for each in self.policy().json()["endpoints"]}

    def policy(self, seen="", **state):
        """Also notes the agreement's version, which `connect` and `reserve` send."""
        answer = self.call("POST", f"{self.path}/policy", self.state(seen=seen, **state))
        if answer.status == 200:
            self.agreement = answer.json()["agreement"]
        return answer

    def serve_reads(self, output, images=(), files=()):
        """Delivers `output()` for each read, or a review's `images` and `files`, on a thread that ends with the instance or the server."""
        def answer(review):
            if not review:
                return output()
            return json.dumps({"files": files, "remaining": 0} if review.get("files") else {"missing": "", "compared_with": 1, "images": images})

        def serve(gateway):
            seen = ""
            with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(gateway.client):
                while (policy := gateway.policy(seen)).status == 200:
                    seen = policy.json()["tag"]
                    for read in policy.json()["reads"]:
                        delivery = {"output": answer(read.get("review")), "failed": False}
                        gateway.call("PUT", f"/v1/workloads/{self.workload}/output/{read['id']}", delivery)
        own = copy.copy(self)
        own.client = Client(self.server.url, self.server.context(self.profile))
        threading.Thread(target=serve, args=(own,), daemon=True).start()

    def connect(self, size=0, destination="mail"):
        return self.call("POST", f"{self.path}/connections", {"destination": destination, "agreement": self.agreement, "bytes": size})

    def reserve(self, size, destination="mail"):
        return self.call("POST", f"{self.path}/reservations", {"destination": destination, "agreement": self.agreement, "bytes": size})

    def report(self, blocked=None, **traffic):
        """For example `report({"dns telemetry.example": 3}, mail={"connections": 1, "sent": 900})`."""
        zeros = {"connections": 0, "sent": 0, "received": 0, "returned": 0}
        return self.call("POST", f"{self.path}/reports",
                         {"traffic": {name: {**zeros, **totals} for name, totals in traffic.items()}, "blocked": blocked or {}})

    def send_pieces(self, batch, *pieces, with_bytes=True):
        body = b"".join(hashlib.sha256(each).digest() + (varint(len(each)) + each if with_bytes else b"\0") for each in pieces)
        return self.client.call("POST", f"{self.path}/pieces?batch={batch}&part=volume/data", body, BYTES | self.proof)

    def save(self, *pieces, result="saved"):
        """Returns the number of a new snapshot with one volume."""
        for answer in (self.send_pieces(0), self.send_pieces(1, *pieces), self.end_snapshot(result)):
            assert answer.status < 300, answer.body
        return answer.json()["receipt"]

    def end_snapshot(self, result):
        return self.call("POST", f"{self.path}/snapshots", {"result": result, "batches": 2, "serving": self.serving})

    def read_snapshot(self, snapshot):
        return self.call("GET", f"/v1/workloads/{self.workload}/snapshots/{snapshot}?part=volume/data&from=0")

    def stop(self):
        return self.call("DELETE", self.path)
