"""docs/reference/errors.md: every error code that the sources can answer with, what it says, and which file says it. What stands above
the page's mark is written by hand, and may name only codes that there are; what is below is made from the sources with
--write. Without --write the page must be what the sources say now."""
import collections
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
PAGE = ROOT / "docs/reference/errors.md"
MARK = "<!-- Below this line: tests/error_codes.py --write -->\n"
# What a failure's kind becomes: src/server/http/problem.cc, src/cli/frame/command.cc.
KINDS = {
    "invalid": (400, 2), "unauthenticated": (401, 4), "refused": (403, 4), "not_found": (404, 5), "conflict": (409, 1),
    "exhausted": (429, 3), "corrupt": (500, 1), "unavailable": (503, 3), "unsupported": (501, 1), "internal": (500, 1),
}
TOKEN = re.compile(r'//[^\n]*|R"(\w*)\(.*?\)\1"|"(?:[^"\\]|\\.)*"|\'(?:[^\'\\]|\\.)\'|.', re.S)
CODE = re.compile(r'"((?:sign-in|[a-z]+)(?:\.[a-z_-]+)+)"')
# Names of events in the server's own log; what a retry is decided by.
NOT_ERRORS = re.compile(r"log_?\.event$|^bad_statement$|^tell$")
# Literals of a code's shape that are none: Fideslang's terms, the engine's properties and files, fields of a statement and
# of examples. The kinds of entries are read from the room that has them.
OTHER_LITERALS = re.compile(r"(user|essential|rds|cloudsql|rocksdb|predicate|holdfast|src|profile|views|org|spec|metadata|images)\.|(holdfast-[a-z]+\.(service|timer)|bucket\.vpce-|subject\.name|root\.keys|cluster\.key|agreement\.yaml|status\.json|people\.csv"
                            r"|ca\.crt|client\.crt|client\.key|export\.json|index\.json|manifest\.json|sandbox\.internal|server\.crt|server\.key|status\.phase"
                            r"|resources\.(limits|requests)|service\.(name|port\.name|port\.number)"
                            r"|(docker|podman)\.sock|loadbalancer\.server\.port|(fullchain|privkey)\.pem|state\.db|toc\.dat|workload\.yaml"
                            r"|cgroup\.procs|successor\.note|trusted\.delegate|kernel\.\w+|io\.containerd\.image\.name|compose\.holdfast\.yaml|providers\.file|tls\.options"
                            r"|traefik\.enable|staff\.(admitted|unconfirmed|unticketed|unwatched)"
                            r"|border\.failed|cgroup\.(events|freeze)|freezer\.state|changes\.trustee|escrow\.lock|rclone\.conf|ready\.json|next\.signed)$")
ENTRY_KINDS = ROOT / "src/evidence/formats/entry.cc"
# "source code" of failures that no request is answered with: commands' own, those of a start, and bounds that callers are held to
# before.
NOT_OVER_HTTP = re.compile(
    r"src/(analysis|cli|server/(doctor|lifecycle)|fetch|importer(?!/ingest)|audit(?!/witness)|succession|workdir(?!/pki)|workload(?!/manifests))/"
    r"|src/base/(clock|cosignature|file|gateway_proof|key|process|secret|stream)\.cc|src/server/(server|http/tls)\.cc"
    r"|src/trustee/upkeep/whole\.cc|src/storage/(memory|rules)\.cc|src/storage/local/disk\.cc storage\.part"
    r"|src/evidence/recovery\.cc|src/vault/keys/root_keys\.cc|src/sealed/provenance/source|src/trustee/jobs/job_runner\.cc job\.empty"
    r"|src/ledger/rules\.cc (job\.(product|size)|evidence\.time\.backwards)|src/storage/local/open_file\.cc"
    r"|src/audit/witness/(followed|service|witness)\.cc|src/escrow/(copy|frames|manifest|receiver|shares|transfer_key)|src/trustee/custody/(offline_log|rollback)|src/workdir/pki/succession\.cc|src/evidence/formats/add_checkpoint"
    r"|src/storage/rocksdb/(format|history|instance|look|parts|restore)\.cc")
# What these say is put together elsewhere in the sources than where the code stands.
SAYS = {
    "agreement.basis.unknown": "… is not a lawful basis under GDPR 6(1), or, in a legal hold, not an exception under GDPR 17(3)",
    "agreement.convert.decimals": "expected the decimal separator of the old values, on an integer or decimal field",
    "agreement.convert.timezone": "expected the time zone of old values that have none (UTC or an offset such as +02:00), on a time field",
    "agreement.findings.many": "there are more findings than are shown; fix these first and check again",
    "agreement.party.contact": "the contact is empty, too long, not a single plain line, or not an acceptable URL",
    "agreement.workload.staff": "a term of staff access is not valid, or contradicts another; the message says which",
    "workload.rights": "the entry does not fit a ticket, the mirror's party or the rights that the log knows; the message says why",
    "agreement.display.name": "a display name is empty, too long, or not a single plain line",
    "agreement.display.language": "a display name has no language, too many, or a key that is not a two-letter language code",
    "agreement.party.name": "the legal name is empty, too long, or not a single plain line",
    "agreement.request.approver": "the approver must be exactly one party that has a key and is independent of the flow's recipient",
    "agreement.witness.flow": "expected true or false",
    "agreement.witness.need": "expected all, any, or a number from 1 to the number of the group's members",
    "certificate.library": "an OpenSSL operation failed; the message names the operation and the reason",
    "cli.draft.answer": "the answer is not valid; the message says what is expected",
    "cli.order.none": "no matching emergency, suspension or ticket exists; the message lists the existing ones",
    "vault.parent.unknown": "the record names no parent, or its parent does not exist; nothing was changed",
    "flow.links": "the flow does not allow links, or does not allow a link with this lifetime",
    "order.open": "the flow is already open, or the order was signed before the flow's last emergency ended",
    "record.cells": "the row has a different number of cells from the header",
    "record.json": "the record is not a single valid JSON object, or it repeats a field",
    "workload.system": "a system call failed; the message names the operation and the reason",
    "workload.tool.failed": "an external tool failed; the message gives its exit code and output",
    "agreement.region.unknown": "expected EU, EEA or a list of countries as the home region",
    "workload.file": "the workload file is invalid; the message lists each error with its line and column",
    "workload.spec.malformed": "a container setting is invalid; the message names the container, the setting and what is expected",
    "rules.option": "this term of a rule pack accepts only one value",
    "witness.history": "a witness has seen a different history of this log: an older copy was restored, or another server has the log's key",
    "witness.key.malformed": "this is not a witness's verifier key of type 0x04, as 'holdfast witness' prints it",
    "witness.request.malformed": "the request to a witness does not follow C2SP tlog-witness",
    "verify.state.forget": "the location cannot be removed from the state file; the message says why",
    "agreement.convert.value": "the replacement for an old value is not of the field's type; expected …",
    "agreement.find.unique": "expected true or false",
    "agreement.hold.flow": "this flow cannot have `legal-hold`, or the value is not true or false; the message says why",
    "agreement.reason.malformed": "expected one line of at most 500 bytes that tells the person why",
    "agreement.number.malformed": "expected a number within the term's range, written without quotes",
    "agreement.share.malformed": "expected a share such as 19.9 %, from 0 to 100 %, with at most four decimals",
    "agreement.term.unknown": "… is not a term of …; known: …",
    "agreement.text.control": "the text contains an invisible character; remove it",
    "analysis.budgets": "the privacy budgets of several flows add up at one party; the message gives the total",
    "analysis.joint": "one party can combine fields that together identify people",
    "choice.value": "the choice must be an objection or a consent; DELETE withdraws either",
    "cli.usage": "the command line is invalid; the message names the problem",
    "config.value": "expected a value of the kind and range that the key takes (reference/configuration.md)",
    "draft.question": "the question is missing, or cannot be read",
    "evidence.checkpoint.malformed": "the checkpoint is malformed; the message says why",
    "evidence.journal.broken": "the journal of the newest entries is incomplete, or does not continue from the log's tiles",
    "evidence.proof.malformed": "the proof is malformed; the message says why",
    "evidence.proof.wrong": "the proof does not lead to the root",
    "hsm.key.unsuitable": "this key on the token cannot be used; the message says why",
    "hsm.pin.file": "the PIN file cannot be used, so the PIN was not tried; the message says why",
    "handover.unproven": "the profile has not followed a handover, because it could not check the successor; the message says why",
    "http.failed": "the HTTP request failed; the message says why",
    "http.tls.authority": "the file given with --ca contains no CA certificate",
    "http.tls.expired": "the server's certificate or its authority's has expired; the message says which, when, and how to renew it",
    "http.tls.refused": "the server rejected the client certificate; the message says why",
    "query.malformed": "a member of the query is invalid; the message says which, and what is expected",
    "request.json": "the request body is not the expected JSON; the message says what is expected",
    "request.query": "a query parameter is invalid; the message says which, and what is expected",
    "sealed.envelope.malformed": "the envelope is malformed; the message says which part",
    "sealed.module.feature": "the module uses an unsupported WebAssembly feature; the message says which",
    "sealed.module.large": "the module exceeds a limit; the message says which",
    "sealed.module.malformed": "the module is not valid WebAssembly; the message gives the section and byte",
    "sealed.opening.wrong": "the opening does not match the commitment; the message says why",
    "sealed.run.died": "the module crashed its worker; no output was released",
    "sealed.run.engine": "the engine refused to run the module",
    "sealed.run.exit": "the module ended with an exit code other than 0",
    "sealed.run.frame": "the module produced malformed output",
    "sealed.run.lied": "the module violated the worker protocol",
    "sealed.run.output": "the module's output is larger than the flow's `output`",
    "sealed.run.overstayed": "the module could not be stopped, and its worker was killed",
    "sealed.run.stack": "the module used up its stack",
    "sealed.run.time": "the module ran longer than `sealed: run`",
    "sealed.run.trapped": "the module trapped, for example on an out-of-bounds memory access",
    "sealed.run.withheld": "the module's output contains a withheld value of the subject",
    "sealed.statement.malformed": "the statement is malformed; the message says which part",
    "sealed.worker.unavailable": "no worker can be started for this module; the message says why",
    "server.answer": "the server, or a proxy in front of it, returned a status without an error code",
    "storage.parts.differ": "a part of the store is older than the others, or belongs to a different store or backup; the message says which",
}


def calls(text):
    """Each pair of brackets as (what stands before it, its arguments)."""
    tokens = [token for match in TOKEN.finditer(text) if not (token := match.group(0)).startswith("//")]
    open_ones = []
    for at, token in enumerate(tokens):
        if token in ("(", "[", "{"):
            open_ones.append((at, [[]]))
        elif token in (")", "]", "}") and open_ones:
            begin, arguments = open_ones.pop()
            name = re.search(r"[\w:.>-]*$", "".join(tokens[max(0, begin - 40):begin])).group(0)
            yield name, ["".join(argument).strip() for argument in arguments]
            if open_ones:
                open_ones[-1][1][-1].append("".join(tokens[begin:at + 1]))
        elif token == "," and open_ones:
            open_ones[-1][1].append([])
        elif token == ";" and open_ones:
            open_ones[-1][1][:] = [[]]
        elif open_ones:
            open_ones[-1][1][-1].append(token)


def last_branches(expression: str) -> str:
    """Replaces each `(a ? b : c)` by `c`, which is usually the general case. Listing both would leave fragments of a sentence."""
    levels: list[list[str]] = [[]]
    for token in (match.group(0) for match in TOKEN.finditer(expression.replace("::", "\0"))):
        if token == "(":
            levels.append([])
        elif token == ")" and len(levels) > 1:
            inner = levels.pop()
            is_call = re.search(r"\w$", "".join(levels[-1]))
            if "?" in inner and not is_call:
                levels[-1].append("".join(inner[len(inner) - inner[::-1].index(":"):]))
            else:
                levels[-1].append("(" + "".join(inner) + ")")
        else:
            levels[-1].append(token)
    return "(".join(map("".join, levels)).replace("\0", "::")


def sentence(argument):
    """The text of an argument, with … for what is put into it at run time."""
    out, argument = "", last_branches(argument)
    for quoted, code in re.findall(r'"((?:[^"\\]|\\.)*)"|([^"]+)', argument):
        if not code:
            out += re.sub(r"\{\{|\}\}|\{[^{}]*\}", lambda match: {"{{": "{", "}}": "}"}.get(match.group(0), "…"), quoted)
        elif code.lstrip().startswith(","):  # what is put into a format
            break
        elif code.strip() == ":" or (code.lstrip().startswith(":") and code.rstrip().endswith("?")):  # of a choice between texts
            out += " / "
        elif code.rstrip().endswith("?"):
            continue
        elif code.strip(" +)\n") and not re.fullmatch(r"\s*(?:fmt::format|std::string(?:_view)?)\(\s*", code):
            out += "…"
    if out.startswith(("is ", "has ")):  # the caller puts the offending word in front
        out = "… " + out
    return re.sub(r"…(?:[ ,]*…)+", "…", re.sub(r"\s+", " ", out.replace('\\"', '"').replace("\\n", " "))).strip()


def kind_of_helpers(path, text):
    """The kind that a file gives to codes which it hands to a function of its own."""
    if path.is_relative_to(ROOT / "src/agreement") or path.parent.name == "agreement":
        return "invalid"  # the first finding is the error of an agreement that does not compile
    given = re.search(r"Code::(\w+),\s*(?:\w+\.)?slug\b", text)
    return given.group(1) if given else None


class Found:
    def __init__(self):
        self.kinds, self.statuses, self.sentences, self.sources = {}, {}, {}, {}  # as ordered sets


def codes():
    """code -> Found, and the literals of a code's shape that are none, as far as can be told."""
    problem = (ROOT / "src/server/http/problem.cc").read_text()
    special = {code: [int(status)] for code, status in re.findall(r'\{"([a-z.]+)", (\d+)\}', problem)}
    special["vault.record.version"] = [int(status) for status in re.search(r"is_other_version\(error\) \? (\d+) : (\d+)", problem).groups()]
    found, literals = collections.defaultdict(Found), {}
    for path in sorted((ROOT / "src").rglob("*")):
        if path.suffix not in (".h", ".cc") or re.search(r"_(test|fuzz|bench)\.", path.name) or path.name == "taxonomy_terms.cc":
            continue
        if path.parent.name == "findings" or path.stem in ("missed_deadlines", "service_status"):  # These name codes, but raise no errors.
            continue
        text, source = path.read_text(), str(path.relative_to(ROOT))
        helpers = kind_of_helpers(path, text)
        literals.update((code, source) for token in TOKEN.finditer(text) if (match := CODE.fullmatch(token.group(0)))
                        for code in match.groups())
        if path.name == "refusal_words.h":  # says codes of others' once more, for the report
            continue
        for name, arguments in calls(text):
            for at, argument in enumerate(arguments):
                code = CODE.fullmatch(argument)
                if not code or OTHER_LITERALS.match(code.group(1)):
                    continue
                if NOT_ERRORS.search(name):
                    literals.pop(code.group(1), None)
                    continue
                kind = next((a[6:] for a in arguments[:at] if a.startswith("Code::")), None)
                says = next((s for a in reversed(arguments[at + 1:]) if '"' in a and " " in (s := sentence(a))), None)
                if says and name == "add_expected":
                    says = "expected " + says
                if not kind and not says and code.group(1) not in SAYS:
                    continue
                one = found[code.group(1)]
                one.sources[source.removeprefix("src/")] = True
                kind = kind if kind in KINDS else helpers
                if kind:
                    one.kinds[kind] = True
                    if not NOT_OVER_HTTP.match(f"{source} {code.group(1)}"):
                        one.statuses.update(dict.fromkeys(special.get(code.group(1), [KINDS[kind][0]])))
                if says:
                    one.sentences[says] = True
    kinds = set(CODE.findall(ENTRY_KINDS.read_text().split("};", 1)[0]))
    return found, {code: source for code, source in literals.items()
                   if code not in found and code not in kinds and not OTHER_LITERALS.match(code)}


def table(found):
    out, room = [], None
    for code, one in sorted(found.items()):
        if code.split(".")[0] != room:
            room = code.split(".")[0]
            out.append(f"\n## {room}\n\n| code | HTTP | exit | says | in `src/` |\n| --- | --- | --- | --- | --- |\n")
        says = "<br>".join([SAYS[code]] if code in SAYS else one.sentences).replace("|", "\\|")
        cells = [f"`{code}`", ", ".join(map(str, one.statuses)), ", ".join(dict.fromkeys(str(KINDS[kind][1]) for kind in one.kinds)),
                 says, ", ".join(one.sources)]
        out.append(f"| {' | '.join(cells)} |\n".replace("|  |", "| |").replace("|  |", "| |"))
    return "".join(out)


def main():
    found, unexplained = codes()
    by_hand, mark, made = PAGE.read_text().partition(MARK)
    named = {code for line in by_hand.splitlines() if line.startswith("| `")
             for code in re.findall(r"`([a-z_-]+\.[a-z_.-]+)`", line.split(" | ")[0])}
    wrong = [f"{code} ({source}) has the shape of an error's code, and it is not told what it says"
             for code, source in sorted(unexplained.items())]
    wrong += [f"{code} has no sentence; write one into SAYS" for code, one in sorted(found.items())
              if not one.sentences and code not in SAYS]
    clients = set(re.findall(r"\bclient\.[a-z]+\b", "".join(path.read_text() for path in (ROOT / "sdk").glob("*/src/**/*.??"))))
    wrong += [f"{code} stands in the page's upper part, and the sources do not have it" for code in sorted(named - set(found) - clients)]
    wrong += [f"{code} of SAYS is not in the sources" for code in sorted(set(SAYS) - set(found))]
    if not mark:
        wrong.append(f"{PAGE.name} lacks its mark: {MARK.strip()}")
    if not wrong and "--write" in sys.argv[1:]:
        PAGE.write_text(by_hand + MARK + table(found))
    elif not wrong and made != table(found):
        wrong = [f"{PAGE.relative_to(ROOT)} is not what the sources say; run tests/error_codes.py --write"]
    print("\n".join(wrong), end="\n" if wrong else "")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
