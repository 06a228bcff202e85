"""What happens to parts, servers and machines on purpose, at once or for some time, and where that may be done."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from decimal import Decimal

from holdfast.checks import dependencies, silence
from holdfast.checks.calls import proxy_faults
from holdfast.runner.grammar import given, when
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.incident import lasting
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.hits import (
    Hits,
    calls_to,
    hits_of,
)
from holdfast.scenario.injection.victim import Victim, hits_of_words
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import BehaveContext, World


def _hits_of_detour(world: World, **_: object) -> Hits:
    detour = type(world.installation).lead_through_proxy
    return [] if detour is Installation.lead_through_proxy else hits_of(detour, world)


def _hits_of_used_store(_: World, store: str, name: str) -> Hits:
    return [dependencies.crash_of(name, store)]


def _hits_of_silence(_: World, span: Duration, **__: object) -> Hits:
    return [replace(silence.SILENCE, seconds=span)]


def _hits_of_late_calls(_: World, service: str, span: Duration, **__: object) -> Hits:
    return [calls_to(service, span)]


@given("one machine that may be switched off carries {load:Load}", hits=hits_of_words)
def machine_carries_load(context: BehaveContext, load: Callable[[World], None]) -> None:
    """Where need be, instances are moved there, or the leading database hands over to a copy."""
    load(context.world)


@given("calls to the {service:Part} can be disturbed", hits=_hits_of_detour)
def calls_can_be_disturbed(context: BehaveContext, service: str) -> None:
    """They go through a proxy that can delay, lose and refuse them, and counts them."""
    context.world.installation.lead_through_proxy(context.world, service)


@when("{victim:Victim} {loss:Loss}", hits=hits_of_words)
def victim_is_lost(context: BehaveContext, victim: Victim, loss: str) -> None:
    """Something is lost, changed or given back, while customers go on."""
    victim.lose(context.world, loss)


@when('the {store:Store} "{name}" that it uses crashes', hits=_hits_of_used_store)
def used_store_crashes(context: BehaveContext, store: str, name: str) -> None:
    """One of those that the profile names under `uses` of the website, while customers go on."""
    dependencies.crash(context.world, name, store)


@when('the {store:Store} "{name}" that it uses is silent for {span:Duration}', hits=_hits_of_silence)
def used_store_is_silent(context: BehaveContext, store: str, name: str, span: Duration) -> None:
    """It runs on, but no packet gets through between it and the website."""
    lasting(context.world, lambda: silence.silence_store(context.world, span, name, store))


@when("{victim:Victim} loses {share:Percent} of its packets for {span:Duration}", hits=hits_of_words)
def victim_loses_packets(context: BehaveContext, victim: Victim, share: Decimal, span: Duration) -> None:
    """As on a bad line, by chance, while customers go on."""
    lasting(context.world, lambda: victim.disturb(context.world, disturbances.losing(float(share), span)))


@when("{victim:Victim} sends its packets {late:Duration} late for {span:Duration}", hits=hits_of_words)
def victim_is_late(context: BehaveContext, victim: Victim, late: Duration, span: Duration) -> None:
    """As on a long line, while customers go on."""
    lasting(context.world, lambda: victim.disturb(context.world, disturbances.delayed(float(late), span)))


@when("{victim:Victim} {trouble:Trouble} for {span:Duration}", hits=hits_of_words)
def victim_is_in_trouble(context: BehaveContext, victim: Victim, trouble: str, span: Duration) -> None:
    """Something fails and comes back by itself after this time, while customers go on."""
    lasting(context.world, lambda: victim.suffer(context.world, trouble, span))


@when("{victim:Victim} {trouble:Trouble} for up to {span:Duration}", hits=hits_of_words)
def victim_is_in_trouble_until_judged(context: BehaveContext, victim: Victim, trouble: str, span: Duration) -> None:
    """The same, but it ends earlier when its effect has been judged."""
    lasting(context.world, lambda: victim.suffer(context.world, trouble, span), up_to=True)


@when("the {service:Part} answers {late:Duration} late for {span:Duration}", hits=_hits_of_late_calls)
def service_answers_late(context: BehaveContext, service: str, late: Duration, span: Duration) -> None:
    """Every call to it takes so much longer, as on a slow network, while customers go on."""
    lasting(context.world, lambda: proxy_faults.delay(context.world, service, late, span))


@when("the {service:Part} answers {late:Duration} late for up to {span:Duration}", hits=_hits_of_late_calls)
def service_answers_late_until_judged(context: BehaveContext, service: str, late: Duration, span: Duration) -> None:
    """The same, but it ends earlier when its effect has been judged."""
    lasting(context.world, lambda: proxy_faults.delay(context.world, service, late, span), up_to=True)
