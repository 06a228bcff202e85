"""Commands hidden in the texts of orders: only the customer's own container may ever run one."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from holdfast import Unknown, World
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.persys_cloud.binding.checks import Check
from holdfast_examples.persys_cloud.binding.cloud import Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.records import WORKLOADS
from holdfast_examples.persys_cloud.binding.settings import AGENT, GITHUB, PROGRAMS
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering

_UNTRIED = ("Scheduled", "Pulling", "ContainerCreating")
_TRIED = Check("every accepted order tried", "Nothing was broken on purpose, but an order is not carried out")
_HARMLESS = Check("no file made and no address called", "Text from an order was executed on a server")


@dataclass(frozen=True, slots=True)
class Traces:
    """What the hidden commands have left, and whether the search finds what such a command leaves."""

    files: Sequence[str]
    calls: Sequence[str]
    search_works: bool

    def complaints(self) -> Iterator[str]:
        """Each trace. Raises Unknown when none would have been found."""
        yield from (f"text from an order has made a file in {place}" for place in self.files)
        yield from (f"text from an order has called {path}" for path in self.calls)
        if not (self.search_works or self.files or self.calls):
            raise Unknown("the same text leaves no trace in the customer's own container: the search proves nothing")


@dataclass(frozen=True, slots=True)
class Hidden:
    """The job that runs the same text in its own container, and then searches there."""

    control: Order


def _file(cloud: Cloud) -> str:
    return f"${{TMPDIR:-/tmp}}/{cloud.prefix}"


def _search(cloud: Cloud) -> str:
    return f"ls -d {_file(cloud)} /tmp/{cloud.prefix} 2>/dev/null"


def send(world: World) -> None:
    """Every form in every text, and the job beside them; returns when each that was accepted has been tried."""
    demand_open(world.installation.profile, "server_files", "repositories", "output")
    cloud = cloud_of(world)
    touch, call = f"touch${{IFS}}{_file(cloud)}", f"curl${{IFS}}{cloud.own.github}/canary/{cloud.prefix}"
    forms = [f";{touch};", f"$({touch})", f"`{touch}`", f"\n{touch}\n", f"--upload-pack={touch}", f";{call};"]
    address = f"{cloud.own.github}/git/test/repo.git"
    bodies = [
        kinds.job(cloud).body | {"command": ["echo", *forms]},
        kinds.job(cloud).body | {"envVars": {f"TEXT_{number}": form for number, form in enumerate(forms)}},
    ]
    for form in forms:
        bodies += [
            kinds.job(cloud).body | {"name": form},
            kinds.plain(cloud, type=kinds.REPOSITORY, image=None, gitRepo=address, branch=form),
            kinds.plain(cloud, type=kinds.REPOSITORY, image=None, gitRepo=form if form[0] == "-" else address + form),
            kinds.plain(cloud, type=kinds.COMPOSE, image=None, composeDir=cloud.own.compose_folder + form),
        ]
    control = kinds.job(cloud)
    control.body["command"] = ["sh", "-c", f"true{forms[0]}{_search(cloud)}"]
    ordering.have(world, [control])
    ordering.send(cloud, [Order(body) for body in bodies], at_once=1)
    world.things.put(Hidden(control))

    def untried() -> list[str]:
        records = cloud.records.read(WORKLOADS + cloud.prefix)
        return [f"{name} is {one['status']}" for name, one in records.items() if one["status"] in _UNTRIED]

    _TRIED.soon(world, untried, len(bodies))  # a second for each


def look(world: World) -> Traces:
    """In every container of the platform's programs, in the engines, and at the stand-in for GitHub."""
    cloud, control = cloud_of(world), world.things.get(Hidden).control
    places = [
        (pod.name, cloud.profile.entry(part).container) for part in PROGRAMS for pod in cloud.parts.ready_pods(part)
    ]
    places += [(pod.name, cloud.own.engine) for pod in cloud.parts.ready_pods(AGENT)]
    command = ["sh", "-c", _search(cloud)]
    files = [
        pod for pod, inside in places if cloud.cluster.exec(cloud.namespace, pod, command, container=inside).stdout
    ]
    cloud.aside(cloud.plain(GITHUB).to("GET", own_call := f"/canary/{cloud.prefix}of-the-suite"))
    calls = [path for path in cloud.calls_at_github(cloud.prefix) if path.startswith("/canary/")]
    found_itself = cloud.prefix in "".join(cloud.shown(f"/workloads/{control.id}/logs", "logs"))
    return Traces(files, [path for path in calls if path != own_call], found_itself and own_call in calls)


def demand_harmless(world: World) -> None:
    """Raises Broken when a hidden command has left a trace on the platform."""
    _HARMLESS.now(look(world).complaints())
