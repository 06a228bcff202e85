"""A scenario without a cluster: the real steps' code and the real agent, before the shop on loopback."""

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

import yaml
from behave.model import Table
from hamcrest import equal_to

from holdfast.base.settings import settings_from
from holdfast.checks.web import customers, read_back, visitors
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.journeys import records, repeated
from holdfast.observer import run
from holdfast.observer.observer import Observer
from holdfast.profiles import Profile
from holdfast.scenario.traffic import traffic_guard
from holdfast.scenario.world import World
from holdfast.verdicts.ledger import LedgerVerdict
from support.tests.controls.control import fake
from support.tests.fakes.config_maps import ConfigMaps
from support.tests.fakes.kubelet_fake import real_agent
from support.tests.journeys.shop import PASSWORDS, Shop, opened

RATE = 30.0  # attempts a second
WITHIN_S = 60.0
SECRETS = {"clerk": {"password": PASSWORDS["clerk"], "former": "what-it-once-was"}, "passwords": {**PASSWORDS}}

# Those of the manual's first journey.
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


def changed(actions: Mapping[str, Any], name: str, **keys: Any) -> dict[str, Any]:
    """With these keys in one action; None takes one away."""
    return {**actions, name: {key: one for key, one in {**actions[name], **keys}.items() if one is not None}}


class Cluster:
    """One node with the agent at this port, and the Secrets."""

    travel_s = 0.0

    def __init__(self, port: int) -> None:
        self._port, self.own = port, ConfigMaps()

    def unrecorded(self) -> ConfigMaps:
        return self.own

    def list(self, kind: str, *_: Any, **__: Any) -> Any:
        ready = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        return [{"metadata": {"name": "agent"}, "spec": {"nodeName": "one"}, "status": ready}] * (kind == "pods")

    def get(self, _: str, name: str, __: str) -> Any:
        return {"data": {key: base64.b64encode(one.encode()) for key, one in SECRETS.get(name, {}).items()}}

    def proxy(self, *call: Any) -> tuple[int, bytes]:
        method, path, body = call[3:6]
        line = HTTPConnection("127.0.0.1", self._port, timeout=120)  # s; a busy machine is no lost node
        try:
            line.request(method, f"/{path}", None if body is None else json.dumps(body))
            answer = line.getresponse()
            return answer.status, answer.read()
        finally:
            line.close()


@dataclass
class Scenario:
    world: World

    def does(self, who: str, text: str, *table: list[str], within: float = 0.0) -> None:
        customers.demand_done(self.world, who, text, Table(table[0], rows=table[1:]) if table else None, within)

    def repeats(self, who: str, text: str, *table: list[str]) -> None:
        customers.repeat(self.world, who, text, Table(table[0], rows=table[1:]) if table else None)

    def comes(self, how: str) -> Any:
        """As in the shipped promises."""
        traffic_guard.start_traffic(self.world, self.world.installation.customers(how))
        return self.world.traffic

    def served(self, more: int = 5) -> None:
        """Waits for so many more attempts that succeed."""
        going = self.world.traffic
        going.run.wait_confirmed(more, going.leading, WITHIN_S, going.run.mark("now"))

    def tried(self, more: int = 5) -> None:
        """Waits for so many more attempts, however they end."""
        going = self.world.traffic
        since = going.run.mark("now")

        def enough() -> bool:
            return sum(one.start > since and one.outcome != "open" for one in going.run.attempts()) >= more

        going.run._wait(enough, equal_to(True), WITHIN_S, "Attempts must be made")

    def errors(self) -> set[str]:
        """The error texts of the journal."""
        return {one.error for one in self.world.traffic.stop().attempts() if not one.ok}

    def ledger(self) -> LedgerVerdict:
        going = self.world.traffic
        return read_back.read(fake(traffic=going, stop_all=going.stop_all, fault=going.run.marks.get("now", 0.0)))

    def ends(self) -> list[str]:
        """What the clean-ups could not do."""
        return [str(one.error) for one in self.world.clean_ups.run() if one.error]


@dataclass
class Lab:
    shop: Shop
    cluster: Any
    folder: Path
    begun: list[Scenario]

    def profile(self, actions: Mapping[str, Any] | None = None, **more: Any) -> Profile:
        site = {"url": f"http://127.0.0.1:{self.shop.port}", "actions": actions or {}, **more}
        return Profile.model_validate({"promises": ["web"], "cluster": {"namespace": "x"}, "web": {"shop": site}})

    def scenario(self, actions: Mapping[str, Any] | None = None, **more: Any) -> Scenario:
        return self.scenario_of(self.profile(actions, **more))

    def scenario_of(self, profile: Profile) -> Scenario:
        observer = Observer(self.cluster, "r7")
        suite = fake(cluster=self.cluster, profile=profile, run="r7", settings=settings_from({}))
        suite.observer, suite.check_lease = lambda: observer, lambda: None
        suite.faults = fake(made=None)
        world = World(suite, "wb")
        world.installation = GenericSystem(world)
        self.begun.append(Scenario(world))
        return self.begun[-1]


@contextmanager
def laboratory(folder: Path) -> Iterator[Lab]:
    """Traffic is quicker there, and waits are shorter."""
    quick = {name: (begin, RATE) for name, (begin, _) in visitors.DOING.items()}
    with (
        opened() as shop,
        real_agent(folder) as port,
        patch.object(repeated, "RATE", RATE),
        patch.object(visitors, "DOING", quick),
        patch.object(records, "SHOWN_S", 0.05),
        patch.object(run, "LOOK_S", 0.02),
        patch.object(repeated, "SHOWN_S", 0.05),
        patch.object(read_back, "SHOWN_S", 0.05),
    ):
        lab = Lab(shop, Cluster(port), folder, [])
        try:
            yield lab
        finally:
            for one in lab.begun:
                if going := one.world.find_traffic():
                    going.stop_all()
