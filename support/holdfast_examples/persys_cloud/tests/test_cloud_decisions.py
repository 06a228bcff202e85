"""The scheduler's decisions about a container that is being deleted while it is polled."""

from types import SimpleNamespace

import pytest
from persys_cloud.scheduler.agents import WorkloadReport
from persys_cloud.scheduler.decisions import decide
from persys_cloud.scheduler.records import Workload

SETTINGS = SimpleNamespace(launch_grace_s=0, retry_policy="limited", retry_max=5)


@pytest.mark.parametrize(
    ("states", "actions"),
    [
        (["exited", "exited"], ["", "Restart"]),
        (["exited", None], ["", "Recreate"]),
        (["stopping", "stopping", "removing", None], ["", "", "", "Recreate"]),
    ],
)
def test_an_exited_container_is_restarted_only_if_it_is_not_being_deleted(states, actions):
    workload, decided = Workload.model_construct(id="web", status="Running", has_run=True), []
    for state in states:
        report = WorkloadReport([{"status": state, "services": 1, "exitCode": 0}] if state else [])
        workload, action = decide(workload, report, SETTINGS)
        decided.append(action)
    assert decided == actions
