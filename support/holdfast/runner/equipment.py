"""What a run brings into the cluster when it is first needed: the observer, and the means to break things safely."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.explanation import RunStop
from holdfast.base.limits import Limits
from holdfast.base.stops import StopNote
from holdfast.base.terminal import activity
from holdfast.clusters.base import ClusterProvider
from holdfast.clusters.existing import EXISTING
from holdfast.faults import history, janitor
from holdfast.faults.base import FaultRunner
from holdfast.faults.guards import Guards
from holdfast.faults.lease import RunLease
from holdfast.faults.stop import StopWatch
from holdfast.kube import ApiError, Cluster
from holdfast.kube.admission import admitting
from holdfast.kube.rollouts import why_not_released
from holdfast.observer.install import NAMESPACE
from holdfast.observer.observer import Observer
from holdfast.profiles import Profile
from holdfast.profiles.observer import OWN_IMAGE, PUBLIC_IMAGE, Source
from holdfast.report.attach import attach_text
from holdfast.report.chat import warning
from holdfast.report.folders import results_dir
from holdfast.runner.console.formatter import tell_stop
from holdfast.scenario.guards.stop_conditions import StopConditions
from holdfast.scenario.suite import FaultSession

IMAGE_VARIABLE = "HOLDFAST_CHOSEN_IMAGE"  # set for a run in a pod, which cannot know who has made its cluster


_OPENSHIFT = "security.openshift.io/v1"  # whose restricted SCC refuses a user id outside the range of the namespace


@dataclass(frozen=True, slots=True)
class LeasedFaultSession:
    """The fault runner of a run with the life sign that tells the janitor that the run is alive."""

    cluster: Cluster
    runner: FaultRunner
    lease: RunLease

    def check_lease(self) -> None:
        """Raises Refusal when the cluster takes this run for dead, or somebody else has ended what it broke."""
        self.lease.demand()
        try:
            self.runner.demand_effect()
        except Refusal:
            self.lease.demand_now()  # it may have been `holdfast halt`
            raise

    def release(self) -> None:
        """Gives the cluster free for other runs."""
        with contextlib.suppress(ApiError):  # then a later run looks for left-overs and finds none
            history.ended_well(self.cluster, self.lease.run)
        self.lease.release()


def source_of_pods(profiles: Iterable[Profile], platform: ClusterProvider, cluster: Cluster | None = None) -> Source:
    """Where the suite's own pods come from, which all profiles of a run share. Raises Refusal when they differ."""
    named = {profile.observer for profile in profiles}
    if len(named) > 1:
        sentence = "The profiles say differently where the observer comes from, and there is only one of it."
        raise Refusal(sentence, "Let `observer` be the same in all of them.", ExitCode.USAGE)
    source, usual = named.pop(), PUBLIC_IMAGE if platform.name == EXISTING else OWN_IMAGE
    if "user" not in source.model_fields_set and cluster and cluster.serves(_OPENSHIFT):
        source = source.model_copy(update={"user": 0})
    return source.model_copy(update={"image": source.image or os.environ.get(IMAGE_VARIABLE) or usual})


def install_observer(
    cluster: Cluster, source: Source, limits: Limits, run: str, profiles: Collection[Profile] = ()
) -> Observer:
    """The observer, ready on the nodes of the profiles' pods and two others. Raises NotInstalled, ApiError."""
    observer = Observer(cluster, run, profiles)
    with activity("installing the observer"):
        without = observer.ensure(source, limits.observer_ready)
    if without:
        attach_text("Nodes without an observer", "\n".join(without))
    return observer


def stop_watch(
    cluster: Cluster, profile: Profile, profiles: Iterable[Profile], observer: Callable[[], Observer]
) -> StopWatch:
    """The watch over the faults of one of a run's profiles: the conditions of any of them stop all."""
    if not any(one.stop_when for one in profiles):
        return StopWatch()
    conditions = StopConditions(profile, cluster, observer) if profile.stop_when else None
    return StopWatch(StopNote(results_dir()), conditions, _tell_stop)


def _tell_stop(stop: RunStop | str) -> None:
    tell_stop(stop)
    warning.note(stop.summary if isinstance(stop, RunStop) else stop)


def open_fault_session(
    cluster: Cluster,
    profile: Profile,
    limits: Limits,
    run: str,
    *,
    machines: bool = False,
    in_worker: bool = False,
    stop: StopWatch | None = None,
) -> FaultSession:
    """The guards of the place first, then the janitor, then the life sign; only after that can anything be broken.

    Raises Refusal, with nothing changed, when this is the wrong place or another run is at work in the cluster.
    """
    guards, lease = guards_of(cluster, profile, run), RunLease(cluster, run)
    guards.check_place(profile.cluster.namespace)
    lease.refuse_beside_another()
    home, serving = profile.cluster.namespace, (name for site in profile.web.values() for name in site.workloads)
    workers = (name for site in profile.web.values() if site.background for name in site.background.workers)
    parts = map(profile.entry, (*serving, *workers))
    released = {part.kind for part in parts if not why_not_released(cluster, home, part)}
    named = janitor.ensure(cluster, profile.observer, home, limits.observer_ready, machines=machines, released=released)
    with admitting("the run's Lease", NAMESPACE):
        lease.acquire(named, home)
    with contextlib.suppress(ApiError):  # then its first fault notes it
        history.remember(cluster, "nothing yet", None, run)
    image = profile.observer.image or OWN_IMAGE
    runner = FaultRunner(cluster, guards, run, lease.demand, image, in_worker=in_worker, stop=stop)
    return LeasedFaultSession(cluster, runner, lease)


def guards_of(cluster: Cluster, profile: Profile, run: str) -> Guards:
    """What must be true before a fault, as the profile says it."""
    kube = profile.cluster
    return Guards(
        cluster,
        run,
        kube.context,
        kube.fingerprint,
        kube.fault_label,
        system=kube.namespace,
        parts=profile.entries,
        destructive=not profile.lacks.destructive,
        watched=True,
        allow=profile.allow,
    )
