"""Links between the documents lead somewhere: to a file that is there, and to a heading that it has. docs/README.md leads to each
page of the manual."""
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
FENCED = re.compile(r"^```.*?^```$", re.M | re.S)


def anchors(text):
    """As GitHub makes them of headings."""
    return {re.sub(r"[^\w\- ]", "", heading.lower()).strip().replace(" ", "-") for heading in re.findall(r"^#+ (.*)$", text, re.M)}


def main():
    pages = [path for path in sorted(ROOT.rglob("*.md")) if not {"build", "node_modules"} & set(path.relative_to(ROOT).parts)]
    texts = {path: FENCED.sub("", path.read_text()) for path in pages}
    wrong = []
    for path, text in texts.items():
        for link in re.findall(r"\]\(([^)\s]+)\)", text):
            name, _, anchor = link.partition("#")
            if "://" in link:
                continue
            target = (path.parent / name).resolve() if name else path
            if not target.exists():
                wrong.append(f"{path.relative_to(ROOT)}: {link}: there is no such file")
            elif anchor and anchor not in anchors(texts.get(target, "")):
                wrong.append(f"{path.relative_to(ROOT)}: {link}: it has no such heading")
    listed = texts[ROOT / "docs/README.md"] + "](README.md)"
    names = [path.relative_to(ROOT / "docs") for path in sorted((ROOT / "docs").rglob("*.*")) if path.parent.name != "images"]
    wrong += [f"docs/README.md: lacks {name}" for name in names if f"]({name})" not in listed]
    print("\n".join(wrong), end="\n" if wrong else "")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
