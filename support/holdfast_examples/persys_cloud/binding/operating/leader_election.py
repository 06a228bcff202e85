"""Checks of leader election, which compare the schedulers' status pages with the leader key in the database."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from holdfast import Pod, Unknown, World
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.persys_cloud.binding.checks import CloudCheck
from holdfast_examples.persys_cloud.binding.cloud import Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating.service_discovery import FrozenScheduler
from holdfast_examples.persys_cloud.binding.records import LEADER, decode_range_response, prefix_range
from holdfast_examples.persys_cloud.binding.settings import DATABASE, SCHEDULER

_SINGLE_LEADER = CloudCheck(
    "one leader at every poll, the same as in the database", "There is not exactly one leading scheduler"
)
_NEW_LEADER = CloudCheck("a new leader, the same as in the database", "No other scheduler has taken over")


@dataclass(frozen=True, slots=True)
class LeaderPoll:
    """The result of one poll: the schedulers that claim to be the leader, and the leader in the database."""

    claimants: Sequence[str]
    in_database: str

    def complaints(self) -> Iterator[str]:
        """Yield a problem unless exactly one scheduler claims to be the leader and the database agrees."""
        claimants = ", ".join(self.claimants) or "no scheduler"
        if len(self.claimants) > 1:
            yield f"several schedulers claim to be the leader: {claimants}"
        elif [self.in_database] != list(self.claimants):
            recorded = self.in_database or "no leader"
            yield f"{claimants} claims to be the leader, and the database records {recorded}"


def _poll_pods(cloud: Cloud, pods: Sequence[Pod], poll_count: int) -> list[LeaderPoll]:
    """Query the database and these scheduler pods for the leader, `poll_count` times. Raise Unknown on an error."""
    require_capabilities(cloud.profile, "leader")
    requests = [cloud.http_endpoint(DATABASE).build_request("POST", "/v3/kv/range", prefix_range(LEADER))]
    requests += [cloud.http_endpoint(SCHEDULER, pod).build_request("GET", "/health") for pod in pods]
    responses = cloud.send_all(requests * poll_count, len(requests))
    for response in responses:
        if response.status != 200:
            raise Unknown(f"cannot determine which scheduler is the leader: {response}")
    polls = []
    for start in range(0, len(responses), len(requests)):
        stored, *pages = responses[start : start + len(requests)]
        recorded = "".join(json.loads(text)["instance"] for text in decode_range_response(stored.body).values())
        claimants = [page.json_field("instance") for page in pages if page.json_field("leader")]
        polls.append(LeaderPoll(claimants, recorded))
    return polls


def poll_leaders(world: World, poll_count: int) -> list[LeaderPoll]:
    """Poll the schedulers and the database for the leader. Skip a scheduler that the scenario has frozen."""
    cloud, frozen = cloud_of(world), world.things.find(FrozenScheduler)
    return _poll_pods(
        cloud, [pod for pod in cloud.parts.ready_pods(SCHEDULER) if FrozenScheduler(pod.name) != frozen], poll_count
    )


def find_leader_pod(cloud: Cloud) -> Pod:
    """Return a scheduler pod that claims to be the leader. Raise Unknown if none does."""
    pods = cloud.parts.ready_pods(SCHEDULER)
    (poll,) = _poll_pods(cloud, pods, 1)
    if not poll.claimants:
        raise Unknown("no scheduler claims to be the leader")
    return next(pod for pod in pods if pod.name in poll.claimants)


def assert_single_leader(world: World, poll_count: int) -> None:
    """Raise Broken unless exactly one scheduler is the leader at every poll."""
    problems: list[str] = []
    for poll in poll_leaders(world, poll_count):
        problems.extend(poll.complaints())
    _SINGLE_LEADER.assert_now(dict.fromkeys(problems))  # without duplicates


def assert_new_leader(world: World, limit: float) -> None:
    """Raise Broken unless another scheduler becomes the leader within `limit` seconds."""
    _NEW_LEADER.assert_within(world, limit, lambda: poll_leaders(world, 1)[0].complaints())
