"""What a browser sees in an HTML page: its forms with their fields, and its text."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from html.parser import HTMLParser

_COMPLAINT = re.compile(r"error|alert|invalid|danger", re.IGNORECASE)  # in the class or role of an element
_NOT_SENT = ("submit", "button", "image", "reset", "file")
_UNSEEN = ("script", "style", "textarea", "template")
_EMPTY = ("input", "meta", "br", "hr", "img", "link")


@dataclass(slots=True)
class Form:
    """One form, as it would be sent untouched."""

    action: str
    method: str
    multipart: bool
    names: set[str] = field(default_factory=set)  # also of fields that are not sent, such as an unchecked box
    fields: dict[str, list[str]] = field(default_factory=dict)
    buttons: list[tuple[str, str]] = field(default_factory=list)  # name and value of those that send it

    def filled(self, given: Mapping[str, list[str]]) -> dict[str, list[str]]:
        """What is sent. Unless a button is among the given fields, the first one is pressed, as by the Enter key."""
        pressed = [] if any(name in given for name, _ in self.buttons) else self.buttons[:1]
        return {**self.fields, **{name: [value] for name, value in pressed if name}, **given}


class Page(HTMLParser):
    """A parsed page."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.forms: list[Form] = []
        self.named: dict[str, str] = {}  # the first value of each field and meta tag, also outside of forms
        self.asks_for_password = False
        self._form: Form | None = None
        self._texts: list[str] = []
        self._complaints: list[str] = []
        self._complaining: list[str] = []  # the tag of the element that complains, once for each level of it
        self._inside = ""  # an element whose text is not shown, or is a field's value
        self._name, self._several, self._chosen = "", False, False  # of the select or textarea
        self.feed(text)

    @property
    def text(self) -> str:
        """Its error messages if it has any, else all that can be read."""
        return " ".join(" ".join(dict.fromkeys(self._complaints or self._texts)).split())

    def form_with(self, names: Collection[str]) -> Form | None:
        """The form that has most of these fields; of several the last that posts: sign-out buttons come first."""
        ranked = sorted(self.forms, key=lambda one: (len(one.names.intersection(names)), one.method == "POST"))
        return ranked[-1] if ranked and (not names or ranked[-1].names.intersection(names)) else None

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        has = {name: value or "" for name, value in attrs}
        name, kind = has.get("name", ""), has.get("type", "").lower()
        marked = tag not in (*_EMPTY, "body", "html") and _COMPLAINT.search(has.get("class", "") + has.get("role", ""))
        if tag in self._complaining or (marked and not self._complaining):
            self._complaining.append(tag)
        if tag in _UNSEEN:
            self._inside = tag
        if tag == "form":
            method, multipart = has.get("method", "get").upper(), "multipart" in has.get("enctype", "")
            self._form = Form(has.get("action", ""), method, multipart)
            self.forms.append(self._form)
        elif tag == "option":
            self._option(has)
        elif tag == "meta" and name:
            self.named.setdefault(name, has.get("content", ""))
        elif tag in ("input", "button", "select", "textarea") and "disabled" not in has:
            self._control(tag, name, kind, has)

    def _control(self, tag: str, name: str, kind: str, has: dict[str, str]) -> None:
        ticked = kind in ("checkbox", "radio")
        self.named.setdefault(name, has.get("value", ""))
        self.asks_for_password |= kind == "password"
        if self._form and (kind == "submit" or (tag, kind) == ("button", "")):
            self._form.buttons.append((name, has.get("value", "")))
        if self._form is None or not name:
            return
        self._form.names.add(name)
        if tag in ("select", "textarea"):
            self._name, self._several, self._chosen = name, "multiple" in has, False
            self._form.fields[name] = [""] if tag == "textarea" else []
        elif tag == "input" and kind not in _NOT_SENT and (not ticked or "checked" in has):
            self._form.fields.setdefault(name, []).append(has.get("value", "on" if ticked else ""))

    def _option(self, has: dict[str, str]) -> None:
        if self._form is None or not self._name:
            return
        values, selected = self._form.fields[self._name], "selected" in has
        if selected or not (self._several or self._chosen):
            values[:] = [*(values if self._several else ()), has.get("value", "")]
            self._chosen, self._inside = True, "" if "value" in has else "option"

    def handle_endtag(self, tag: str) -> None:
        if tag in self._complaining:
            self._complaining.pop()
        if tag == self._inside:
            self._inside = ""
        if tag in ("select", "textarea", "form"):
            self._name, self._inside = "", ""
        if tag == "form":
            self._form = None

    def handle_data(self, data: str) -> None:
        if self._form and self._name and self._inside in ("textarea", "option"):
            values = self._form.fields[self._name]
            values[-1] += data.strip() if self._inside == "option" else data if values[-1] else data.removeprefix("\n")
            self._inside = "" if self._inside == "option" else self._inside
        elif not self._inside and data.strip():
            self._texts.append(data)
            self._complaints += [data] if self._complaining else []
