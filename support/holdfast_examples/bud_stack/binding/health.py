"""One check of the whole platform: each part does a piece of its real work, whatever its status page says."""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast import (
    Broken,
    ComplaintMatcher,
    HttpRequest,
    HttpResponse,
    SqlError,
    World,
    attach_table,
    without_complaints,
)
from holdfast_examples.bud_stack.binding import platform
from holdfast_examples.bud_stack.binding.checks import not_accepted
from holdfast_examples.bud_stack.binding.platform import Platform, bearing, platform_of
from holdfast_examples.bud_stack.binding.work.forms import ORDINARY
from holdfast_examples.common.binding import stores
from holdfast_examples.common.binding.doors import demand_open

Check = Callable[[Platform], Sequence[str]]


def _tells(answer: HttpResponse, place: str) -> Sequence[str]:
    return not_accepted([answer]) or (
        [f"{answer.path} does not tell {place}"] if answer.json_field(place) is None else []
    )


def _inside(part: str, asked: str, place: str, body: Any = None) -> Check:
    method, path = asked.split()
    return lambda system: _tells(system.inside(part).ask(system.as_service(HttpRequest(method, path, body))), place)


def _gateway(system: Platform) -> Sequence[str]:
    key = system.new_key(system.customer)["key"]
    return _tells(system.service(platform.GATEWAY).ask(bearing(key, "GET /v1/models")), "data")


def _database(system: Platform) -> Sequence[str]:
    newest = "SELECT max(version) AS version FROM schema_migrations"
    found = {
        name: system.rows(newest, database=name)[0]["version"]
        for name in system.own.schemas
        if system.own.platform_tables
    }
    behind = [
        f"{name} has the schema {has} instead of {system.own.schemas[name]}"
        for name, has in found.items()
        if has != system.own.schemas[name]
    ]
    return [*behind, *stores.schema_problems(system.database)]


def _cache(system: Platform) -> Sequence[str]:
    name, value = f"hf:{system.run}:{secrets.token_hex(4)}", secrets.token_hex(4)
    kept = system.in_cache(["SET", name, value, "EX", "60"], ["GETDEL", name])[1]  # seconds: it goes by itself, too
    return [] if kept == value else ["it does not keep a value"]


_WISH = {"pretrained_model_uri": ORDINARY, "input_tokens": 1, "output_tokens": 1, "concurrency": 1, "debug": True}
_TOTAL = {"from_date": "2100-01-01T00:00:00Z", "metrics": ["total_requests"]}  # a period without records costs nothing
CHECKS: Mapping[str, Check] = {  # the stores first: where one of them fails, that is the cause of the rest
    "database": _database,
    "cache": _cache,
    platform.APPLICATION: lambda system: _tells(system.ask(system.logging_in(system.operator)), "token"),
    platform.GATEWAY: _gateway,
    platform.CLUSTER_SERVICE: _inside(platform.CLUSTER_SERVICE, "GET /cluster/inventory", "clusters"),
    platform.SIMULATOR: _inside(platform.SIMULATOR, "POST /simulator/run", "recommendations", _WISH),
    platform.MODEL_SERVICE: _inside(platform.MODEL_SERVICE, "GET /model-info/catalogue", "models"),
    platform.USAGE_SERVICE: lambda system: _tells(
        system.ask(system.by(system.operator, "POST /metrics/aggregated", _TOTAL)), "summary.total_requests"
    ),
}


@dataclass(frozen=True, slots=True)
class Health:
    """What is wrong with each part, and the seconds that all checks together took."""

    wrong: Mapping[str, Sequence[str]]
    seconds: float

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Each part that does not work, and a check that took longer than `limit` seconds."""
        found = [f"the {part}: {text}" for part, texts in self.wrong.items() for text in texts]
        return found + ([f"the whole check took {self.seconds:.1f} s"] if self.seconds > limit else [])


def look_up(world: World) -> Health:
    """Every part, also after one that does not work."""
    demand_open(world.installation.profile, "internal_routes", "example_models")
    system, wrong, begun = platform_of(world), dict[str, Sequence[str]](), time.monotonic()
    for part, check in CHECKS.items():
        try:
            wrong[part] = check(system)
        except (Broken, SqlError, *stores.REDIS_ERRORS) as error:
            wrong[part] = [" ".join(str(error).split())]
    attach_table(
        "Does the platform work?",
        ["part", "result"],
        [(part, "; ".join(told) or "works") for part, told in wrong.items()],
    )
    return Health(wrong, time.monotonic() - begun)


def finds_all_working(limit: float) -> ComplaintMatcher[Health]:
    """Matches when nothing is wrong with any part, and all checks together took at most so many seconds."""
    return without_complaints(
        f"every part at work, checked within {limit:g} s", lambda seen: seen.late_or_failed(limit)
    )


def names_exactly(parts: Collection[str]) -> ComplaintMatcher[Health]:
    """Matches when something is wrong with these parts, and with no other."""

    def complaints(seen: Health) -> list[str]:
        found = [f"the {part} counts as working" for part in parts if not seen.wrong.get(part)]
        return found + [
            f"the {part} is named, too: {told[0]}" for part, told in seen.wrong.items() if told and part not in parts
        ]

    return without_complaints(f"the {' and the '.join(parts)}, and nothing else", complaints)
