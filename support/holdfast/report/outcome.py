"""Maps a scenario's end to a report status and an explanation, consistently with behave's exit code.

Allure's status "failed" means a broken promise: an AssertionError in a step, or in a check that runs after every
scenario. Its status "broken" covers everything else that makes behave fail: the result is inconclusive, or holdfast
could not clean up. Both are called "red". A message's first line is for the product owner, the rest for an engineer.
"""

from __future__ import annotations

import re
import traceback
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import TracebackType
from typing import Any

import behave

from holdfast.base.cleaning import CleanUpFailed
from holdfast.base.errors import Broken, Refusal, Unknown, explanation_of
from holdfast.base.explanation import (
    AFTERWARDS,
    ALSO,
    CAUSE,
    FIX,
    MEANWHILE,
    SEEN,
    Advice,
    Complaint,
    Detail,
    Explanation,
    Suggestion,
    as_explanation,
)
from holdfast.base.shortening import merge_complaints
from holdfast.facts.redaction import redact
from holdfast.report.advice import IN_THE_REPORT, add_advice
from holdfast.report.stored_explanation import redact_explanation

PASSED, FAILED, BROKEN, SKIPPED = "passed", "failed", "broken", "skipped"

INCONCLUSIVE_HEADLINE = "Inconclusive: an error occurred before the promise could be checked."
STOPPED = "Inconclusive: the run was stopped before this check had finished."
NO_REASON = "Skipped without a reason."
_MAX_CAUSES = 5  # so that the causes stay within the first ten lines of a message
_MAX_ATTACHMENTS = 3  # attachments that are named as the place to look
_EMPTY_ASSERTION_MESSAGE = "A check failed without saying what it expected."
# behave's prefix for a hook's error. It includes the class name only for errors whose message needs none.
_HOOK_ERROR = re.compile(r"^HOOK-ERROR in [^:]+: (?:(?:Broken|Unknown|AssertionError|Refusal|CleanUpFailed): )?", re.M)
# Errors whose text begins with a sentence for the owner.
_ERRORS_WITH_HEADLINE = (AssertionError, Refusal, Unknown)
# Errors from these packages point to the cluster or the host. They are matched by name, because they import slowly.
_PLATFORM_MODULES = ("holdfast.kube", "holdfast.clusters", "holdfast.programs", "holdfast_lab")
_BEHAVE_DIR = str(Path(behave.__file__).parent)


@dataclass(frozen=True, init=False)
class AllureOutcome:
    """How a step or scenario ended: a status of Allure, its explanation, and the stack trace for the engineer."""

    status: str
    explanation: Explanation
    trace: str = ""
    error: BaseException | None = None

    def __init__(
        self, status: str, explanation: Explanation | str = "", trace: str = "", error: BaseException | None = None
    ) -> None:
        vars(self).update(status=status, explanation=as_explanation(explanation), trace=trace, error=error)

    @property
    def message(self) -> str:
        """The explanation as text."""
        return str(self.explanation)

    @property
    def is_red(self) -> bool:
        """Whether a promise is broken or the result is inconclusive."""
        return self.status in (FAILED, BROKEN)

    @property
    def category(self) -> str:
        """The report's category: product, verdict, platform or suite. Empty unless the outcome is red."""
        if not self.is_red:
            return ""
        return "product" if self.status == FAILED else error_category(self.error)


@dataclass
class CleanUpErrors:
    """Collects the errors that clean-up functions raise, because behave only records that one has failed."""

    errors: list[tuple[str, BaseException]] = field(default_factory=list)

    def add(self, name: str, error: BaseException) -> None:
        """Record that the clean-up function with this name has raised an error."""
        self.errors.append((name, error))

    def take(self) -> list[tuple[str, BaseException]]:
        """Return the recorded (function name, error) pairs, and clear them."""
        taken, self.errors = self.errors, []
        return taken


def is_self_explanatory(error: BaseException | None) -> bool:
    """Return whether this is one of holdfast's own errors, whose message is complete without a stack trace."""
    if isinstance(error, CleanUpFailed):
        return is_self_explanatory(error.__cause__)
    return type(error).__module__.startswith("holdfast") and not isinstance(error, AssertionError)


def describe_error(error: BaseException) -> Explanation:
    """Return an error's redacted message, preceded by its class unless it is an assertion or one of holdfast's own."""
    text = redact(str(error)).strip()
    if not text:
        return Explanation(_EMPTY_ASSERTION_MESSAGE if isinstance(error, AssertionError) else type(error).__name__)
    explanation = explanation_of(error)
    if text != str(explanation).rstrip():
        explanation = redact_explanation(explanation)
    if text != str(explanation).rstrip():  # such as a secret that spans two fields, or a leading line break
        explanation = replace(as_explanation(text), findings=explanation.findings, stop=explanation.stop)
    if isinstance(error, AssertionError) or is_self_explanatory(error):
        return explanation
    return explanation.prefixed(f"{type(error).__name__}: ")


def explain_error(error: BaseException) -> Explanation:
    """Return what the report shows for this error. Its headline is always a sentence for the owner."""
    if isinstance(error, _ERRORS_WITH_HEADLINE):
        return describe_error(error)
    if isinstance(error, KeyboardInterrupt):
        return Explanation(STOPPED)
    if is_self_explanatory(error):
        return describe_error(error).prefixed("Inconclusive: ")
    return describe_error(error).with_headline(INCONCLUSIVE_HEADLINE)


def simplify_behave_error(statement: Any) -> None:
    """Make behave print a readable message for a step's or scenario's error, and a stack trace only if it helps."""
    error = statement.exception
    status = statement.status.name
    # A `Refusal` from a hook replaces the step's own error, but behave keeps the stack trace of the step's error.
    has_error = status == "error" or (status == "hook_error" and isinstance(error, Refusal))
    if statement.type == "step" and has_error and isinstance(error, Exception):
        statement.error_message = f"{explain_error(error)}\n{trace_of(error, _stored_traceback(statement))}".rstrip()
    if error is not None and (isinstance(error, Broken) or is_self_explanatory(error)):
        statement.exc_traceback = None  # JUnit would show it


def trace_of(error: BaseException | None, error_traceback: TracebackType | None = None) -> str:
    """Format an error's stack trace, including chained errors but without behave's own frames.

    Return "" for an error whose message is complete without it, such as a broken promise.
    """
    if error is None or isinstance(error, Broken) or is_self_explanatory(error):
        return ""
    trace = traceback.TracebackException(type(error), error, error_traceback or error.__traceback__)
    chain: list[traceback.TracebackException | None] = [trace]
    while chain:
        link = chain.pop()
        if link is not None:
            frames = [frame for frame in link.stack if not frame.filename.startswith(_BEHAVE_DIR)]
            link.stack = traceback.StackSummary.from_list(frames)
            chain += [link.__cause__, link.__context__]
    lines = list(trace.format())
    if isinstance(error, AssertionError):  # its message is already shown above the trace
        message_lines = list(trace.format_exception_only())
        lines = lines[: -len(message_lines)]
    return "".join(lines)


def error_category(error: BaseException | None) -> str:
    """Return the report category of an error, based on its chain of causes.

    It is "platform" if the cluster or the host failed, "verdict" if a measurement was inconclusive, and otherwise
    "suite", for an error in the tests themselves.
    """
    category = "suite"
    while error is not None:
        modules = [cls.__module__ for cls in type(error).__mro__]
        if any(module.startswith(_PLATFORM_MODULES) for module in modules):
            return "platform"
        if isinstance(error, Unknown):
            category = "verdict"
        error = error.__cause__ or (None if error.__suppress_context__ else error.__context__)
    return category


def step_outcome(step: Any) -> AllureOutcome:
    """Return the Allure status and the explanation of a behave step that ran or was skipped."""
    name = step.status.name
    error = step.exception
    if error is not None:
        status = FAILED if isinstance(error, AssertionError) else BROKEN
        return AllureOutcome(status, describe_error(error), trace_of(error, _stored_traceback(step)), error)
    if name in ("undefined", "untested_undefined"):
        return AllureOutcome(BROKEN, f'No step definition matches "{step.name}".')
    if name in ("pending", "untested_pending", "error", "hook_error", "failed"):
        return AllureOutcome(BROKEN, step.error_message or f"The step ended with the status {name}.")
    return AllureOutcome(PASSED if name in ("passed", "pending_warn") else SKIPPED)


def scenario_outcome(scenario: Any, clean_ups: Iterable[tuple[str, BaseException]]) -> AllureOutcome:
    """Return the Allure status and the explanation of a behave scenario, including its hooks and clean-ups."""
    name = scenario.status.name
    errors = list(clean_ups)
    if outcome := _outcome_of_failed_steps(scenario):
        return _with_clean_up_errors(_with_hook_error(outcome, scenario), errors)
    if scenario.hook_failed:
        return _with_clean_up_errors(_hook_outcome(scenario), errors)
    if name == "cleanup_error" or errors:
        return _clean_up_outcome(errors)
    if any(step.status.name == "pending_warn" for step in scenario.all_steps):  # behave lets these pass under @wip
        return AllureOutcome(SKIPPED, "A step of this scenario is not implemented yet.")
    if name in ("passed", "pending_warn"):
        return AllureOutcome(PASSED)
    if name in ("skipped", "untested"):
        default_reason = NO_REASON if name == "skipped" else "Not run."
        return AllureOutcome(SKIPPED, scenario.skip_reason or default_reason)
    return AllureOutcome(
        BROKEN, Explanation(f"behave ended the scenario with the status {name}.").with_headline(INCONCLUSIVE_HEADLINE)
    )


def with_diagnosis(
    outcome: AllureOutcome, causes: Iterable[str], known: Sequence[str] = (), meanwhile: Iterable[str] = ()
) -> AllureOutcome:
    """Add diagnosed causes to a failed or inconclusive outcome, unless its first lines already mention them.

    `known` are defects that were declared beforehand. `meanwhile` is what may be unrelated to the failure.
    """
    if not outcome.is_red:
        return outcome
    explanation = outcome.explanation
    first_lines = " ".join([explanation.headline, *(entry.text for entry in explanation.entries()[:1])])

    def select_new(complaints: Iterable[str]) -> list[str]:
        """Return the first few of these problems that the message's first lines do not mention yet."""
        texts = merge_complaints([str(complaint) for complaint in complaints])
        return [text for text in texts if text not in first_lines][:_MAX_CAUSES]

    new_causes = select_new(causes)
    # Observations further down are dropped if they only repeat the causes.
    diagnosed = "; ".join(new_causes)
    notes = [note for note in explanation.notes if not (note.label == SEEN and note.text in diagnosed)]
    observations = explanation.observations
    observations_come_first = not (explanation.causes or explanation.context)
    if not observations_come_first and "; ".join(observations) in diagnosed:
        observations = ()
    explanation = replace(
        explanation,
        known_defects=[*known, *explanation.known_defects],
        causes=[*new_causes, *explanation.causes],
        observations=observations,
        notes=notes,
        meanwhile=[*select_new(meanwhile), *explanation.meanwhile],
    )
    return replace(outcome, explanation=explanation)


def with_advice(outcome: AllureOutcome, advice: Advice, attached: Sequence[str]) -> AllureOutcome:
    """Add advice to a failed or inconclusive outcome: the suggested fixes, and the command that verifies them.

    If there is neither a fix nor a remedy, say where to investigate. `attached` has the names of the most useful
    attachments, the best first.
    """
    if not outcome.is_red:
        return outcome
    explanation = outcome.explanation
    if advice.changes or explanation.advice.changes:
        advice = Advice(advice.changes, advice.prove)
    elif isinstance(outcome.error, Refusal | KeyboardInterrupt) or explanation.texts(FIX):
        advice = Advice()
    else:
        advice = Advice(look_at=(*_suggest_evidence(outcome, attached), *advice.look_at))
    return replace(outcome, explanation=add_advice(explanation, advice))


def _suggest_evidence(outcome: AllureOutcome, attached: Sequence[str]) -> list[Suggestion]:
    """Suggest where to look in the report: the first attachments, or else the stack trace if there is one."""
    names = list(dict.fromkeys(attached))[:_MAX_ATTACHMENTS]
    if names:
        return [Suggestion(IN_THE_REPORT + ", ".join(f'"{name}"' for name in names))]
    if outcome.trace:
        return [Suggestion("the stack trace in the report")]
    return []


def diagnosis_entries(causes: Iterable[Complaint], meanwhile: Iterable[Complaint]) -> list[Detail]:
    """Return the first results of a diagnosis, for printing below behave's own output."""
    entries = [Detail(CAUSE, str(cause)) for cause in causes]
    entries += [Detail(MEANWHILE, str(event)) for event in meanwhile]
    return list(dict.fromkeys(entries))[:_MAX_CAUSES]


def container_outcome(entity: Any, clean_ups: Iterable[tuple[str, BaseException]]) -> AllureOutcome | None:
    """Return the outcome of a feature's or rule's failed hooks and clean-ups, or None if none has failed."""
    errors = list(clean_ups)
    if entity.hook_failed:
        return _with_clean_up_errors(_hook_outcome(entity), errors)
    return _clean_up_outcome(errors) if errors or entity.status.name == "cleanup_error" else None


def _outcome_of_failed_steps(scenario: Any) -> AllureOutcome | None:
    """Return the outcome of the first step that broke a promise, or else of the first inconclusive step.

    Other such steps are added as notes. Return None if there is none.
    """
    red = []
    for step in scenario.all_steps:
        outcome = step_outcome(step)
        if outcome.error is not None:
            red.append(replace(outcome, explanation=explain_error(outcome.error)))
        elif outcome.is_red:
            red.append(replace(outcome, explanation=outcome.explanation.with_headline(INCONCLUSIVE_HEADLINE)))
    if not red:
        return None
    decisive, *others = sorted(red, key=lambda outcome: outcome.status != FAILED)
    explanation = decisive.explanation
    for other in others:
        if other.error is None or other.error is not decisive.error:
            explanation = explanation.with_note(ALSO, other.explanation.headline)
    return replace(decisive, explanation=explanation)


def _with_hook_error(outcome: AllureOutcome, scenario: Any) -> AllureOutcome:
    """Add the error that a scenario's hook raised after a step had failed, unless it is the same error."""
    if not scenario.hook_failed or not scenario.error_message or outcome.message in scenario.error_message:
        return outcome
    text = _HOOK_ERROR.sub("", redact(scenario.error_message))
    error = scenario.exception
    if error is not None and str(error) and text.endswith(str(error)) and "\n" not in text.removesuffix(str(error)):
        later = explanation_of(error).prefixed(text.removesuffix(str(error)))
    else:  # behave keeps several errors, or one with its stack trace, only as text
        later = as_explanation(text)
    return replace(outcome, explanation=outcome.explanation.followed_by(later, AFTERWARDS))


def _hook_outcome(entity: Any) -> AllureOutcome:
    """Return the outcome after a hook has raised. behave stores the first error and, as text, which hook it was."""
    error = entity.exception
    text = redact(str(entity.error_message or "")).strip()
    if error is None:
        return AllureOutcome(BROKEN, as_explanation(text).with_headline(INCONCLUSIVE_HEADLINE))
    trace = trace_of(error, _stored_traceback(entity))
    if isinstance(error, AssertionError) and text.startswith("HOOK-ERROR in after_"):
        return AllureOutcome(FAILED, describe_error(error), trace, error)

    hook = text.removeprefix("HOOK-ERROR in ").split(":", 1)[0] or "a hook"
    if is_self_explanatory(error) and not isinstance(error, CleanUpFailed):
        explanation = explain_error(error).with_note("", f"In {hook}.")
    else:
        headline = "The clean-up failed." if hook.startswith("after_") else "Inconclusive: the setup failed."
        explanation = Explanation(headline).followed_by(describe_error(error).prefixed(f"In {hook}: "))
    if "\nHOOK-ERROR" in text:
        further_errors = _HOOK_ERROR.sub("", text.split("\n", 1)[1])
        explanation = explanation.followed_by(as_explanation(further_errors))
    return AllureOutcome(BROKEN, explanation, trace, error)


def _clean_up_outcome(errors: list[tuple[str, BaseException]]) -> AllureOutcome:
    """Return the outcome for failed clean-ups, given as (function name, error), when nothing else has failed."""
    explanation = Explanation("Cleaning up failed: something may have been left behind.")
    for function, error in errors:
        explanation = explanation.followed_by(describe_error(error).prefixed(f'In "{function}": '))
    traces = "\n".join(trace_of(error) for _, error in errors)
    return AllureOutcome(BROKEN, explanation, traces, errors[0][1] if errors else None)


def _with_clean_up_errors(outcome: AllureOutcome, errors: list[tuple[str, BaseException]]) -> AllureOutcome:
    """Append the errors of clean-up functions to the explanation of an outcome that has already failed."""
    explanation = outcome.explanation
    for function, error in errors:
        failure = describe_error(error).prefixed(f'Cleaning up failed as well, in "{function}": ')
        explanation = explanation.followed_by(failure)
    return replace(outcome, explanation=explanation)


def _stored_traceback(statement: Any) -> TracebackType | None:
    """Return the traceback that behave has stored on a step, scenario, rule or feature, or None."""
    stored = getattr(statement, "exc_traceback", None)
    return stored if isinstance(stored, TracebackType) else None
