"""What a browser sees in an HTML page: its forms with their fields, and its text."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from html.parser import HTMLParser

_COMPLAINT = re.compile(r"error|alert|invalid|danger", re.IGNORECASE)  # in the class or role of an element
_UNSEEN = ("script", "style", "textarea", "template")
_EMPTY = ("input", "meta", "br", "hr", "img", "link")
_BUTTONS = ("submit", "image")  # the types that send their form
_HOW = ("action", "method", "enctype")  # of a form; a button overrides them with formaction and so on


@dataclass(slots=True)
class Control:
    """A field or a button."""

    name: str
    kind: str  # the type of an input or a button, or select or textarea
    values: list[str]  # what it sends untouched; a button, when it is pressed
    how: Mapping[str, str] | None = None  # what a button overrides


@dataclass(frozen=True, slots=True)
class Submission:
    """The request that a form makes. A field without a value is a file that was not chosen."""

    action: str
    method: str
    enctype: str
    fields: Sequence[tuple[str, str | None]]


@dataclass(slots=True)
class Form:
    """One form, with its controls in the order of the page."""

    how: Mapping[str, str]
    charset: str = ""  # its accept-charset
    controls: list[Control] = field(default_factory=list)

    @property
    def names(self) -> set[str]:
        """Also of fields that are not sent, such as an unchecked box."""
        return {one.name for one in self.controls if one.name}

    def filled(self, given: Mapping[str, list[str]]) -> Submission:
        """What is sent. Unless a button is among the given fields, the first one is pressed, as by the Enter key."""
        pressed, fields, left = self._pressed(given), list[tuple[str, str | None]](), dict(given)
        for one in self.controls:
            if one is pressed and one.kind == "image":
                fields += [(f"{one.name}.{axis}" if one.name else axis, "0") for axis in "xy"]
                left.pop(one.name, None)
            elif one.name in given:
                fields += [(one.name, value) for value in left.pop(one.name, ())]
            elif one.name and one.kind == "file":
                fields.append((one.name, None))
            elif one.name and (one is pressed or one.kind not in _BUTTONS):
                fields += [(one.name, value) for value in one.values]
        fields += [(name, value) for name, values in left.items() for value in values]
        action, method, enctype = ({**self.how, **((pressed and pressed.how) or {})}.get(key, "") for key in _HOW)
        return Submission(action.strip(), "POST" if method.upper() == "POST" else "GET", enctype.lower(), fields)

    def _pressed(self, given: Mapping[str, list[str]]) -> Control | None:
        buttons = [one for one in self.controls if one.kind in _BUTTONS]
        named = [one for one in buttons if one.name in given]
        return next(iter([one for one in named if one.values == given[one.name]] or named or buttons), None)

    def fits(self, given: Mapping[str, Collection[str]]) -> tuple[int, int, bool]:
        """How many of these fields it has, how many of its buttons have such a value, and whether it posts."""
        buttons = {one.name for one in self.controls if one.kind in _BUTTONS and one.values == given.get(one.name)}
        return len(self.names.intersection(given)), len(buttons), self.filled({}).method == "POST"


class Page(HTMLParser):
    """A parsed page."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.forms: list[Form] = []
        self.named: dict[str, str] = {}  # the first value of each field and meta tag, also outside of forms
        self.base = ""  # against which its links are resolved; itself relative to the page
        self.asks_for_password = False
        self._form: Form | None = None
        self._by_id: dict[str, Form] = {}
        self._controls: list[tuple[Form | str, Control]] = []  # each with its form, or that one's id
        self._texts: list[str] = []
        self._complaints: list[str] = []
        self._complaining: list[str] = []  # the tag of the element that complains, once for each level of it
        self._inside = ""  # an element whose text is not shown, or is a field's value
        self._inert: list[str] = []  # a template or a disabled fieldset, once for each level of it
        self._open: Control | None = None  # a select or textarea
        self._several = self._chosen = False  # of that select
        self._unsent: dict[str, str] = {}  # the fields of inert elements, which only a script would send
        self.feed(text)
        self.named = self._unsent | self.named
        for owner, control in self._controls:
            if form := self._by_id.get(owner) if isinstance(owner, str) else owner:
                form.controls.append(control)

    @property
    def text(self) -> str:
        """Its error messages if it has any, else all that can be read."""
        return " ".join(" ".join(dict.fromkeys(self._complaints or self._texts)).split())

    def form_with(self, given: Mapping[str, Collection[str]]) -> Form | None:
        """The form that fits these fields best; of several the last: sign-out buttons come first."""
        best = max(reversed(self.forms), key=lambda one: one.fits(given), default=None)
        return best if best and (not given or best.names.intersection(given)) else None

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        has = {name: value or "" for name, value in reversed(attrs)}  # of two, the first counts
        marked = tag not in (*_EMPTY, "body", "html") and _COMPLAINT.search(has.get("class", "") + has.get("role", ""))
        if tag in self._complaining or (marked and not self._complaining):
            self._complaining.append(tag)
        if tag in _UNSEEN:
            self._inside = tag
        if tag in self._inert or (not self._inert and (tag == "template" or (tag == "fieldset" and "disabled" in has))):
            self._inert.append(tag)
        if self._inert or "disabled" in has:
            if tag == "option" and "selected" in has and self._open and not self._several:  # as "Please choose" is
                self._open.values, self._chosen = [], True
            elif tag == "input" and "disabled" not in has:
                self._unsent.setdefault(has.get("name", ""), has.get("value", ""))
        elif tag == "form" and not self._form:  # forms do not nest
            self._form = Form({key: has[key] for key in _HOW if key in has}, has.get("accept-charset", ""))
            self.forms.append(self._form)
            self._by_id.setdefault(has.get("id", ""), self._form)
        elif tag == "base":
            self.base = self.base or has.get("href", "").strip()
        elif tag == "option" and self._open:
            self._option(self._open.values, has)
        elif tag == "meta" and "name" in has:
            self.named.setdefault(has["name"], has.get("content", ""))
        elif tag in ("input", "button", "select", "textarea"):
            self._control(tag, has)

    def _control(self, tag: str, has: dict[str, str]) -> None:
        kind = tag if tag in ("select", "textarea") else has.get("type", "").lower()
        kind = "submit" if tag == "button" and kind not in ("button", "reset") else kind
        ticked = kind in ("checkbox", "radio")
        sent = kind not in ("button", "reset", "select") and (not ticked or "checked" in has)
        control = Control(has.get("name", ""), kind, [has.get("value", "on" if ticked else "")] if sent else [])
        self.named.setdefault(control.name, has.get("value", ""))
        self.asks_for_password |= kind == "password"
        if kind in _BUTTONS:
            control.how = {key: has[f"form{key}"] for key in _HOW if f"form{key}" in has} or None
        if kind in ("select", "textarea"):
            self._open, self._several, self._chosen = control, "multiple" in has, False
        if owner := has.get("form", self._form):
            self._controls.append((owner, control))

    def _option(self, values: list[str], has: dict[str, str]) -> None:
        self._inside = ""
        if "selected" in has or not (self._several or self._chosen):
            values[:] = [*(values if self._several else ()), has.get("value", "")]
            self._chosen, self._inside = True, "" if "value" in has else "option"

    def handle_endtag(self, tag: str) -> None:
        if tag in self._complaining:
            self._complaining.pop()
        if tag in self._inert:
            self._inert.pop()
        if tag == self._inside:
            self._inside = ""
        if tag in ("select", "textarea", "form"):
            self._open, self._inside = None, ""
        if tag == "form" and "template" not in self._inert:
            self._form, self._inert = None, []

    def handle_data(self, data: str) -> None:
        if self._open and self._open.values and self._inside == "option":
            self._open.values[-1], self._inside = " ".join(data.split()), ""
        elif self._open and self._open.values and self._inside == "textarea":
            self._open.values[-1] += data if self._open.values[-1] else re.sub(r"^\r?\n", "", data)
        elif not self._inside and data.strip():
            self._texts.append(data)
            self._complaints += [data] if self._complaining else []
