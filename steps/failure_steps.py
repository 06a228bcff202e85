"""The steps that inject faults into pods, stores and nodes.

Most have the form "<victim> <what happens>". A `Victim` maps the second part to the function that injects the fault.
The victims are defined in these files below `support/holdfast/`, and `holdfast steps` lists them all:

    "the primary database", and members of any store    stores/common/failures.py
    "a pod of the website", "this node"        checks/victims.py
    "the next call to the ..."                          checks/calls/proxy_faults.py
    those of one technology                             `victims` of its `Kind`, in stores/

`hits=` declares what a step may hit. A fault that reaches further is rejected.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from decimal import Decimal

from holdfast.checks import dependencies, silence
from holdfast.checks.calls import proxy_faults
from holdfast.language.grammar import given, when
from holdfast.language.vocabulary import Duration
from holdfast.scenario.durations import inject_timed_fault
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.hits import Hits, calls_to, hits_of
from holdfast.scenario.injection.victim import Victim, hits_of_step_arguments
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import Context, World


def _hits_of_proxy_setup(world: World, **_: object) -> Hits:
    """Describe the disruptions that this system's setup of the fault proxy may cause, or return [] if there are none.

    This injects nothing. holdfast uses the description to reject any fault that goes beyond it.
    """
    set_up_proxy = type(world.installation).route_through_proxy
    if set_up_proxy is Installation.route_through_proxy:
        return []  # the default does nothing; only a system's override can hit anything
    return hits_of(set_up_proxy, world)


def _hits_of_used_store(_: World, store: str, name: str) -> Hits:
    """Describe the fault of the step that crashes one of the website's data stores.

    `store` is its type, such as "database", and `name` is its name in the profile.

    This injects nothing. holdfast uses the description to reject any fault that goes beyond it.
    """
    return [dependencies.declare_crash(name, store)]


def _hits_of_silence(_: World, span: Duration, **__: object) -> Hits:
    """Describe the fault of the step that drops all packets between the website and a data store for `span`.

    This injects nothing. holdfast uses the description to reject any fault that goes beyond it.
    """
    return [replace(silence.SILENCE, seconds=span)]


def _hits_of_late_calls(_: World, service: str, span: Duration, **__: object) -> Hits:
    """Describe the fault of the steps that delay the calls to `service` for `span`.

    This injects nothing. holdfast uses the description to reject any fault that goes beyond it.
    """
    return [calls_to(service, span)]


@given("{load:Load} runs on a node that may be switched off", hits=hits_of_step_arguments)
def load_runs_on_expendable_node(context: Context, load: Callable[[World], None]) -> None:
    """Choose the node that a later step will fail. If needed, move the named pods or the database primary there."""
    load(context.world)


@given("calls to the {service:Part} can be disturbed", hits=_hits_of_proxy_setup)
def calls_can_be_disturbed(context: Context, service: str) -> None:
    """Route the calls through a proxy that counts them, and can delay, drop or reject them."""
    context.world.installation.route_through_proxy(context.world, service)


@when("{victim:Victim} {one_off:OneOffFault}", hits=hits_of_step_arguments)
def inject_one_off_fault(context: Context, victim: Victim, one_off: str) -> None:
    """Inject a one-time fault, such as a crash. The same step gives a node its power back, or withdraws a release."""
    # "the primary database is killed without warning" calls `lose_primary` in stores/common/failures.py.
    victim.inject_one_off(context.world, one_off)


@when('the {store:Store} "{name}" that it uses crashes', hits=_hits_of_used_store)
def used_store_crashes(context: Context, store: str, name: str) -> None:
    """Crash a store that the profile lists under the website's `uses`. Traffic continues."""
    dependencies.crash(context.world, name, store)


@when('the {store:Store} "{name}" that it uses does not respond for {span:Duration}', hits=_hits_of_silence)
def used_store_does_not_respond(context: Context, store: str, name: str, span: Duration) -> None:
    """Drop all packets between the website and a store that keeps running."""
    inject_timed_fault(context.world, lambda: silence.cut_off_from_store(context.world, span, name, store))


@when("{victim:Victim} loses {share:Percent} of its packets for {span:Duration}", hits=hits_of_step_arguments)
def victim_loses_packets(context: Context, victim: Victim, share: Decimal, span: Duration) -> None:
    """Drop incoming packets at random. Traffic continues."""
    inject_timed_fault(
        context.world, lambda: victim.inject_network_fault(context.world, disturbances.packet_loss(float(share), span))
    )


@when("{victim:Victim} sends its packets {late:Duration} late for {span:Duration}", hits=hits_of_step_arguments)
def victim_is_late(context: Context, victim: Victim, late: Duration, span: Duration) -> None:
    """Delay outgoing packets. Traffic continues."""
    inject_timed_fault(
        context.world, lambda: victim.inject_network_fault(context.world, disturbances.packet_delay(float(late), span))
    )


@when("{victim:Victim} {timed:TimedFault} for {span:Duration}", hits=hits_of_step_arguments)
def inject_fault_for(context: Context, victim: Victim, timed: str, span: Duration) -> None:
    """Inject a lasting fault into the target, such as a hang. It ends by itself after this time."""
    inject_timed_fault(context.world, lambda: victim.inject_timed(context.world, timed, span))


@when("{victim:Victim} {timed:TimedFault} for up to {span:Duration}", hits=hits_of_step_arguments)
def inject_fault_for_up_to(context: Context, victim: Victim, timed: str, span: Duration) -> None:
    """Inject a lasting fault into the target. It ends after this time, or once a later step has checked its effect."""
    inject_timed_fault(context.world, lambda: victim.inject_timed(context.world, timed, span), up_to=True)


@when("the {service:Part} answers {late:Duration} late for {span:Duration}", hits=_hits_of_late_calls)
def service_answers_late(context: Context, service: str, late: Duration, span: Duration) -> None:
    """Delay every call to the service, as a slow network would. Traffic continues."""
    inject_timed_fault(context.world, lambda: proxy_faults.delay(context.world, service, late, span))


@when("the {service:Part} answers {late:Duration} late for up to {span:Duration}", hits=_hits_of_late_calls)
def service_answers_late_until_judged(context: Context, service: str, late: Duration, span: Duration) -> None:
    """Delay every call to the service. This ends after that time, or once a later step has checked its effect."""
    inject_timed_fault(context.world, lambda: proxy_faults.delay(context.world, service, late, span), up_to=True)
