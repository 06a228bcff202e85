"""Runs scenarios without a cluster: the real step code and the real observer, against a fake shop on loopback."""

from __future__ import annotations

import base64
import json
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from unittest.mock import patch
from urllib.parse import urlsplit

import yaml
from behave.model import Table
from hamcrest import equal_to

from holdfast.base.settings import settings_from
from holdfast.checks.web import customers, read_back, visitors
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.journeys import records, repeated
from holdfast.observer import run
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.profiles import Profile
from holdfast.scenario.traffic import traffic_guard
from holdfast.scenario.world import World
from holdfast.verdicts.ledger import LedgerVerdict
from support.tests.controls.control import fake
from support.tests.fakes.config_maps import ConfigMaps
from support.tests.fakes.kubelet_fake import real_agent
from support.tests.fakes.platforms import on_cluster
from support.tests.journeys.shop import PASSWORDS, Shop, running_shop

RATE = 30.0  # attempts a second
WITHIN_S = 60.0
SECRETS = {"clerk": {"password": PASSWORDS["clerk"], "former": "what-it-once-was"}, "passwords": {**PASSWORDS}}

# The actions of the first journey in the manual.
API = yaml.safe_load("""
signs in:
  post: /api/login
  json: {user: clerk, password: "{secret:clerk/password}"}
  keep: {token: $.access}
  then_send: {Authorization: "Bearer {token}"}
orders {pieces} ring(s):
  post: /api/orders
  json: {reference: "{id}", quantity: "{pieces}"}
  expect: {status: 201}
  keep: {order: $.id}
  confirmed_by: sees the order
  undone_by: cancels the order
sees the order:
  get: /api/orders?reference={id}
  expect: {json: {"$[0].quantity": "{pieces}"}}
cancels the order:
  delete: /api/orders/{order}
""")
FORMS = yaml.safe_load("""
signs in:
  submit: /login/
  form: {user: clerk, password: "{secret:clerk/password}"}
orders {pieces} ring(s):
  submit: /orders/new
  form: {reference: "{id}", quantity: "{pieces}"}
  keep: {order: {header: Location, regex: '/orders/(\\d+)'}}
  confirmed_by: sees the order
  undone_by: cancels the order
sees the order:
  get: /orders?q={id}
  expect: {contains: ">{id}<"}
cancels the order:
  delete: /api/orders/{order}
""")
ORDERS = "orders {pieces} ring(s)"


def with_action_keys(actions: Mapping[str, Any], name: str, **keys: Any) -> dict[str, Any]:
    """Return a copy of the actions with these keys set in the action `name`. A value of None removes the key."""
    return {**actions, name: {key: value for key, value in {**actions[name], **keys}.items() if value is not None}}


class Cluster:
    """A fake cluster with the test Secrets, and one observer pod that listens on a loopback port."""

    travel_s = 0.0

    def __init__(self, port: int) -> None:
        self._port, self.config_maps = port, ConfigMaps()

    def unrecorded(self) -> ConfigMaps:
        return self.config_maps

    def list(self, kind: str, *_: Any, **__: Any) -> Any:
        ready = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        if kind != "pods":
            return []
        return [{"metadata": {"name": "agent"}, "spec": {"nodeName": "one"}, "status": ready}]

    def get(self, _: str, name: str, __: str) -> Any:
        return {"data": {key: base64.b64encode(value.encode()) for key, value in SECRETS.get(name, {}).items()}}

    def proxy(self, *call: Any) -> tuple[int, bytes]:
        method, path, body = call[3:6]
        connection = HTTPConnection("127.0.0.1", self._port, timeout=120)  # long, because the test host may be busy
        try:
            connection.request(method, f"/{path}", None if body is None else json.dumps(body))
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()


@dataclass
class Scenario:
    """Calls the code behind the journey steps, as a feature file would."""

    world: World

    def does(self, who: str, text: str, *table: list[str], within: float = 0.0) -> None:
        """Perform the actions in `text` once, as the customer `who`."""
        customers.assert_actions_succeed(
            self.world, who, text, Table(table[0], rows=table[1:]) if table else None, within
        )

    def repeats(self, who: str, text: str, *table: list[str]) -> None:
        """Start traffic that repeats the actions in `text`, as the customer `who`."""
        customers.repeat_actions(self.world, who, text, Table(table[0], rows=table[1:]) if table else None)

    def start_default_traffic(self, activity: str) -> Any:
        """Start and return the traffic of the step "customers are <activity>"."""
        traffic_guard.start_traffic(self.world, self.world.installation.customers(activity))
        return self.world.traffic

    def wait_for_successes(self, more: int = 5) -> None:
        """Wait until `more` further attempts have succeeded."""
        traffic = self.world.traffic
        traffic.run.wait_confirmed(more, traffic.leading, WITHIN_S, traffic.run.mark("now"))

    def wait_for_attempts(self, more: int = 5) -> None:
        """Wait until `more` further attempts have finished, with any outcome."""
        traffic = self.world.traffic
        since = traffic.run.mark("now")

        def enough() -> bool:
            return (
                sum(attempt.start > since and attempt.outcome != "open" for attempt in traffic.run.attempts()) >= more
            )

        traffic.run._wait(enough, equal_to(True), WITHIN_S, "Attempts must be made")

    def errors(self) -> set[str]:
        """Stop the traffic, and return the error messages of its failed attempts."""
        return {attempt.error for attempt in self.world.traffic.stop().attempts() if not attempt.ok}

    def ledger(self) -> LedgerVerdict:
        """Read the writes back, and return the verdict on lost, duplicated and altered records."""
        traffic = self.world.traffic
        return read_back.read(
            fake(traffic=traffic, stop_all=traffic.stop_all, fault_started_at=traffic.run.marks.get("now", 0.0))
        )

    def run_clean_ups(self) -> list[str]:
        """Run the scenario's clean-ups, and return their error messages."""
        return [str(result.error) for result in self.world.clean_ups.run() if result.error]


@dataclass
class Lab:
    """Creates profiles and scenarios that target the fake shop."""

    shop: Shop
    cluster: Any
    folder: Path
    scenarios: list[Scenario]

    def profile(self, actions: Mapping[str, Any] | None = None, **more: Any) -> Profile:
        site = {"url": f"http://127.0.0.1:{self.shop.port}", "actions": actions or {}, **more}
        allow = {"test_data": {urlsplit(site["url"]).hostname: "Only tests use this shop."}}
        return Profile.model_validate(
            {"promises": ["web"], "cluster": {"namespace": "x"}, "web": {"shop": site}, "allow": allow}
        )

    def scenario(self, actions: Mapping[str, Any] | None = None, **more: Any) -> Scenario:
        return self.scenario_of(self.profile(actions, **more))

    def scenario_of(self, profile: Profile) -> Scenario:
        observer = ClusterObserver(self.cluster, "r7")
        suite = fake(cluster=self.cluster, profile=profile, run="r7", settings=settings_from({}))
        suite.platform = on_cluster(self.cluster)
        suite.observer, suite.check_lease = lambda: observer, lambda: None
        suite.faults = fake(cached_value=None)
        world = World(suite, "wb")
        world.installation = GenericSystem(world)
        self.scenarios.append(Scenario(world))
        return self.scenarios[-1]


@contextmanager
def laboratory(folder: Path) -> Iterator[Lab]:
    """Start the fake shop and the observer, with a higher request rate and shorter waits than in a real run."""
    quick = {name: (begin, RATE) for name, (begin, _) in visitors.TRAFFIC_KINDS.items()}
    with (
        running_shop() as shop,
        real_agent(folder) as port,
        patch.object(visitors, "JOURNEY_RATE", RATE),
        patch.object(visitors, "TRAFFIC_KINDS", quick),
        patch.object(records, "VISIBILITY_TIMEOUT_S", 0.05),
        patch.object(run, "JOURNAL_POLL_S", 0.02),
        patch.object(repeated, "VISIBILITY_TIMEOUT_S", 0.05),
        patch.object(read_back, "VISIBILITY_TIMEOUT_S", 0.05),
    ):
        lab = Lab(shop, Cluster(port), folder, [])
        try:
            yield lab
        finally:
            for scenario in lab.scenarios:
                if traffic := scenario.world.find_traffic():
                    traffic.stop_all()
