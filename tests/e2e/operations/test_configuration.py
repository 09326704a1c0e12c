"""docs/reference/configuration.md names each key that the server knows, with its default and its range."""
import os
import re

import yaml

from holdfast import ROOT, run
from witnesses import Witness

SECTIONS = ("", "rocksdb", "rados", "enrolment", "console", "console tls", "console mail", "console sign-in", "witnesses", "tls", "bounds", "sealed",
            "backups")
UNITS = {"us": ("us", 1), "ms": ("us", 1000), "s": ("ms", 1000), "B": ("B", 1), "KiB": ("B", 1024), "MiB": ("KiB", 1024),
         "GiB": ("MiB", 1024), "": ("", 1)}


def on_the_page():
    """(section, key) -> (default, range), as they stand in the page's tables."""
    keys, section = {}, None
    for line in (ROOT / "docs/reference/configuration.md").read_text().splitlines():
        if line.startswith("## "):
            section = {"The server": ""}.get(line[3:], line[3:])
        cells = [cell.strip().strip("`") for cell in line.split("|")[1:-1]]
        if section in SECTIONS and len(cells) == 4 and line.startswith("| `"):
            keys[section, cells[0]] = cells[1:3]
    return keys


def in_the_code():
    """The same from the reader: each call of `map` takes a mapping's name and its keys."""
    source, keys = (ROOT / "src/workdir/config/config.cc").read_text(), {}
    for name, body in re.findall(r'reader\.map\(\s*\w+, "([a-z -]+)",(.*?)\}\}\);', source, re.S):
        section = "" if name == "the configuration" else name
        keys.update({(section, key): required == "true" for key, required in re.findall(r'\{"([a-z-]+)", (true|false),', body)
                     if section or key not in SECTIONS})
    return keys


def smaller(value):
    """The greatest value below that can be written."""
    number, unit = re.fullmatch(r"(\d+)(\w*)", value).groups()
    finer, parts = UNITS[unit]
    return f"{int(number) * parts - 1}{finer}"


def greater(value):
    number, unit = re.fullmatch(r"(\d+)(\w*)", value).groups()
    return f"{int(number) + 1}{unit}"


def test_the_page_has_the_keys_that_the_server_knows():
    page, code = on_the_page(), in_the_code()
    assert set(page) == set(code) and len(code) > 25
    assert {key for key, (default, _) in page.items() if default == "required"} == {key for key, required in code.items() if required}


def test_the_defaults_are_those_of_the_example():
    """packaging/holdfast.yaml has every default, which the server reads in test_package.py."""
    example = yaml.safe_load((ROOT / "packaging/holdfast.yaml").read_text())
    for (section, key), (default, _) in on_the_page().items():
        values = example.get(section, {}) if section else example
        if key in values and default not in ("required", "none"):
            assert str(values[key]) == default, key


def test_the_ranges_are_those_that_the_server_keeps(tmp_path):
    run("init", tmp_path / "hf", "--party", "app")
    config = tmp_path / "hf/holdfast.yaml"
    good = config.read_text()
    ranges = {key: bounds.split(" to ") for key, (_, bounds) in on_the_page().items() if " to " in bounds}
    assert len(ranges) > 15
    witness = Witness(tmp_path, "w", (tmp_path / "hf/keys/log.vkey").read_text().strip())
    witness.stop()

    def write(values):
        if ("witnesses", "interval") in values:
            interval = values["witnesses", "interval"]
            return config.write_text(f'{good}witnesses: [{{key: "{witness.key}", url: "{witness.url}", interval: {interval}}}]\n')
        if limit := values.get(("console mail", "mails-per-hour")):
            return config.write_text(good.replace("console: {", f"console: {{mail: {{from: a@example.org, mails-per-hour: {limit}}}, "))
        if ("rados", "takeover") in values:
            return config.write_text(f"{good}store: rados\nrados: {{pool: p, takeover: {values['rados', 'takeover']}}}\n")
        config.write_text(good + "".join(
            f"{section or key}: " + (f"{{{key}: {value}}}\n" if section else f"{value}\n") for (section, key), value in values.items()))

    def listed(key, value):
        return f"[{value}]" if key == ("sealed", "cores") else value

    for key, (low, high) in ranges.items():
        for value in (low, high):
            write({key: listed(key, value)})
            said = run("serve", "--dir", tmp_path / "hf", "--ready-file", tmp_path, check=False).stderr
            assert "[cli.serve.ready]" in said, (key, value, said)  # the next thing that is wrong, so that none is started
        for value in ([] if low == "0" else [smaller(low)]) + [greater(high)]:
            write({key: listed(key, value)})
            said = run("serve", "--dir", tmp_path / "hf", check=False)
            assert said.returncode == 2 and "[config.value]" in said.stderr, (key, value, said.stderr)


def test_the_doctor_warns_of_a_cache_that_may_not_fit(tmp_path):
    run("init", tmp_path / "hf", "--party", "app")
    config = tmp_path / "hf/holdfast.yaml"
    good, half = config.read_text(), os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") // 2
    for cache, is_too_large in (("8MiB", False), (f"{half}B", True)):
        config.write_text(f"{good}rocksdb: {{cache: {cache}, memtables: 16MiB}}\n")
        said = run("doctor", "--dir", tmp_path / "hf", check=False).stdout
        assert "store memory" in said and ("lower 'cache'" in said) == is_too_large, said
