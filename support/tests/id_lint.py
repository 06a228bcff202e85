"""Lints the ids of the shipped scenarios against holdfast/report/scenario_ids.yaml."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

from holdfast.base.feature_files import features_of
from holdfast.base.paths import shipped_dir
from holdfast.report.scenario_ids import ID_PREFIX, TABLE, id_of, names_by_id, titles_of


def check_ids(folder: Path) -> list[str]:
    """Return a finding for each missing, duplicate or unlisted id. A team's own features need no ids."""
    if folder.resolve() != (shipped_dir() / "features").resolve():
        return []
    listed = Counter(re.findall(r"^ +(id\.\S+):$", TABLE.read_text(encoding="utf-8"), re.MULTILINE))
    findings = [f"{TABLE.name}: {scenario_id} is listed twice" for scenario_id, count in listed.items() if count > 1]
    scenarios = [scenario for _, feature in features_of(folder) for scenario in feature.walk_scenarios()]
    return [*findings, *check_scenarios(scenarios)]


def check_scenarios(scenarios: list[Any]) -> Iterator[str]:
    """Yield the findings about the ids of these shipped scenarios."""
    table = names_by_id()
    free_number = 1 + max(int(scenario_id.removeprefix(ID_PREFIX).partition("/")[0]) for scenario_id in table)
    first_by_id: dict[str, Any] = {}
    for scenario in scenarios:
        scenario_id, titles = id_of(scenario), titles_of(scenario)
        if sum(tag.startswith(ID_PREFIX) for tag in scenario.tags) != 1:
            yield f"{scenario.location}: needs exactly one id. The next free one is @{ID_PREFIX}{free_number}"
        elif (first := first_by_id.setdefault(scenario_id, scenario)) is not scenario:
            yield f"{scenario.location}: has the same id as {first.location}"
        elif scenario_id not in table:
            yield f"{scenario.location}: add this entry to {TABLE.name}:\n{_entry(scenario)}"
        elif len(titles.when) != len(table[scenario_id].when):
            yield f"{scenario.location}: `when` of {scenario_id} in {TABLE.name} needs one text for each When step"


def _entry(scenario: Any) -> str:
    titles = titles_of(scenario)
    names = {"name": titles.name, "row": titles.row, "when": titles.when}
    scenarios = {id_of(scenario): {key: value for key, value in names.items() if value}}
    group = {"feature": titles.feature, "rule": titles.rule, "scenarios": scenarios}
    return yaml.safe_dump([group], sort_keys=False, allow_unicode=True, width=1000)
