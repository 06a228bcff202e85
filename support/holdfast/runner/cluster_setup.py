"""Sets up what a run needs in the cluster, on first use: the observer, the janitor and the run's Lease."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.explanation import RunStop
from holdfast.base.limits import Limits
from holdfast.base.stops import StopMarker
from holdfast.base.terminal import activity
from holdfast.clusters.base import ClusterProvider
from holdfast.clusters.existing import EXISTING
from holdfast.facts.attach import attach_text
from holdfast.facts.folders import results_dir
from holdfast.faults.base import FaultRunner
from holdfast.faults.guards import Guards, SharedPart
from holdfast.faults.lease import RunLease
from holdfast.faults.stop import StopMonitor
from holdfast.kube import ApiError, Cluster
from holdfast.kube.admission import skip_if_denied
from holdfast.kube.rollouts import why_cannot_roll_out
from holdfast.observer import heartbeat
from holdfast.observer.install import NAMESPACE
from holdfast.observer.observer import Observer
from holdfast.platforms.base import Platform
from holdfast.profiles import Profile
from holdfast.profiles.observer import OWN_IMAGE, PUBLIC_IMAGE, ObserverSection
from holdfast.runner.console.formatter import print_run_stop
from holdfast.scenario.suite import FaultSession
lazy from holdfast.faults import history, janitor
lazy from holdfast.observer.in_cluster import ClusterObserver
lazy from holdfast.report.chat import announcements
lazy from holdfast.scenario.guards.stop_conditions import StopConditions

IMAGE_VARIABLE = "HOLDFAST_CHOSEN_IMAGE"  # set for a run in a pod, which cannot know who has made its cluster


_OPENSHIFT = "security.openshift.io/v1"  # whose restricted SCC refuses a user id outside the range of the namespace


@dataclass(frozen=True, slots=True)
class LeasedFaultSession:
    """A run's fault runner, together with the Lease that shows the janitor that the run is alive."""

    cluster: Cluster
    runner: FaultRunner
    lease: RunLease

    def check_lease(self) -> None:
        """Raise Refusal if the run has lost its Lease, or if something else has reverted one of its faults."""
        self.lease.require_held()
        try:
            self.runner.require_faults_in_effect()
        except Refusal:
            self.lease.refresh_and_require_held()  # it may have been `holdfast halt`
            raise

    def release(self) -> None:
        """Record that the run ended cleanly, and release its Lease so that other runs can inject faults."""
        with contextlib.suppress(ApiError):  # then a later run looks for left-overs and finds none
            history.mark_cleaned_up(self.cluster, self.lease.run)
        self.lease.release()


def resolve_pod_source(
    profiles: Iterable[Profile], platform: ClusterProvider, cluster: Cluster | None = None
) -> ObserverSection:
    """Return the image and other settings for holdfast's own pods. Raise Refusal if the profiles disagree on them."""
    sources = {profile.observer for profile in profiles}
    if len(sources) > 1:
        problem = "The profiles have different `observer` settings, but a run has only one observer."
        raise Refusal(problem, "Use the same `observer` section in all of them.", ExitCode.USAGE)
    source = sources.pop()
    default_image = PUBLIC_IMAGE if platform.name == EXISTING else OWN_IMAGE
    if "user" not in source.model_fields_set and cluster and cluster.serves(_OPENSHIFT):
        source = source.model_copy(update={"user": 0})
    return source.model_copy(update={"image": source.image or os.environ.get(IMAGE_VARIABLE) or default_image})


def install_observer(
    cluster: Cluster, source: ObserverSection, limits: Limits, run: str, profiles: Collection[Profile] = ()
) -> Observer:
    """Install the observer, and wait until it is ready on the nodes of the tested pods and on two others.

    Raises NotInstalled or ApiError.
    """
    observer = ClusterObserver(cluster, run, profiles)
    with activity("installing the observer"):
        uncovered_nodes = observer.ensure(source, limits.observer_ready)
    if uncovered_nodes:
        attach_text("Nodes without an observer", "\n".join(uncovered_nodes))
    return observer


def create_stop_watch(
    platform: Platform, profile: Profile, profiles: Iterable[Profile], observer: Callable[[], Observer]
) -> StopMonitor:
    """Create the monitor for a profile's `stop_when` conditions. A condition of any profile stops the whole run."""
    if not any(candidate.stop_when for candidate in profiles):
        return StopMonitor()
    conditions = StopConditions(profile, platform, observer) if profile.stop_when else None
    return StopMonitor(StopMarker(results_dir()), conditions, _on_stop)


def _on_stop(stop: RunStop | str) -> None:
    """Stop the traffic, and report on the console and in the chat that a stop condition has ended the run."""
    heartbeat.stop_all_traffic()
    print_run_stop(stop)
    announcements.queue_message(stop.summary if isinstance(stop, RunStop) else stop)


def open_fault_session(
    cluster: Cluster,
    profile: Profile,
    limits: Limits,
    run: str,
    *,
    has_node_faults: bool = False,
    in_worker: bool = False,
    stop: StopMonitor | None = None,
) -> FaultSession:
    """Prepare to inject faults: check that the target is safe, install the janitor, and acquire the run's Lease.

    `has_node_faults` says whether the platform can inject node failures. Raises Refusal, with nothing changed, if
    faults are not allowed in this cluster or namespace, or if another run is active there.
    """
    guards, lease = create_guards(cluster, profile, run), RunLease(cluster, run)
    for namespace in profile.fault_namespaces:
        guards.check_cluster_and_namespace(namespace)
    lease.require_no_other_run()
    namespace = profile.cluster.namespace
    rollout_kinds = _rollout_kinds(cluster, profile, namespace)
    janitor_name = janitor.ensure(
        cluster,
        profile.observer,
        namespace,
        limits.observer_ready,
        node_faults=has_node_faults,
        rollout_kinds=rollout_kinds,
    )
    for other in profile.fault_namespaces:
        if other != namespace:
            janitor.grant_guest_role(cluster, namespace, other, _rollout_kinds(cluster, profile, other))
    with skip_if_denied("the run's Lease", NAMESPACE):
        lease.acquire(janitor_name, namespace)
    with contextlib.suppress(ApiError):  # then its first fault notes it
        history.log_fault(cluster, "nothing yet", None, run)
    image = profile.observer.image_or_default
    runner = FaultRunner(cluster, guards, run, lease.require_held, image, in_worker=in_worker, stop=stop)
    return LeasedFaultSession(cluster, runner, lease)


def _rollout_kinds(cluster: Cluster, profile: Profile, namespace: str) -> set[str]:
    """Return the kinds of the websites' workloads and workers that a run may roll out in a namespace."""
    names: list[str] = []
    for site in profile.web.values():
        names.extend(site.workloads)
        if site.background:
            names.extend(site.background.workers)
    workloads = [profile.entry(name) for name in names if profile.namespace_of(name) == namespace]
    return {workload.kind for workload in workloads if not why_cannot_roll_out(cluster, namespace, workload)}


def create_guards(cluster: Cluster, profile: Profile, run: str) -> Guards:
    """Create the safety checks that run before each fault, from the profile's settings."""
    location = profile.cluster
    shared = {}
    for name in profile.entries:
        if opt_in_name := profile.shared_name(name):
            shared[name] = SharedPart(profile.namespace_of(name), opt_in_name)
    return Guards(
        cluster,
        run,
        location.context,
        location.fingerprint,
        location.fault_label,
        system=profile.home_namespace,
        parts=profile.entries,
        destructive=not profile.lacks.destructive,
        requires_janitor=True,
        allow=profile.allow,
        shared=shared,
    )
