"""Parses an HTML page into its forms, their fields, and its visible text."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from html.parser import HTMLParser

_ERROR_MARKER = re.compile(r"error|alert|invalid|danger", re.IGNORECASE)  # in the class or role of an element
_INVISIBLE_TAGS = ("script", "style", "textarea", "template")
_VOID_TAGS = ("input", "meta", "br", "hr", "img", "link")
_BUTTONS = ("submit", "image")  # the types that send their form
_SUBMIT_ATTRIBUTES = ("action", "method", "enctype")  # of a form; a button overrides them with formaction and so on


@dataclass(slots=True)
class Control:
    """A field or a button."""

    name: str
    kind: str  # the type of an input or a button, or select or textarea
    values: list[str]  # its default values; a button sends them only when it is pressed
    submit_overrides: Mapping[str, str] | None = None  # a button's overrides of the form's action, method and enctype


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

    submit_attributes: Mapping[str, str]
    charset: str = ""  # its accept-charset
    controls: list[Control] = field(default_factory=list)

    @property
    def names(self) -> set[str]:
        """The names of all fields, including those that are not sent, such as an unchecked box."""
        return {control.name for control in self.controls if control.name}

    def submission_with(self, given: Mapping[str, list[str]]) -> Submission:
        """Return what a browser submits after the given values are entered. Other fields keep their defaults.

        Unless a button is among the given fields, the first one is pressed, as by the Enter key.
        """
        pressed = self._choose_button(given)
        fields: list[tuple[str, str | None]] = []
        remaining = dict(given)
        for control in self.controls:
            if control is pressed and control.kind == "image":
                fields += [(f"{control.name}.{axis}" if control.name else axis, "0") for axis in "xy"]
                remaining.pop(control.name, None)
            elif control.name in given:
                fields += [(control.name, value) for value in remaining.pop(control.name, ())]
            elif control.name and control.kind == "file":
                fields.append((control.name, None))
            elif control.name and (control is pressed or control.kind not in _BUTTONS):
                fields += [(control.name, value) for value in control.values]
        for name, values in remaining.items():
            fields += [(name, value) for value in values]
        attributes = dict(self.submit_attributes)
        if pressed and pressed.submit_overrides:
            attributes.update(pressed.submit_overrides)
        action, method, enctype = (attributes.get(key, "") for key in _SUBMIT_ATTRIBUTES)
        return Submission(action.strip(), "POST" if method.upper() == "POST" else "GET", enctype.lower(), fields)

    def _choose_button(self, given: Mapping[str, list[str]]) -> Control | None:
        """Choose which of the form's submit buttons to press, or return None if it has none.

        Prefer a button whose name is among the field values in `given`. Otherwise take the first.
        """
        buttons = [control for control in self.controls if control.kind in _BUTTONS]
        named = [control for control in buttons if control.name in given]
        with_value = [control for control in named if control.values == given[control.name]]
        return next(iter(with_value or named or buttons), None)

    def match_score(self, given: Mapping[str, Collection[str]]) -> tuple[int, int, bool]:
        """Return a sort key for how well the form matches the fields: (matching names, matching buttons, is POST)."""
        buttons = {
            control.name
            for control in self.controls
            if control.kind in _BUTTONS and control.values == given.get(control.name)
        }
        return len(self.names.intersection(given)), len(buttons), self.submission_with({}).method == "POST"


class HtmlPage(HTMLParser):
    """A parsed page."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.forms: list[Form] = []
        self.values_by_name: dict[str, str] = {}  # the first value of each field and meta tag, also outside of forms
        self.base = ""  # against which its links are resolved; itself relative to the page
        self.asks_for_password = False
        self._form: Form | None = None
        self._by_id: dict[str, Form] = {}
        self._controls: list[tuple[Form | str, Control]] = []  # each with its form, or that one's id
        self._texts: list[str] = []
        self._error_texts: list[str] = []
        self._error_tags: list[str] = []  # the tag of the open error element, once per nesting level
        self._inside = ""  # an element whose text is not shown, or is a field's value
        self._inert: list[str] = []  # a template or a disabled fieldset, once for each level of it
        self._open_control: Control | None = None  # a select or textarea
        self._is_multiple = self._has_selection = False  # of that select
        self._unsent: dict[str, str] = {}  # the fields of inert elements, which only a script would send
        self.feed(text)
        self.values_by_name = self._unsent | self.values_by_name
        for owner, control in self._controls:
            if form := self._by_id.get(owner) if isinstance(owner, str) else owner:
                form.controls.append(control)

    @property
    def text(self) -> str:
        """The page's error messages if it has any, or else all its visible text."""
        return " ".join(" ".join(dict.fromkeys(self._error_texts or self._texts)).split())

    def form_with(self, given: Mapping[str, Collection[str]]) -> Form | None:
        """Return the page's form that best matches the field names in `given`, or None if no form matches.

        Of equally good forms, the last is chosen, because a sign-out form is usually at the top of the page.
        """
        best = max(reversed(self.forms), key=lambda form: form.match_score(given), default=None)
        return best if best and (not given or best.names.intersection(given)) else None

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """Process an opening HTML tag: record forms and their fields, and note where errors or hidden text begin."""
        attributes = {name: value or "" for name, value in reversed(attrs)}  # of two, the first counts
        class_and_role = attributes.get("class", "") + attributes.get("role", "")
        is_error = tag not in (*_VOID_TAGS, "body", "html") and _ERROR_MARKER.search(class_and_role)
        if tag in self._error_tags or (is_error and not self._error_tags):
            self._error_tags.append(tag)
        if tag in _INVISIBLE_TAGS:
            self._inside = tag
        if tag in self._inert or (
            not self._inert and (tag == "template" or (tag == "fieldset" and "disabled" in attributes))
        ):
            self._inert.append(tag)
        if self._inert or "disabled" in attributes:
            if tag == "option" and "selected" in attributes and self._open_control and not self._is_multiple:
                # A disabled default option, such as "Please choose", sends no value.
                self._open_control.values, self._has_selection = [], True
            elif tag == "input" and "disabled" not in attributes:
                self._unsent.setdefault(attributes.get("name", ""), attributes.get("value", ""))
        elif tag == "form" and not self._form:  # forms do not nest
            self._form = Form(
                {key: attributes[key] for key in _SUBMIT_ATTRIBUTES if key in attributes},
                attributes.get("accept-charset", ""),
            )
            self.forms.append(self._form)
            self._by_id.setdefault(attributes.get("id", ""), self._form)
        elif tag == "base":
            self.base = self.base or attributes.get("href", "").strip()
        elif tag == "option" and self._open_control:
            self._add_option(self._open_control.values, attributes)
        elif tag == "meta" and "name" in attributes:
            self.values_by_name.setdefault(attributes["name"], attributes.get("content", ""))
        elif tag in ("input", "button", "select", "textarea"):
            self._add_control(tag, attributes)

    def _add_control(self, tag: str, attributes: dict[str, str]) -> None:
        """Record an input, button, select or textarea, with its default value and its form."""
        kind = tag if tag in ("select", "textarea") else attributes.get("type", "").lower()
        kind = "submit" if tag == "button" and kind not in ("button", "reset") else kind
        is_checkable = kind in ("checkbox", "radio")
        has_value = kind not in ("button", "reset", "select") and (not is_checkable or "checked" in attributes)
        value = attributes.get("value", "on" if is_checkable else "")
        control = Control(attributes.get("name", ""), kind, [value] if has_value else [])
        self.values_by_name.setdefault(control.name, attributes.get("value", ""))
        self.asks_for_password |= kind == "password"
        if kind in _BUTTONS:
            control.submit_overrides = {
                key: attributes[f"form{key}"] for key in _SUBMIT_ATTRIBUTES if f"form{key}" in attributes
            } or None
        if kind in ("select", "textarea"):
            self._open_control, self._is_multiple, self._has_selection = control, "multiple" in attributes, False
        if owner := attributes.get("form", self._form):
            self._controls.append((owner, control))

    def _add_option(self, values: list[str], attributes: dict[str, str]) -> None:
        """Put an <option> into the `values` of its <select>, if a browser would select it by default."""
        self._inside = ""
        if "selected" in attributes or not (self._is_multiple or self._has_selection):
            if not self._is_multiple:
                values.clear()
            values.append(attributes.get("value", ""))
            self._has_selection = True
            if "value" not in attributes:  # its text is its value
                self._inside = "option"

    def handle_endtag(self, tag: str) -> None:
        """Process a closing HTML tag: end the form, field, error message or hidden section that it closes."""
        if tag in self._error_tags:
            self._error_tags.pop()
        if tag in self._inert:
            self._inert.pop()
        if tag == self._inside:
            self._inside = ""
        if tag in ("select", "textarea", "form"):
            self._open_control, self._inside = None, ""
        if tag == "form" and "template" not in self._inert:
            self._form, self._inert = None, []

    def handle_data(self, data: str) -> None:
        """Store text between HTML tags: as the value of an open <option> or <textarea>, or else as visible text."""
        if self._open_control and self._open_control.values and self._inside == "option":
            self._open_control.values[-1], self._inside = " ".join(data.split()), ""
        elif self._open_control and self._open_control.values and self._inside == "textarea":
            self._open_control.values[-1] += data if self._open_control.values[-1] else re.sub(r"^\r?\n", "", data)
        elif not self._inside and data.strip():
            self._texts.append(data)
            if self._error_tags:
                self._error_texts.append(data)
