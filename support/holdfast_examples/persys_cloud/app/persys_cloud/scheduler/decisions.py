"""Decides how to reconcile a workload's actual state with its desired state. This module does no I/O."""

from datetime import timedelta

from ref_common.sabotage import sabotaged

from persys_cloud.scheduler.agents import WorkloadReport
from persys_cloud.scheduler.records import ENDED, Workload, age, now
from persys_cloud.settings import Scheduler

RESTART, RECREATE, STOP, REMOVE, MOVE, DUPLICATE = "Restart", "Recreate", "Stop", "Remove", "Move", "RemoveDuplicate"
ACTIONS = (RESTART, RECREATE, STOP, REMOVE, MOVE, DUPLICATE)
FORGET = "Forget"  # not a repair: only the workload's record is left to delete
START = "Start"  # not a repair: a customer has requested it
_STATUS_DURING_REPAIR = {RESTART: "Restarting", RECREATE: "Recreating"}
Decision = tuple[Workload, str]  # the updated record, and the action to take ("" for none)


def decide(workload: Workload, report: WorkloadReport, settings: Scheduler) -> Decision:
    """Compare a workload with its agent's report. Return the updated record, and the action to take ("" for none)."""
    in_grace = age(workload.handed_at) < settings.launch_grace_s  # the last command may still be in flight
    if workload.desired_state == "Deleted":
        if not (report.containers or report.task):
            return workload, FORGET
        return workload, "" if in_grace or report.active_task_kind == "remove" else REMOVE
    if workload.status in ("Stopped", "Completed") and sabotaged("ignore-desired-state"):
        return _decide_repair(workload.with_fields(desired_state="Running", restart_policy="always"), report, settings)
    if workload.desired_state == "Stopped":
        if not (report.running_count or report.active_task_kind):
            return workload.with_status("Stopped", "the customer has stopped it"), ""
        return workload, "" if in_grace or report.active_task_kind == "stop" else STOP
    if workload.status in ENDED:
        return workload, ""
    if report.all_running:
        return _mark_running(workload, settings), ""
    if report.active_task_kind:
        return _mark_starting(workload, report), ""
    untouched = not (report.containers or report.task) or workload.last_action == START
    if in_grace and untouched and workload.status in ("Scheduled", "Recreating"):
        return workload, ""
    if workload.restart_policy == "no" and not report.task and (workload.has_run or report.exit_code is not None):
        return _mark_job_ended(workload, report.exit_code), ""
    return _decide_repair(workload, report, settings)


def _mark_running(workload: Workload, settings: Scheduler) -> Workload:
    """Return the record with the status Running. Reset its retry count once it has run for long enough."""
    if sabotaged("status-words"):
        return workload.with_status("Unknown", "its state is not known", last_action_success=False)
    stable = workload.status == "Running" and age(workload.status_updated_at) >= settings.retry_reset_s
    retry_reset = {"retry_count": 0, "next_retry_at": None} if stable else {}
    repaired = {"last_action_success": True} if workload.last_action else {}
    return workload.with_status(
        "Running", "it runs", has_run=True, lost_at=None, exit_code=None, **retry_reset, **repaired
    )


def _mark_starting(workload: Workload, report: WorkloadReport) -> Workload:
    """Return the record with the status Pulling or ContainerCreating, or unchanged during a repair."""
    if workload.status in _STATUS_DURING_REPAIR.values():
        return workload
    if report.task["state"] in ("cloning", "pulling"):
        return workload.with_status("Pulling", "its server is fetching it")
    return workload.with_status("ContainerCreating", "its server is starting it")


def _mark_job_ended(job: Workload, code: int | None) -> Workload:
    """Return a job's record as Completed or Failed. An exit code of None means that its container vanished."""
    reason = "it was lost before its end" if code is None else f"it has ended with exit code {code}"
    return job.with_status("Completed" if code == 0 else "Failed", reason, exit_code=code)


def _decide_repair(workload: Workload, report: WorkloadReport, settings: Scheduler) -> Decision:
    """Decide on a workload that should be running but is not: restart or recreate it, back off, or give up."""
    image_failed = bool(report.task.get("ofImage"))
    code = report.exit_code
    if image_failed:
        status = "ImagePullBackOff"
    elif report.containers:
        status = "Exited"
    else:
        status = "Missing"
    reason = report.task.get("reason")
    if not reason:
        reason = "it is not on its server" if code is None else f"last exit code {code}"
    failed = {"last_action_success": False} if workload.status in _STATUS_DURING_REPAIR.values() else {}
    endless = settings.retry_policy == "endless"
    max_repairs = settings.pull_max - 1 if image_failed else settings.retry_max
    if workload.retry_count >= max_repairs and not endless:
        return workload.with_status(
            "Failed", f"gave up after {max_repairs} repairs, {reason}", exit_code=code, **failed
        ), ""
    lost = workload.with_status(status, reason, exit_code=code, lost_at=workload.lost_at or now(), **failed)
    due = endless or not workload.next_retry_at or age(workload.next_retry_at) >= 0
    if not due:
        return lost, ""
    if status != "Exited":
        return lost, RECREATE
    # A container that is being deleted exits first. If it were restarted then, it would vanish but keep its port.
    if workload.status == "Running" or report.is_stopping:
        return lost, ""
    return lost, RESTART


def mark_action_started(workload: Workload, action: str, settings: Scheduler) -> Workload:
    """Return the record to store just before `action` is sent to the agent. Each repair doubles the backoff."""
    dispatched = workload.with_fields(handed_at=now(), last_action=action, last_action_success=None)
    if action not in _STATUS_DURING_REPAIR:
        return dispatched
    pause = min(settings.retry_cap_s, settings.retry_base_s * 2 ** min(workload.retry_count, settings.retry_max))
    counts = {"repair_count": workload.repair_count + 1, "retry_count": workload.retry_count + 1}
    next_retry_at = now() + timedelta(seconds=pause)
    return dispatched.with_status(
        _STATUS_DURING_REPAIR[action], workload.status_reason, next_retry_at=next_retry_at, **counts
    )
