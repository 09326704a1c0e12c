"""A workload's gateway: bulk transfer, new connections, a suspension and idle connections. The destination is a sink on loopback."""
import contextlib
import json
import os
import pathlib
import resource
import socket
import subprocess
import sys
import time
from typing import IO, Any

import workload_load
from confined import Confined
from deployment import Deployment, stop_process, wait_for
from images import IMAGES, python_layer
from machine import LOAD_CORE, SERVER_CORE, cpu_seconds, memory_mb, scaled
from oci_image import file_layer, write_layout
from peers.nginx import Nginx
from workload_load import SINK_ADDRESS

NEEDS = ("nginx-light",)
SINK_HOST, CONTROL_PORT = "sink.example", 7000
SENDING_CONNECTIONS: int = scaled(1000, "SENDING_CONNECTIONS")
IDLE_CONNECTIONS = scaled(10_000, "IDLE_CONNECTIONS")
# The gateway keeps 256 descriptors in reserve, and uses some for its listeners and its calls to the server.
OTHER_DESCRIPTORS = 400


class NginxStream(Nginx):  # type: ignore[misc]
    def __init__(self, folder: pathlib.Path, upstream_port: int) -> None:
        self.upstream_port = upstream_port
        super().__init__(folder, None, None, b"", SERVER_CORE)

    def config(self, folder: pathlib.Path, *_: object) -> str:
        # Without proxy_half_close, nginx closes the sender's connection before the sink has read the last bytes.
        return f"""load_module /usr/lib/nginx/modules/ngx_stream_module.so;
daemon off; user root; worker_processes 1; pid {folder}/pid;
events {{}}
stream {{ proxy_half_close on;
          server {{ listen 127.0.0.1:{self.port}; proxy_pass {SINK_ADDRESS}:{self.upstream_port}; proxy_buffer_size 256k; }} }}
"""


class Remote:
    """One end of workload_load.py."""

    def __init__(self, commands: IO[str], responses: IO[str]) -> None:
        self.commands, self.responses = commands, responses

    def send(self, *command: object) -> None:
        print(json.dumps(command), file=self.commands, flush=True)

    def result(self) -> Any:
        line = self.responses.readline()
        if not line:
            raise ConnectionError("the load generator ended")
        return json.loads(line)

    def __call__(self, *command: object) -> Any:
        self.send(*command)
        return self.result()


def start_outside(role: str, cleanup: contextlib.ExitStack) -> Remote:
    process = subprocess.Popen([sys.executable, workload_load.__file__, role, str(LOAD_CORE)],
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    cleanup.callback(stop_process, process)
    assert process.stdin and process.stdout
    return Remote(process.stdin, process.stdout)


def last_byte_seconds(deployment: Deployment, workload: str, sender: Remote, sink: Remote, target: tuple[str, int]) -> float:
    """From before the order is signed until the sink has read the last byte."""
    sender("hold", *target, SENDING_CONNECTIONS)
    flowing = int(sink()["bytes"]) + SENDING_CONNECTIONS * 16384
    sender.send("send_until_cut")
    wait_for(lambda: int(sink()["bytes"]) > flowing, "traffic at the sink")
    signed = time.monotonic()
    deployment.order("suspend", "sink")
    assert sender.result() == 0, "the suspension left connections open"
    wait_for(lambda: int(sink()["open"]) == 0, "the connections to close at the sink")
    log = deployment.folder / f"{workload}.log"
    reopened = log.read_text().count("is open again")
    deployment.order("resume", "sink")
    wait_for(lambda: log.read_text().count("is open again") > reopened, "the gateway to reopen the destination")
    return float(sink()["last_byte_at"] - signed)


class Gateway:
    """The sender in a workload whose only destination is the sink."""

    def __init__(self, bench: Any, cleanup: contextlib.ExitStack) -> None:
        self.bench, self.cleanup = bench, cleanup
        self.sink = start_outside("sink", cleanup)
        self.sink_port = self.at_sink("port")
        destination = f"host: {SINK_HOST}, port: {self.sink_port}, protocol: tcp, party: sink, use: essential.service, limit: 100TiB per day"
        self.confined = confined = Confined(bench, "load", CONTROL_PORT, f"    destinations: {{sink: {{{destination}}}}}\n")
        cleanup.callback(confined.stop)
        image, file = IMAGES / "load", confined.folder / "load.yaml"
        write_layout(image, [python_layer(), file_layer({pathlib.Path(workload_load.__file__): "/load.py"})],
                     {"Cmd": ["python3", "/load.py", "sender", str(LOAD_CORE), str(CONTROL_PORT)]})
        file.write_text(json.dumps({"workload": "load", "version": 1, "containers": {"sender": {"image": str(image), "memory": "2GiB"}}}) + "\n")
        confined.start(file, "--image", image, "--resolve", f"{SINK_HOST}={SINK_ADDRESS}", "--allow-address", SINK_ADDRESS)
        self.sender, address = confined.deployment.wait_while_running("load", confined.process, self.reach_sender, "the sender")
        self.target = (address, self.sink_port)
        self.pid = confined.process.pid
        for thread in os.listdir(f"/proc/{self.pid}/task"):
            os.sched_setaffinity(int(thread), {SERVER_CORE})

    def reach_sender(self) -> tuple[Remote, str] | None:
        try:
            control = self.cleanup.enter_context(socket.create_connection(("127.0.0.1", self.confined.port), timeout=300))
            sender = Remote(control.makefile("w"), control.makefile("r"))
            return sender, sender("resolve", SINK_HOST)
        except ConnectionError:
            return None

    def at_sink(self, name: str) -> int:
        return int(self.sink()[name])

    def hold(self, count: int) -> None:
        self.sender("hold", *self.target, count)
        wait_for(lambda: self.at_sink("open") == count, f"{count} open connections at the sink")

    def bulk(self) -> None:
        nginx = NginxStream(self.confined.folder / "nginx", self.sink_port)
        self.cleanup.callback(nginx.stop)
        relays = [(self.sender, self.target, lambda: cpu_seconds(self.pid)),
                  (start_outside("sender", self.cleanup), ("127.0.0.1", nginx.port), nginx.cpu)]
        rates: tuple[list[float], list[float]] = [], []
        costs: tuple[list[float], list[float]] = [], []
        for _ in self.bench.rounds("bulk transfer through the gateway, and through nginx"):
            for (sender, target, cpu), rate, cost in zip(relays, rates, costs):
                received, used = self.at_sink("bytes"), cpu()
                sent = sender("bulk", *target, self.bench.seconds / 2)
                assert self.at_sink("bytes") - received == sent["bytes"], f"the sink did not receive every byte through {target}"
                rate.append(sent["bytes"] / sent["seconds"] / 1e6)
                cost.append((cpu() - used) * 1e12 / sent["bytes"])
        peer = "nginx stream, one worker, 256 KiB buffer"
        self.bench.table.row("workload_bulk", "bulk transfer through the gateway, one core", "MB/s", rates[0], peer, rates[1], reach=0.8)
        self.bench.table.row("workload_bulk_cpu", "CPU time of the gateway for bulk transfer", "ms/GB", costs[0], peer, costs[1], less=True)

    def connect(self) -> None:
        connections, reads = [], []
        for _ in self.bench.rounds("new outbound connections, and governed reads"):
            connections.append(self.sender("connect", *self.target, self.bench.seconds / 2))
            reads.append(self.confined.ours.reads(1, self.bench.seconds / 2)["p50_us"])
        self.bench.table.row("workload_connect", "new outbound connection and one round trip, p50", "µs", connections,
                             "one governed read by a lone client, p50", reads, reach=2, less=True)

    def suspension(self) -> None:
        seconds = [last_byte_seconds(self.confined.deployment, "load", self.sender, self.sink, self.target)
                   for _ in self.bench.rounds("a destination suspended")]
        self.bench.table.row("workload_suspension", f"from the signature to the last byte at a destination, {SENDING_CONNECTIONS:,} connections",
                             "s", seconds, reach=1, of="value", less=True)

    def memory(self) -> None:
        files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        count = min(IDLE_CONNECTIONS, (files_max - OTHER_DESCRIPTORS) // 2)
        self.bench.say(f"opening {count:,} idle connections")
        before = memory_mb(self.pid)[0]
        self.hold(count)
        limited = f" (all that fit in {files_max:,} open files)" if count < IDLE_CONNECTIONS else ""
        self.bench.table.row("workload_memory", f"gateway memory, {count:,} idle connections{limited}", "MB", [memory_mb(self.pid)[0]],
                             reach=200, of="value", less=True, connections=count, before_mb=before)
        self.hold(0)


def measure(bench: Any) -> None:
    with contextlib.ExitStack() as cleanup:
        gateway = Gateway(bench, cleanup)
        gateway.bulk()
        gateway.connect()
        gateway.memory()
        gateway.suspension()
