"""`holdfast profile check` for a Compose project, or for URLs and addresses. It asks the platform what a run would."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from holdfast.base.errors import Unknown, explanation_of
from holdfast.base.limits import Limits
from holdfast.base.settings import settings_from
from holdfast.commands.profile_check.check import ProfileCheckResult, plan_scenarios, secret_references
from holdfast.commands.profile_check.connection_tests import with_connection_results
from holdfast.commands.profile_check.fault_plan.without_cluster import add_fault_list
from holdfast.commands.profile_check.skips import OTHER_TOPOLOGY, why_skipped
from holdfast.observer.install import NotInstalled
from holdfast.observer.observer import Observer, ObserverError
from holdfast.platforms.base import Platform
from holdfast.platforms.compose.faults.healing import detect_no_restart
from holdfast.platforms.compose.platform import ComposePlatform
from holdfast.profiles import Profile
from holdfast.profiles.subject import narrow_profile
from holdfast.runner.installations import mask_variables
from holdfast.runner.tags import Tag
from holdfast.scenario.guards.pod_data.on_compose import ContainerDataLocator

_RUN = "check"


def check_without_cluster(
    platform: Platform, name: str, profile: Profile, *, read_only: bool, full: bool
) -> ProfileCheckResult:
    """Compare a profile with its platform, and test its connections. Raises Refusal if a run could not start."""
    mask_variables(profile)
    profile = platform.prepare(profile, [])
    checked = _compare(platform, name, profile)
    observer: Observer | str = "--read-only"
    try:
        if not read_only:
            try:
                observer = platform.start_observer([profile], _RUN, Limits().scaled(settings_from().patience))
            except (NotInstalled, ObserverError) as error:
                observer = explanation_of(error).headline.rstrip(".")
                checked = replace(checked, observer_error=observer)
        checked = with_connection_results(checked, platform, observer)
        if isinstance(platform, ComposePlatform):
            checked = _with_container_findings(checked, platform, profile)
        return add_fault_list(checked, platform, observer, full=full)
    finally:
        platform.end_run()


def _compare(platform: Platform, name: str, profile: Profile) -> ProfileCheckResult:
    def why_unmet(entry: str, needs: Sequence[Tag], tags: set[str]) -> str:
        narrowed = narrow_profile(profile, entry)
        names = {need: need.name.removeprefix("needs.") for need in needs}
        if why_skipped(needs, lambda need: platform.why_unmet(narrowed, names[need]), profile) == OTHER_TOPOLOGY:
            return OTHER_TOPOLOGY
        return platform.why_skipped(narrowed, tags, list(names.values()), _RUN)

    states = platform.instances(profile).states()
    differences = [str(problem) for state in states for problem in state.complaints()]
    runnable, skipped, disruptive = plan_scenarios(name, profile, why_unmet)
    return ProfileCheckResult(
        matching_entries=[state.entry_name for state in states if not state.complaints()],
        wake_command="",
        differences=[*differences, *_missing_credentials(platform, profile)],
        runnable=runnable,
        skipped=skipped,
        disruption_lines=[],
        refusals=[],
        profile=profile,
        disruptive=disruptive,
    )


def _with_container_findings(
    checked: ProfileCheckResult, platform: ComposePlatform, profile: Profile
) -> ProfileCheckResult:
    """Add the services that Docker would not restart, and the applications whose data a restart would erase."""
    findings = {name: list(found) for name, found in checked.findings.items()}
    for name in profile.entries:
        found = findings.setdefault(name, [])
        for container in platform.instances(profile).containers(name)[:1]:
            found += detect_no_restart(container)
        if name in profile.workloads:
            found += ContainerDataLocator(platform.project, profile).assess(name).findings
    return replace(checked, findings=findings)


def _missing_credentials(platform: Platform, profile: Profile) -> Iterator[str]:
    """Describe the missing credentials of the profile's own keys. Those of stores show in their connection tests."""
    for place in sorted(set(secret_references(profile.own))):
        try:
            platform.secret(profile.cluster.namespace, place)
        except Unknown as error:
            yield " ".join(str(error).split())
