"""Performs a script once, tells a wrong answer, and removes afterwards what it has created."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from holdfast.base.waiting import SYSTEM_CLOCK, Broken, Unknown
from holdfast.journeys.customer import Customer, request_of, wrong_answer
from holdfast.journeys.keys import Keys, asks_by_id
from holdfast.journeys.records import Records, count_outcomes, leftover_of
from holdfast.journeys.removal import Removal, Written
from holdfast.journeys.script import Script
from holdfast.observer.leftovers import Share
from holdfast.report.attach import attach_table
from holdfast.report.caveats import attach_caveat


def perform(customer: Customer, made: Script, sentence: str) -> None:
    """Does it once, and registers the removal of what it has created."""
    shares = [customer.system.left_data.expect(leftover_of(customer, write)) for write in made.writes]
    begun, done = SYSTEM_CLOCK.now(), customer.perform(made.steps)
    for place, share in enumerate(shares):
        share.stays(*count_outcomes(filter(None, [done.writes.get(str(place))])))
    customer.go_on(done, made)
    changes, since = customer.shared.changes, dict[int, int]()
    for step in made.steps[: done.step] if done.step >= 0 else made.steps:
        changes += [(step, {"values": customer.known})] if step["method"] not in ("GET", "HEAD") else []
        since |= dict.fromkeys(step["writes"], len(changes))
    for number, write in done.writes.items():
        if (records := Records(customer, made, made.writes[int(number)])).write.undo:
            as_now = replace(records, customer=replace(customer, values=customer.known))
            name = f'remove what "{records.write.sentence}" has written'
            later = since.get(int(number), len(changes))
            customer.system.clean_up(name, partial(_remove, as_now, Written(write, begun), shares[int(number)], later))
    ends = ["as expected"] * (done.step if done.step >= 0 else len(made.steps)) + [done.came]
    rows = [(step["sentence"], request_of(step), end) for step, end in zip(made.steps, ends, strict=False)]
    attach_table("Requests", ["action", "request", "answer"], rows)
    if done.step < 0:
        return
    step, told = made.steps[done.step], wrong_answer(done, made.steps)
    is_sign_in = step["signs_in"] and (step.get("grants") or not customer.sign_in or step["basic"])
    if is_sign_in and 0 < done.status < 500 and not any(one >= 400 for one in step["expect"]["status"]):
        remedy = "Remedy:    Check the account, its password and this action in the profile."
        raise Unknown(f"The tests could not sign in, so nothing is known: {sentence}.\n{told}\n{remedy}")
    raise Broken(f"This did not work: {sentence}.\n{told}")


def _remove(records: Records, one: Written, share: Share, since: int) -> None:
    """`since`: the first change after it. Any of these may hide the record from its reading action, or remove it."""
    keys, later = Keys(records), records.customer.shared.changes[since:]
    undoing = (session for step, session in later if step["sentence"] == records.write.undo[-1]["sentence"])
    one.undone = asks_by_id(records) and keys.of(one.session) in map(keys.of, undoing)
    one.may_be_hidden = bool(later) and not one.undone
    for caveat in Removal(records, [one], share).run():
        attach_caveat(caveat)
