"""Which scheduler leads: as each says itself, and as the database has it."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from holdfast import Pod, Unknown, World
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.persys_cloud.binding.checks import Check
from holdfast_examples.persys_cloud.binding.cloud import Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating.announced import Out
from holdfast_examples.persys_cloud.binding.records import LEADER, beginning_with, texts_of
from holdfast_examples.persys_cloud.binding.settings import DATABASE, SCHEDULER

_ONE = Check("one leader at every look, whom the database names", "There is not exactly one leading scheduler")
_ANOTHER = Check("another leader, whom the database names", "No other scheduler has taken over")


@dataclass(frozen=True, slots=True)
class Leaders:
    """One look: who says that it leads, and whom the database names."""

    claiming: Sequence[str]
    named: str

    def complaints(self) -> Iterator[str]:
        """Why they are not one and the same."""
        if len(self.claiming) > 1:
            yield f"two schedulers lead at the same time: {', '.join(self.claiming)}"
        elif [self.named] != list(self.claiming):
            yield f"{', '.join(self.claiming) or 'nobody'} leads, the database names {self.named or 'nobody'}"


def _read(cloud: Cloud, pods: Sequence[Pod], looks: int) -> list[Leaders]:
    demand_open(cloud.profile, "leader")
    one = [cloud.plain(DATABASE).to("POST", "/v3/kv/range", beginning_with(LEADER))]
    one += [cloud.plain(SCHEDULER, pod).to("GET", "/health") for pod in pods]
    answers, found = cloud.ask_all(one * looks, len(one)), []
    if silent := [answer for answer in answers if answer.status != 200]:
        raise Unknown(f"nobody knows who leads: {silent[0]}")
    for start in range(0, len(answers), len(one)):
        stored, *pages = answers[start : start + len(one)]
        named = [json.loads(text)["instance"] for text in texts_of(stored.body).values()]
        found.append(
            Leaders([page.json_field("instance") for page in pages if page.json_field("leader")], "".join(named))
        )
    return found


def look(world: World, looks: int) -> list[Leaders]:
    """So many looks, one after the other; a scheduler that does not work on purpose is not asked."""
    cloud, out = cloud_of(world), world.things.find(Out)
    return _read(cloud, [pod for pod in cloud.parts.ready_pods(SCHEDULER) if Out(pod.name) != out], looks)


def leader(cloud: Cloud) -> Pod:
    """One that says that it leads. Raises Unknown when none does."""
    pods = cloud.parts.ready_pods(SCHEDULER)
    (seen,) = _read(cloud, pods, 1)
    if not seen.claiming:
        raise Unknown("no scheduler leads")
    return next(pod for pod in pods if pod.name in seen.claiming)


def demand_one(world: World, looks: int) -> None:
    """Raises Broken unless exactly one leads at each look."""
    _ONE.now(dict.fromkeys(text for seen in look(world, looks) for text in seen.complaints()))


def demand_another(world: World, limit: float) -> None:
    """Raises Broken unless one of the others leads in time."""
    _ANOTHER.within(world, limit, lambda: look(world, 1)[0].complaints())
