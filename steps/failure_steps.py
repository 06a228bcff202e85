"""What happens to parts, servers and machines on purpose, at once or for some time, and where that may be done."""

from __future__ import annotations

from collections.abc import Callable

from support.components.calls import disturbed
from support.components.victims import Victim
from support.running.grammar import given, when
from support.running.vocabulary import Duration
from support.world import BehaveContext, World


@given("one machine that may be switched off carries {load:Load}")
def machine_carries_load(context: BehaveContext, load: Callable[[World], None]) -> None:
    """Where need be, instances are moved there, or the leading database hands over to a copy."""
    load(context.world)


@given("calls to the {service:Part} can be disturbed")
def calls_can_be_disturbed(context: BehaveContext, service: str) -> None:
    """They go through a proxy that can delay, lose and refuse them, and counts them."""
    context.world.installation.lead_through_proxy(context.world, service)


@when("{victim:Victim} {loss:Loss}")
def victim_is_lost(context: BehaveContext, victim: Victim, loss: str) -> None:
    """Something is lost, changed or given back, while customers go on."""
    victim.lose(context.world, loss)


@when("{victim:Victim} {trouble:Trouble} for {span:Duration}")
def victim_is_in_trouble(context: BehaveContext, victim: Victim, trouble: str, span: Duration) -> None:
    """Something fails and comes back by itself after this time, while customers go on."""
    victim.suffer(context.world, trouble, span)


@when("the {service:Part} answers {late:Duration} late for {span:Duration}")
def service_answers_late(context: BehaveContext, service: str, late: Duration, span: Duration) -> None:
    """Every call to it takes so much longer, as on a slow network, while customers go on."""
    disturbed.delay(context.world, service, late, span)
