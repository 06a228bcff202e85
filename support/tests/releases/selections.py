"""Computes which shipped scenarios a `--tags` argument selects."""

import copy
from functools import partial
from types import SimpleNamespace

from holdfast.base.feature_files import read
from holdfast.report.labels import history_id_of, name_of
from holdfast.report.scenario_ids import stable_names_of
from holdfast.runner import on_request
from holdfast.runner.order import is_scenario_selected
from holdfast.runner.reading.selection import parse_behave_config
from holdfast.runner.tags import expand_tag_aliases


class Selector:
    """Applies selections to the features of a checkout, which it parses only once."""

    def __init__(self, checkout):
        self.features = [read(file) for file in sorted(checkout.glob("features/**/*.feature"))]
        self.scenarios = [scenario for feature in self.features for scenario in feature.walk_scenarios()]
        self._defaults = parse_behave_config([])

    def select(self, tags):
        """Describes each selected scenario by its history id."""
        config = copy.copy(self._defaults)
        config.tags = [tags]
        expand_tag_aliases(config)
        copies = [copy.copy(scenario) for scenario in self.scenarios if is_scenario_selected(scenario, config)]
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
        "faults": stable_names_of(scenario).when if disruptive else [],
        "checks": [step.name for step in scenario.steps if step.step_type == "then"],
    }
