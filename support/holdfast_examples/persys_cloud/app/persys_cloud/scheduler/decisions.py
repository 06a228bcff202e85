"""What follows from the difference between a workload as it is wanted and as it is seen. Nothing is done here."""

from datetime import timedelta

from ref_common.sabotage import sabotaged

from persys_cloud.scheduler.agents import Seen
from persys_cloud.scheduler.records import ENDED, Workload, age, now
from persys_cloud.settings import Scheduler

RESTART, RECREATE, STOP, REMOVE, MOVE, DUPLICATE = "Restart", "Recreate", "Stop", "Remove", "Move", "RemoveDuplicate"
ACTIONS = (RESTART, RECREATE, STOP, REMOVE, MOVE, DUPLICATE)
FORGET = "Forget"  # no repair: nothing is left of a workload but its record
START = "Start"  # no repair either: a customer has asked for it
_UNDER_REPAIR = {RESTART: "Restarting", RECREATE: "Recreating"}
Decision = tuple[Workload, str]  # the record as it is now, and what has to be done; empty: nothing


def decide(workload: Workload, seen: Seen, settings: Scheduler) -> Decision:
    """For a workload whose server has answered."""
    patient = age(workload.handed_at) < settings.launch_grace_s  # what its agent was told may still be on its way
    if workload.desired_state == "Deleted":
        if not (seen.containers or seen.task):
            return workload, FORGET
        return workload, "" if patient or seen.doing == "remove" else REMOVE
    if workload.status in ("Stopped", "Completed") and sabotaged("ignore-desired-state"):
        return _lost(workload.changed(desired_state="Running", restart_policy="always"), seen, settings)
    if workload.desired_state == "Stopped":
        if not (seen.running or seen.doing):
            return workload.shown_as("Stopped", "the customer has stopped it"), ""
        return workload, "" if patient or seen.doing == "stop" else STOP
    if workload.status in ENDED:
        return workload, ""
    if seen.whole:
        return _running(workload, settings), ""
    if seen.doing:
        return _in_progress(workload, seen), ""
    untouched = not (seen.containers or seen.task) or workload.last_action == START
    if patient and untouched and workload.status in ("Scheduled", "Recreating"):
        return workload, ""
    if workload.restart_policy == "no" and not seen.task and (workload.has_run or seen.exit_code is not None):
        return _ended(workload, seen.exit_code), ""
    return _lost(workload, seen, settings)


def _running(workload: Workload, settings: Scheduler) -> Workload:
    if sabotaged("status-words"):
        return workload.shown_as("Unknown", "its state is not known", last_action_success=False)
    stable = workload.status == "Running" and age(workload.status_updated_at) >= settings.retry_reset_s
    counted = {"retry_count": 0, "next_retry_at": None} if stable else {}
    repaired = {"last_action_success": True} if workload.last_action else {}
    return workload.shown_as("Running", "it runs", has_run=True, lost_at=None, exit_code=None, **counted, **repaired)


def _in_progress(workload: Workload, seen: Seen) -> Workload:
    if workload.status in _UNDER_REPAIR.values():
        return workload
    if seen.task["state"] in ("cloning", "pulling"):
        return workload.shown_as("Pulling", "its server is fetching it")
    return workload.shown_as("ContainerCreating", "its server is starting it")


def _ended(job: Workload, code: int | None) -> Workload:
    reason = "it was lost before its end" if code is None else f"it has ended with exit code {code}"
    return job.shown_as("Completed" if code == 0 else "Failed", reason, exit_code=code)


def _lost(workload: Workload, seen: Seen, settings: Scheduler) -> Decision:
    of_image, code = bool(seen.task.get("ofImage")), seen.exit_code
    status = "ImagePullBackOff" if of_image else "Exited" if seen.containers else "Missing"
    reason = seen.task.get("reason") or ("it is not on its server" if code is None else f"last exit code {code}")
    failed = {"last_action_success": False} if workload.status in _UNDER_REPAIR.values() else {}
    endless, most = settings.retry_policy == "endless", settings.pull_max - 1 if of_image else settings.retry_max
    if workload.retry_count >= most and not endless:
        return workload.shown_as("Failed", f"gave up after {most} repairs, {reason}", exit_code=code, **failed), ""
    lost = workload.shown_as(status, reason, exit_code=code, lost_at=workload.lost_at or now(), **failed)
    due = endless or not workload.next_retry_at or age(workload.next_retry_at) >= 0
    if status != "Exited":
        return lost, RECREATE if due else ""
    # A container that is being deleted ends first. Started again in that moment, it would be gone and keep its port.
    return lost, RESTART if due and workload.status != "Running" and not seen.ending else ""


def under_repair(workload: Workload, action: str, settings: Scheduler) -> Workload:
    """The record when its agent is about to be told. The pause before the next repair is twice as long each time."""
    begun = workload.changed(handed_at=now(), last_action=action, last_action_success=None)
    if action not in _UNDER_REPAIR:
        return begun
    pause = min(settings.retry_cap_s, settings.retry_base_s * 2 ** min(workload.retry_count, settings.retry_max))
    counts = {"repair_count": workload.repair_count + 1, "retry_count": workload.retry_count + 1}
    later = now() + timedelta(seconds=pause)
    return begun.shown_as(_UNDER_REPAIR[action], workload.status_reason, next_retry_at=later, **counts)
