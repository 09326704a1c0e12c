"""The requests for each operation of docs/openapi.yaml, and the channel by which its responses may disclose markers."""
import json
import re
from typing import NamedTuple

import yaml
from holdfast import ROOT
from media import TUS
from workload_api import PROTOCOL, mirror_report, rights_report

from . import linked
from .files import CHUNK, LINK_CHANNEL
from .world import CHILDREN, FIELDS, FILES, KEYS, MODULE, PEOPLE, SPARE, TRUSTEE, USE, WORKLOAD

JSON, NDJSON, TEXT = ({"Content-Type": media} for media in ("application/json", "application/x-ndjson", "text/plain"))
#: The people whom the routes read. The leaver is left out because each erasure also ends their history.
READ = tuple(person for person in PEOPLE if person != "leaver")
UNKNOWN = "never-deposited"
#: Their success would change the rules or the credentials in the middle of the search. All others must succeed for somebody.
ALWAYS_REFUSED = {"adopt", "releaseModule", "giveOrder", "enrol", "renewCertificate", "followHandover", "startHandover", "copyForHandover",
                  "stopForHandover", "confirmHandover", "reportRehearsal"}
#: These agreements allow no snapshots. test_snapshot_api.py checks who can read one.
ALWAYS_REFUSED |= {"addSnapshotPieces", "reportSnapshot", "askForSnapshot", "readSnapshot", "relayVolumeDeletion"}
#: They have no staff port either. test_staff_port.py checks who gets a link.
ALWAYS_REFUSED |= {"createStaffLinks", "recordStaffSignIn"}
#: Nothing is offered or uploaded here, and only an operator could do that. test_shipping.py checks who can read it.
ALWAYS_REFUSED |= {"showOfferedRelease", "offerRelease", "signOfferedRelease", "readWorkloadUpload"}
NEED_ESCROW = {"fetchEscrowBackup", "confirmEscrowBackup", "encryptedPrivateBundle"}
NEED_AUDITORS = {"privatePart", "privateBundle"}
NEED_WORKLOAD = {"submitWorkload", "workloadActivity", "recordWorkloadLogRead", "startInstance", "instancePolicy", "recordConnection",
                 "reserveBytes", "reportActivity", "stopInstance", "workloadRollout", "workloadManifests", "readWorkloadOutput",
                 "deliverWorkloadOutput", "recordWorkloadCheck", "recordWorkloadAccess", "reportRights", "workloadComparison"}


class Request(NamedTuple):
    parameters: dict = {}
    body: object = None
    headers: dict = {}
    query: str = ""
    #: (status, marker): a response with this status tells the caller that its guess of the marker is right. A query or a count
    #: must also have found something.
    confirms: tuple = ()
    #: Set if it differs from the operation's channel.
    channel: str = ""


def documented_operations():
    """The method and the path template, by operationId."""
    paths = yaml.load((ROOT / "docs/openapi.yaml").read_text(), getattr(yaml, "CSafeLoader", yaml.SafeLoader))["paths"]
    return {operation["operationId"]: (method.upper(), template)
            for template, item in paths.items() for method, operation in item.items() if isinstance(operation, dict) and "responses" in operation}


#: By operationId, in the order of the calls: the channel, and a function of the search and the party that yields requests.
#: The channel "flow" stands for the request's flow. An operation without a channel must never return a marker.
ROUTES = {}


def route(*operations, channel=None):
    def register(requests):
        ROUTES.update({operation: (channel, requests) for operation in operations})
        return requests
    return register


def lines(items):
    return "".join(json.dumps(item) + "\n" for item in items)


def ids_to_read(world):
    return [*map(world.id, READ), UNKNOWN]


# ---- flows
@route("disclose", "discloseRecords", channel="flow")
def read(search, party):
    for flow in search.world.flows:
        for subject in ids_to_read(search.world):
            yield from (Request({"flow": flow, "subject": subject, "collection": collection}) for collection in KEYS)
    if search.operation == "discloseRecords":
        for flow, collection in linked_grants(search.world):
            yield from (Request({"flow": flow, "subject": subject, "collection": collection}) for subject in ids_to_read(search.world))


def linked_grants(world):
    return [(flow, collection) for flow, terms in world.flows.items() for collection in terms.get("gives", ()) if collection in linked.FIELDS]


def guesses(search, party, flow, markers):
    """Another party is refused before its guess is read, so one guess is enough for it."""
    return markers if search.world.recipient(flow) == party else markers[:1]


@route("discloseRecord", channel="flow")
def read_by_key(search, party):
    world = search.world
    for flow, terms in world.flows.items():
        keys = [each for each in world.markers if each.kind == "key" and each.person in READ and each.collection in terms.get("gives", KEYS)]
        for key in guesses(search, party, flow, keys):
            yield Request({"flow": flow, "subject": world.id(key.person), "collection": key.collection, "key": key.text}, confirms=(200, key))


@route("query", channel="query")
@route("count", channel="count")
def ask_index(search, party):
    world = search.world
    for flow, collection in linked_grants(world):
        def request(index, where, confirms=(), **terms):
            return Request({"flow": flow}, json.dumps({"index": f"{collection}.{index}", "where": where, **terms}), JSON, confirms=confirms)

        yield request("all", {})
        if search.operation == "query":
            yield request("all", {}, links=True)
        if flow in linked.INDEX_FLOWS:
            people = ids_to_read(world)
            for wanted in guesses(search, party, flow, [people, *people]):
                yield request("by-person", {linked.REFERENCES[collection][0]: wanted})
            values = [world.linked_marker(record, linked.INDEXED[collection]) for record in linked.RECORDS if record.collection == collection]
            yield from (request("by-value", {value.field: value.text}, confirms=(200, value)) for value in guesses(search, party, flow, values))
            for index, field in linked.SEARCHED[collection].items():
                for value in guesses(search, party, flow, [world.linked_marker(each.record, field) for each in values]):
                    terms = {"range": dict.fromkeys(("gte", "lte"), float(value.text))} if field == "score" else {"search": value.text}
                    yield request(index, {}, confirms=(200, value), **terms)


@route("discloseBatch", channel="flow")
def read_batch(search, party):
    return (Request({"flow": flow}, lines(ids_to_read(search.world)), NDJSON, query) for flow in search.world.flows for query in ("", "?links=true"))


@route("find", channel="flow")
def find(search, party):
    for flow in search.world.flows:
        for marker in (search.world.marker(person, "profile", "email") for person in READ):
            yield Request({"flow": flow}, json.dumps({"profile.email": marker.text}), JSON, confirms=(200, marker))
        yield Request({"flow": flow}, json.dumps({"profile.email": UNKNOWN}), JSON)


@route("aggregate", channel="flow")
def aggregate(search, party):
    return (Request({"flow": flow}) for flow in search.world.flows)


# ---- collections
@route("listSubjects", "listUnfit", channel="listing")
def list_collection(search, party):
    return (Request({"collection": collection}, query=query) for collection in search.world.collections for query in ("", "?with=records"))


@route("followChanges", channel="change-feed")
def follow(search, party):
    """The cursors are older than every deposit, so both kinds of response come at once."""
    for collection, cursor in search.cursors.items():
        for media in ("application/json", "text/event-stream"):
            yield Request({"collection": collection}, None, {"Accept": media}, f"?cursor={cursor}")


@route("putRecord", "mergeRecord", channel="deposit-results")
def write_record(search, party):
    world = search.world
    yield Request({"collection": "profile", "subject": "scratch"}, json.dumps({SPARE: "x"}), JSON)
    yield Request({"collection": "profile", "subject": world.id("plain")}, "{}", {**JSON, "If-None-Match": "*"})
    if world.collections["profile"]["find-by"]["email"]["unique"]:
        marker = world.marker("plain", "profile", "email")
        yield Request({"collection": "profile", "subject": "scratch"}, json.dumps({"email": marker.text}), JSON, confirms=(409, marker))


@route("appendRecord", "mergeAppendedRecord", "removeAppendedRecord", channel="deposit-results")
def write_appended_record(search, party):
    for collection in KEYS:
        place = {"collection": collection, "subject": search.world.id("plain")}
        yield Request({**place, "key": "scratch"}, json.dumps({SPARE: "x"}), JSON)
        if search.operation != "removeAppendedRecord":
            key = search.world.key("plain", collection)
            status = 409 if search.operation == "appendRecord" else 200
            yield Request({**place, "key": key.text}, json.dumps({SPARE: "x"}), JSON, confirms=(status, key))


@route("putKeyedRecord", "writeRecords", channel="deposit-results")
def write_linked_record(search, party):
    """A write that succeeds, one that guesses a unique value, and one whose condition guesses a key."""
    world, record = search.world, linked.RECORDS[1]
    topic, key = world.linked_marker(record, "topic"), world.linked_marker(record)
    is_list = search.operation == "writeRecords"
    for subject, name, fields, confirms in (("scratch", "scratch", {"score": 1}, ()), ("scratch", "scratch", {"topic": topic.text}, (409, topic)),
                                            (world.id(record.owner), key.text, {}, (409 if is_list else 412, key))):
        if is_list:
            write = {"op": "put", "collection": "messages", "key": name, "fields": fields, **({} if fields else {"if_none_match": "*"})}
            increment = {"op": "increment", "collection": "messages", "key": "counter", "fields": {"score": 1}}
            yield Request({"subject": subject}, json.dumps({"writes": [increment, write]}), JSON, confirms=confirms)
        else:
            headers = JSON if fields else {**JSON, "If-None-Match": "*"}
            yield Request({"collection": "messages", "subject": subject, "key": name}, json.dumps(fields), headers, confirms=confirms)
    if CHILDREN in world.collections and not is_list:
        for parent in (world.key(person, "invites") for person in READ):
            yield Request({"collection": CHILDREN, "subject": "scratch", "key": "scratch"}, json.dumps({"invite": parent.text}), JSON,
                          confirms=(200, parent), channel="missing-parent")


@route("writeMany", channel="deposit-results")
def write_many(search, party):
    """A line that succeeds, and two that are refused because of what is stored."""
    world, record = search.world, linked.RECORDS[1]
    write = {"subject": "scratch", "op": "put", "collection": "messages", "key": "scratch"}
    yield Request({}, lines([{**write, "fields": {"score": 1}}, {**write, "fields": {"topic": world.linked_marker(record, "topic").text}},
                             {**write, "subject": world.id(record.owner), "op": "create", "key": world.linked_marker(record).text, "fields": {}}]),
                  NDJSON)


@route("importRecords", "mergeRecords", channel="deposit-results")
def import_rows(search, party):
    """The second row of each import is refused, since error messages are a likely place for a leak."""
    for collection in FIELDS:
        key = {KEYS[collection][0]: "imported"} if collection in KEYS else {}
        rows = [{"subject": "scratch", SPARE: "x", **key}, {"subject": search.world.id("plain"), "undeclared": "x", **key}]
        yield Request({"collection": collection}, lines(rows), NDJSON)


@route("registerSubjects")
def register_subjects(search, party):
    return (Request({"collection": collection}, json.dumps({UNKNOWN: None}), JSON) for collection in FIELDS)


@route("reportMirror")
def report_mirror(search, party):
    yield Request({}, mirror_report(), JSON | PROTOCOL)


@route("confirmMirrorPause")
def confirm_mirror_pause(search, party):
    yield Request({}, json.dumps({"pause": "returned", "count": 1}), JSON)


@route("reportRights", channel="mirror")
def report_rights(search, party):
    """The first response names the account that is to get rights. The last report stays in the server's status."""
    for holders in ([], ids_to_read(search.world)):
        yield Request({}, rights_report(holders), JSON | PROTOCOL)


@route("syncBasis")
def sync_basis(search, party):
    for collection in FIELDS:
        yield Request({"collection": collection})


# ---- files
@route("downloadFile", "downloadRecordFile", "linkFile", "linkRecordFile", channel="flow")
def read_file(search, party):
    world, is_keyed = search.world, "{key}" in search.operations[search.operation][1]
    places = [search.files.place_of(body) for body, _ in world.files if body.person in READ]
    for flow, terms in world.flows.items():
        wanted = [each for each in places if bool(each.key) == is_keyed and each.collection in terms.get("gives", FIELDS)]
        for place in guesses(search, party, flow, wanted):
            yield Request(place.parameters(flow=flow), confirms=(200, place.key) if is_keyed else ())


@route("downloadLinkedFile", "downloadNamedFile", channel=LINK_CHANNEL)
def follow_link(search, party):
    return (Request({"token": token, "name": "any.png"}) for token in (UNKNOWN, *search.files.links.values()))


@route("uploadFile", "uploadRecordFile", "createUpload", "createRecordUpload", channel="deposit-results")
def upload_file(search, party):
    """An upload that succeeds, and one whose condition guesses a key."""
    method, template = search.operations[search.operation]
    collection = "invites" if "{key}" in template else "profile"
    place = {"collection": collection, "field": FILES[collection][0], "subject": "scratch", "key": "upload"}
    yield Request(place, "x", TEXT) if method == "PUT" else Request(place, None, {**TUS, "Upload-Length": "3"})
    if method == "POST" and search.answer.status == 201:
        search.known["upload"] = search.files.take_token(search.answer.json()["path"])
    if search.operation == "uploadRecordFile":
        key = search.world.key("plain", collection)
        yield Request({**place, "subject": search.world.id("plain"), "key": key.text}, "x", {**TEXT, "If-None-Match": "*"}, confirms=(412, key))


@route("uploadOffset", "continueUpload", "overrideUpload", "describeUploads", "endUpload")
def use_upload(search, party):
    """The unfinished upload has markers. It is at another offset, so these requests leave it as it is."""
    body = "" if search.operations[search.operation][0] in ("PATCH", "POST") else None
    headers = {**CHUNK, "X-HTTP-Method-Override": "PATCH"}
    yield Request({"token": search.known.get("upload", UNKNOWN)}, body, headers)
    if search.operation != "endUpload":
        yield Request({"token": search.files.unfinished_token}, body, headers)


@route("linkOwnFile", "linkArchive", "downloadLinkedArchive", "allowRanges", "allowNamedRanges")
def ask_for_subject_s_link(search, party):
    """No party gets these links, and no other link's token opens an archive."""
    token = next(iter(search.files.links.values()), search.files.unfinished_token)
    yield Request({"subject": search.world.id("plain"), "id": search.known["file"], "token": token, "name": "any.png"})


# ---- people's rights
@route("exportSubject", "exportArchive", channel="exports")
@route("linkSubject", channel="link")
@route("showChoices", channel="choices")
def read_subject(search, party):
    return (Request({"subject": subject}) for subject in ids_to_read(search.world))


@route("restrict", channel="request-results")
def restrict(search, party):
    yield Request({"subject": search.world.id("leaver")})


@route("choose", channel="request-results")
def choose(search, party):
    for choice in ("consented", "objected"):
        yield Request({"subject": search.world.id("leaver"), "use": USE}, json.dumps({"choice": choice}), JSON)


@route("unrestrict", "withdrawChoice", channel="choices")
def lift_protection(search, party):
    yield Request({"subject": search.world.id("leaver"), "use": USE})


@route("objectMany", channel="request-results")
def object_many(search, party):
    yield Request({"use": USE}, lines([search.world.id("leaver")]), NDJSON)


@route("erase", "eraseMany", channel="request-results")
def erase(search, party):
    leaver = search.world.id("leaver")
    yield Request({"subject": leaver}) if search.operation == "erase" else Request({}, lines([leaver]), NDJSON)
    if search.answer.status < 300:
        search.plant("leaver")


@route("notices", channel="notices")
def notices(search, party):
    yield Request()


@route("reportOutcome", channel="notices")
def report_outcome(search, party):
    yield Request({}, json.dumps({"outcome": "incomplete", "notices": [search.known["notice"]]}), JSON)


@route("erasureProgress", channel="request-results")
def erasure_progress(search, party):
    yield Request({"token": search.known["erasure"]})


@route("acknowledgeNotices", channel="notices")
def acknowledge(search, party):
    yield Request({"notice": search.known["notice"]})


# ---- governance
@route("showAgreement", "status", "listProposals", "listModules", "listJobs", "tickets", "orders", "rotateRootKey", "linkCaller",
       "checkpoint", "datedCheckpoint", "lineage", "verifierKey", "alive", "ready", "metrics", "openapi", "announcement")
def without_input(search, party):
    yield Request()


@route("adopt")
def adopt(search, party):
    """This version is refused for the values that are held, and the refusal must not quote them."""
    yield Request({}, search.known["retyping version"], TEXT)


@route("checkDraft", "propose")
def send_draft(search, party):
    yield Request({}, search.known["draft"], TEXT)
    if search.operation == "propose" and search.answer.status < 300:
        search.known["proposal"] = search.answer.json()["id"]


@route("signProposal")
def sign_proposal(search, party):
    yield Request({"id": search.known.get("proposal", "0" * 64)}, search.known["signed draft"], TEXT)


@route("declineProposal")
def decline_proposal(search, party):
    yield Request({"id": search.known.get("proposal", "0" * 64)}, '{"reason": "not now"}', JSON)


@route("showProposal", "withdrawProposal")
def name_proposal(search, party):
    yield Request({"id": search.known.get("proposal", "0" * 64)})


@route("askDraft")
def ask_draft(search, party):
    yield Request({}, json.dumps({"question": "who can learn user"}), JSON)


@route("giveOrder")
def give_order(search, party):
    yield Request({}, "an order without a signature", TEXT)


@route("enrol", "renewCertificate", "followHandover")
def ask_for_certificate(search, party):
    yield Request({}, json.dumps({"secret": "", "signing-request": ""}), JSON)


@route("askTicket")
def ask_ticket(search, party):
    yield Request({}, json.dumps({"flow": "desk", "purpose": "a lost login"}), JSON)
    if search.answer.status < 300:
        search.known["spare ticket"] = search.answer.json()["ticket"]
    for account in (search.world.marker(person) for person in READ):
        wanted = {"flow": WORKLOAD, "purpose": "spam", "engineer": "employee 1", "account": account.text}
        yield Request({}, json.dumps(wanted), JSON, confirms=(201, account), channel="workload-staff")


@route("createStaffLinks", "endTicket")
def end_ticket(search, party):
    yield Request({"ticket": search.known.get("spare ticket", 0)})


@route("settleRecovery")
def settle_recovery(search, party):
    yield Request({})


@route("acknowledgeFinding")
def acknowledge_finding(search, party):
    status = search.clients[party].call("GET", "/v1/status")
    revisions = [each["revision"] for each in status.json().get("attention", []) if "revision" in each]
    yield Request({}, json.dumps({"revision": (revisions or ["00"])[0], "note": "seen"}), JSON)


@route("confirmClock")
def confirm_clock(search, party):
    yield Request({}, json.dumps({"time": search.machine_time()}), JSON)


@route("backup")
def backup(search, party):
    folder = search.server.folder / f"backup-{search.state}-{party}"
    yield Request({}, json.dumps({"directory": f"{folder}-data", "keys_directory": f"{folder}-keys"}), JSON)


# ---- escrow and handover, whose responses are encrypted
@route("fetchEscrowBackup", "copyForHandover")
def fetch_store(search, party):
    yield Request({}, b"", {"Content-Type": "application/octet-stream"})
    if search.answer.status < 300:
        search.known["backup"] = int(re.search(rb'Holdfast backup 1\n\{"entry":(\d+)', search.answer.body)[1])


@route("confirmEscrowBackup")
def confirm_backup(search, party):
    yield Request({"backup": search.known.get("backup", 0)})


@route("reportRehearsal")
def report_rehearsal(search, party):
    yield Request({}, json.dumps({"order": "0" * 64, "backup": 1, "result": "passed"}), JSON)


@route("startHandover")
def start_handover(search, party):
    yield Request({}, json.dumps({"agreement": search.known["signed draft"].decode(), "url": search.server.url}), JSON)


@route("stopForHandover", "confirmHandover")
def continue_handover(search, party):
    yield Request({}, "", TEXT)


# ---- sealed modules
@route("submitModule")
def submit_module(search, party):
    yield Request({}, search.known["spare submission"], JSON)


@route("releaseModule")
def release_module(search, party):
    yield Request({"hash": search.known["spare module"]}, search.known["spare statement"], JSON)


@route("showModule", "withdrawModule")
def name_module(search, party):
    yield Request({"hash": search.known["spare module"]})


@route("startJob")
def start_job(search, party):
    yield Request({}, json.dumps({"flow": "train"}), JSON)
    if search.answer.status < 300:
        search.known["job"] = search.answer.json()["job"]


@route("cancelJob", "showJob")
def name_job(search, party):
    yield Request({"job": search.known.get("job", 0)})


@route("readModuleLog", channel="module-log")
def read_module_log(search, party):
    yield Request({"name": MODULE})


# ---- confined workloads; activity.py checks who receives their markers
@route("listWorkloads", "listSnapshots", "askForSnapshot", "workloadRollout", "workloadManifests")
def name_workload(search, party):
    yield Request({"workload": WORKLOAD, "hash": search.known.get("release", "0")})


@route("listKeys", "listOfferedReleases", "showOfferedRelease", "listWorkloadUploads", "deleteWorkloadUpload")
def name_upload(search, party):
    yield Request({"workload": WORKLOAD, "upload": "image.0"})


@route("offerRelease", "signOfferedRelease")
def offer_release(search, party):
    yield Request({"workload": WORKLOAD}, "{}", JSON)


@route("readWorkloadUpload", "writeWorkloadUpload")
def transfer_upload(search, party):
    body = "x" if search.operation == "writeWorkloadUpload" else None
    yield Request({"workload": WORKLOAD, "upload": "image.0"}, body, {"Content-Type": "application/octet-stream"} if body else {}, "?tag=0")


@route("workloadActivity")
def read_activity(search, party):
    """It names the accounts of staff tickets."""
    yield Request({"workload": WORKLOAD}, channel="custody" if party == TRUSTEE else "workload-audit")


@route("readWorkloadOutput")
def read_output(search, party):
    for ticket in (search.ticket, search.known.get("log ticket", "0")):
        yield Request({"workload": WORKLOAD}, '{"machine": "serving"}', {**JSON, "Holdfast-Ticket": ticket})


@route("deliverWorkloadOutput")
def deliver_output(search, party):
    yield Request({"workload": WORKLOAD, "read": "0"}, '{"output": "", "failed": false}', JSON)


@route("recordWorkloadCheck")
def record_check(search, party):
    yield Request({"workload": WORKLOAD}, '{"listener": "192.0.2.7:4444", "findings": []}', JSON)


@route("recordWorkloadAccess")
def record_access(search, party):
    yield Request({"workload": WORKLOAD}, json.dumps({"operation": "exec", "machine": "machine-1", "digest": "0" * 64}), JSON)


@route("workloadComparison")
def read_comparison(search, party):
    yield Request({"workload": WORKLOAD, "hash": released_hash(search)})


@route("readWorkloadCode")
def read_code(search, party):
    yield Request({"workload": WORKLOAD, "hash": released_hash(search)}, '{"path": "", "skip": 0}', JSON)


def released_hash(search):
    return json.loads(search.known.get("start", "{}")).get("hash", "0")


@route("skipRehearsal")
def skip_rehearsal(search, party):
    yield Request({"workload": WORKLOAD}, '{"version": 1}', JSON)


@route("recordStaffSignIn")
def record_sign_in(search, party):
    yield Request({"workload": WORKLOAD}, json.dumps({"link": "0" * 64, "session": "0" * 64}), JSON)


@route("submitWorkload")
def submit_workload(search, party):
    yield Request({}, search.known.get("spare release", "{}"), JSON)


@route("recordWorkloadLogRead")
def record_log_read(search, party):
    yield Request({"workload": WORKLOAD}, json.dumps({"digest": "0" * 64, "size_bytes": 1}), JSON)


@route("startInstance")
def start_instance(search, party):
    yield Request({"workload": WORKLOAD}, search.known.get("start", "{}"), JSON)
    if search.answer.status < 300:
        search.known["instance"] = search.answer.json()["receipt"]


def instance(search):
    return {"workload": WORKLOAD, "instance": search.known.get("instance", 0)}


@route("instancePolicy")
def fetch_policy(search, party):
    yield Request(instance(search), search.known.get("state", "{}"), JSON)


@route("recordConnection", "reserveBytes")
def reserve(search, party):
    yield Request(instance(search), json.dumps({"destination": "mail", "agreement": 1, "bytes": 1}), JSON)


@route("reportActivity")
def report_activity(search, party):
    yield Request(instance(search), json.dumps({"traffic": {}, "blocked": {"udp": 1}}), JSON)


@route("addSnapshotPieces", "reportSnapshot", "relayVolumeDeletion")
def report_snapshot(search, party):
    yield Request({**instance(search), "snapshot": 1}, "{}", JSON)


@route("readSnapshot")
def read_snapshot(search, party):
    yield Request({"workload": WORKLOAD, "snapshot": 1}, query="?part=secrets&from=0")


@route("stopInstance")
def stop_instance(search, party):
    yield Request(instance(search))


# ---- the log, which holds no marker from the vault for anybody
@route("receipt", "entry", "privatePart")
def read_entry(search, party):
    """The bundles cover every entry, so a sample is enough here."""
    of_workload = search.activity.entries if search.activity else ()
    return (Request({"index": index}) for index in (*search.world.chance.sample(search.receipts, 8), *search.receipts[:2], *of_workload))


@route("tile", "privateBundle", "encryptedPrivateBundle")
def read_bundles(search, party):
    full, rest = divmod(search.log_size(), 256)
    yield from (Request({"path": f"entries/{number:03}"}) for number in range(full))
    if rest:
        yield Request({"path": f"entries/{full:03}.p/{rest}"})


@route("adoptedAgreement", "moduleStatement", "order")
def read_document(search, party):
    yield Request({"hash": search.known.get(search.operation, "0" * 64)})


# ---- the console's files
@route("console", "logAddress", "logFolder")
def open_page(search, party):
    yield Request({}, None, {"Accept": "text/html"})


@route("consoleFile")
def read_console_file(search, party):
    yield Request({"file": search.known["console file"]})
