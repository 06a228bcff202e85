"""Runs jobs as DBOS workflows, which store each step's result so that a new pod can resume after a crash."""

import logging
import time
from collections.abc import Callable
from math import ceil
from typing import Any, TypeVar

from dbos import DBOS, SetWorkflowID
from prometheus_client import Counter
from ref_common import log
from ref_common.sabotage import sabotaged
from sqlalchemy import URL

from bud_stack import kinds
from bud_stack.cluster.clients import RETRY_INTERVAL_S, Clients, uses_fake_driver
from bud_stack.cluster.kubernetes import ClusterError
from bud_stack.cluster.steps import Cancelled, Steps
from bud_stack.kinds import COMPLETED, FAILED, STARTED, TERMINATED
from bud_stack.web import Json

T = TypeVar("T")
STEPS_ENDED = Counter("bud_workflow_steps_total", "Steps that have ended", ["workflow", "step", "status"])
MIN_STEP_S = 0.3  # the minimum duration of a step, so that a client that polls sees each of them
MIN_ONBOARDING_STEP_S = 0.6  # longer when adding a cluster: none of those steps waits, and users need time to cancel
STEPS_A_MINUTE = 3  # for the estimated remaining time, which imitates that of real models
ROLLBACK_ATTEMPTS = 5  # attempts to roll back
CANCELLED = "Cancelled by user"
FAKE_OUTPUTS = {
    "cpu_count": 64,
    "total_nodes": 4,
    "available_nodes": 4,
    "url": "http://127.0.0.1:1",
    "namespace": "bud",
}
BOOKKEEPING = ("check_duplicate_config", "delete_cluster", "delete_namespace")  # steps that make nothing in a cluster
REPORTED_OUTPUTS = (
    "url",
    "namespace",
    "cpu_count",
    "total_nodes",
    "available_nodes",
)  # the steps' outputs that budapp gets


class Workflows:
    """Starts jobs. Creating it also resumes the jobs that an earlier pod left unfinished."""

    def __init__(self, clients: Clients) -> None:
        self._clients, settings = clients, clients.settings
        params = settings.connection_parameters(settings.service_name)
        url = URL.create(
            "postgresql", params["user"], params["password"], params["host"], params["port"], params["dbname"]
        )
        logging.getLogger("dbos").addHandler(logging.NullHandler())  # makes DBOS log through the root logger
        DBOS(
            config={
                "name": settings.service_name,
                "system_database_url": url.render_as_string(hide_password=False),
                "sys_db_pool_size": 10,  # two for each of five jobs at a time
                "log_level": "WARNING",
                # Both fixed, so that a new pod takes over.
                "executor_id": settings.pod_name if sabotaged("workflows-forgotten") else settings.service_name,
                "application_version": "1",
            }
        )

        @DBOS.workflow(name="job")
        def carry_out(job: Json) -> None:
            self._run_job(job)

        self._workflow = carry_out
        DBOS.launch()

    def start(self, job: Json) -> None:
        """Start the job's workflow, unless one with its id already exists."""
        with SetWorkflowID(job["id"]):
            DBOS.start_workflow(self._workflow, job)

    def _run_job(self, job: Json) -> None:
        """Run the job's steps in order and publish their progress. After a failure or cancellation, roll back."""
        names = kinds.STEPS[job["kind"]]
        outcomes = {}
        outcome = {"status": COMPLETED, "message": ""}
        for index, name in enumerate(names):
            eta = ceil((len(names) - index) / STEPS_A_MINUTE)
            _run_durably("publish", self._publish, job, name, {"status": STARTED, "message": ""}, eta)
            outcome, outputs = _run_durably(name, self._run_step, job, name, name == names[-1])
            job = job | outputs
            outcomes[name] = outcome
            _run_durably("publish", self._publish, job, name, outcome, eta)
            if outcome["status"] != COMPLETED:
                outcome = outcome | {
                    "message": outcome["message"] + _run_durably("remove_objects", self._roll_back, job)
                }
                break
        result = {"id": job["id"], "steps": outcomes} | {name: job[name] for name in REPORTED_OUTPUTS if name in job}
        _run_durably("publish", self._publish, job, kinds.RESULTS, outcome | {"result": result}, 0)

    def _run_step(self, job: Json, name: str, is_last: bool) -> tuple[Json, Json]:
        """Run one step. Return its outcome (status and message), and its outputs for later steps."""
        steps = Steps(self._clients, job)
        outputs: Json = {}
        outcome = {"status": COMPLETED, "message": ""}
        self._clients.pause()
        log.event("step_started", name, workflow_id=job["workflow_id"], step=name)
        earliest_end = time.monotonic() + (MIN_ONBOARDING_STEP_S if job["kind"] == kinds.ONBOARDING else MIN_STEP_S)
        try:
            steps.raise_if_cancelled()
            is_faked = uses_fake_driver() and name not in BOOKKEEPING
            outputs = FAKE_OUTPUTS if is_faked else (getattr(steps, name)() or {})
            steps.raise_if_cancelled(max(0, earliest_end - time.monotonic()))
            if is_last:
                self._finish(job)
        except Cancelled:
            outcome = {"status": TERMINATED, "message": CANCELLED}
        except ClusterError as error:
            outcome = {"status": FAILED, "message": str(error)}
        except Exception:  # even after a bug, the user must learn that the workflow has failed
            log.event("unhandled", "a defect of the service", logging.ERROR, exc_info=True)
            outcome = {"status": FAILED, "message": "The cluster service has failed"}
        STEPS_ENDED.labels(job["kind"], name, outcome["status"]).inc()
        log.event("step_finished", name, workflow_id=job["workflow_id"], step=name, status=outcome["status"])
        return outcome, outputs

    def _finish(self, job: Json) -> None:
        """End the job, and put its cluster or model into service. Raise Cancelled if a cancellation came first."""
        mark_ended = "UPDATE job SET ended = true WHERE id = %s AND cancel_requested_at IS NULL RETURNING id"
        if not self._clients.execute_with_retry(mark_ended, job["id"]):
            raise Cancelled
        self._clients.execute_with_retry("UPDATE cluster SET status = 'available' WHERE id = %s", job["id"])
        self._clients.execute_with_retry("UPDATE deployment SET status = 'running' WHERE id = %s", job["id"])

    def _roll_back(self, job: Json) -> str:
        """Roll back a failed or cancelled job.

        Return text to append to its failure reason, or "" if nothing went wrong.
        """
        self._clients.execute_with_retry("UPDATE job SET ended = true WHERE id = %s", job["id"])
        if sabotaged("no-rollback"):
            return ""
        self._clients.pause()
        log.event("step_started", "remove_objects", workflow_id=job["workflow_id"], step="remove_objects")
        problem = ""
        for attempt in range(1, ROLLBACK_ATTEMPTS + 1):
            try:
                Steps(self._clients, job).remove_objects()
            except ClusterError as error:
                problem = f". Not everything could be removed: {error}"
                self._clients.pause(RETRY_INTERVAL_S)
            else:
                log.event("cleaned_up", "nothing is left", workflow_id=job["workflow_id"], attempt=attempt)
                return ""
        return problem

    def _publish(self, job: Json, event: str, content: Json, eta: int) -> None:
        """Publish a progress message, retrying until it is sent.

        When a step starts, also store the remaining minutes.
        """
        message_id = f"{job['id']}:{event}:{content['status']}"
        if content["status"] == STARTED:
            self._clients.store_eta(job["workflow_id"], eta)
        self._clients.retry_forever(lambda: self._clients.publish(message_id, job["workflow_id"], event, content))


def _run_durably(name: str, function: Callable[..., T], *arguments: Any) -> T:
    """Run a function as a DBOS step, which is not repeated after a crash if it had finished."""
    return DBOS.run_step({"name": name}, function, *arguments)
