"""The base classes of a Compose project's faults. Their methods get an `Owner` where Kubernetes passes its client."""

from __future__ import annotations

import contextlib
import threading
from abc import abstractmethod
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import ClassVar

from holdfast.base.errors import ExplainedError, Skipped, unsafe_target
from holdfast.faults.intents import Remedy
from holdfast.faults.proof import FaultFailed
from holdfast.faults.spec import BaseFault
from holdfast.platforms.compose.docker import DockerError, NoSuchObject
from holdfast.platforms.compose.faults import sharing
from holdfast.platforms.compose.faults.attached import Owner
from holdfast.platforms.compose.faults.helper import Helper
from holdfast.platforms.compose.project import Container, Project


@dataclass
class ContainerFault(BaseFault):
    """A fault in the containers with the names `pods`. From `precheck` on, it addresses them only by their ids."""

    namespace: str  # the project
    pods: Sequence[str]
    seconds: float
    changes_network: ClassVar[bool] = False
    ends_processes: ClassVar[bool] = False
    containers: Sequence[Container] = field(default=(), init=False)  # as they were before the fault
    _problems: list[str] = field(default_factory=list, init=False)
    _expiry_timer: threading.Timer | None = field(default=None, init=False, compare=False)
    _lock: threading.Lock = field(default_factory=threading.Lock, init=False, compare=False)

    @property
    def target(self) -> str:
        return ", ".join(self.pods)

    @classmethod
    def why_unfit(cls, project: Project, container: Container) -> str:
        """Return why this kind of fault would do more than hit this container, or "" if it would not."""
        if cls.changes_network:
            return sharing.why_cannot_disturb_network(project, container)
        return sharing.why_cannot_end(project, container) if cls.ends_processes else ""

    def precheck(self, owner: Owner) -> str:
        """Raise Refusal unless the containers run, and Skipped if the fault would reach others. Return their ids."""
        self.containers = [require_running(owner.project, name) for name in self.pods]
        for container in self.containers:
            if reason := self.why_unfit(owner.project, container):
                raise Skipped(reason)
        return ", ".join(f"{container.name} id {container.id[:12]}" for container in self.containers)

    @abstractmethod
    def revert(self, owner: Owner) -> None:
        """End the fault now. This must be idempotent."""

    def verify_reverted(self, owner: Owner, within: float) -> str:
        """Raise FaultFailed, once, if `revert` has found that the fault did not last as long as it should."""
        del owner, within
        if self._problems:
            problems, self._problems = self._problems, []
            raise FaultFailed(f"The fault has ended too early, so it proves nothing: {'; '.join(problems)}.")
        return f"the fault has ended in {', '.join(self.pods)}"

    def _revert_after(self, owner: Owner, seconds: float) -> None:
        """Revert the fault on time, whatever the scenario is waiting for by then."""

        def revert() -> None:
            with contextlib.suppress(DockerError, ExplainedError):  # the scenario's own revert tries again
                self.revert(owner)

        self._expiry_timer = threading.Timer(seconds, revert)
        self._expiry_timer.daemon = True
        self._expiry_timer.start()

    def _cancel_timer(self) -> None:
        if self._expiry_timer:
            self._expiry_timer.cancel()


@dataclass
class HelperFault(ContainerFault):
    """A fault that a helper container carries out in each target. The helpers start before the fault is timed."""

    timing: Callable[[], None] = field(default=lambda: None, kw_only=True, compare=False)  # waits for the right moment
    _helpers: dict[str, Helper] = field(default_factory=dict, init=False)  # by the target's name

    @abstractmethod
    def helper_for(self, project: Project, container: Container) -> Helper:
        """Return the helper for one target, without starting it."""

    def precheck(self, owner: Owner) -> str:
        state = super().precheck(owner)
        self._helpers = {container.name: self.helper_for(owner.project, container) for container in self.containers}
        return state

    def remedies(self) -> Sequence[Remedy]:
        return [helper.remedy for helper in self._helpers.values()]

    def arm(self, owner: Owner, image: str) -> None:
        """Start the helpers, and wait until all are ready."""
        del image
        try:
            in_parallel(lambda helper: helper.start(owner), self._helpers.values())
            self.timing()
        except BaseException:
            self.disarm(owner)
            raise

    def inject(self, owner: Owner) -> None:
        del owner
        in_parallel(lambda helper: helper.request("begin"), self._helpers.values())

    def disarm(self, owner: Owner) -> None:
        """Remove the helpers."""
        del owner
        in_parallel(Helper.close, self._helpers.values())


def require_running(project: Project, name: str) -> Container:
    """Return a container of the project. Raise Refusal for any other, or if it does not run."""
    try:
        container = project.container(name)
    except NoSuchObject as error:
        raise unsafe_target(
            f"The Compose project {project.name} has no container {name}.",
            "It may just have been replaced. Run the scenario again.",
        ) from error
    if container.status != "running":
        raise unsafe_target(
            f"{name} is {container.status}, even before the fault.", "Wait until the system is healthy."
        )
    return container


def has_ended_since(project: Project, before: Container) -> bool:
    """Return whether the container has exited since this observation, even if it runs again by now."""
    try:
        now = project.container(before.id)
    except NoSuchObject:
        return True
    return now.status in ("exited", "restarting", "dead") or now.started_at != before.started_at


def in_parallel[T, R](function: Callable[[T], R], items: Iterable[T]) -> list[R]:
    items = list(items)
    with ThreadPoolExecutor(max(len(items), 1)) as pool:
        return list(pool.map(function, items))
