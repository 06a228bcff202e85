"""Where the platform says that a model fits, beside the room that the clusters themselves report."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from math import ceil
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, format_value, without_complaints
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.checks import not_accepted
from holdfast_examples.bud_stack.binding.platform import Platform
from holdfast_examples.bud_stack.binding.work import forms, orders, targets, witnesses
from holdfast_examples.bud_stack.binding.work.forms import CLUSTER, ORDINARY
from holdfast_examples.common.binding.rejections import InvalidRequest

IGNORED = "the suggestion ignores how much room there is"
_SMALL_PODS, _DEAR = 2, 2.0  # instances in the small cluster; price of the large one, twice the usual


@dataclass(frozen=True, slots=True)
class Wish:
    """What an operator wants to deploy."""

    users: Callable[[int], int]  # from those for whom the first cluster has room
    uri: str = ORDINARY
    speed: Mapping[str, Any] = field(default_factory=dict)  # that no model reaches


WISHES = {
    "as many users as the small cluster can serve": Wish(lambda most: most),
    "one user more than the small cluster can serve": Wish(lambda most: most + 1),
    "a model that is too large": Wish(lambda _: 1, "bud/echo-large"),
    "a speed that no model reaches": Wish(lambda _: 1, speed={"per_session_tokens_per_sec": [1000, 1000]}),  # the most
}


@dataclass(frozen=True, slots=True)
class Suggested:
    """What the operator was told, and what follows from the clusters of the scenario."""

    answer: HttpResponse
    own: Sequence[str]  # the names of all of them
    fitting: Sequence[str]  # the cheapest first
    instances: int  # that so many users need
    why_none: str  # what the reason says when nothing fits


def add_two_clusters(system: Platform) -> None:
    """The cheap one has less room, so that neither can stand for the other."""
    both = [targets.make(system, pods=_SMALL_PODS), targets.make(system, price=_DEAR)]
    orders.set_up(system, [forms.for_cluster(system, target) for target in both])


def ask_for(system: Platform, wish: Wish) -> Suggested:
    """The form is filled in as far as that."""
    model, added = witnesses.in_catalogue(system, wish.uri), [work for work in system.ordered if work.kind == CLUSTER]
    users = wish.users(added[0].target.room_for(model) * model["capacity"])
    work, needed = forms.begin_model(system, system.customer, wish.uri), ceil(users / model["capacity"])
    system.surely(forms.wishing(system, work, users, **wish.speed))
    answer = system.ask(system.by(system.operator, f"GET /clusters/recommended/{work.id}"))
    roomy = [one for one in added if one.target.room_for(model) >= needed and not wish.speed]
    fitting = [one.name for one in sorted(roomy, key=lambda one: one.target.price)]
    return Suggested(answer, [one.name for one in added], fitting, needed, "targets" if wish.speed else "capacity")


def are_right(limit: float) -> ComplaintMatcher[Suggested]:
    """Matches exactly the clusters with enough room, the cheapest first, or none and the reason; in time."""

    def complaints(seen: Suggested) -> list[str]:
        if refused := not_accepted([seen.answer]):
            return refused
        offers, reason = seen.answer.json_field("clusters"), str(seen.answer.json_field("reason"))
        own, costs = [one for one in offers if one["name"] in seen.own], [one["cost_per_token"] for one in offers]
        named, sizes = [one["name"] for one in own], {one["benchmarks"]["replicas"] for one in own}
        found = (
            [f"{IGNORED}: it has {format_value(named)} instead of {format_value(seen.fitting)}"]
            if named != list(seen.fitting)
            else []
        )
        found += (
            [f"{IGNORED}: {format_value(sorted(sizes))} instances instead of {seen.instances}"]
            if sizes - {seen.instances}
            else []
        )
        found += [f"the prices are in this order: {format_value(costs)}"] if costs != sorted(costs) else []
        found += [f'the reason is "{reason}"'] if not seen.fitting and (offers or seen.why_none not in reason) else []
        return found + ([f"it took {seen.answer.seconds:.1f} s"] if seen.answer.seconds > limit else [])

    return without_complaints(f"the clusters with enough room, the cheapest first, within {limit:g} s", complaints)


def overfill(system: Platform) -> None:
    """The operator chooses the cluster for one user more than it has room for."""
    added, model = orders.the_cluster(system), witnesses.in_catalogue(system, ORDINARY)
    most, work = added.target.room_for(model) * model["capacity"], forms.begin_model(system, system.customer)
    choice = forms.choosing(system, work, forms.shown_cluster(system, added)["cluster_id"])
    system.surely(forms.wishing(system, work, most + 1))
    changes = stored.watch(system)
    checks.attempted(
        system.world, "A cluster that is too small", [InvalidRequest("it", system.ask(choice), IGNORED)], changes
    )
    fewer = [forms.wishing(system, work, most), choice]
    checks.allow(system.world, checks.FEWER, lambda: not_accepted(system.ask_all(fewer, 1)))
