"""The CPU time of a command that does little, against curl's for the same."""
import resource
import subprocess
from typing import Any

from machine import scaled
from ours import FLOW, READER, path_of

NEEDS = ()
STARTS = scaled(40, least=2)


def cpu_ms(*words: object) -> float:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    for _ in range(STARTS):
        subprocess.run([str(word) for word in words], check=True, capture_output=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return float((after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime) * 1e3 / STARTS)


def measure(bench: Any) -> None:
    server, program = bench.small().holdfast, bench.build / "bin/holdfast"
    profile = server.dir / "clients" / READER
    tls = ("--cacert", server.dir / "tls/ca.crt", "--cert", f"{profile}.crt", "--key", f"{profile}.key")
    rounds = [(cpu_ms(program, "get", "--help"), cpu_ms("curl", "--help"),
               cpu_ms(program, "get", FLOW, "p1", "--as", READER, "--dir", server.dir), cpu_ms("curl", "-fsS", *tls, server.url + path_of(1)))
              for _ in bench.rounds("starting the command")]
    helps, curl_helps, gets, curl_gets = zip(*rounds)
    bench.table.row("command_start", "CPU time of a command's --help", "ms", helps, peer="curl --help", peers=curl_helps, reach=2, less=True)
    bench.table.row("command_get", "CPU time of one read by the command", "ms", gets, peer="curl", peers=curl_gets, reach=2, less=True)
