"""The clients out of packed files, and the examples of docs/develop/clients.md as they stand."""
import json
import re
import subprocess
import sys

import pytest
import tools

from conftest import ROOT, harness

PAGE = (ROOT / "docs/develop/clients.md").read_text()


def example(language):
    (code,) = re.findall(rf"^```{language}\n(.*?)^```$", PAGE, re.M | re.S)
    return code


def run(*command, **options):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=harness.HANG_SECONDS, **options)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def scripts_in(packed):
    """npm asks whoever installs the file to approve them."""
    return json.loads(run("tar", "-xOf", packed, "package/package.json")).get("scripts")


@pytest.mark.full
def test_typescript_out_of_a_packed_file(repository, server, tmp_path):
    """By a strict compiler, with nothing else of the repository."""
    packed = tools.npm("pack", f"git+file://{repository}", folder=tmp_path).split()[-1]
    assert not scripts_in(tmp_path / packed)
    (tmp_path / "package.json").write_text('{"name": "backend", "private": true, "type": "module"}')
    tools.npm("install", tmp_path / packed, folder=tmp_path)
    files = {str(path.relative_to(tmp_path / "node_modules/holdfast")).split("/")[0] for path in (tmp_path / "node_modules/holdfast").iterdir()}
    assert files == {"LICENSE", "NOTICE", "README.md", "package.json", "sdk"}
    check_typescript_example(server, tmp_path)


def test_typescript_from_a_git_url(installed, server, tmp_path):
    (tmp_path / "node_modules").symlink_to(installed / "node_modules")
    (tmp_path / "package.json").write_text('{"name": "backend", "private": true, "type": "module"}')
    check_typescript_example(server, tmp_path)


def check_typescript_example(server, tmp_path):
    (tmp_path / "first.ts").write_text(example("ts"))
    home = tools.install() / "node_modules"
    run(home / ".bin/tsc", "--strict", "--skipDefaultLibCheck", "--target", "ES2022", "--module", "NodeNext", "--types", "node",
        "--typeRoots", home / "@types", "first.ts", cwd=tmp_path)
    (tmp_path / "hf").symlink_to(server.dir)
    said = run("node", "first.js", cwd=tmp_path).splitlines()
    assert said[0] == "ada@example.org" and said[1].startswith("vault.subject.unknown") and said[2].endswith("Z")


def test_commonjs_programs_have_it_too(installed, server, tmp_path):
    """The client is built as CommonJS, because with `--module node16` the compiler refuses to require() an ES module."""
    (tmp_path / "node_modules").symlink_to(installed / "node_modules")
    (tmp_path / "package.json").write_text('{"name": "backend", "private": true}')
    (tmp_path / "use.ts").write_text(f"""import {{ Holdfast, NotFound }} from "holdfast";
const hf = new Holdfast({{ folder: {str(server.dir)!r}, party: "app-us" }});
hf.get("account", "nobody").catch((error: unknown) => console.log(error instanceof NotFound));
""")
    home = tools.install() / "node_modules"
    run(home / ".bin/tsc", "--strict", "--skipDefaultLibCheck", "--target", "ES2022", "--module", "node16", "--types", "node",
        "--typeRoots", home / "@types", "use.ts", cwd=tmp_path)
    assert 'require("holdfast")' in (tmp_path / "use.js").read_text()
    assert run("node", "use.js", cwd=tmp_path) == "true\n"


def test_records_come_back_with_the_types_of_their_flow(installed, tmp_path):
    (tmp_path / "node_modules").symlink_to(installed / "node_modules")
    (tmp_path / "package.json").write_text('{"name": "backend", "private": true, "type": "module"}')
    use = """import { Holdfast } from "holdfast";
interface Flows { history: { views: { video?: string; watched?: number }[] }; account: { profile: { email?: string } } }
interface Collections { profile: { email?: string | null }; views: { video?: string | null; watched?: number | string | null } }
const typed = new Holdfast<Flows, Collections>();
for await (const page of typed.records("history", "u", "views")) {
  const seconds: (number | undefined)[] = page.data.records.map((record) => record.fields.watched);
  const asBefore: Partial<Collections["views"]>[] = page.data.records.map((record) => record.fields);
  console.log(seconds, asBefore);
}
for await (const page of typed.records<"views">("history", "u", "views")) console.log(page.data.records[0]?.fields.watched);
for await (const page of new Holdfast().records("history", "u", "views")) console.log(page.data.records[0]?.fields["watched"]);
"""
    home = tools.install() / "node_modules"
    check = (home / ".bin/tsc", "--strict", "--noEmit", "--skipLibCheck", "--target", "ES2022", "--module", "NodeNext",
             "--types", "node", "--typeRoots", home / "@types", "use.ts")
    (tmp_path / "use.ts").write_text(use)
    run(*check, cwd=tmp_path)


@pytest.mark.full
def test_a_fresh_clone_is_packed_without_ado(repository, tmp_path):
    run("git", "clone", "-q", repository, tmp_path / "clone")
    packed = tools.npm("pack", folder=tmp_path / "clone").split()[-1]
    assert not scripts_in(tmp_path / "clone" / packed)
    assert run("git", "status", "--short", cwd=tmp_path / "clone") == f"?? {packed}\n"
    assert "package/sdk/typescript/dist/index.js" in run("tar", "-tf", tmp_path / "clone" / packed)


def check_python_from(source, server, tmp_path):
    run(sys.executable, "-m", "pip", "install", "-q", "--root-user-action=ignore", "--no-build-isolation", "--no-deps", "--no-index",
        "--target", tmp_path / "installed", source)
    assert (tmp_path / "installed/holdfast/py.typed").exists()
    for name in ("LICENSE", "NOTICE"):
        (packed,) = (tmp_path / "installed").glob(f"holdfast-*.dist-info/**/{name}")
        assert packed.read_text() == (ROOT / name).read_text(), f"copy {name} to sdk/python"
    (tmp_path / "hf").symlink_to(server.dir)
    said = run(sys.executable, "-c", example("python"), cwd=tmp_path, env={"PYTHONPATH": str(tmp_path / "installed")}).splitlines()
    assert said[0] == "ada@example.org" and said[1].startswith("vault.subject.unknown") and said[2].endswith("Z")


def test_python_out_of_a_packed_file(repository, server, tmp_path):
    source = repository / "sdk/python"
    run(sys.executable, "-c", f"import setuptools.build_meta as build; build.build_sdist({str(tmp_path)!r})", cwd=source)
    (packed,) = tmp_path.glob("holdfast-*.tar.gz")
    check_python_from(packed, server, tmp_path)


def test_python_from_a_git_url(repository, server, tmp_path):
    check_python_from(f"git+file://{repository}#subdirectory=sdk/python", server, tmp_path)
