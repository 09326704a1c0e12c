"""A gateway's metrics, and what a package upgrade does to it."""
import os
import re
import shutil
import socket

import yaml

import workload_rig
from holdfast import BINARY, ROOT
from test_workload_upgrades import container, mock, site  # noqa: F401
from workload_rig import Image, needs_root, wait_until

MANUAL = (ROOT / "docs/operate/monitoring.md").read_text().split("\n## Monitoring a workload\n")[1]


@needs_root
def test_connections_outlast_an_upgrade_and_the_metrics_count_them(site, mock, monkeypatch):  # noqa: F811
    program = shutil.copy(BINARY, site.folder)
    monkeypatch.setattr(workload_rig, "BINARY", program)
    site.release(Image(), settings=container("crash", "exit 1"))
    instance = site.launch()
    wait_until(lambda: instance.metrics()["up"])
    assert instance.metrics()["restart_pending"] == 0
    with socket.create_connection(instance.published(), 60) as user, instance.connect("api.example", mock.port) as outbound:
        user.sendall(b"GET / HTTP/1.0\r\n")
        wait_until(lambda: mock.connections)
        os.replace(shutil.copy("/bin/false", site.folder), program)
        site.stop()
        assert instance.resolve("ana.example") is None
        wait_until(lambda: instance.metrics()["server_contact"] == 0)
        assert instance.metrics().items() >= {"endpoint_open port web": 0, "open_connections port web": 1}.items()
        site.start(adopt=False)
        user.sendall(b"\r\n")
        outbound.sendall(b"ping")
        response = user.makefile("rb").read()
        assert response.endswith(b"hello\n") and outbound.recv(4) == b"ping"
    site.order("suspend", "mailer")
    expected = {"server_contact": 1, "restart_pending": 1, "endpoint_open port web": 1, "endpoint_open destination api": 0, "blocked_total dns": 1,
                "connections_total port web": 1, "connections_total destination api": 1, "sent_bytes_total port web": len(response),
                "received_bytes_total destination api": 4, "limit_bytes destination api": 1 << 20, "containers restarting": 1}
    wait_until(lambda: instance.metrics().items() >= expected.items(), instance.metrics)
    metrics = instance.metrics()
    assert metrics["container_restarts_total"] > 0 and metrics["gateway_certificate_expiry_timestamp_seconds"] > metrics["timestamp_seconds"]
    assert [name for name in metrics if "." in name or f"`{name.split()[0]}" not in MANUAL] == [], "no name or address is a label"
    assert instance.printed().count("a restart is pending") == 1
    assert instance.stop() == 0 and instance.metrics()["up"] == 0


def test_each_alert_is_in_the_manual_and_uses_metrics_that_exist():
    source = "".join(file.read_text() for file in (ROOT / "src/workload").rglob("*metrics.cc"))
    for rule in yaml.safe_load((ROOT / "packaging/prometheus/workload-alerts.yaml").read_text())["groups"][0]["rules"]:
        assert f"| `{rule['alert'].removeprefix('HoldfastWorkload')}` |" in MANUAL
        assert [name for name in re.findall(r"holdfast_workload_(\w+)", rule["expr"]) if f'"{name}"' not in source or f"`{name}" not in MANUAL] == []
