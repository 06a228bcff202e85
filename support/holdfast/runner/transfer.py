"""Serialises a scenario's result in a worker, and restores it into behave's model in the parent process."""

from __future__ import annotations

from typing import Any

from behave.capture import Captured
from behave.model_core import Status

from holdfast.base.errors import ExplainedError, explanation_of
from holdfast.report.scenario_ids import rule_of
from holdfast.report.stored_explanation import from_json, to_json

Json = dict[str, Any]

_HOOK_ERROR_STATUSES = (Status.hook_error, Status.cleanup_error)


def pack(feature: Any, scenario: Any) -> Json:
    """Serialise a scenario's result and any errors of its feature or rule, for the parent process."""
    containers = [item for item in (feature, *feature.run_items) if item.type in ("feature", "rule")]
    return {
        "scenario": _pack_status(scenario) | {"skip": scenario.skip_reason, "skipped": scenario.should_skip},
        "steps": [_pack_status(step) | {"seconds": step.duration} for step in scenario.all_steps],
        "captured": [(part.stdout, part.stderr, part.log) for part in scenario.captured.captures],
        "around": {item.type: _pack_status(item) for item in containers if _has_hook_error(item)},
    }


def unpack(feature: Any, scenario: Any, result: Json) -> None:
    """Copy a worker's serialised result into the parent's scenario and feature, where the reporters read it."""
    for step, packed in zip(scenario.all_steps, result["steps"], strict=True):
        _restore_error(step, packed)
        step.status, step.duration = Status.from_name(packed["status"]), packed["seconds"]
    _restore_error(scenario, result["scenario"])
    scenario.skip_reason, scenario.should_skip = result["scenario"]["skip"], result["scenario"]["skipped"]
    scenario.set_status(Status.from_name(result["scenario"]["status"]))
    scenario.hook_failed = result["scenario"]["hook_failed"]
    for out, error, log in result["captured"]:
        scenario.captured.add_captured(Captured(out, error, log))
    for kind, packed in result["around"].items():
        container = feature if kind == "feature" else rule_of(scenario)
        _restore_error(container, packed)
        container.hook_failed = container.hook_failed or packed["hook_failed"]
        container.set_status(Status.from_name(packed["status"]))


def mark_lost(scenario: Any, message: str) -> None:
    """Mark a scenario whose worker has died as an error, with all its steps untested."""
    scenario.set_status(Status.error)
    scenario.error_message = message
    for step in scenario.all_steps:
        step.status = Status.untested


def _has_hook_error(container: Any) -> bool:
    """Return whether a hook or clean-up of a feature or rule has failed."""
    return bool(container.hook_failed) or container.status in _HOOK_ERROR_STATUSES


def _pack_status(statement: Any) -> Json:
    """Serialise the status and error of a step, scenario, rule or feature."""
    error = statement.exception
    return {
        "status": statement.status.name,
        "hook_failed": bool(getattr(statement, "hook_failed", False)),
        "message": statement.error_message,
        "error": _pack_error(error) if error is not None else None,
    }


def _pack_error(error: BaseException) -> Json:
    """Serialise an exception with its explanation and exit code."""
    return {
        "class": type(error).__name__,
        "explanation": to_json(explanation_of(error)),
        "exit_code": getattr(error, "exit_code", None),
    }


def _restore_error(statement: Any, packed: Json) -> None:
    """Set the error message and exception of a step, scenario, rule or feature from their serialised form."""
    statement.error_message = packed["message"]
    if error := packed["error"]:
        # JUnit shows the name of the class; the runner asks for the exit code of a refusal.
        attributes = {} if error["exit_code"] is None else {"exit_code": error["exit_code"]}
        statement.exception = type(error["class"], (ExplainedError,), attributes)(from_json(error["explanation"]))
