"""Run hooks that start a local cluster with the example systems and optional programs that a test run needs."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence, Set
from contextlib import contextmanager, suppress
from dataclasses import dataclass

from holdfast.base.errors import Refusal
from holdfast.base.feature_files import features_of
from holdfast.base.paths import is_own
from holdfast.base.progress import Steps
from holdfast.clusters import choice
from holdfast.kube import ApiError
from holdfast.profiles import USUAL, Profile, load_profile
from holdfast.report import report
from holdfast.report.labels import system_of
from holdfast.runner import rerun
from holdfast.runner.order import chosen_tags
from holdfast.runner.reading import selection
from holdfast.runner.run_hooks import RunHooks, RunRequest, Scheduler
from holdfast_lab import METRICS_SERVER, bring_up, provision, reservation, systems, why_absent
from holdfast_lab.capacity import SystemScheduler
from holdfast_lab.provider import LabProvider


@dataclass(frozen=True)
class LabHooks(RunHooks):
    """Prepares a local cluster for a test run."""

    platform: LabProvider

    @contextmanager
    def prepared(self, where: choice.Choice, request: RunRequest, steps: Steps) -> Iterator[None]:
        """Reserve the cluster for the duration of the block, start it, and deploy what the requested run needs."""
        folders = _folders(request.arguments) if request.red_folders is None else request.red_folders
        with reservation.reserved_for(f"the run {request.run}", steps.say):
            if request.red_folders is None:  # a rerun of failed scenarios already has its programs
                provision.add_programs(
                    provision.chosen_scenarios(request.arguments, _load_profiles(where).values()), steps
                )
            bring_up.up(
                lambda: _required_systems(where, folders), request.nodes, self.platform, steps, _install_renderer
            )
            yield

    def catch_up(self, scenarios: Collection[Set[str]], profiles: Collection[str]) -> None:
        """Install any missing optional programs for these scenarios, each given as its set of tags."""
        provision.catch_up(scenarios, profiles, self.platform)

    def scheduler(self, profiles: Collection[str]) -> Scheduler:
        """Return a scheduler that scales the example systems that are not under test to zero."""
        return SystemScheduler(self.platform, everybody=systems.among([*systems.known(), *profiles]))

    def why_undelivered(self, profile: str) -> str:
        """Return why the profile's example system could not be deployed, or "" if no required program is missing."""
        program = next(map(bring_up.unavailable_part, systems.among([profile])), "")
        return f"{profile} {why_absent(program)}" if program else ""

    def why_no_metrics(self) -> str:
        """Return the skip reason for scenarios that need metrics-server when it is not installed."""
        return why_absent(METRICS_SERVER)


def _folders(arguments: Sequence[str]) -> set[str]:
    """Return the names of the feature folders from which behave will run scenarios, given these arguments."""
    config = selection.settings_of(arguments)
    features = [*features_of(), *selection.named_features(arguments)]
    chosen = (file for file, feature in features if chosen_tags([feature], config))
    return {rerun.OWN if is_own(file) else system_of(str(file)) for file in chosen}


def _load_profiles(cluster: choice.Choice) -> Mapping[str, Profile]:
    """Return the profiles to test on the cluster, by name. Falls back to the default profile if it is not up yet."""
    try:
        return choice.settle_profiles(cluster)
    except Refusal:  # the cluster is still to be brought up
        return {USUAL: load_profile(USUAL)}


def _required_systems(cluster: choice.Choice, folders: Set[str]) -> list[systems.ExampleSystem]:
    """Return the example systems and set-ups whose profiles list one of these feature folders under `promises`."""
    names: list[str] = []
    namespaces: set[str] = set()
    for name, profile in _load_profiles(cluster).items():
        if folders & {*profile.promises, rerun.OWN}:
            names += [name, *profile.promises]
            namespaces.add(profile.cluster.namespace)
    if namespaces - {system.namespace for system in systems.among(names)}:
        # A user's profile may describe one of the set-ups, which must then not be scaled to zero.
        with suppress(Refusal, ApiError):
            deployed = systems.delivered(cluster.connect())
            names += [name for name, namespace in deployed.items() if namespace in namespaces]
    return systems.among(names)


def _install_renderer() -> None:
    """Install the report's renderer early. Errors are ignored here: building the report retries and reports them."""
    with suppress(Refusal):
        report.install()
