"""Adoption counts what a version does to the data that is held. tests/fault/test_clock.py has the case of a shorter `keep`."""
import json

from holdfast import bring_in

TEXT = {"Content-Type": "text/plain"}


def test_the_server_destroys_no_value_without_a_confirmation(holdfast):
    app, trustee = holdfast.client("app-us"), holdfast.client("oracle")
    holdfast.deposit(app, "ana")
    note = holdfast.signed(2, edit=lambda text: text.replace("language: {type: text", "language: {convert: {else: removed}, type: boolean"))
    refused = trustee.call("POST", "/v1/agreement", note.read_bytes(), TEXT)
    assert (refused.status, refused.code) == (409, "agreement.unconfirmed") and "removes 1 of 1 value in profile.language" in refused.json()["detail"]
    assert app.call("GET", "/v1/flows/account/subjects/ana").json()["profile"]["language"] == "en"
    adopted = trustee.call("POST", "/v1/agreement", note.read_bytes(), {**TEXT, "Holdfast-Confirm": "data-loss"})
    assert [(each["kind"], each["count"], each["destroys"]) for each in adopted.json()["consequences"]] == [("removed", 1, True)]


def test_a_field_that_returns_with_another_type_is_counted(holdfast):
    app, trustee = holdfast.client("app-us"), holdfast.client("oracle")

    def with_note(declaration):
        return lambda text: text.replace("      language: {", f"      note: {{{declaration}, category: user.content}}\n      language: {{", 1)

    holdfast.adopt(2, edit=with_note("type: text"))
    bring_in(app, "profile", [{"subject": "ana", "note": "no number"}])
    holdfast.adopt(3)
    for declaration, code in (("type: integer", "agreement.type.held"), ("type: integer, convert: {else: removed}", "agreement.unconfirmed")):
        note = holdfast.signed(4, edit=with_note(declaration))
        assert trustee.call("POST", "/v1/agreement", note.read_bytes(), TEXT).code == code


def test_a_renamed_flow_does_not_hide_that_tokens_change(holdfast):
    holdfast.deposit(holdfast.client("app-us"), "ana")

    def edit(text):
        return text.replace("  support:\n", "  helpdesk:\n").replace("use: essential.service.operations.support", "use: essential.service.operations")

    assert "changes the tokens of 1 value in profile.email that flow 'helpdesk' gives" in holdfast.adopt(2, edit=edit).stdout


def test_changed_tokens_and_people_who_cannot_be_found_are_counted(holdfast):
    app = holdfast.client("app-us")
    addresses = {"ana": "ana@example.org", "twin": "Ana@example.org", "ben": "no address", "eve": "eve@example.org"}
    bring_in(app, "profile", [{"subject": subject, "email": address} for subject, address in addresses.items()])
    bring_in(app, "views", [{"subject": "ana", "event": "1", "video": "v"}])

    def edit(text):
        text = text.replace("  views:\n    from:", "    find-by: {email: {as: email, unique: true}}\n  views:\n    from:")
        return text.replace("use: essential.service.operations.support", "use: essential.service.operations").replace("    key: event\n", "")

    printed = holdfast.adopt(2, edit=edit).stdout
    for warning in ("changes the tokens of 4 values in profile.email that flow 'support' gives", "cannot find 1 of 4 people by profile.email",
                    "makes profile.email unique, but 2 of 4 people share a value", "leaves 1 record in views unreadable"):
        assert f"warning: this agreement {warning}" in printed
    holdfast.wait_for(lambda: app.call("GET", "/v1/collections/profile/unfit").status != 503)
    assert sorted(json.loads(holdfast.cli("agreement", "unfit", "profile", "--json").stdout)["subjects"]) == ["ana", "ben", "twin"]


def test_the_next_version_undoes_what_only_warns(holdfast):
    """This is why these consequences need no confirmation."""
    app, operator = holdfast.client("app-us"), holdfast.client("bytedance")

    def before(text):
        return text.replace("zip: first 3", "zip: token")

    def after(text):
        text = before(text).replace("zip: {type: text", "zip: {type: integer").replace("    key: event\n", "")
        return text.replace("  views:\n    from:", "    find-by: {email: {as: email, unique: true}}\n  views:\n    from:")

    def released():
        return [*(operator.call("GET", f"/v1/flows/support/subjects/{subject}").json() for subject in ("ana", "twin")),
                app.call("GET", "/v1/flows/history/subjects/ana").json()]

    holdfast.adopt(2, edit=before)
    bring_in(app, "profile", [{"subject": subject, "email": "ana@example.org", "zip": "10001"} for subject in ("ana", "twin")])
    bring_in(app, "views", [{"subject": "ana", "event": "1", "video": "v"}])
    first = released()
    assert holdfast.adopt(3, edit=after).stdout.count("warning: this agreement") == 3
    holdfast.wait_for(lambda: app.call("GET", "/v1/collections/profile/unfit").status != 503)
    assert all(now != then for now, then in zip(released(), first))
    holdfast.adopt(4, edit=before)
    assert released() == first
