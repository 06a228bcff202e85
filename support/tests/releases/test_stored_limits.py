"""A profile's `limits` keep their meaning when they quote a step that has since been reworded."""

import re

import pytest
import yaml

from holdfast.base.errors import Refusal
from holdfast.base.feature_files import features_of, read
from holdfast.migrations.limits import convert_limit, reworded_steps
from holdfast.profiles import load_profile
from holdfast.profiles.limit_checks import then_steps
from holdfast.runner.agreed_limits import apply_limits
from support.tests.releases.frozen import CHECKOUT, unpack


def checks_by_promise(folder):
    checks = {}
    for _, feature in features_of(folder):
        for scenario in feature.walk_scenarios():
            for tag in scenario.effective_tags:
                checks.setdefault(str(tag), set()).update(step.name for step in then_steps(scenario))
    return checks


def profile_with(limit, tmp_path):
    body = {"promises": [], "cluster": {"namespace": "a"}, "limits": {"PG-102": limit}}
    (tmp_path / "stored.yaml").write_text(yaml.safe_dump(body))
    return load_profile(str(tmp_path / "stored.yaml"))


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        ({"accepts new data again within 30 seconds": "accepts new data again within 40 seconds"}, "40 seconds"),
        ({"data again within 30 seconds": "data again within 2 minutes"}, "2 minutes"),
        ({"accepts writes again within 30 seconds": "accepts writes again within 40 seconds"}, "40 seconds"),
        ({"30 seconds": "40 seconds"}, "40 seconds"),
    ],
)
@pytest.mark.parametrize("is_nested", [False, True])
def test_a_limit_may_quote_either_wording(words, expected, is_nested, tmp_path):
    profile = profile_with(({"words": words} if is_nested else words) | {"reason": "slow disks"}, tmp_path)
    feature = read(CHECKOUT / "features/postgres/failover.feature")
    apply_limits(feature, profile.limits)
    assert then_steps(feature.walk_scenarios()[0])[0].name == f"the database accepts writes again within {expected}"


def test_a_limit_that_cannot_be_converted_is_named(tmp_path):
    with pytest.raises(Refusal, match='no step contains "accepts new data"'):
        profile_with({"accepts new data": "takes orders", "reason": "slow disks"}, tmp_path)


def test_the_table_leads_to_todays_steps():
    today = checks_by_promise(CHECKOUT / "features")
    for promise, steps in reworded_steps().items():
        assert set(steps.values()) <= today[promise], promise


@pytest.mark.parametrize("name", ["92e8eda2", "c32943d3"])
def test_every_stored_limit_reaches_a_step_of_its_promise(name, tmp_path):
    """After rewording a Then step with a number, add its former text to migrations/limits.yaml."""
    today = checks_by_promise(CHECKOUT / "features")
    lost = []
    for promise, steps in checks_by_promise(unpack(name, tmp_path) / "features").items():
        for step in steps:
            if re.fullmatch(r"[A-Z-]+\d+", promise) and re.search(r"\d", step):
                converted = convert_limit(promise, {step: re.sub(r"\d+", r"\g<0>7", step)})
                if today[promise].isdisjoint(converted):
                    lost.append((promise, step))
    assert lost == []
