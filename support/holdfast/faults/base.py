"""The Fault protocol, and the runner that enforces the order: guards, intent, inject, verify, revert, verify."""

from __future__ import annotations

import contextlib
import itertools
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Protocol, runtime_checkable

from holdfast.base.errors import ExitCode, Refusal, unsafe_target
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.faults import intents
from holdfast.faults.guards import Guards, Reach
from holdfast.faults.intents import ByItself, ByPatch, Intent, Remedy
from holdfast.faults.proof import FaultFailed
from holdfast.faults.stop import StopWatch
from holdfast.kube.admission import NotAdmitted, admitting, only_denials
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, NotFound
from holdfast.kube.rbac import Permission
from holdfast.observer.install import NAMESPACE
from holdfast.observer.run import ObserverError
from holdfast.profiles.observer import OWN_IMAGE

_JANITOR_GRACE_S = 10.0  # grace period after a fault expires, before the janitor reverts it
_AT_ONCE_S = 1.0  # seconds in which most faults are injected


class DeniedMidway(NotAdmitted):
    """Admission control has denied a fault that had begun, and of which a part may have taken effect."""


class Fault(Protocol):
    """One kind of fault. Every call has a timeout.

    A stop condition calls `revert` from another thread, also during `inject`. A fault that this cannot end says why in
    an attribute `unstoppable`. One that the system is to correct by itself has no `seconds`, and says in
    `corrected_within` when the janitor steps in.
    """

    @property
    def kind(self) -> str:
        """Such as "processes-frozen"."""

    @property
    def target(self) -> str:
        """The objects that are hit, as kubectl names them."""

    @property
    def namespace(self) -> str:
        """The namespace that is hit; empty for nodes."""

    @property
    def seconds(self) -> float:
        """Time until it expires; 0 for an instantaneous fault."""

    def rights(self) -> Sequence[Permission]:
        """The RBAC permissions it needs."""

    def precheck(self, cluster: Cluster) -> str:
        """Describes the target's current state, read-only. Raises Refusal if the target is unfit."""

    def remedies(self) -> Sequence[Remedy]:
        """How the janitor or `holdfast halt` reverts it; valid after `precheck`."""

    def inject(self, cluster: Cluster) -> None:
        """Raises ApiError or FaultFailed."""

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Returns evidence that the fault is in effect. Raises FaultFailed if it is not."""

    def revert(self, cluster: Cluster) -> None:
        """Ends the fault now. Idempotent."""

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Returns evidence that the fault is over. Does not check that the system has recovered."""


@runtime_checkable
class Armed(Protocol):
    """A fault with slow, harmless preparation, which is done before the fault is timed."""

    def arm(self, cluster: Cluster, image: str) -> None:
        """`image` is the observer image. Raises Skipped if a permission is missing, else as `inject`."""


@runtime_checkable
class LeavesTraces(Protocol):
    """A fault whose preparation cannot be taken back."""

    def traces(self) -> list[str]:
        """Return a sentence for each thing that the preparation has left in the cluster."""


@runtime_checkable
class Disarmed(Protocol):
    """A fault whose revert takes time, and whose preparation the janitor needs for as long as the intent exists."""

    def disarm(self, cluster: Cluster) -> None:
        """Takes the preparation back. Idempotent."""


@runtime_checkable
class Rehearsed(Protocol):
    """A fault of several API calls, of which admission control could deny a later one, or the revert."""

    def rehearse(self, dry: Cluster) -> None:
        """Makes them as dry runs, after `precheck`. Raises ApiError."""


@runtime_checkable
class Watched(Protocol):
    """A fault that knows which fields it has set."""

    def undone(self, cluster: Cluster) -> list[str]:
        """Names of the objects in which another actor has taken any of them back."""


class NothingToRevert:
    """Mixin for faults with nothing to revert, such as a deleted pod that its controller replaces."""

    __slots__ = ()
    why = "nothing was lost"
    seconds = 0.0

    def remedies(self) -> Sequence[Remedy]:
        return [ByItself(self.why)]

    def revert(self, cluster: Cluster) -> None:
        del cluster

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        del cluster, within
        return self.why


class Marker(Protocol):
    """Records fault timestamps on its own clock, as a ProbeRun does."""

    def mark(self, name: str) -> float:
        """Marks the present moment."""


@dataclass(frozen=True, slots=True)
class Injection:
    """A fault that was injected and seen to have happened.

    It began between the marks `before` and `after` of every observer. One that the fault itself cut off has no
    `after`.
    """

    fault: Fault
    intent: str
    original: str
    proof: str
    before: str
    after: str
    ended: str  # name of the mark that `FaultRunner.end` sets
    # Expiry on the suite's clock; until then only the run itself may revert the fault.
    until: float = field(default=0.0, compare=False, kw_only=True)
    remedies: Sequence[Remedy] = field(default=(), compare=False, kw_only=True)  # as recorded


class FaultRunner:
    """Injects and reverts the faults of one run."""

    def __init__(
        self,
        cluster: Cluster,
        guards: Guards,
        run: str,
        check_lease: Callable[[], None] = lambda: None,
        image: str = OWN_IMAGE,
        *,
        in_worker: bool = False,
        stop: StopWatch | None = None,
    ) -> None:
        """`in_worker`: other workers of the run may have faults open in other namespaces."""
        self._in_worker, self._stop = in_worker, stop or StopWatch()
        self._cluster, self._guards, self._run, self._image = cluster, guards, run, image
        self._demand_life = check_lease
        self._numbers = itertools.count(1)
        self.open: list[Injection] = []

    def check(self, namespace: str) -> None:
        """Raises Refusal unless the guards would allow a first fault in this namespace, whatever its target."""
        self._guards.check(namespace, [])

    def inject(
        self,
        fault: Fault,
        marking: Sequence[Marker] = (),
        *,
        within: float = 60.0,
        alongside: bool = False,
    ) -> Injection:
        """Checks the guards, records the intent, injects, and verifies the fault within `within` seconds.

        `alongside` allows a fault while another of this run is open. Raises Refusal or Skipped before any harm;
        ApiError, DeniedMidway, FaultFailed or Stopped afterwards, with the fault already reverted.
        """
        self._demand_life()
        self._stop.before(fault)
        self._guards.check(fault.namespace, fault.rights(), alongside=alongside, reach=reach_of(fault))
        try:
            original = fault.precheck(self._cluster)
        except NotFound as error:
            sentence = f"The fault's target does not exist: {fault.target}."
            raise unsafe_target(sentence, "List the pods again.") from error
        what = f"the fault {fault.kind} at {fault.target}"
        with admitting(what):
            if isinstance(fault, Rehearsed):
                with only_denials():
                    fault.rehearse(self._cluster.dry())
            if isinstance(fault, Armed):
                fault.arm(self._cluster, self._image)
        number, lasts = next(self._numbers), fault.seconds or getattr(fault, "corrected_within", 0.0)
        intent = Intent(
            name=intents.name_of(self._run, number, fault.namespace if self._in_worker else ""),
            run=self._run,
            kind=fault.kind,
            target=fault.target,
            original=original,
            seconds=lasts + _JANITOR_GRACE_S,
            remedies=[self._with_owners(one) for one in fault.remedies()],
        )
        begun = SYSTEM_CLOCK.now()
        marks = [f"fault-{number}", f"in-effect-{number}", f"ended-{number}"]
        try:
            with admitting("the record of a fault", NAMESPACE):
                intents.write(self._cluster, intent)
        except NotAdmitted:
            self._disarm(fault)
            raise
        try:
            for marker in marking:
                marker.mark(marks[0])  # no verdict is possible without this mark, so a failure aborts the fault
            with self._stop.injecting(fault, self._cluster) as cluster:
                with self._unless_reverted(fault), admitting(what):
                    fault.inject(cluster)
                self._stop.injected(fault)
                _mark(marking, marks[1])
                took = SYSTEM_CLOCK.now() - begun
                # A patch has no timer of its own and lasts from now, so the janitor would revert it too early.
                if took > _AT_ONCE_S and any(isinstance(one, ByPatch) for one in intent.remedies):
                    intents.postpone(self._cluster, intent, took)
                _refuse_reverted(self._undone(fault))  # then there is no proof to wait for
                with self._unless_reverted(fault):
                    proof = fault.verify_injected(cluster, within)
        except BaseException as error:
            self._undo(fault, intent, within)
            if isinstance(error, Exception):
                self._stop.demand(although_cleaning=True)
            if isinstance(error, NotAdmitted):
                raise DeniedMidway(str(error)) from error
            raise
        injection = Injection(
            fault, intent.name, original, proof, *marks, until=begun + lasts, remedies=intent.remedies
        )
        self.open.append(injection)
        return injection

    def demand_effect(self) -> None:
        """Raises Refusal if another actor, such as a GitOps controller, has reverted an open fault early."""
        for injection in [one for one in self.open if SYSTEM_CLOCK.now() < one.until]:
            later = self.open[self.open.index(injection) + 1 :]
            overlaid = {name for name, *_ in _patched([injection]) & _patched(later)}  # the later fault watches these
            names = [name for name in self._undone(injection.fault) if name not in overlaid]
            if names and not self._stop.tripped:
                _refuse_reverted(names)

    @contextlib.contextmanager
    def _unless_reverted(self, fault: Fault) -> Iterator[None]:
        """Turns FaultFailed into a Refusal if another actor has reverted the fault."""
        until = SYSTEM_CLOCK.now() + fault.seconds + _JANITOR_GRACE_S  # from then on it may have been the janitor
        try:
            yield
        except FaultFailed:
            if SYSTEM_CLOCK.now() < until:
                _refuse_reverted(self._undone(fault))
            raise

    def _undone(self, fault: Fault) -> list[str]:
        """Names of the patched objects that no longer have the fault."""
        try:
            if isinstance(fault, Watched):
                return fault.undone(self._cluster)
            return [one.name for one in fault.remedies() if isinstance(one, ByPatch) and one.is_done(self._cluster)]
        except ApiError:  # unknown; the next API call reports the error
            return []

    def _with_owners(self, remedy: Remedy) -> Remedy:
        if not isinstance(remedy, ByPatch) or remedy.owners is not None:
            return remedy
        metadata = self._cluster.get(remedy.kind, remedy.name, remedy.namespace)["metadata"]
        return replace(remedy, owners=metadata.get("managedFields", []))

    def _revert(self, fault: Fault, remedies: Sequence[Remedy]) -> None:
        """A fault of a step or plugin restores only values."""
        self._stop.revert(fault, self._cluster)
        for remedy in remedies:
            if isinstance(remedy, ByPatch):
                remedy.apply(self._cluster, values=False)

    def end(self, injection: Injection, marking: Sequence[Marker] = (), *, within: float = 60.0) -> str:
        """Reverts a fault, verifies that, and deletes its intent. Returns the evidence."""
        self._revert(injection.fault, injection.remedies)
        proof = injection.fault.verify_reverted(self._cluster, within)
        _mark(marking, injection.ended)
        intents.remove(self._cluster, injection.intent)
        self.open.remove(injection)
        self._disarm(injection.fault)
        return proof

    def _disarm(self, fault: Fault) -> None:
        if isinstance(fault, Disarmed):
            fault.disarm(self._cluster)

    def end_all(self, within: float = 60.0) -> list[str]:
        """Ends every open fault, the last one first; raises the first failure after having tried all."""
        seen: list[str] = []
        with contextlib.ExitStack() as stack:
            for injection in self.open:
                stack.callback(lambda one: seen.append(self.end(one, within=within)), injection)
        return seen

    def _undo(self, fault: Fault, intent: Intent, within: float) -> None:
        """After a failed injection: best effort now; the intent stays for the janitor when even that fails."""
        with contextlib.suppress(Exception):
            self._revert(fault, intent.remedies)
            if getattr(fault, "defective", False) or isinstance(fault, Disarmed):
                fault.verify_reverted(self._cluster, within)
            intents.remove(self._cluster, intent.name)
            self._disarm(fault)


def _patched(injections: Sequence[Injection]) -> set[tuple[str, str, str]]:
    """Name, kind and path of what these faults have changed."""
    remedies = (one for injection in injections for one in injection.remedies if isinstance(one, ByPatch))
    return {(one.name, one.kind, step["path"]) for one in remedies for step in one.patch}


def reach_of(fault: Fault) -> Reach:
    """The blast radius of a fault, from its `place(s)`, `pod(s)` or `machine` attribute."""
    if getattr(fault, "hits_nothing", False):
        return Reach()
    places = getattr(fault, "places", None) or [getattr(fault, "place", None)]
    pods = [(place.namespace, place.pod) for place in places if place is not None]
    names = getattr(fault, "pods", None) or [getattr(fault, "pod", None)]
    pods += [(fault.namespace, str(name)) for name in names if name is not None]
    machines = [str(fault.machine)] if hasattr(fault, "machine") else []
    return Reach(pods, machines, fault.seconds, fault.target)


def _mark(marking: Sequence[Marker], name: str) -> None:
    for marker in marking:
        with contextlib.suppress(ObserverError):  # cut off by the fault itself
            marker.mark(name)


def _refuse_reverted(names: Sequence[str]) -> None:
    if names:
        raise Refusal(
            f"Not judged: somebody else has put {names[0]} back, as GitOps does.",
            "Pause GitOps syncing and other changes to the system during a run.",
            ExitCode.IN_THE_WAY,
        )
