"""Orders with a mistake: one by one, and a stream of them beside good ones."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from statistics import median
from typing import Any

from holdfast import HttpResponse, Unknown, World
from holdfast.plugin.traffic import Attempt as Asked
from holdfast.plugin.traffic import HttpProbe, ProbePlan
from holdfast_examples.common.binding.former_cells import mistakes_of
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.persys_cloud.binding import figures
from holdfast_examples.persys_cloud.binding.access.turned_down import OUT_OF_SERVICE, TurnedDown, attempt
from holdfast_examples.persys_cloud.binding.checks import Check
from holdfast_examples.persys_cloud.binding.cloud import Order, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_flow import ORDER
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering

Body = dict[str, Any]


def _privileged(good: Body) -> Body:
    compose = json.dumps({"services": {"web": {"image": good["image"], "privileged": True}}})
    return _without(good, "image") | {"type": kinds.COMPOSE, "compose": compose}


def _without(good: Body, name: str) -> Body:
    return {key: value for key, value in good.items() if key != name}


# Mistake -> the field that the refusal must name, and how it is made in a good order.
MISTAKES: Mapping[str, tuple[str, Callable[[Body], object]]] = {
    "no name": ("name", lambda good: _without(good, "name")),
    "no image": ("image", lambda good: _without(good, "image")),
    "an unknown kind": ("type", lambda good: good | {"type": "virtual-machine"}),
    "an unknown field": ("colour", lambda good: good | {"colour": "red"}),
    "a port that the agent needs": ("ports", lambda good: good | {"ports": ["8080:80"]}),
    "a text that ends in the middle": ("body", lambda good: json.dumps(good)[:-1]),
    "an impossible size": ("resources", lambda good: good | {"resources": {"memory_usage": -1}}),
    "a folder of the server as volume": ("volumes", lambda good: good | {"volumes": ["/etc:/data"]}),
    "services that demand all rights": ("compose", _privileged),
    "a text that is too long": ("body", lambda good: good | {"command": ["x" * 300_000]}),  # 256 KiB are allowed
}
# Paths, addresses, and what a program prints when it fails.
_INSIDE = re.compile(r"://|\d+\.\d+\.\d+\.\d+|(?<!\w)/\w+/|\.py\b|Traceback|\w(?:Error|Exception)\b")
_GOOD, _FAULTY, _BEFORE_S = 5.0, 20.0, 4.0  # requests a second, as promised; seconds without the faulty ones
_SLOWER, _UNFELT_S = 1.5, 0.05  # by so many times the good ones may be slower, and by seconds that nobody feels
_NAMED = Check("the field, and nothing of the platform's inside", "A refusal does not say where the mistake is")
_UNDISTURBED = Check("every good request answered, as quickly as before", "Faulty orders disturb other customers")


@dataclass(frozen=True, slots=True)
class Mistaken:
    """The field with the mistake in each order that was sent."""

    fields: Sequence[str]


def send_mistakes(world: World, table: Any) -> InvalidRequests:
    """Each in an order that is good without it; then that order itself.

    They are sent in turn: sent together, each answer's time would include the TLS handshakes of all the others.
    """
    cloud, names = cloud_of(world), mistakes_of(table, MISTAKES)
    good = [kinds.plain(cloud) for _ in names]
    requests = [
        cloud.gateway.to("POST", ORDER, MISTAKES[name][1](body)) for name, body in zip(names, good, strict=True)
    ]
    world.things.put(Mistaken([MISTAKES[name][0] for name in names]))
    beside = [cloud.gateway.to("POST", ORDER, kinds.plain(cloud))]
    ids = [body["id"] for body in good]
    return attempt(world, "A faulty order", requests, ids, beside=beside, titles=names, in_turn=True)


def unclear(answer: HttpResponse, field: str) -> Iterator[str]:
    """Why a customer does not learn from a refusal where the mistake is, or learns too much."""
    named = [str(one.get("field")) for one in answer.json_field("error.details.fields") or ()]
    if field not in (name.partition(".")[0] for name in named):
        yield f"the refusal names {', '.join(named) or 'no field'} instead of {field}"
    if inside := _INSIDE.search(answer.text):
        yield f"the refusal about {field} shows the platform's inside: {inside[0]}"


def demand_fields_named(world: World) -> None:
    """Raises Broken unless each refusal names its field."""
    pairs = zip(world.things.get(TurnedDown).answers, world.things.get(Mistaken).fields, strict=True)
    _NAMED.now(text for answer, field in pairs for text in unclear(answer, field))


@dataclass(frozen=True, slots=True)
class Flood:
    """Good requests without faulty ones and beside them, and the faulty ones."""

    before: Sequence[Asked]
    beside: Sequence[Asked]
    faulty: Sequence[Asked]

    def complaints(self) -> Iterator[str]:
        """What the other customers have noticed. Raises Unknown when there is nothing to compare."""
        if failed := [one.error for one in self.beside if not one.ok]:
            cause = OUT_OF_SERVICE if any("scheduler_unavailable" in text for text in failed) else failed[0]
            yield f"{len(failed)} of {len(self.beside)} good requests failed: {cause}"
            return
        if not (self.before and self.beside and self.faulty):
            raise Unknown("no requests were made")
        if wrong := [one.error for one in self.faulty if not one.ok]:
            yield f"{len(wrong)} faulty orders were not refused for their mistake: {wrong[0]}"
        before, beside = (median(one.seconds for one in some) for some in (self.before, self.beside))
        if beside > _SLOWER * before + _UNFELT_S:
            yield f"good requests took {beside * 1000:.0f} ms instead of {before * 1000:.0f} ms"  # milliseconds


def flood(world: World, seconds: float) -> Flood:
    """One customer sends the same good order again and again; after a while another one sends faulty ones."""
    cloud = cloud_of(world)
    ordering.have(world, [order := Order(kinds.plain(cloud))])
    urls, tls, patience = [cloud.gateway.base + ORDER], cloud.gateway.tls, world.suite.limits.journal
    good = HttpProbe("good", _GOOD, urls, method="POST", json=order.body, tls=tls)
    wrong = _without(kinds.plain(cloud), "image")
    faulty = HttpProbe("faulty", _FAULTY, urls, method="POST", json=wrong, expect_status=(422,), tls=tls)
    before = cloud.observer.start(ProbePlan([good], _BEFORE_S)).wait_end(_BEFORE_S + patience)
    both = cloud.observer.start(ProbePlan([good, faulty], seconds)).wait_end(seconds + patience)
    figures.report_attempts("orders", "beside faulty ones", both.attempts("good"))
    return Flood(before.attempts("good"), both.attempts("good"), both.attempts("faulty"))


def demand_undisturbed(world: World) -> None:
    """Raises Broken when a good request has failed, or they have become slower."""
    _UNDISTURBED.now(world.things.get(Flood).complaints())
