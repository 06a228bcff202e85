"""The `Fault` protocol, and the `FaultRunner` that takes every fault through the same stages.

1. Check: the stop conditions, the guards, and the fault's own `precheck`.
2. Prepare: `rehearse` and `arm`, if the fault has them.
3. Record the intent on the platform, so that the janitor can revert the fault if this run dies.
4. `inject`, then `verify_injected`.
5. At the end: `revert`, `verify_reverted`, and delete the intent.

The stages are the same on every platform. Each has its own `FaultGuards` and `FaultRecords`.
"""

from __future__ import annotations

import contextlib
import itertools
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Protocol, runtime_checkable

from holdfast.base.errors import ExitCode, Refusal, unsafe_target
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.faults.changes import REVERTING_ACCOUNTS
from holdfast.faults.guards import BlastRadius
from holdfast.faults.stop import StopMonitor
from holdfast.kube.admission import NotAdmitted, denial_message, raise_only_denials, skip_if_denied
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, NotFound
from holdfast.kube.rbac import Permission
from holdfast.kube.references import resolve
from holdfast.observer.run import ObserverError
from holdfast.profiles.observer import OWN_IMAGE
lazy from holdfast.faults import intents
lazy from holdfast.faults.intents import ByItself, ByPatch, ClusterRecords, Intent, Remedy
lazy from holdfast.faults.proof import FaultFailed
lazy from holdfast.findings.finding import Finding

_JANITOR_GRACE_S = 10.0  # grace period after a fault expires, before the janitor reverts it
_QUICK_INJECTION_S = 1.0  # most faults are injected within this time


class DeniedMidway(NotAdmitted):
    """Admission control denied an API call after injection had begun, so the fault may be partly in effect."""


class Fault(Protocol):
    """A fault that can be injected, proved and reverted. Every method must have a timeout.

    A stop condition may call `revert` from another thread, even during `inject`. These attributes are optional:

    - `spec`: its `FaultSpec`. Without one, the guards assume that it deletes the pods that it hits. `BaseFault`
      requires it, and derives `kind` and `required_permissions` from it.
    - `pod` or `pods` (names), `place` or `places` (containers), `node_name` (a node): what it hits, for the guards.
      A pod outside the fault's namespace is named <namespace>/<name>.
    - `aimed_at`: the names of the pods or workloads that it acts on, if it has none of those attributes.
    - `unstoppable`: why a stop condition could not end it early.
    - `risks`: findings that say why its targets will not come back by themselves.
    - `corrected_within`: seconds for the system to correct a fault that has no duration, before the janitor does.
    """

    @property
    def kind(self) -> str:
        """The name of this kind of fault, such as "processes-frozen". A `Means` lists it."""

    @property
    def target(self) -> str:
        """The objects that are hit, as kubectl names them."""

    @property
    def namespace(self) -> str:
        """The namespace that is hit; empty for nodes."""

    @property
    def seconds(self) -> float:
        """The time until the fault expires, or 0 if it is instantaneous."""

    def required_permissions(self) -> Sequence[Permission]:
        """Return the RBAC permissions that the fault needs."""

    def precheck(self, cluster: Cluster) -> str:
        """Describe the target's current state without changing it. Raise Refusal if the target is unfit."""

    def remedies(self) -> Sequence[Remedy]:
        """Return the steps with which the janitor or `holdfast halt` reverts the fault. Called after `precheck`."""

    def inject(self, cluster: Cluster) -> None:
        """Start the fault. Raise ApiError or FaultFailed if that fails."""

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Return evidence that the fault is in effect. Raise FaultFailed if it is not."""

    def revert(self, cluster: Cluster) -> None:
        """End the fault now. This must be idempotent."""

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Return evidence that the fault is over. The system need not have recovered yet."""


@runtime_checkable
class NeedsArming(Protocol):
    """A fault with slow, harmless preparation, which is done before the fault is timed."""

    def arm(self, cluster: Cluster, image: str) -> None:
        """Prepare the fault, given the observer's image. Raise as `inject` does, or Skipped without a permission."""


@runtime_checkable
class AwaitsMoment(Protocol):
    """A fault whose `arm` ends by calling `timing`, which a step may set to wait for the right moment."""

    timing: Callable[[], None]


@runtime_checkable
class LeavesTraces(Protocol):
    """A fault whose preparation cannot be undone, such as adding an ephemeral container to a pod."""

    def traces(self) -> list[str]:
        """Return a sentence for each thing that the preparation has left in the cluster."""


@runtime_checkable
class NeedsDisarming(Protocol):
    """A fault whose preparation the janitor needs for the revert, so it is removed only after the fault's record."""

    def disarm(self, cluster: Cluster) -> None:
        """Remove what `arm` has prepared. This must be idempotent."""


@runtime_checkable
class SupportsDryRun(Protocol):
    """A fault that needs a dry run, because admission control could deny one of its later calls or its revert."""

    def rehearse(self, dry: Cluster) -> None:
        """Make the fault's API calls as dry runs, after `precheck`. Raise ApiError if one fails."""


@runtime_checkable
class DetectsForeignRevert(Protocol):
    """A fault that can detect that another actor, such as a GitOps controller, has reverted it."""

    def undone(self, cluster: Cluster) -> list[str]:
        """Return the names of the objects in which another actor has reverted a field that the fault set."""


class NothingToRevert:
    """Mixin for faults with nothing to revert, such as a deleted pod that its controller replaces."""

    __slots__ = ()
    why = "there is nothing to revert"
    seconds = 0.0

    def remedies(self) -> Sequence[Remedy]:
        """Return a placeholder revert step that says why there is nothing to revert."""
        return [ByItself(self.why)]

    def revert(self, cluster: Cluster) -> None:
        del cluster

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        del cluster, within
        return self.why


class Marker(Protocol):
    """Records fault timestamps on its own clock, as a ProbeRun does."""

    def mark(self, name: str) -> float:
        """Record the current time under this name, and return it."""


@dataclass(frozen=True, slots=True)
class Injection:
    """A fault that was injected and proved to be in effect.

    `before`, `after` and `ended` are the names of marks on each observer's clock. The fault began between the first
    two. An observer that the fault itself has cut off lacks the mark `after`.
    """

    fault: Fault
    intent: str  # the name of its record
    original: str  # the target's state before the fault
    proof: str
    before: str
    after: str
    ended: str
    # When the fault expires, on the local clock. Until then only the run itself may revert it.
    until: float = field(default=0.0, compare=False, kw_only=True)
    remedies: Sequence[Remedy] = field(default=(), compare=False, kw_only=True)  # as the intent lists them


class FaultGuards(Protocol):
    """A platform's safety checks. They change nothing, and raise Refusal or Skipped."""

    def check_supported(self, fault: object) -> None:
        """Check that the fault was written for this platform."""

    def check_other_namespaces(self, namespace: str, blast_radius: BlastRadius) -> object:
        """Check that the fault reaches nothing that belongs to another team."""

    def check(
        self,
        namespace: str,
        permissions: Sequence[Permission],
        *,
        alongside: bool = False,
        reach: BlastRadius | None = None,
    ) -> None:
        """Check that a fault is allowed now. `alongside` allows a second one, and a degraded system."""


class FaultRecords(Protocol):
    """Stores the intents of a run where they outlive it."""

    def write(self, intent: Intent) -> None:
        """Store an intent. The fault must not be injected if this raises."""

    def remove(self, name: str) -> None:
        """Delete the intent of a fault whose revert has been verified."""


class FaultRunner:
    """Injects and reverts the faults of one run."""

    def __init__(
        self,
        client: Any,
        guards: FaultGuards,
        run: str,
        check_lease: Callable[[], None] = lambda: None,
        image: str = OWN_IMAGE,
        *,
        in_worker: bool = False,
        stop: StopMonitor | None = None,
        records: FaultRecords | None = None,
    ) -> None:
        """`client` is passed to the methods of each fault. On Kubernetes it is the `Cluster`, which keeps the records.

        Set `in_worker` if other workers of the run may have faults open in other namespaces.
        """
        self._client = client
        self._records = records or ClusterRecords(client)
        self._guards = guards
        self._run = run
        self._check_lease = check_lease
        self._image = image
        self._in_worker = in_worker
        self._stop = stop or StopMonitor()
        self._numbers = itertools.count(1)
        self.open: list[Injection] = []

    def check(self, namespace: str) -> None:
        """Raise Refusal unless the guards would allow a first fault in this namespace, whatever its target."""
        self._guards.check(namespace, [])

    def check_reach(self, fault: Fault) -> None:
        """Raise Skipped or Refusal, as `inject` would, if the fault is for another platform or another team's pods."""
        self._guards.check_supported(fault)
        self._guards.check_other_namespaces(fault.namespace, blast_radius_of(fault))

    def inject(
        self,
        fault: Fault,
        marking: Sequence[Marker] = (),
        *,
        within: float = 60.0,
        alongside: bool = False,
    ) -> Injection:
        """Check, prepare, record and inject a fault, and wait up to `within` seconds for proof of its effect.

        `alongside` allows it while another fault of this run is open. Before any harm is done, this may raise Refusal
        or Skipped. Afterwards it may raise ApiError, DeniedMidway, FaultFailed or Stopped, and reverts the fault first.
        """
        original_state = self._check_fault(fault, alongside=alongside)
        self._prepare(fault)

        number = next(self._numbers)
        mark_before = f"fault-{number}"
        mark_after = f"in-effect-{number}"
        duration = fault.seconds or getattr(fault, "corrected_within", 0.0)
        intent = self._make_intent(fault, number, original_state, duration)
        started = SYSTEM_CLOCK.now()
        self._write_intent(fault, intent)

        try:
            for marker in marking:
                marker.mark(mark_before)  # no verdict is possible without this mark, so an error aborts the fault
            with self._stop.injecting(fault, self._client) as client:
                with self._detecting_foreign_revert(fault), skip_if_denied(_describe_fault(fault)):
                    fault.inject(client)
                self._stop.mark_injected(fault)
                _mark_if_reachable(marking, mark_after)
                self._postpone_janitor(intent, SYSTEM_CLOCK.now() - started)
                _reject_if_reverted(self._reverted_objects(fault))  # there would be no proof to wait for
                with self._detecting_foreign_revert(fault):
                    proof = fault.verify_injected(client, within)
        except BaseException as error:
            self._clean_up_failed_injection(fault, intent, within)
            if isinstance(error, Exception):
                self._stop.raise_if_stopped(even_during_clean_up=True)  # a tripped stop condition takes precedence
            if isinstance(error, NotAdmitted):
                raise DeniedMidway(error.explanation) from error
            raise

        injection = Injection(
            fault,
            intent.name,
            original_state,
            proof,
            before=mark_before,
            after=mark_after,
            ended=f"ended-{number}",
            until=started + duration,
            remedies=intent.remedies,
        )
        self.open.append(injection)
        return injection

    def end(self, injection: Injection, marking: Sequence[Marker] = (), *, within: float = 60.0) -> str:
        """Revert a fault and delete its intent. Return the evidence that it is over."""
        self._revert(injection.fault, injection.remedies)
        proof = injection.fault.verify_reverted(self._client, within)
        _mark_if_reachable(marking, injection.ended)
        self._records.remove(injection.intent)
        self.open.remove(injection)
        self._disarm(injection.fault)
        return proof

    def end_all(self, within: float = 60.0) -> list[str]:
        """End every open fault, the latest first, and return the evidence. Try all of them before raising an error."""
        proofs: list[str] = []

        def end(injection: Injection) -> None:
            proofs.append(self.end(injection, within=within))

        with contextlib.ExitStack() as stack:
            for injection in self.open:
                stack.callback(end, injection)
        return proofs

    def start_exited(self) -> Sequence[Finding]:
        """Start the instances that have exited since the first fault, and that their platform will never start.

        Return a finding for each. Kubernetes has none: its controllers start every pod.
        """
        return ()

    def require_faults_in_effect(self) -> None:
        """Raise Refusal if another actor, such as a GitOps controller, has reverted an open fault early."""
        unexpired = [injection for injection in self.open if SYSTEM_CLOCK.now() < injection.until]
        for injection in unexpired:
            # If a later fault has patched the same field, the check of that fault covers the object.
            later_injections = self.open[self.open.index(injection) + 1 :]
            shared_fields = _patched_fields([injection]) & _patched_fields(later_injections)
            patched_again = {name for name, _kind, _path in shared_fields}
            reverted = [name for name in self._reverted_objects(injection.fault) if name not in patched_again]
            if not self._stop.tripped:
                _reject_if_reverted(reverted)

    # The stages before the injection

    def _check_fault(self, fault: Fault, *, alongside: bool) -> str:
        """Raise unless the fault is allowed now. Return a description of its target's state."""
        self._check_lease()
        self._guards.check_supported(fault)
        self._stop.check_before_fault(fault)
        self._guards.check(
            fault.namespace, fault.required_permissions(), alongside=alongside, reach=blast_radius_of(fault)
        )
        try:
            return fault.precheck(self._client)
        except NotFound as error:
            message = f"The fault's target does not exist: {fault.target}."
            raise unsafe_target(message, "It may just have been replaced. Run the scenario again.") from error

    def _prepare(self, fault: Fault) -> None:
        """Do the fault's dry run and its `arm` step, if it has them."""
        with skip_if_denied(_describe_fault(fault)):
            if isinstance(fault, SupportsDryRun):
                with raise_only_denials():
                    fault.rehearse(self._client.dry())
            if isinstance(fault, NeedsArming):
                fault.arm(self._client, self._image)

    def _make_intent(self, fault: Fault, number: int, original_state: str, duration: float) -> Intent:
        """Build the record that tells the janitor when and how to revert the fault."""
        return Intent(
            name=intents.intent_name(self._run, number, fault.namespace if self._in_worker else ""),
            run=self._run,
            kind=fault.kind,
            target=fault.target,
            original=original_state,
            seconds=duration + _JANITOR_GRACE_S,
            remedies=[self._with_field_owners(remedy) for remedy in fault.remedies()],
        )

    def _with_field_owners(self, remedy: Remedy) -> Remedy:
        """Add the object's managedFields to a patch, so that the revert can restore who owns each field."""
        if not isinstance(remedy, ByPatch) or remedy.owners is not None:
            return remedy
        metadata = self._client.get(remedy.kind, remedy.name, remedy.namespace)["metadata"]
        return replace(remedy, owners=metadata.get("managedFields", []))

    def _write_intent(self, fault: Fault, intent: Intent) -> None:
        """Store the fault's record. If admission control denies that, undo the fault's preparation."""
        try:
            self._records.write(intent)
        except NotAdmitted:
            self._disarm(fault)
            raise

    # While the fault is in effect

    def _postpone_janitor(self, intent: Intent, injection_s: float) -> None:
        """Delay the janitor's revert of a patch by the time that its injection took, if that was slow.

        A patch has no timer of its own, and its duration counts from now, so the janitor would otherwise be too early.
        """
        if injection_s > _QUICK_INJECTION_S and any(isinstance(remedy, ByPatch) for remedy in intent.remedies):
            intents.postpone(self._client, intent, injection_s)

    @contextlib.contextmanager
    def _detecting_foreign_revert(self, fault: Fault) -> Iterator[None]:
        """Turn FaultFailed into a Refusal if an actor other than the janitor has reverted the fault."""
        janitor_due = SYSTEM_CLOCK.now() + fault.seconds + _JANITOR_GRACE_S
        try:
            yield
        except FaultFailed:
            if SYSTEM_CLOCK.now() < janitor_due:
                _reject_if_reverted(self._reverted_objects(fault))
            raise

    def _reverted_objects(self, fault: Fault) -> list[str]:
        """Return the names of the patched objects that no longer have the fault."""
        try:
            if isinstance(fault, DetectsForeignRevert):
                return fault.undone(self._client)
            patches = [remedy for remedy in fault.remedies() if isinstance(remedy, ByPatch)]
            return [patch.name for patch in patches if patch.is_done(self._client)]
        except ApiError:  # the next API call will report the error
            return []

    # Reverting

    def _revert(self, fault: Fault, remedies: Sequence[Remedy]) -> None:
        """Revert the fault, and give the patched fields back to their original field managers."""
        try:
            self._stop.revert(fault, self._client)
        except ApiError as error:
            if message := denial_message(error):  # the policy may be newer than the dry run
                headline = f"The cluster has denied the revert of {fault.target}, so that fault is still in effect."
                advice = (
                    f"Have {REVERTING_ACCOUNTS} exempted from that policy. "
                    "The janitor keeps trying, and `holdfast halt` reverts the fault at once."
                )
                raise FaultFailed(Explanation(headline, observations=[message], remedies=[advice])) from error
            raise
        # The fault of a team's step or plugin restores only the values, so restore the fields' owners here.
        for remedy in remedies:
            if isinstance(remedy, ByPatch):
                remedy.apply(self._client, values=False)

    def _disarm(self, fault: Fault) -> None:
        """Remove what the fault's `arm` step prepared, if the fault supports that."""
        if isinstance(fault, NeedsDisarming):
            fault.disarm(self._client)

    def _clean_up_failed_injection(self, fault: Fault, intent: Intent, within: float) -> None:
        """Try to revert the fault. If that fails too, its intent stays for the janitor."""
        with contextlib.suppress(Exception):
            self._revert(fault, intent.remedies)
            if getattr(fault, "defective", False) or isinstance(fault, NeedsDisarming):
                fault.verify_reverted(self._client, within)
            self._records.remove(intent.name)
            self._disarm(fault)


def blast_radius_of(fault: Fault) -> BlastRadius:
    """Return the pods and nodes that a fault hits, read from the optional attributes that `Fault` lists."""
    aimed_at = getattr(fault, "aimed_at", ())
    if getattr(fault, "hits_nothing", False):
        return BlastRadius(aimed_at=aimed_at)
    places = getattr(fault, "places", None) or [getattr(fault, "place", None)]
    pod_names = getattr(fault, "pods", None) or [getattr(fault, "pod", None)]
    pods = [(place.namespace, place.pod) for place in places if place is not None]
    pods += [resolve(str(name), fault.namespace) for name in pod_names if name is not None]
    nodes = [str(fault.node_name)] if hasattr(fault, "node_name") else []
    return BlastRadius(pods, nodes, fault.seconds, fault.target, aimed_at)


def _describe_fault(fault: Fault) -> str:
    return f"the fault {fault.kind} at {fault.target}"


def _patched_fields(injections: Sequence[Injection]) -> set[tuple[str, str, str]]:
    """Return the object's name, its kind and the path, for each field that these faults have patched."""
    fields: set[tuple[str, str, str]] = set()
    for injection in injections:
        for remedy in injection.remedies:
            if isinstance(remedy, ByPatch):
                fields.update((remedy.name, remedy.kind, operation["path"]) for operation in remedy.patch)
    return fields


def _mark_if_reachable(markers: Sequence[Marker], name: str) -> None:
    """Record a named timestamp on each observer, skipping those that are unreachable."""
    for marker in markers:
        with contextlib.suppress(ObserverError):  # the fault itself may have cut this observer off
            marker.mark(name)


def _reject_if_reverted(reverted_objects: Sequence[str]) -> None:
    """Raise Refusal if the list names any object in which another actor has reverted the fault."""
    if reverted_objects:
        raise Refusal(
            f"Inconclusive: another actor, such as a GitOps controller, reverted the fault in {reverted_objects[0]}.",
            "Pause GitOps syncing and other changes to the system during a run.",
            ExitCode.CONFLICT,
        )
