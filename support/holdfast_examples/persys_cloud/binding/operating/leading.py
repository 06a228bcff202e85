"""Checks of leader election, which compare the schedulers' status pages with the leader key in the database."""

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

_SINGLE_LEADER = Check(
    "one leader at every poll, the same as in the database", "There is not exactly one leading scheduler"
)
_NEW_LEADER = Check("a new leader, the same as in the database", "No other scheduler has taken over")


@dataclass(frozen=True, slots=True)
class Leaders:
    """The result of one poll: the schedulers that claim to be the leader, and the leader in the database."""

    claiming: Sequence[str]
    named: str

    def complaints(self) -> Iterator[str]:
        """Yield a problem unless exactly one scheduler claims to be the leader and the database agrees."""
        claimants = ", ".join(self.claiming) or "no scheduler"
        if len(self.claiming) > 1:
            yield f"several schedulers claim to be the leader: {claimants}"
        elif [self.named] != list(self.claiming):
            recorded = self.named or "no leader"
            yield f"{claimants} claims to be the leader, and the database records {recorded}"


def _poll_pods(cloud: Cloud, pods: Sequence[Pod], poll_count: int) -> list[Leaders]:
    """Query the database and these scheduler pods for the leader, `poll_count` times. Raise Unknown on an error."""
    demand_open(cloud.profile, "leader")
    requests = [cloud.plain(DATABASE).to("POST", "/v3/kv/range", beginning_with(LEADER))]
    requests += [cloud.plain(SCHEDULER, pod).to("GET", "/health") for pod in pods]
    responses = cloud.ask_all(requests * poll_count, len(requests))
    for response in responses:
        if response.status != 200:
            raise Unknown(f"cannot determine which scheduler is the leader: {response}")
    polls = []
    for start in range(0, len(responses), len(requests)):
        stored, *pages = responses[start : start + len(requests)]
        recorded = "".join(json.loads(text)["instance"] for text in texts_of(stored.body).values())
        claimants = [page.json_field("instance") for page in pages if page.json_field("leader")]
        polls.append(Leaders(claimants, recorded))
    return polls


def look(world: World, poll_count: int) -> list[Leaders]:
    """Poll the schedulers and the database for the leader. Skip a scheduler that the scenario has frozen."""
    cloud, frozen = cloud_of(world), world.things.find(Out)
    return _poll_pods(cloud, [pod for pod in cloud.parts.ready_pods(SCHEDULER) if Out(pod.name) != frozen], poll_count)


def leader(cloud: Cloud) -> Pod:
    """Return a scheduler pod that claims to be the leader. Raise Unknown if none does."""
    pods = cloud.parts.ready_pods(SCHEDULER)
    (poll,) = _poll_pods(cloud, pods, 1)
    if not poll.claiming:
        raise Unknown("no scheduler claims to be the leader")
    return next(pod for pod in pods if pod.name in poll.claiming)


def demand_one(world: World, poll_count: int) -> None:
    """Raise Broken unless exactly one scheduler is the leader at every poll."""
    problems: list[str] = []
    for poll in look(world, poll_count):
        problems.extend(poll.complaints())
    _SINGLE_LEADER.now(dict.fromkeys(problems))  # without duplicates


def demand_another(world: World, limit: float) -> None:
    """Raise Broken unless another scheduler becomes the leader within `limit` seconds."""
    _NEW_LEADER.within(world, limit, lambda: look(world, 1)[0].complaints())
