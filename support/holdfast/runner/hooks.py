"""behave's hooks, which a workspace's environment.py imports. The work is done in `lifecycle`."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from typing import Any

from holdfast.base.errors import Refusal
from holdfast.kube.errors import api_errors_as_refusals
from holdfast.language import context_state, step_faults, vocabulary
from holdfast.runner.feature_targets import target_of_feature
from holdfast.runner.handover import hand_over_from_default_runner
from holdfast.runner.tags import is_requested_wip
from holdfast.runner.team_hooks import not_repeated_by_team_hook
from holdfast.runner.workspace import require_holdfast_runner
from holdfast.scenario.injection.hits import DeclaredHits, set_declared_hits
lazy from holdfast.checks import maintenance
lazy from holdfast.runner import advising, lifecycle, needs, outline_rows, planned_steps, rerun, shared_faults, stopping
lazy from holdfast.runner.timelines import record_step_end

__all__ = [
    "after_all",
    "after_scenario",
    "after_step",
    "before_all",
    "before_features",
    "before_scenario",
    "before_step",
]

hand_over_from_default_runner()


def before_features(features: Any, config: Any) -> Any:
    """Return the features to run, with one copy for each target. This hook is holdfast's own, not behave's."""
    return lifecycle.features_for_targets(features, config)


@not_repeated_by_team_hook
def before_all(context: Any) -> None:
    """Create a `Suite` for each profile. If the run cannot start, print the reason and exit with its code."""
    try:
        require_holdfast_runner(context._runner, Path(context.config.base_dir))
        with api_errors_as_refusals():
            context_state.store(context, "suites", lifecycle.start_run(context._runner.features, context.config))
    except Refusal as refusal:
        lifecycle.exit_with_refusal(refusal)


@not_repeated_by_team_hook
def after_all(context: Any) -> None:
    """Release the run's Lease."""
    if "holdfast_suites" in context:
        lifecycle.end_run(context.holdfast_suites)


@not_repeated_by_team_hook
def before_scenario(context: Any, scenario: Any) -> None:
    """Skip a scenario that cannot run here, with the reason. Otherwise create its `World`."""
    tags, target = {str(tag) for tag in scenario.effective_tags}, target_of_feature(scenario.feature)
    if is_requested_wip(scenario, context.config):
        tags.remove("wip")
    suite = lifecycle.suite_of(context.holdfast_suites, target)
    context_state.store(context, "suite", suite)
    reason = target.skip_reason or outline_rows.reason_to_skip(scenario)
    reason = reason or lifecycle.reason_to_skip(suite, tags, target.entry)
    reason = reason or needs.why_faults_are_missing(suite.platform, scenario)
    if reason:
        scenario.skip(reason)
        return
    if tags & step_faults.FAULT_TAGS:
        vocabulary.import_step_logic()  # no import may delay a measurement, or fail when a fault must be reverted
    world = lifecycle.begin_scenario(suite, tags, target.entry)
    context_state.store(context, "world", world)
    context.holdfast_around_step = partial(planned_steps.run_step, world, scenario)
    advising.accept_pass_if_fixed(world, scenario)
    steps_with_faults = list(scenario.all_steps) if tags & step_faults.FAULT_TAGS else []
    maintenance.avoid_drained_observers(world, step_faults.faults_named_in(steps_with_faults, world))
    if steps_with_faults:
        world.may_break_connection_pools = step_faults.may_break_connection_pools(steps_with_faults, world)


@not_repeated_by_team_hook
def before_step(context: Any, step: Any) -> None:
    """Restrict the step to the faults that `holdfast profile check` lists for it."""
    if world := context_state.world_of(context):
        set_declared_hits(world, step_faults.declared_faults_of(step, world))


@not_repeated_by_team_hook
def after_step(context: Any, step: Any) -> None:
    """Check that a step's result is valid, and decide whether the scenario continues.

    The result is discarded if the run has lost its Lease, or if holdfast's own traffic overloaded the target.
    """
    if getattr(context, "scenario", None) is None:  # a hook such as before_feature has called `execute_steps`
        return
    world = context_state.world_of(context)
    if world:
        shared_faults.reassign_relapse(context.scenario, step)
        set_declared_hits(world, DeclaredHits())  # a team's hook, or its step that has called this one, goes on
        advising.attach_blamed_findings(world, step)
        record_step_end(world, step)
    needs.skip_if_requested(context.scenario, step)
    rerun.record_failed_step(context.config, context.scenario, step)
    if world is None:
        return
    try:
        lifecycle.validate_step_result(world.suite, step, world)
        lifecycle.validate_traffic(world, step)
    except Refusal:
        context.scenario.continue_after_failed_step = False
        raise
    shared_faults.decide_whether_to_continue(
        context.scenario, step, is_harmless=lambda action: step_faults.declared_faults_of(action, world).hits == []
    )
    world.ending = any(step is other for other in list(context.scenario.all_steps)[-2:-1])


@not_repeated_by_team_hook
def after_scenario(context: Any, scenario: Any) -> None:
    """Collect diagnostics, clean up, and check the invariants. A failed clean-up or invariant fails the scenario."""
    if world := context_state.world_of(context):
        with (
            stopping.apply_stop_after_cleanup(scenario, world.suite.stop),
            advising.advise_after_cleanup(world, scenario),
        ):
            lifecycle.finish_scenario(world, failed=scenario.status.has_failed(), abort=context.abort)
