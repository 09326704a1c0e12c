"""An agreement whose parties have legal names and contacts, and a history in which data went to three countries."""
from holdfast import disclose

MARKUP = "<img src=x onerror=alert(1)> | *Clips* & Co."
FIRST_NAME = "Example Clips Ltd"
SCRIPT = "javascript:alert(1)"


def named(operator=MARKUP, contact="privacy@operator.example"):
    """An edit of the test agreement. Its app-us counts towards US and IE."""
    def edit(text):
        for old, new in (
            ("bytedance: {", f'bytedance: {{legal-name: "{operator}", contact: {contact}, '),
            ("oracle: {", 'oracle: {legal-name: "Example Custody, Inc.", contact: "https://trustee.example/privacy?lang=en", '),
            ("treasury: {", f'treasury: {{contact: "{SCRIPT}", '),
            ("app-us: {", "app-us: {viewed-from: [IE], "),
        ):
            assert old in text
            text = text.replace(old, new, 1)
        return text
    return edit


def add_history(holdfast, then=lambda text: text):
    """The operator reads u-1 and u-2 under its first name, and u-2 and u-3 under its second. The app reads u-1 and exports u-4."""
    holdfast.adopt(1, edit=named(FIRST_NAME, "old@operator.example"))
    app, operator = holdfast.client("app-us"), holdfast.client("bytedance")
    answers = [holdfast.deposit(app, f"u-{number}") for number in range(1, 5)]
    answers += [disclose(operator, "support", subject) for subject in ("u-1", "u-2")]
    holdfast.adopt(2, edit=lambda text: then(named()(text)))
    answers += [disclose(operator, "support", subject) for subject in ("u-2", "u-3", "u-3")]
    answers += [disclose(app, "account", "u-1"), app.call("GET", "/v1/subjects/u-4/export")]
    assert [answer.body for answer in answers if answer.status >= 300] == []
    assert disclose(operator, "account", "u-1").status == 403
