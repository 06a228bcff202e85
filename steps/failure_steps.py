"""What happens to parts, servers and machines on purpose, at once or for some time, and where that may be done."""

from __future__ import annotations

from collections.abc import Callable
from decimal import Decimal

from holdfast.checks import dependencies, silence
from holdfast.checks.calls import proxy_faults
from holdfast.runner.grammar import given, when
from holdfast.runner.vocabulary import Duration
from holdfast.scenario import disturbances
from holdfast.scenario.incident import lasting
from holdfast.scenario.victim import Victim
from holdfast.scenario.world import BehaveContext, World


@given("one machine that may be switched off carries {load:Load}", disruptive=True)
def machine_carries_load(context: BehaveContext, load: Callable[[World], None]) -> None:
    """Where need be, instances are moved there, or the leading database hands over to a copy."""
    load(context.world)


@given("calls to the {service:Part} can be disturbed", disruptive=True)
def calls_can_be_disturbed(context: BehaveContext, service: str) -> None:
    """They go through a proxy that can delay, lose and refuse them, and counts them."""
    context.world.installation.lead_through_proxy(context.world, service)


@when("{victim:Victim} {loss:Loss}", disruptive=True)
def victim_is_lost(context: BehaveContext, victim: Victim, loss: str) -> None:
    """Something is lost, changed or given back, while customers go on."""
    victim.lose(context.world, loss)


@when('the {store:Store} "{name}" that it uses crashes', disruptive=True)
def used_store_crashes(context: BehaveContext, store: str, name: str) -> None:
    """One of those that the profile names under `uses` of the website, while customers go on."""
    dependencies.crash(context.world, name, store)


@when('the {store:Store} "{name}" that it uses is silent for {span:Duration}', disruptive=True)
def used_store_is_silent(context: BehaveContext, store: str, name: str, span: Duration) -> None:
    """It runs on, but no packet gets through between it and the website."""
    lasting(context.world, lambda: silence.silence_store(context.world, span, name, store))


@when("{victim:Victim} loses {share:Percent} of its packets for {span:Duration}", disruptive=True)
def victim_loses_packets(context: BehaveContext, victim: Victim, share: Decimal, span: Duration) -> None:
    """As on a bad line, by chance, while customers go on."""
    lasting(context.world, lambda: victim.disturb(context.world, disturbances.losing(float(share), span)))


@when("{victim:Victim} sends its packets {late:Duration} late for {span:Duration}", disruptive=True)
def victim_is_late(context: BehaveContext, victim: Victim, late: Duration, span: Duration) -> None:
    """As on a long line, while customers go on."""
    lasting(context.world, lambda: victim.disturb(context.world, disturbances.delayed(float(late), span)))


@when("{victim:Victim} {trouble:Trouble} for {span:Duration}", disruptive=True)
def victim_is_in_trouble(context: BehaveContext, victim: Victim, trouble: str, span: Duration) -> None:
    """Something fails and comes back by itself after this time, while customers go on."""
    lasting(context.world, lambda: victim.suffer(context.world, trouble, span))


@when("{victim:Victim} {trouble:Trouble} for up to {span:Duration}", disruptive=True)
def victim_is_in_trouble_until_judged(context: BehaveContext, victim: Victim, trouble: str, span: Duration) -> None:
    """The same, but it ends earlier when its effect has been judged."""
    lasting(context.world, lambda: victim.suffer(context.world, trouble, span), up_to=True)


@when("the {service:Part} answers {late:Duration} late for {span:Duration}", disruptive=True)
def service_answers_late(context: BehaveContext, service: str, late: Duration, span: Duration) -> None:
    """Every call to it takes so much longer, as on a slow network, while customers go on."""
    lasting(context.world, lambda: proxy_faults.delay(context.world, service, late, span))


@when("the {service:Part} answers {late:Duration} late for up to {span:Duration}", disruptive=True)
def service_answers_late_until_judged(context: BehaveContext, service: str, late: Duration, span: Duration) -> None:
    """The same, but it ends earlier when its effect has been judged."""
    lasting(context.world, lambda: proxy_faults.delay(context.world, service, late, span), up_to=True)
