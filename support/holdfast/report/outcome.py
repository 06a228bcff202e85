"""Maps a scenario's end to a report status and message, consistently with behave's exit code.

*Failed* is a broken promise: an AssertionError in a step, or one raised after the scenario by a check that always
applies. *Broken* is everything else that makes behave fail: the promise could not be judged, or holdfast could not
clean up. The first line of every message is for the owner, the next ones are for the engineer.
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
from holdfast.base.errors import Refusal
from holdfast.base.seen import SEEN, merged
from holdfast.base.waiting import Broken, Unknown
from holdfast.report.advice import Advice, Item, advised, split

PASSED, FAILED, BROKEN, SKIPPED = "passed", "failed", "broken", "skipped"

NOT_JUDGED = "Not judged: something other than the promise broke first."
STOPPED = "Not judged: the run was stopped before this was known."
NO_REASON = "Skipped without a reason."
_CAUSES = 5  # lines of causes: with the owner's and the engineer's line they stay within the first ten
_ATTACHED = 3  # attachments that are named as the place to look
_SILENT_CHECK = "A check failed without saying what it expected."
# How behave begins the error of a hook; the class stays where it is not one of a sentence for the owner.
_HOOK_ERROR = re.compile(r"^HOOK-ERROR in [^:]+: (?:(?:Broken|Unknown|AssertionError|Refusal|CleanUpFailed): )?", re.M)
# Errors whose text begins with a sentence for the owner.
_SPEAKING = (AssertionError, Refusal, Unknown)
# Errors of these packages come from the cluster or the machine below; named, not imported, because they load slowly.
_BEHAVE = str(Path(behave.__file__).parent)
_PLATFORM_MODULES = ("holdfast.kube", "holdfast.clusters", "holdfast.programs", "holdfast_lab")


@dataclass(frozen=True)
class Outcome:
    """A status of Allure, its message and the stack trace for the engineer."""

    status: str
    message: str = ""
    trace: str = ""
    error: BaseException | None = None

    @property
    def concerns(self) -> str:
        """Whom it concerns, for the report's categories: product, verdict, platform or suite; "" when all is well."""
        if self.status not in (FAILED, BROKEN):
            return ""
        return "product" if self.status == FAILED else concern_of(self.error)


@dataclass
class CleanUpErrors:
    """What clean-ups raised since the last scenario began: behave itself keeps only that there was something."""

    errors: list[tuple[str, BaseException]] = field(default_factory=list)

    def add(self, name: str, error: BaseException) -> None:
        """Notes that the clean-up function of that name raised."""
        self.errors.append((name, error))

    def take(self) -> list[tuple[str, BaseException]]:
        """All noted errors, which are forgotten with this."""
        taken, self.errors = self.errors, []
        return taken


def is_self_explanatory(error: BaseException | None) -> bool:
    """Whether it is one of holdfast's own errors, whose message is complete without a stack trace."""
    if isinstance(error, CleanUpFailed):
        return is_self_explanatory(error.__cause__)
    return type(error).__module__.startswith("holdfast") and not isinstance(error, AssertionError)


def text_of(error: BaseException) -> str:
    """The error's own words; with its class before them unless they are a sentence of holdfast."""
    words = str(error).strip()
    if isinstance(error, AssertionError):
        return words or _SILENT_CHECK
    if is_self_explanatory(error) and words:
        return words
    return f"{type(error).__name__}: {words}" if words else type(error).__name__


def message_of(error: BaseException) -> str:
    """What the report shows for this error: a line for the owner, then the engineer's."""
    if isinstance(error, _SPEAKING):
        return text_of(error)
    if isinstance(error, KeyboardInterrupt):
        return STOPPED
    return f"Not judged: {text_of(error)}" if is_self_explanatory(error) else f"{NOT_JUDGED}\n{text_of(error)}"


def tell_error(statement: Any) -> None:
    """Puts the message in the place of the stack trace that behave prints; the trace of an error of ours below it."""
    error = statement.exception
    # A hook that refuses takes the place of what the step had raised, but behave keeps the trace of that.
    erred = statement.status.name == "error" or (statement.status.name == "hook_error" and isinstance(error, Refusal))
    if statement.type == "step" and erred and isinstance(error, Exception):
        statement.error_message = f"{message_of(error)}\n{trace_of(error, _traceback(statement))}".rstrip()
    if error is not None and (isinstance(error, Broken) or is_self_explanatory(error)):
        statement.exc_traceback = None  # JUnit would show it


def trace_of(error: BaseException | None, where: TracebackType | None = None) -> str:
    """The whole stack trace, with the errors that led to this one, without the lines of behave itself.

    Empty for an error whose message is complete without it, such as a broken promise.
    """
    if error is None or isinstance(error, Broken) or is_self_explanatory(error):
        return ""
    told = traceback.TracebackException(type(error), error, where or error.__traceback__)
    chain: list[traceback.TracebackException | None] = [told]
    while chain:
        link = chain.pop()
        if link is not None:
            own = [frame for frame in link.stack if not frame.filename.startswith(_BEHAVE)]
            link.stack = traceback.StackSummary.from_list(own)
            chain += [link.__cause__, link.__context__]
    lines = list(told.format())
    # The words of a broken promise stand above its trace already.
    return "".join(lines[: -len([*told.format_exception_only()])] if isinstance(error, AssertionError) else lines)


def concern_of(error: BaseException | None) -> str:
    """Classifies an error as platform, verdict or suite by its chain of causes."""
    verdict = "suite"
    while error is not None:
        modules = [cls.__module__ for cls in type(error).__mro__]
        if any(module.startswith(_PLATFORM_MODULES) for module in modules):
            return "platform"
        if isinstance(error, Unknown):
            verdict = "verdict"
        error = error.__cause__ or (None if error.__suppress_context__ else error.__context__)
    return verdict


def step_outcome(step: Any) -> Outcome:
    """The outcome of a behave step that ran or was left out."""
    name = step.status.name
    error = step.exception
    if error is not None:
        status = FAILED if isinstance(error, AssertionError) else BROKEN
        return Outcome(status, text_of(error), trace_of(error, _traceback(step)), error)
    if name in ("undefined", "untested_undefined"):
        return Outcome(BROKEN, f'No step is written for the sentence "{step.name}".')
    if name in ("pending", "untested_pending", "error", "hook_error", "failed"):
        return Outcome(BROKEN, step.error_message or f"The step ended as {name}.")
    return Outcome(PASSED if name in ("passed", "pending_warn") else SKIPPED)


def scenario_outcome(scenario: Any, clean_ups: Iterable[tuple[str, BaseException]]) -> Outcome:
    """The outcome of a behave scenario after its hooks and clean-ups."""
    name = scenario.status.name
    first = _first_trouble(scenario)
    errors = list(clean_ups)
    also = _also_failed(errors)
    if first is not None:
        if scenario.hook_failed and first.message not in str(scenario.error_message or first.message):
            also.insert(0, f"Afterwards: {_HOOK_ERROR.sub('', str(scenario.error_message))}")
        return _with(first, also)
    if scenario.hook_failed:
        return _with(_hook_outcome(scenario), also)
    if name == "cleanup_error" or also:
        return _clean_up_outcome(errors)
    if any(step.status.name == "pending_warn" for step in scenario.all_steps):  # behave lets these pass under @wip
        return Outcome(SKIPPED, "A step of this scenario is not implemented yet.")
    if name in ("passed", "pending_warn"):
        return Outcome(PASSED)
    if name in ("skipped", "untested"):
        return Outcome(SKIPPED, scenario.skip_reason or (NO_REASON if name == "skipped" else "Not run."))
    return Outcome(BROKEN, f"{NOT_JUDGED}\nbehave ended the scenario as {name}.")


def explained(
    outcome: Outcome, causes: Iterable[str], known: Sequence[str] = (), meanwhile: Iterable[str] = ()
) -> Outcome:
    """Inserts diagnosed causes into a red outcome's message, below its first line and above the details.

    `known`: defects declared beforehand; they do not change the status.
    `meanwhile`: findings that may be unrelated, so they follow what the check itself has seen.
    """
    first, *rest = outcome.message.splitlines() or [""]
    said = f"{first} {''.join(rest[:1])}"
    above = findings([one for one in merged([*causes]) if one not in said], [])
    below = findings([], [one for one in merged([*meanwhile]) if one not in said])
    if outcome.status not in (FAILED, BROKEN) or not (above or below or known):
        return outcome
    named = "; ".join(one.removeprefix("Cause:").strip() for one in above)
    rest[1:] = [one for one in rest[1:] if not (one.startswith(SEEN) and one.removeprefix(SEEN) in named)]
    lines = [first, *(f"Known:     {defect}" for defect in known), *above, *rest[:1], *below, *rest[1:]]
    return Outcome(outcome.status, "\n".join(lines), outcome.trace, outcome.error)


def with_advice(outcome: Outcome, advice: Advice, attached: Sequence[str]) -> Outcome:
    """A red outcome that ends with what to change and its proof, or else with where to look, unless it has a remedy.

    `attached`: the names of the attachments that tell most, the best first.
    """
    if outcome.status not in (FAILED, BROKEN):
        return outcome
    if advice.changes or split(outcome.message)[1].changes:
        advice = Advice(advice.changes, advice.prove)
    elif isinstance(outcome.error, Refusal | KeyboardInterrupt) or "\nRemedy: " in outcome.message:
        advice = Advice()
    else:
        names = ", ".join(f'"{name}"' for name in [*dict.fromkeys(attached)][:_ATTACHED])
        evidence = f"in the report: {names}" if names else "the stack trace in the report" if outcome.trace else ""
        advice = Advice(look_at=(*([Item(evidence)] if evidence else []), *advice.look_at))
    return replace(outcome, message=advised(outcome.message, advice))


def findings(causes: Iterable[str], meanwhile: Iterable[str]) -> list[str]:
    """The first of them as lines of a message."""
    lines = [*(f"Cause:     {one}" for one in causes), *(f"Meanwhile: {one}" for one in meanwhile)]
    return list(dict.fromkeys(lines))[:_CAUSES]


def container_outcome(entity: Any, clean_ups: Iterable[tuple[str, BaseException]]) -> Outcome | None:
    """What went wrong around the scenarios of a feature or rule, or None when nothing did."""
    errors = list(clean_ups)
    if entity.hook_failed:
        return _with(_hook_outcome(entity), _also_failed(errors))
    return _clean_up_outcome(errors) if errors or entity.status.name == "cleanup_error" else None


def _first_trouble(scenario: Any) -> Outcome | None:
    """Of the red steps the first that broke a promise, else the first; with a line for each of the others."""
    red = sorted(filter(None, map(_trouble, scenario.all_steps)), key=lambda one: one.status != FAILED)
    others = [one for one in red[1:] if one.error is None or one.error is not red[0].error]
    return _with(red[0], [f"Also:      {one.message.splitlines()[0]}" for one in others]) if red else None


def _trouble(step: Any) -> Outcome | None:
    outcome = step_outcome(step)
    if outcome.status not in (FAILED, BROKEN):
        return None
    if step.exception is not None:
        return Outcome(outcome.status, message_of(step.exception), outcome.trace, step.exception)
    return Outcome(outcome.status, f"{NOT_JUDGED}\n{outcome.message}", outcome.trace)


def _hook_outcome(entity: Any) -> Outcome:
    """A hook raised; behave stored the first error and, as text, which hook it was."""
    error = entity.exception
    text = str(entity.error_message or "").strip()
    if error is None:
        return Outcome(BROKEN, f"{NOT_JUDGED}\n{text}")
    trace = trace_of(error, _traceback(entity))
    if isinstance(error, AssertionError) and text.startswith("HOOK-ERROR in after_"):
        return Outcome(FAILED, text_of(error), trace, error)
    hook = text.removeprefix("HOOK-ERROR in ").split(":", 1)[0] or "a hook"
    more = [_HOOK_ERROR.sub("", text.split("\n", 1)[1])] if "\nHOOK-ERROR" in text else []
    what = "What follows it failed." if hook.startswith("after_") else "Not judged: it could not be prepared."
    lines = [what, f"In {hook}: {text_of(error)}", *more]
    if is_self_explanatory(error) and not isinstance(error, CleanUpFailed):
        lines = [message_of(error), f"In {hook}.", *more]
    return Outcome(BROKEN, "\n".join(lines), trace, error)


def _clean_up_outcome(errors: list[tuple[str, BaseException]]) -> Outcome:
    lines = ["Cleaning up failed: something may have been left behind."]
    lines += [f'In "{where}": {text_of(error)}' for where, error in errors]
    return Outcome(
        BROKEN, "\n".join(lines), "\n".join(trace_of(error) for _, error in errors), errors[0][1] if errors else None
    )


def _also_failed(errors: list[tuple[str, BaseException]]) -> list[str]:
    return [f'Cleaning up failed as well, in "{where}": {text_of(error)}' for where, error in errors]


def _with(outcome: Outcome, more: list[str]) -> Outcome:
    return Outcome(outcome.status, "\n".join([outcome.message, *more]), outcome.trace, outcome.error)


def _traceback(statement: Any) -> TracebackType | None:
    stored = getattr(statement, "exc_traceback", None)
    return stored if isinstance(stored, TracebackType) else None
