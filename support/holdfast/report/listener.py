"""Turns what behave does into Allure results: every text in them redacted, every status true to the exit code."""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

import json
import os
import uuid
from collections.abc import Callable, Iterable, Mapping
from functools import cached_property
from pathlib import Path
from typing import Any

import allure_commons
from allure_behave.listener import AllureListener
from allure_commons.logger import AllureFileLogger
from allure_commons.model2 import Label, Parameter, StatusDetails, TestResult
from allure_commons.types import AttachmentType
from allure_commons.utils import md5, now, uuid4
from attr import asdict

from holdfast.base.errors import Refusal, whole_of
from holdfast.base.explanation import Advice, Explanation
from holdfast.base.files import write_whole
from holdfast.base.shortening import WHOLE
from holdfast.report.attempts import (
    CIRCUMSTANCES,
    SETTINGS,
    circumstances_of,
    contradiction,
    red_results,
    unstable_message,
)
from holdfast.report.caveats import attach_caveat
from holdfast.report.folders import results_dir
from holdfast.report.labels import (
    AROUND,
    REQUIREMENT_LABEL,
    description_html,
    description_of,
    filed_under,
    full_name_of,
    history_id_of,
    labels_of,
    links_of,
    name_of,
    promise_of,
    title_path_of,
)
from holdfast.report.outages import failures_of, line_of
from holdfast.report.outcome import (
    BROKEN,
    FAILED,
    PASSED,
    CleanUpErrors,
    Outcome,
    describe_error,
    explained,
    scenario_outcome,
    step_outcome,
    with_advice,
)
from holdfast.report.redaction import redact, redact_bytes, redact_tree
from holdfast.report.restores import restores_of
from holdfast.report.stored_explanation import explanation_in, explanation_in_details, status_details
from holdfast.report.verdict import AGAIN, PROMISE_PARAMETER, RED

# Pictures and archives are passed on untouched: no text is in them, and a chance match would spoil them.
_OPAQUE = frozenset({".png", ".jpg", ".jpeg", ".gif", ".webp", ".webm", ".mp4", ".gz", ".zip", ".pdf"})
# Characters of captured output kept with a failed scenario: a few screens; the rest belongs into attachments.
_OUTPUT_KEPT = 20_000
_MOST_USEFUL = ("events, in order", "pods")  # of the attachments that every red scenario has


class RedactingLogger(AllureFileLogger):
    """Writes result files. All results pass through here, so this is where they are redacted."""

    def _report_item(self, item: Any) -> None:
        indent = 4 if os.environ.get("ALLURE_INDENT_OUTPUT") else None
        text = json.dumps(redact_tree(_written(item)), ensure_ascii=False, indent=indent)
        write_whole(Path(self._report_dir) / item.file_pattern.format(prefix=uuid.uuid4()), text)

    @allure_commons.hookimpl
    def report_attached_data(self, body: str | bytes, file_name: str) -> None:
        super().report_attached_data(_shown(body, file_name), file_name)

    @allure_commons.hookimpl
    def report_attached_file(self, source: str, file_name: str) -> None:
        if Path(file_name).suffix in _OPAQUE:
            super().report_attached_file(source, file_name)
        else:
            super().report_attached_data(redact_bytes(Path(source).read_bytes()), file_name)


def _written(item: Any) -> dict[str, Any]:
    return asdict(item, filter=lambda _, value: bool(value) or value is False)


def _shown(body: str | bytes, file_name: str) -> str | bytes:
    if isinstance(body, str):
        return redact(body)
    return body if Path(file_name).suffix in _OPAQUE else redact_bytes(body)


class HoldfastListener(AllureListener):  # type: ignore[misc]
    """Keeps the result of the scenario that runs, and writes it when behave has finished with it."""

    def __init__(self, config: Any) -> None:
        super().__init__(config)
        self.clean_ups = CleanUpErrors()
        self.red = 0  # results written so far that are neither passed nor skipped
        self._chosen_before = True
        self.causes: list[str] = []  # found by looking at the platform after the scenario that runs has failed
        self.meanwhile: list[str] = []  # found then, too, and perhaps no cause
        self.known: list[str] = []  # known defects of the running scenario's promises
        self.corrections: list[Callable[[TestResult], None]] = []  # of its steps; see earlier_step
        self.outages: list[str] = []  # lines for the console, of the scenario that was closed last
        self._shown: list[str] = []  # HTML for the description of the scenario that runs
        self._scenario: Any = None  # the running scenario
        self._circumstances = ""  # its digest, once known
        self._hook_failures_before = 0  # behave's count when the current attempt began
        self._failed_attempts: dict[str, Mapping[str, Any]] = {}  # results of this process, by history id

    @cached_property
    def _red_before(self) -> Mapping[str, Mapping[str, Any]]:
        """What earlier runs have left in the folder of this one."""
        results = red_results(results_dir())
        return {history_id: result for history_id, result in results.items() if history_id not in self._failed_attempts}

    def run_scenario(self, scenario: Any, run: Callable[[Any], bool], runner: Any) -> bool:
        """Runs the scenario by behave's own method and reports how it ended; returns whether it failed."""
        is_retry = scenario is self._scenario and history_id_of(scenario) in self._failed_attempts
        if not is_retry and history_id_of(scenario) in self._failed_attempts:  # a hook has added the same row twice
            scenario.history_suffix = str(scenario.location)
        if is_retry:
            if scenario.should_skip or runner.aborted:  # behave would run no step, and call that a success
                return True
            _forget_errors(scenario)
            if not {"disruptive", "destructive"} & scenario.effective_tags:
                runner.hook_failures = self._hook_failures_before  # or behave fails the run although the retry passes
        self._hook_failures_before = runner.hook_failures
        self.start_scenario(scenario)
        try:
            failed = run(runner)
        except BaseException as error:
            explanation = describe_error(error).under("Not judged: the run was stopped here.")
            self.close_scenario(scenario, Outcome(BROKEN, explanation, "", error))
            raise
        self.stop_scenario(scenario)
        return failed or (is_retry and scenario.status.name == "skipped")

    def start_scenario(self, scenario: Any) -> None:
        """Opens a result; attachments from now on belong to it."""
        self.steps.clear()
        self.clean_ups.take()
        self._shown.clear()
        self.causes.clear()
        self.meanwhile.clear()
        self.known.clear()
        self.corrections.clear()
        self.outages.clear()
        self._scenario, self._circumstances = scenario, ""
        # Left out before it began, without a reason: by tags, by name, or by a line number on the command line.
        self._chosen_before = self._is_chosen(scenario)
        self.current_scenario_uuid = uuid4()
        self.group_context.enter()
        result = TestResult(uuid=self.current_scenario_uuid, start=now())
        result.name = name_of(scenario)
        result.fullName = str(scenario.location)  # shown to be copied: behave takes it as it is
        result.titlePath = title_path_of(scenario)
        result.historyId = history_id_of(scenario)
        result.testCaseId = md5(full_name_of(scenario))
        result.description = description_of(scenario)
        result.parameters = _parameters(scenario)
        result.links.extend(links_of(scenario, self.issue_pattern, self.link_pattern))
        result.labels.extend(labels_of(scenario))
        self.logger.schedule_test(self.current_scenario_uuid, result)

    def file_under(self, promises: Iterable[str]) -> None:
        """Adds promises to those that the tags of the scenario that runs name, each once."""
        result = self.logger.get_test(self.current_scenario_uuid)
        known = {label.value for label in result.labels if label.name == REQUIREMENT_LABEL}
        added = [promise for promise in dict.fromkeys(promises) if promise not in known]
        result.labels.extend(Label(name=REQUIREMENT_LABEL, value=promise) for promise in added)

    def contradiction(self, platform: str) -> Explanation | str:
        """The message for a flaky pass of the running scenario on this configuration; see attempts."""
        self._circumstances = circumstances_of(self._scenario, platform)
        history_id = history_id_of(self._scenario)
        if history_id in self._failed_attempts and {"disruptive", "destructive"} & self._scenario.effective_tags:
            # A retry must not hide that a failover loses data every other time.
            return unstable_message(self._failed_attempts[history_id])
        return contradiction(self._red_before.get(history_id), self._circumstances)

    def stop_scenario(self, scenario: Any) -> None:
        """Writes the result, or drops it if the scenario was not selected."""
        self.close_scenario(scenario, scenario_outcome(scenario, self.clean_ups.take()))

    def close_scenario(self, scenario: Any, outcome: Outcome) -> None:
        """Writes the result with an outcome that is known already."""
        outcome = explained(outcome, self.causes, self.known, self.meanwhile)
        if self._chosen_before:
            self.flush_steps()
            result = self.logger.get_test(self.current_scenario_uuid)
            if self._shown:
                result.descriptionHtml = "\n".join([description_html(result.description), *self._shown])
            advice = getattr(scenario, "advice", {})
            self._finish(result, _advised(result, outcome, advice))
            for correct in self.corrections:
                correct(result)
            self.outages = [line_of(one) for one in failures_of(_written(result), results_dir())]
            self.outages += [one.line for one in restores_of(_written(result), results_dir())]
            if outcome.status in RED:
                self._attach_whole(scenario.exception if scenario.hook_failed else None)
                self._attach_output(scenario)
                if advice:
                    result.labels.append(Label(name=AGAIN, value=advice[""].prove))
                # What was stopped or refused has not been tried.
                if self._circumstances and not isinstance(outcome.error, KeyboardInterrupt | Refusal):
                    result.labels.append(Label(name=CIRCUMSTANCES, value=self._circumstances))
                    if hasattr(scenario, "settings"):
                        result.labels.append(Label(name=SETTINGS, value=scenario.settings))
                self._failed_attempts[result.historyId] = _written(result)
            elif outcome.status == PASSED and result.historyId in self._failed_attempts:
                self._mark_flaky(result)
            self.logger.close_test(self.current_scenario_uuid)
            self.group_context.append_test(self.current_scenario_uuid)
        else:
            self.logger.drop_test(self.current_scenario_uuid)
        self.steps.clear()
        self.current_step_uuid = None
        self.current_scenario_uuid = None
        self.group_context.exit()

    def start_behave_step(self, step: Any) -> None:
        """Opens a step with its text and table."""
        super().start_behave_step(step)
        if promise := promise_of(step):
            self.logger.get_item(self.current_step_uuid).parameters = [Parameter(name=PROMISE_PARAMETER, value=promise)]
        for attachment in self.logger.get_item(self.current_step_uuid).attachments:
            attachment.name = attachment.name.lstrip(".")  # the stock listener calls them ".text" and ".table"

    def stop_behave_step(self, step: Any) -> None:
        outcome = step_outcome(step)
        self._attach_whole(outcome.error)
        details = status_details(outcome.explanation, outcome.trace) if outcome.message else None
        self.logger.stop_step(self.current_step_uuid, stop=now(), status=outcome.status, statusDetails=details)

    def report_around(self, name: str, outcome: Outcome, feature: Any = None, rule: Any = None) -> None:
        """Writes a result of its own for trouble outside of scenarios, which no scenario's result could show."""
        path = [AROUND, *(entity.name for entity in (feature, rule) if entity is not None), name]
        result = TestResult(uuid=uuid4(), start=now(), name=name, fullName=" / ".join(path))
        result.historyId = result.testCaseId = md5(result.fullName)
        filing = [Label(name="epic", value="suite"), Label(name="feature", value="Set-up and clean-up")]
        result.labels = filing if feature is None else filed_under(feature, rule, [])
        result.titlePath = path[:-1]
        self._finish(result, outcome)
        allure_commons.plugin_manager.hook.report_result(result=result)

    @allure_commons.hookimpl
    def attach_data(self, body: Any, name: str, attachment_type: Any, extension: Any) -> None:
        """Attaches to the step, else the scenario that runs, else to the run as a whole."""
        attach = self.logger.attach_data if self._inside() else self.logger.global_attach_data
        attach(uuid4(), body, name=name, attachment_type=attachment_type, extension=extension)

    @allure_commons.hookimpl
    def attach_file(self, source: str, name: str, attachment_type: Any, extension: Any) -> None:
        attach = self.logger.attach_file if self._inside() else self.logger.global_attach_file
        attach(uuid4(), source, name=name, attachment_type=attachment_type, extension=extension)

    @allure_commons.hookimpl
    def add_description_html(self, test_description_html: str) -> None:
        """Adds to what the page of the scenario shows (the stock listener would replace it)."""
        if self._inside():
            self._shown.append(test_description_html)

    def _finish(self, result: TestResult, outcome: Outcome) -> None:
        self.red += outcome.status in RED
        result.stop = now()
        result.status = outcome.status
        if outcome.concerns:
            result.labels.append(Label(name="concerns", value=outcome.concerns))
        if outcome.message:
            result.statusDetails = status_details(outcome.explanation, outcome.trace)
        red_steps = [step for step in result.steps if step.status in RED]
        if red_steps:  # Allure shows an error only once if step and scenario have the same
            decisive = min(red_steps, key=lambda step: step.status != FAILED)  # as the outcome was chosen
            decisive.statusDetails = result.statusDetails

    def _mark_flaky(self, result: Any) -> None:
        failure = explanation_in(self._failed_attempts[result.historyId]).headline
        message = f'Flaky: "{result.name}" passed only on a retry. The attempt before failed with: {failure}'
        result.statusDetails = StatusDetails(flaky=True, message=message)
        attach_caveat(message)

    def _inside(self) -> bool:
        return self.current_scenario_uuid is not None

    def _is_chosen(self, scenario: Any) -> bool:
        config = self.behave_config
        chosen = scenario.should_run_with_tags(config.tag_expression) and scenario.should_run_with_name_select(config)
        return bool(chosen) and not (scenario.should_skip and not scenario.skip_reason)

    def _attach_whole(self, error: BaseException | None) -> None:
        if whole := whole_of(error):
            self.attach_data(whole, WHOLE, AttachmentType.TEXT, None)

    def _attach_output(self, scenario: Any) -> None:
        output = str(scenario.captured.make_report()).strip(" -\n") if scenario.captured.has_output() else ""
        if output:
            self.attach_data(output[-_OUTPUT_KEPT:], "output of the scenario", AttachmentType.TEXT, None)


def _forget_errors(scenario: Any) -> None:
    """Clear what the last attempt has left. behave keeps it, and it would be reported for the retry."""
    scenario.exception = scenario.exc_traceback = scenario.error_message = None
    for step in scenario.all_steps:
        step.reset()


def _advised(result: TestResult, outcome: Outcome, advice: Mapping[str, Advice]) -> Outcome:
    """Return the outcome with its advice.

    A red step that judges one of several promises is read alone, so it gets the advice for that promise.
    """
    for_scenario = advice.get("", Advice())
    red_steps = [step for step in result.steps if step.status in RED]
    for step in red_steps:
        for parameter in step.parameters:
            if parameter.name == PROMISE_PARAMETER and step.statusDetails:
                for_promise = advice.get(parameter.value) or Advice((), for_scenario.prove, for_scenario.look_at)
                of_step = Outcome(step.status, explanation_in_details(step.statusDetails))
                advised = with_advice(of_step, for_promise, _useful_attachments(result, [step]))
                step.statusDetails = status_details(advised.explanation, step.statusDetails.trace)
    return with_advice(outcome, for_scenario, _useful_attachments(result, red_steps))


def _useful_attachments(result: TestResult, steps: Iterable[Any]) -> list[str]:
    """Return the names of the steps' own evidence, then of the best that every red scenario has."""
    names: list[str] = []
    for step in steps:
        names.extend(attachment.name for attachment in step.attachments if attachment.name not in ("text", "table"))
    names.extend(attachment.name for attachment in result.attachments if attachment.name in _MOST_USEFUL)
    return names


def report_globally(message: str, trace: str = "") -> None:
    """Writes an error of the run as a whole."""
    allure_commons.plugin_manager.hook.global_error(message=message, trace=trace)


def _parameters(scenario: Any) -> list[Any]:
    return [Parameter(name=name, value=value) for name, value in scenario._row.items()] if scenario._row else []
