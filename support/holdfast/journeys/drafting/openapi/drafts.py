"""Drafts one action for each operation of an OpenAPI document."""

from __future__ import annotations

import json
import re
from typing import Any

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import (
    ID,
    RISKY_RESOURCE,
    Draft,
    Object,
    UnsupportedRequest,
    dict_or_empty,
    escape_placeholders,
    require_valid_action,
)
from holdfast.journeys.drafting.openapi import records
from holdfast.journeys.drafting.openapi.examples import Examples
from holdfast.journeys.drafting.openapi.files import OpenApiDocument
from holdfast.journeys.drafting.openapi.operations import (
    FORM,
    JSON,
    PARAMETER,
    TEXT,
    ApiOperation,
    parse_operations,
    quote_path,
)
from holdfast.journeys.drafting.openapi.sign_in import SignInDrafter, is_simple_get
from holdfast.profiles.actions import placeholders
from holdfast.profiles.sentences import BUILT_IN

_IGNORED_HEADERS = ("accept", "content-type", "authorization")  # OpenAPI says to ignore parameters of these names
_HEALTH_PATH = re.compile(r"(?<![a-z])(health|ping(?![a-z])|status|heartbeat)|^/$")
_FAILURE = re.compile(r"(?<![a-z])(fail|crash|oops|panic|throw|exception|error)", re.IGNORECASE)


class OpenApiDrafts:
    """The actions drafted from an OpenAPI document, and the operations that were skipped."""

    def __init__(self, document: OpenApiDocument) -> None:
        self._document = document
        self.left_out: list[str] = []
        self._operations = list(parse_operations(document, self.left_out))
        self._sign_in = SignInDrafter(document, self._operations)
        self._record_kinds = records.find_record_kinds(document, self._operations)
        self.page = self._find_public_page()
        self.actions: dict[str, Draft] = {}
        self._draft_by_operation: dict[ApiOperation, Draft] = {}
        logins = self._add_sign_ins()
        self._add_operations([operation for operation in self._operations if operation not in logins])
        for kind in self._record_kinds.values():
            self._link_read_and_delete(kind)

    def _find_public_page(self) -> str:
        """Return a path that is documented to succeed without authentication or parameters, or "" if there is none.

        A health check is preferred.
        """
        public = [
            operation
            for operation in self._operations
            if is_simple_get(operation) and not any(operation.security) and "//" not in operation.base
        ]
        best = min(
            filter(_seems_to_succeed, public),
            key=lambda operation: not _HEALTH_PATH.search(operation.path),
            default=None,
        )
        return best.base + quote_path(best.path) if best else ""

    def _add_sign_ins(self) -> list[ApiOperation | None]:
        """Draft the sign-in actions. Return the login operation that each one uses, or None if it uses none."""
        logins = []
        for name, action, login in self._sign_in.actions(self.page or "/"):
            try:
                require_valid_action(action)
            except UnsupportedRequest as error:
                self.left_out.append(f"{name}: {error}")
            else:
                self.actions.setdefault(name, Draft(action, name=name))
                logins.append(login)
        return logins

    def _add_operations(self, api_operations: list[ApiOperation]) -> None:
        """Draft and name an action for each operation. Those that create records go first, as others use their keys."""
        creations = {kind.created_by for kind in self._record_kinds.values()}
        for operation in sorted(
            api_operations, key=lambda operation: (operation not in creations, len(operation.shape))
        ):
            try:
                self._draft_by_operation[operation] = self._draft_operation(operation)
            except UnsupportedRequest as error:
                self.left_out.append(f"{operation}: {error}")
        taken = set(self.actions)
        for operation in api_operations:
            if operation not in self._draft_by_operation:
                continue
            draft = self._draft_by_operation[operation]
            base_name = next(name for name in wording.candidate_names(operation) if name not in taken)
            taken.add(base_name)
            parameters = " and ".join(f"{name.replace('_', ' ').strip()} {{{name}}}" for name in draft.step_parameters)
            draft.name = f"{base_name} for {parameters}" if parameters else base_name
            self.actions[draft.name] = draft

    def _draft_operation(self, operation: ApiOperation) -> Draft:
        """Convert one API operation to an action with example values.

        Raises UnsupportedRequest if that is not possible.
        """
        draft, examples = Draft({}), Examples(self._document)
        action = draft.action
        action[operation.method] = operation.base + self._path_template(operation, draft)
        query = self._required_parameters(operation, "query", draft, examples)
        headers = self._required_parameters(operation, "header", draft, examples)
        if cookies := self._required_parameters(operation, "cookie", draft, examples):
            headers["Cookie"] = "; ".join(f"{name}={value}" for name, value in cookies.items())
        if operation.media_type not in ("", JSON, FORM, TEXT):
            headers["Content-Type"] = escape_placeholders(operation.media_type)
        query |= self._sign_in.api_key_parameters(operation)
        action |= {key: fields for key, fields in (("query", query), ("headers", headers)) if fields}
        kind = self._record_kinds.get((*operation.shape, "{}")) if operation.method == "post" else None
        if operation.media_type:
            body = examples.generate(operation.body)
            if operation.method == "post":
                body = examples.insert_id(body, operation.body.get("schema"), kind.field if kind else "")
            action |= _body_fields(operation.media_type, body)
        statuses = [
            int(status) for status in operation.responses if re.fullmatch("[23][0-9][0-9]", status) and status != "304"
        ]
        if statuses and min(statuses) >= 300:
            action["expect"] = {"status": statuses}
        if kind and kind.keep:
            action["keep"] = {kind.key_placeholder: kind.keep}
            if kind.guessed:
                draft.notes.append("check `keep`: the document does not say where the id is in the response")
        if guessed := [name for name in dict.fromkeys(examples.guessed) if name]:
            draft.notes.append(f"set a real value for {', '.join(guessed)}")
        require_valid_action(action)
        return draft

    def _path_template(self, operation: ApiOperation, draft: Draft) -> str:
        """Return the operation's path with a placeholder for each parameter.

        A parameter gets the key of a record that another action creates, or else a value from the step's text.
        """
        segments = []
        depth = 0
        for segment in operation.path.split("/"):
            kind = None
            if segment:
                depth += 1
                kind = self._record_kinds.get(operation.shape[:depth])
            # {id} changes with each new record, so it cannot identify the parent of a new record.
            if kind and kind.created_by in self._draft_by_operation and (kind.keep or depth == len(operation.shape)):
                segments.append(f"{{{kind.key_placeholder}}}")
                continue
            noun = wording.singular(operation.shape[depth - 2]) if depth > 1 else ""
            template = ""
            for index, piece in enumerate(PARAMETER.split(segment)):
                is_parameter = index % 2 == 1
                template += self._add_step_parameter(piece, noun, draft) if is_parameter else quote_path(piece)
            segments.append(template)
        return "/".join(segments)

    def _add_step_parameter(self, parameter: str, noun: str, draft: Draft) -> str:
        """Make an API parameter a value that the step's text must supply, and return its unique placeholder."""
        taken = [
            *BUILT_IN,
            "token",
            *(kind.key_placeholder for kind in self._record_kinds.values()),
            *draft.step_parameters,
        ]
        candidates = (parameter, f"{noun} {parameter}", f"given {parameter}")
        draft.step_parameters.append(wording.first_unused_name(map(wording.identifier, candidates), taken))
        return f"{{{draft.step_parameters[-1]}}}"

    def _required_parameters(self, operation: ApiOperation, location: str, draft: Draft, examples: Examples) -> Object:
        """Return the required query, header or cookie parameters, each with its example value or else a placeholder."""
        values: Object = {}
        for parameter in operation.parameters:
            ignored = location == "header" and parameter["name"].lower() in _IGNORED_HEADERS
            if parameter["in"] != location or parameter.get("required") is not True or ignored:
                continue
            example = examples.documented_example(parameter)
            value = _to_field_value(
                self._add_step_parameter(parameter["name"], "", draft) if example is None else example
            )
            if isinstance(value, list) and (location != "query" or not _is_exploded(parameter)):
                value = ",".join(map(str, value))
            values[escape_placeholders(parameter["name"])] = value
        return values

    def _link_read_and_delete(self, kind: records.RecordKind) -> None:
        """Set `confirmed_by` and `undone_by` on the action that creates this kind of record, where that is safe."""
        if not (created := self._draft_by_operation.get(kind.created_by)):
            return
        body = dict_or_empty(created.action.get("json", created.action.get("form")))
        if kind.field in body and not {"id", "uuid"} & set(placeholders(body[kind.field])):
            created.notes.append(f"no confirmed_by or undone_by: its fixed {kind.field} could match a real record")
            return
        for key, method in (("confirmed_by", "get"), ("undone_by", "delete")):
            other = (
                self._draft_by_operation.get(kind.item_operations[method]) if method in kind.item_operations else None
            )
            if (
                other
                and set(other.step_parameters) <= set(created.step_parameters)
                and (kind.keep or body.get(kind.field) == ID)
            ):
                created.action[key] = other.name
        if "undone_by" not in created.action:
            created.notes.append("nothing removes what this creates")

    def journey(self) -> Object:
        """Return the profile's `journey`, built on the safest write that can be read back and needs only a sign-in.

        Return {} if there is no such write.
        """
        record_keys = {kind.key_placeholder for kind in self._record_kinds.values()} - {"id"}
        writes = [
            draft for draft in self.actions.values() if "confirmed_by" in draft.action and not draft.step_parameters
        ]
        standalone = [draft for draft in writes if record_keys.isdisjoint(placeholders(draft.action["post"]))]

        def risk(draft: Draft) -> tuple[bool, ...]:
            """Return a sort key that is lowest for the action that is safest to send ten times a second."""
            is_sensitive = bool(RISKY_RESOURCE.search(draft.action["post"]))
            return is_sensitive, "undone_by" not in draft.action, "id" not in placeholders(draft.action)

        if not standalone:
            return {}
        setup = {"first": "signs in"} if "signs in" in self.actions else {}
        return setup | {"again": min(standalone, key=risk).name}


def _seems_to_succeed(operation: ApiOperation) -> bool:
    """Return False if the operation's documented statuses lack 200, or if its names speak of a failure."""
    statuses = {str(status).upper() for status in operation.responses}
    if statuses and statuses.isdisjoint(("200", "2XX", "DEFAULT")):
        return False
    return not _FAILURE.search(f"{operation.path} {operation.summary} {operation.id}")


def _is_exploded(parameter: Object) -> bool:
    """Return whether a list parameter is sent as name=a&name=b rather than name=a,b."""
    if "type" in parameter:  # Swagger 2, which uses commas by default
        return parameter.get("collectionFormat") == "multi"
    return parameter.get("explode") is not False


def _to_field_value(value: Any, as_scalar: bool = False) -> Any:
    """Convert a value for use in a form, query or header: anything but a string or number is encoded as JSON.

    A list is converted item by item, unless `as_scalar` is set.
    """
    if isinstance(value, list) and not as_scalar:
        return [_to_field_value(item, as_scalar=True) for item in value]
    return value if type(value) in (str, int, float) else json.dumps(value)


def _body_fields(media_type: str, body: Any) -> Object:
    """Return the `form`, `text` or `json` entry with which an action sends a body of this media type."""
    if media_type == FORM:
        return {
            "form": {name: _to_field_value(value) for name, value in dict_or_empty(body).items() if value is not None}
        }
    return {"text": _to_field_value(body, as_scalar=True)} if media_type == TEXT else {"json": body}
