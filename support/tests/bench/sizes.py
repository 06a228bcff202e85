"""How commands scale with their input: `python -m support.tests.bench.sizes --help`. It judges nothing."""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from support.tests.bench.start_up import _local_website, _write_trivial_scenarios

Json = dict[str, Any]
CommandLine = list[str]

_PROGRAMS = Path(sys.executable).parent
_WEBSITE = """  site{number}:
    url: https://site{number}.example.org
    workloads: [server{number}]
    journey: {{again: adds item 0}}
    actions:
"""
_ACTIONS = """      adds item {number}:
        post: /items{number}
        json: {{name: "{{id}}"}}
        confirmed_by: sees item {number}
        undone_by: deletes item {number}
      sees item {number}: {{get: "/items{number}/{{id}}"}}
      deletes item {number}: {{delete: "/items{number}/{{id}}"}}
"""


@dataclass(frozen=True)
class Case:
    """A kind of input. `prepare` writes that many items into a folder, and yields the commands to measure there."""

    items: str
    usual_count: int
    prepare: Callable[[Path, int, str], Iterator[CommandLine]]


def _run(folder: Path, command: CommandLine) -> tuple[float, float]:
    """Run a command, and return the CPU seconds of all its processes and the peak megabytes of the largest."""
    with tempfile.TemporaryFile("w+") as output:
        process = subprocess.Popen([_PROGRAMS / command[0], *command[1:]], cwd=folder, stdout=output, stderr=output)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        output.seek(0)
        if process.returncode not in (0, 1) or "Traceback" in output.read():
            output.seek(0)
            sys.exit(f"{' '.join(command)} failed:\n{output.read()[-3000:]}")
    units_per_megabyte = 2**20 if sys.platform == "darwin" else 2**10
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / units_per_megabyte


def _init(folder: Path, profile: str) -> None:
    (folder / "holdfast.yaml").write_text(profile)
    _run(folder, ["holdfast", "init"])


def _init_with_scenarios(folder: Path, count: int, url: str) -> None:
    _init(folder, f'promises: []\nweb:\n  site: {{url: "{url}"}}\n')
    _write_trivial_scenarios(folder, count)


def _scenarios(folder: Path, count: int, url: str) -> Iterator[CommandLine]:
    _init_with_scenarios(folder, count, url)
    yield ["behave", "--dry-run"]
    yield ["behave"]
    for arguments in ("test --dry-run", "test --no-report", "report", "catalogue", "steps", "upgrade --dry-run"):
        yield ["holdfast", *arguments.split()]


def _failing_rows(folder: Path, count: int, url: str) -> Iterator[CommandLine]:
    _init_with_scenarios(folder, 0, url)
    steps = "    Given the number <n>\n    When 2 is added\n    Then the sum is <n>\n"
    rows = "".join(f"      | {number} |\n" for number in range(count))
    feature = f"Feature: Wrong sums\n  Scenario Outline: Sum <n>\n{steps}    Examples:\n      | n |\n{rows}"
    (folder / "features/wrong.feature").write_text(feature)
    for arguments in ("test --no-report", "test --no-report --failed", "report"):
        yield ["holdfast", *arguments.split()]


def _stored_runs(folder: Path, count: int, url: str) -> Iterator[CommandLine]:
    _init_with_scenarios(folder, 100, url)
    _run(folder, ["holdfast", "test"])
    (run_dir,) = (folder / "reports/runs").iterdir()
    for number in range(1, count):
        shutil.copytree(run_dir, run_dir.with_name(f"2020{number:04}{run_dir.name[8:]}"))
    for arguments in ("report", "catalogue", "test --no-report"):
        yield ["holdfast", *arguments.split()]


def _website_profile(websites: int, records: int) -> str:
    lines = ["promises: [web]\ncluster: {namespace: shop}\nworkloads:\n"]
    lines += [f"  server{n}: {{deployment: shop{n}, replicas: 2, port: 8080, health: /up}}\n" for n in range(websites)]
    lines.append("web:\n")
    for website in range(websites):
        lines.append(_WEBSITE.format(number=website))
        lines += [_ACTIONS.format(number=record) for record in range(records)]
    return "".join(lines)


def _profile_commands(folder: Path, profile: str) -> Iterator[CommandLine]:
    _init(folder, profile)
    yield ["behave", "--dry-run"]
    for arguments in ("test --dry-run", "profile check --offline", "steps", "rights", "upgrade --dry-run", "init"):
        yield ["holdfast", *arguments.split()]


def _websites(folder: Path, count: int, _url: str) -> Iterator[CommandLine]:
    return _profile_commands(folder, _website_profile(count, records=3))


def _actions(folder: Path, count: int, _url: str) -> Iterator[CommandLine]:
    return _profile_commands(folder, _website_profile(1, records=count // 3))


def _noun(number: int) -> str:
    """Return a different plural for each number. It has no digits, which would make it look like an id."""
    return f"{''.join('bcdfgklmnp'[int(digit)] + 'a' for digit in str(number))}rts"


def _openapi(folder: Path, count: int, _url: str) -> Iterator[CommandLine]:
    paths: Json = {}
    schemas: Json = {}
    for noun in map(_noun, range(count // 5)):
        fields = {"id": {"type": "integer", "readOnly": True}, "name": {"type": "string"}, "size": {"type": "integer"}}
        schemas[noun] = {"type": "object", "required": ["name"], "properties": fields}
        body = {"content": {"application/json": {"schema": {"$ref": f"#/components/schemas/{noun}"}}}}
        read, write = {"responses": {"200": body}}, {"requestBody": body, "responses": {"201": body}}
        key = {"name": "id", "in": "path", "required": True, "schema": {"type": "integer"}}
        paths[f"/{noun}"] = {"get": read, "post": write}
        paths[f"/{noun}/{{id}}"] = {
            "parameters": [key],
            "get": read,
            "put": write,
            "delete": {"responses": {"204": {}}},
        }
    document = {"openapi": "3.0.3", "info": {"title": "Shop"}, "paths": paths, "components": {"schemas": schemas}}
    (folder / "api.json").write_text(json.dumps(document))
    yield ["holdfast", "init", "--openapi", "api.json"]


def _har_entries(count: int) -> list[Json]:
    """Return a recording in which a user creates, lists, reads, changes and deletes one record after another."""

    def entry(method: str, path: str, response: object, body: object = None) -> Json:
        request: Json = {"method": method, "url": f"https://shop.example.org/api/{path}"}
        if body:
            request["postData"] = {"mimeType": "application/json", "text": json.dumps(body)}
        content = {"mimeType": "application/json", "text": json.dumps(response)}
        return {"_resourceType": "fetch", "request": request, "response": {"status": 200, "content": content}}

    entries = []
    for number in range(count // 5):
        noun, key = _noun(number), str(uuid.uuid5(uuid.NAMESPACE_URL, str(number)))
        fields = {"name": f"My {noun}", "size": 100 + number}
        record = {"id": key, **fields}
        others = [{"id": f"{number}-{other}", "name": f"Other {other}", "size": other} for other in range(10)]
        entries += [
            entry("POST", noun, record, fields),
            entry("GET", noun, [*others, record]),
            entry("GET", f"{noun}/{key}", record),
            entry("PUT", f"{noun}/{key}", record, fields | {"size": 1}),
            entry("DELETE", f"{noun}/{key}", {}),
        ]
    return entries


def _har(folder: Path, count: int, _url: str) -> Iterator[CommandLine]:
    (folder / "shop.har").write_text(json.dumps({"log": {"entries": _har_entries(count)}}))
    yield ["holdfast", "init", "--har", "shop.har"]


def _deployments(folder: Path, count: int, _url: str) -> Iterator[CommandLine]:
    sample = Path(__file__).parents[1] / "discovery/installations/ingress-path-prefix.yaml"
    copies = [sample.read_text().replace("shop", _noun(number)) for number in range(count)]
    (folder / "objects.yaml").write_text("---\n".join(copies))
    yield ["python", "-m", "support.tests.bench.discover", "objects.yaml"]


_CASES = {
    "scenarios": Case("trivial scenarios", 100, _scenarios),
    "failures": Case("failing rows of an outline", 30, _failing_rows),
    "runs": Case("stored runs of 100 scenarios", 5, _stored_runs),
    "websites": Case("websites", 5, _websites),
    "actions": Case("actions", 30, _actions),
    "openapi": Case("OpenAPI operations", 100, _openapi),
    "har": Case("recorded requests", 50, _har),
    "deployments": Case("Deployments", 20, _deployments),
}


def _measure(case: Case, count: int, folder: Path, url: str) -> dict[str, str]:
    """Return two table cells for each command of a case."""
    folder.mkdir(parents=True)
    cells = {}
    for command in case.prepare(folder, count, url):
        seconds, megabytes = _run(folder, command)
        cells[" ".join(command)] = f"{seconds:.1f} | {megabytes:.0f}"
    return cells


def main() -> None:
    parser = argparse.ArgumentParser(description="Measures commands on generated inputs of the usual size and of 10x.")
    parser.add_argument("cases", nargs="*", choices=_CASES, help="the inputs to measure (default: all)")
    parser.add_argument("--times", type=int, default=1, help="multiply both sizes by this")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="leave the inputs there, such as for a profiler")
    options = parser.parse_args()
    for name in ("HOLDFAST_PLATFORM", "HOLDFAST_PROFILE", "PYTHONDONTWRITEBYTECODE"):
        os.environ.pop(name, None)
    os.environ["PYTHONPATH"] = str(Path(__file__).parents[3])
    print("| 1x | command | CPU s | MB | 10x, CPU s | 10x, MB |\n|---|---|---|---|---|---|")  # noqa: T201
    with tempfile.TemporaryDirectory() as temporary, _local_website() as url:
        root = options.keep or Path(temporary)
        for name in options.cases or _CASES:
            case = _CASES[name]
            count = case.usual_count * options.times
            usual, large = (_measure(case, size, root / f"{name}-{size}", url) for size in (count, 10 * count))
            for command, cells in usual.items():
                print(f"| {count} {case.items} | `{command}` | {cells} | {large[command]} |", flush=True)  # noqa: T201


if __name__ == "__main__":
    main()
