"""Features without a group of their own, at an ordinary size and at ten times that. Each row is the CPU time of all its processes."""
import hashlib
import importlib
import json
import os
import pathlib
from collections.abc import Callable
from typing import Any

from machine import cost, scaled
from ours import TRUSTEE
from rows.mirror import SETTINGS
from rows.mirror_batch import SHOP_MAPPING, erasure_cpu, mirrored, shop_sql, write_files
from rows.mirror_copy import cpu_until_ready
from rows.postgres_import import Postgres

# Of the end-to-end tests, which have no types.
harness: Any = importlib.import_module("holdfast")
shipping: Any = importlib.import_module("workloads.test_shipping")

NEEDS = ("postgresql-15",)
PEOPLE = scaled(50_000, "GROWTH_PEOPLE", least=1000)
COMMAND_SECONDS = 1800
Costs = dict[str, tuple[str, float]]


def run(*words: object) -> Any:
    return harness.run(*words, timeout=COMMAND_SECONDS)


def of_people(bench: Any, people: int) -> Costs:
    ours = bench.another(f"growth-people-{people}", people)
    server, folder = ours.holdfast, ours.folder
    for first in range(0, 4 * people, 1000):
        ours.batch([f"p{i % people}" for i in range(first, first + 1000)])
    keys = [word for party in ("bytedance", "oracle", "treasury") for word in ("--party", folder / f"{party}.vkey")]
    watch = ["watch", server.url + "/log", *keys, "--once", "--as", "treasury", "--dir", server.dir, "--state", folder / "state"]
    place, recovery = folder / "place", ("--recovery-key", folder / "recovery", "--yes")

    def back_up() -> None:
        place.mkdir()
        run("backup", "--place", place, *recovery, "--same-disk", "--dir", server.dir)
        ours.restart()
        run("backup", "--dir", server.dir)

    steps: dict[str, tuple[str, Callable[[], object]]] = {
        "watch_copy": (f"`watch --copy` of {4 * people:,} entries", lambda: run(*watch, "--copy", folder / "copy")),
        "saved_page": ("`console --save --log` of that copy", lambda: run("console", "--save", folder / "page.html", "--log", folder / "copy")),
        "erase_list": (f"erasing a tenth of {people:,} people, with marks", lambda: ours.erase([f"p{i}" for i in range(0, people, 10)])),
        "import_after": ("importing as many new people among those marks", lambda: ours.import_people(people, people + people // 10)),
        "place_backup": (f"naming a place, a restart and a backup of {people:,} people", back_up),
        "place_restore": ("a restore from that place", lambda: run("restore", place, *recovery, "--dir", folder / "restored")),
    }
    costs = {name: (what, cost(ours, work)) for name, (what, work) in steps.items()}
    ours.stop()
    return costs


def of_flows(bench: Any, flows: int) -> Costs:
    ours = bench.another(f"growth-flows-{flows}", 10)
    server, client = ours.holdfast, ours.client(TRUSTEE)
    more = "".join(f"  f{i}: {{to: bytedance, use: analytics, until: {2100 + i}-01-31, gives: {{profile: {{birthdate: year, zip: token}}}}}}\n"
                   for i in range(flows))

    def edit(text: str) -> str:
        return str(ours.edit(text)).replace("flows:\n", "flows:\n" + more, 1)

    def call(*request: object) -> None:
        answer = client.call(*request)
        assert answer.status == 200, answer.body

    text = server.agreement(2, edit)
    steps: dict[str, tuple[str, Callable[[], object]]] = {
        "draft_preview": (f"the preview of a version with {flows:,} flows",
                          lambda: call("POST", "/v1/drafts/check", text, {"Content-Type": "text/plain"})),
        "sign_adopt": ("signing and adopting that version", lambda: server.adopt(2, edit=edit)),
        "analysis": ("its analysis for the console", lambda: call("GET", "/console-api/analysis/" + hashlib.sha256(text.encode()).hexdigest())),
    }
    costs = {name: (what, cost(ours, work)) for name, (what, work) in steps.items()}
    ours.stop()
    return costs


def of_files(bench: Any, files: int) -> Costs:
    """A script stands in for Docker's engine."""
    folder: pathlib.Path = bench.folder / f"growth-files-{files}"
    folder.mkdir()
    parties = shipping.Parties(folder)
    try:
        shipping.former_app(parties)
        parties.agree()
        content = {f"www/{i % 100}/{i}": os.urandom(10_000) for i in range(files)}
        shipping.put(parties.project / ".containers/web/root", {name: data[:5000].hex() for name, data in content.items()})
        (parties.project / "rows.sql").write_text(shipping.ROWS.format(json.dumps(list(content) * 100)))
        shipping.Image(more_layers=[shipping.tar_of(content)]).save(parties.project / "web.tar")
        return {"submit": (f"`workload submit` of an image with {files:,} files of 10 kB", cost(parties.server, parties.submit)),
                "pack": ("`workload pack` of as many files, and a dump", cost(parties.server, parties.pack))}
    finally:
        parties.stop()


def of_thumbnails(bench: Any, people: int) -> Costs:
    uploads = bench.folder / f"growth-uploads-{people}"
    write_files(uploads, people, (".jpg", "_s.jpg", "_m.jpg"))
    mapping = SHOP_MAPPING.replace("collections:", f"stores: {{disk: {{folder: {uploads}}}}}\ncollections:").replace(
        "key: t.id}", "key: t.id, files: {scan: {store: disk, path: \"t.id || '.jpg'\", variants: _}}}")
    leaving = range(1, people, 100)
    with Postgres(SETTINGS) as postgres, mirrored(bench.folder / f"growth-mirror-{people}", postgres, shop_sql(postgres, people), mapping) as app:
        cpu_until_ready(app)
        erasure_cpu(app, range(people, people + 1))  # The first one also pays for what the first copy has left to do.
        seconds = erasure_cpu(app, leaving)
    assert len(list(uploads.iterdir())) == 3 * (people - len(leaving) - 1)
    return {"variants": (f"erasing a hundredth of {people:,} people with their thumbnails", seconds)}


def measure(bench: Any) -> None:
    for costs_of, size in ((of_people, PEOPLE), (of_flows, PEOPLE // 50), (of_files, PEOPLE // 5), (of_thumbnails, PEOPLE // 2)):
        bench.say(f"{costs_of.__name__}: {size // 10:,} and {size:,}")
        tenth = costs_of(bench, size // 10)
        for name, (what, seconds) in costs_of(bench, size).items():
            bench.table.row(f"tenfold_{name}", what, "CPU s", [seconds], "a tenth", [tenth[name][1]], reach=12, less=True)
