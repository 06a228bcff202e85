"""Compares a profile with its cluster, and predicts which scenarios would run. This module changes nothing."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import cache, partial
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.explanation import Complaint
from holdfast.base.feature_files import features_that_may_run
from holdfast.base.limits import extend_timeout
from holdfast.clusters import lab
from holdfast.clusters.asleep import is_scaled_to_zero
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.profile_check import skips
from holdfast.commands.profile_check.endpoints import find_endpoint_problems
from holdfast.commands.profile_check.skips import Skip, why_skipped
from holdfast.discovery.namespace import Namespace, call_concurrently, list_objects, raise_failed_reads, read_namespace
from holdfast.discovery.profile_findings import findings_by_entry
from holdfast.faults.copies.refusals import restore_namespace_problems
from holdfast.faults.crashes.ephemeral import ephemeral_container_permission
from holdfast.findings.finding import Finding
from holdfast.findings.printing import finding_report_lines
from holdfast.kube import ApiError, Cluster, NotFound, policies
from holdfast.kube.errors import Forbidden, refusal_for
from holdfast.kube.rbac import find_missing_permissions
from holdfast.kube.snapshot import Snapshot
from holdfast.kube.workloads import is_finished, names_of_owners
from holdfast.profiles import Profile
from holdfast.profiles.live import complete_from_cluster
from holdfast.profiles.stores import Server
from holdfast.profiles.subject import narrow_profile
from holdfast.profiles.values import KUBERNETES
from holdfast.report.scenario_ids import bare_name_of
from holdfast.runner import on_request, rbac
from holdfast.runner.cluster_setup import create_guards
from holdfast.runner.feature_targets import FeatureTarget, targets_of_file
from holdfast.runner.namespaces import require_testable_namespace
from holdfast.runner.needs import NeedsChecker, effective_needs, why_subject_is_protected
from holdfast.runner.tags import Tag, needs, promise_ids, why_disabled
from holdfast.scenario.platform.services import ServiceReader
from holdfast.scenario.platform.workloads import WorkloadReader, WorkloadState

_CHECK_TIMEOUT_S = 60.0  # a healthy cluster takes a few seconds
_LIST_TIMEOUT_S = 20.0  # for the concurrent list requests, so that a slow one does not hold up the rest
# Each is listed once, however many workloads there are.
_SNAPSHOT_KINDS = (
    *("pods", "deployments", "statefulsets", "replicasets", "services", "endpointslices"),
    *("horizontalpodautoscalers", "networkpolicies"),
)
_MAX_NAMED_TARGETS = 8  # a feature with more stores or websites than this is summarised in one line
_TAGS_CHECKED_BY_EXEC = {"needs.freezing"}
_SECRET_KEYS = ("secret", "password", "user_from", "database_from", "certificate", "key", "authority")
_NEEDS_POLICIES = "needs.network_policies"  # only a run can verify enforcement, by connecting between its own pods
_DISRUPTIVE_TAGS = {"disruptive", "destructive"}
_NODE_FAULT_TAGS = {"needs.node_power", "needs.node_network"}
_DRAIN_AND_ZONE_TAGS = {"needs.drain", "needs.zones"}  # these hit whatever the profile has on a node or in a zone

ReferenceCheck = Callable[[], Sequence[str]]  # returns one message for each problem
PlannedScenario = tuple[str, set[str]]  # the feature's title and the scenario's tags
ScenarioPlan = tuple[list[PlannedScenario], dict[str, list[Skip]], list[tuple[FeatureTarget, Any]]]


@dataclass(frozen=True, slots=True)
class ProfileCheckResult:
    """The result of `holdfast profile check`: how the cluster differs from the profile, and what a run would do."""

    matching_entries: Sequence[str]  # the profile entries that match the cluster
    wake_command: str  # if holdfast has scaled the system to zero, the command that starts it again
    differences: Sequence[str]
    runnable: Sequence[PlannedScenario]  # the scenarios that would run
    skipped: Mapping[str, Sequence[Skip]]  # by reason
    disruption_lines: Sequence[str]  # lines that name the workloads and nodes that a run would disrupt
    refusals: Sequence[Refusal]  # why a run would inject no faults, or not even start
    cordoned: bool = False  # whether every targeted pod is on a cordoned node
    caveats: Sequence[str] = ()  # possible obstacles to faults, which only a run can confirm
    warnings: Sequence[str] = ()  # NetworkPolicies that block the observer, if they are enforced
    connection_lines: Sequence[str] = ()  # results of the connection tests, or why they were not run
    profile: Profile | None = None  # with omitted values filled in from the cluster
    disruptive: Sequence[tuple[FeatureTarget, Any]] = ()  # behave's scenarios that would run and may inject faults
    snapshot: Cluster | None = None  # the namespace as it was read
    primaries: Mapping[str, str] = field(default_factory=dict)  # store -> pod, for the stores that were queried
    faults: Sequence[str] = ()  # the lines that list each fault
    blocked_count: int = 0  # how many disruptive scenarios would stop before their fault because of a finding
    findings: Mapping[str, Sequence[Finding]] = field(default_factory=dict)  # by profile entry
    namespace_objects: Namespace | None = None  # the objects in which the findings were detected
    unreachable: Sequence[str] = ()  # the stores whose `writes_to` names an endpoint that does not exist
    observer_error: str = ""  # why the observer did not start, if that was tried

    @property
    def exit_code(self) -> int:
        """The exit code of the command.

        It is non-zero if the cluster differs from the profile, a permission is missing, no scenario would run, the
        observer cannot start, or all targeted pods are on cordoned nodes.
        """
        if self.differences:
            return ExitCode.USAGE
        if any(refusal.exit_code == ExitCode.MISSING_RIGHT for refusal in self.refusals):
            return ExitCode.MISSING_RIGHT
        if not self.runnable:
            return ExitCode.NOTHING_RUN
        if self.observer_error:
            return ExitCode.PLATFORM_FAILED
        return ExitCode.UNSAFE_TARGET if self.cordoned else ExitCode.OK

    def lines(self) -> Iterator[str]:
        """Yield the lines that `holdfast profile check` prints."""
        if self.matching_entries:
            yield f"These match the profile: {', '.join(self.matching_entries)}."
        if self.profile:
            for name, store in self.profile.external_stores.items():
                place = "Outside the cluster" if self.profile.platform == KUBERNETES else "By its address"
                yield f"{place}: {name}, at {store.external}."
            for namespace in self.profile.namespaces[1:]:
                yield f"In the namespace {namespace}: {', '.join(self.profile.entries_in(namespace))}."
            for reason in filter(None, map(self.profile.why_no_test_data_in, self.profile.stores)):
                yield f"A scenario is skipped if {reason}."
        if self.wake_command:
            yield f"The system is scaled to zero. To start it, run `{self.wake_command}`."
        yield from _titled_list("Different from the profile:", self.differences)
        yield from self.connection_lines
        if self.observer_error and not any(self.observer_error in line for line in self.connection_lines):
            yield f"The observer did not start: {self.observer_error}."
        allowed = self.profile.allow.data_loss if self.profile else {}
        running: set[str] = set()
        for _, tags in self.runnable:
            running.update(promise_ids(tags))
        if finding_lines := list(finding_report_lines(self.findings, data_loss=allowed, running=running)):
            yield "Findings, each with the promises that it endangers:"
            yield from finding_lines
        yield from _titled_list(
            "Warning: if NetworkPolicies are enforced, tests of these will be inconclusive:", self.warnings
        )
        counts = Counter(feature for feature, _ in self.runnable)
        feature_lines = [f"{feature}: {count}" for feature, count in counts.items()]
        yield from _titled_list(f"{len(self.runnable)} scenarios would run:", feature_lines)
        if not self.runnable and self.skipped:
            yield "Nothing would run."
        elif not self.runnable:
            yield "Nothing would run: no scenario matches the profile's `promises`."
        if policy_count := sum(_NEEDS_POLICIES in tags for _, tags in self.runnable):
            yield f"{policy_count} of them need the cluster to enforce NetworkPolicies, which only a run can verify."
        if self.refusals:
            yield 'Faults would be refused, for the reasons after "But:" below.'
        if self.blocked_count:
            yield f"{self.blocked_count} of them would not inject their fault until you fix the findings above."
        yield from skips.lines(self.skipped, running)
        run = "Without those findings, a full run" if 0 < self.blocked_count == len(self.disruptive) else "A full run"
        yield from _titled_list(f"{run} would temporarily stop:", self.disruption_lines)
        yield from self.faults
        yield from (f"But: {refusal}" for refusal in self.refusals)
        yield from self.caveats


def check(cluster: Cluster, platform: ClusterProvider, name: str, profile: Profile) -> ProfileCheckResult:
    """Compare a profile with its cluster, within a time limit. Raises Refusal if the cluster cannot be read."""
    compare = partial(_compare_with_cluster, cluster, platform, name, profile)
    checked = call_concurrently({"": compare}, extend_timeout(_CHECK_TIMEOUT_S))[""]
    if isinstance(checked, ApiError):
        raise refusal_for(checked) from checked
    return checked


def _compare_with_cluster(live: Cluster, platform: ClusterProvider, name: str, profile: Profile) -> ProfileCheckResult:
    """Take a snapshot of the profile's namespace, compare it with the profile, and plan the scenarios."""
    require_testable_namespace(live, profile, platform)
    namespace = profile.cluster.namespace
    responses = call_concurrently(
        {kind: partial(list_objects, live, kind, namespace) for kind in _SNAPSHOT_KINDS},
        extend_timeout(_LIST_TIMEOUT_S),
    )
    raise_failed_reads(responses)
    objects = {kind: response for kind, response in responses.items() if not isinstance(response, ApiError)}
    cluster = Snapshot(live, namespace, objects)
    profile = complete_from_cluster(profile, cluster)
    workload_reader = WorkloadReader(cluster, profile)
    states = {entry: _result_or_error(partial(workload_reader.state, entry)) for entry in profile.entries}
    asleep = is_scaled_to_zero(cluster, namespace)

    problems = {entry: workload_problems(state, asleep=asleep) for entry, state in states.items()}
    for description, run_check in _reference_checks(cluster, profile, workload_reader, asleep=asleep):
        problems[description] = _result_or_error(run_check)
    unreachable: list[str] = []
    for entry, store in profile.stores.items():
        check_endpoints = partial(find_endpoint_problems, cluster, profile.namespace_of(entry), store, asleep=asleep)
        endpoint_problems = _result_or_error(check_endpoints)
        if messages := _difference_messages("its endpoints", endpoint_problems):
            unreachable.append(entry)
            problems[f"the endpoints of {entry}"] = [f"{entry}: {message}" for message in messages]
    differences: list[str] = []
    for description, outcome in problems.items():
        differences += _difference_messages(description, outcome)

    runnable, skipped, disruptive = _plan_scenarios(cluster, platform, name, profile)
    disrupted: set[str] = set()
    for target in {target for target, _ in disruptive}:
        disrupted.update(_disrupted_entries(profile, target))
    node_wide_tags = _DRAIN_AND_ZONE_TAGS if platform.node_faults else _DRAIN_AND_ZONE_TAGS | _NODE_FAULT_TAGS
    if any(tags & node_wide_tags for _, tags in runnable):
        disrupted.update(profile.entries)
    targets = {
        entry: state for entry, state in states.items() if entry in disrupted and not profile.why_no_faults_on(entry)
    }
    cordon_refusals, all_cordoned = _check_cordoned_nodes(cluster, targets) if targets else ([], False)
    namespace_objects = read_namespace(cluster, namespace)
    return ProfileCheckResult(
        matching_entries=[entry for entry in states if not problems[entry] and entry not in unreachable],
        wake_command=lab.installed().up_command(namespace) if asleep else "",
        differences=list(dict.fromkeys(differences)),
        runnable=runnable,
        skipped=skipped,
        disruption_lines=list(_describe_disruptions(targets, runnable, has_node_faults=bool(platform.node_faults))),
        refusals=[*_run_preflight_checks(cluster, platform, profile, runnable), *cordon_refusals],
        cordoned=all_cordoned,
        caveats=list(_ephemeral_container_warnings(cluster, profile)) if targets else [],
        warnings=list(_network_policy_warnings(cluster, profile, states)),
        profile=profile,
        disruptive=disruptive,
        snapshot=cluster,
        findings=_collect_findings(namespace_objects, profile, {} if asleep else states),
        namespace_objects=namespace_objects,
        unreachable=unreachable,
    )


def _collect_findings(
    namespace: Namespace, profile: Profile, states: Mapping[str, WorkloadState | ApiError]
) -> dict[str, list[Finding]]:
    """Return the findings of each profile entry, from its manifests and from the health of its pods."""
    findings = findings_by_entry(namespace, profile)
    for name, state in states.items():
        health_findings = state.findings() if isinstance(state, WorkloadState) and state.exists else []
        reported_rules = {finding.rule for finding in health_findings}
        findings[name] = [
            *health_findings,
            *(finding for finding in findings.get(name, ()) if finding.rule not in reported_rules),
        ]
    return findings


def _result_or_error[T](request: Callable[[], T]) -> T | ApiError:
    """Call `request` and return its result, or the ApiError that it raised."""
    try:
        return request()
    except ApiError as error:
        return error


def _network_policy_warnings(
    cluster: Cluster, profile: Profile, states: Mapping[str, WorkloadState | ApiError]
) -> Iterator[str]:
    """Yield a warning for each workload whose NetworkPolicies would block the observer."""
    policies_by_namespace = {
        namespace: _result_or_error(partial(cluster.list, "networkpolicies", namespace))
        for namespace in profile.namespaces
    }
    for name, state in states.items():
        namespace = profile.namespace_of(name)
        network_policies = policies_by_namespace[namespace]
        if network_policies and not isinstance(network_policies, ApiError) and isinstance(state, WorkloadState):
            entry = profile.entry(name)
            ports = list(filter(None, (entry.port, entry.manager_port if isinstance(entry, Server) else 0)))
            warnings = (
                policies.why_observer_blocked(namespace, network_policies, pod.labels, ports) for pod in state.pods
            )
            yield from (f"{name}: {warning}" for warning in dict.fromkeys(filter(None, warnings)))


def _titled_list(title: str, lines: Sequence[str]) -> Iterator[str]:
    """Yield the title and the indented lines, or nothing if there are no lines."""
    if lines:
        yield title
        yield from (f"  {line}" for line in lines)


def _difference_messages(description: str, problems: Sequence[Complaint] | ApiError) -> list[str]:
    """Return one message for each problem, or a message that the described object could not be checked."""
    if isinstance(problems, ApiError):
        return [f"{description} could not be checked ({problems.reason})"]
    return [str(problem) for problem in problems]


def workload_problems(state: WorkloadState | ApiError, *, asleep: bool) -> Sequence[Complaint] | ApiError:
    """Return what is wrong with a workload. If holdfast has scaled it to zero (`asleep`), it only has to exist."""
    if isinstance(state, ApiError):
        return state
    return [] if asleep and state.exists else [str(problem) for problem in state.complaints()]


def _reference_checks(
    cluster: Cluster, profile: Profile, workload_reader: WorkloadReader, *, asleep: bool
) -> Iterator[tuple[str, ReferenceCheck]]:
    """Yield a description and a check for each Service, Secret or other object that the profile refers to."""
    namespace = profile.cluster.namespace
    if not asleep:
        addresses = ServiceReader(cluster, profile, workload_reader)

        def check_addresses() -> list[str]:
            """Return the problems of the profile's Services."""
            problems: list[str] = []
            for address in addresses.read():
                problems.extend(address.complaints())
            return problems

        yield "the Services", check_addresses
    secrets = {(namespace, secret) for secret in secret_references(profile.own)}
    for name, store in profile.stores.items():
        secrets.update((profile.namespace_of(name), secret) for secret in secret_references(store.model_dump()))
    for secret_namespace, secret in sorted(secrets):
        where = "" if secret_namespace == namespace else f" in {secret_namespace}"
        yield f"the Secret of {secret}{where}", partial(_check_secret_key, cluster, secret_namespace, secret, where)
    for entry_name, entry in profile.entries.items():
        if entry.min_pods > 1 and not (asleep or entry.owner or entry.operated):
            yield (
                f"the pods of {entry_name}",
                partial(_check_unlisted_statefulsets, cluster, profile, workload_reader, entry_name),
            )
        if entry.autoscaler:
            name = entry.autoscaler.name
            yield (
                f"the autoscaler of {entry_name}",
                partial(
                    _check_object_exists, cluster, "horizontalpodautoscalers", name, profile.namespace_of(entry_name)
                ),
            )
    for name, store in profile.stores.items():
        if profile.why_no_faults_on(name):
            continue
        for restore_namespace in store.restore_namespaces():
            yield (
                f"the namespace {restore_namespace}",
                partial(restore_namespace_problems, cluster, profile.namespace_of(name), restore_namespace),
            )
    for name, site in profile.web.items():
        if site.service:
            yield f"the Service of {name}", partial(_check_object_exists, cluster, "services", site.service, namespace)


def secret_references(section: Mapping[str, Any]) -> Iterator[str]:
    """Yield every `<secret>/<key>` reference in a section of the profile, at any depth."""
    for key, value in section.items():
        if isinstance(value, Mapping):
            yield from secret_references(value)
        elif key in _SECRET_KEYS and isinstance(value, str) and "/" in value:
            yield value


def _check_object_exists(cluster: Cluster, kind: str, name: str, namespace: str) -> Sequence[str]:
    """Return an error message in a list if the object does not exist, and otherwise an empty list."""
    try:
        cluster.get(kind, name, namespace)
    except NotFound:
        return [f"{kind}/{name} does not exist"]
    return []


def _check_secret_key(cluster: Cluster, namespace: str, reference: str, where: str = "") -> Sequence[str]:
    """Return an error message in a list if `<secret>/<key>` does not exist, and otherwise an empty list."""
    name, _, key = reference.partition("/")
    try:
        keys = sorted(cluster.get("secrets", name, namespace).get("data") or {})
    except NotFound:
        return [f"there is no Secret {name}{where}, which the profile names"]
    return [] if key in keys else [f"the Secret {name}{where} has no key {key}; it has {', '.join(keys) or 'none'}"]


def _check_unlisted_statefulsets(
    cluster: Cluster, profile: Profile, workload_reader: WorkloadReader, name: str
) -> Sequence[str]:
    """Return advice if an entry has too few pods and its selector matches StatefulSets that it does not list."""
    entry = profile.entry(name)
    pods = cluster.list("pods", profile.namespace_of(name), entry.selector) if entry.statefulset else []
    owner_names: set[str] = set()
    for pod in pods:
        if not is_finished(pod):
            owner_names.update(names_of_owners(pod, entry.kind))
    owners = sorted(owner_names)
    if set(owners) <= set(entry.names) or len(workload_reader.pods(name)) >= entry.min_pods:
        return []
    return [f"the selector of {name} matches pods of several StatefulSets: write `statefulset: [{', '.join(owners)}]`"]


def _plan_scenarios(cluster: Cluster, platform: ClusterProvider, name: str, profile: Profile) -> ScenarioPlan:
    """Plan the scenarios of a profile on this cluster."""
    profile_needs = NeedsChecker(cluster, platform, profile)

    @cache
    def needs_of_entry(entry: str) -> NeedsChecker:
        """Return the checker of `@needs` tags for one store or website."""
        return profile_needs.for_profile(narrow_profile(profile, entry))

    @cache
    def unmet_need(entry: str, tag: Tag) -> str:
        if tag.name == _NEEDS_POLICIES and not profile.lacks.network_policies:
            return str(_result_or_error(partial(rbac.why_not_permitted, cluster, profile, "fences")))
        return str(_result_or_error(partial(needs_of_entry(entry).why_unmet, [tag])))

    return plan_scenarios(name, profile, lambda entry, tags, _: why_skipped(tags, partial(unmet_need, entry), profile))


def plan_scenarios(
    name: str, profile: Profile, why_unmet: Callable[[str, Sequence[Tag], set[str]], str]
) -> ScenarioPlan:
    """Return the scenarios that would run, the skipped ones by reason, and those that would inject faults.

    `why_unmet` takes a profile entry, the `@needs` tags to check and all tags of a scenario, and returns a skip reason.
    """
    today = datetime.now(UTC).date()
    runnable: list[PlannedScenario] = []
    skipped: dict[str, list[Skip]] = {}
    disruptive: list[tuple[FeatureTarget, Any]] = []
    for file, feature in features_that_may_run():
        feature_targets = [
            target for target in targets_of_file(str(file), {name: profile}, feature.tags) if not target.skip_reason
        ]
        if not feature_targets:
            continue
        plans = []
        for scenario in feature.walk_scenarios():
            tags = set(map(str, scenario.effective_tags))
            is_unrequested = on_request.is_left_out(scenario, profile.also_promises)
            reason = on_request.REASON if is_unrequested else why_disabled(tags, today)
            plans.append((scenario, tags, reason, needs(tags), promise_ids(tags)))
        for target in feature_targets:
            title = (
                f"{feature.name} ({target})"
                if target.shown_in_name and len(feature_targets) <= _MAX_NAMED_TARGETS
                else str(feature.name)
            )
            for scenario, tags, reason, required_tags, ids in plans:
                # An exec is slow, so tags that need one are checked only for the first few targets.
                tags_to_check = [
                    tag
                    for tag in effective_needs(required_tags)
                    if tag.name not in _TAGS_CHECKED_BY_EXEC or target in feature_targets[:_MAX_NAMED_TARGETS]
                ]
                skip_reason = reason or why_unmet(target.entry, tags_to_check, tags)
                if skip_reason := skip_reason or why_subject_is_protected(profile, target.entry, tags):
                    skipped.setdefault(skip_reason, []).append(Skip(ids or [title], bare_name_of(scenario)))
                else:
                    runnable.append((title, tags))
                    if tags & _DISRUPTIVE_TAGS:
                        disruptive.append((target, scenario))
    return runnable, skipped, disruptive


def _disrupted_entries(profile: Profile, target: FeatureTarget) -> Iterable[str]:
    """Return the names of the profile entries that the scenarios about `target` may disrupt.

    For a website, these are its workloads or the store that it uses. For a store, they include its companions, such as
    poolers. Scenarios about the whole profile may disrupt every entry.
    """
    name = target.entry
    if site := profile.web.get(name):
        workers = site.background.workers if site.background and site.has_job else []
        return [target.store] if target.store else [*site.workloads, *workers]
    return [name, *profile.stores[name].companions(name)] if name else profile.entries


def pods_line(entry: str, workload: str) -> str:
    """Return a workload's line in the list of what a run would stop."""
    return f"{entry}: pods of {workload}"


def _describe_disruptions(
    states: Mapping[str, WorkloadState | ApiError], runnable: Sequence[PlannedScenario], *, has_node_faults: bool
) -> Iterator[str]:
    """Yield lines that name the workloads and nodes that a full run may stop."""
    existing = {name: state for name, state in states.items() if isinstance(state, WorkloadState) and state.exists}
    if any(tags & _DISRUPTIVE_TAGS for _, tags in runnable):
        yield from (pods_line(name, state.name) for name, state in existing.items())
    if has_node_faults and any(tags & _NODE_FAULT_TAGS for _, tags in runnable):
        nodes: set[str] = set()
        for state in existing.values():
            nodes.update(pod.node for pod in state.pods if pod.node)
        names = ", ".join(sorted(nodes)) or "whichever the pods are scheduled on"
        yield f"nodes, with everything that runs there: {names} (to prevent this, set `lacks: {{destructive: REASON}}`)"


def _ephemeral_container_warnings(cluster: Cluster, profile: Profile) -> Iterator[str]:
    """Yield a warning if the account may not add ephemeral containers, which some crashes need."""
    permissions = [ephemeral_container_permission(namespace) for namespace in profile.fault_namespaces]
    for permission in find_missing_permissions(cluster, permissions):
        yield (
            f"This account may not {permission}: a crash of process 1, or in an image without a shell, "
            "would be skipped. `holdfast rights` prints the roles to grant."
        )


def _check_cordoned_nodes(
    cluster: Cluster, states: Mapping[str, WorkloadState | ApiError]
) -> tuple[list[Refusal], bool]:
    """Return the errors that a run would raise for pods on cordoned nodes, and whether all pods are affected."""
    try:
        nodes = cluster.list("nodes")
    except Forbidden:  # already reported as a missing permission
        return [], False
    cordoned = {node["metadata"]["name"] for node in nodes if node.get("spec", {}).get("unschedulable")}
    used: set[str] = set()
    for state in states.values():
        if isinstance(state, WorkloadState):
            used.update(pod.node for pod in state.pods if pod.node)
    used = used or {node["metadata"]["name"] for node in nodes}  # a system scaled to zero may start on any node
    if not (names := sorted(used & cordoned)):
        return [], False
    faults = "Every fault" if used <= cordoned else "A fault on these nodes"
    message = f"Cordoned: {', '.join(names)}. {faults} would be refused, since a pod might not come back."
    remedy = f"End the maintenance first: kubectl uncordon {' '.join(names)}"
    return [Refusal(message, remedy, ExitCode.UNSAFE_TARGET)], used <= cordoned


def _run_preflight_checks(
    cluster: Cluster, platform: ClusterProvider, profile: Profile, runnable: Sequence[PlannedScenario]
) -> list[Refusal]:
    """Run the RBAC and safety checks that precede a run and its first fault, and return their errors."""
    inapplicable = rbac.inapplicable_groups(profile, has_node_faults=platform.node_faults is not None)
    groups = rbac.groups_for_tags((tags for _, tags in runnable), inapplicable)
    refusals: list[Refusal] = []
    checks = [partial(rbac.require_permissions, cluster, profile, groups)]
    if any(tags & _DISRUPTIVE_TAGS for _, tags in runnable):
        guards = create_guards(cluster, profile, "check")
        checks.extend(partial(guards.check_cluster_and_namespace, namespace) for namespace in profile.fault_namespaces)
    for run_check in checks:
        try:
            run_check()
        except Refusal as refusal:
            refusals.append(refusal)
    return refusals
