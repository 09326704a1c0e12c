"""The marker search and the two-world test for the routes of mailed codes.

They have agreements of their own, because a party that can sign in learns everything, which would hide a gap in any other channel.
"""
import json
import time

import yaml
from holdfast import BINARY, run
from leaks.search import OPEN, Search, Sighting
from leaks.views import Views
from leaks.world import OUTSIDER, PREFIX, RECIPIENTS, Marker, spellings
from mail_rig import Mailbox
from mailed_codes import Visitor, code_in, configure, serving, set_address, with_codes
from worlds.agreement import DEPOSITOR, TRUSTEE
from worlds.observations import Normaliser, describe, find_difference
from worlds.pair import World


def test_what_the_relay_and_a_writer_obtain_was_predicted_and_is_shown(tmp_path):
    search, writer = Search(tmp_path, 5, None), "writer"
    server, world = search.server, search.world
    address = Marker(f"{PREFIX}0123456789abcdef", "plain", "field", "login", "address", "user.contact.email")
    world.spellings[address] = spellings(address.text)
    world.document["parties"][writer] = {"role": "recipient", "country": "NZ"}

    def note(party, channel, received):
        found = {Sighting(party, marker, level, channel, "", channel, OPEN) for marker, level in world.find_markers(received)}
        search.sightings |= found
        return {each.marker for each in found}

    with Mailbox(tmp_path) as mailbox:
        world.document = yaml.safe_load(with_codes(world.text(), mailbox.port, relay=OUTSIDER, writer=writer))
        configure(server, mailbox)
        run("key", "certificate", "--party", writer, "--dir", server.dir, "-o", server.dir / "clients" / writer)
        try:
            server.start(adopt=False).adopt(edit=lambda _: world.text())
            search.clients = {party: server.client(party) for party in (*RECIPIENTS, writer)}
            for person in ("plain", "counted"):
                search.plant(person)
            for party, local_part in ((OUTSIDER, address.text), (writer, "the-writers-own")):
                visitor = Visitor(server, f"{local_part}@example.org")
                set_address(search.clients[writer], world.id("plain"), visitor.address)
                assert not note(party, "", visitor.request_code().body + visitor.enter_code("wrong").body)
                mail = mailbox.next()
                assert note(OUTSIDER, "sign-in-mail", mail.as_bytes() + mail.text.encode()) == ({address} if party == OUTSIDER else set())
                received = visitor.enter_code(code_in(mail)).body + visitor.call("GET", f"/v1/subjects/{world.id('plain')}/export").body
                assert world.marker("plain", "invites", "note") in note(party, "mailed-code", received)
            search.exports["plain"] = search.export("plain")
            views = Views(search)
            views.sightings = list(search.sightings)
            assert not [*views.check_ask(), *views.check_prohibitions(), *views.check_report(), *views.check_exports()]
        finally:
            server.stop()


def observe(world, mailbox, mails):
    """What a stranger, and a party that is no auditor, see while the stranger spends all limits on codes."""
    first, seen = world.log_size(), []
    for name, requests in (("ana", 6), ("ben", 1), ("cy", 1), ("di", 1), ("ed", 1)):
        visitor = Visitor(world, f"{name}@example.org")
        seen += [visitor.request_code() for _ in range(requests)]
        accepted = sum(each.status == 202 for each in seen)
        world.wait_for(lambda: world.log_size() >= first + accepted)
        seen += [visitor.enter_code("0000-0000") for _ in range(11)] + [visitor.call("GET", "/console-api/session")]
    assert {each.code for each in seen if each.status == 429} == {"sign-in.requests", "sign-in.attempts", "sign-in.busy"}
    mailbox.wait(lambda: len(mailbox.mails) == mails)
    entries = world.read_log()
    text = json.dumps([*map(describe, seen), *(item for _, item in world.read_entries(entries, first))])
    return Normaliser(entries, first).normalise(json.loads(text.replace(f"holdfast-{visitor.client.port}", "holdfast")))


def test_nobody_outside_can_tell_whether_an_address_is_known(tmp_path):
    (tmp_path / "base").mkdir()
    start_ms, observed = (int(time.time()) // 86_400 + 2) * 86_400_000, []
    with serving(tmp_path / "base") as base:
        base.stop()
        configure(base, base.mailbox, **{"mails-per-hour": 8})
        for is_known in (False, True):
            world = World(base, tmp_path / f"world-{is_known}", start_ms, BINARY)
            with world.running():
                for name in ("ana", "ben", "cy", "di"):
                    set_address(world.clients[DEPOSITOR], name, f"{name}@example.{'org' if is_known else 'net'}", name != "ben")
                world.must(TRUSTEE, "PUT", "/v1/subjects/cy/restriction")
                world.must(TRUSTEE, "DELETE", "/v1/subjects/di")
                observed.append(observe(world, base.mailbox, 6 * is_known))
    assert find_difference(*observed) is None
