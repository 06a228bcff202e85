"""A step of a team's own scenario resembles the promises that have its fault and its kind of check."""

import pytest

from holdfast.commands.profile_check.fault_plan.listing import scope_of
from holdfast.language import vocabulary
from holdfast.runner.similar_promises import similar_promises
from support.tests.fakes.api_fake import FakeApi
from support.tests.runner.test_hits import PROFILE, world_of
from support.tests.runner.test_traffic_plan import BACK, BROWSING, CRASH, DEPLOY, NO_ERRORS, NO_LOSS, scenario_of


@pytest.fixture(scope="module", autouse=True)
def _steps():
    with vocabulary.temporary_scope(scope_of(PROFILE)):
        yield


@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        (["When a pod of the website hangs", NO_ERRORS], {"WB-105"}),
        (["When a node with a pod of the website is drained", NO_ERRORS], {"WB-113"}),
        (["When maintenance tries to stop two pods of the same service at once", NO_ERRORS], {"WB-108"}),
        (["When the primary database is cut off from the others for up to 90 seconds", BACK], {"PG-113"}),
        ([CRASH, DEPLOY, NO_ERRORS], {"WB-104"}),
        ([CRASH, BACK], {"PG-102"}),
        ([CRASH, NO_LOSS], {"PG-104", "PG-111"}),
        ([CRASH, f"{BACK} after it is back"], set()),
        ([CRASH, "Then our dashboard shows no alert"], set()),
        ([NO_ERRORS], set()),
    ],
)
def test_the_latest_fault_and_the_check_decide(steps, expected):
    world = world_of(FakeApi(), PROFILE, "")
    scenario = scenario_of(BROWSING, *steps)
    found = set()
    for promises in similar_promises(world, scenario, scenario.steps[-1]).values():
        found.update(promise for promise in promises if promise.startswith(("WB", "PG")))
    assert found == expected
