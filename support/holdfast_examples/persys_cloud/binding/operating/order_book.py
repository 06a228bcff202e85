"""What customers were told about their orders during a failure, beside records and containers."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast import Unknown, World
from holdfast.plugin.traffic import Attempt
from holdfast_examples.persys_cloud.binding.checks import Check, count_from_the_end
from holdfast_examples.persys_cloud.binding.cloud import cloud_of
from holdfast_examples.persys_cloud.binding.engines import Container
from holdfast_examples.persys_cloud.binding.operating.order_flow import Orders
from holdfast_examples.persys_cloud.binding.records import WORKLOADS

_UNAVAILABLE = (503, 504)
_KEPT = Check(
    "one record and one running container for each", "An order that was accepted is lost, doubled or does not run"
)
_REASON = Check("refusals, each with its reason", "Customers were not told why they cannot order")


@dataclass(frozen=True, slots=True)
class Book:
    """The ids of orders by what their customers were told, and what there is of them."""

    accepted: Collection[str]
    refused: Collection[str]  # surely, each time that they were sent
    records: Collection[str]
    containers: Sequence[Container]

    def complaints(self) -> Iterator[str]:
        """Each kind of wrong, with its number and an example. Raises Unknown when nothing was accepted."""
        if not self.accepted:
            raise Unknown("no order was accepted")
        there = Counter(one.workload for one in self.containers)
        running = {one.workload for one in self.containers if one.running}
        wrong = {
            "an accepted order was lost": set(self.accepted) - set(self.records),
            "an order was carried out twice": {name for name, number in there.items() if number > 1},
            "an order that was refused was carried out": set(self.refused) & {*self.records, *there},
            "an accepted order does not run": set(self.accepted) & set(self.records) - running,
        }
        yield from (f"{what}: {len(names)}, such as {min(names)}" for what, names in wrong.items() if names)


def _orders(world: World) -> Orders:
    if not isinstance(world.traffic, Orders):
        raise Unknown("these customers order nothing")
    return world.traffic


def outcomes(world: World) -> Mapping[str, set[str]]:
    """Order -> how its attempts have ended so far."""
    return {name: {one.outcome for one in attempts} for name, attempts in _orders(world).by_workload().items()}


def look(world: World, accepted: Collection[str], refused: Collection[str] = ()) -> Book:
    """What there is of these orders now."""
    cloud = cloud_of(world)
    return Book(
        accepted, refused, cloud.records.texts(WORKLOADS + cloud.prefix), cloud.engines.containers(cloud.prefix)
    )


def demand_running_after_the_end(world: World, limit: float) -> None:
    """Raises Broken unless everything that was accepted until the failure ended runs in time, while customers go on."""
    count_from_the_end(world)
    accepted = [name for name, ended in outcomes(world).items() if "ok" in ended]
    _KEPT.within(world, limit, lambda: look(world, accepted).complaints())


def demand_as_told(world: World) -> None:
    """Ends the customers. Raises Broken unless exactly what they were told comes to be true."""
    world.incident.stop_all()
    told = outcomes(world).items()
    accepted, refused = (
        [name for name, ended in told if "ok" in ended],
        [name for name, ended in told if ended == {"fail"}],
    )
    _KEPT.soon(world, lambda: look(world, accepted, refused).complaints(), world.suite.limits.at_rest)


def look_at_answers(world: World) -> list[Attempt]:
    """Every order that has ended, from the failure on; that has its whole time first."""
    incident = world.incident
    incident.await_end()
    found = [one for one in world.traffic.attempts(world.traffic.leading) if incident.fault <= one.end < float("inf")]
    if not found:
        raise Unknown("nobody has ordered since the failure")
    return found


def demand_answered(world: World, limit: float) -> None:
    """Ends the customers. Raises Broken when an order had no answer, of whatever kind, within so many seconds."""
    world.incident.await_end()
    world.incident.stop_all()
    late = [one for one in look_at_answers(world) if not one.status or one.seconds > limit]
    told = [f"a customer had no answer for {one.seconds:.1f} s ({one.error or 'accepted'})" for one in late]
    Check(f"every answer within {limit:g} s", "A customer was left waiting during a failure").now(told)


def demand_refused_with_reason(world: World) -> None:
    """Raises Broken unless orders were refused during the failure, each with a code that says why."""
    refused = [one for one in look_at_answers(world) if not one.ok]
    unclear = [one for one in refused if one.status not in _UNAVAILABLE or '"code"' not in one.error]
    _REASON.now({f"{one.status} {one.error}" for one in unclear} if refused else ["every order was accepted"])
