"""Computes which shipped scenarios a `--tags` or `--name` argument selects.

freeze.sh runs this file with the code of a release to record its answers. The tests import it to get today's.
"""

import copy
import json
import re
from functools import partial
from pathlib import Path
from types import SimpleNamespace

from holdfast.base.catalogue import promise_ids_by_tag
from holdfast.base.feature_files import read
from holdfast.base.former_names import released_text_of
from holdfast.report.labels import bare_name_of, history_id_of, name_of
from holdfast.runner import on_request
from holdfast.runner.order import is_scenario_selected
from holdfast.runner.reading.selection import extend_name_filter, parse_behave_config
from holdfast.runner.tags import expand_tag_aliases


class Selector:
    """Applies selections to the features of a checkout, which it parses only once."""

    def __init__(self, checkout):
        self.features = [read(file) for file in sorted(checkout.glob("features/**/*.feature"))]
        self.scenarios = [scenario for feature in self.features for scenario in feature.walk_scenarios()]
        self._defaults = parse_behave_config([])

    def select(self, option, value):
        """Describes each selected scenario by its history id."""
        config = copy.copy(self._defaults)
        config.name = [value] if option == "--name" else []
        config.tags = [value] if option == "--tags" else []
        extend_name_filter(expand_tag_aliases(config), self.features)
        named = [scenario for scenario in self.scenarios if scenario.should_run_with_name_select(config)]
        copies = [copy.copy(scenario) for scenario in named if is_scenario_selected(scenario, config)]
        for scenario in copies:
            # behave's own method would also change the steps, which the copies share.
            scenario.mark_skipped = partial(setattr, scenario, "should_skip", True)
        shipped = SimpleNamespace(walk_scenarios=lambda: copies, filename=self.features[0].filename)
        if any(on_request.TAG in scenario.effective_tags for scenario in copies):
            on_request.deselect_unrequested([shipped], {}, config)
        return {
            history_id_of(scenario): describe(scenario) for scenario in copies if is_scenario_selected(scenario, config)
        }


def describe(scenario):
    disruptive = bool({"disruptive", "destructive"} & scenario.effective_tags)
    return {
        "name": name_of(scenario),
        "faults": [
            released_text_of(step, scenario) for step in scenario.steps if disruptive and step.step_type == "when"
        ],
        "checks": [released_text_of(step, scenario) for step in scenario.steps if step.step_type == "then"],
    }


def record(checkout):
    """Returns what every tag and every scenario name selects."""
    selector = Selector(checkout)
    tags = set(promise_ids_by_tag())
    for scenario in selector.scenarios:
        tags.update(scenario.effective_tags)
    names = {re.escape(bare_name_of(scenario)) for scenario in selector.scenarios}
    return {
        "--tags": {f"@{tag}": selector.select("--tags", f"@{tag}") for tag in sorted(tags)},
        "--name": {name: selector.select("--name", name) for name in sorted(names)},
    }


if __name__ == "__main__":
    Path("selections.json").write_text(json.dumps(record(Path.cwd()), indent=1))
