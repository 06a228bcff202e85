"""Jobs as workflows of DBOS: what a step has found is kept, so that whoever comes after a crash goes on from there."""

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
from bud_stack.cluster.kubernetes import Failed
from bud_stack.cluster.means import AGAIN_S, Means, only_pretends
from bud_stack.cluster.steps import Cancelled, Steps
from bud_stack.kinds import COMPLETED, FAILED, STARTED, TERMINATED
from bud_stack.web import Json

T = TypeVar("T")
ENDED = Counter("bud_workflow_steps_total", "Steps that have ended", ["workflow", "step", "status"])
SHORTEST_S = 0.3  # of a step: whoever looks a few times a second sees each of them
SHORTEST_ADDING_S = 0.6  # the same for a new cluster: none of its steps waits, and people need time to cancel
STEPS_A_MINUTE = 3  # what people are told to expect: real models take their time
CLEAN_UPS = 5  # attempts
CANCELLED = "Cancelled by user"
CONSTANT = {"cpu_count": 64, "total_nodes": 4, "available_nodes": 4, "url": "http://127.0.0.1:1", "namespace": "bud"}
BOOKKEEPING = ("check_duplicate_config", "delete_cluster", "delete_namespace")  # steps that make nothing in a cluster
TOLD = ("url", "namespace", "cpu_count", "total_nodes", "available_nodes")  # to budapp, of what the steps have found


class Workflows:
    """Starts jobs, and at once goes on with those that were left unfinished."""

    def __init__(self, means: Means) -> None:
        self._means, settings = means, means.settings
        place = settings.place(settings.service_name)
        url = URL.create("postgresql", place["user"], place["password"], place["host"], place["port"], place["dbname"])
        logging.getLogger("dbos").addHandler(logging.NullHandler())  # then its lines go the way of all others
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
            self._carry_out(job)

        self._workflow = carry_out
        DBOS.launch()

    def start(self, job: Json) -> None:
        """Nothing happens for an id that is known already."""
        with SetWorkflowID(job["id"]):
            DBOS.start_workflow(self._workflow, job)

    def _carry_out(self, job: Json) -> None:
        names, ends, end = kinds.STEPS[job["kind"]], {}, {"status": COMPLETED, "message": ""}
        for done, name in enumerate(names):
            eta = ceil((len(names) - done) / STEPS_A_MINUTE)
            _once("publish", self._publish, job, name, {"status": STARTED, "message": ""}, eta)
            end, found = _once(name, self._step, job, name, name == names[-1])
            job, ends[name] = job | found, end
            _once("publish", self._publish, job, name, end, eta)
            if end["status"] != COMPLETED:
                end = end | {"message": end["message"] + _once("remove_objects", self._clean_up, job)}
                break
        result = {"id": job["id"], "steps": ends} | {name: job[name] for name in TOLD if name in job}
        _once("publish", self._publish, job, kinds.RESULTS, end | {"result": result}, 0)

    def _step(self, job: Json, name: str, last: bool) -> tuple[Json, Json]:
        """How it has ended, and what it has found."""
        steps, found, end = Steps(self._means, job), Json(), {"status": COMPLETED, "message": ""}
        self._means.pause()
        log.event("step_started", name, workflow_id=job["workflow_id"], step=name)
        earliest_end = time.monotonic() + (SHORTEST_ADDING_S if job["kind"] == kinds.ONBOARDING else SHORTEST_S)
        try:
            steps.go_on()
            found = CONSTANT if only_pretends() and name not in BOOKKEEPING else getattr(steps, name)() or {}
            steps.go_on(max(0, earliest_end - time.monotonic()))
            if last:
                self._finish(job)
        except Cancelled:
            end = {"status": TERMINATED, "message": CANCELLED}
        except Failed as why:
            end = {"status": FAILED, "message": str(why)}
        except Exception:  # whoever waits for the workflow must be told
            log.event("unhandled", "a defect of the service", logging.ERROR, exc_info=True)
            end = {"status": FAILED, "message": "The cluster service has failed"}
        ENDED.labels(job["kind"], name, end["status"]).inc()
        log.event("step_finished", name, workflow_id=job["workflow_id"], step=name, status=end["status"])
        return end, found

    def _finish(self, job: Json) -> None:
        """From now on it cannot be cancelled, and what it has made is in service."""
        ending = "UPDATE job SET ended = true WHERE id = %s AND cancel_requested_at IS NULL RETURNING id"
        if not self._means.surely(ending, job["id"]):
            raise Cancelled
        self._means.surely("UPDATE cluster SET status = 'available' WHERE id = %s", job["id"])
        self._means.surely("UPDATE deployment SET status = 'running' WHERE id = %s", job["id"])

    def _clean_up(self, job: Json) -> str:
        """What is to be said beside the reason."""
        self._means.surely("UPDATE job SET ended = true WHERE id = %s", job["id"])
        if sabotaged("no-rollback"):
            return ""
        self._means.pause()
        log.event("step_started", "remove_objects", workflow_id=job["workflow_id"], step="remove_objects")
        trouble = ""
        for attempt in range(1, CLEAN_UPS + 1):
            try:
                Steps(self._means, job).remove_objects()
            except Failed as why:
                trouble = f". Not everything could be removed: {why}"
                self._means.pause(AGAIN_S)
            else:
                log.event("cleaned_up", "nothing is left", workflow_id=job["workflow_id"], attempt=attempt)
                return ""
        return trouble

    def _publish(self, job: Json, event: str, content: Json, eta: int) -> None:
        name = f"{job['id']}:{event}:{content['status']}"
        if content["status"] == STARTED:
            self._means.estimate(job["workflow_id"], eta)
        self._means.patiently(lambda: self._means.tell(name, job["workflow_id"], event, content))


def _once(name: str, work: Callable[..., T], *arguments: Any) -> T:
    """As a step of DBOS: after a crash it is not done again, if it had ended."""
    return DBOS.run_step({"name": name}, work, *arguments)
