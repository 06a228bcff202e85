"""Performs a script once, explains an unexpected response, and registers the clean-up of its records."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from holdfast.base.errors import Broken, Unknown
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.facts.attach import attach_table
from holdfast.facts.caveats import attach_caveat
from holdfast.journeys.customer import Customer, describe_request, explain_wrong_answer
from holdfast.journeys.keys import ReusableKeys, reads_back_by_id
from holdfast.journeys.records import Records, count_outcomes, describe_leftover_records
from holdfast.journeys.removal import RecordRemoval, SentWrite
from holdfast.journeys.script import Script, Step
from holdfast.observer.agent.journeys.performer import ActionResult
from holdfast.observer.leftovers import LeftoverCounter


def perform(customer: Customer, script: Script, phrase: str) -> ActionResult:
    """Perform the script once, and register the removal of what it has created.

    Raises Broken for an unexpected response, and Unknown if the customer could not sign in.
    """
    leftover_counters = [
        customer.system.left_data.track(describe_leftover_records(customer, write)) for write in script.writes
    ]
    started_at = SYSTEM_CLOCK.now()
    result = customer.perform(script.steps)
    for number, leftover_counter in enumerate(leftover_counters):
        write = result.writes.get(str(number))
        leftover_counter.set_remaining(*count_outcomes([write] if write else []))
    customer.update_session(result, script)
    _register_removals(customer, script, result, leftover_counters, started_at)
    _attach_requests(script, result)
    if result.step < 0:
        return result
    if _is_rejected_sign_in(customer, script.steps[result.step], result.status):
        headline = f'holdfast could not sign in to the website in the step "{phrase}".'
        remedy = "Check the account, its password and this action in the profile."
        raise Unknown(replace(explain_wrong_answer(headline, result, script.steps), remedies=[remedy]))
    raise Broken(explain_wrong_answer(f"This action failed: {phrase}.", result, script.steps))


def _passed_steps(script: Script, result: ActionResult) -> Sequence[Step]:
    """Return the steps before the one that failed, or all steps if none failed."""
    return script.steps[: result.step] if result.step >= 0 else script.steps


def _attach_requests(script: Script, result: ActionResult) -> None:
    """Attach a table of the requests that were sent, and their outcomes, to the report."""
    rows = [(step["sentence"], describe_request(step), "as expected") for step in _passed_steps(script, result)]
    if result.step >= 0:
        failed_step = script.steps[result.step]
        rows.append((failed_step["sentence"], describe_request(failed_step), result.came))
    attach_table("Requests", ["action", "request", "response"], rows)


def _is_rejected_sign_in(customer: Customer, step: Step, status: int) -> bool:
    """Return whether the website has rejected a sign-in that was meant to succeed."""
    is_sign_in = step["signs_in"] and (step.get("grants") or not customer.sign_in or step["basic"])
    expects_rejection = any(expected >= 400 for expected in step["expect"]["status"])
    return bool(is_sign_in) and 0 < status < 500 and not expects_rejection


def _register_removals(
    customer: Customer,
    script: Script,
    result: ActionResult,
    leftover_counters: Sequence[LeftoverCounter],
    started_at: float,
) -> None:
    """Register a clean-up for each write of the script that has an undo action.

    Also log the script's modifying requests, so that a clean-up knows whether a later one has changed its record.
    """
    changes = customer.shared.changes
    next_change_by_write: dict[int, int] = {}
    for step in _passed_steps(script, result):
        if step["method"] not in ("GET", "HEAD"):
            changes.append((step, {"values": customer.available_values}))
        for number in step["writes"]:
            next_change_by_write[number] = len(changes)

    for key, write in result.writes.items():
        number = int(key)
        action = script.writes[number]
        if not action.undo:
            continue
        # A copy of the customer, because later steps change the values that name this record.
        records = Records(replace(customer, values=customer.available_values), script, action)
        next_change = next_change_by_write.get(number, len(changes))
        remove = partial(_remove_record, records, SentWrite(write, started_at), leftover_counters[number], next_change)
        customer.system.clean_up(f'remove what "{action.phrase}" has written', remove)


def _remove_record(records: Records, written: SentWrite, leftover_counter: LeftoverCounter, next_change: int) -> None:
    """Delete the record of one write during clean-up.

    The scenario's later modifying requests, from index `next_change` on, may already have deleted it, or hidden it from
    the read-back action.
    """
    keys = ReusableKeys(records)
    later_changes = records.customer.shared.changes[next_change:]
    undo_text = records.write.undo[-1]["sentence"]
    undone_keys = (keys.key_for(session) for step, session in later_changes if step["sentence"] == undo_text)
    written.undone = reads_back_by_id(records) and keys.key_for(written.session) in undone_keys
    written.may_be_hidden = bool(later_changes) and not written.undone
    for caveat in RecordRemoval(records, [written], leftover_counter).run():
        attach_caveat(caveat)
