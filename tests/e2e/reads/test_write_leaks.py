"""What a depositor without a flow can learn about stored values from the outcome of its writes.

The leak search cannot find these, because they return no marker: they need a comparison of several responses.
"""
import json
from typing import Any, Iterator

import pytest

from holdfast import Holdfast
from social import App, start_social

WALLETS = """collections:
  wallets:
    from: [app-us, bytedance]
    key: id
    keep: 1y
    fields:
      balance: {type: integer, category: user.financial}
      employer: {type: text, category: user.workplace}
"""
#: It fails, so the writes before it change nothing.
FAILING = {"op": "remove", "collection": "wallets", "key": "absent"}


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Holdfast]:
    one = start_social(tmp_path_factory.mktemp("wallets"), lambda text: text.replace("collections:\n", WALLETS, 1))
    yield one
    one.stop()


def outcome(operator: App, subject: str, *writes: dict[str, Any]) -> tuple[int, str]:
    response = operator.write(subject, *writes, FAILING, status=(400, 404, 409))
    return response.status, response.json()["detail"]


def test_an_overflow_does_not_compare_a_number_with_a_guess(server: Holdfast) -> None:
    App(server).put("wallets", "ana", "w", balance=5000)
    operator, increment = App(server, "bytedance"), {"op": "increment", "collection": "wallets", "key": "w"}
    below, above = (outcome(operator, "ana", {**increment, "fields": {"balance": 2**63 - 1 - guess}}) for guess in (4999, 5000))
    assert below == above


def test_an_etag_does_not_compare_a_field_with_a_guess(server: Holdfast) -> None:
    """A keyed record's tag depends on its content, so it returns when a write restores the stored value."""
    App(server).put("wallets", "ben", "w", balance=1, employer="Acme")
    operator, merge = App(server, "bytedance"), {"op": "merge", "collection": "wallets", "key": "w"}
    tag = operator.row("PATCH", "wallets", "ben", "w", {"balance": 2}).headers["ETag"]
    right, wrong = (outcome(operator, "ben", {**merge, "fields": {"employer": guess}}, {**merge, "fields": {"balance": 2}, "if_match": tag})
                    for guess in ("Acme", "Other"))
    assert right == wrong


def test_a_failure_behind_an_applied_write_is_logged(server: Holdfast) -> None:
    def refusals() -> int:
        return int(json.loads(server.verify("--json").stdout)["entries"].get("refused", 0))

    before = refusals()
    assert outcome(App(server, "bytedance"), "cy", {"op": "put", "collection": "wallets", "key": "w", "fields": {}})[0] == 404
    server.wait_for(lambda: refusals() > before)


def test_a_wrong_guess_in_a_single_write_is_logged(server: Holdfast) -> None:
    def reasons() -> set[str]:
        return {each["reason"] for each in json.loads(server.report("--json"))["refusals"] if each["party"]["name"] == "bytedance"}

    App(server).put("wallets", "dee", "w", employer="Acme")
    refused = App(server, "bytedance").row("POST", "wallets", "dee", "w", {"employer": "Other"}, status=409)
    server.wait_for(lambda: refused.code in reasons())
