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


def test_a_migration_runs_once_whatever_was_released_in_between(model):
    assert broken(model.check_migrations, [(7, "a"), (8, "b"), (7, "a")]) is None
    assert broken(model.check_migrations, [(7, "a"), (8, "b"), (7, "c")]) == 3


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


def test_fifty_seeds_have_every_event_and_their_text_replays_them():
    events = [each for seed in range(1, 51) for each in choose_events(seed, 30)]
    assert {(each.name, each.variant) for each in events} > {(name, variant) for name in EVENTS for variant in EVENTS[name][1]}
    assert [Event.parse(str(each)) for each in events] == events
