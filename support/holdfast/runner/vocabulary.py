"""The types of the parameters in the steps: narrow, typed, in the words of the features."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from decimal import Decimal
from typing import TypeVar

import behave
import parse

from holdfast.calls import call_counts, proxy_faults
from holdfast.checks import inspections, network_policies, nodes, served
from holdfast.checks.completeness import WEBSITE, WHOLE_SYSTEM
from holdfast.checks.victims import Victim, general
from holdfast.clients import jwt
from holdfast.configuration import secrecy, uses
from holdfast.profiles import shipped_and_chosen
from holdfast.quota import quota
from holdfast.scenario import incident, refusals
from holdfast.stores import single_roles
from holdfast.stores import writers as stores
from holdfast.stores.postgres import failover, ledger
from holdfast.stores.redis import durability, writer
from holdfast.web import visitors
from holdfast.workloads import rollout
from holdfast_examples.bud_stack.binding import victims as bud_stack_victims
from holdfast_examples.bud_stack.binding import words as bud_stack
from holdfast_examples.common.binding.sales import Sale
from holdfast_examples.hello_dd.binding import victims as hello_dd_victims
from holdfast_examples.hello_dd.binding import words as hello_dd
from holdfast_examples.jewelry_shop.binding import victims
from holdfast_examples.jewelry_shop.binding import words as jewelry_shop
from holdfast_examples.jewelry_shop.binding.sales import prices
from holdfast_examples.persys_cloud.binding import victims as persys_cloud_victims
from holdfast_examples.persys_cloud.binding import words as persys_cloud
from holdfast_examples.svetu.binding import words as svetu

Meaning = TypeVar("Meaning")


class Duration(float):
    """Seconds that know how they were written: "30 seconds", "2 minutes", "500 milliseconds"."""

    text: str

    def __new__(cls, seconds: float, text: str) -> Duration:
        made = super().__new__(cls, seconds)
        made.text = text
        return made

    def __str__(self) -> str:
        return self.text


_SECONDS = {"millisecond": 0.001, "second": 1, "minute": 60, "hour": 3600}


@parse.with_pattern(rf"(?:[1-9]\d*(?:\.\d+)?|0\.0*[1-9]\d*) (?:{'|'.join(_SECONDS)})s?")  # type: ignore[untyped-decorator]
def _duration(text: str) -> Duration:
    """Such as 500 milliseconds, 1.5 seconds, 30 seconds or 2 minutes."""
    number, unit = text.split()
    return Duration(float(number) * _SECONDS[unit.rstrip("s")], text)


@parse.with_pattern(r"\d+")  # type: ignore[untyped-decorator]
def _count(text: str) -> int:
    """A whole number, such as 8."""
    return int(text)


@parse.with_pattern(r"\d+ pieces?")  # type: ignore[untyped-decorator]
def _pieces(text: str) -> int:
    """Such as 2 pieces."""
    return int(text.split()[0])


@parse.with_pattern(r"\d+\.\d\d")  # type: ignore[untyped-decorator]
def _money(text: str) -> Decimal:
    """With its cents, such as 45.00."""
    return Decimal(text)


@parse.with_pattern(r"(?:100|\d{1,2}(?:\.\d+)?) %")  # type: ignore[untyped-decorator]
def _percent(text: str) -> Decimal:
    """Such as 95 % or 8.25 %."""
    return Decimal(text.removesuffix(" %"))


@parse.with_pattern(r"[A-Z][A-Za-z ]{1,40}")  # type: ignore[untyped-decorator]
def _company(text: str) -> str:
    """A name of your choice, such as Goldregen."""
    return text


@parse.with_pattern(prices.GOODS)  # type: ignore[untyped-decorator]
def _goods(text: str) -> tuple[prices.Line, ...]:
    """Such as 2 x 120.00 less 5.55, 1 x 75.10."""
    return prices.read_goods(text)


@parse.with_pattern(prices.REDUCTION)  # type: ignore[untyped-decorator]
def _reduction(text: str) -> prices.Reduction:
    """Such as no, 12.5 % or 8.53."""
    return prices.read_reduction(text)


def _one_of(words: Mapping[str, Meaning]) -> object:
    """A type that knows a closed list of words and gives what each stands for in the profile or the domain."""

    @parse.with_pattern("|".join(map(re.escape, sorted(words, key=len, reverse=True))))  # type: ignore[untyped-decorator]
    def convert(text: str) -> Meaning:
        return words[text]

    return convert


# Names under which customers may visit the shop; the entrance has one of its own.
NAMES = {"its public name": "", "an unknown name": "nobody.invalid"}
_WORDS = {
    "bud-stack": bud_stack.WORDS,
    "hello-dd": hello_dd.WORDS,
    "jewelry-shop": jewelry_shop.WORDS,
    "persys-cloud": persys_cloud.WORDS,
    "svetu": svetu.WORDS,
}
_VICTIMS = {
    "bud-stack": bud_stack_victims.OWN,
    "hello-dd": hello_dd_victims.OWN,
    "persys-cloud": persys_cloud_victims.OWN,
    "jewelry-shop": victims.OWN,
}


def _meant(system: str) -> list[str]:
    """That system, where it is one with words of its own; else all of them."""
    return [system] if system in _WORDS else list(_WORDS)


def _of_all(system: str) -> Mapping[str, Mapping[str, object] | Iterable[str]]:
    """What the features of any system may say, in the form that the words of each system have."""
    hit, named = all_victims(system), parts(system)
    return {
        "Part": named,
        "Complete": [*named, WHOLE_SYSTEM, WEBSITE],
        "Doing": list(visitors.DOING),
        "Site": ["shop", WEBSITE],
        "Group": [served.SERVED],
        "Back": incident.BACK,
        # How many of those who want the same are served at the same time; 0: all of them.
        "Timing": {"at the same moment": 0, "one after the other": 1},
        "Subject": leaders(system),
        "Subjects": inspections.SUBJECTS,
        "Callers": network_policies.CALLERS,
        "Targets": network_policies.TARGETS,
        "Load": nodes.LOADS,
        "Victim": {one.name: one for one in hit},
        "Loss": [loss for one in hit for loss in one.losses],
        "Trouble": [trouble for one in hit for trouble in one.troubles],
        "Role": list(single_roles.ROLES),
        "Moment": list(failover.MOMENTS),
        "Times": call_counts.TIMES,
        "Store": list(stores.WRITERS),
        "Keepsake": {
            writer.CONFIRMED: writer.confirmed_data,
            ledger.CONFIRMED: ledger.confirmed_data,
            "value": durability.kept_value,
        },
        "Reason": list(refusals.OF_THE_PLATFORM),
        "Credentials": list(jwt.FORGERIES),
        "Thing": {"sale": Sale},
        "Name": NAMES,
        "Release": rollout.releases(named),
        "Used": uses.USES,
        "Readable": secrecy.PLACES,
        "Demand": quota.demands(),
    }


def closed_lists(system: str = "") -> dict[str, dict[str, object]]:
    """For each kind of gap in a sentence the words of a system, or of all; one without a meaning stands for itself."""
    found: dict[str, dict[str, object]] = {}
    for lists in (_of_all(system), *(_WORDS[name] for name in _meant(system))):
        for kind, words in lists.items():
            told = words if isinstance(words, Mapping) else {word: word for word in words}
            found.setdefault(kind, {}).update(told)
    return found


def parts(system: str = "") -> dict[str, str]:
    """What has instances, by the name that a profile gives it."""
    return {entry: entry for profile in shipped_and_chosen(system) for entry in profile.entries}


def leaders(system: str) -> dict[str, inspections.LookUp]:
    """The leader of each store that has one."""
    stores = {name for profile in shipped_and_chosen(system) for name in (*profile.postgres, *profile.redis)}
    return {f"the leader of the {name}": inspections.leader_of(name) for name in stores}


def all_victims(system: str = "") -> list[Victim]:
    """Everything that a feature can let something happen to: what any system has, and what each has of its own."""
    called = {name for one in shipped_and_chosen(system) if one.fault_proxy for name in one.fault_proxy.routes}
    own = [victim for name in _meant(system) for victim in _VICTIMS.get(name, ())]
    return [*general(parts(system)), *proxy_faults.victims(sorted(called)), *own]


def register() -> None:
    """Makes the types known to behave; must run before the steps are loaded."""
    behave.register_type(
        Duration=_duration,
        Count=_count,
        Pieces=_pieces,
        Money=_money,
        Percent=_percent,
        Company=_company,
        Goods=_goods,
        Reduction=_reduction,
        **{kind: _one_of(words) for kind, words in closed_lists().items()},
    )
