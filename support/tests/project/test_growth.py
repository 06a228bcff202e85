"""Work grows in proportion to the input. It is counted in function calls, so the speed of the host does not matter."""

from __future__ import annotations

import cProfile
import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

from holdfast.journeys.drafting.recording import from_har
from holdfast.runner.step_examples import example_steps
from support.tests.init.recordings import TOKEN, entry
from support.tests.runner.test_wording import steps_for

_FACTOR = 5
_MAX_GROWTH = 1.5 * _FACTOR  # quadratic work would grow by 25


def _count_calls(work: Callable[[], object]) -> int:
    profiler = cProfile.Profile()
    profiler.runcall(work)
    return sum(function.callcount for function in profiler.getstats())


def _names(count: int) -> list[str]:
    return ["".join(chr(ord("a") + int(digit)) for digit in str(number)) for number in range(count)]


def _calls_to_list_steps(websites: int) -> int:
    workloads: dict[str, Any] = {}
    web: dict[str, Any] = {}
    for name in _names(websites):
        workloads[f"server{name}"] = {"deployment": name, "replicas": 2, "port": 80}
        actions = {f"orders thing{name}": {"get": f"/{name}"}}
        web[f"site{name}"] = {"url": f"http://{name}", "workloads": [f"server{name}"], "actions": actions}
    with steps_for(workloads=workloads, web=web):
        assert len(example_steps()) > 10 * websites  # this also compiles the patterns
        return _count_calls(example_steps)


def _calls_to_draft(file: Path, records: int) -> int:
    entries = [entry("POST /api/login", answer={"token": TOKEN}, json_body={"username": "a", "password": "secret-1"})]
    signed_in: dict[str, Any] = {"sent": {"Authorization": f"Bearer {TOKEN}"}}
    for key, name in enumerate(_names(records), 1000):
        path, text = f"/api/thing{name}s", {"text": f"hello {name}"}
        entries.append(entry(f"POST {path}", 201, {"id": key, **text}, json_body=text, **signed_in))
        entries.append(entry(f"GET {path}/{key}", answer={"id": key, **text}, **signed_in))
        entries.append(entry(f"DELETE {path}/{key}", 204, "", **signed_in))
    file.write_text(json.dumps({"log": {"entries": entries}}))
    assert from_har(str(file)).profile.count("undone_by") >= records
    return _count_calls(lambda: from_har(str(file)))


def test_listing_the_steps_of_a_profile() -> None:
    assert _calls_to_list_steps(10 * _FACTOR) < _MAX_GROWTH * _calls_to_list_steps(10)


def test_drafting_from_a_recording(tmp_path: Path) -> None:
    small, large = (_calls_to_draft(tmp_path / "a.har", records) for records in (20, 20 * _FACTOR))
    assert large < _MAX_GROWTH * small
