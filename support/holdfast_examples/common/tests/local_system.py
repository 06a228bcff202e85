"""Runs the shipped scenarios, with their real steps and the observer's code, against local processes."""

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
from ref_testing import LOOPBACK_IP

from holdfast.base.cleaning import raise_cleanup_errors
from holdfast.base.errors import Skipped
from holdfast.base.limits import Limits
from holdfast.language import vocabulary
from holdfast.observer.agent.queries import run_query
from holdfast.observer.observer import SingleObserver
from holdfast.profiles import Profile
from holdfast.runner.installations import installation_for
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.suite import OncePerRun
from holdfast.scenario.world import World
from support.tests.controls.control import fake
from support.tests.fakes.config_maps import ConfigMaps
from support.tests.fakes.platforms import on_cluster

Json = dict[str, Any]
# Takes a query and its response, and returns what a deployment without the example's extra capabilities would respond.
ResponseFilter = Callable[[Json, Json], Json]
PASSED = "passed"


@pytest.fixture(scope="module", autouse=True)
def shipped_steps() -> Iterator[None]:
    """Load the shipped steps. A test file that runs scenarios must import this fixture."""
    with vocabulary.all_steps_loaded():
        yield


class LocalObserver(SingleObserver):
    """An observer that runs in this process.

    It reaches only `ports`, which maps "<Service>:<port>" to a local port.
    """

    def __init__(self, ports: Mapping[str, int], without: ResponseFilter) -> None:
        self._ports, self._filter_response = ports, without

    def ask_several(self, questions: Sequence[Mapping[str, Any]], at_once: int, within: float) -> list[Json]:
        """Run the queries, and return their responses.

        Ignore `within`, because a busy test machine is not an outage.
        """
        local_queries = [self._redirect(dict(query)) for query in questions]
        responses = asyncio.run(
            run_query({"kind": "several", "questions": local_queries, "at_once": at_once, "within": 30})
        )["answers"]
        json_responses = json.loads(json.dumps(responses, default=str))
        return [
            self._filter_response(dict(query), response)
            for query, response in zip(questions, json_responses, strict=True)
        ]

    def _ask(self, question: Json, within: float, node: str | None) -> Json:
        return self.ask_several([question], 1, within)[0]

    def _redirect(self, query: Json) -> Json:
        """Return a copy of a query that targets the local port instead of the cluster address."""
        if "url" not in query:
            return query | {"host": LOOPBACK_IP, "port": self._local_port(query["host"], query["port"])}
        url = urlsplit(query["url"])
        return query | {
            "url": url._replace(netloc=f"{LOOPBACK_IP}:{self._local_port(str(url.hostname), url.port)}").geturl()
        }

    def _local_port(self, host: str, port: int | None) -> int:
        return self._ports[f"{host.partition('.')[0]}:{port}"]


@dataclass
class LocalSystem:
    """An example system made of local processes. Each workload has one fake pod, named after its Service."""

    ports: Mapping[str, int]
    programs: Mapping[str, Program]  # by Service, for their logs
    secrets: Mapping[str, str]  # <secret>/<key> -> value
    settings: Mapping[str, str] = field(default_factory=dict)  # the data of every ConfigMap

    def begin(self, profile: Profile, without: ResponseFilter = lambda _, answer: answer) -> World:
        """Create the world for one scenario. Every response passes through `without`."""
        observer = LocalObserver(self.ports, without)
        cluster = fake(
            unrecorded=ConfigMaps,
            now=lambda: datetime.now(UTC),
            get=lambda *_: {"data": self.settings},
            logs=lambda _, pod, *__, **___: self.programs[pod].log(),
        )
        suite = fake(
            profile=profile,
            cluster=cluster,
            platform=on_cluster(cluster),
            run="near",
            observer=lambda: observer,
            once=OncePerRun(),
        )
        suite.limits, suite.check_lease = Limits(), lambda: None
        world = World(suite, "near")
        system: Any = installation_for(world)

        def pods(workload: str) -> list[Pod]:
            name = next(iter(profile.entry(workload).services))
            return [
                Pod(name, name, name, "here", ready=True, revision="", labels={}, restarts=0, leaving=False, problem="")
            ]

        system.parts = fake(pods=pods, ready_pods=pods)
        system.secret = lambda reference: reference and self.secrets[reference]
        world.installation = system
        return world

    def play(self, scenario: Any, profile: Profile, without: ResponseFilter = lambda _, answer: answer) -> str:
        """Run a scenario regardless of its tags.

        Return PASSED, or the reason why a step skipped it. Errors propagate.
        """
        world = self.begin(profile, without)
        try:
            for step in scenario.all_steps:
                match = registry.find_match(step)
                arguments = {argument.name: argument.value for argument in match.arguments}
                match.func(fake(world=world, table=step.table), **arguments)
        except Skipped as skipped:
            return str(skipped)
        finally:
            raise_cleanup_errors(world.clean_ups.run())
        return PASSED
