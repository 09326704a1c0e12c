"""An app that signs people up during a handover: app.py OLD_PROFILE NEW_PROFILE

It ends soon after the successor serves, and fails unless the successor has every deposit that was acknowledged.
"""
import http.client
import json
import pathlib
import ssl
import sys
import time
from typing import Any

DEPOSITS_AT_SUCCESSOR = 20
PATIENCE_SECONDS = 300


class Trustee:
    def __init__(self, profile: pathlib.Path) -> None:
        self.url = json.loads((profile / "profile.json").read_text())["server"]
        context = ssl.create_default_context(cafile=profile / "tls/ca.crt")
        context.load_cert_chain(profile / "clients/app-us.crt", profile / "clients/app-us.tls.key")
        self.connection = http.client.HTTPSConnection(self.url.removeprefix("https://"), context=context, timeout=PATIENCE_SECONDS)
        self.acknowledged: list[float] = []

    def call(self, method: str, path: str, body: str | None = None) -> tuple[int, dict[str, Any]]:
        """An unreachable server counts as 503."""
        try:
            self.connection.request(method, path, body, {"Content-Type": "application/json"})
            response = self.connection.getresponse()
            return response.status, json.loads(response.read())
        except (OSError, http.client.HTTPException):
            self.connection.close()
            return 503, {}


def main() -> None:
    old, new = (Trustee(pathlib.Path(profile)) for profile in sys.argv[1:])
    current, count, deadline = old, 0, time.monotonic() + PATIENCE_SECONDS
    while len(new.acknowledged) < DEPOSITS_AT_SUCCESSOR:
        status, body = current.call("PUT", f"/v1/collections/profile/subjects/user{count}", json.dumps({"name": f"User {count}"}))
        if status < 300:
            current.acknowledged.append(time.monotonic())
            count += 1
            if count == 1:
                print(f"app: signing people up at {old.url}", flush=True)
        elif body.get("code") == "handover.moved" and body["where"] == new.url:
            print(f"app: {status} handover.moved; continuing at {new.url}")
            current = new
        elif status != 503 or time.monotonic() > deadline:
            sys.exit(f"app: {current.url} responded with {status} {body}")
        time.sleep(0.01)
    for number in range(count):
        status, body = new.call("GET", f"/v1/flows/account/subjects/user{number}")
        if body.get("profile") != {"name": f"User {number}"}:
            sys.exit(f"app: user{number} is lost: {status} {body}")
    print(f"app: the pause was {new.acknowledged[0] - old.acknowledged[-1]:.2f} s")
    print(f"app: read back all {count} acknowledged deposits, {len(old.acknowledged)} of them from before the pause; none was lost")


if __name__ == "__main__":
    main()
