"""`holdfast profile check`: what a run with a profile would find, do and hit. Nothing is changed."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from copy import deepcopy
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from typing import Any

from holdfast.base import catalogue
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import features_of
from holdfast.base.waiting import Unknown
from holdfast.clusters.base import ClusterProvider
from holdfast.clusters.delivery import is_asleep
from holdfast.clusters.systems import living_in
from holdfast.discovery.namespace import at_once
from holdfast.faults.crashes.ephemeral import right_for
from holdfast.kube import ApiError, Cluster, NotFound
from holdfast.kube.errors import Forbidden
from holdfast.kube.rbac import lacking
from holdfast.profiles import Profile
from holdfast.profiles.live import completed
from holdfast.profiles.names import GENERAL
from holdfast.runner import rbac
from holdfast.runner.equipment import guards_of
from holdfast.runner.lifecycle import refuse_absent_system
from holdfast.runner.needs import Needs
from holdfast.runner.subjects import for_every_subject, subject_of
from holdfast.runner.tags import needs, promise_ids, waived
from holdfast.scenario.installation import ingresses_by_node
from holdfast.scenario.services import Addresses
from holdfast.scenario.workloads import Parts, PartState

_WITHIN_S = 7.0  # seconds, of the ten that are promised: starting and signing in take the others on a slow machine
_STAGE_S = 2.0  # for what is asked at once: who does not answer by then is named, and does not hold up the rest
_TRIED = "needs.network_policies"  # a run finds it out by connections between pods of its own
_BREAKING, _OF_MACHINES = {"disruptive", "destructive"}, {"needs.node_power", "needs.node_network"}

Question = Callable[[], Sequence[str]]  # what is wrong, each in a sentence
Scenario = tuple[str, set[str]]  # capability and tags


@dataclass(frozen=True, slots=True)
class Checked:
    """What is known of a run before it begins."""

    present: Sequence[str]  # what is there as the profile says
    asleep: str  # what wakes it, where the suite itself has switched it off; empty: it is awake
    differences: Sequence[str]
    chosen: Sequence[Scenario]  # those that would run
    skipped: Mapping[str, Sequence[str]]  # reason -> promises of the scenarios that would not
    hit: Sequence[str]  # whom the run would hit
    refusals: Sequence[Refusal]  # why it would break nothing, or not even begin
    cordoned: bool = False  # whether every instance that it would hit is on a cordoned node
    open: Sequence[str] = ()  # what may still keep a fault from being made, and only a run finds out

    @property
    def exit_code(self) -> int:
        """USAGE when the profile does not fit, MISSING_RIGHT when no run could begin, UNSAFE_TARGET when `cordoned`."""
        if self.differences:
            return ExitCode.USAGE
        if any(one.exit_code == ExitCode.MISSING_RIGHT for one in self.refusals):
            return ExitCode.MISSING_RIGHT
        return ExitCode.UNSAFE_TARGET if self.cordoned else ExitCode.OK

    def lines(self) -> Iterator[str]:
        """All of it, for a reader."""
        yield f"As the profile says: {', '.join(self.present) or 'nothing'}."
        if self.asleep:
            yield f"All of it is asleep: `{self.asleep}` wakes it."
        yield from _listed("Different from the profile:", self.differences)
        numbers = Counter(capability for capability, _ in self.chosen)
        yield from _listed(f"{len(self.chosen)} scenarios would run:", [f"{one}: {n}" for one, n in numbers.items()])
        if not (self.chosen or self.skipped):
            yield "There are no scenarios for what it promises."
        if tried := sum(_TRIED in tags for _, tags in self.chosen):
            yield f"{tried} of them need network policies that are enforced, which only a run can find out."
        for reason, promises in self.skipped.items():
            yield f"{len(promises)} would be skipped, because {reason}: {', '.join(dict.fromkeys(promises))}"
        yield from _listed("A full run would stop, for a while:", self.hit)
        yield from (f"But: {one}" for one in self.refusals)
        yield from self.open


def check(cluster: Cluster, platform: ClusterProvider, name: str, profile: Profile) -> Checked:
    """Compares a profile with its cluster, within seconds. Raises Refusal when its system cannot be looked at."""
    checked = at_once({"": partial(_look, cluster, platform, name, profile)}, _WITHIN_S)[""]
    if isinstance(checked, ApiError):
        code = ExitCode.MISSING_RIGHT if checked.status in (401, 403) else ExitCode.NO_PLATFORM
        raise Refusal(f"The system of this profile could not be looked at ({checked}).", "", code)
    return checked


def _look(cluster: Cluster, platform: ClusterProvider, name: str, profile: Profile) -> Checked:
    refuse_absent_system(cluster, profile, platform)
    found = completed(profile, cluster)
    parts = Parts(cluster, found)
    states = at_once({word: partial(parts.state, word) for word in found.entries}, _STAGE_S)
    asleep = is_asleep(cluster, profile.cluster.namespace)
    ours = living_in(profile.cluster.namespace) if asleep else None
    wrong = {word: _complaints(state, asleep=asleep) for word, state in states.items()}
    wrong |= at_once(dict(_questions(cluster, found, parts, asleep=asleep)), _STAGE_S)
    chosen, skipped = _planned(cluster, platform, name, found)
    tried = {word: states[word] for word in _tried(found, states, chosen)}
    cordons, everywhere = _cordons(cluster, tried) if any(tags & _BREAKING for _, tags in chosen) else ([], False)
    return Checked(
        present=[word for word in states if not wrong[word]],
        asleep=f"holdfast up {ours.option}" if ours else "",
        differences=[text for what, told in wrong.items() for text in _told(what, told)],
        chosen=chosen,
        skipped=skipped,
        hit=list(_hit(tried, chosen)),
        refusals=[*_refusals(cluster, found, chosen), *cordons],
        cordoned=everywhere,
        open=list(_left_open(cluster, found, tried)) if any(tags & _BREAKING for _, tags in chosen) else [],
    )


def _listed(title: str, lines: Sequence[str]) -> Iterator[str]:
    if lines:
        yield title
        yield from (f"  {line}" for line in lines)


def _told(what: str, answer: Sequence[str] | ApiError) -> list[str]:
    return [f"{what} could not be looked at ({answer.reason})"] if isinstance(answer, ApiError) else list(answer)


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
    for secret in sorted(set(_passwords(profile.model_dump()))):
        yield f"the Secret of {secret}", partial(_missing_key, cluster, namespace, secret)
    for word, entry in profile.entries.items():
        if entry.autoscaler:
            name = entry.autoscaler.name
            yield f"the autoscaler of {word}", partial(_missing, cluster, "horizontalpodautoscalers", name, namespace)
    for name, site in profile.web.items():
        if "." not in site.host:
            yield f"the way to {name}", partial(_missing, cluster, "services", site.host.partition(":")[0], namespace)
        elif not site.address:
            yield f"the way to {name}", partial(_missing_entrance, cluster, name, site.entrance)


def _passwords(section: Mapping[str, Any]) -> Iterator[str]:
    """Each <secret>/<key> at which a profile says that the password of an account is kept."""
    for key, value in section.items():
        if isinstance(value, Mapping):
            yield from _passwords(value)
        elif key in ("secret", "password") and value and isinstance(value, str):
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
        return [f"there is no Secret {name}, in which a password should be"]
    return [] if key in keys else [f"the Secret {name} has no key {key}; it has {', '.join(keys) or 'none'}"]


def _missing_entrance(cluster: Cluster, name: str, entrance: str) -> Sequence[str]:
    try:
        ingresses_by_node(cluster, entrance)
    except Unknown as error:
        return [f"the host name of {name} does not resolve; set `address` ({error})"]
    return []


def _planned(
    cluster: Cluster, platform: ClusterProvider, name: str, profile: Profile
) -> tuple[list[Scenario], dict[str, list[str]]]:
    """The scenarios that would run, and reason -> promises of those that would not."""
    asked, today = Needs(cluster, platform, profile), datetime.now(UTC).date()
    features = for_every_subject([deepcopy(feature) for _, feature in features_of()], {name: profile})
    scenarios = [
        (str(feature.name), {str(tag) for tag in one.effective_tags})
        for feature in features
        if not subject_of(feature).missing
        for one in feature.walk_scenarios()
    ]
    wanted = {tag.name: tag for _, tags in scenarios for tag in needs(tags)}
    if not profile.lacks.network_policies:
        wanted.pop(_TRIED, None)
    answers = at_once({word: partial(asked.lacking, [tag]) for word, tag in wanted.items()}, _STAGE_S)
    chosen: list[Scenario] = []
    skipped: dict[str, list[str]] = {}
    for capability, tags in scenarios:
        absent = [str(answers[word]) for word in sorted(tags & answers.keys()) if answers[word]]
        if reason := waived(tags, today) or "; ".join(absent):
            skipped.setdefault(reason, []).extend(promise_ids(tags) or [capability])
        else:
            chosen.append((capability, tags))
    return chosen, skipped


def _tried(profile: Profile, words: Iterable[str], chosen: Sequence[Scenario]) -> list[str]:
    """Without the stores in which no general scenario injects a fault, such as one that nothing fails over."""
    ids = [one for _, tags in chosen if tags & _BREAKING for one in promise_ids(tags)]
    folders = {catalogue.promises()[one].system for one in ids}
    if not set(profile.promises) <= set(GENERAL):
        return list(words)
    hit = {name for folder in folders & set(GENERAL) for name in profile.section(folder)}
    return [word for word in words if word in hit or word not in profile.stores]


def _hit(states: Mapping[str, PartState | ApiError], chosen: Sequence[Scenario]) -> Iterator[str]:
    """The workloads and nodes that a full run may stop."""
    there = {word: one for word, one in states.items() if isinstance(one, PartState) and one.exists}
    if any(tags & _BREAKING for _, tags in chosen):
        yield from (f"{word}: pods of {one.name}" for word, one in there.items())
    if any(tags & _OF_MACHINES for _, tags in chosen):
        machines = sorted({pod.node for one in there.values() for pod in one.pods if pod.node})
        which = ", ".join(machines) or "those on which they will run"
        yield f"nodes, with everything that runs there: {which} (`lacks: {{destructive: REASON}}` spares them)"


def _left_open(cluster: Cluster, profile: Profile, hit: Collection[str]) -> Iterator[str]:
    if lacking(cluster, [right := right_for(profile.cluster.namespace)]):
        yield (
            f"This account may not {right}: a crash of process 1, or in an image without a shell, would be skipped. "
            "`holdfast rights` prints the roles to grant."
        )
    stores = [word for word in hit if word in profile.stores]
    if stores and not profile.allow.data_loss:
        yield (
            f"Not checked here: whether a failover of {', '.join(stores)} could lose confirmed data. "
            "If so, a run stops no leader. `holdfast test --tags @smoke` finds it out."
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


def _refusals(cluster: Cluster, profile: Profile, chosen: Sequence[Scenario]) -> list[Refusal]:
    """What a run asks before it begins, and before it breaks anything."""
    uses, found = rbac.uses_of(tags for _, tags in chosen), []
    asked = [partial(rbac.demand, cluster, profile, uses)]
    if any(tags & _BREAKING for _, tags in chosen):
        asked.append(partial(guards_of(cluster, profile, "check").check_place, profile.cluster.namespace))
    for question in asked:
        try:
            question()
        except Refusal as refusal:
            found.append(refusal)
    return found
