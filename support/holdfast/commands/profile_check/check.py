"""Compares a profile with its cluster, and predicts which scenarios would run. This module changes nothing."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import cache, partial
from typing import Any, TypeVar

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.explanation import complaint_text
from holdfast.base.feature_files import features_that_may_run
from holdfast.clusters import lab
from holdfast.clusters.asleep import is_asleep
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.profile_check import skips
from holdfast.commands.profile_check.endpoints import wrong_ways
from holdfast.commands.profile_check.skips import Skip, why_skipped
from holdfast.discovery.declared import declared_in
from holdfast.discovery.namespace import Namespace, at_once, listed, read
from holdfast.faults.copies.refusals import wrong_place
from holdfast.faults.crashes.ephemeral import right_for
from holdfast.findings.finding import Finding
from holdfast.findings.printing import listing
from holdfast.kube import ApiError, Cluster, NotFound, Unreachable, policies
from holdfast.kube.errors import Forbidden
from holdfast.kube.rbac import lacking
from holdfast.kube.snapshot import Snapshot
from holdfast.kube.workloads import is_finished, names_of_owners
from holdfast.profiles import Profile
from holdfast.profiles.live import completed
from holdfast.profiles.stores import Server
from holdfast.profiles.subject import about
from holdfast.report.labels import bare_name_of
from holdfast.runner import rbac
from holdfast.runner.equipment import guards_of
from holdfast.runner.lifecycle import refuse_absent_system
from holdfast.runner.needs import Needs, decisive
from holdfast.runner.subjects import Subject, subjects_of
from holdfast.runner.tags import Tag, needs, promise_ids, waived
from holdfast.scenario.platform.services import Addresses
from holdfast.scenario.platform.workloads import Parts, PartState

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

T = TypeVar("T")
Question = Callable[[], Sequence[str]]  # returns one message for each problem
Scenario = tuple[str, set[str]]  # the feature's title and the scenario's tags


@dataclass(frozen=True, slots=True)
class Checked:
    """The result of `holdfast profile check`: how the cluster differs from the profile, and what a run would do."""

    present: Sequence[str]  # the profile entries that match the cluster
    asleep: str  # if holdfast has scaled the system to zero, the command that starts it again
    differences: Sequence[str]
    chosen: Sequence[Scenario]  # the scenarios that would run
    skipped: Mapping[str, Sequence[Skip]]  # by reason
    hit: Sequence[str]  # lines that name the workloads and nodes that a run would disrupt
    refusals: Sequence[Refusal]  # why a run would inject no faults, or not even start
    cordoned: bool = False  # whether every targeted pod is on a cordoned node
    open: Sequence[str] = ()  # possible obstacles to faults, which only a run can confirm
    warnings: Sequence[str] = ()  # NetworkPolicies that block the observer, if they are enforced
    tried: Sequence[str] = ()  # results of the connection tests, or why they were not run
    profile: Profile | None = None  # with omitted values filled in from the cluster
    breaking: Sequence[tuple[Subject, Any]] = ()  # behave's scenarios that would run and may inject faults
    snapshot: Cluster | None = None  # the namespace as it was read
    primaries: Mapping[str, str] = field(default_factory=dict)  # store -> pod, for the stores that were queried
    faults: Sequence[str] = ()  # the lines that list each fault
    hindered: int = 0  # how many disruptive scenarios would stop before their fault because of a finding
    findings: Mapping[str, Sequence[Finding]] = field(default_factory=dict)  # by profile entry
    around: Namespace | None = None  # the objects in which the findings were detected
    unreachable: Sequence[str] = ()  # the stores whose `writes_to` names an endpoint that does not exist

    @property
    def exit_code(self) -> int:
        """The exit code of the command.

        It is non-zero if the cluster differs from the profile, a permission is missing, no scenario would run, or all
        targeted pods are on cordoned nodes.
        """
        if self.differences:
            return ExitCode.USAGE
        if any(refusal.exit_code == ExitCode.MISSING_RIGHT for refusal in self.refusals):
            return ExitCode.MISSING_RIGHT
        if not self.chosen:
            return ExitCode.NOTHING_RUN
        return ExitCode.UNSAFE_TARGET if self.cordoned else ExitCode.OK

    def lines(self) -> Iterator[str]:
        """Yield the lines that `holdfast profile check` prints."""
        if self.present:
            yield f"These match the profile: {', '.join(self.present)}."
        if self.profile:
            for name, store in self.profile.outside.items():
                yield f"Outside the cluster: {name}, at {store.external}."
        if self.asleep:
            yield f"The system is scaled to zero. To start it, run `{self.asleep}`."
        yield from _titled_list("Different from the profile:", self.differences)
        yield from self.tried
        allowed = bool(self.profile and self.profile.allow.data_loss)
        running: set[str] = set()
        for _, tags in self.chosen:
            running.update(promise_ids(tags))
        if finding_lines := list(listing(self.findings, data_loss=allowed, running=running)):
            yield "Findings, each with the promises that it endangers:"
            yield from finding_lines
        yield from _titled_list(
            "Warning: if NetworkPolicies are enforced, tests of these will be inconclusive:", self.warnings
        )
        counts = Counter(feature for feature, _ in self.chosen)
        feature_lines = [f"{feature}: {count}" for feature, count in counts.items()]
        yield from _titled_list(f"{len(self.chosen)} scenarios would run:", feature_lines)
        if not self.chosen and self.skipped:
            yield "Nothing would run."
        elif not self.chosen:
            yield "Nothing would run: no scenario matches the profile's `promises`."
        if policy_count := sum(_NEEDS_POLICIES in tags for _, tags in self.chosen):
            yield f"{policy_count} of them need the cluster to enforce NetworkPolicies, which only a run can verify."
        if self.hindered:
            yield f"{self.hindered} of them would not inject their fault until you fix the findings above."
        yield from skips.lines(self.skipped, running)
        run = "Without those findings, a full run" if 0 < self.hindered == len(self.breaking) else "A full run"
        yield from _titled_list(f"{run} would temporarily stop:", self.hit)
        yield from self.faults
        yield from (f"But: {refusal}" for refusal in self.refusals)
        yield from self.open


def check(cluster: Cluster, platform: ClusterProvider, name: str, profile: Profile) -> Checked:
    """Compare a profile with its cluster, within a time limit. Raises Refusal if the cluster cannot be read."""
    checked = at_once({"": partial(_compare_with_cluster, cluster, platform, name, profile)}, _CHECK_TIMEOUT_S)[""]
    if isinstance(checked, ApiError):
        code = ExitCode.MISSING_RIGHT if checked.status in (401, 403) else ExitCode.NO_PLATFORM
        raise Refusal(f"Could not read the profile's workloads from the cluster ({checked}).", "", code)
    return checked


def _compare_with_cluster(live: Cluster, platform: ClusterProvider, name: str, profile: Profile) -> Checked:
    """Take a snapshot of the profile's namespace, compare it with the profile, and plan the scenarios."""
    refuse_absent_system(live, profile, platform)
    namespace = profile.cluster.namespace
    responses = at_once({kind: partial(listed, live, kind, namespace) for kind in _SNAPSHOT_KINDS}, _LIST_TIMEOUT_S)
    for response in responses.values():
        if isinstance(response, Unreachable):
            raise response
    objects = {kind: response for kind, response in responses.items() if not isinstance(response, ApiError)}
    cluster = Snapshot(live, namespace, objects)
    profile = completed(profile, cluster)
    parts = Parts(cluster, profile)
    states = {entry: _result_or_error(partial(parts.state, entry)) for entry in profile.entries}
    asleep = is_asleep(cluster, namespace)

    problems = {entry: _workload_problems(state, asleep=asleep) for entry, state in states.items()}
    for description, run_check in _reference_checks(cluster, profile, parts, asleep=asleep):
        problems[description] = _result_or_error(run_check)
    unreachable: list[str] = []
    for entry, store in profile.stores.items():
        endpoint_problems = _result_or_error(partial(wrong_ways, cluster, namespace, store, asleep=asleep))
        if messages := _difference_messages("its endpoints", endpoint_problems):
            unreachable.append(entry)
            problems[f"the endpoints of {entry}"] = [f"{entry}: {message}" for message in messages]
    differences: list[str] = []
    for description, outcome in problems.items():
        differences += _difference_messages(description, outcome)

    chosen, skipped, disruptive = _plan_scenarios(cluster, platform, name, profile)
    disrupted: set[str] = set()
    for subject in {subject for subject, _ in disruptive}:
        disrupted.update(_disrupted_entries(profile, subject))
    node_wide_tags = _DRAIN_AND_ZONE_TAGS if platform.node_faults else _DRAIN_AND_ZONE_TAGS | _NODE_FAULT_TAGS
    if any(tags & node_wide_tags for _, tags in chosen):
        disrupted.update(profile.entries)
    targets = {entry: state for entry, state in states.items() if entry in disrupted}
    cordon_refusals, all_cordoned = _check_cordoned_nodes(cluster, targets) if targets else ([], False)
    namespace_objects = read(cluster, namespace)
    return Checked(
        present=[entry for entry in states if not problems[entry] and entry not in unreachable],
        asleep=lab.installed().up_command(namespace) if asleep else "",
        differences=list(dict.fromkeys(differences)),
        chosen=chosen,
        skipped=skipped,
        hit=list(_describe_disruptions(targets, chosen, has_node_faults=bool(platform.node_faults))),
        refusals=[*_run_preflight_checks(cluster, platform, profile, chosen), *cordon_refusals],
        cordoned=all_cordoned,
        open=list(_ephemeral_container_warnings(cluster, profile)) if targets else [],
        warnings=list(_network_policy_warnings(cluster, profile, states)),
        profile=profile,
        breaking=disruptive,
        snapshot=cluster,
        findings=_collect_findings(namespace_objects, profile, {} if asleep else states),
        around=namespace_objects,
        unreachable=unreachable,
    )


def _collect_findings(
    namespace: Namespace, profile: Profile, states: Mapping[str, PartState | ApiError]
) -> dict[str, list[Finding]]:
    """Return the findings of each profile entry, from its manifests and from the health of its pods."""
    findings = declared_in(namespace, profile)
    for name, state in states.items():
        health_findings = state.findings() if isinstance(state, PartState) and state.exists else []
        reported_rules = {finding.rule for finding in health_findings}
        findings[name] = [
            *health_findings,
            *(finding for finding in findings.get(name, ()) if finding.rule not in reported_rules),
        ]
    return findings


def _result_or_error(request: Callable[[], T]) -> T | ApiError:
    """Call `request` and return its result, or the ApiError that it raised."""
    try:
        return request()
    except ApiError as error:
        return error


def _network_policy_warnings(
    cluster: Cluster, profile: Profile, states: Mapping[str, PartState | ApiError]
) -> Iterator[str]:
    """Yield a warning for each workload whose NetworkPolicies would block the observer."""
    namespace = profile.cluster.namespace
    network_policies = _result_or_error(partial(cluster.list, "networkpolicies", namespace))
    for name, state in states.items():
        if network_policies and not isinstance(network_policies, ApiError) and isinstance(state, PartState):
            entry = profile.entry(name)
            ports = list(filter(None, (entry.port, entry.manager_port if isinstance(entry, Server) else 0)))
            warnings = (policies.shut_out(namespace, network_policies, pod.labels, ports) for pod in state.pods)
            yield from (f"{name}: {warning}" for warning in dict.fromkeys(filter(None, warnings)))


def _titled_list(title: str, lines: Sequence[str]) -> Iterator[str]:
    """Yield the title and the indented lines, or nothing if there are no lines."""
    if lines:
        yield title
        yield from (f"  {line}" for line in lines)


def _difference_messages(description: str, problems: Sequence[str] | ApiError) -> list[str]:
    """Return one message for each problem, or a message that the described object could not be checked."""
    if isinstance(problems, ApiError):
        return [f"{description} could not be checked ({problems.reason})"]
    return [complaint_text(problem) for problem in problems]


def _workload_problems(state: PartState | ApiError, *, asleep: bool) -> Sequence[str] | ApiError:
    """Return what is wrong with a workload. If holdfast has scaled it to zero (`asleep`), it only has to exist."""
    if isinstance(state, ApiError):
        return state
    return [] if asleep and state.exists else state.complaints()


def _reference_checks(
    cluster: Cluster, profile: Profile, parts: Parts, *, asleep: bool
) -> Iterator[tuple[str, Question]]:
    """Yield a description and a check for each Service, Secret or other object that the profile refers to."""
    namespace = profile.cluster.namespace
    if not asleep:
        addresses = Addresses(cluster, profile, parts)

        def check_addresses() -> list[str]:
            """Return the problems of the profile's Services."""
            problems: list[str] = []
            for address in addresses.read():
                problems.extend(address.complaints())
            return problems

        yield "the Services", check_addresses
    store_settings = {name: store.model_dump() for name, store in profile.stores.items()}
    for secret in sorted(set(_secret_references(store_settings | profile.own))):
        yield f"the Secret of {secret}", partial(_check_secret_key, cluster, namespace, secret)
    for entry_name, entry in profile.entries.items():
        if entry.least > 1 and not (asleep or entry.owner or entry.operated):
            yield (
                f"the pods of {entry_name}",
                partial(_check_unlisted_statefulsets, cluster, profile, parts, entry_name),
            )
        if entry.autoscaler:
            name = entry.autoscaler.name
            yield (
                f"the autoscaler of {entry_name}",
                partial(_check_object_exists, cluster, "horizontalpodautoscalers", name, namespace),
            )
    for store in profile.stores.values():
        for restore_namespace in store.restored_in():
            yield f"the namespace {restore_namespace}", partial(wrong_place, cluster, namespace, restore_namespace)
    for name, site in profile.web.items():
        if site.service:
            yield f"the Service of {name}", partial(_check_object_exists, cluster, "services", site.service, namespace)


def _secret_references(section: Mapping[str, Any]) -> Iterator[str]:
    """Yield every `<secret>/<key>` reference in a section of the profile, at any depth."""
    for key, value in section.items():
        if isinstance(value, Mapping):
            yield from _secret_references(value)
        elif key in _SECRET_KEYS and isinstance(value, str) and "/" in value:
            yield value


def _check_object_exists(cluster: Cluster, kind: str, name: str, namespace: str) -> Sequence[str]:
    """Return an error message in a list if the object does not exist, and otherwise an empty list."""
    try:
        cluster.get(kind, name, namespace)
    except NotFound:
        return [f"{kind}/{name} does not exist"]
    return []


def _check_secret_key(cluster: Cluster, namespace: str, reference: str) -> Sequence[str]:
    """Return an error message in a list if `<secret>/<key>` does not exist, and otherwise an empty list."""
    name, _, key = reference.partition("/")
    try:
        keys = sorted(cluster.get("secrets", name, namespace).get("data") or {})
    except NotFound:
        return [f"there is no Secret {name}, which the profile names"]
    return [] if key in keys else [f"the Secret {name} has no key {key}; it has {', '.join(keys) or 'none'}"]


def _check_unlisted_statefulsets(cluster: Cluster, profile: Profile, parts: Parts, name: str) -> Sequence[str]:
    """Return advice if an entry has too few pods and its selector matches StatefulSets that it does not list."""
    entry = profile.entry(name)
    pods = cluster.list("pods", profile.cluster.namespace, entry.selector) if entry.statefulset else []
    owner_names: set[str] = set()
    for pod in pods:
        if not is_finished(pod):
            owner_names.update(names_of_owners(pod, entry.kind))
    owners = sorted(owner_names)
    if set(owners) <= set(entry.names) or len(parts.pods(name)) >= entry.least:
        return []
    return [f"the selector of {name} matches pods of several StatefulSets: write `statefulset: [{', '.join(owners)}]`"]


def _plan_scenarios(
    cluster: Cluster, platform: ClusterProvider, name: str, profile: Profile
) -> tuple[list[Scenario], dict[str, list[Skip]], list[tuple[Subject, Any]]]:
    """Return the scenarios that would run, the skipped ones by reason, and those that would inject faults."""
    today = datetime.now(UTC).date()
    chosen: list[Scenario] = []
    skipped: dict[str, list[Skip]] = {}
    disruptive: list[tuple[Subject, Any]] = []
    profile_needs = Needs(cluster, platform, profile)

    @cache
    def needs_of_entry(entry: str) -> Needs:
        """Return the checker of `@needs` tags for one store or website."""
        return profile_needs.about(about(profile, entry))

    @cache
    def unmet_need(entry: str, tag: Tag) -> str:
        """Return why a profile entry does not meet a `@needs` tag, or "" if it does."""
        if tag.name == _NEEDS_POLICIES and not profile.lacks.network_policies:
            return str(_result_or_error(partial(rbac.why_not, cluster, profile, "fences")))
        return str(_result_or_error(partial(needs_of_entry(entry).lacking, [tag])))

    for file, feature in features_that_may_run():
        subjects = [subject for subject in subjects_of(str(file), {name: profile}, feature.tags) if not subject.missing]
        if not subjects:
            continue
        plans = []
        for scenario in feature.walk_scenarios():
            tags = set(map(str, scenario.effective_tags))
            plans.append((scenario, tags, waived(tags, today), needs(tags), promise_ids(tags)))
        for subject in subjects:
            title = (
                f"{feature.name} ({subject})"
                if subject.named and len(subjects) <= _MAX_NAMED_TARGETS
                else str(feature.name)
            )
            for scenario, tags, reason, required_tags, ids in plans:
                # An exec is slow, so tags that need one are checked only for the first few targets.
                tags_to_check = [
                    tag
                    for tag in decisive(required_tags)
                    if tag.name not in _TAGS_CHECKED_BY_EXEC or subject in subjects[:_MAX_NAMED_TARGETS]
                ]
                if reason := reason or why_skipped(tags_to_check, partial(unmet_need, subject.entry), profile):
                    skipped.setdefault(reason, []).append(Skip(ids or [title], bare_name_of(scenario)))
                else:
                    chosen.append((title, tags))
                    if tags & _DISRUPTIVE_TAGS:
                        disruptive.append((subject, scenario))
    return chosen, skipped, disruptive


def _disrupted_entries(profile: Profile, subject: Subject) -> Iterable[str]:
    """Return the names of the profile entries that the scenarios about `subject` may disrupt.

    For a website, these are its workloads or the store that it uses. For a store, they include its companions, such as
    poolers. Scenarios about the whole profile may disrupt every entry.
    """
    name = subject.entry
    if site := profile.web.get(name):
        workers = site.background.workers if site.background and site.has_job else []
        return [subject.store] if subject.store else [*site.workloads, *workers]
    return [name, *profile.stores[name].companions(name)] if name else profile.entries


def pods_line(entry: str, workload: str) -> str:
    """Return a workload's line in the list of what a run would stop."""
    return f"{entry}: pods of {workload}"


def _describe_disruptions(
    states: Mapping[str, PartState | ApiError], chosen: Sequence[Scenario], *, has_node_faults: bool
) -> Iterator[str]:
    """Yield lines that name the workloads and nodes that a full run may stop."""
    existing = {name: state for name, state in states.items() if isinstance(state, PartState) and state.exists}
    if any(tags & _DISRUPTIVE_TAGS for _, tags in chosen):
        yield from (pods_line(name, state.name) for name, state in existing.items())
    if has_node_faults and any(tags & _NODE_FAULT_TAGS for _, tags in chosen):
        nodes: set[str] = set()
        for state in existing.values():
            nodes.update(pod.node for pod in state.pods if pod.node)
        names = ", ".join(sorted(nodes)) or "whichever the pods are scheduled on"
        yield f"nodes, with everything that runs there: {names} (to prevent this, set `lacks: {{destructive: REASON}}`)"


def _ephemeral_container_warnings(cluster: Cluster, profile: Profile) -> Iterator[str]:
    """Yield a warning if the account may not add ephemeral containers, which some crashes need."""
    if lacking(cluster, [right := right_for(profile.cluster.namespace)]):
        yield (
            f"This account may not {right}: a crash of process 1, or in an image without a shell, would be skipped. "
            "`holdfast rights` prints the roles to grant."
        )


def _check_cordoned_nodes(cluster: Cluster, states: Mapping[str, PartState | ApiError]) -> tuple[list[Refusal], bool]:
    """Return the error that a run would raise for pods on cordoned nodes, if any, and whether all pods are
    affected.
    """
    try:
        nodes = cluster.list("nodes")
    except Forbidden:  # already reported as a missing permission
        return [], False
    cordoned = {node["metadata"]["name"] for node in nodes if node.get("spec", {}).get("unschedulable")}
    used: set[str] = set()
    for state in states.values():
        if isinstance(state, PartState):
            used.update(pod.node for pod in state.pods if pod.node)
    used = used or {node["metadata"]["name"] for node in nodes}  # a system scaled to zero may start on any node
    if not (names := sorted(used & cordoned)):
        return [], False
    faults = "Every fault" if used <= cordoned else "A fault on these nodes"
    message = f"Cordoned: {', '.join(names)}. {faults} would be refused, since a pod might not come back."
    remedy = f"End the maintenance first: kubectl uncordon {' '.join(names)}"
    return [Refusal(message, remedy, ExitCode.UNSAFE_TARGET)], used <= cordoned


def _run_preflight_checks(
    cluster: Cluster, platform: ClusterProvider, profile: Profile, chosen: Sequence[Scenario]
) -> list[Refusal]:
    """Run the RBAC and safety checks that precede a run and its first fault, and return their errors."""
    absent = rbac.without_means(profile, machines=platform.node_faults is not None)
    uses = rbac.uses_of((tags for _, tags in chosen), absent)
    refusals: list[Refusal] = []
    checks = [partial(rbac.demand, cluster, profile, uses)]
    if any(tags & _DISRUPTIVE_TAGS for _, tags in chosen):
        checks.append(partial(guards_of(cluster, profile, "check").check_place, profile.cluster.namespace))
    for run_check in checks:
        try:
            run_check()
        except Refusal as refusal:
            refusals.append(refusal)
    return refusals
