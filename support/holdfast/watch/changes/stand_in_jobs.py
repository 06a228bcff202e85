"""Builds Job objects for the work that a list of Jobs would miss: a deleted Job, and a pod that runs once."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from holdfast.kube.kinds import Json

# The reasons of the event that the Job controller records when a Job has failed for good.
_FAILURES = (
    "BackoffLimitExceeded",
    "DeadlineExceeded",
    "PodFailurePolicy",
    "FailedIndexes",
    "MaxFailedIndexesExceeded",
)
_NAMED_BY_CRON_JOB = re.compile(r"(?P<cron_job>.*)-[23]\d{7}")  # ends with the minutes since 1970


def failed_jobs_in(events: Iterable[Json]) -> Iterator[Json]:
    """Yield a failed Job for each event that reports one. Under `ttlSecondsAfterFinished: 0`, nothing else is left."""
    for event in events:
        if event["involvedObject"].get("kind") == "Job" and event.get("reason") in _FAILURES:
            job = _job(event["involvedObject"], "Failed", event["reason"])
            if scheduled := _NAMED_BY_CRON_JOB.fullmatch(job["metadata"]["name"]):
                job["metadata"]["ownerReferences"] = [{"kind": "CronJob", "name": scheduled["cron_job"]}]
            yield job


def is_one_off(pod: Json) -> bool:
    """Return whether a pod runs once and has no owner, like a migration from `kubectl run --restart=Never`."""
    return not pod["metadata"].get("ownerReferences") and pod["spec"].get("restartPolicy", "Always") != "Always"


def one_off_pods_as_jobs(pods: Iterable[Json]) -> Iterator[Json]:
    """Yield a Job for each one-off pod. It has no labels, so it is part of a change only if it began during it."""
    for pod in filter(is_one_off, pods):
        if "deletionTimestamp" not in pod["metadata"]:  # a pod that is deleted ends as Failed too
            condition = {"Succeeded": "Complete", "Failed": "Failed"}.get(pod.get("status", {}).get("phase"), "")
            yield _job(pod["metadata"], condition, "its pod ended with an error")


def _job(identity: Json, condition: str, reason_of_failure: str) -> Json:
    return {
        "metadata": {"name": identity["name"], "uid": identity["uid"]},
        "spec": {"template": {"spec": {"containers": []}}},
        "status": {"conditions": [{"type": condition, "status": "True", "reason": reason_of_failure}]},
    }
