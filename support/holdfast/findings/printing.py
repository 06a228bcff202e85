"""Orders and merges the fixes of several findings, and prints them."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence

from holdfast.findings.change import Change
from holdfast.findings.commands import holdfast_test
from holdfast.findings.finding import Finding, stopped_by
from holdfast.findings.tried import printable
from holdfast.findings.values import merge_yaml


def finding_report_lines(
    by_subject: Mapping[str, Sequence[Finding]], *, data_loss: Container[str] = (), running: Container[str] = ()
) -> Iterator[str]:
    """Yield the lines of the findings report: each finding, what holdfast refuses to do because of it, then the fixes.

    `by_subject` has the findings of each website or store. `data_loss` names those that may lose data. `running`
    has the ids of the promises that can be tested here; only those are suggested for verifying a fix.
    """
    all_findings: list[Finding] = []
    for subject, findings in by_subject.items():
        all_findings.extend(findings)
        stopped = stopped_by(findings, data_loss=subject in data_loss)
        for stop in stopped:
            for finding in findings:
                if finding.rule.stops is stop:
                    yield f"  {subject}: {finding.line}"
            yield f"    So {stop.value}."
        for finding in findings:
            if finding.rule.stops not in stopped:
                yield f"  {subject}: {finding.line}"
    paragraphs = fixes(all_findings, running)
    if paragraphs:
        yield "What to change:"
    for paragraph in paragraphs:
        for line in paragraph.splitlines():
            yield f"  {line}"


def fixes(findings: Iterable[Finding], running: Container[str] | None = None) -> list[str]:
    """Return the instructions for fixing the findings, one paragraph for each step.

    The last step of each fix includes a `holdfast test` command to verify it. That command tests only promises whose
    ids are in `running`; None allows any.
    """
    steps = ordered_changes(findings)
    last_change: dict[int, Change] = {}  # by identity, since findings with the same text are equal
    for change, fixed_findings in steps:
        for finding in fixed_findings:
            last_change[id(finding)] = change

    paragraphs = []
    for change, fixed_findings in steps:
        tags: list[str] = []
        for finding in fixed_findings:
            promise = _promise_to_prove(finding, running)
            if promise and last_change[id(finding)] is change and f"@{promise}" not in tags:
                tags.append(f"@{promise}")
        lines = [change.text]
        lines.extend(f"    {line}" for line in change.copy.splitlines())
        if tags:
            command = holdfast_test("--tags", " or ".join(tags))
            lines.append(f"To test the fix: `{command}`.")
        separator = "\n" if change.copy else " "
        paragraphs.append(separator.join(lines))
    return paragraphs


def ordered_changes(findings: Iterable[Finding]) -> list[tuple[Change, list[Finding]]]:
    """Return each change once, with the findings that it fixes, in an order that is safe to follow.

    The text of each change begins with the codes of those findings.
    """
    steps: dict[Change, list[Finding]] = {}
    for group in _group_by_destination(findings):
        for change, finding in group:
            for preparation in change.before:
                steps.setdefault(preparation, []).append(finding)
        merged = _merge([change for change, _ in group])
        steps.setdefault(merged, []).extend(finding for _, finding in group)
        for change, finding in group:
            for follow_up in change.after:
                # A shared follow-up, such as a restore, moves behind the last change that needs it.
                earlier_findings = steps.pop(follow_up, [])
                steps[follow_up] = [*earlier_findings, finding]

    labelled = []
    for step, fixed_findings in steps.items():
        codes = " ".join(dict.fromkeys(f"[{finding.code}]" for finding in fixed_findings))
        labelled.append((Change(f"{codes} {step.text}", step.copy), fixed_findings))
    return labelled


def _group_by_destination(findings: Iterable[Finding]) -> list[list[tuple[Change, Finding]]]:
    """Group the steps of the findings' fixes, so that each group can be printed as one step.

    Steps share a group if they are identical, or if their YAML goes into the same file or Helm release.
    """
    groups: dict[str | Change, list[tuple[Change, Finding]]] = {}
    for finding in findings:
        for change in printable(finding.changes):
            if change.into:
                # The group moves to its last piece, so that whatever any piece needs first is done by then.
                earlier_pieces = groups.pop(change.into, [])
                groups[change.into] = [*earlier_pieces, (change, finding)]
            else:
                groups.setdefault(change, []).append((change, finding))
    return list(groups.values())


def _merge(group: Sequence[Change]) -> Change:
    """Merge changes to the same file or Helm release into one change with one block of YAML."""
    changes = list(dict.fromkeys(group))
    if len(changes) == 1:
        return Change(changes[0].text, changes[0].copy)
    destination = changes[0].into
    texts = dict.fromkeys(change.text.removesuffix(destination).strip() for change in changes)
    return Change(" ".join([*texts, destination]), merge_yaml(change.copy for change in changes))


def _promise_to_prove(finding: Finding, running: Container[str] | None) -> str | None:
    """Return the id of a promise that the user can test again to verify that the finding is fixed, or None.

    `running` limits the choice to the promises that can be tested on this installation. None means no limit.
    """
    # A general rule explains promises of several catalogues, such as WB and PG. Only the subject's own apply.
    catalogues = {promise[:2] for promise in finding.promises}
    explained = [promise for promise in finding.explains if promise[:2] in catalogues]
    for promise in (*explained, *finding.promises):
        if running is None or promise in running:
            return promise
    return None
