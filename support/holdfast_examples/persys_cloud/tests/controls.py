"""The controls of the cloud's Then steps: for each, a fake state on which it passes and one on which it fails."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from importlib import import_module
from types import ModuleType
from typing import Any

from holdfast_examples.persys_cloud.binding import checks
from holdfast_examples.persys_cloud.binding.access import certificates, decoys, github, signatures, turned_down
from holdfast_examples.persys_cloud.binding.access.decoys import Heard
from holdfast_examples.persys_cloud.binding.access.github import Told
from holdfast_examples.persys_cloud.binding.access.turned_down import Noted, TurnedDown
from holdfast_examples.persys_cloud.binding.operating import (
    announced,
    counts,
    leading,
    leaks,
    order_book,
    parts_at_work,
    room,
    servers,
    speed,
    trails,
)
from holdfast_examples.persys_cloud.binding.operating.leading import Leaders
from holdfast_examples.persys_cloud.binding.operating.leaks import Rounds
from holdfast_examples.persys_cloud.binding.operating.parts_at_work import Readiness
from holdfast_examples.persys_cloud.binding.operating.room import Lacking, Rush
from holdfast_examples.persys_cloud.binding.operating.servers import Joined
from holdfast_examples.persys_cloud.binding.operating.speed import Pages, Started
from holdfast_examples.persys_cloud.binding.workloads import (
    bystanders,
    hidden_commands,
    mishaps,
    ordering,
    printed,
    retries,
    sights,
    stories,
)
from holdfast_examples.persys_cloud.binding.workloads import details as detail_checks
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


def _patch_target(module: ModuleType, name: str) -> str:
    """Return the "module.name" string by which a control identifies the attribute to patch."""
    short_name = module.__name__.rpartition(".")[2]
    return f"{short_name}.{name}"


def _target(function: Callable[..., object]) -> str:
    """Return the "module.name" string by which a control identifies the function to patch."""
    return _patch_target(import_module(function.__module__), function.__name__)


_FAST_ATTEMPTS = [asked(0)]
_SINGLE_LEADER = Leaders(["s1"], "s1")
_EXPIRED = {"expired": 1}
_SIGN_IN = ["/login/oauth/authorize", "/login/oauth/access_token", "/user"]
_TOKEN = {"gho_0123456789abcdef": "token"}
_NO_ORDER: dict[str, dict[str, str]] = {_target(announced.new_order): {}}
_OUTCOMES = {_target(order_book.outcomes): {"w": {"ok"}, "x": {"fail"}}}
_NO_ROOM = [answer(409, error={"details": {"reasons": {"a": ["inactive"]}}})]
_SIZES = {"a": {"totalCpu": 4, "totalMemory": 4096}}
_HALF_SERVER_WORKLOAD = {"nodeId": "a", "resources": {"cpu_usage": 2, "memory_usage": 32}}


def _skip_fault_wait(module: ModuleType) -> dict[str, Any]:
    """Return a patch that makes a module skip its wait for the end of the fault."""
    return {_patch_target(module, checks.count_from_the_end.__name__): None}


def _port_outage(recovery_s: int) -> tuple[Any, float]:
    """Return the requests to a port that recovers after `recovery_s` seconds, and the time at which it failed."""
    return [asked(0.5, "fail"), asked(recovery_s - 0.1, "fail"), asked(recovery_s), asked(recovery_s + 2)], 0.0


def _validation_error(field: str) -> TurnedDown:
    """Return the rejection of an order that names this field as invalid."""
    return TurnedDown([answer(422, error={"details": {"fields": [{"field": field}]}})])


def _without_database(*, ready: bool) -> Readiness:
    """Return the readiness of a scheduler that has no database, next to a healthy one."""
    return Readiness([(pod("s3", ready=ready), answer(503, reason="no database"))], [pod("s1", ready=True)])


def _load_result(running: int) -> Started:
    """Return the result of a two-minute load test in which `running` workloads started and one did not."""
    return Started({"single": [""] * running + ["it does not run"]}, 2)


CONTROLS: dict[str, Control] = {
    "workloads that run": looked_at(_target(sights.look_at_running), [RUNS], [MOVED]),
    "workloads after a failure": looked_at(
        _target(sights.look_at_running), [RUNS], [MOVED], **_skip_fault_wait(checks)
    ),
    "status of a workload": looked_at(_target(sights.look_at_meant), [FAILED], [RUNS]),
    "status of several workloads": looked_at(
        _target(sights.look_at_meant), [RUNS], [RUNS, replace(RUNS, containers=[])]
    ),
    "status of jobs": looked_at(_target(sights.look_at_meant), [FAILED], [replace(FAILED, shown="Running")]),
    "course of a status": looked_at(_target(stories.look), [story(("Running", 2))], [story(("Running", 0))]),
    "remains of a workload": looked_at(_target(sights.remains), [], ["w still has a record"]),
    "settings of a workload": looked_at(_target(detail_checks.look), details(), details(Privileged=True)),
    "volume of a workload": looked_at(_target(detail_checks.read_volume), ("w", "w"), ("", "w")),
    "order that is repeated": looked_at(
        _target(ordering.look_at_repeated), Repeated([ACCEPTED], 1), Repeated([ACCEPTED] * 2, 1)
    ),
    "output of jobs": looked_at(_target(printed.look), [OUTPUT], [replace(OUTPUT, record_size=20_000)]),
    "port of a workload": looked_at(
        _target(mishaps.look_at_port), _port_outage(recovery_s=3), _port_outage(recovery_s=14)
    ),
    "repair of a workload": looked_at(
        _target(mishaps.look_at_repair), REPAIRED, replace(REPAIRED, engine_restarts=True)
    ),
    "former leading scheduler": looked_at(
        _target(mishaps.look_at_repair),
        REPAIRED,
        Later(REPAIRED, replace(REPAIRED, starts=3)),
        **_skip_fault_wait(mishaps),
        **{_patch_target(mishaps, "_TWO_CYCLES_S"): 0.05},
    ),
    "repair statistics": looked_at(
        _target(mishaps.look_at_statistics), COUNTED, replace(COUNTED, down={"Restart": [2.0]})
    ),
    "other workloads": looked_at(_target(bystanders.look), ALONE, Later(ALONE, replace(ALONE, events=[START, START]))),
    "attempts of a hopeless workload": looked_at(_target(retries.look), [0, 2, 4, 8, 14, 24], [0, 2, 4, 6, 8, 10]),
    "workload that was given up": looked_at(_target(retries.look), [0], Later([0], [0, 1]), GivenUp(1)),
    "workload that is started again": looked_at(_target(retries.look), [0, 1], [0], GivenUp(1)),
    "field with the mistake": thing(_validation_error("image"), _validation_error("name"), Mistaken(["image"])),
    "good orders beside faulty ones": thing(
        Flood(_FAST_ATTEMPTS, _FAST_ATTEMPTS, _FAST_ATTEMPTS),
        Flood(_FAST_ATTEMPTS, [asked(0, took=0.5)], _FAST_ATTEMPTS),
    ),
    "hidden commands": looked_at(_target(hidden_commands.look), Traces([], [], True), Traces(["a"], [], True)),
    "correct request beside": thing(
        TurnedDown([], [answer()]), TurnedDown([], [answer()], lambda: ["w was started 0 times"])
    ),
    "trace of a refusal": looked_at(
        _target(turned_down.look), Noted(_EXPIRED, _EXPIRED, _EXPIRED), Noted(_EXPIRED, _EXPIRED, {})
    ),
    "name of a customer of the cloud": looked_at(
        _target(certificates.look_at_names), (["anna"], "anna"), (["anna", "bob"], "anna")
    ),
    "false scheduler": looked_at(_target(decoys.look), Heard(2, []), Heard(2, [{"line": "P"}])),
    "commands of a scheduler": looked_at(_target(signatures.look), commands(), commands(b"other")),
    "repositories of a person": looked_at(_target(github.look_at_lists), (["a"], ["a"]), (["a"], ["a", "b"])),
    "calls at GitHub": looked_at(_target(github.look_at_calls), _SIGN_IN, [*_SIGN_IN, "/user"]),
    "secrets in answers": looked_at(
        _target(github.look_at_answers), Told([answer()], _TOKEN), Told([answer(told=list(_TOKEN))], _TOKEN)
    ),
    "part that cannot work": looked_at(
        _target(parts_at_work.look), _without_database(ready=False), _without_database(ready=True)
    ),
    "parts after a failure": looked_at(
        _target(parts_at_work.look_at_parts),
        [],
        ["the scheduler has 1 of 2 instances"],
        **_skip_fault_wait(parts_at_work),
    ),
    "list of schedulers": looked_at(
        _target(announced.look_at_list), LISTED, replace(LISTED, named={**LISTED.named, "s0": "10.0.0.9:8085"})
    ),
    "source of a gateway": looked_at(_target(announced.look_at_gateways), in_use(), in_use("fallback"), **_NO_ORDER),
    "source that is gone": looked_at(
        _target(announced.look_at_gateways),
        in_use(),
        in_use(address="10.0.0.9:8085"),
        **_NO_ORDER,
    ),
    "leading scheduler": looked_at(
        _target(leading.look), [_SINGLE_LEADER, _SINGLE_LEADER], [_SINGLE_LEADER, Leaders(["s1", "s2"], "s1")]
    ),
    "next leading scheduler": looked_at(_target(leading.look), [_SINGLE_LEADER], [Leaders([], "s0")]),
    "registration of a new server": looked_at(_target(servers.look_at_new), Joined([], 4, 6), Joined([], 12, 14)),
    "work of a new server": looked_at(_target(servers.look_at_new), Joined([], 4, 6), Joined([], 4, None)),
    "silent server": looked_at(_target(servers.look_at_silent), ("Inactive", []), ("Inactive", ["w"])),
    "workloads of a lost server": looked_at(_target(servers.look_at_lost), [MOVED], [RUNS]),
    "server that fits": looked_at(_target(room.look_at_choice), ({"the log": ["b"]}, "b"), ({"the log": ["a"]}, "b")),
    "reasons of each server": thing(
        Lacking(_NO_ROOM, {"a": ["inactive"]}), Lacking(_NO_ROOM, {"a": ["inactive"], "b": ["port_in_use"]})
    ),
    "large orders": thing(Rush({"a": 4, "b": 4}), Rush({"a": 4, "b": 3})),
    "room of a server": looked_at(
        _target(room.look_at_every_change),
        (_SIZES, [[_HALF_SERVER_WORKLOAD] * 2]),
        (_SIZES, [[_HALF_SERVER_WORKLOAD] * 3, [_HALF_SERVER_WORKLOAD]]),
    ),
    "spread of workloads": looked_at(_target(room.look_at_spread), {"a": 17, "b": 13}, {"a": 18, "b": 12}),
    "orders accepted so far": looked_at(
        _target(order_book.look), BOOK, replace(BOOK, records=[]), **_skip_fault_wait(order_book), **_OUTCOMES
    ),
    "orders as they were told": looked_at(
        _target(order_book.look), BOOK, replace(BOOK, records=["w", "x"]), **_OUTCOMES
    ),
    "answers to orders": looked_at(_target(order_book.look_at_answers), _FAST_ATTEMPTS, [asked(0, took=6)]),
    "refusals of orders": looked_at(
        _target(order_book.look_at_answers), [asked(0, "fail", status=503, error='{"code": 1}')], _FAST_ATTEMPTS
    ),
    "success of each kind": looked_at(_target(speed.look_at_started), _load_result(21), _load_result(19)),
    "workloads a minute": looked_at(_target(speed.look_at_started), _load_result(21), _load_result(20)),
    "pages of the gateway": thing(
        Pages({"a": _FAST_ATTEMPTS}), Pages({"a": _FAST_ATTEMPTS * 100, "b": [asked(0, took=2)]})
    ),
    "level of use": looked_at(
        _target(leaks.level), level(84), level(85), Rounds(level(), [level().sample, level(at=2).sample])
    ),
    "last orders": thing(Rounds(level(), [], [1.0] * 50 + [1.1] * 50), Rounds(level(), [], [1.0] * 50 + [1.3] * 50)),
    "figures of the cloud": looked_at(_target(counts.look), comparison(), comparison(counted=4)),
    "series of the cloud": looked_at(_target(counts.look), comparison(), comparison("hf-1")),
    "course of an order": looked_at(_target(trails.look), trail(), trail(placed_at=3)),
}
