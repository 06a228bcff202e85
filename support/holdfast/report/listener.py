"""Turns behave's events into Allure results, with secrets masked and with statuses that agree with the exit code."""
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
from allure_commons.model2 import Label, Parameter, StatusDetails, TestResult, TestStepResult
from allure_commons.types import AttachmentType
from allure_commons.utils import md5, now, uuid4
from attr import asdict

from holdfast.base.errors import Refusal, full_messages_of
from holdfast.base.explanation import Advice, Explanation
from holdfast.base.files import write_atomically
from holdfast.base.shortening import FULL_MESSAGE_ATTACHMENT
from holdfast.facts.caveats import CAVEAT_ATTACHMENT, attach_caveat
from holdfast.facts.folders import results_dir
from holdfast.facts.outages import JUDGED_ATTACHMENT
from holdfast.facts.redaction import redact, redact_bytes
from holdfast.facts.requests import REQUESTS_ATTACHMENT
from holdfast.report.feature_text import redact_result
from holdfast.report.labels import (
    REQUIREMENT_LABEL,
    RUN_ERRORS_GROUP,
    STABLE_TEXT_PARAMETER,
    case_id_of,
    description_html,
    description_of,
    history_id_of,
    labels_of,
    links_of,
    name_of,
    parameters_of,
    promises_of,
    stable_text_of,
    title_path_of,
    with_grouping_labels,
)
from holdfast.report.outcome import (
    BROKEN,
    FAILED,
    PASSED,
    AllureOutcome,
    CleanUpErrors,
    describe_error,
    scenario_outcome,
    step_outcome,
    with_advice,
    with_diagnosis,
)
from holdfast.report.stored_explanation import explanation_in, explanation_in_details, status_details
lazy from holdfast.facts.restores import restores_of
lazy from holdfast.report.allure_view import CATEGORY_LABEL
lazy from holdfast.report.attempts import (
    CONFIG_DIGEST_LABEL,
    SETTINGS_LABEL,
    config_digest_of,
    has_config_digest,
    promises_passing_now,
    read_failed_results,
    unstable_message,
)
lazy from holdfast.report.outages import fault_outages_of, outage_console_line
lazy from holdfast.report.verdict import PROMISE_PARAMETER, RED, RERUN_COMMAND_LABEL

# Images and archives are not redacted: they hold no plain text, and an accidental match would corrupt them.
_BINARY_SUFFIXES = frozenset({".png", ".jpg", ".jpeg", ".gif", ".webp", ".webm", ".mp4", ".gz", ".zip", ".pdf"})
# A failed scenario keeps a few screens of captured output. Anything longer belongs in an attachment.
_MAX_OUTPUT_CHARS = 20_000
_SHOWN_ELSEWHERE = ("text", "table", JUDGED_ATTACHMENT, REQUESTS_ATTACHMENT, CAVEAT_ATTACHMENT)
_KEY_DIAGNOSTICS = ("events, in order", "pods")  # among the diagnostics that every failed scenario has


class RedactingLogger(AllureFileLogger):
    """Writes result files. All results pass through here, so this is where they are redacted."""

    def _report_item(self, item: Any) -> None:
        """Write an Allure result or container to its JSON file atomically, with secrets masked."""
        indent = 4 if os.environ.get("ALLURE_INDENT_OUTPUT") else None
        text = json.dumps(redact_result(_to_dict(item)), ensure_ascii=False, indent=indent)
        write_atomically(Path(self._report_dir) / item.file_pattern.format(prefix=uuid.uuid4()), text)

    @allure_commons.hookimpl
    def report_attached_data(self, body: str | bytes, file_name: str) -> None:
        """Write an attachment to the results folder, with secrets masked."""
        super().report_attached_data(_redact_attachment(body, file_name), file_name)

    @allure_commons.hookimpl
    def report_attached_file(self, source: str, file_name: str) -> None:
        """Copy an attached file to the results folder. Secrets are masked unless it is a binary format."""
        if Path(file_name).suffix in _BINARY_SUFFIXES:
            super().report_attached_file(source, file_name)
        else:
            super().report_attached_data(redact_bytes(Path(source).read_bytes()), file_name)


def _to_dict(item: Any) -> dict[str, Any]:
    """Convert an Allure model object to the dict that is stored as JSON, omitting empty fields."""
    return asdict(item, filter=lambda _, value: bool(value) or value is False)


def _redact_attachment(body: str | bytes, file_name: str) -> str | bytes:
    """Mask secrets in an attachment's content, unless it is a binary format such as an image or an archive."""
    if isinstance(body, str):
        return redact(body)
    return body if Path(file_name).suffix in _BINARY_SUFFIXES else redact_bytes(body)


class HoldfastListener(AllureListener):  # type: ignore[misc]
    """Builds the Allure result of the running scenario, and writes it when behave has finished the scenario."""

    def __init__(self, config: Any) -> None:
        super().__init__(config)
        self.clean_ups = CleanUpErrors()
        self.failure_count = 0  # results written so far that are neither passed nor skipped
        self._was_selected = True
        self.causes: list[str] = []  # from the diagnosis of the platform after the running scenario has failed
        self.meanwhile: list[str] = []  # other events from that diagnosis, which may be unrelated
        self.known_defects: list[str] = []  # of the running scenario's promises
        self.outages: list[str] = []  # console lines for the most recently finished scenario
        self._description_fragments: list[str] = []  # HTML to append to the running scenario's description
        self._scenario: Any = None  # the running scenario
        self._config_digest = ""  # of its steps and the platform; empty until it is computed
        self._unresolved_failure: Mapping[str, Any] | None = None  # an earlier attempt that makes a pass flaky
        self._hook_failures_before = 0  # behave's count when the current attempt began
        self._failed_attempts: dict[str, Mapping[str, Any]] = {}  # results of this process, by history id

    @cached_property
    def _earlier_failures(self) -> Mapping[str, Mapping[str, Any]]:
        """The failed and inconclusive results that earlier runs left in this results folder, by history id."""
        results = read_failed_results(results_dir())
        return {history_id: result for history_id, result in results.items() if history_id not in self._failed_attempts}

    def run_scenario(self, scenario: Any, run: Callable[[Any], bool], runner: Any) -> bool:
        """Run a scenario with behave's `run` method, write its result, and return whether it failed."""
        is_retry = scenario is self._scenario and history_id_of(scenario) in self._failed_attempts
        if not is_retry and history_id_of(scenario) in self._failed_attempts:  # a hook has added the same row twice
            scenario.history_suffix = str(scenario.location)
        if is_retry:
            if scenario.should_skip or runner.aborted:  # behave would run no step, and call that a success
                return True
            _clear_errors(scenario)
            if not {"disruptive", "destructive"} & scenario.effective_tags:
                runner.hook_failures = self._hook_failures_before  # or behave fails the run although the retry passes
        self._hook_failures_before = runner.hook_failures
        self.start_scenario(scenario)
        try:
            failed = run(runner)
        except BaseException as error:
            explanation = describe_error(error).with_headline("Inconclusive: the run was stopped during this scenario.")
            self.close_scenario(scenario, AllureOutcome(BROKEN, explanation, "", error))
            raise
        self.stop_scenario(scenario)
        return failed or (is_retry and scenario.status.name == "skipped")

    def start_scenario(self, scenario: Any) -> None:
        """Open the Allure result of a scenario. Further attachments go to it."""
        self.steps.clear()
        self.clean_ups.take()
        self._description_fragments.clear()
        self.causes.clear()
        self.meanwhile.clear()
        self.known_defects.clear()
        self.outages.clear()
        self._scenario, self._config_digest, self._unresolved_failure = scenario, "", None
        # A scenario that was deselected by tag, name or line number gets no result.
        self._was_selected = self._is_selected(scenario)
        self.current_scenario_uuid = uuid4()
        self.group_context.enter()
        result = TestResult(uuid=self.current_scenario_uuid, start=now())
        result.name = name_of(scenario)
        result.fullName = str(scenario.location)  # readers can paste this into a behave command
        result.titlePath = title_path_of(scenario)
        result.historyId = history_id_of(scenario)
        result.testCaseId = case_id_of(scenario)
        result.description = description_of(scenario)
        result.parameters = parameters_of(scenario)
        result.links.extend(links_of(scenario, self.issue_pattern, self.link_pattern))
        result.labels.extend(labels_of(scenario))
        self.logger.schedule_test(self.current_scenario_uuid, result)

    def add_promise_labels(self, promises: Iterable[str]) -> None:
        """Label the running scenario's result with these promise ids, unless it already has them."""
        result = self.logger.get_test(self.current_scenario_uuid)
        existing = {label.value for label in result.labels if label.name == REQUIREMENT_LABEL}
        added = [promise for promise in dict.fromkeys(promises) if promise not in existing]
        result.labels.extend(Label(name=REQUIREMENT_LABEL, value=promise) for promise in added)

    def flaky_pass_message(self, platform: str) -> Explanation | str:
        """Return a message if a pass of the running scenario would be flaky, and otherwise "".

        A pass is flaky if the scenario failed before with the same steps and the same `platform` configuration.
        """
        self._config_digest = config_digest_of(self._scenario, platform)
        history_id = history_id_of(self._scenario)
        if history_id in self._failed_attempts and {"disruptive", "destructive"} & self._scenario.effective_tags:
            # A retry must not hide that a failover loses data every other time.
            self._unresolved_failure = self._failed_attempts[history_id]
        elif has_config_digest(self._earlier_failures.get(history_id), self._config_digest):
            self._unresolved_failure = self._earlier_failures[history_id]
        return unstable_message(self._unresolved_failure) if self._unresolved_failure else ""

    def resolve_earlier_failure(self) -> None:
        """Let the running scenario's promises pass although they failed in an earlier attempt."""
        self._unresolved_failure = None

    def settings_at_last_failure(self, scenario: Any) -> str | None:
        """Return the settings that were recorded when this scenario last failed, or None if there are none."""
        history_id = history_id_of(scenario)
        failure = self._failed_attempts.get(history_id) or self._earlier_failures.get(history_id, {})
        labels = failure.get("labels", ())
        return next((str(label.get("value", "")) for label in labels if label["name"] == SETTINGS_LABEL), None)

    def stop_scenario(self, scenario: Any) -> None:
        """Write a finished scenario's result, or drop it if the scenario was not selected."""
        self.close_scenario(scenario, scenario_outcome(scenario, self.clean_ups.take()))

    def close_scenario(self, scenario: Any, outcome: AllureOutcome) -> None:
        """Write a scenario's result with the given outcome, or drop it if the scenario was not selected."""
        outcome = with_diagnosis(outcome, self.causes, self.known_defects, self.meanwhile)
        if self._was_selected:
            self.flush_steps()
            result = self.logger.get_test(self.current_scenario_uuid)
            if self._description_fragments:
                result.descriptionHtml = "\n".join([description_html(result.description), *self._description_fragments])
            advice = getattr(scenario, "advice", {})
            self._apply_outcome(result, _apply_advice(result, outcome, advice))
            document, folder = _to_dict(result), results_dir()
            self.outages = [outage_console_line(outage) for outage in fault_outages_of(document, folder)]
            self.outages += [restore.line for restore in restores_of(document, folder)]
            if outcome.status in RED:
                self._mark_unstable_promises(result)
                self._attach_full_message(scenario.exception if scenario.hook_failed else None)
                self._attach_output(scenario)
                if advice:
                    result.labels.append(Label(name=RERUN_COMMAND_LABEL, value=advice[""].prove))
                # An interrupted or rejected attempt tested nothing, so it cannot make a later pass flaky.
                if self._config_digest and not isinstance(outcome.error, KeyboardInterrupt | Refusal):
                    result.labels.append(Label(name=CONFIG_DIGEST_LABEL, value=self._config_digest))
                    if hasattr(scenario, "settings"):
                        result.labels.append(Label(name=SETTINGS_LABEL, value=scenario.settings))
                self._failed_attempts[result.historyId] = _to_dict(result)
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
        """Open the Allure result of a step, with its text and its table."""
        super().start_behave_step(step)
        item = self.logger.get_item(self.current_step_uuid)
        if stable_text_of(step) != step.name:
            item.parameters.append(Parameter(name=STABLE_TEXT_PARAMETER, value=stable_text_of(step)))
        for attachment in item.attachments:
            attachment.name = attachment.name.lstrip(".")  # the stock listener calls them ".text" and ".table"

    def stop_behave_step(self, step: Any) -> None:
        """Close the Allure result of a step with its status, its failure message and the promises that it checks."""
        # They may have changed while the step ran.
        parameters = [Parameter(name=PROMISE_PARAMETER, value=promise) for promise in promises_of(step)]
        self.logger.get_item(self.current_step_uuid).parameters[:0] = parameters
        outcome = step_outcome(step)
        self._attach_full_message(outcome.error)
        details = status_details(outcome.explanation, outcome.trace) if outcome.message else None
        self.logger.stop_step(self.current_step_uuid, stop=now(), status=outcome.status, statusDetails=details)

    def report_outside_scenario(self, name: str, outcome: AllureOutcome, feature: Any = None, rule: Any = None) -> None:
        """Write a separate result for an error outside any scenario, such as in a hook of a feature."""
        path = [RUN_ERRORS_GROUP, *(entity.name for entity in (feature, rule) if entity is not None), name]
        result = TestResult(uuid=uuid4(), start=now(), name=name, fullName=" / ".join(path))
        result.historyId = result.testCaseId = md5(result.fullName)
        default_labels = [Label(name="epic", value="suite"), Label(name="feature", value="Set-up and clean-up")]
        result.labels = default_labels if feature is None else with_grouping_labels(feature, rule, [])
        result.titlePath = path[:-1]
        self._apply_outcome(result, outcome)
        allure_commons.plugin_manager.hook.report_result(result=result)

    @allure_commons.hookimpl
    def attach_data(self, body: Any, name: str, attachment_type: Any, extension: Any) -> None:
        """Attach data to the running step, or else to the running scenario, or else to the run."""
        attach = self.logger.attach_data if self._is_scenario_running() else self.logger.global_attach_data
        attach(uuid4(), body, name=name, attachment_type=attachment_type, extension=extension)

    @allure_commons.hookimpl
    def attach_file(self, source: str, name: str, attachment_type: Any, extension: Any) -> None:
        """Attach a file to the running step, or else to the running scenario, or else to the run."""
        attach = self.logger.attach_file if self._is_scenario_running() else self.logger.global_attach_file
        attach(uuid4(), source, name=name, attachment_type=attachment_type, extension=extension)

    @allure_commons.hookimpl
    def add_description_html(self, test_description_html: str) -> None:
        """Append HTML to the running scenario's description. Allure's own listener would replace it."""
        if self._is_scenario_running():
            self._description_fragments.append(test_description_html)

    def _apply_outcome(self, result: TestResult, outcome: AllureOutcome) -> None:
        """Set a result's end time, status, category and message from the outcome."""
        if outcome.status in RED:
            self.failure_count += 1
        result.stop = now()
        result.status = outcome.status
        if outcome.category:
            result.labels.append(Label(name=CATEGORY_LABEL, value=outcome.category))
        if outcome.message:
            result.statusDetails = status_details(outcome.explanation, outcome.trace)
        red_steps = [step for step in result.steps if step.status in RED]
        if red_steps:  # Allure shows an error only once if step and scenario have the same
            decisive = min(red_steps, key=lambda step: step.status != FAILED)  # the step that decided the outcome
            decisive.statusDetails = result.statusDetails

    def _mark_unstable_promises(self, result: TestResult) -> None:
        """Add an inconclusive step for the promises of a failed scenario that pass only on this retry."""
        if self._unresolved_failure and (ids := promises_passing_now(self._unresolved_failure, _to_dict(result))):
            parameters = [Parameter(name=PROMISE_PARAMETER, value=promise) for promise in ids]
            step = TestStepResult(name="Compare with the earlier attempt", status=BROKEN, parameters=parameters)
            step.statusDetails = status_details(unstable_message(self._unresolved_failure), "")
            result.steps.append(step)

    def _mark_flaky(self, result: Any) -> None:
        """Mark a result that passed only on a retry as flaky, and add a caveat with the earlier failure."""
        failure = explanation_in(self._failed_attempts[result.historyId]).headline
        message = f'Flaky: "{result.name}" passed only on a retry. The attempt before failed with: {failure}'
        result.statusDetails = StatusDetails(flaky=True, message=message)
        attach_caveat(message)

    def _is_scenario_running(self) -> bool:
        return self.current_scenario_uuid is not None

    def _is_selected(self, scenario: Any) -> bool:
        """Return whether the tags, names and line numbers on the command line select this scenario."""
        config = self.behave_config
        selected = scenario.should_run_with_tags(config.tag_expression) and scenario.should_run_with_name_select(config)
        return bool(selected) and not (scenario.should_skip and not scenario.skip_reason)

    def _attach_full_message(self, error: BaseException | None) -> None:
        """Attach the full text of an error whose message was shortened."""
        if full_message := full_messages_of(error):
            self.attach_data(full_message, FULL_MESSAGE_ATTACHMENT, AttachmentType.TEXT, None)

    def _attach_output(self, scenario: Any) -> None:
        """Attach the end of the scenario's captured stdout, stderr and log, if there is any."""
        output = str(scenario.captured.make_report()).strip(" -\n") if scenario.captured.has_output() else ""
        if output:
            self.attach_data(output[-_MAX_OUTPUT_CHARS:], "output of the scenario", AttachmentType.TEXT, None)


def _clear_errors(scenario: Any) -> None:
    """Clear the errors of a scenario's previous attempt, which behave would otherwise report for the retry."""
    scenario.exception = scenario.exc_traceback = scenario.error_message = None
    for step in scenario.all_steps:
        step.reset()


def _apply_advice(result: TestResult, outcome: AllureOutcome, advice: Mapping[str, Advice]) -> AllureOutcome:
    """Return the outcome with the scenario's advice added. `advice` is keyed by promise id, or "" for the scenario.

    A failed step that checks one of several promises is shown on its own, so it is updated with that promise's advice.
    """
    for_scenario = advice.get("", Advice())
    red_steps = [step for step in result.steps if step.status in RED]
    for step in red_steps:
        promises = [parameter.value for parameter in step.parameters if parameter.name == PROMISE_PARAMETER]
        if promises and step.statusDetails:
            for_promise = advice.get(promises[0]) or Advice((), for_scenario.prove, for_scenario.look_at)
            step_failure = AllureOutcome(step.status, explanation_in_details(step.statusDetails))
            advised = with_advice(step_failure, for_promise, _useful_attachments(result, [step]))
            step.statusDetails = status_details(advised.explanation, step.statusDetails.trace)
    return with_advice(outcome, for_scenario, _useful_attachments(result, red_steps))


def _useful_attachments(result: TestResult, steps: Iterable[Any]) -> list[str]:
    """Return the names of the attachments to point a reader to: those of these steps, then the events and pods.

    The recorded figures are left out: the report shows them in words.
    """
    names: list[str] = []
    for step in steps:
        names.extend(attachment.name for attachment in step.attachments if attachment.name not in _SHOWN_ELSEWHERE)
    names.extend(attachment.name for attachment in result.attachments if attachment.name in _KEY_DIAGNOSTICS)
    return names


def report_globally(message: str, trace: str = "") -> None:
    """Report an error to Allure that belongs to the run rather than to a scenario."""
    allure_commons.plugin_manager.hook.global_error(message=message, trace=trace)
