"""Checks for command injection: text from an order may only ever be executed in the customer's own container."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from holdfast import Unknown, World
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.persys_cloud.binding.checks import CloudCheck
from holdfast_examples.persys_cloud.binding.cloud import Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.records import WORKLOADS
from holdfast_examples.persys_cloud.binding.settings import AGENT, GITHUB, PROGRAMS
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering

_PENDING_STATUSES = ("Scheduled", "Pulling", "ContainerCreating")
_PROCESSED = CloudCheck(
    "every accepted order processed", "An order was not carried out, although no fault was injected"
)
_HARMLESS = CloudCheck("no file created and no URL requested", "Text from an order was executed on a server")


@dataclass(frozen=True, slots=True)
class InjectionTraces:
    """The files and requests that injected commands have caused, and whether the search is able to detect them."""

    pods_with_file: Sequence[str]
    calls: Sequence[str]
    search_works: bool

    def complaints(self) -> Iterator[str]:
        """Yield a problem for each trace of an injected command. Raise Unknown if the search cannot detect any."""
        for pod in self.pods_with_file:
            yield f"a command injected into an order created a file in {pod}"
        for path in self.calls:
            yield f"a command injected into an order requested {path}"
        if not (self.search_works or self.pods_with_file or self.calls):
            raise Unknown("the search for injected commands proves nothing: it missed a trace that was left on purpose")


@dataclass(frozen=True, slots=True)
class InjectionControl:
    """The positive control: a job that runs the injected command in its own container, and searches for its file."""

    control: Order


def _canary_file(cloud: Cloud) -> str:
    """Return the path, as a shell expression, of the file that an injected command would create."""
    return f"${{TMPDIR:-/tmp}}/{cloud.prefix}"


def _search_command(cloud: Cloud) -> str:
    """Return a shell command that lists the file of an injected command, if it exists."""
    return f"ls -d {_canary_file(cloud)} /tmp/{cloud.prefix} 2>/dev/null"


def send_injection_orders(world: World) -> None:
    """Send orders with shell commands in their text fields, and a control job. Wait until all have been processed."""
    require_capabilities(world.installation.profile, "server_files", "repositories", "output")
    cloud = cloud_of(world)
    touch, call = f"touch${{IFS}}{_canary_file(cloud)}", f"curl${{IFS}}{cloud.own.github}/canary/{cloud.prefix}"
    payloads = [f";{touch};", f"$({touch})", f"`{touch}`", f"\n{touch}\n", f"--upload-pack={touch}", f";{call};"]
    repository_url = f"{cloud.own.github}/git/test/repo.git"
    bodies = [
        kinds.job(cloud).body | {"command": shlex.join(["echo", *payloads])},
        kinds.job(cloud).body | {"envVars": {f"TEXT_{index}": payload for index, payload in enumerate(payloads)}},
    ]
    for payload in payloads:
        bodies += [
            kinds.job(cloud).body | {"name": payload},
            kinds.order_body(cloud, type=kinds.REPOSITORY, image=None, gitRepo=repository_url, gitBranch=payload),
            kinds.order_body(
                cloud,
                type=kinds.REPOSITORY,
                image=None,
                gitRepo=payload if payload[0] == "-" else repository_url + payload,
            ),
            kinds.order_body(cloud, type=kinds.COMPOSE, image=None, localPath=cloud.own.compose_folder + payload),
        ]
    control = kinds.job(cloud)
    control.body["command"] = shlex.join(["sh", "-c", f"true{payloads[0]}{_search_command(cloud)}"])
    ordering.place_and_wait(world, [control])
    ordering.send_orders(cloud, [Order(body) for body in bodies], concurrency=1)
    world.things.put(InjectionControl(control))

    def describe_pending_orders() -> list[str]:
        records = cloud.records.read(WORKLOADS + cloud.prefix)
        return [
            f"{name} is {record['status']}" for name, record in records.items() if record["status"] in _PENDING_STATUSES
        ]

    _PROCESSED.assert_eventually(world, describe_pending_orders, len(bodies))  # a second for each


def find_injection_traces(world: World) -> InjectionTraces:
    """Search for traces of injected commands in the platform's containers and in the GitHub stub's request log."""
    cloud, control = cloud_of(world), world.things.get(InjectionControl).control
    containers = []
    for part in PROGRAMS:
        containers += [(pod.name, cloud.profile.entry(part).container) for pod in cloud.parts.ready_pods(part)]
    containers += [(pod.name, cloud.own.engine) for pod in cloud.parts.ready_pods(AGENT)]
    command = ["sh", "-c", _search_command(cloud)]
    pods_with_file = []
    for pod_name, container in containers:
        if cloud.platform.exec(cloud.namespace, pod_name, command, container=container).stdout:
            pods_with_file.append(pod_name)
    control_path = f"/canary/{cloud.prefix}of-the-suite"
    cloud.send_unrecorded(cloud.http_endpoint(GITHUB).build_request("GET", control_path))
    calls = [path for path in cloud.github_requests(cloud.prefix) if path.startswith("/canary/")]
    control_file_found = cloud.prefix in "".join(cloud.get_json_field(f"/workloads/{control.id}/logs", "logs"))
    injected_calls = [path for path in calls if path != control_path]
    return InjectionTraces(pods_with_file, injected_calls, control_file_found and control_path in calls)


def assert_no_command_executed(world: World) -> None:
    """Raise Broken if an injected command was executed outside the customer's container."""
    _HARMLESS.assert_now(find_injection_traces(world).complaints())
