"""What the scheduler makes of a container that is being deleted while it looks."""

from types import SimpleNamespace

import pytest
from persys_cloud.scheduler.agents import Seen
from persys_cloud.scheduler.decisions import decide
from persys_cloud.scheduler.records import Workload

SETTINGS = SimpleNamespace(launch_grace_s=0, retry_policy="limited", retry_max=5)


@pytest.mark.parametrize(
    ("looks", "actions"),
    [
        (["exited", "exited"], ["", "Restart"]),
        (["exited", None], ["", "Recreate"]),
        (["stopping", "stopping", "removing", None], ["", "", "", "Recreate"]),
    ],
)
def test_only_a_container_that_has_ended_and_stays_is_started_again(looks, actions):
    workload, done = Workload.model_construct(id="web", status="Running", has_run=True), []
    for state in looks:
        seen = Seen([{"status": state, "services": 1, "exitCode": 0}] if state else [])
        workload, action = decide(workload, seen, SETTINGS)
        done.append(action)
    assert done == actions
