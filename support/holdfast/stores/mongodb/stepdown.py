"""A planned change of the primary, by `replSetStepDown`."""

from __future__ import annotations

from holdfast.plugin.faults import Cluster, Fault, FaultFailed
from holdfast.plugin.store import Pod, Skipped, Store, Switchover, Unknown
from holdfast.stores.mongodb.client import MongoMembers

_CATCH_UP_S = 10  # how long the primary waits for a secondary to catch up; MongoDB's default
_STEP_DOWN_S = 30  # how long the old primary cannot be elected again


class StepDown(Switchover):
    """A switchover to whichever secondary the primary chooses."""

    @property
    def target(self) -> str:
        """A description of the switchover, for the fault's record and the report."""
        return f"leader {self.primary.name} to a secondary"

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Return a message that confirms the step-down."""
        del cluster, within  # the command returns when it is done
        return f"{self.primary.name} has stepped down"


def require_step_down_possible(store: Store, members: MongoMembers, primary: Pod) -> list[Pod]:
    """Check that the primary can step down, and return the secondaries that could take over.

    Raise Skipped if the account lacks the privilege or no secondary is electable, and Unknown if none is ready.
    """
    if members.missing_actions(primary, ["replSetStateChange"], [{"cluster": True}]):
        raise Skipped(f"the account may not run `replSetStepDown`. {members.grant_role_remedy('clusterManager')}")
    secondaries = store.followers()
    if not secondaries:
        raise Unknown(f"no secondary is ready to take over from {primary.name}")
    if not any(member.config_entry.get("priority") for member in members.fetch_view().members if not member.is_primary):
        raise Skipped("no secondary has a priority above 0, so none may take over")  # trying would block writes
    return secondaries


def step_down(store: Store, members: MongoMembers, primary: Pod, candidate: str, *, awaited: bool) -> Fault:
    """Return the fault that makes the primary step down for the pod `candidate`, or for any secondary if empty.

    `replSetStepDown` cannot name a successor, so the other secondaries are frozen. Raise Skipped or Unknown if a
    step-down is not possible.
    """
    secondaries = require_step_down_possible(store, members, primary)
    others = [pod for pod in secondaries if candidate and pod.name != candidate]

    def request_step_down() -> None:
        members.run_on_all(others, {"replSetFreeze": _CATCH_UP_S + 5})  # the freeze expires by itself
        command = {"replSetStepDown": _STEP_DOWN_S, "secondaryCatchUpPeriodSecs": _CATCH_UP_S}
        (reply,) = members.run_on_member(primary, command, within=2 * _CATCH_UP_S)
        if not reply.get("ok"):
            raise FaultFailed(f"{primary.name} did not step down: {reply.get('errmsg')}")
        # If the primary has handed over to a frozen member, no election would start until the election timeout.
        if others:
            members.run_on_all([pod for pod in secondaries if pod not in others], {"replSetStepUp": 1})

    chosen = next((pod for pod in secondaries if pod.name == candidate), None)
    if chosen:
        return Switchover(store, primary, chosen, request_step_down, awaited)
    return StepDown(store, primary, secondaries[0], request_step_down, False)
