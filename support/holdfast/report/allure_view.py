"""Shapes results for Allure's pages, which show the message, the labels and the description above the steps.

Only copies are shaped: the one for holdfast's report, and the one for a team's own Allure. The stored results stay
complete, because the first page, JUnit and `--failed` read them.
"""

from __future__ import annotations

import re
from itertools import takewhile
from pathlib import Path
from typing import Any

from holdfast.base.explanation import RUN_AGAIN, labelled
from holdfast.base.paths import NO_SYSTEM
from holdfast.report.attempts import CONFIG_DIGEST_LABEL, SETTINGS_LABEL
from holdfast.report.labels import (
    AGREED_LIMIT_PREFIX,
    RUN_ERRORS_GROUP,
    STABLE_FEATURE_LABEL,
    STABLE_SCENARIO_LABEL,
    STABLE_TEXT_PARAMETER,
    USER_SCENARIO_LABEL,
    description_html,
)
from holdfast.report.verdict import RED, RERUN_COMMAND_LABEL

CATEGORY_LABEL = "concerns"  # the result label that holds `AllureOutcome.category`

_CATEGORY_NAMES = {
    "product": "Failed: a promise is broken",
    "verdict": "Inconclusive: too little evidence",
    "platform": "Inconclusive: the platform or the host failed",
    "suite": "Inconclusive: an error in a step, hook or clean-up",
    "flaky": "Passed only on a retry",
    "skipped": "Skipped, by reason",
}
_CATEGORY_BY_STATUS = {"failed": "product", "broken": "suite", "skipped": "skipped"}
_GROUP_NAMES = {NO_SYSTEM: "Your features", RUN_ERRORS_GROUP: "Errors outside scenarios"}
_INTERNAL_LABELS = (
    CATEGORY_LABEL,
    CONFIG_DIGEST_LABEL,
    RERUN_COMMAND_LABEL,
    SETTINGS_LABEL,
    STABLE_FEATURE_LABEL,
    STABLE_SCENARIO_LABEL,
    USER_SCENARIO_LABEL,
)
_MAX_MESSAGE_CHARS = 200  # two lines on a scenario's page


def categories() -> list[dict[str, str]]:
    """Return the rules of the Categories page, in a format that both Allure 2 and Allure 3 accept.

    Allure 2 cannot match labels, so the rules match the last line of the trace.
    """
    return [
        {"name": name, "traceRegex": rf"^[\s\S]*{re.escape(labelled('Category', name))}$"}
        for name in _CATEGORY_NAMES.values()
    ]


def shape(result: dict[str, Any]) -> None:
    """Shorten what Allure shows above and between a result's steps, in place."""
    _empty_failed_steps(result)
    _shorten_message(result, _trace_footer(result))
    result["labels"] = [label for label in result.get("labels", ()) if not _is_internal(label["name"])]
    _rename_top_group(result)
    for step in result.get("steps", ()):
        if parameters := step.get("parameters"):
            step["parameters"] = [parameter for parameter in parameters if parameter["name"] != STABLE_TEXT_PARAMETER]
    for parameter in result.get("parameters", ()):
        if str(parameter.get("value", "")) in result["name"]:
            parameter.setdefault("mode", "hidden")  # Allure 3 still needs it to match the row with its history


def move_description_to_attachment(result: dict[str, Any], folder: Path) -> None:
    """Attach a result's description with its charts, and keep only the paragraphs before the first bold heading."""
    description = result.pop("description", "")
    if not description:
        return
    body = result.pop("descriptionHtml", "") or description_html(description)
    file = folder / f"{result['uuid']}-attachment.html"
    file.write_text(f'<meta charset="utf-8">{body}', encoding="utf-8")
    attachment = {"name": "About this scenario", "source": file.name, "type": "text/html"}
    result["attachments"] = [attachment, *result.get("attachments", ())]
    if introduction := list(takewhile(lambda paragraph: not paragraph.startswith("**"), description.split("\n\n"))):
        result["description"] = "\n\n".join(introduction)


def fold_attachments(result: dict[str, Any]) -> None:
    """Gather a result's attachments in one folded row, so that the failure's details and the charts follow closely."""
    if attachments := result.pop("attachments", None):
        end = result.get("stop")
        row = {"name": "Attached evidence", "status": "passed", "start": end, "stop": end, "attachments": attachments}
        result.setdefault("steps", []).append(row)


def _empty_failed_steps(result: dict[str, Any]) -> None:
    """Move the content of failed steps to the result. Allure unfolds such a step, which pushes the next ones down."""
    evidence = []
    for step in result.get("steps", ()):
        if step.get("status") not in RED:
            continue
        if step.get("statusDetails") == result.get("statusDetails"):
            step.pop("statusDetails", None)
        else:
            _shorten_message(step)
        for attachment in step.pop("attachments", ()):
            if attachment["name"] in ("text", "table"):  # these are part of the Gherkin step
                step.setdefault("attachments", []).append(attachment)
            else:
                evidence.append(attachment)
    result["attachments"] = [*evidence, *result.get("attachments", ())]


def _trace_footer(result: dict[str, Any]) -> str:
    """Return the last lines of a result's trace: the command that runs it again, and its category."""
    labels = {label["name"]: label.get("value", "") for label in result.get("labels", ())}
    details = result.get("statusDetails", {})
    lines = []
    if (command := labels.get(RERUN_COMMAND_LABEL, "")) not in details.get("message", ""):
        lines.append(labelled(RUN_AGAIN, command))
    category = labels.get(CATEGORY_LABEL) or _CATEGORY_BY_STATUS.get(result.get("status", ""), "")
    if name := _CATEGORY_NAMES.get("flaky" if details.get("flaky") else category):
        lines.append(labelled("Category", name))
    return "\n".join(lines)


def _is_internal(label_name: str) -> bool:
    return label_name in _INTERNAL_LABELS or label_name.startswith(AGREED_LIMIT_PREFIX)


def _shorten_message(item: dict[str, Any], footer: str = "") -> None:
    """Cut the message of a result or step to its first line. The trace gets the whole text, and then the footer."""
    details = item.get("statusDetails", {})
    message = details.get("message", "")
    headline = message.strip().partition("\n")[0]
    if len(headline) > _MAX_MESSAGE_CHARS:
        headline = f"{headline[:_MAX_MESSAGE_CHARS]}…"
    parts = [message if message != headline else "", details.get("trace"), footer]
    if trace := "\n\n".join(filter(None, parts)):
        item["statusDetails"] = details | {"message": headline, "trace": trace}


def _rename_top_group(result: dict[str, Any]) -> None:
    """Give a readable name to the top group of a result that belongs to no system."""
    path = result.get("titlePath")
    if path and path[0] in _GROUP_NAMES:
        path[0] = _GROUP_NAMES[path[0]]
        for label in result["labels"]:
            if label == {"name": "epic", "value": NO_SYSTEM}:
                label["value"] = path[0]
