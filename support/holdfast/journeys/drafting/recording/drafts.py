"""Names the actions of a recording, ties them together, and chooses the journey."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import CART, RISKY, Draft, Object, demand_valid
from holdfast.journeys.drafting.recording import credentials
from holdfast.journeys.drafting.recording.exchange import EDITING, VERBS, Exchange, Recording, looks_like_id
from holdfast.journeys.drafting.recording.narrowing import narrow
from holdfast.journeys.drafting.recording.records import Record, records_in
from holdfast.journeys.drafting.recording.requests import Requests
from holdfast.journeys.drafting.recording.selection import Selection
from holdfast.journeys.drafting.recording.sign_in import restore_session, sign_in_of
from holdfast.journeys.drafting.recording.values import Values
from holdfast.profiles.actions import placeholders

SIGNS_IN = "signs in"

_BOUGHT = re.compile(r"\b(cart|basket|bag|checkout|order|purchase|booking|reservation)")
_GRAVE = re.compile(r"\b(pay(ment|out)?|refund|transfer|charge|withdraw(al)?|invit(e|ation)|send|sm?s|(e ?)?mail)\b")


@dataclass(frozen=True, slots=True)
class _Nameable:
    method: str
    segments: Sequence[str]
    summary: str
    id: str


class Drafts:
    """The actions of a recording."""

    def __init__(self, recording: Recording, selection: Selection, site: str) -> None:
        self._all = list(selection.exchanges)
        self.sign_in = sign_in_of(self._all)
        note = restore_session(self._all, self.sign_in, recording)
        self._records = records_in(self._all, self.sign_in)
        variables = credentials.Variables(site, dict(recording.stand_ins))
        self._values = Values(self._all, self.sign_in, self._records, variables)
        requests = Requests(selection.origin, self._all, self.sign_in, self._values)
        self._of = {one: requests.draft(one) for one in self._all}
        self.actions: dict[str, Draft] = {}
        self.page = self._page()
        self._share_credentials()
        self._name_all({page for one in self._all if (page := requests.form_page(one))})
        self._signing = self._add_sign_in(note)
        for record in self._records:
            self._pair(record)
        self.grave = ""  # an action of the journey that nobody should repeat without thinking
        self.journey, self.write = self._journey()
        for draft in self.actions.values():
            demand_valid(draft.action)

    def _page(self) -> str:
        before = self._all[: self._all.index(self.sign_in)] if self.sign_in else self._all
        public = (self._of[one].action for one in before if one.status in (0, 200) and (self.sign_in or one.cookies))
        plain = (one["get"] for one in public if one.keys() <= {"get", "query"} and "{" not in one["get"])
        return next((one for one in plain if one.startswith("/")), "")

    def _share_credentials(self) -> None:
        """A header with a credential is sent from the action on that gets or first shows it."""
        for one, draft in list(self._of.items()):
            headers = draft.action.get("headers", {})
            lasting = {name: value for name, value in headers.items() if _is_lasting(name, value)}
            if not self.sign_in and (lasting or "basic" in draft.action) and not self._values.needs[one]:
                self._sign_in_by(one, draft)
            signed = self.sign_in and self._all.index(self.sign_in) <= self._all.index(one)
            for name, value in lasting.items():
                givers = (
                    each for each in self._values.needs[one] if self._values.keeps[each].keys() & {*placeholders(value)}
                )
                holder = next(givers, self.sign_in if signed else None)
                if holder and self._of[holder].action.setdefault("then_send", {}).setdefault(name, value) == value:
                    headers.pop(name if holder is not one else "", None)
            account = self._of[self.sign_in].action.get("basic") if self.sign_in and signed else None
            if account and one is not self.sign_in and draft.action.get("basic") == account:
                del draft.action["basic"]
            if not headers:
                draft.action.pop("headers", None)

    def _sign_in_by(self, one: Exchange, draft: Draft) -> None:
        """Without a form for it, a harmless request with the credentials is the sign-in."""
        if one.method == "GET" and not any(":" not in name for name in placeholders(draft.action)):
            self.sign_in = Exchange("GET", one.url)
            self._all.insert(0, self.sign_in)
            self._of[self.sign_in] = Draft({key: _copy(part) for key, part in draft.action.items()})

    def _name_all(self, form_pages: set[Exchange]) -> None:
        """A page that `submit` gets by itself, and a request that was made before, get no action."""
        reads = {record.read: record for record in self._records}
        wanted = {self.sign_in, *reads, *(one for one in self._all if self._values.keeps[one])}
        seen = {repr(self._of[one].action): self._of[one] for one in self._all if one in wanted}
        for one in self._all:
            draft = self._of[one]
            if one not in wanted and (one in form_pages or seen.setdefault(repr(draft.action), draft) is not draft):
                self._of[one] = seen.get(repr(draft.action), draft)
                continue
            if one is self.sign_in:
                draft.name = "sends the password" if self._values.needs[one] else SIGNS_IN
            elif one in reads:
                draft.name = self._free(f"finds the {reads[one].noun}")
            else:
                names = wording.names(_nameable(one, draft))
                draft.name = next(name for name in names if name not in (*self.actions, SIGNS_IN))
            self.actions[draft.name] = draft
            draft.notes += dict.fromkeys(self._values.notes[one])
            draft.action |= {"keep": self._values.keeps[one]} if self._values.keeps[one] else {}
            draft.action |= {"then_send": draft.action.pop("then_send")} if "then_send" in draft.action else {}
            sent = placeholders(
                [draft.action.get(key) for key in ("json", "variables", "graphql", "form", "text", "basic")]
            )
            if one is not self.sign_in and ("then_send" in draft.action or any(":" in name for name in sent)):
                draft.action["sign_in"] = False

    def _free(self, name: str) -> str:
        more = (f"{name} variant {number}" for number in range(2, len(self.actions) + 3))
        return next(one for one in (name, *more) if one not in self.actions)

    def _with_needs(self, last: Sequence[Exchange], done: Sequence[Exchange] = ()) -> list[Exchange]:
        """With the requests whose answers they need, in the order of the recording."""
        found = list(last)
        for one in found:
            found += [each for each in self._values.needs[one] if each not in (*found, *done)]
        return sorted(found, key=self._all.index)

    def _together(self, name: str, steps: Sequence[Exchange]) -> Draft:
        if not steps[1:]:
            return self._of[steps[0]]
        draft = Draft({"steps": [self._of[one].name for one in steps]}, name=self._free(name))
        return self.actions.setdefault(draft.name, draft)

    def _add_sign_in(self, note: str) -> list[Exchange]:
        if not self.sign_in:
            return []
        self._of[self.sign_in].notes += [note] * bool(note)
        steps = self._with_needs([self.sign_in])
        self._together(SIGNS_IN, steps).action["sign_in"] = True
        return steps

    def _pair(self, record: Record) -> None:
        write = self._of[record.write]
        if self.actions.get(write.name) is not write or "confirmed_by" in write.action:
            return
        done = [*self._signing, *self._with_needs([record.write]), *(one for one in self._all if one.writes)]
        write.notes += record.notes
        if record.read:
            read = self._of[record.read].action
            read |= {"expect": read.get("expect", {}) | record.expect} if record.expect else {}
            write.action["confirmed_by"] = self._together(
                f"reads back the {record.noun}", self._with_needs([record.read], done)
            ).name
        else:
            write.notes.append("no confirmed_by: nothing in the recording shows what this writes")
        if record.undo:
            narrow(self._of[record.undo], record.noun)
            steps = self._with_needs([record.undo], done)
            write.action["undone_by"] = self._together(f"removes the {record.noun}", steps).name
        elif record.read:
            write.notes.append("nothing removes what this creates: record its deletion, too")

    def _journey(self) -> tuple[Object, bool]:
        """Also whether it writes. A cart belongs to a session, so each attempt then signs in."""
        written = [one for one in self._records if "confirmed_by" in self._of[one.write].action]

        def risk(one: Record) -> tuple[bool, ...]:
            grave = any(map(_is_grave, self._with_needs([one.write], self._signing)))
            return grave, bool(RISKY.search(one.noun)), bool(CART.search(one.noun)), not one.undo, not one.marks

        first = {"first": SIGNS_IN} if self.sign_in else {}
        if not (best := min(written, key=risk, default=None)):
            reads = [one for one in self._all if not one.writes and self._of[one].name and one not in self._signing]
            alone = [one for one in reads if not any(each.writes for each in self._with_needs([one], self._signing))]
            alone = [one for one in alone if "id" not in placeholders(self._of[one].action)]
            alone = [one for one in alone if set(one.segments).isdisjoint(VERBS) and not one.may_remove]
            steps = self._with_needs(alone[-1:], self._signing)
            return (first | {"again": _one_or_all([self._of[one].name for one in steps])} if steps else {}), False
        before = self._all[: self._all.index(best.write)] if _BOUGHT.search(" ".join(best.write.nouns)) else []
        cart = [one for one in before if one.writes and not one.removes and CART.search(" ".join(one.nouns))]
        steps = self._with_needs([*cart, best.write], self._signing)
        again = [self._of[one].name for one in steps]
        self.grave = next((self._of[one].name for one in steps if _is_grave(one)), "")
        return ({"again": [*first.values(), *again]} if cart else first | {"again": _one_or_all(again)}), True


def _is_grave(one: Exchange) -> bool:
    """Whether it seems to move money, send a message or remove something."""
    about = " ".join(one.nouns if one.operation[1] else one.nouns[-1:])
    return one.may_remove or (one.writes and bool(_GRAVE.search(about)))


def _is_lasting(name: str, value: str) -> bool:
    names = list(placeholders(value))
    is_credential = credentials.is_credential(name, value) or any(":" in one for one in names)
    return bool(names) and is_credential and not credentials.is_csrf(name)


def _copy(part: Any) -> Any:
    return dict(part) if isinstance(part, dict) else part


def _one_or_all(names: list[str]) -> str | list[str]:
    return names if names[1:] else names[0]


def _nameable(one: Exchange, draft: Draft) -> _Nameable:
    filled = str(next(iter(draft.action.values()))).split("/")  # what has become a placeholder may be a credential
    segments = ["{x}" if looks_like_id(each) or each not in (*filled, *VERBS) else each for each in one.segments]
    verb = segments.pop() if segments[-1:] and segments[-1] in VERBS else ""
    noun = next(reversed(wording.nouns(_Nameable("", segments, "", ""))), "record")
    verb = {"new": "create"}.get(verb, verb) or ("delete" if one.removes else "")
    verb = verb or ("update" if one.writes and (segments[-1:] == ["{x}"] or "_method" in one.form) else "")
    if one.writes:
        summary = f"{verb} {wording.singular(noun)}" if verb and one.method == "POST" else ""
    else:
        summary = (
            f"view {wording.singular(noun)}" if verb in EDITING else f"open the page to {verb} {noun}" * bool(verb)
        )
    method = one.method.lower() if one.method in ("POST", "PUT", "PATCH", "DELETE") else "get"
    if one.operation[1]:
        return _Nameable("post" if one.writes else "get", [one.operation[1]], "", one.operation[1])
    return _Nameable(method, segments, summary, "")
