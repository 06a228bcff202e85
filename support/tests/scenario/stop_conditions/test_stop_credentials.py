"""A stop condition's credentials leave the cluster only over TLS, unless the condition opts out."""

from __future__ import annotations

from typing import Any

import pytest

from holdfast.scenario.guards.stop_conditions import StopConditions
from support.tests.controls.control import fake
from support.tests.fakes.platforms import on_cluster
from support.tests.scenario.stop_conditions.test_stop_readings import home, profile_of

TOKEN = {"token": "watch/token"}


@pytest.mark.parametrize(
    ("condition", "is_refused"),
    [
        ({"url": "http://metrics.example.org", **TOKEN}, True),
        ({"url": "http://metrics.example.org", "headers": {"X-Api-Key": "written-0ut"}}, True),
        ({"url": "http://metrics.example.org", **TOKEN, "verify": False}, False),
        ({"url": "http://metrics.example.org"}, False),
        ({"url": "https://metrics.example.org", **TOKEN}, False),
        ({"url": "http://prometheus:9090", **TOKEN}, False),
    ],
)
def test_plain_http_with_credentials_needs_an_opt_out(condition: dict[str, Any], is_refused: bool) -> None:
    observer = fake(agents=lambda: ["agent"], ask_dns=lambda _: [])
    tripped = StopConditions(profile_of(errors=condition), on_cluster(home().as_cluster()), lambda: observer).prepare()
    assert (tripped is not None) == is_refused
    assert not tripped or "`verify: false`" in f"{tripped.words} {tripped.detail}"
