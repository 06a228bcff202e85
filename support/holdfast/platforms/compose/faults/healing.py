"""A container's restart policy is its self-healing. This finds the containers that would stay down."""

from __future__ import annotations

from holdfast.findings.finding import Finding, Rule
from holdfast.platforms.compose.project import Container

NO_RESTART_POLICY = Rule(
    "no-restart-policy",
    "Add `restart: unless-stopped` to the service in its Compose file, and run `docker compose up -d`. That recreates "
    "its container, so first copy out any data that is not on a volume.",
    explains=(),
    summary="on Compose, Docker does not start a service again after it has ended",
    fix_keeps_pods=True,  # the fix has its own warning
)


def detect_no_restart(container: Container) -> list[Finding]:
    """Return a finding if Docker would not start this running container again after a crash."""
    retries = container.details["HostConfig"]["RestartPolicy"].get("MaximumRetryCount") or 0
    if container.restart_policy == "no":
        return [NO_RESTART_POLICY.found(f"the service {container.service} has no restart policy")]
    if container.restart_policy == "on-failure" and 0 < retries <= container.restarts:
        return [NO_RESTART_POLICY.found(f"{container.name} has used up the {retries} restarts of its policy")]
    return []


def explain_exit(container: Container) -> Finding:
    """Return the finding for a container that has exited, and that Docker has not started again."""
    code = container.details["State"]["ExitCode"]
    message = f"{container.name} exited with code {code}, and stayed down under `restart: {container.restart_policy}`"
    return next(iter(detect_no_restart(container)), NO_RESTART_POLICY.found(message))
