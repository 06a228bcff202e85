"""The hooks of a run on a cluster of the lab: it is brought up with the examples and programs that the run needs."""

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
    """The RunHooks for the cluster of this provider."""

    platform: LabProvider

    @contextmanager
    def prepared(self, where: choice.Choice, request: RunRequest, steps: Steps) -> Iterator[None]:
        folders = _folders(request.arguments) if request.red_folders is None else request.red_folders
        with reservation.reserved_for(f"the run {request.run}", steps.say):
            if request.red_folders is None:  # what was red had its programs
                provision.add_programs(provision.chosen_scenarios(request.arguments, _profiles(where).values()), steps)
            bring_up.up(lambda: _needed(where, folders), request.nodes, self.platform, steps, _install_renderer)
            yield

    def catch_up(self, scenarios: Collection[Set[str]], profiles: Collection[str]) -> None:
        provision.catch_up(scenarios, profiles, self.platform)

    def scheduler(self, profiles: Collection[str]) -> Scheduler:
        return SystemScheduler(self.platform, everybody=systems.among([*systems.known(), *profiles]))

    def why_undelivered(self, profile: str) -> str:
        program = next(map(bring_up.unavailable_part, systems.among([profile])), "")
        return program and f"{profile} {why_absent(program)}"

    def why_no_metrics(self) -> str:
        return why_absent(METRICS_SERVER)


def _folders(arguments: Sequence[str]) -> set[str]:
    """The folders of the features of which behave will choose scenarios with these arguments."""
    config = selection.settings_of(arguments)
    features = [*features_of(), *selection.named_features(arguments)]
    chosen = (file for file, feature in features if chosen_tags([feature], config))
    return {rerun.OWN if is_own(file) else system_of(str(file)) for file in chosen}


def _profiles(where: choice.Choice) -> Mapping[str, Profile]:
    try:
        return choice.settle_profiles(where)
    except Refusal:  # the cluster is still to be brought up
        return {USUAL: load_profile(USUAL)}


def _needed(where: choice.Choice, folders: Set[str]) -> list[systems.ExampleSystem]:
    """The reference systems and set-ups that promise one of these folders of features."""
    profiles = _profiles(where).items()
    promising = {name: profile for name, profile in profiles if folders & {*profile.promises, rerun.OWN}}
    named = [word for name, profile in promising.items() for word in (name, *profile.promises)]
    namespaces = {profile.cluster.namespace for profile in promising.values()}
    if namespaces - {system.namespace for system in systems.among(named)}:
        with suppress(Refusal, ApiError):  # a set-up that a user's profile describes must not be put to sleep
            named += [name for name, home in systems.delivered(where.connect()).items() if home in namespaces]
    return systems.among(named)


def _install_renderer() -> None:
    """Installs the report's renderer early. A failure is tried again, and reported, when the report is built."""
    with suppress(Refusal):
        report.install()
