"""What an app's developer tries an agreement out with: a server of throwaway keys, types for their code, modules on a file's rows."""
import contextlib
import gzip
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys

import pytest

from holdfast import BINARY, HANG_SECONDS, ROOT, run
from workbooks import row, workbook

TEMPLATE = (ROOT / "tests/e2e/agreement.yaml.in").read_text().replace("@version@", "1").replace("@limit@", "200 subjects per day")
PEOPLE = "subject,name,email,zip,birthdate\nu-1,Zoë Müller,zoe@example.org,94105,1990-04-01\nu-2,王小明,ming@example.org,10001,1985-11-30\n"
VIEWS = ("subject,event,video,watched,at\nu-1,e1,v17,12s,2026-11-01T10:00:00Z\nu-1,e2,v3,90s,2026-11-01T11:00:00Z\n"
         "u-2,e1,v9,4s,2026-11-02T10:00:00Z\n")


class Dev:
    """`holdfast dev`, on ports that are free, with a folder for temporary files that is seen into."""

    def __init__(self, folder, *words):
        self.folder, self.temporary = folder, folder / "tmp"
        self.temporary.mkdir(exist_ok=True)
        environment = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}
        self.errors = open(folder / "errors", "w+")
        self.process = subprocess.Popen([BINARY, "dev", *map(str, words), "--json"], cwd=folder, stdout=subprocess.PIPE, text=True,
                                        stderr=self.errors, env=environment | {"TMPDIR": str(self.temporary)})

    def told(self):
        """The next thing that it says."""
        line = self.process.stdout.readline()
        assert line, (self.folder / "errors").read_text()
        return json.loads(line)

    def end(self, by=signal.SIGINT):
        self.process.send_signal(by)
        code = self.process.wait(HANG_SECONDS)
        self.process.stdout.close()
        self.errors.close()
        return code


@pytest.fixture
def start(tmp_path):
    """Starts one in the test's folder, and ends it if the test does not."""
    started = []

    def one(*words):
        started.append(Dev(tmp_path, *words))
        return started[-1]

    yield one
    for each in started:
        if each.process.poll() is None:
            each.end()


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "agreement.yaml").write_text(TEMPLATE)
    (tmp_path / "people.csv").write_text(PEOPLE)
    (tmp_path / "views.csv").write_text(VIEWS)
    return tmp_path


def typed(line):
    """What a line answers that somebody copies into a terminal."""
    done = subprocess.run(["bash", "-c", line], capture_output=True, text=True, timeout=HANG_SECONDS)
    assert done.returncode == 0, f"{line}\n{done.stderr}"
    return json.loads(done.stdout)


def flow(told, name):
    return next(each for each in told["flows"] if each["name"] == name)


def alive(pid):
    return pathlib.Path(f"/proc/{pid}").exists()


ANY_PORT = ("--listen", "127.0.0.1:0")


def test_from_an_agreement_to_a_first_read(folder, start):
    dev = start("agreement.yaml", "--data", "people.csv", "--data", "views.csv", *ANY_PORT)
    told = dev.told()
    assert told["ok"] and told["version"] == 1 and told["url"].startswith("https://127.0.0.1:")
    support = flow(told, "support")
    first = typed(support["curl"])
    assert first["profile"]["birthdate"] == "1990" and first["profile"]["zip"] == "941" and "name" not in first["profile"]
    assert typed(support["python"]) == first
    if shutil.which("node"):
        assert typed(support["typescript"]) == first
    assert typed(flow(told, "account")["curl"])["profile"]["name"] == "Zoë Müller"
    assert len(typed(flow(told, "history")["curl"])["views"]) == 2
    server = json.loads((pathlib.Path(told["directory"]) / "ready.json").read_text())["pid"]
    assert alive(server) and os.listdir(dev.temporary)
    assert dev.end() == 0
    assert not alive(server) and os.listdir(dev.temporary) == []
    assert sorted(os.listdir(folder)) == ["agreement.yaml", "errors", "people.csv", "tmp", "views.csv"]
    assert (folder / "agreement.yaml").read_text() == TEMPLATE


def test_the_lines_for_get_and_verify_work_as_typed(tmp_path, start):
    (tmp_path / "people.csv").write_text("subject,zip\n-o'brien,94105\n")
    (tmp_path / "agreement.yaml").write_text(re.sub(r"(?m)^log:.*\n", "", TEMPLATE))
    told = start("agreement.yaml", "--data", "people.csv", "--keep", "it's kept", *ANY_PORT).told()
    assert typed(flow(told, "support")["get"]) == typed(flow(told, "support")["curl"])
    assert [(each["flow"], each["releases"]) for each in typed(told["verify"] + " --json")["releases"]] == [("support", 2)]


def test_several_start_at_once_on_the_default_ports(tmp_path):
    started = []
    try:
        for name in "abc":
            (tmp_path / name).mkdir()
            started.append(Dev(tmp_path / name))
        told = [each.told() for each in started]
        for name in ("url", "evidence_url", "console_url"):
            assert len({each[name] for each in told}) == 3
    finally:
        for each in started:
            each.end()


def test_a_changed_file_is_in_force_at_once_and_a_wrong_one_is_not(folder, start):
    agreement = folder / "agreement.yaml"
    dev = start("agreement.yaml", "--data", "people.csv", *ANY_PORT)
    support = flow(dev.told(), "support")
    agreement.write_text(TEMPLATE.replace("birthdate: year", "birthdate: month"))
    told = dev.told()
    assert told["ok"] and told["version"] == 2 and typed(support["curl"])["profile"]["birthdate"] == "1990-04"
    agreement.write_text(TEMPLATE.replace("email: token, birthdate: year", "email: clear, birthdate: yaer"))
    wrong = dev.told()
    assert not wrong["ok"] and wrong["findings"][0]["line"] > 1 and "yaer" in json.dumps(wrong["findings"])
    assert typed(support["curl"])["profile"]["birthdate"] == "1990-04"
    agreement.write_text("parties: [")
    assert not dev.told()["ok"]
    agreement.write_text(TEMPLATE)
    assert dev.told()["version"] == 3 and typed(support["curl"])["profile"]["birthdate"] == "1990"
    assert dev.end(signal.SIGTERM) == 0


def test_a_field_that_is_gone_is_told(folder, start):
    dev = start("agreement.yaml", "--data", "people.csv", *ANY_PORT)
    assert dev.told()["notes"] == []
    (folder / "agreement.yaml").write_text(TEMPLATE.replace("      occupation: ", "      job: "))
    [note] = dev.told()["notes"]
    assert note.startswith("'profile.occupation' is dropped: ")


def test_changed_data_is_imported_again(folder, start):
    dev = start("agreement.yaml", "--data", "people.csv", *ANY_PORT)
    account = flow(dev.told(), "account")
    (folder / "people.csv").write_text(PEOPLE.replace("94105", "60601"))
    done = subprocess.run(["bash", "-c", f"until {account['curl']} -sf | grep 60601; do sleep 0.1; done"], timeout=HANG_SECONDS)
    assert done.returncode == 0


def test_without_a_file_it_begins_with_an_example(tmp_path, start):
    dev = start(*ANY_PORT)
    told = dev.told()
    assert typed(flow(told, "support")["curl"])["profile"]["birthdate"] == "1990"
    assert dev.end() == 0
    assert sorted(os.listdir(tmp_path)) == ["agreement.yaml", "errors", "people.csv", "tmp"]
    assert "still needs keys" in run("agreement", "check", tmp_path / "agreement.yaml").stdout
    mine = (tmp_path / "agreement.yaml").read_text().replace("birthdate: year", "birthdate: month")
    (tmp_path / "agreement.yaml").write_text(mine)
    dev = start(*ANY_PORT)  # it goes on from there
    assert typed(flow(dev.told(), "support")["curl"])["profile"]["birthdate"] == "1990-04"
    assert dev.end() == 0 and (tmp_path / "agreement.yaml").read_text() == mine


def test_what_is_kept_goes_on_the_next_time(folder, start):
    dev = start("agreement.yaml", "--data", "people.csv", "--keep", "kept", *ANY_PORT)
    dev.told()
    assert dev.end() == 0 and os.listdir(dev.temporary) == []
    dev = start("agreement.yaml", "--keep", "kept", *ANY_PORT)
    told = dev.told()
    assert told["version"] == 1 and typed(flow(told, "account")["curl"])["profile"]["zip"] == "94105"
    erased = run("erase", "u-1", "--yes", "--as", "app-us", "--dir", folder / "kept", "--server", told["url"])
    assert erased.returncode == 0 and dev.end() == 0
    dev = start("agreement.yaml", "--data", "people.csv", "--keep", "kept", *ANY_PORT)
    gone = subprocess.run(flow(dev.told(), "account")["curl"], shell=True, capture_output=True, text=True)
    assert "vault.subject.unknown" in gone.stdout, "the file is not imported again, which would bring them back"
    assert dev.end() == 0
    run("init", folder / "real")
    refused = run("dev", folder / "agreement.yaml", "--keep", folder / "real", *ANY_PORT, check=False)
    assert refused.returncode == 1 and "[cli.dev.folder]" in refused.stderr


@pytest.mark.parametrize("address", ["0.0.0.0:0", "[::]:0", "192.0.2.1:8443", "example.org:8443", "128.0.0.1:0", "127.0.0.1.example.org:0"])
def test_it_is_served_to_this_machine_alone(folder, address):
    (folder / "tmp").mkdir()
    done = run("dev", "agreement.yaml", "--listen", address, check=False, cwd=folder, env=os.environ | {"TMPDIR": str(folder / "tmp")})
    assert done.returncode == 2 and "[cli.dev.loopback]" in done.stderr and os.listdir(folder / "tmp") == []


def test_a_port_in_use_is_told_and_nothing_stays(folder):
    (folder / "tmp").mkdir()
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        port = taken.getsockname()[1]
        done = run("dev", "agreement.yaml", "--listen", f"127.0.0.1:{port}", check=False, cwd=folder,
                   env=os.environ | {"TMPDIR": str(folder / "tmp")})
    assert done.returncode == 3 and f"127.0.0.1:{port}" in done.stderr and "in use" in done.stderr
    assert os.listdir(folder / "tmp") == []


def test_another_ones_port_is_not_shared(folder, start):
    first = start("agreement.yaml", *ANY_PORT)
    port = first.told()["url"].rpartition(":")[2]
    done = run("dev", "agreement.yaml", "--listen", f"127.0.0.1:{port}", check=False, cwd=folder)
    assert done.returncode == 3 and "in use" in done.stderr


@pytest.mark.parametrize(
    "edit, data, code, says",
    [
        (lambda text: text.replace("to: bytedance", "to: bytedanec"), "people.csv", 1, "agreement.yaml:"),
        (lambda text: "", "people.csv", 1, "agreement.yaml:"),
        (lambda text: text, "proflie=people.csv", 2, "did you mean 'profile'"),
        (lambda text: text, "nobody.csv", 5, "nobody.csv"),
    ],
)
def test_what_is_wrong_is_told_before_anything_runs(folder, edit, data, code, says):
    (folder / "tmp").mkdir()
    (folder / "agreement.yaml").write_text(edit(TEMPLATE))
    done = run("dev", "agreement.yaml", "--data", data, *ANY_PORT, check=False, cwd=folder, env=os.environ | {"TMPDIR": str(folder / "tmp")})
    assert done.returncode == code and says in done.stdout + done.stderr, done.stdout + done.stderr
    assert os.listdir(folder / "tmp") == []


def test_a_spreadsheets_own_headings_are_guessed_where_that_is_safe(folder, start):
    (folder / "Kunden.csv").write_text("Customer No;E-Mail;Zip Code;Birth Date;Shoe size\nu-1;zoe@example.org;94105;1990-04-01;38\n")
    (folder / "odd.csv").write_text("shoe,size\n1,43\n")
    dev = start("agreement.yaml", "--data", "profile=Kunden.csv", "--data", "profile=odd.csv", *ANY_PORT)
    told = dev.told()
    taken, odd = told["data"]
    assert taken["imported"] and taken["subject"] == "Customer No" and taken["left_out"] == ["Shoe size"]
    assert set(taken["columns"]) == {"email=E-Mail", "zip=Zip Code", "birthdate=Birth Date"}
    assert typed(flow(told, "account")["curl"])["profile"] == {"email": "zoe@example.org", "zip": "94105", "birthdate": "1990-04-01"}
    assert not odd["imported"] and "--subject COLUMN" in odd["import"] and "email=COLUMN" in odd["import"]
    words = shlex.split(taken["import"])
    again = run(*words[1:], "--server", told["url"], cwd=folder)
    assert "1 already stored" in again.stdout


def test_workbooks_and_gzip_are_data_too(folder, start):
    (folder / "Kunden.xlsx").write_bytes(workbook(row("Customer No", "E-Mail"), row("u-1", "zoe@example.org")))
    (folder / "profile.json.gz").write_bytes(gzip.compress(b'{"id": "u-1", "zip": "94105"}'))
    dev = start("agreement.yaml", "--data", "profile=Kunden.xlsx", "--data", "profile.json.gz", "--subject", "id", *ANY_PORT)
    assert typed(flow(dev.told(), "account")["curl"])["profile"] == {"email": "zoe@example.org", "zip": "94105"}


def test_a_flow_that_finds_people_has_lines_of_its_own(folder, start):
    text = TEMPLATE.replace("  views:\n    from:", "    find-by: {email: email}\n  views:\n    from:", 1).replace(
        "flows:\n", "flows:\n  login: {to: app-us, use: essential.service, gives: {profile: {zip: clear}}, finds: profile.email}\n", 1)
    (folder / "agreement.yaml").write_text(text)
    dev = start("agreement.yaml", "--data", "people.csv", *ANY_PORT)
    find = flow(dev.told(), "login")["find"]
    for language in ("curl", "python", *(["typescript"] if shutil.which("node") else [])):
        assert typed(find[language])["subject"] == "u-1"


def with_desk(terms):
    """The agreement with one flow more, which finds people too."""
    desk = f"flows:\n  desk: {{to: app-us, use: essential.service, gives: {{profile: {{zip: clear}}}}, finds: profile.email, {terms}}}\n"
    return TEMPLATE.replace("  views:\n    from:", "    find-by: {email: email}\n  views:\n    from:", 1).replace("flows:\n", desk, 1)


def after(opening, line):
    """What a line answers in the terminal into which another was copied before."""
    return typed(f"PATH={shlex.quote(str(BINARY.parent))}:$PATH; {{ {opening}; }} >&2 && {line}")


WITNESSED = with_desk("witnessed: true") + 'witnesses:\n  keys:\n    one: ""\n    two:\n  quorum: {need: all, of: [one, two]}\n'


def test_witnesses_run_from_when_the_agreement_names_them(folder, start):
    dev = start("agreement.yaml", "--data", "people.csv", "--keep", "kept", *ANY_PORT)
    before = dev.told()
    (folder / "agreement.yaml").write_text(WITNESSED)
    told = dev.told()
    assert all(told[name] == before[name] for name in ("url", "evidence_url", "console_url")), "lines that were copied go on working"
    assert typed(flow(told, "desk")["curl"]) == {"profile": {"zip": "94105"}}
    assert [each["name"] for each in told["witnesses"]] == ["one", "two"]
    assert dev.end() == 0 and not any(alive(each["pid"]) for each in told["witnesses"])
    told = start("agreement.yaml", "--keep", "kept", *ANY_PORT).told()
    assert told["version"] == 2 and typed(flow(told, "desk")["curl"]) == {"profile": {"zip": "94105"}}
    run("verify", told["evidence_url"], *(f"--party={folder}/kept/parties/{name}.vkey" for name in ("bytedance", "oracle", "treasury")))


def test_a_draft_needs_no_keys_of_witnesses_and_what_is_signed_does(folder):
    (folder / "draft.yaml").write_text(WITNESSED)
    assert "desk:" in run("agreement", "types", folder / "draft.yaml", "--ts").stdout
    assert "all of one, two" in run("agreement", "diff", folder / "agreement.yaml", folder / "draft.yaml", check=False).stdout
    line = WITNESSED.splitlines().index('    one: ""') + 1
    assert f"draft.yaml:{line}:" in run("agreement", "check", folder / "draft.yaml").stdout


def test_a_flow_that_is_shut_has_a_line_that_opens_it(folder, start):
    (folder / "agreement.yaml").write_text(with_desk("by: request, approved-by: overseer, for-at-most: 1h, subjects-at-most: 3"))
    dev = start("agreement.yaml", "--data", "people.csv", "--keep", "it's kept", *ANY_PORT)
    desk = flow(dev.told(), "desk")
    assert typed(desk["curl"])["code"] == "ticket.missing"
    assert after(desk["ticket"], desk["get"]) == {"profile": {"zip": "94105"}}
    for language in ("curl", "python", *(["typescript"] if shutil.which("node") else [])):
        assert after(desk["ticket"], desk[language]) == {"profile": {"zip": "94105"}}
        assert after(desk["ticket"], desk["find"][language])["subject"] == "u-1"
    (folder / "agreement.yaml").write_text(with_desk("by: emergency") + "  emergency: {signed-by: [operator, overseer], for-at-most: 2h}\n")
    desk = flow(dev.told(), "desk")
    assert typed(desk["curl"])["code"] == "flow.shut"
    assert after(desk["emergency"], desk["curl"]) == {"profile": {"zip": "94105"}}


@contextlib.contextmanager
def told_to_people(folder, *words):
    """All that it says until it is ready, while it runs."""
    process = subprocess.Popen([BINARY, "dev", "agreement.yaml", *words, *ANY_PORT], cwd=folder, stdout=subprocess.PIPE,
                               stderr=subprocess.DEVNULL, text=True)
    text = ""
    try:
        while "Ctrl-C" not in text:
            line = process.stdout.readline()
            assert line, text
            text += line
        yield text
    finally:
        process.send_signal(signal.SIGINT)
        code = process.wait(HANG_SECONDS)
        process.stdout.close()
    assert code == 0


def test_its_own_deposits_are_taken_also_where_people_are_found(folder):
    found = "    find-by: {email: email, zip: phone, name: name}\n  views:\n    from:"
    (folder / "agreement.yaml").write_text(TEMPLATE.replace("  views:\n    from:", found, 1))
    with told_to_people(folder) as text:
        lines = re.findall(r"^  (curl .* -X (?:PUT|POST) .*)$", text, re.M)
        assert len(lines) == 2
        for line in lines:
            assert typed(line)["outcome"] == "created"


def test_people_are_told_what_it_is(folder):
    with told_to_people(folder, "--data", "people.csv") as text:
        pass
    assert "For local testing only" in text and "Do not use real personal data" in text
    assert text.count("  curl  ") == text.count("  TypeScript  ") == text.count("  Python  ") == text.count("holdfast get ") == 4
    assert "holdfast verify http://" in text


# ---- types

def typescript_compiler():
    """The compiler, if somebody installed it."""
    local = ROOT / "build/node/node_modules/.bin/tsc"  # tests/node installs it
    return str(local) if local.exists() else shutil.which("tsc")


def test_types_of_each_form(folder):
    code = run("agreement", "types", folder / "agreement.yaml", "--ts").stdout
    support = code[code.index("support:"):code.index("feed:")]
    assert re.search(r"birthdate\?: string;", support) and "name" not in support
    assert re.search(r"watched\?: number \| string \| null;", code)
    assert "views: {" in code and "}[];" in code


def test_an_integer_is_called_what_it_may_come_as(folder):
    """Beyond 2^53 the client in JavaScript answers a text, to which `+ 1` adds a digit."""
    text = (folder / "agreement.yaml").read_text()
    (folder / "agreement.yaml").write_text(text.replace("zip: {type: text", "zip: {type: integer").replace("zip: first 3", "zip: redacted"))
    code = run("agreement", "types", folder / "agreement.yaml", "--ts").stdout
    assert "zip?: number | string;" in code and "zip?: number | bigint | string | null;" in code


@pytest.mark.skipif(not typescript_compiler(), reason="there is no TypeScript compiler")
def test_types_hold_in_typescript(folder):
    run("agreement", "types", folder / "agreement.yaml", "--ts", "-o", folder / "types.ts")
    use = """import type { Flows, Collections } from "./types";
const got: Flows["support"] = { profile: { birthdate: "1990", zip: "941" } };
export const year: string | undefined = got.profile.birthdate;
export const seen = (flow: Flows["history"]): (string | undefined)[] => flow.views.map((view) => view.video);
export const put: Collections["views"] = { video: "v1", watched: 12.5, at: "2026-11-01T10:00:00Z" };
export const now: Collections["views"] = { at: new Date() };
"""
    (folder / "use.ts").write_text(use)
    check = [typescript_compiler(), "--strict", "--noEmit", "use.ts"]
    done = subprocess.run(check, cwd=folder, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout
    (folder / "use.ts").write_text(use.replace('birthdate: "1990"', "birthdate: 1990"))
    assert subprocess.run(check, cwd=folder, capture_output=True).returncode != 0


def test_types_hold_in_python(folder):
    types = folder / "holdfast_types.py"
    run("agreement", "types", folder / "agreement.yaml", "--python", "-o", types)
    use = """import datetime
from typing import Optional
from holdfast_types import Support, History, ProfileRecord, ViewsRecord
got: Support = {"profile": {"birthdate": "1990", "zip": "941"}}
year: Optional[str] = got["profile"].get("birthdate")
put: ViewsRecord = {"video": "v1", "watched": 12.5, "at": "2026-11-01T10:00:00Z"}
now: ViewsRecord = {"watched": datetime.timedelta(seconds=3), "at": datetime.datetime.now(datetime.timezone.utc)}
born: ProfileRecord = {"birthdate": datetime.date(1990, 4, 1)}


def seen(flow: History) -> int:
    return len(flow["views"])
"""
    (folder / "use.py").write_text(use)
    subprocess.run([sys.executable, "use.py"], cwd=folder, check=True)
    check = ["mypy", "--strict", "use.py", "holdfast_types.py"]
    done = subprocess.run(check, cwd=folder, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout
    (folder / "use.py").write_text(use.replace('"birthdate": "1990"', '"birthdate": 1990'))
    assert subprocess.run(check, cwd=folder, capture_output=True).returncode != 0


def test_types_of_an_agreement_with_errors_are_not_written(folder):
    (folder / "agreement.yaml").write_text(TEMPLATE.replace("zip: first 3", "zip: frist 3"))
    done = run("agreement", "types", folder / "agreement.yaml", "--ts", "-o", folder / "types.ts", check=False)
    assert done.returncode == 2 and "agreement.yaml:" in done.stderr and not (folder / "types.ts").exists()
    assert run("agreement", "types", folder / "agreement.yaml", check=False).returncode == 2


# ---- modules

FEED = """#include "holdfast.hpp"
int main() {
  holdfast::guest::Input input;
  if (!input.next()) return 1;
  const auto views = input.table("views");
  const auto watched = views.column("COLUMN");
  std::int64_t longest = -1;
  std::string_view video;
  for (std::uint32_t row = 0; row < views.rows(); ++row) {
    if (watched.number(row) <= longest) continue;
    longest = watched.number(row);
    video = views.column("video").text(row);
  }
  (void)!write(2, "looked\\n", 7);
  holdfast::guest::Answer answer("feed");
  answer.add("video", std::vector<std::string_view>{video});
  return answer.send() ? 0 : 1;
}
"""


def built(folder, column):
    """A module that says which video somebody watched longest, by that column."""
    source, out = folder / "feed.cc", folder / f"{column}.wasm"
    source.write_text(FEED.replace("COLUMN", column))
    subprocess.run(["clang++", "--target=wasm32-wasi", "-std=c++20", "-O2", "-msimd128", "-fno-exceptions", f"-I{ROOT}/sdk/guest", source,
                    "-o", out], check=True)
    return out


def trying(folder, module, *words, flow="feed", data="views.csv"):
    return run("module", "try", module, "--agreement", "agreement.yaml", "--flow", flow, "--data", data, *words, check=False, cwd=folder)


def test_a_module_runs_on_a_files_rows(folder):
    module = built(folder, "watched")
    done = trying(folder, module)
    assert done.returncode == 0 and json.loads(done.stdout) == {"feed": [{"video": "v3"}]}, done.stderr
    assert "views: 2 rows of video, watched, at" in done.stderr and "seccomp" in done.stderr and "  | looked\n" in done.stderr
    told = json.loads(trying(folder, module, "--id", "u-2", "--json").stdout)
    assert told["ok"] and told["subject"] == "u-2" and told["output"] == {"feed": [{"video": "v9"}]} and told["stderr"] == "looked\n"
    assert told["tables"]["profile"] == {"rows": 0, "columns": ["language"]}


def test_a_misspelt_column_never_runs_on(folder):
    done = trying(folder, built(folder, "kms"))
    assert done.returncode == 1 and done.stdout == "" and "trapped" in done.stderr
    assert "table views has no column 'kms'; the agreement lets this module read: video, watched, at" in done.stderr


MISTAKEN = """#include "holdfast.h"
int main(void) {
  void* memory = NULL;
  size_t room = 0;
  const hf_frame* frame = hf_next_frame(&memory, &room);
  const hf_table* views = hf_need_table(frame, "views");
  const hf_column* video = hf_need_column(frame, views, "video");
  const hf_string text = hf_text(frame, video, ROW);
  return !hf_answer_texts("feed", "video", &text, 1) || NUMBER;
}
"""


@pytest.mark.parametrize("row, number, says", [
    ("views->rows", "0", "column 'video' of table views has 2 rows, and row 2 was read"),
    ("0", "hf_number(frame, video, 0)", "column 'video' of table views holds texts, and was read as numbers"),
])
def test_what_is_not_in_a_column_is_never_read(folder, row, number, says):
    (folder / "mistaken.c").write_text(MISTAKEN.replace("ROW", row).replace("NUMBER", number))
    subprocess.run(["clang", "--target=wasm32-wasi", "-O2", "-Wall", "-Wextra", "-Werror", f"-I{ROOT}/sdk/guest", "mistaken.c",
                    "-o", "mistaken.wasm"], cwd=folder, check=True)
    done = trying(folder, "mistaken.wasm")
    assert done.returncode == 1 and "trapped" in done.stderr and says in done.stderr, done.stderr


def test_what_cannot_be_tried_is_told(folder):
    module = built(folder, "watched")
    for words, code, says in [
        ({"flow": "support"}, 5, "runs no module"), ({"flow": "fed"}, 5, "did you mean 'feed'"),
        ({"data": "nobody.csv"}, 5, "nobody.csv"), ({"data": "profile=views.csv"}, 2, "event"),
    ]:
        done = trying(folder, module, **words)
        assert done.returncode == code and says in done.stderr, done.stderr
    assert trying(folder, module, "--id", "u-9").returncode == 5
    assert trying(folder, module, "--jail", "moat").returncode == 2
    done = trying(folder, folder / "views.csv")
    assert done.returncode == 2 and "[sealed.module.format]" in done.stderr
    (folder / "views.csv").write_text(VIEWS.replace("12s", "a while"))
    done = trying(folder, module)
    assert done.returncode == 0 and "views.csv:2: " in done.stderr and "1 row is skipped" in done.stderr


def rustc():
    """Rust's compiler, if it has what WebAssembly takes."""
    found = shutil.which("rustc", path="/usr/bin") or shutil.which("rustc")  # Debian's, for which the packages are
    asked = found and subprocess.run([found, "--print", "target-libdir", "--target", "wasm32-unknown-unknown"], capture_output=True, text=True)
    return found if asked and asked.returncode == 0 and os.path.isdir(asked.stdout.strip()) else None


@pytest.mark.skipif(not rustc(), reason="there is no Rust for WebAssembly")
def test_the_example_in_rust(folder):
    page = (ROOT / "docs/develop/sealed-modules.md").read_text()
    command = re.search(r"^    (rustc .*\\\n.*)$", page, re.M)[1].replace("rustc", rustc(), 1).replace("examples/", f"{ROOT}/examples/")
    subprocess.run(["bash", "-c", command], cwd=folder, check=True)
    done = trying(folder, folder / "seen.wasm")
    assert done.returncode == 0 and json.loads(done.stdout) == {"feed": [{"video": "v3"}, {"video": "v17"}]}, done.stderr
    source = (ROOT / "examples/rust/seen.rs").read_text().replace("../../sdk", f"{ROOT}/sdk")
    for right, wrong, says in [
        ('column("video")', 'column("kms")', "table views has no column 'kms'; the agreement lets this module read: video, watched, at"),
        ('column("video")', 'column("watched")', "column 'watched' of table views holds durations, and was read as texts"),
        ("0..views.rows()", "0..=views.rows()", "column 'video' of table views has 2 rows, and row 2 was read"),
    ]:
        (folder / "seen.rs").write_text(source.replace(right, wrong))
        subprocess.run(["bash", "-c", command.replace(f"{ROOT}/examples/rust/", "")], cwd=folder, check=True)
        done = trying(folder, folder / "seen.wasm")
        assert done.returncode == 1 and says in done.stderr, done.stderr


def test_a_trial_runs_the_modules_that_lie_there(folder, start):
    dev = start("agreement.yaml", "--data", "people.csv", "--data", "views.csv", *ANY_PORT)
    assert "feed-ranker.wasm" in flow(dev.told(), "feed")["lacks"]
    os.replace(built(folder, "watched"), folder / "feed-ranker.wasm")
    feed = flow(dev.told(), "feed")
    assert "lacks" not in feed and typed(feed["curl"]) == {"feed": [{"video": "v3"}]}
    good = (folder / "feed-ranker.wasm").read_bytes()
    (folder / "feed-ranker.wasm").write_text("half a build")
    told = dev.told()
    assert "'feed-ranker': the previous version stays in force; " in told["notes"][0] and "sealed.module.format" in told["notes"][0]
    assert "lacks" not in flow(told, "feed") and typed(feed["curl"]) == {"feed": [{"video": "v3"}]}
    (folder / "feed-ranker.wasm").write_bytes(good + b"\0\2\1x")  # with a section of its own, which says nothing
    assert dev.told()["notes"] == ["module 'feed-ranker': feed-ranker.wasm is in force"]
    assert dev.end() == 0
    other = start("agreement.yaml", "--module", f"feed-ranker={folder / 'people.csv'}", *ANY_PORT)
    assert "sealed.module.format" in flow(other.told(), "feed")["lacks"]
    assert other.end() == 0
