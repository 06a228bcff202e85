"""Plays shipped scenarios, with their real steps and the observer's own code, against processes on this machine."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any
from urllib.parse import urlsplit

import pytest
from behave.step_registry import registry
from ref_processes import Program
from ref_testing import HERE

from holdfast.base.cleaning import raise_first
from holdfast.base.errors import Skipped
from holdfast.base.limits import Limits
from holdfast.observer.agent.queries import ask
from holdfast.observer.observer import Observer
from holdfast.profiles import Profile
from holdfast.runner import vocabulary
from holdfast.runner.installations import installation_for
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.suite import Once
from holdfast.scenario.world import World
from support.tests.controls.control import fake
from support.tests.fakes.config_maps import ConfigMaps

Json = dict[str, Any]
# Makes of a question's answer what a deployment without the example's doors would give.
Without = Callable[[Json, Json], Json]
PASSED = "passed"


@pytest.fixture(scope="module", autouse=True)
def shipped_steps() -> Iterator[None]:
    """A test file that plays scenarios imports this."""
    with vocabulary.everything():
        yield


class Routed(Observer):
    """Asks from this process. `ports`: "<Service or workload>:<port>" -> the port here; nothing else is reached."""

    def __init__(self, ports: Mapping[str, int], without: Without) -> None:
        self._ports, self._without = ports, without

    def ask_several(self, questions: Sequence[Mapping[str, Any]], at_once: int, within: float) -> list[Json]:
        """See Observer. A busy machine is no outage, so every answer is waited for."""
        here = [self._here(dict(one)) for one in questions]
        came = asyncio.run(ask({"kind": "several", "questions": here, "at_once": at_once, "within": 30}))["answers"]
        plain = json.loads(json.dumps(came, default=str))
        return [self._without(dict(one), answer) for one, answer in zip(questions, plain, strict=True)]

    def _ask(self, question: Json, within: float, node: str | None) -> Json:
        return self.ask_several([question], 1, within)[0]

    def _here(self, question: Json) -> Json:
        if "url" not in question:
            return question | {"host": HERE, "port": self._port(question["host"], question["port"])}
        url = urlsplit(question["url"])
        return question | {"url": url._replace(netloc=f"{HERE}:{self._port(str(url.hostname), url.port)}").geturl()}

    def _port(self, host: str, port: int | None) -> int:
        return self._ports[f"{host.partition('.')[0]}:{port}"]


@dataclass
class NearSystem:
    """Each workload has one pod, whose name and address are the name of its Service."""

    ports: Mapping[str, int]
    programs: Mapping[str, Program]  # by Service, for their logs
    secrets: Mapping[str, str]  # <secret>/<key> -> value
    settings: Mapping[str, str] = field(default_factory=dict)  # what any ConfigMap holds

    def begin(self, profile: Profile, without: Without = lambda _, answer: answer) -> World:
        """A scenario's world."""
        observer = Routed(self.ports, without)
        cluster = fake(
            unrecorded=ConfigMaps,
            now=lambda: datetime.now(UTC),
            get=lambda *_: {"data": self.settings},
            logs=lambda _, pod, *__, **___: self.programs[pod].log(),
        )
        suite = fake(profile=profile, cluster=cluster, run="near", observer=lambda: observer, once=Once())
        suite.limits, suite.check_lease = Limits(), lambda: None
        world = World(suite, "near")
        system: Any = installation_for(world)

        def pods(part: str) -> list[Pod]:
            name = next(iter(profile.entry(part).services))
            return [
                Pod(name, name, name, "here", ready=True, revision="", labels={}, restarts=0, leaving=False, trouble="")
            ]

        system.parts, system.secret = fake(pods=pods, ready_pods=pods), lambda place: place and self.secrets[place]
        world.installation = system
        return world

    def play(self, scenario: Any, profile: Profile, without: Without = lambda _, answer: answer) -> str:
        """PASSED, or the reason for which a step has skipped it, whatever its tags say. Raises what a step raises."""
        world = self.begin(profile, without)
        try:
            for step in scenario.all_steps:
                match = registry.find_match(step)
                match.func(fake(world=world, table=step.table), **{one.name: one.value for one in match.arguments})
        except Skipped as skipped:
            return str(skipped)
        finally:
            raise_first(world.clean_ups.run())
        return PASSED
