"""Checks that links lead to files and headings, the index lists every page, limits.md links to every Limits section, and cited tests exist."""
import fnmatch
import os
import pathlib
import re
import sys
from collections.abc import Iterator

FENCED = re.compile(r"^```.*?^```$", re.M | re.S)
# `FILE` or `FILE::NAME`. FILE is the end of a path, with or without its extension. `*` and `…` stand for any text.
CITATION = re.compile(r"(?<!\S)([\w./*-]+)(?:::([\w*…]+))?(?!\S)")
TEST_PATH = re.compile(r"^(tests|cases|e2e)/|(^|/)test_[\w*]+(\.py)?$|_test(\.(cc|h|py))?$|\.test\.mjs$")
TEST_DEFINITION = re.compile(r"^\s*def (test_(\w+))|^TEST\w*\((\w+),\s*(\w+)", re.M)
Pages = dict[pathlib.Path, str]


def source_paths(root: pathlib.Path) -> Iterator[pathlib.Path]:
    for folder, folders, files in os.walk(root):
        folders[:] = [name for name in folders if name not in ("build", "node_modules", ".git", "__pycache__")]
        yield from (pathlib.Path(folder, name) for name in folders + files)


def anchors(text: str) -> set[str]:
    """The anchors that GitHub derives from the headings."""
    return {re.sub(r"[^\w\- ]", "", heading.lower()).strip().replace(" ", "-") for heading in re.findall(r"^#+ (.*)$", text, re.M)}


def broken_links(pages: Pages) -> Iterator[tuple[pathlib.Path, str]]:
    for path, text in pages.items():
        for link in re.findall(r"\]\(([^)\s]+)\)", text):
            name, _, anchor = link.partition("#")
            if "://" in link:
                continue
            target = (path.parent / name).resolve() if name else path
            if not target.exists():
                yield path, f"{link}: there is no such file"
            elif anchor and anchor not in anchors(pages.get(target, "")):
                yield path, f"{link}: it has no such heading"


def missing_links(docs: pathlib.Path, pages: Pages) -> Iterator[tuple[pathlib.Path, str]]:
    index, limits = docs / "README.md", docs / "limits.md"
    for path in sorted(docs.rglob("*.*")):
        if path == index or path.parent.name == "images":
            continue
        name = path.relative_to(docs)
        if f"]({name})" not in pages[index]:
            yield index, f"lacks {name}"
        headings = set() if path == limits else anchors(pages.get(path, ""))
        # A page without a section "Limits" can have narrower ones, such as "Limits of enrolment".
        sections = {"limits"} & headings or {each for each in headings if re.match(r"limits-(of|in|on)-", each)}
        yield from ((limits, f"lacks {name}#{each}") for each in sorted(sections) if f"]({name}#{each})" not in pages[limits])


def defines_test(files: list[str], name: str) -> bool:
    """The name is that of a GoogleTest suite or test, or of a pytest function with or without `test_`."""
    texts = (pathlib.Path(file).read_text() for file in files if file.endswith((".py", ".cc", ".h")))
    return any(fnmatch.filter(names, name.replace("…", "*")) for text in texts for names in TEST_DEFINITION.findall(text))


def missing_tests(manual: Pages, paths: list[str]) -> Iterator[tuple[pathlib.Path, str]]:
    for page, text in manual.items():
        for file, name in CITATION.findall(" ".join(re.findall(r"`([^`]+)`", text))):
            if not TEST_PATH.search(file) or file.startswith("build/"):
                continue
            pattern = "*/" + file.rstrip("/").replace("NAME", "*")
            files = fnmatch.filter(paths, pattern) + fnmatch.filter(paths, pattern + ".*")
            # A bare `test_name` can also be a pytest function.
            if not files and (name or not defines_test(fnmatch.filter(paths, "*/test_*.py"), file)):
                yield page, f"{file}: there is no such test"
            elif name and not defines_test(files, name):
                yield page, f"{file}: it has no test {name}"


def main() -> int:
    root = pathlib.Path(sys.argv[1]).resolve() if sys.argv[1:] else pathlib.Path(__file__).resolve().parents[1]
    docs, paths = root / "docs", sorted(source_paths(root))
    pages = {path: FENCED.sub("", path.read_text()) for path in paths if path.suffix == ".md"}
    manual = {path: text for path, text in pages.items() if docs in path.parents}
    problems = [*broken_links(pages), *missing_links(docs, pages), *missing_tests(manual, [str(path) for path in paths])]
    for path, problem in problems:
        print(f"{path.relative_to(root)}: {problem}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
