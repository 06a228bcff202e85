"""Disturbs the gateway's calls to a service from inside the gateway's own pods, which needs no proxy.

Uses holdfast's internal modules, because its network faults are not public.
"""

from __future__ import annotations

from holdfast import Unknown, World
from holdfast.plugin.faults import Hit, Whom, means
from holdfast.scenario.durations import inject_timed_fault
from holdfast.scenario.incident import inject
from holdfast.scenario.injection.disturbances import network_of
from holdfast_examples.hello_dd.binding.store import GATEWAY

CUT_WINDOW_S = 15.0  # for each pod to make the call that is cut off; an error rate needs the requests of this long


def hits(_: World, span: float = CUT_WINDOW_S, **__: object) -> list[Hit]:
    """Declare the fault of a step that disturbs the gateway's calls for `span` seconds."""
    return [Hit(means.DEPENDENCY, Whom.ALL, GATEWAY, span)]


def delay_answers(world: World, service: str, delay_s: float, seconds: float, *, up_to: bool = False) -> None:
    """Hold back every answer of a service to the gateway. With `up_to`, the fault may end before `seconds` are over."""
    if not delay_s:
        raise Unknown("a delay of 0 seconds has no effect: use a longer one")
    inject_timed_fault(world, lambda: _disturb(world, service, seconds, delay_s), up_to=up_to)


def cut_one_call(world: World, service: str) -> None:
    """Reset the connection of the next call that each pod of the gateway makes to a service."""
    inject_timed_fault(world, lambda: _disturb(world, service, CUT_WINDOW_S, cuts_one=True))


def _disturb(world: World, service: str, seconds: float, delay_s: float = 0.0, *, cuts_one: bool = False) -> None:
    system = world.installation
    if world.find_traffic() is None:  # the proof of the fault is a call that it has hit
        raise Unknown('this step needs traffic: begin with "Given customers are looking at goods"')
    network = network_of(system)
    proxy = system.profile.fault_proxy
    called = f"{proxy.service}:{proxy.routes[service]}" if proxy and service in proxy.routes else service
    destination = network.destination(system.profile, called)
    pods = system.parts.ready_pods(GATEWAY)
    if not pods:
        raise Unknown(f"no pod of the {GATEWAY} is ready")
    names = [pod.name for pod in pods]
    fault = network.disturb_calls(system.profile, names, seconds, system.run, destination, delay_s, cuts_one=cuts_one)
    inject(world, fault, pods)
