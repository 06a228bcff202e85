"""`holdfast profile check`: what a run with a profile would find, do and hit. This part only reads."""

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

_WITHIN_S = 60.0  # seconds after which a cluster counts as not answering; one that is well takes a few
_STAGE_S = 20.0  # for what is asked at once: who does not answer by then is named, and does not hold up the rest
# Each is listed once, however many workloads there are.
_LISTED = (
    *("pods", "deployments", "statefulsets", "replicasets", "services", "endpointslices"),
    *("horizontalpodautoscalers", "networkpolicies"),
)
_NAMED, _BY_EXEC = 8, {"needs.freezing"}  # subjects of one feature that are told apart
_PLACES = (
    "secret",
    "password",
    "user_from",
    "database_from",
    "certificate",
    "key",
    "authority",
)  # keys that name a Secret
_TRIED = "needs.network_policies"  # a run finds it out by connections between pods of its own
_BREAKING, _OF_MACHINES = {"disruptive", "destructive"}, {"needs.node_power", "needs.node_network"}
_OF_PLACES = {"needs.drain", "needs.zones"}  # these hit whatever the profile has on a node or in a zone

T = TypeVar("T")
Question = Callable[[], Sequence[str]]  # what is wrong, each in a sentence
Scenario = tuple[str, set[str]]  # capability and tags


@dataclass(frozen=True, slots=True)
class Checked:
    """What is known of a run before it begins."""

    present: Sequence[str]  # what is there as the profile says
    asleep: str  # what wakes it, where the suite itself has switched it off; empty: it is awake
    differences: Sequence[str]
    chosen: Sequence[Scenario]  # those that would run
    skipped: Mapping[str, Sequence[Skip]]  # those that would not, by reason
    hit: Sequence[str]  # whom the run would hit
    refusals: Sequence[Refusal]  # why it would break nothing, or not even begin
    cordoned: bool = False  # whether every instance that it would hit is on a cordoned node
    open: Sequence[str] = ()  # what may still keep a fault from being made, and only a run finds out
    warnings: Sequence[str] = ()  # NetworkPolicies that keep the observer out, where they are enforced
    tried: Sequence[str] = ()  # what signing in and asking has shown, or why that was not done
    profile: Profile | None = None  # as the cluster completes it
    breaking: Sequence[tuple[Subject, Any]] = ()  # behave's scenarios that would run and may inject faults
    snapshot: Cluster | None = None  # the namespace as it was read
    primaries: Mapping[str, str] = field(default_factory=dict)  # store -> pod, where it was asked
    faults: Sequence[str] = ()  # the lines that list each fault
    hindered: int = 0  # how many of `breaking` would inject nothing, for their findings
    findings: Mapping[str, Sequence[Finding]] = field(default_factory=dict)  # by entry of the profile
    around: Namespace | None = None  # from which they were read
    unreachable: Sequence[str] = ()  # the stores with a way in that does not exist

    @property
    def exit_code(self) -> int:
        """USAGE: it does not fit; MISSING_RIGHT: no run could begin; NOTHING_RUN; UNSAFE_TARGET: `cordoned`."""
        if self.differences:
            return ExitCode.USAGE
        if any(one.exit_code == ExitCode.MISSING_RIGHT for one in self.refusals):
            return ExitCode.MISSING_RIGHT
        if not self.chosen:
            return ExitCode.NOTHING_RUN
        return ExitCode.UNSAFE_TARGET if self.cordoned else ExitCode.OK

    def lines(self) -> Iterator[str]:
        """All of it, for a reader."""
        if self.present:
            yield f"As the profile says: {', '.join(self.present)}."
        for name, store in self.profile.outside.items() if self.profile else ():
            yield f"Outside the cluster: {name}, at {store.external}."
        if self.asleep:
            yield f"All of it is asleep: `{self.asleep}` wakes it."
        yield from _listed("Different from the profile:", self.differences)
        yield from self.tried
        allowed = bool(self.profile and self.profile.allow.data_loss)
        running = {promise for _, tags in self.chosen for promise in promise_ids(tags)}
        if told := list(listing(self.findings, data_loss=allowed, running=running)):
            yield from ("Findings, each with the promises that it endangers:", *told)
        yield from _listed(
            "Warning: where NetworkPolicies are enforced, nothing can be judged of these:", self.warnings
        )
        numbers = Counter(capability for capability, _ in self.chosen)
        yield from _listed(f"{len(self.chosen)} scenarios would run:", [f"{one}: {n}" for one, n in numbers.items()])
        if not self.chosen:
            yield (
                "Nothing would run."
                if self.skipped
                else "Nothing would run: there is no scenario for what it promises."
            )
        if tried := sum(_TRIED in tags for _, tags in self.chosen):
            yield f"{tried} of them need network policies that are enforced, which only a run can find out."
        if self.hindered:
            yield f"{self.hindered} of them would end before their fault while the findings above hold."
        yield from skips.lines(self.skipped, running)
        run = "Without those findings, a full run" if 0 < self.hindered == len(self.breaking) else "A full run"
        yield from _listed(f"{run} would stop, for a while:", self.hit)
        yield from self.faults
        yield from (f"But: {one}" for one in self.refusals)
        yield from self.open


def check(cluster: Cluster, platform: ClusterProvider, name: str, profile: Profile) -> Checked:
    """Compares a profile with its cluster, within seconds. Raises Refusal when its system cannot be looked at."""
    checked = at_once({"": partial(_look, cluster, platform, name, profile)}, _WITHIN_S)[""]
    if isinstance(checked, ApiError):
        code = ExitCode.MISSING_RIGHT if checked.status in (401, 403) else ExitCode.NO_PLATFORM
        raise Refusal(f"The system of this profile could not be looked at ({checked}).", "", code)
    return checked


def _look(live: Cluster, platform: ClusterProvider, name: str, profile: Profile) -> Checked:
    refuse_absent_system(live, profile, platform)
    home = profile.cluster.namespace
    lists = at_once({kind: partial(listed, live, kind, home) for kind in _LISTED}, _STAGE_S)
    for error in (one for one in lists.values() if isinstance(one, Unreachable)):
        raise error
    cluster = Snapshot(live, home, {kind: one for kind, one in lists.items() if not isinstance(one, ApiError)})
    found = completed(profile, cluster)
    parts = Parts(cluster, found)
    states = {word: _or_error(partial(parts.state, word)) for word in found.entries}
    asleep = is_asleep(cluster, home)
    wrong = {word: _complaints(state, asleep=asleep) for word, state in states.items()}
    wrong |= {what: _or_error(question) for what, question in _questions(cluster, found, parts, asleep=asleep)}
    ways = {
        word: _told("its ways in", _or_error(partial(wrong_ways, cluster, home, entry, asleep=asleep)))
        for word, entry in found.stores.items()
    }
    wrong |= {f"the ways to {word}": [f"{word}: {text}" for text in told] for word, told in ways.items()}
    chosen, skipped, breaking = _planned(cluster, platform, name, found)
    broken = {word for subject in {subject for subject, _ in breaking} for word in _victims(found, subject)}
    of_places = _OF_PLACES if platform.node_faults else _OF_PLACES | _OF_MACHINES
    broken |= {*found.entries} if any(tags & of_places for _, tags in chosen) else set()
    tried = {word: state for word, state in states.items() if word in broken}
    cordons, everywhere = _cordons(cluster, tried) if tried else ([], False)
    around = read(cluster, home)
    return Checked(
        present=[word for word in states if not (wrong[word] or ways.get(word))],
        asleep=lab.installed().up_command(home) if asleep else "",
        differences=list(dict.fromkeys(text for what, told in wrong.items() for text in _told(what, told))),
        chosen=chosen,
        skipped=skipped,
        hit=list(_hit(tried, chosen, machines=bool(platform.node_faults))),
        refusals=[*_refusals(cluster, platform, found, chosen), *cordons],
        cordoned=everywhere,
        open=list(_left_open(cluster, found)) if tried else [],
        warnings=list(_shut_out(cluster, found, states)),
        profile=found,
        breaking=breaking,
        snapshot=cluster,
        findings=_findings(around, found, {} if asleep else states),
        around=around,
        unreachable=[word for word, told in ways.items() if told],
    )


def _findings(
    around: Namespace, profile: Profile, states: Mapping[str, PartState | ApiError]
) -> dict[str, list[Finding]]:
    """Those of the manifests, and of workloads that are not complete."""
    found = declared_in(around, profile)
    for word, state in states.items():
        own = state.findings() if isinstance(state, PartState) and state.exists else []
        known = {one.rule for one in own}
        found[word] = [*own, *(one for one in found.get(word, ()) if one.rule not in known)]
    return found


def _or_error(question: Callable[[], T]) -> T | ApiError:
    try:
        return question()
    except ApiError as error:
        return error


def _shut_out(cluster: Cluster, profile: Profile, states: Mapping[str, PartState | ApiError]) -> Iterator[str]:
    home = profile.cluster.namespace
    there = _or_error(partial(cluster.list, "networkpolicies", home))
    for word, state in states.items():
        if there and not isinstance(there, ApiError) and isinstance(state, PartState):
            entry = profile.entry(word)
            ports = list(filter(None, (entry.port, entry.manager_port if isinstance(entry, Server) else 0)))
            told = (policies.shut_out(home, there, pod.labels, ports) for pod in state.pods)
            yield from (f"{word}: {one}" for one in dict.fromkeys(filter(None, told)))


def _listed(title: str, lines: Sequence[str]) -> Iterator[str]:
    if lines:
        yield title
        yield from (f"  {line}" for line in lines)


def _told(what: str, answer: Sequence[str] | ApiError) -> list[str]:
    """Return the texts of the differences in a response, or the reason why there was none."""
    if isinstance(answer, ApiError):
        return [f"{what} could not be looked at ({answer.reason})"]
    return [complaint_text(complaint) for complaint in answer]


def _complaints(state: PartState | ApiError, *, asleep: bool) -> Sequence[str] | ApiError:
    if isinstance(state, ApiError):
        return state
    return [] if asleep and state.exists else state.complaints()


def _questions(cluster: Cluster, profile: Profile, parts: Parts, *, asleep: bool) -> Iterator[tuple[str, Question]]:
    """What else the profile names, with what is to be asked of it."""
    namespace = profile.cluster.namespace
    if not asleep:
        addresses = Addresses(cluster, profile, parts)
        yield "the addresses", lambda: [text for one in addresses.read() for text in one.complaints()]
    for secret in sorted(
        set(_passwords({name: one.model_dump() for name, one in profile.stores.items()} | profile.own))
    ):
        yield f"the Secret of {secret}", partial(_missing_key, cluster, namespace, secret)
    for word, entry in profile.entries.items():
        if entry.least > 1 and not (asleep or entry.owner or entry.operated):
            yield f"the pods of {word}", partial(_more_owners, cluster, profile, parts, word)
        if entry.autoscaler:
            name = entry.autoscaler.name
            yield f"the autoscaler of {word}", partial(_missing, cluster, "horizontalpodautoscalers", name, namespace)
    for place in (place for store in profile.stores.values() for place in store.restored_in()):
        yield f"the namespace {place}", partial(wrong_place, cluster, namespace, place)
    for name, site in profile.web.items():
        if site.service:
            yield f"the way to {name}", partial(_missing, cluster, "services", site.service, namespace)


def _passwords(section: Mapping[str, Any]) -> Iterator[str]:
    """Each <secret>/<key> at which a profile says that the password of an account is kept."""
    for key, value in section.items():
        if isinstance(value, Mapping):
            yield from _passwords(value)
        elif key in _PLACES and isinstance(value, str) and "/" in value:
            yield value


def _missing(cluster: Cluster, kind: str, name: str, namespace: str) -> Sequence[str]:
    try:
        cluster.get(kind, name, namespace)
    except NotFound:
        return [f"{name} is not among the {kind}"]
    return []


def _missing_key(cluster: Cluster, namespace: str, place: str) -> Sequence[str]:
    name, _, key = place.partition("/")
    try:
        keys = sorted(cluster.get("secrets", name, namespace).get("data") or {})
    except NotFound:
        return [f"there is no Secret {name}, which the profile names"]
    return [] if key in keys else [f"the Secret {name} has no key {key}; it has {', '.join(keys) or 'none'}"]


def _more_owners(cluster: Cluster, profile: Profile, parts: Parts, word: str) -> Sequence[str]:
    """Where a selector has the pods that are missing, but they belong to other StatefulSets."""
    entry = profile.entry(word)
    pods = cluster.list("pods", profile.cluster.namespace, entry.selector) if entry.statefulset else []
    owners = sorted({name for pod in pods if not is_finished(pod) for name in names_of_owners(pod, entry.kind)})
    if set(owners) <= set(entry.names) or len(parts.pods(word)) >= entry.least:
        return []
    return [f"the selector of {word} has pods of several StatefulSets: write `statefulset: [{', '.join(owners)}]`"]


def _planned(
    cluster: Cluster, platform: ClusterProvider, name: str, profile: Profile
) -> tuple[list[Scenario], dict[str, list[Skip]], list[tuple[Subject, Any]]]:
    """The scenarios that would run, those that would not by reason, and those that would inject faults."""
    today, chosen, skipped = datetime.now(UTC).date(), list[Scenario](), dict[str, list[Skip]]()
    breaking: list[tuple[Subject, Any]] = []
    whole = Needs(cluster, platform, profile)

    @cache
    def of(entry: str) -> Needs:
        return whole.about(about(profile, entry))

    @cache
    def lack(entry: str, tag: Tag) -> str:
        if tag.name == _TRIED and not profile.lacks.network_policies:
            return str(_or_error(partial(rbac.why_not, cluster, profile, "fences")))
        return str(_or_error(partial(of(entry).lacking, [tag])))

    for file, feature in features_that_may_run():
        subjects = [one for one in subjects_of(str(file), {name: profile}, feature.tags) if not one.missing]
        scenarios = [(one, set(map(str, one.effective_tags))) for one in feature.walk_scenarios()] if subjects else []
        plans = [(one, tags, waived(tags, today), needs(tags), promise_ids(tags)) for one, tags in scenarios]
        for subject in subjects:
            title = f"{feature.name} ({subject})" if subject.named and len(subjects) <= _NAMED else str(feature.name)
            for scenario, tags, reason, wanted, ids in plans:
                # What takes a command in a pod is asked for the first few subjects only.
                asked = [tag for tag in decisive(wanted) if tag.name not in _BY_EXEC or subject in subjects[:_NAMED]]
                if reason := reason or why_skipped(asked, partial(lack, subject.entry), profile):
                    skipped.setdefault(reason, []).append(Skip(ids or [title], bare_name_of(scenario)))
                else:
                    chosen.append((title, tags))
                    breaking += [(subject, scenario)] if tags & _BREAKING else []
    return chosen, skipped, breaking


def _victims(profile: Profile, subject: Subject) -> Iterable[str]:
    """A website's workloads or the store that it uses, a store with its companions, or everything."""
    name = subject.entry
    if site := profile.web.get(name):
        workers = site.background.workers if site.background and site.has_job else []
        return [subject.store] if subject.store else [*site.workloads, *workers]
    return [name, *profile.stores[name].companions(name)] if name else profile.entries


def pods_line(entry: str, workload: str) -> str:
    """Return a workload's line in the list of what a run would stop."""
    return f"{entry}: pods of {workload}"


def _hit(states: Mapping[str, PartState | ApiError], chosen: Sequence[Scenario], *, machines: bool) -> Iterator[str]:
    """The workloads and nodes that a full run may stop. `machines`: whether the platform can make nodes fail."""
    there = {word: one for word, one in states.items() if isinstance(one, PartState) and one.exists}
    if any(tags & _BREAKING for _, tags in chosen):
        yield from (pods_line(word, state.name) for word, state in there.items())
    if machines and any(tags & _OF_MACHINES for _, tags in chosen):
        nodes = sorted({pod.node for one in there.values() for pod in one.pods if pod.node})
        which = ", ".join(nodes) or "those on which they will run"
        yield f"nodes, with everything that runs there: {which} (`lacks: {{destructive: REASON}}` spares them)"


def _left_open(cluster: Cluster, profile: Profile) -> Iterator[str]:
    if lacking(cluster, [right := right_for(profile.cluster.namespace)]):
        yield (
            f"This account may not {right}: a crash of process 1, or in an image without a shell, would be skipped. "
            "`holdfast rights` prints the roles to grant."
        )


def _cordons(cluster: Cluster, states: Mapping[str, PartState | ApiError]) -> tuple[list[Refusal], bool]:
    """The refusal of faults on cordoned nodes, if there would be one, and whether it would meet every fault."""
    try:
        nodes = cluster.list("nodes")
    except Forbidden:  # told among the missing rights
        return [], False
    cordoned = {node["metadata"]["name"] for node in nodes if node.get("spec", {}).get("unschedulable")}
    used = {pod.node for one in states.values() if isinstance(one, PartState) for pod in one.pods if pod.node}
    used = used or {node["metadata"]["name"] for node in nodes}  # asleep, it may come to run on any
    if not (names := sorted(used & cordoned)):
        return [], False
    which = "Every fault" if used <= cordoned else "A fault on these nodes"
    sentence = f"Cordoned: {', '.join(names)}. {which} would be refused, since a pod might not come back."
    remedy = f"End the maintenance first: kubectl uncordon {' '.join(names)}"
    return [Refusal(sentence, remedy, ExitCode.UNSAFE_TARGET)], used <= cordoned


def _refusals(
    cluster: Cluster, platform: ClusterProvider, profile: Profile, chosen: Sequence[Scenario]
) -> list[Refusal]:
    """What a run asks before it begins, and before it breaks anything."""
    absent = rbac.without_means(profile, machines=platform.node_faults is not None)
    uses, found = rbac.uses_of((tags for _, tags in chosen), absent), []
    asked = [partial(rbac.demand, cluster, profile, uses)]
    if any(tags & _BREAKING for _, tags in chosen):
        asked.append(partial(guards_of(cluster, profile, "check").check_place, profile.cluster.namespace))
    for question in asked:
        try:
            question()
        except Refusal as refusal:
            found.append(refusal)
    return found
