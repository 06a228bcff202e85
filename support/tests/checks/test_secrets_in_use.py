"""A pod may take a Secret's keys one by one, or all at once."""

from __future__ import annotations

from typing import Any

import pytest
from hamcrest.core.string_description import StringDescription

from holdfast.checks.configuration.in_use import PodEnvironment, RunningConfiguration, use_current_secrets
from support.tests.controls.control import fake

WHOLE = {"secretRef": {"name": "app"}}


def complaints(spec: dict[str, Any], **environment: str) -> str:
    profile = fake(configuration=fake(secrets={"app": {"PIN": ["server"]}}))
    pod = PodEnvironment("server", "server-0", spec, environment)
    description = StringDescription()
    running = RunningConfiguration(profile, [pod], {}, {"app": {"PIN": "4711"}}, None)
    use_current_secrets().matches(running, description)
    return str(description)


@pytest.mark.parametrize(
    ("spec", "environment"),
    [
        ({"containers": [{"envFrom": [WHOLE]}]}, {"PIN": "4711"}),
        ({"containers": [{"envFrom": [WHOLE | {"prefix": "APP_"}]}]}, {"APP_PIN": "4711", "PIN": "other"}),
        ({"volumes": [{"secret": {"secretName": "app"}}]}, {}),
        ({"volumes": [{"projected": {"sources": [{"secret": {"name": "app"}}]}}]}, {}),
    ],
)
def test_a_whole_secret_counts_as_used(spec: dict[str, Any], environment: dict[str, str]) -> None:
    assert complaints(spec, **environment) == ""


def test_an_outdated_value_from_a_whole_secret_is_reported() -> None:
    assert "PIN in server-0 differs" in complaints({"containers": [{"envFrom": [WHOLE]}]}, PIN="0815")


@pytest.mark.parametrize(
    "spec",
    [
        {"containers": [{"envFrom": [{"secretRef": {"name": "other"}}]}]},
        {"containers": [{"envFrom": [WHOLE], "env": [{"name": "PIN", "value": "0"}]}]},
        {"volumes": [{"secret": {"secretName": "app", "items": [{"key": "OTHER"}]}}]},
    ],
)
def test_a_key_that_does_not_reach_the_pod_is_reported(spec: dict[str, Any]) -> None:
    assert "server-0 does not take PIN from Secret app" in complaints(spec)
