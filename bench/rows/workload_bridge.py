"""The Django site's profile page with `network: bridge`, and in a shared network."""
import contextlib
import http.client
import json
from typing import Any

import yaml  # type: ignore[import]

from confined import Confined
from deployment import WAIT_SECONDS, responds, write_site_secrets
from django_session import LOGIN, Session
from images import HERE, IMAGES, build_images
from rows.workload_https import compare

NEEDS = ()
# The example's PostgreSQL admits only loopback. Both sides get these settings.
DATABASE = "echo host all all all scram-sha-256 >/tmp/hba; exec sh /srv/database/start.sh -c listen_addresses=0.0.0.0 -c hba_file=/tmp/hba"


def start_site(bench: Any, network: str, cleanup: contextlib.ExitStack) -> tuple[int, str]:
    """Returns the port and the administrator's password."""
    confined = Confined(bench, network, 8000)
    cleanup.callback(confined.stop)
    password = write_site_secrets(confined.folder / "secrets")
    (confined.folder / "secrets/mail.crt").touch()  # The release needs the file, but no mail is sent.
    site = yaml.safe_load((HERE / "site-1.yaml").read_text().replace("../../build/workload", str(IMAGES)))
    site["containers"]["web"]["environment"] |= {"ADDRESS": "0.0.0.0", "PGHOST": "database"}
    site["containers"]["database"]["command"] = ["sh", "-c", DATABASE]
    if network == "bridge":
        site["ports"] = {"in": "web"}
    file = confined.folder / "site.yaml"
    file.write_text(json.dumps(site | {"workload": network, "network": network}) + "\n")
    confined.start(file, "--image", IMAGES / "web-1", "--image", IMAGES / "database", "--secrets", "secrets")
    confined.deployment.wait_while_running(network, confined.process, lambda: responds(confined.port, LOGIN), "the site")
    return confined.port, password


def measure(bench: Any) -> None:
    build_images()
    with contextlib.ExitStack() as cleanup:
        sessions = []
        for port, password in [start_site(bench, network, cleanup) for network in ("bridge", "shared")]:
            connection = cleanup.enter_context(contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=WAIT_SECONDS)))
            sessions.append(Session(connection, "http://localhost"))
            sessions[-1].log_in(password)
            connection.close()  # The server would close it during the other login. The next request reconnects.
        compare(bench, "workload_bridge", "Django profile page with an address for each container, p50", "ms", Session.profile_ms, sessions,
                peer="the same containers in a shared network", reach=1.1, less=True)
