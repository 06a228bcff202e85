"""One action for each operation of a document."""

from __future__ import annotations

import json
import re
from typing import Any

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import ID, RISKY, Draft, Object, Unusable, demand_valid, literal, mapping
from holdfast.journeys.drafting.openapi import records
from holdfast.journeys.drafting.openapi.examples import Examples
from holdfast.journeys.drafting.openapi.files import Document
from holdfast.journeys.drafting.openapi.operations import FORM, JSON, PARAMETER, TEXT, ApiOperation, escaped, operations
from holdfast.journeys.drafting.openapi.sign_in import SignIn, is_plain
from holdfast.profiles.actions import placeholders
from holdfast.profiles.sentences import BUILT_IN

_SET_BY_US = ("accept", "content-type", "authorization")  # OpenAPI says to ignore parameters of these names


class Drafts:
    """The actions of a document, and the operations that got none."""

    def __init__(self, document: Document) -> None:
        self._document = document
        self.left_out: list[str] = []
        self._operations = list(operations(document, self.left_out))
        self._sign_in = SignIn(document, self._operations)
        self._kinds = records.kinds(document, self._operations)
        self.page = self._page()
        self.actions: dict[str, Draft] = {}
        self._of: dict[ApiOperation, Draft] = {}
        logins = self._add_sign_ins()
        self._add_all([one for one in self._operations if one not in logins])
        for kind in self._kinds.values():
            self._pair(kind)

    def _page(self) -> str:
        """One that anybody may ask for; empty if there is none."""
        public = [one for one in self._operations if is_plain(one) and not any(one.security) and "//" not in one.base]
        best = min(public, key=lambda one: not re.search("health|ping|status|heartbeat|^/$", one.path), default=None)
        return best.base + escaped(best.path) if best else ""

    def _add_sign_ins(self) -> list[ApiOperation | None]:
        logins = []
        for name, action, login in self._sign_in.actions(self.page or "/"):
            try:
                demand_valid(action)
            except Unusable as why:
                self.left_out.append(f"{name}: {why}")
            else:
                self.actions.setdefault(name, Draft(action, name=name))
                logins.append(login)
        return logins

    def _add_all(self, wanted: list[ApiOperation]) -> None:
        """Creations first: an action can use only what another one keeps."""
        creations = {kind.created_by: shape for shape, kind in self._kinds.items()}
        for one in sorted(wanted, key=lambda one: (one not in creations, len(one.shape))):
            try:
                self._of[one] = self._draft(one)
            except Unusable as why:
                self.left_out.append(f"{one}: {why}")
        taken = set(self.actions)
        for one in (one for one in wanted if one in self._of):
            draft = self._of[one]
            plain = next(name for name in wording.names(one) if name not in taken)
            taken.add(plain)
            given = " and ".join(f"{name.replace('_', ' ').strip()} {{{name}}}" for name in draft.asked)
            draft.name = f"{plain} for {given}" if given else plain
            self.actions[draft.name] = draft

    def _draft(self, operation: ApiOperation) -> Draft:
        draft, examples = Draft({}), Examples(self._document)
        action = draft.action
        action[operation.method] = operation.base + self._path(operation, draft)
        query, headers = (self._needed(operation, place, draft, examples) for place in ("query", "header"))
        if cookies := self._needed(operation, "cookie", draft, examples):
            headers["Cookie"] = "; ".join(f"{name}={value}" for name, value in cookies.items())
        if operation.media not in ("", JSON, FORM, TEXT):
            headers["Content-Type"] = literal(operation.media)
        query |= self._sign_in.query(operation)
        action |= {key: one for key, one in (("query", query), ("headers", headers)) if one}
        kind = self._kinds.get((*operation.shape, "{}")) if operation.method == "post" else None
        if operation.media:
            body = examples.made(operation.body)
            if operation.method == "post":
                body = examples.marked(body, operation.body.get("schema"), kind.field if kind else "")
            action |= _sent(operation.media, body)
        statuses = [int(one) for one in operation.responses if re.fullmatch("[23][0-9][0-9]", one) and one != "304"]
        if statuses and min(statuses) >= 300:
            action["expect"] = {"status": statuses}
        if kind and kind.keep:
            action["keep"] = {kind.value: kind.keep}
            draft.notes += ["check `keep`: the document does not say where the answer has the id"] * kind.guessed
        if guessed := [one for one in dict.fromkeys(examples.guessed) if one]:
            draft.notes.append(f"put in a real value for {', '.join(guessed)}")
        demand_valid(action)
        return draft

    def _path(self, operation: ApiOperation, draft: Draft) -> str:
        """A parameter is the value that the creation of its item has kept, or else a part of the sentence."""
        path, place = [], 0
        for segment in operation.path.split("/"):
            place += bool(segment)
            kind = self._kinds.get(operation.shape[:place]) if segment else None
            # {id} changes with the next creation, so it cannot name the parent of one.
            if kind and kind.created_by in self._of and (kind.keep or place == len(operation.shape)):
                path.append(f"{{{kind.value}}}")
                continue
            noun = wording.singular(operation.shape[place - 2]) if place > 1 else ""
            pieces = enumerate(PARAMETER.split(segment))
            path.append("".join(self._asked(one, noun, draft) if odd % 2 else escaped(one) for odd, one in pieces))
        return "/".join(path)

    def _asked(self, parameter: str, noun: str, draft: Draft) -> str:
        taken = [*BUILT_IN, "token", *(kind.value for kind in self._kinds.values()), *draft.asked]
        wanted = (parameter, f"{noun} {parameter}", f"given {parameter}")
        draft.asked.append(wording.unused(map(wording.identifier, wanted), taken))
        return f"{{{draft.asked[-1]}}}"

    def _needed(self, operation: ApiOperation, place: str, draft: Draft, examples: Examples) -> Object:
        """The required parameters of that place: with their example, or as a part of the sentence."""
        found: Object = {}
        for one in operation.parameters:
            ignored = place == "header" and one["name"].lower() in _SET_BY_US
            if one["in"] != place or one.get("required") is not True or ignored:
                continue
            given = examples.given(one)
            value = _field(self._asked(one["name"], "", draft) if given is None else given)
            joined = isinstance(value, list) and (place != "query" or not _repeats(one))
            found[literal(one["name"])] = ",".join(map(str, value)) if joined else value
        return found

    def _pair(self, kind: records.RecordKind) -> None:
        if not (created := self._of.get(kind.created_by)):
            return
        body = mapping(created.action.get("json", created.action.get("form")))
        if kind.field in body and not {"id", "uuid"} & set(placeholders(body[kind.field])):
            created.notes.append(f"no confirmed_by or undone_by: its fixed {kind.field} may be that of a real record")
            return
        for key, method in (("confirmed_by", "get"), ("undone_by", "delete")):
            other = self._of.get(kind.items[method]) if method in kind.items else None
            if other and set(other.asked) <= set(created.asked) and (kind.keep or body.get(kind.field) == ID):
                created.action[key] = other.name
        if "undone_by" not in created.action:
            created.notes.append("nothing removes what this creates")

    def journey(self) -> Object:
        """A write that needs nothing but a sign-in, and is best removed again; empty if there is none."""
        kept = {kind.value for kind in self._kinds.values()} - {"id"}
        writes = [one for one in self.actions.values() if "confirmed_by" in one.action and not one.asked]
        alone = [one for one in writes if kept.isdisjoint(placeholders(one.action["post"]))]

        def risk(one: Draft) -> tuple[bool, ...]:
            """It is sent ten times a second."""
            lasting = RISKY.search(one.action["post"])
            return bool(lasting), "undone_by" not in one.action, "id" not in placeholders(one.action)

        best = min(alone, key=risk, default=None)
        first = {"first": "signs in"} if "signs in" in self.actions else {}
        return first | {"again": best.name} if best else {}


def _repeats(parameter: Object) -> bool:
    """Whether a list in a query is name=a&name=b. Swagger 2, whose parameters have a type, has commas by default."""
    return (
        parameter.get("collectionFormat") == "multi" if "type" in parameter else parameter.get("explode") is not False
    )


def _field(value: Any, inside: bool = False) -> Any:
    """As a form, a query or a header takes it."""
    if isinstance(value, list) and not inside:
        return [_field(one, inside=True) for one in value]
    return value if type(value) in (str, int, float) else json.dumps(value)


def _sent(media: str, body: Any) -> Object:
    if media == FORM:
        return {"form": {name: _field(one) for name, one in mapping(body).items() if one is not None}}
    return {"text": _field(body, inside=True)} if media == TEXT else {"json": body}
