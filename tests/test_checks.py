"""The scripts that judge a test run, and the one that publishes a benchmark run."""
import os
import pathlib
import subprocess
import sys
from xml.etree import ElementTree

import pytest

SKIPS = pathlib.Path(__file__).with_name("skips.py")
GTEST = "src/a_test.cc:17: Skipped\nthis engine has one process at a time\n[  SKIPPED ] Shared.Fences/rocksdb (0 ms)\n"


@pytest.mark.parametrize("reason, ci, status", [("wants a mount namespace", "1", 0), ("no chromium", "1", 1), ("no chromium", "", 0)])
def test_an_unlisted_skip_fails_in_ci(tmp_path, reason, ci, status):
    (tmp_path / "test_one.py").write_text(f"import pytest\ndef test_one():\n    pytest.skip({reason!r})\n")
    ran = subprocess.run([sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "-c", SKIPS.with_name("pytest.ini"), tmp_path],
                         capture_output=True, text=True, check=True)
    log = tmp_path / "Testing/Temporary/LastTest.log"
    log.parent.mkdir(parents=True)
    log.write_text(ran.stdout + GTEST)
    shown = subprocess.run([sys.executable, SKIPS, tmp_path], env={**os.environ, "CI": ci}, capture_output=True, text=True)
    assert shown.returncode == status
    assert f"test_one.py:3: {reason}" in shown.stdout and "Shared.Fences/rocksdb: this engine has one process" in shown.stdout


def test_a_level_counts_its_tests_and_repeats_only_its_failures(tmp_path):
    (tmp_path / "test_one.py").write_text("import pytest\n@pytest.mark.parametrize('n', range(3))\ndef test_one(n):\n    pass\n")
    (tmp_path / "CMakeLists.txt").write_text(f"""cmake_minimum_required(VERSION 3.25)
        project(levels NONE)
        enable_testing()
        add_test(NAME three COMMAND {sys.executable} -B -m pytest -q -p no:cacheprovider {tmp_path}/test_one.py)
        add_test(NAME flaky COMMAND test -e {tmp_path}/fixed)
        add_test(NAME later COMMAND false)
        set_tests_properties(later PROPERTIES LABELS more)""")
    subprocess.run(["cmake", "-G", "Ninja", "-S", tmp_path, "-B", tmp_path / "build"], check=True, capture_output=True)

    def level(*options):
        done = subprocess.run([sys.executable, "-B", SKIPS.with_name("levels.py"), tmp_path / "build", "quick", *options],
                              capture_output=True, text=True)
        return done.returncode, (done.stderr + done.stdout).splitlines()

    status, lines = level()
    assert (status, lines[-1]) == (1, "3 passed, 1 failed, 0 skipped") and "Failed: flaky" in lines
    assert any(line.startswith("Left out: 1 suites") for line in lines)
    status, lines = level("--only", "three")
    assert (status, lines[-1]) == (0, "3 passed, 0 failed, 0 skipped")
    status, lines = level("--only", "thre")
    assert status == 1 and "ONLY=thre matches no test" in lines[0]
    (tmp_path / "fixed").touch()
    status, lines = level("--failed")
    assert (status, lines[-1]) == (0, "1 passed, 0 failed, 0 skipped")
    assert "nothing to repeat" in level("--failed")[1][0]


def test_a_level_whose_log_is_lost_repeats_every_suite(tmp_path):
    (tmp_path / "CMakeLists.txt").write_text("""cmake_minimum_required(VERSION 3.25)
        project(levels NONE)
        enable_testing()
        add_test(NAME listing COMMAND sh -c "cd Testing/Temporary && rm LastTest.log* && touch LastTest.log")""")
    subprocess.run(["cmake", "-G", "Ninja", "-S", tmp_path, "-B", tmp_path / "build"], check=True, capture_output=True)
    done = subprocess.run([sys.executable, "-B", SKIPS.with_name("levels.py"), tmp_path / "build", "quick"], capture_output=True, text=True)
    assert done.returncode == 1 and (tmp_path / "build/failed-quick.txt").read_text() == "listing\n", done.stdout


def test_a_sanitizer_report_fails_a_test_that_ignores_the_crash(tmp_path):
    (tmp_path / "bug.c").write_text("#include <stdlib.h>\nint main(int count, char** _) { return ((char*)calloc(2, 1))[count]; }\n")
    subprocess.run(["clang-22", "-fsanitize=address", "-o", "bug", "bug.c"], cwd=tmp_path, check=True)

    def check(command):
        return subprocess.run([SKIPS.with_name("sanitized.sh"), "sh", "-c", command], cwd=tmp_path, capture_output=True, text=True)

    assert check("./bug").returncode == 0 and check("exit 3").returncode == 3
    ignored = check("./bug beyond || true")
    assert ignored.returncode == 1 and "heap-buffer-overflow" in ignored.stdout


def test_stages_resume_at_the_one_that_failed(tmp_path):
    (tmp_path / "Makefile").write_text("first last:\n\t@echo $@$(N) >>ran\nflaky:\n\t@test -e fixed\n")

    def stages():
        return subprocess.run([SKIPS.with_name("stages.sh"), "--resume", "passed", "first N=1", "flaky", "last"],
                              cwd=tmp_path, capture_output=True, text=True)

    failed = stages()
    assert failed.returncode != 0 and "make flaky: FAILED" in failed.stdout
    (tmp_path / "fixed").touch()
    resumed = stages()
    assert resumed.returncode == 0 and "in an earlier run" in resumed.stdout
    assert (tmp_path / "ran").read_text().split() == ["first1", "last"] and not (tmp_path / "passed").exists()


@pytest.mark.parametrize("text, is_suspect", [
    ("namespace json = boost::json;\njson::value one;", False),
    ("namespace json = boost::json;\nboost::json::value one;  // json", True),
    ("using agreement::Plan;\nPlan plan;", False),
    ("using agreement::Plan;\nPlanner planner;", True),
])
def test_a_file_with_an_unused_alias_is_linted_alone(text, is_suspect):
    from lint import may_have_unused_alias

    assert may_have_unused_alias(text) == is_suspect


def test_clang_tidy_takes_the_newest_changes_and_says_what_it_left_out(monkeypatch, tmp_path, capsys):
    import lint

    monkeypatch.setattr(lint, "ROOT", tmp_path)
    lint.git("init")
    for name in ".clang-tidy", "a.cc", "exempt.cc", "b.cc":
        (tmp_path / name).write_text(name)
        lint.git("add", name)
        lint.git("-c", "user.name=test", "-c", "user.email=test@example.org", "commit", "-m", name)
    (tmp_path / "c.cc").write_text("uncommitted")
    names = lint.recently_changed(["a.cc", "b.cc", "c.cc"])
    assert names == ["c.cc", "b.cc", "a.cc"]

    monkeypatch.setattr(lint, "run", lambda command: "b.cc" not in command)
    assert lint.tidy(names, ".", set(), False, 0) == [] and "left out 3 files" in capsys.readouterr().out
    assert sorted(lint.tidy(names, ".", set(), False, 60)) == [False, True, True]
    assert lint.tidy(names, ".", set(), False, 60) == [False]
    assert len(lint.tidy(names, ".", set(), True, 0)) == 3


@pytest.mark.parametrize("body, passes", [("return a;", True), ("{ int a = 1; return a; }", False), ("return b;", False)])
def test_a_warning_of_the_compiler_fails_the_check(tmp_path, body, passes):
    command = [SKIPS.with_name("no_warnings.sh"), tmp_path / "log", "g++", "-Wshadow", "-fsyntax-only", "-xc++", "-"]
    assert (subprocess.run(command, input=f"int f(int a) {{ {body} }}", text=True, capture_output=True).returncode == 0) == passes


def test_the_manual_takes_its_figures_and_its_chart_from_one_run(monkeypatch, tmp_path):
    monkeypatch.syspath_prepend(SKIPS.parents[1] / "bench")
    from manual import ROW, publish
    from table import Table

    page, run = (SKIPS.parents[1] / "docs/reference/performance.md").read_text(), Table()
    path, image = tmp_path / "reference/performance.md", tmp_path / "images/performance.svg"
    path.parent.mkdir()
    path.write_text(page)
    image.parent.mkdir()
    for row in ROW.finditer(page):
        run.row(row["id"], "work", "ms", [2, 3, 4], "alone", [1, 1, 2])
    assert f"also needs the rows {run.rows[0]['id']};" in publish(tmp_path, run.rows[1:], "a test")
    assert path.read_text() == page and not image.exists()

    publish(tmp_path, run.rows, "a test")
    lines = path.read_text().partition("\n## A confined app\n")[0].splitlines()
    assert [line for line in lines if line.startswith("Conditions")] == ["Conditions: a test."]
    figures = [line for line in lines if line.startswith("|") and not line.startswith(("| workload", "| ---"))]
    assert {line.partition("-->")[2] for line in figures} == {" | 3 [2 – 4] ms | 1 [1 – 2] (alone) | 2 [2 – 3] |"}
    assert "2× (3 ms)" in ElementTree.parse(image).getroot().itertext()


@pytest.mark.parametrize("text, problem", [
    ("`test_a::one_thing`, `tests/test_a.py::one…`, `test_one_thing`, `b_test::…Thing`, `b_test.cc::Suite`", ""),
    ("`pytest tests/test_gone.py`", "docs/page.md: tests/test_gone.py: there is no such test"),
    ("`test_a::OtherThing`", "docs/page.md: test_a: it has no test OtherThing"),
    ("## Limits", "docs/limits.md: lacks page.md#limits"),
    ("### Limits of a part", "docs/limits.md: lacks page.md#limits-of-a-part"),
    ("[a](limits.md#gone)", "docs/page.md: limits.md#gone: it has no such heading")])
def test_the_manual_cites_real_tests_and_lists_all_limits(tmp_path, text, problem):
    files = {"docs/README.md": "[a](page.md) [b](limits.md)", "docs/limits.md": "# Limits", "docs/page.md": text,
             "tests/test_a.py": "def test_one_thing(): ...", "src/b_test.cc": "TEST_F(Suite, OtherThing) {}"}
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(content)
    done = subprocess.run([sys.executable, SKIPS.with_name("links.py"), tmp_path], capture_output=True, text=True)
    assert (done.returncode, done.stdout.strip()) == (1 if problem else 0, problem)
