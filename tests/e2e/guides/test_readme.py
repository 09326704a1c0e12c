"""docs/getting-started.md, as it stands: whoever types its commands gets to the end."""
import itertools
import json
import os
import re
import shlex
import signal
import subprocess

from holdfast import BINARY, HANG_SECONDS, ROOT

PAGE = ROOT / "docs/getting-started.md"
BY_HAND = "## 1. Build"  # before it stands the one command that does it all
OWN_DATA = "### Draft an agreement from your own data"
SERVER = "## 4. Start the server"  # from here on one runs, started in the second terminal
EXIT_CODE = re.compile(r"^(.*?)\s+#.*exit code (\d+)$")


def blocks(text):
    return re.findall(r"^```sh\n(.*?)^```$", text, re.M | re.S)


def demanding(line):
    """A line that says with which exit code it ends has to end with it."""
    said = EXIT_CODE.match(line)
    return f'code=0; {said[1]} || code=$?; test "$code" = {said[2]}' if said else line


def made_here(script):
    """What is built already is not built again, and is found where it lies."""
    return script.replace("make demo\n", "").replace("$PWD/build/quick/bin", shlex.quote(str(BINARY.parent)))


def environment():
    return {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}


def test_the_first_command_does_what_the_page_says(tmp_path):
    start, change = (made_here(block).replace("/tmp/look", str(tmp_path / "look")) for block in blocks(PAGE.read_text().split(OWN_DATA)[0]))
    assert start.endswith("\nholdfast dev\n")
    process = subprocess.Popen(["bash", "-ec", start], cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                               start_new_session=True, env=environment())
    told = ""

    def read_until(text):
        nonlocal told
        told = ""
        while text not in told:
            line = process.stdout.readline()
            assert line, told
            told += line

    def support():
        return json.loads(subprocess.run(["bash", "-c", line], check=True, capture_output=True, timeout=HANG_SECONDS).stdout)["profile"]

    try:
        read_until("Ctrl-C")
        line = re.search(r"^support: .*\n  command .*\n  curl +(.*)$", told, re.M)[1]
        assert support()["birthdate"] == "1990" and support()["zip"] == "941"
        subprocess.run(["bash", "-ec", change], check=True)
        read_until("version 2 is in force")
        assert support()["birthdate"] == "1990-04"
        subprocess.run(["bash", "-ec", change.replace("birthdate: year/birthdate: month", "{email: token/{name: clear, email: token")], check=True)
        read_until("the previous version stays in force")
        assert "agreement.yaml:" in told and "name" not in support()
    finally:
        os.killpg(process.pid, signal.SIGINT)
        code = process.wait(HANG_SECONDS)
        process.stdout.close()
    assert code == 0


def test_the_drafted_agreement_serves_the_file_that_it_came_from(tmp_path):
    (block,) = blocks(PAGE.read_text().split(BY_HAND)[0].split(OWN_DATA)[1])
    script = f"PATH={shlex.quote(str(BINARY.parent))}:$PATH\n" + block.replace("/tmp/look", str(tmp_path))
    with subprocess.Popen(["bash", "-ec", script], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          start_new_session=True, env=environment()) as process:
        try:
            told = "".join(itertools.takewhile(lambda line: "Ctrl-C" not in line, process.stdout))
            assert told.count("is still missing") == 3 and "malformed" not in told and "2 accepted" in told, told
            command = re.search(r"^service: .*\n  command .*\n  curl +(.*)$", told, re.M)[1]
            read = subprocess.run(["bash", "-c", command], check=True, capture_output=True, timeout=HANG_SECONDS)
            assert json.loads(read.stdout)["customers"] == {"first_name": "Zoë", "last_name": "Müller", "e_mail": "zoe@example.org",
                                                            "date_of_birth": "1990-04-01"}
        finally:
            os.killpg(process.pid, signal.SIGINT)
            process.communicate(timeout=HANG_SECONDS)


def test_the_first_ten_minutes_run_as_they_stand(tmp_path):
    text = PAGE.read_text().partition(BY_HAND)[2]
    assert text.count(SERVER) == 1 and "cd /tmp/first && holdfast serve --dir hf\n" in text
    before, after = ("\n".join(blocks(part)) for part in text.split(SERVER))
    first = tmp_path / "first"
    # What a reader's machine has and this one may not: the standard ports free, and nothing built yet.
    script = "\n".join([
        "set -euo pipefail",
        before,
        "sed -i -e 's/:8443/:0/' -e 's/:8480/:0/' -e 's/:8490/:0/' hf/holdfast.yaml",
        "(unset HOLDFAST_DIR; exec holdfast serve --dir hf >server.log 2>&1) & trap 'kill $!; wait' EXIT",
        "for _ in $(seq 3000); do [ -s hf/ready.json ] && break; sleep 0.1; done",
        "port() { jq -r .$1 hf/ready.json | grep -oE ':[0-9]+'; }; main=$(port url) evidence=$(port evidence_url)",
        after.replace(":8443", "$main").replace(":8480", "$evidence"),
        "echo to the end",
    ])
    script = "\n".join(map(demanding, made_here(script).replace("/tmp/first", shlex.quote(str(first))).splitlines()))
    assert script.count('test "$code"') == 2
    done = subprocess.run(["bash", "-c", script], cwd=ROOT, capture_output=True, text=True, timeout=2 * HANG_SECONDS, env=environment())
    assert done.returncode == 0 and done.stdout.endswith("to the end\n"), f"{done.stdout}\n{done.stderr}"
    assert "GOOD" in done.stdout and (first / "report.html").stat().st_size > 0
