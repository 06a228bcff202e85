"""Controls of the cloud: each sentence over witnesses that agree, and over one that breaks its promise."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from holdfast_examples.persys_cloud.binding.access.decoys import Heard
from holdfast_examples.persys_cloud.binding.access.github import Told
from holdfast_examples.persys_cloud.binding.access.turned_down import Noted, TurnedDown
from holdfast_examples.persys_cloud.binding.operating.leading import Leaders
from holdfast_examples.persys_cloud.binding.operating.leaks import Rounds
from holdfast_examples.persys_cloud.binding.operating.parts_at_work import Readiness
from holdfast_examples.persys_cloud.binding.operating.room import Lacking, Rush
from holdfast_examples.persys_cloud.binding.operating.servers import Joined
from holdfast_examples.persys_cloud.binding.operating.speed import Pages, Started
from holdfast_examples.persys_cloud.binding.workloads.faulty import Flood, Mistaken
from holdfast_examples.persys_cloud.binding.workloads.hidden_commands import Traces
from holdfast_examples.persys_cloud.binding.workloads.ordering import Repeated
from holdfast_examples.persys_cloud.binding.workloads.retries import GivenUp
from holdfast_examples.persys_cloud.tests.sights import (
    ACCEPTED,
    ALONE,
    BOOK,
    COUNTED,
    FAILED,
    LISTED,
    MOVED,
    OUTPUT,
    REPAIRED,
    RUNS,
    START,
    answer,
    asked,
    commands,
    comparison,
    details,
    in_use,
    level,
    pod,
    story,
    trail,
)
from support.tests.controls.control import Control, Later, looked_at, thing

_QUICK, _LEADS, _EXPIRED = [asked(0)], Leaders(["s1"], "s1"), {"expired": 1}
_SIGN_IN, _TOKEN = ["/login/oauth/authorize", "/login/oauth/access_token", "/user"], {"gho_0123456789abcdef": "token"}
_NO_ORDER: dict[str, dict[str, str]] = {"announced.new_order": {}}
_OUTCOMES = {"order_book.outcomes": {"w": {"ok"}, "x": {"fail"}}}
_NO_ROOM = [answer(409, error={"details": {"reasons": {"a": ["inactive"]}}})]
_SIZES = {"a": {"totalCpu": 4, "totalMemory": 4096}}
_HALF = {"nodeId": "a", "resources": {"cpu_usage": 2, "memory_usage": 32}}


def _over(module: str) -> dict[str, Any]:
    """The failure has ended already."""
    return {f"{module}.count_from_the_end": None}


def _port(back: int) -> tuple[Any, float]:
    return [asked(0.5, "fail"), asked(back - 0.1, "fail"), asked(back), asked(back + 2)], 0.0


def _refusal(field: str) -> TurnedDown:
    return TurnedDown([answer(422, error={"details": {"fields": [{"field": field}]}})])


def _unable(*, ready: bool) -> Readiness:
    return Readiness([(pod("s3", ready=ready), answer(503, reason="no database"))], [pod("s1", ready=True)])


def _started(running: int) -> Started:
    """So many and one that does not run, in two minutes."""
    return Started({"single": [""] * running + ["it does not run"]}, 2)


CONTROLS: dict[str, Control] = {
    "workloads that run": looked_at("sights.look_at_running", [RUNS], [MOVED]),
    "workloads after a failure": looked_at("sights.look_at_running", [RUNS], [MOVED], **_over("checks")),
    "status of a workload": looked_at("sights.look_at_meant", [FAILED], [RUNS]),
    "status of several workloads": looked_at("sights.look_at_meant", [RUNS], [RUNS, replace(RUNS, containers=[])]),
    "status of jobs": looked_at("sights.look_at_meant", [FAILED], [replace(FAILED, shown="Running")]),
    "course of a status": looked_at("stories.look", [story(("Running", 2))], [story(("Running", 0))]),
    "remains of a workload": looked_at("sights.remains", [], ["w still has a record"]),
    "settings of a workload": looked_at("details.look", details(), details(Privileged=True)),
    "volume of a workload": looked_at("details.read_volume", ("w", "w"), ("", "w")),
    "order that is repeated": looked_at(
        "ordering.look_at_repeated", Repeated([ACCEPTED], 1), Repeated([ACCEPTED] * 2, 1)
    ),
    "output of jobs": looked_at("printed.look", [OUTPUT], [replace(OUTPUT, record_size=20_000)]),
    "port of a workload": looked_at("mishaps.look_at_port", _port(back=3), _port(back=14)),
    "repair of a workload": looked_at("mishaps.look_at_repair", REPAIRED, replace(REPAIRED, engine_restarts=True)),
    "former leading scheduler": looked_at(
        "mishaps.look_at_repair",
        REPAIRED,
        Later(REPAIRED, replace(REPAIRED, starts=3)),
        **_over("mishaps"),
        **{"mishaps._TWO_CYCLES_S": 0.05},
    ),
    "repair statistics": looked_at("mishaps.look_at_statistics", COUNTED, replace(COUNTED, down={"Restart": [2.0]})),
    "other workloads": looked_at("bystanders.look", ALONE, Later(ALONE, replace(ALONE, events=[START, START]))),
    "attempts of a hopeless workload": looked_at("retries.look", [0, 2, 4, 8, 14, 24], [0, 2, 4, 6, 8, 10]),
    "workload that was given up": looked_at("retries.look", [0], Later([0], [0, 1]), GivenUp(1)),
    "workload that is started again": looked_at("retries.look", [0, 1], [0], GivenUp(1)),
    "field with the mistake": thing(_refusal("image"), _refusal("name"), Mistaken(["image"])),
    "good orders beside faulty ones": thing(Flood(_QUICK, _QUICK, _QUICK), Flood(_QUICK, [asked(0, took=0.5)], _QUICK)),
    "hidden commands": looked_at("hidden_commands.look", Traces([], [], True), Traces(["a"], [], True)),
    "correct request beside": thing(
        TurnedDown([], [answer()]), TurnedDown([], [answer()], lambda: ["w was started 0 times"])
    ),
    "trace of a refusal": looked_at(
        "turned_down.look", Noted(_EXPIRED, _EXPIRED, _EXPIRED), Noted(_EXPIRED, _EXPIRED, {})
    ),
    "name of a customer of the cloud": looked_at(
        "certificates.look_at_names", (["anna"], "anna"), (["anna", "bob"], "anna")
    ),
    "false scheduler": looked_at("decoys.look", Heard(2, []), Heard(2, [{"line": "P"}])),
    "commands of a scheduler": looked_at("signatures.look", commands(), commands(b"other")),
    "repositories of a person": looked_at("github.look_at_lists", (["a"], ["a"]), (["a"], ["a", "b"])),
    "calls at GitHub": looked_at("github.look_at_calls", _SIGN_IN, [*_SIGN_IN, "/user"]),
    "secrets in answers": looked_at(
        "github.look_at_answers", Told([answer()], _TOKEN), Told([answer(told=list(_TOKEN))], _TOKEN)
    ),
    "part that cannot work": looked_at("parts_at_work.look", _unable(ready=False), _unable(ready=True)),
    "parts after a failure": looked_at(
        "parts_at_work.look_at_parts", [], ["the scheduler has 1 of 2 instances"], **_over("parts_at_work")
    ),
    "list of schedulers": looked_at(
        "announced.look_at_list", LISTED, replace(LISTED, named={**LISTED.named, "s0": "10.0.0.9:8085"})
    ),
    "source of a gateway": looked_at("announced.look_at_gateways", in_use(), in_use("fallback"), **_NO_ORDER),
    "source that is gone": looked_at(
        "announced.look_at_gateways",
        in_use(),
        in_use(address="10.0.0.9:8085"),
        **_NO_ORDER,
    ),
    "leading scheduler": looked_at("leading.look", [_LEADS, _LEADS], [_LEADS, Leaders(["s1", "s2"], "s1")]),
    "next leading scheduler": looked_at("leading.look", [_LEADS], [Leaders([], "s0")]),
    "registration of a new server": looked_at("servers.look_at_new", Joined([], 4, 6), Joined([], 12, 14)),
    "work of a new server": looked_at("servers.look_at_new", Joined([], 4, 6), Joined([], 4, None)),
    "silent server": looked_at("servers.look_at_silent", ("Inactive", []), ("Inactive", ["w"])),
    "workloads of a lost server": looked_at("servers.look_at_lost", [MOVED], [RUNS]),
    "server that fits": looked_at("room.look_at_choice", ({"the log": ["b"]}, "b"), ({"the log": ["a"]}, "b")),
    "reasons of each server": thing(
        Lacking(_NO_ROOM, {"a": ["inactive"]}), Lacking(_NO_ROOM, {"a": ["inactive"], "b": ["port_in_use"]})
    ),
    "large orders": thing(Rush({"a": 4, "b": 4}), Rush({"a": 4, "b": 3})),
    "room of a server": looked_at(
        "room.look_at_every_change", (_SIZES, [[_HALF] * 2]), (_SIZES, [[_HALF] * 3, [_HALF]])
    ),
    "spread of workloads": looked_at("room.look_at_spread", {"a": 17, "b": 13}, {"a": 18, "b": 12}),
    "orders accepted so far": looked_at(
        "order_book.look", BOOK, replace(BOOK, records=[]), **_over("order_book"), **_OUTCOMES
    ),
    "orders as they were told": looked_at("order_book.look", BOOK, replace(BOOK, records=["w", "x"]), **_OUTCOMES),
    "answers to orders": looked_at("order_book.look_at_answers", _QUICK, [asked(0, took=6)]),
    "refusals of orders": looked_at(
        "order_book.look_at_answers", [asked(0, "fail", status=503, error='{"code": 1}')], _QUICK
    ),
    "success of each kind": looked_at("speed.look_at_started", _started(21), _started(19)),
    "workloads a minute": looked_at("speed.look_at_started", _started(21), _started(20)),
    "pages of the gateway": thing(Pages({"a": _QUICK}), Pages({"a": _QUICK * 100, "b": [asked(0, took=2)]})),
    "level of use": looked_at(
        "leaks.level", level(84), level(85), Rounds(level(), [level().sample, level(at=2).sample])
    ),
    "last orders": thing(Rounds(level(), [], [1.0] * 50 + [1.1] * 50), Rounds(level(), [], [1.0] * 50 + [1.3] * 50)),
    "figures of the cloud": looked_at("counts.look", comparison(), comparison(counted=4)),
    "series of the cloud": looked_at("counts.look", comparison(), comparison("hf-1")),
    "course of an order": looked_at("trails.look", trail(), trail(placed_at=3)),
}
