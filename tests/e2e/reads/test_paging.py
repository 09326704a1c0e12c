"""A caller who pages through a subject's records gets each one once, whatever is appended or removed between two pages."""
import random

import pytest

from holdfast import bring_in


@pytest.mark.parametrize("seed", range(4))
def test_each_record_comes_once(shared, seed):
    app, chance, subject = shared.client("app-us"), random.Random(seed), f"pager-{seed}"
    # One import gives all rows the same time, and the keys do not ascend, so only a row's position tells it from its neighbours.
    keys = [f"k{number}" for number in chance.sample(range(1000), 90)]
    bring_in(app, "views", [{"subject": subject, "event": key, "video": "v" * chance.choice([1, 300])} for key in keys])
    expected, seen, cursor = keys[::-1], [], ""
    while True:
        page = app.call("GET", f"/v1/flows/history/subjects/{subject}/records/views?newest=7{cursor}").json()
        given = [each["key"] for each in page["records"]]
        seen += given
        if "next" not in page:
            break
        cursor, ahead = f"&cursor={page['next']}", expected[len(seen):]
        # Both neighbours of the cursor go, and others on either side.
        for key in {given[-1], chance.choice(given), *ahead[:1], *chance.sample(ahead, min(2, len(ahead)))}:
            assert app.call("DELETE", f"/v1/collections/views/subjects/{subject}/records/{key}").status == 200
            if key in ahead:
                expected.remove(key)
        bring_in(app, "views", [{"subject": subject, "event": given[-1], "video": "again"}])
    assert seen == expected
