"""Finds every way by which applications can write to a store, and which of them a profile misses."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property

from holdfast.discovery.hints import is_role, pattern
from holdfast.discovery.proxies import pooler_ports
from holdfast.discovery.upstreams import is_for_reads
from holdfast.discovery.uses import named_by
from holdfast.discovery.workload import DeclaredWorkload, Found
from holdfast.findings.finding import Finding, Rule
from holdfast.kube import Json
from holdfast.kube.workloads import is_finished
from holdfast.profiles.ways import MOST_WAYS, WaysSection

_POD_NAME, _POD_INDEX = "statefulset.kubernetes.io/pod-name", "apps.kubernetes.io/pod-index"
_WHY = "each is measured, and the slowest decides; leave out those that no application takes"


class Mentions:
    """The Services that the workloads of a namespace name in their settings."""

    def __init__(self, everything: Sequence[DeclaredWorkload]) -> None:
        self._everything = everything

    @cached_property
    def _by_name(self) -> dict[str, set[str]]:
        found: dict[str, set[str]] = {}
        for one in self._everything:
            for name in named_by(one):
                found.setdefault(name, set()).add(one.name)
        return found

    def of(self, services: Iterable[str], store: Found) -> bool:
        """Whether a workload names one of them that is no part of the store."""
        own = {name for one in store.covers for name in one.names}
        return any(self._by_name.get(name, own) - own for name in services)


def services_for_writes(one: DeclaredWorkload, port: int, *, fails_over: bool, poolers: str = "") -> list[str]:
    """The Services that lead to the primary alone, as `writes_to` names them. `poolers`: see `pooler_ports`."""
    first = replace(one, others=()) if one.others and not fails_over else one
    if first.size == 1:
        shared = [its for other in one.others for its in other.services]
        found = [*(its for its in first.balanced if its not in shared), *_to_one_pod(first, fails_over=False)]
    else:
        found = [*one.services_for("leading"), *_to_one_pod(first, fails_over=fails_over)]
    targets = {port, *pooler_ports(one, poolers)}
    found = [its for its in found if not (is_for_reads(its) or _is_shared(its, one))]
    ports = ((its, its_port) for its in found for its_port in its["spec"].get("ports", []))
    words = (_word(its, its_port, one, port) for its, its_port in ports if one.target(its_port) in targets)
    return list(dict.fromkeys(words))


def follows_a_label(one: DeclaredWorkload) -> bool:
    """Whether a Service selects one of its pods by a label that is neither in their template nor a pod's name."""
    return one.size > 1 and not one.others and not all(map(_is_pinned, _to_one_pod(one, fails_over=True)))


def listed(named: str | Sequence[str] | None) -> list[str]:
    """A key of an entry that has one name, several or none."""
    return [named] if isinstance(named, str) else list(named or ())


def with_ways(found: Found, ways: Iterable[str], usual: str, mentions: Mentions, asked: Collection[str] = ()) -> Found:
    """Returns the store with these ways in, first those that workloads mention.

    `usual`: what its entry means without `writes_to`. `asked`: the Services of those whom clients ask for the primary.
    """

    def is_mentioned(word: str) -> bool:
        return mentions.of(asked if word[0].isupper() else [word.partition(":")[0].rpartition(".")[2]], found)

    words = list(dict.fromkeys(filter(None, ways)))
    words = sorted(words, key=lambda word: not is_mentioned(word))[:MOST_WAYS] if words[1:] else words
    if words in ([], [usual]):
        return replace(found, ways=words)
    entry = {**found.entry, "writes_to": words if words[1:] else words[0]}
    return replace(found, entry=entry, ways=words, comments={**found.comments, "writes_to": _WHY if words[1:] else ""})


WAY_NOT_MEASURED = Rule(
    "way-not-measured",
    summary="a store has an endpoint that `writes_to` does not name",
    fix="If applications take that way, add it to `writes_to` in the profile.",
    explains=(),
)


def missed(found: Found, entry: object) -> list[Finding]:
    """Return a finding for each endpoint of a store that its entry in the profile does not name."""
    if not isinstance(entry, WaysSection):
        return []
    findings = []
    for endpoint in map(entry.way, found.ways):
        if endpoint in entry.ways:
            continue
        # A pod's own DNS name counts only for want of a Service, which shows more.
        if "." in endpoint.name and entry.ways:
            continue
        how = endpoint.title if endpoint.port else f"by {endpoint.title}"
        findings.append(WAY_NOT_MEASURED.found(f"applications can also write {how}, which is not measured"))
    return findings


def _word(service: Json, port: Json, one: DeclaredWorkload, usual: int) -> str:
    """A headless Service translates no port."""
    number = one.target(port) if service["spec"].get("clusterIP") == "None" else port["port"]
    return f"{service['metadata']['name']}{'' if number == usual else f':{number}'}"


def _is_shared(service: Json, one: DeclaredWorkload) -> bool:
    """Whether it also selects the pods of another workload that listens on the same port."""
    own, targets = {pod["metadata"]["name"] for pod in one.pods}, set(map(one.target, service["spec"].get("ports", [])))
    selected = one.around.index("pods").selected({"matchLabels": service["spec"]["selector"]})
    others = (pod for pod in selected if pod["metadata"]["name"] not in own)
    live = (pod["spec"] for pod in others if not is_finished(pod) and "deletionTimestamp" not in pod["metadata"])
    ports = (port for pod in live for its in pod["containers"] for port in its.get("ports", []))
    return any(port["containerPort"] in targets for port in ports)


def _to_one_pod(one: DeclaredWorkload, *, fails_over: bool) -> list[Json]:
    """The Services that single out one pod, by its name or by a label that something moves.

    Where each pod has its own, they announce the members: the first pod's is for writes only if that always leads.
    """
    pods = {pod["metadata"]["name"]: pod["metadata"].get("labels") or {} for pod in one.pods}
    if not pods and one.kind == "StatefulSet":
        pods = {f"{one.name}-{number}": one.labels for number in range(one.size)}
    own = {name: {**labels, _POD_NAME: name, _POD_INDEX: name.rpartition("-")[2]} for name, labels in pods.items()}
    by_pod: dict[str, list[Json]] = {}
    for service in one.around.all("services"):
        wanted = (service["spec"].get("selector") or {}).items()
        behind = [name for name, labels in own.items() if wanted <= labels.items()] if wanted else []
        if len(behind) == 1 and not wanted <= one.labels.items() and not is_for_reads(service):
            by_pod.setdefault(behind[0], []).append(service)
    if fails_over:
        alone = by_pod.items() if len(by_pod) == 1 else ()
        return [its for pod, services in alone for its in services if not _is_members_own(its, pod, own)]
    return by_pod.get(f"{one.name}-0", [])


def _is_members_own(service: Json, pod: str, labels: Mapping[str, Mapping[str, str]]) -> bool:
    """Whether it is named after the pod that it selects, or that pod is not the one that is labelled as leading."""
    leading = pattern("any.leading").fullmatch
    leaders = [name for name, its in labels.items() if any(is_role(k) and leading(v) for k, v in its.items())]
    named = _is_pinned(service) and pod.rpartition("-")[2] in service["metadata"]["name"].split("-")
    return named or pod not in (leaders or [pod])


def _is_pinned(service: Json) -> bool:
    """Whether it selects a pod by its name or its number."""
    return not {_POD_NAME, _POD_INDEX}.isdisjoint(service["spec"]["selector"])
