"""One definition is all that a finding needs, and the released forms of a rule still work."""

from __future__ import annotations

import copy
import re

import pytest

from holdfast.base.errors import Broken, explanation_of
from holdfast.base.explanation import Explanation
from holdfast.base.paths import shipped_dir
from holdfast.findings import tried
from holdfast.plugin.discovery import Rule, Stops, rules
from holdfast.scenario.judging.blame import is_cited
from support.tests.discovery import arrangements as made
from support.tests.discovery import test_changes
from support.tests.discovery.test_changes import HELM, _chosen, kept  # noqa: F401 (a fixture)
from support.tests.discovery.test_one_round import steps


def documented_examples():
    """Return the definition and the test from the docs, under a code that no real rule will take."""
    page = (shipped_dir() / "support/docs/contributing.md").read_text(encoding="utf-8")
    page = page.partition("## Add a finding")[2]
    page = page.replace("image-always-pulled", "example").replace("pull-policy", "example")
    return re.findall(r"(?s)```python\n(.*?)```", page)


@pytest.fixture
def _example_finding(monkeypatch):
    monkeypatch.setattr(rules, "APPLICATION", copy.deepcopy(rules.APPLICATION))
    definition, _ = documented_examples()
    exec(definition, dict(vars(rules)))


@pytest.mark.usefixtures("_example_finding")
def test_the_documented_finding_passes_its_documented_test():
    _, test = documented_examples()
    names = dict(vars(test_changes))
    exec(test, names)
    names["test_an_image_that_is_always_pulled_gets_a_patch_or_values"]()


@pytest.mark.usefixtures("_example_finding")
def test_a_new_fix_is_pasteable_only_once_it_is_recorded(monkeypatch):
    api = made.website(imagePullPolicy="Always")
    (suggestion,) = steps(api, "example")
    assert (suggestion.codes, suggestion.copy) == (("example",), "")

    monkeypatch.setattr(
        tried, "recorded_evidence", lambda: [tried.FixEvidence(["example"], ["application Deployment"])]
    )
    (suggestion,) = steps(api, "example")
    assert "patch deployment/site" in suggestion.copy


@pytest.mark.parametrize(
    ("explains", "expected"),
    [(None, ("A", "B")), (("C",), ("C",)), ((), ()), ("C, D", ("C", "D"))],
)
def test_promises_may_be_tuples_or_strings(explains, expected):
    rule = Rule("code", "Fix it.", Stops.PRIMARY, explains)
    for finding in (rule.found("text", ("A", "B")), rule.found(observation="text", promises="A, B")):
        assert (finding.text, finding.promises, finding.explains) == ("text", ("A", "B"), expected)


def test_a_finding_has_the_promises_of_its_rule_unless_it_is_given_others():
    rule = Rule("code", "Fix it.", promises=("A",))
    assert rule.found("text").promises == ("A",)
    assert rule.found("text", ("B",)).promises == ("B",)
    assert rule.found("text", "").promises == ()


def test_a_failure_cites_a_finding_even_if_its_text_was_cut():
    text = "very " * 2000 + "unsafe"
    error = Broken(Explanation("It failed.", observations=[rules.OTHER.found(text)]))
    assert text not in str(error)
    assert is_cited(rules.OTHER.found(text), explanation_of(error))
    assert not is_cited(rules.OTHER.found("the disk is full"), explanation_of(error))


def test_a_plugin_may_cite_one_finding_as_an_object_and_another_as_text():
    first, second = rules.OTHER.found("fsync is off"), rules.OTHER.found("the journal is off")
    explanation = Explanation("It failed.", observations=[first, f"db-0: {second}"])
    assert is_cited(first, explanation)
    assert is_cited(second, explanation)


@pytest.mark.parametrize("message", ["It failed: {}.", "It failed.\nSeen:      slow; {}"])
def test_a_plugins_plain_message_cites_a_finding_by_its_text(message):
    finding = rules.OTHER.found("fsync is off; so is the journal")
    explanation = explanation_of(AssertionError(message.format(finding)))
    assert is_cited(finding, explanation)
    assert not is_cited(rules.OTHER.found("the disk is full"), explanation)
