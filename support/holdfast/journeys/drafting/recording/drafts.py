"""Converts recorded requests to named actions, links each write to its read-back and deletion, and picks
the journey.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import (
    CART,
    LOGIN,
    RISKY_RESOURCE,
    Draft,
    Object,
    find_lasting_write,
    require_valid_action,
)
from holdfast.journeys.drafting.recording import credentials, references
from holdfast.journeys.drafting.recording.exchange import (
    EDIT_VERBS,
    VERBS,
    Exchange,
    Recording,
    is_plural,
    looks_like_id,
)
from holdfast.journeys.drafting.recording.narrowing import restrict_to_one_record
from holdfast.journeys.drafting.recording.ownership import OwnershipCheck, is_dangerous
from holdfast.journeys.drafting.recording.records import CreatedRecord, find_created_records
from holdfast.journeys.drafting.recording.requests import RequestDrafter
from holdfast.journeys.drafting.recording.selection import Selection
from holdfast.journeys.drafting.recording.sign_in import find_sign_in, restore_session
from holdfast.journeys.drafting.recording.values import ValueTemplater
from holdfast.profiles.actions import placeholders

SIGNS_IN = "signs in"

_PURCHASE = re.compile(r"\b(cart|basket|bag|checkout|order|purchase|booking|reservation)")


@dataclass(frozen=True, slots=True)
class _NamingHints:
    """The parts of a recorded request from which `wording` derives an action's name."""

    method: str
    segments: Sequence[str]
    summary: str
    id: str


class RecordingDrafts:
    """The actions and the journey drafted from a recording."""

    def __init__(self, recording: Recording, selection: Selection, site: str) -> None:
        self._exchanges = list(selection.exchanges)
        self.sign_in = find_sign_in(self._exchanges)
        note = restore_session(self._exchanges, self.sign_in, recording)
        self._records = find_created_records(self._exchanges, self.sign_in)
        variables = credentials.CredentialVariables(site, dict(recording.placeholder_by_dummy))
        self._values = ValueTemplater(self._exchanges, self.sign_in, self._records, variables)
        requests = RequestDrafter(selection.origin, self._exchanges, self.sign_in, self._values)
        self._drafts = {exchange: requests.draft(exchange) for exchange in self._exchanges}
        self.actions: dict[str, Draft] = {}
        for record in self._records:
            if record.undo:
                restrict_to_one_record(self._drafts[record.undo], record.noun)
        sign_in_steps = self._with_dependencies([self.sign_in]) if self.sign_in else []
        OwnershipCheck(self._drafts, self._records, self._values).disable_unsafe_drafts(sign_in_steps)
        self.page = self._find_public_page()
        self._share_credentials()
        self._name_actions({page for exchange in self._exchanges if (page := requests.form_page(exchange))})
        self._sign_in_exchanges = self._add_sign_in(note)
        self._creating_drafts: dict[Exchange, Draft] = {}  # the action with `confirmed_by`, by a record's first write
        for record in self._records:
            self._link_read_and_delete(record)
        self.dangerous_action = ""  # the name of an action in the journey that is dangerous to repeat, if any
        self.journey, self.journey_writes = self._choose_journey()
        for draft in self.actions.values():
            require_valid_action(draft.action)
        self.lasting_action = find_lasting_write(self.actions, self.journey)

    def _find_public_page(self) -> str:
        """Return a recorded path that can be fetched without credentials or placeholders, or "" if there is none."""
        before_sign_in = self._exchanges[: self._exchanges.index(self.sign_in)] if self.sign_in else self._exchanges
        for exchange in before_sign_in:
            action = self._drafts[exchange].action
            is_public = exchange.status in (0, 200) and (self.sign_in or exchange.cookies)
            if is_public and self._is_repeatable(exchange) and action.keys() <= {"get", "query"}:
                path: str = action["get"]
                if "{" not in path and path.startswith("/"):
                    return path
        return ""

    def _share_credentials(self) -> None:
        """Move credential headers out of individual actions, into `then_send` of the action that obtains them."""
        for exchange, draft in list(self._drafts.items()):
            headers = draft.action.get("headers", {})
            session_headers = {name: value for name, value in headers.items() if _is_session_header(name, value)}
            if (
                not self.sign_in
                and (session_headers or "basic" in draft.action)
                and not self._values.dependencies[exchange]
            ):
                self._use_as_sign_in(exchange, draft)
            active_sign_in = None
            if self.sign_in and self._exchanges.index(self.sign_in) <= self._exchanges.index(exchange):
                active_sign_in = self.sign_in
            for name, value in session_headers.items():
                provider = self._find_provider(exchange, value) or active_sign_in
                if provider:
                    then_send = self._drafts[provider].action.setdefault("then_send", {})
                    if then_send.setdefault(name, value) == value and provider is not exchange:
                        headers.pop(name, None)
            account = self._drafts[active_sign_in].action.get("basic") if active_sign_in else None
            if account and exchange is not self.sign_in and draft.action.get("basic") == account:
                del draft.action["basic"]
            if not headers:
                draft.action.pop("headers", None)

    def _find_provider(self, exchange: Exchange, header_value: str) -> Exchange | None:
        """Return the earlier exchange whose response fills a placeholder in this header value, or None."""
        for dependency in self._values.dependencies[exchange]:
            if self._values.keeps[dependency].keys() & set(placeholders(header_value)):
                return dependency
        return None

    def _use_as_sign_in(self, exchange: Exchange, draft: Draft) -> None:
        """For a recording without a login, use a copy of this authenticated request as the sign-in, if it is a simple
        GET.
        """
        if (
            exchange.method == "GET"
            and self._is_repeatable(exchange)
            and all(":" in name for name in placeholders(draft.action))
        ):
            self.sign_in = Exchange("GET", exchange.url)
            self._exchanges.insert(0, self.sign_in)
            self._drafts[self.sign_in] = Draft({key: _copy_if_dict(part) for key, part in draft.action.items()})

    def _name_actions(self, form_pages: set[Exchange]) -> None:
        """Name each draft and add it to `actions`, skipping duplicates and the pages that `submit` fetches itself."""
        record_by_read = {record.read: record for record in self._records}
        essential = {
            self.sign_in,
            *record_by_read,
            *(exchange for exchange in self._exchanges if self._values.keeps[exchange]),
        }
        by_content = {
            repr(self._drafts[exchange].action): self._drafts[exchange]
            for exchange in self._exchanges
            if exchange in essential
        }
        for exchange in self._exchanges:
            draft = self._drafts[exchange]
            if exchange not in essential:
                content = repr(draft.action)
                if exchange in form_pages or by_content.setdefault(content, draft) is not draft:
                    self._drafts[exchange] = by_content.get(content, draft)
                    continue
            if exchange is self.sign_in:
                draft.name = "sends the password" if self._values.dependencies[exchange] else SIGNS_IN
            elif exchange in record_by_read:
                draft.name = self._unique_name(f"finds the {record_by_read[exchange].noun}")
            else:
                names = wording.candidate_names(_naming_hints(exchange, draft))
                draft.name = next(name for name in names if name not in (*self.actions, SIGNS_IN))
            self.actions[draft.name] = draft
            self._complete_draft(exchange, draft)

    def _complete_draft(self, exchange: Exchange, draft: Draft) -> None:
        """Add a draft's notes and `keep`, and set `sign_in: false` if it could be mistaken for the sign-in."""
        action = draft.action
        draft.notes += dict.fromkeys(self._values.notes[exchange])
        if self._values.keeps[exchange]:
            action["keep"] = self._values.keeps[exchange]
        if "then_send" in action:
            action["then_send"] = action.pop("then_send")  # so that it is written after `keep`
        sent = placeholders([action.get(key) for key in ("json", "variables", "graphql", "form", "text", "basic")])
        if exchange is not self.sign_in and ("then_send" in action or any(":" in name for name in sent)):
            action["sign_in"] = False

    def _unique_name(self, name: str) -> str:
        """Return the name, with "variant 2" or a higher number appended if an action already has it."""
        variants = (f"{name} variant {number}" for number in range(2, len(self.actions) + 3))
        return next(candidate for candidate in (name, *variants) if candidate not in self.actions)

    def _with_dependencies(
        self, exchanges: Sequence[Exchange], already_sent: Sequence[Exchange] = ()
    ) -> list[Exchange]:
        """Return the exchanges and all whose responses they depend on, except `already_sent`, in recorded order."""
        required = list(exchanges)
        for exchange in required:  # the list grows, so indirect dependencies are visited too
            required += [
                other for other in self._values.dependencies[exchange] if other not in (*required, *already_sent)
            ]
        return sorted(required, key=self._exchanges.index)

    def _combine_actions(self, name: str, steps: Sequence[Exchange]) -> Draft:
        """Return an action that sends these requests in order.

        For more than one, add a composite action called `name`.
        """
        if len(steps) == 1:
            return self._drafts[steps[0]]
        draft = Draft({"steps": [self._drafts[exchange].name for exchange in steps]}, name=self._unique_name(name))
        draft.disabled_because = next(filter(None, (self._drafts[step].disabled_because for step in steps)), "")
        return self.actions.setdefault(draft.name, draft)

    def _add_sign_in(self, note: str) -> list[Exchange]:
        """Add the "signs in" action, with an optional note for the user.

        Return its requests, or [] if there is no sign-in.
        """
        if not self.sign_in:
            return []
        if note:
            self._drafts[self.sign_in].notes.append(note)
        steps = self._with_dependencies([self.sign_in])
        self._combine_actions(SIGNS_IN, steps).action["sign_in"] = True
        return steps

    def _link_read_and_delete(self, record: CreatedRecord) -> None:
        """Set `confirmed_by` and `undone_by` on the action that creates a record, or add a note if either
        is missing.
        """
        write = self._drafts[record.write]
        if self.actions.get(write.name) is not write or "confirmed_by" in write.action:
            return
        if record.completions and self._may_run(record.completions) and not any(map(is_dangerous, record.completions)):
            prepared = [*self._sign_in_exchanges, *self._with_dependencies([record.write])]
            steps = self._with_dependencies([record.write, *record.completions], prepared)
            write = self._combine_actions(f"writes the whole {record.noun}", steps)
        self._creating_drafts[record.write] = write
        already_sent = [
            *self._sign_in_exchanges,
            *self._with_dependencies([record.write]),
            *(exchange for exchange in self._exchanges if exchange.writes),
        ]
        write.notes += dict.fromkeys(record.notes)
        if record.read and (write.disabled_because or self._may_run([record.read])):
            read = self._drafts[record.read].action
            if record.expect:
                read["expect"] = read.get("expect", {}) | record.expect
            write.action["confirmed_by"] = self._combine_actions(
                f"reads back the {record.noun}", self._with_dependencies([record.read], already_sent)
            ).name
        else:
            write.notes.append("no confirmed_by: nothing in the recording shows what this writes")
        if record.undo and (write.disabled_because or self._may_run([record.undo])):
            steps = self._with_dependencies([record.undo], already_sent)
            write.action["undone_by"] = self._combine_actions(f"removes the {record.noun}", steps).name
        elif record.undo:
            write.notes.append("nothing removes what this creates: its deletion is commented out")
        elif record.read:
            write.notes.append("nothing removes what this creates: record its deletion, too")

    def _choose_journey(self) -> tuple[Object, bool]:
        """Return the profile's `journey` and whether it writes. The safest write that can be read back is preferred."""
        verifiable = []
        for record in self._records:
            draft = self._creating_drafts.get(record.write)
            if draft and "confirmed_by" in draft.action and self._may_run([record.write]):
                verifiable.append(record)

        def risk(record: CreatedRecord) -> tuple[bool, ...]:
            """Return a sort key that is lowest for the record that is safest to create repeatedly."""
            dangerous = any(map(is_dangerous, self._with_dependencies([record.write], self._sign_in_exchanges)))
            return (
                dangerous,
                bool(RISKY_RESOURCE.search(record.noun)),
                bool(CART.search(record.noun)),
                "undone_by" not in self._creating_drafts[record.write].action,
                not record.id_substitutions,
            )

        setup = {"first": SIGNS_IN} if self.sign_in else {}
        if not verifiable:
            safe_reads = [exchange for exchange in self._exchanges if self._is_safe_read(exchange)]
            if not safe_reads:
                return {}, False
            safe_reads.sort(key=lambda read: not read.is_polled)
            steps = self._with_dependencies(safe_reads[-1:], self._sign_in_exchanges)
            return setup | {"again": _unwrap_single([self._drafts[step].name for step in steps])}, False

        write = min(verifiable, key=risk).write
        cart_writes = []
        if _PURCHASE.search(" ".join(write.nouns)):
            for exchange in self._exchanges[: self._exchanges.index(write)]:
                if (
                    exchange.writes
                    and not exchange.removes
                    and self._may_run([exchange])
                    and CART.search(" ".join(exchange.nouns))
                ):
                    cart_writes.append(exchange)
        steps = self._with_dependencies([*cart_writes, write], self._sign_in_exchanges)
        names = [self._creating_drafts.get(step, self._drafts[step]).name for step in steps]
        self.dangerous_action = next((self._drafts[step].name for step in steps if is_dangerous(step)), "")
        if cart_writes:  # a cart belongs to a session, so each attempt must sign in
            return {"again": [*setup.values(), *names]}, True
        return setup | {"again": _unwrap_single(names)}, True

    def _is_safe_read(self, exchange: Exchange) -> bool:
        """Return whether a request can be a read-only journey: it changes nothing, and depends on no write."""
        draft = self._drafts[exchange]
        if exchange.writes or not draft.name or exchange in self._sign_in_exchanges:
            return False
        if any(dependency.writes for dependency in self._with_dependencies([exchange], self._sign_in_exchanges)):
            return False
        if "id" in placeholders(draft.action):
            return False
        return set(exchange.segments).isdisjoint(VERBS) and self._is_repeatable(exchange)

    def _may_run(self, exchanges: Sequence[Exchange]) -> bool:
        """Return whether none of these requests is commented out, nor any that they depend on."""
        return not any(self._drafts[step].disabled_because for step in self._with_dependencies(exchanges))

    def _is_repeatable(self, read: Exchange) -> bool:
        """Return whether a read is harmless, and its page still existed when the recording ended.

        A record's page can have any URL. So before a deletion, only the pages that cannot be a record's count.
        """
        if read.may_remove or not self._may_run([read]):
            return False
        removals = [later for later in self._exchanges[self._exchanges.index(read) :] if later.may_remove]
        if not removals:
            return True
        action = self._drafts[read].action
        if references.path_references(action) or any(references.field_references(read, action, ["p"])):
            return False
        if not read.segments or LOGIN.search(read.path) or read.nouns[-1] in ("me", "user", "search"):
            return True
        is_list = is_plural(read.segments[-1]) and "-" not in read.segments[-1]
        return all(read.nouns[-1] in (removal.nouns if is_list else removal.nouns[:-1]) for removal in removals)


def _is_session_header(name: str, value: str) -> bool:
    """Return whether a header carries a credential to send with all later requests. A CSRF token does not count."""
    names = list(placeholders(value))
    is_credential = credentials.is_credential(name, value) or any(":" in placeholder for placeholder in names)
    return bool(names) and is_credential and not credentials.is_csrf(name)


def _copy_if_dict(value: Any) -> Any:
    return dict(value) if isinstance(value, dict) else value


def _unwrap_single(names: list[str]) -> str | list[str]:
    """Return the only name in the list, or the whole list if it has several."""
    return names if len(names) > 1 else names[0]


def _naming_hints(exchange: Exchange, draft: Draft) -> _NamingHints:
    """Return the method, path and summary from which to derive an action's name, with ids and credentials removed."""
    if graphql_field := exchange.graphql_operation[1]:
        return _NamingHints("post" if exchange.writes else "get", [graphql_field], "", graphql_field)
    # A segment that the draft has replaced with a placeholder may be a credential.
    drafted_segments = str(next(iter(draft.action.values()))).split("/")
    segments = []
    hidden_words = wording.split_words(" ".join(set(exchange.segments) - set(drafted_segments)))
    slugs = [
        leaf.value for leaf in references.path_references(draft.action) if exchange.method != "POST" or exchange.verbs
    ]
    for segment in exchange.route:
        if segment == "autosave":
            continue
        is_hidden = segment not in (*drafted_segments, *VERBS) and set(wording.split_words(segment)) <= set(
            hidden_words
        )
        is_variable = looks_like_id(segment) or is_hidden or (exchange.writes and segment in slugs)
        segments.append("{x}" if is_variable else segment)

    verb = ""
    if segments and segments[-1] in VERBS:
        last_segment = segments.pop()
        verb = "create" if last_segment in ("new", "insert") else last_segment
    elif exchange.removes:
        verb = "delete"
    elif exchange.writes and (segments[-1:] == ["{x}"] or "_method" in exchange.form):
        verb = "update"
    noun = next(reversed(wording.resource_names(_NamingHints("", segments, "", ""))), "record")

    summary = "view the record" if segments == ["{x}"] and not exchange.writes else ""
    if exchange.writes:
        if verb and exchange.method == "POST":
            summary = f"{verb} {wording.singular(noun)}"
    elif verb in EDIT_VERBS:
        summary = f"view {wording.singular(noun)}"
    elif verb:
        summary = f"open the page to {verb} {noun}"
    method = exchange.method.lower() if exchange.method in ("POST", "PUT", "PATCH", "DELETE") else "get"
    return _NamingHints(method, segments, summary, "")
