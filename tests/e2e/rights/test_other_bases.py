"""The command that records a choice names the flows that continue on another basis."""


def test_a_withdrawal_names_the_flow_that_continues(scenario):
    scenario.put("ida", email="ida@example.org")
    scenario.cli("choices", "ida", "marketing", "--consent")
    warned = scenario.cli("choices", "ida", "marketing", "--withdraw").stderr
    assert "flow 'offers' to app-us is not based on consent" in warned and "letters" not in warned
    assert (scenario.read("ida", "offers").status, scenario.read("ida", "letters").status) == (200, 403)
    assert scenario.cli("choices", "ida", "marketing", "--object").stderr == ""
    narrower = scenario.cli("choices", "ida", "marketing.advertising", "--withdraw", check=False)
    assert "is not based on consent" not in narrower.stderr, "the objection to marketing still stops the flow"
