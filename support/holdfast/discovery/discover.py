"""`holdfast discover`: what a namespace holds, which risks can be seen already, and a profile to begin with."""

from __future__ import annotations

import difflib
import re
import sys
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.discovery import web
from holdfast.discovery.applications import assess_applications, pod_data_of
from holdfast.discovery.auxiliary import auxiliary_workloads
from holdfast.discovery.changes import mended
from holdfast.discovery.hints import hint, pattern
from holdfast.discovery.kinds import KINDS
from holdfast.discovery.namespace import Namespace, read
from holdfast.discovery.uses import with_uses
from holdfast.discovery.workers import with_workers
from holdfast.discovery.workload import DeclaredWorkload, Found, program_of, workloads
from holdfast.findings.printing import listing
from holdfast.kube import ApiError, Cluster, NotFound
from holdfast.profiles import Profile

_SECTIONS = ("workloads", *KINDS, "web")  # of a profile, in its order
_HEAD = "# Written by `holdfast discover`. Change what is wrong. Every key: profile-reference.md in the manual."

_UNKNOWN = ExitCode.UNKNOWN_SYSTEM
_LISTED = 500  # names in one line
_WIDTH = 120  # columns up to which an entry stands on one line


@dataclass(frozen=True, slots=True)
class Discovery:
    """Everything that is known of a namespace without changing anything there."""

    namespace: str
    context: str  # under which it was seen; empty: that of the pod in which this runs
    found: Sequence[Found]
    unread: Sequence[str]
    not_understood: Sequence[str] = ()  # names of workloads

    def lines(self) -> Iterator[str]:
        """What there is, which risks can be seen, and what could not be seen."""
        yield from (f"  {one.name}: {one.what}" for one in self.found)
        risks = list(listing({one.name: one.findings for one in self.found}))
        if self.not_understood:
            yield f"Not understood, so not in the profile and not judged: {_some(self.not_understood)}."
        partial = self.not_understood or self.unread or any(one.unseen or not one.section for one in self.found)
        none = "No risk can be seen in what was understood." if partial else "No risk can be seen."
        yield "Risks that can be seen already, each with the promises that it endangers:" if risks else none
        yield from risks
        if risks:
            yield "With a profile, `holdfast profile check` names the command that proves each change."
        if blocked := [f"  {one.name}: {what}" for one in self.found for what in one.shut_out]:
            yield "Warning: where NetworkPolicies are enforced, nothing can be judged yet of these:"
            yield from blocked
        unseen = [f"  {one.name}: {what}" for one in self.found for what in one.unseen]
        if unseen or self.unread:
            yield "What could not be seen:"
        yield from (*unseen, *(f"  {what}" for what in self.unread))

    def profile(self) -> str:
        """A profile with everything that one can describe, as YAML with comments."""
        described = {section: [one for one in self.found if one.section == section] for section in _SECTIONS}
        where = {"namespace": self.namespace} | ({"context": self.context} if self.context else {})
        folders = [kind.promises or kind.section.noun for key, kind in KINDS.items() if described[key]]
        promises = list(dict.fromkeys([*folders, *(["web"] if described["web"] else [])]))
        lines = [
            _HEAD,
            _line("promises", promises, "" if promises else "none that is shipped applies: only your own features run"),
            _line("cluster", where, "nothing is broken under another context" if self.context else ""),
        ]
        for section, entries in described.items():
            lines += [f"{section}:"] if entries else []
            for one in entries:
                lines += _entry(one)
        return "\n".join([*lines, ""])


def discover(cluster: Cluster, namespace: str, context: str, profile: Profile | None = None) -> Discovery:
    """Reads a namespace within seconds and changes nothing.

    `profile` is one that was drafted from this namespace. Its journeys may show that pods hold data.

    Raises Refusal when there is no such namespace, when it may not be read, or when nothing there is known.
    """
    if not namespace.strip("."):
        raise Refusal(f'"{namespace}" is no name of a namespace.', "Name one with -n.", ExitCode.USAGE)
    around = read(cluster, namespace)
    everything = workloads(around)
    found = described(around, everything)
    applications = {entry.name: entry for entry in found if entry.section == "workloads"}
    assess_applications(
        around, applications, profile if profile and applications.keys() <= profile.workloads.keys() else None
    )
    found = [with_pod_data(entry) for entry in found]
    known = {(one.kind, name) for entry in found for one in entry.covers for name in one.names}
    named = {entry.name for entry in found if not entry.covers}  # by a plugin that does not say what it covers
    rest = [one.name for one in everything if (one.kind, one.name) not in known and one.name not in named]
    if not any(one.section for one in found):
        raise _nothing(cluster, around, found, rest)
    asleep = ["on which nodes they run: they are asleep"] if any(one.asleep for one in everything) else []
    asleep += (
        [f"what is scaled to 0, and so not in the profile: {_some(idle)}"] if (idle := _scaled_to_zero(around)) else []
    )
    return Discovery(namespace, context, found, [*asleep, *web.unfollowed(around, found), *around.unread], rest)


def save(text: str, file: Path) -> None:
    """Writes a new file. Raises Refusal USAGE when it is there already, or cannot be written."""
    try:
        with file.open("x", encoding="utf-8") as stream:
            stream.write(text)
    except OSError as error:
        sentence = f"{file} cannot be written ({error.strerror})."
        raise Refusal(sentence, "Name another file with --output.", ExitCode.USAGE) from error


def described(around: Namespace, everything: Sequence[DeclaredWorkload]) -> list[Found]:
    """Stores, then websites and other workloads. A duplicate name is made longer: a profile has each once."""
    stores: list[tuple[str, Found]] = [
        (kind.section.noun, one) for kind in KINDS.values() for one in kind.discover(around, everything)
    ]
    taken = {(one.kind, name) for _, entry in stores for one in entry.covers for name in one.names}
    rest = [one for one in everything if not any(kind.runs(one) for kind in KINDS.values())]
    foreign = {one: _other_store(one) for one in rest if (one.kind, one.name) not in taken}
    stores += [("store", Found("", one.name, what, {}, covers=[one])) for one, what in foreign.items() if what]
    programs = [one for one, what in foreign.items() if not what]
    auxiliary = auxiliary_workloads(programs, [store for _, store in stores])
    stores += [("auxiliary", description) for description in auxiliary.values()]
    programs = [program for program in programs if program not in auxiliary]
    sites = [("program", one) for one in web.websites(around, programs)]
    found: dict[str, Found] = {}
    for word, one in (*sites, *stores):
        name = one.name
        while name in found:
            name = f"{name} {word}"
        found[name] = replace(one, name=name, risks=mended(one, one.findings))
    named = list(found.values())
    behind = named[len(sites) :]
    front = with_uses(named[: len(sites)], [one for one in behind if one.section], everything)
    return with_workers([*behind, *front], programs)


def with_pod_data(found: Found) -> Found:
    """Add the findings about an assessed application's data, and renew its advice so that it spares that data."""
    data = pod_data_of(found.covers[0]) if found.covers else None
    if data is None or not (data.findings or data.has_persistent_volume):
        return found
    return replace(found, risks=[*data.findings, *mended(found, found.findings)])


def _other_store(one: DeclaredWorkload) -> str:
    """What it is, if it is a store or a broker for which no plugin is installed."""
    container = one.containers[0]
    image, aside = program_of(container).split()[0], pattern("web.no_pages").search
    ports = {its["containerPort"] for its in container.get("ports", []) if not aside(its.get("name", ""))}
    for title, signs in hint("other_stores").items():
        by_port = ports.intersection(signs.get("ports", ())) and not pattern("any.helpers").search(image)
        if by_port or re.fullmatch(signs["image"], image):
            return f"a store or broker that holdfast does not know ({title}), and never stops"
    return ""


def _some(names: Sequence[str]) -> str:
    return ", ".join(names[:_LISTED]) + (f" and {len(names) - _LISTED} more" if names[_LISTED:] else "")


def _nothing(cluster: Cluster, around: Namespace, found: Sequence[Found], rest: Sequence[str]) -> Refusal:
    name, idle = around.name, _scaled_to_zero(around)
    scale_up = f"Scaled to 0, and so left out: {_some(idle)}. Scale up what is to be tested." if idle else ""
    if around.silent:
        sentence = f"The namespace {name} could not be read ({'; '.join(around.unread)})."
        return Refusal(sentence, "Try again when the API server is less busy.", ExitCode.NO_PLATFORM)
    if found or rest:
        lines = [f"{one.name} is {one.what}" for one in found] + [f"could not read {one}" for one in around.unread]
        told = "; ".join([*lines, *([f"not understood: {_some(rest)}"] if rest else [])])
        return Refusal(f"In the namespace {name} is nothing that a profile can describe: {told}.", scale_up, _UNKNOWN)
    if around.unread:
        sentence = f"The namespace {name} could not be read ({'; '.join(around.unread)})."
        return Refusal(sentence, "Use an account that may read it.", ExitCode.MISSING_RIGHT)
    try:
        cluster.get("namespaces", name)
    except NotFound:
        close = difflib.get_close_matches(name, _namespaces(cluster), n=1)
        remedy = f'Did you mean "{close[0]}"?' if close else "`holdfast kubectl get namespaces` lists those there are."
        return Refusal(f'There is no namespace "{name}" in the context {cluster.context}.', remedy, ExitCode.USAGE)
    except ApiError:  # an account that may not read namespaces may still know its own
        pass
    known = ", ".join(f"no {title}" for title in (*(kind.title for kind in KINDS.values()), "website"))
    sentence = f"In the namespace {name} runs nothing that holdfast knows: {known}."
    return Refusal(sentence, scale_up, _UNKNOWN)


def _scaled_to_zero(around: Namespace) -> list[str]:
    bodies = (*around.all("deployments"), *around.all("statefulsets"))
    return [one.name for one in (DeclaredWorkload(around, "", body) for body in bodies) if not one.size]


def _namespaces(cluster: Cluster) -> Iterable[str]:
    try:
        return [str(body["metadata"]["name"]) for body in cluster.list("namespaces")]
    except ApiError:
        return []


def _entry(one: Found) -> Iterator[str]:
    """An entry of a section: on one line where it fits there and needs no comments."""
    short = f"  {_line(one.name, dict(one.entry))}"
    if not any(one.comments.values()) and len(short) <= _WIDTH:
        yield short
        return
    yield f"  {_flow(one.name)}:"
    for key, value in one.entry.items():
        comment = one.comments.get(key, "")
        line = f"    {_line(key, value, comment)}"
        yield from [line] if len(line) <= _WIDTH or not comment else [f"    # {comment}", f"    {_line(key, value)}"]


def _line(key: str, value: Any, comment: str = "") -> str:
    return f"{_flow(key)}: {_flow(value)}" + (f"  # {' '.join(comment.split())}" if comment else "")


def _flow(value: Any) -> str:
    """As an item of a list: as a key, PyYAML would give a long name a line of its own."""
    return yaml.safe_dump([value], default_flow_style=True, width=sys.maxsize, sort_keys=False).strip()[1:-1]
