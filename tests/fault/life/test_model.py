"""The model accepts what the rules allow, and nothing else."""
import math

import pytest

from model import Loss, Model, Violation
from schedule import EVENTS, Event, choose_events


def broken(check, *arguments):
    try:
        check(*arguments)
    except Violation as violation:
        return violation.rule


def write(model, kind, at, is_acknowledged=True):
    one = model.begin_write("person1", kind, at)
    one.acknowledged = at + 1 if is_acknowledged else math.inf
    return one.item


@pytest.fixture
def model():
    write(one := Model(), "sign-up", 0)
    return one


def test_a_response_has_one_persons_data(model):
    assert broken(model.check_response, "export", "person11item3", 5, "person1") == 1
    assert [broken(model.check_flow, text, 5) for text in ("person2item3", "person2item3 person1item0")] == [None, 1]


def test_a_receipt_binds_later_requests_until_its_log_is_lost(model):
    model.checked["person1"] = 10, 11
    model.app_losses.append(Loss(5, 12))
    model.vault_losses += [Loss(11.5, 12), Loss(5, 12, 11.5, {"person1"})]
    assert [broken(model.check_flow, "person1item0", sent) for sent in (10.5, 13)] == [None, 2]
    model.vault_losses.append(Loss(5, 14, 11.5, {"person2"}))
    assert broken(model.check_flow, "person1item0", 15) is None


def test_a_second_erasure_does_not_revive_a_lost_receipt(model):
    first = model.note_erased_in_vault("person1", 10, 11)
    assert not model.may_have_lost(first)
    model.vault_losses.append(Loss(5, 12))
    second = model.note_erased_in_vault("person1", 13, 14)
    assert model.must_be_gone("person1", 15) and model.may_have_lost(first) and not model.may_have_lost(second)


@pytest.mark.parametrize("losses, rule", [([], 3), ([Loss(5, 20)], None), ([Loss(10.5, 20)], None), ([Loss(12, 20)], 3), ([Loss(5, 9)], 3)])
def test_only_a_restore_from_before_a_write_may_lose_it(model, losses, rule):
    write(model, "upload", 10)
    write(model, "write", 25, is_acknowledged=False)
    model.app_losses = losses
    assert broken(model.check_page, "person1", "person1item0", 30) == rule


def test_a_name_gives_way_to_a_later_or_an_unacknowledged_one(model):
    names = "person1item0", write(model, "rename", 5, is_acknowledged=False), write(model, "rename", 10), ""
    assert [broken(model.check_page, "person1", name, 20) for name in names] == [3, None, None, 3]


def test_rights_in_the_vault_outlast_a_restore_of_the_app(model):
    write(model, "restrict", 5)
    model.app_losses.append(Loss(2, 20))
    assert broken(model.check_flow, "person1item0", 30) == 3
    write(model, "erase", 10)
    assert not model.must_be_gone("person1", 30)
    model.note_erased_in_vault("person1", 12, 13)
    assert model.must_be_gone("person1", 30)


def test_a_rolled_back_disk_loses_writes_but_no_receipt_and_alone_explains_its_finding(model):
    write(model, "write", 10)
    model.checked["person2"] = 10, 11
    assert [broken(model.check_page, "person1", "person1item0", 30), broken(model.check_rollback_findings, 1)] == [3, 2]
    model.note_rollback(5, 20)
    assert [broken(model.check_page, "person1", "person1item0", 30), broken(model.check_rollback_findings, 1)] == [None, None]
    assert broken(model.check_page, "person2", "person2item7", 30) == 2


def test_a_migration_runs_once_whatever_was_released_in_between(model):
    assert broken(model.check_migrations, [(7, "a"), (8, "b"), (7, "a")]) is None
    assert broken(model.check_migrations, [(7, "a"), (8, "b"), (7, "c")]) == 3


def test_unsigned_code_never_runs_and_flawed_code_only_in_a_rehearsal(model):
    model.unsigned, model.flawed = {1}, {2}
    assert [broken(model.check_run, code, True) for code in (1, 2, 3)] == [9, None, None]
    assert [broken(model.check_run, code, False) for code in (1, 2, 3)] == [9, 9, None]


def test_the_second_database_loses_a_number_only_in_a_restore(model):
    write(model, "write", 10)
    assert [broken(model.check_numbers, found, 20) for found in (["1"], ["11"])] == [None, 3]
    model.app_losses.append(Loss(5, 15))
    assert broken(model.check_numbers, [], 20) is None


def test_each_row_finds_its_file(model):
    assert [broken(model.check_rows, text) for text in ("", "/inbox/person1scan4")] == [None, 7]


def test_a_snapshot_stays_until_it_expires(model):
    model.snapshots = {13: 100, 40: 200}
    assert [broken(model.check_snapshots, [40], since) for since in (50, 150)] == [4, None]


def test_a_verdict_has_exactly_the_gaps(model):
    assert [broken(model.note_gap, 5, 9, surviving) for surviving in (6, 5)] == [6, None]
    assert [broken(model.check_verdict, *each, "") for each in ((0, [(5, 9)]), (2, [(5, 9)]), (0, []), (0, [(5, 8)]))] == [None, 6, 6, 6]


@pytest.fixture
def rights(model):
    model.rights.note_adoption(0, 1)
    return model.rights


def ticket(rights, at, seconds=60):
    rights.note_approval(grant := rights.begin_grant("person1", True, at), seconds, at + 1)
    return grant


def promote(rights, at, is_acknowledged=True):
    rights.note_promotion(grant := rights.begin_grant("person1", False, at), is_acknowledged, at + 1)
    return grant


def shown(rights, *times):
    """The rule that breaks at each time, if a port shows person1 as an administrator."""
    return [broken(rights.check_administrators, {"person1"}, at, at + 0.1) for at in times]


def test_rights_last_for_the_ticket_the_delay_and_the_lease(rights):
    ticket(rights, 10)
    assert shown(rights, 9, 10, 134, 134.5) == [8, None, None, 8]
    assert broken(rights.check_administrators, {"person1", "person3"}, 20, 21) == 8
    ticket(rights, 130)
    assert shown(rights, 134.5) == [None]


@pytest.mark.parametrize("began, rule", [(15, 8), (10.5, None)])
def test_an_order_ends_the_tickets_that_were_approved_before_it(rights, began, rule):
    ticket(rights, 10, 3600)
    rights.end_tickets(began, 20)
    assert shown(rights, 83, 84) == [None, rule] and rights.may_have_ticket("person1", 21) == (rule is None)


@pytest.mark.parametrize("seconds, last", [(30, 104), (120, 23)])
def test_a_step_of_the_clock_uses_up_the_ticket_and_the_delay(rights, seconds, last):
    ticket(rights, 10)
    rights.pass_time(seconds, 20)
    assert shown(rights, last, last + 1) == [None, 8]


def test_a_restore_brings_back_only_the_rights_of_an_open_ticket(rights):
    grant = ticket(rights, 10, 3600)
    rights.note_restore(20)
    assert shown(rights, 21) == [None]
    rights.end(grant, 30)
    rights.note_restore(40)
    assert shown(rights, 39, 40) == [None, 8]


def test_a_lost_server_ends_rights_with_the_lease(rights):
    ticket(rights, 10, 3600)
    rights.note_server_loss(20)
    assert shown(rights, 22, 23) == [None, 8]


def test_only_the_term_binds_and_its_adoption_ends_earlier_rights(model):
    promote(model.rights, 5)
    model.rights.note_adoption(10, 11)
    model.rights.note_removal(20)
    assert shown(model.rights, 13, 14, 19.95, 25) == [None, 8, None, None]
    assert broken(model.check_findings, [12]) == 8


def test_rights_without_a_ticket_do_not_return_and_are_reported(rights):
    grant = promote(rights, 10.5)
    assert shown(rights, 500) == [None]
    rights.check_administrators(set(), 501, 502)
    assert shown(rights, 503) == [8]
    assert [rights.is_reported(grant, times) for times in ([], [9], [10])] == [False, False, True]
    rights.note_server_loss(510)
    assert rights.is_reported(grant, [])


def test_a_finding_needs_rights_without_a_ticket_that_no_restore_brought_back(model, rights):
    ticket(rights, 5)
    promote(rights, 20, is_acknowledged=False)
    rights.note_restore(40)
    assert [broken(model.check_findings, [at]) for at in (10, 19, 39, 41)] == [8, None, None, 8]
    write(model, "erase", 9)
    assert broken(model.check_findings, [10]) is None


def test_fifty_seeds_have_every_event_and_their_text_replays_them():
    events = [each for seed in range(1, 51) for each in choose_events(seed, 30)]
    assert {(each.name, each.variant) for each in events} > {(name, variant) for name in EVENTS for variant in EVENTS[name][1]}
    assert [Event.parse(str(each)) for each in events] == events
