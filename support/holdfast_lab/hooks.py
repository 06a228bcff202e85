"""Run hooks that start a local cluster with the example systems and optional programs that a test run needs."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence, Set
from contextlib import contextmanager, suppress
from dataclasses import dataclass

from holdfast.base.errors import Refusal
from holdfast.base.feature_files import features_of
from holdfast.base.paths import is_user_feature, system_of
from holdfast.base.progress import ProgressReporter
from holdfast.clusters import choice
from holdfast.kube import ApiError, Cluster
from holdfast.profiles import DEFAULT_PROFILE, Profile, load_profile
from holdfast.report import report
from holdfast.report.unreached import TEAM_FEATURES
from holdfast.runner.order import selected_scenario_tags
from holdfast.runner.reading import selection
from holdfast.runner.run_hooks import RunHooks, RunRequest, Scheduler
from holdfast_lab import (
    EMBEDDED,
    METRICS_SERVER,
    bring_up,
    missing_program_reason,
    provision,
    reservation,
    spare_cpu,
    systems,
)
from holdfast_lab.capacity import SystemScheduler
from holdfast_lab.embedded import observer_priority
from holdfast_lab.provider import LabProvider


@dataclass(frozen=True)
class LabHooks(RunHooks):
    """Prepares a local cluster for a test run."""

    platform: LabProvider

    @contextmanager
    def prepared(self, where: choice.ClusterChoice, request: RunRequest, steps: ProgressReporter) -> Iterator[None]:
        """Reserve the cluster for the duration of the block, start it, and deploy what the requested run needs."""
        folders = request.failed_folders
        if folders is None:
            folders = _selected_feature_folders(request.arguments)
        with reservation.reserved_for(f"the run {request.run}", steps.say):
            if request.failed_folders is None:  # a rerun of failed scenarios already has its programs
                scenarios = provision.chosen_scenarios(request.arguments, _load_profiles(where).values())
                provision.add_programs(scenarios, self.platform, steps)
            meanwhile = _install_renderer if request.renders_report else lambda: None
            bring_up.up(lambda: _required_systems(where, folders), request.nodes, self.platform, steps, meanwhile)
            yield

    def install_missing(self, scenarios: Collection[Set[str]], profiles: Collection[str]) -> None:
        """Install any missing optional programs for these scenarios, each given as its set of tags."""
        provision.install_missing_programs(scenarios, profiles, self.platform)

    def scheduler(self, profiles: Collection[str]) -> Scheduler:
        """Return a scheduler that scales the example systems that are not under test to zero."""
        return SystemScheduler(self.platform, all_systems=systems.find_by_names([*systems.system_names(), *profiles]))

    def observer_installed(self, cluster: Cluster) -> None:
        """On the embedded cluster, give the observer priority over the pods that it measures."""
        if self.platform.name == EMBEDDED:
            observer_priority.raise_weight(cluster)

    def why_not_deployed(self, profile: str) -> str:
        """Return why the profile's example system could not be deployed, or "" if no required program is missing."""
        program = next(map(bring_up.unavailable_program, systems.find_by_names([profile])), "")
        return f"{profile} {missing_program_reason(program)}" if program else ""

    def nodes_run_on_this_host(self) -> bool:
        return self.platform.runs_on_this_machine()

    def why_host_is_too_slow(self, cluster: Cluster, namespace: str, promises: Collection[str]) -> str:
        """Return a skip reason if this scenario of an example needs more CPU than the nodes' host has."""
        system = systems.find_by_namespace(namespace)
        if system is None:
            return ""
        cores_by_promise = system.delivery.get("needs_spare_cores", {})
        needed = max((cores_by_promise.get(promise, 0.0) for promise in promises), default=0.0)
        # A team may have deployed its real system in a namespace of the same name.
        if not needed or systems.deployed_namespaces(cluster).get(system.name) != namespace:
            return ""
        return spare_cpu.why_host_is_too_slow(needed) if self.platform.runs_on_this_machine() else ""

    def why_no_metrics(self) -> str:
        """Return the skip reason for scenarios that need metrics-server when it is not installed."""
        return missing_program_reason(METRICS_SERVER)


def _selected_feature_folders(arguments: Sequence[str]) -> set[str]:
    """Return the names of the feature folders from which behave will run scenarios, given these arguments."""
    config = selection.parse_behave_config(arguments)
    features = [*features_of(), *selection.named_features(arguments)]
    chosen = (file for file, feature in features if selected_scenario_tags([feature], config))
    return {TEAM_FEATURES if is_user_feature(file) else system_of(str(file)) for file in chosen}


def _load_profiles(cluster: choice.ClusterChoice) -> Mapping[str, Profile]:
    """Return the profiles to test on the cluster, by name. Falls back to the default profile if it is not up yet."""
    try:
        return choice.choose_profiles(cluster)
    except Refusal:  # the cluster is still to be brought up
        return {DEFAULT_PROFILE: load_profile(DEFAULT_PROFILE)}


def _required_systems(cluster: choice.ClusterChoice, folders: Set[str]) -> list[systems.ExampleSystem]:
    """Return the example systems and set-ups whose profiles list one of these feature folders under `promises`."""
    names: list[str] = []
    namespaces: set[str] = set()
    for name, profile in _load_profiles(cluster).items():
        if folders & {*profile.promises, TEAM_FEATURES}:
            names.append(name)
            if name not in profile.promises and not _is_teams_namespace(cluster, profile.cluster.namespace):
                names += profile.promises
            namespaces.add(profile.cluster.namespace)
    if namespaces - {system.namespace for system in systems.find_by_names(names)}:
        # A user's profile may describe one of the set-ups, which must then not be scaled to zero.
        with suppress(Refusal, ApiError):
            deployed = systems.deployed_namespaces(cluster.connect())
            names += [name for name, namespace in deployed.items() if namespace in namespaces]
    return systems.find_by_names(names)


def _is_teams_namespace(cluster: choice.ClusterChoice, namespace: str) -> bool:
    """Return whether the namespace exists without an example in it, as when a team has deployed its real system."""
    with suppress(Refusal, ApiError):
        return systems.LABEL not in cluster.connect().get("namespaces", namespace)["metadata"].get("labels", {})
    return False


def _install_renderer() -> None:
    """Install the report's renderer early. Errors are ignored here: building the report retries and reports them."""
    with suppress(Refusal):
        report.install()
