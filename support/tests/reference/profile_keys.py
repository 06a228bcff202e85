"""Generates profile-keys.md, and the table of `own` keys in each example's README, from the profile's models."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import date
from pathlib import Path
from types import NoneType, UnionType
from typing import Annotated, Any, Literal, Union, get_args, get_origin

import yaml
from pydantic import BaseModel, BeforeValidator
from pydantic.fields import FieldInfo

from holdfast.profiles.model import Profile
from holdfast.profiles.own import own_sections
from holdfast.profiles.section import Section, section_of
from holdfast.profiles.stores import KINDS, StoreSection
from holdfast.profiles.tls import section_from_boolean
from holdfast.profiles.workload import WorkloadSection
from support.tests.reference import markdown

MARK = f"<!-- Everything below is made by `{markdown.COMMAND}`. -->\n"
_ANY_MARK = re.compile(r"^<!-- Everything below is made by .*-->\n", re.MULTILINE)

# The kinds of store in this repository. Other plugins may be installed, but must not change the page.
STORES = ("postgres", "redis", "mysql", "mongodb", "rabbitmq", "kafka", "etcd")
_FIRST_KEYS = ("promises", "also_promises", "cluster", "workloads", "web", *STORES)
_HEADER = ("key", "type", "default", "description")
_SCALARS = {str: "string", int: "integer", float: "number", bool: "boolean", date: "date"}
_NAME_PLACEHOLDERS = {"limits": "<id>", "expected": "<id>", "files": "<field>"}
# What a description writes without backticks, because error messages and editors show it as plain text.
_LITERAL = re.compile(
    r"\{(?:[^{}]|\{[^{}]*\})*\}|[\w./:=-]*<[\w -]+>(?:[/:.,]<[\w -]+>)*|https?://[^\s,]*\w|\$\.[\w.]*\w"
)
_PATH = re.compile(r"(?<=such as )/[\w/{}]+")

_INTRODUCTION = """\
This page lists every key of a profile. [Set up your cluster](../set-up.md#generate-the-profile) shows how to make one.

Each heading is the full path of a section, and `<name>` stands for a name that you choose. A key with an empty default
is optional. `<secret>/<key>` names a key in a Kubernetes Secret.
"""
_NOTES = {
    "web.<name>.actions.<name>": "[Journeys](../journeys.md) shows how actions work together.",
    "postgres.<name>.restore": "[Backups](../backups.md#restore-methods) explains each method.",
    "existing_data.<name>": "[Watch a deployment](../watch.md#check-your-existing-data) explains the comparison.",
    "etcd.<name>": "It needs the [etcd plugin](../extending.md#add-a-store).",
}
_EXAMPLES = {
    "limits.<id>": 'limits:\n  PG-102: {"30 seconds": "60 seconds", reason: "Our nodes are slow."}',
    "expected.<id>": 'expected:\n  WB-108: {reason: "The chart has no PodDisruptionBudget yet.", until: 2030-03-31}',
    "lacks": 'lacks:\n  destructive: "Other teams use these nodes."',
    "allow": 'allow:\n  data_loss: {sessions: "Only tests use this cache."}',
    "stop_when.<name>": 'stop_when:\n  checkout: {url: "http://shop:8080/healthz"}',
    "existing_data.<name>": 'existing_data:\n  orders: {query: "SELECT id FROM orders", compare: nothing_missing}',
    "watch": "watch: {max_downtime: 0s, max_latency: 500ms}",
}


@dataclass(frozen=True)
class Place:
    """A section of a profile at one path. A model that is used in several places may accept other keys in each."""

    path: tuple[str, ...]  # such as ("postgres", "<name>", "tls"); empty for the profile itself
    model: type[BaseModel]
    rejected_by_parent: frozenset[str] = frozenset()

    @property
    def name(self) -> str:
        """The path with dots."""
        return ".".join(self.path)

    @property
    def rejected(self) -> set[str]:
        """The keys of the model that a profile cannot set here."""
        own = self.model.rejected_keys() if issubclass(self.model, Section) else set()
        return own | self.rejected_by_parent

    @property
    def keys(self) -> dict[str, FieldInfo]:
        """The keys that a profile can set here."""
        fields = self.model.model_fields
        names = [name for name in fields if name not in self.rejected]
        if self.model is Profile:
            names = [*_FIRST_KEYS, *(name for name in names if name not in (*_FIRST_KEYS, *KINDS))]
        elif issubclass(self.model, StoreSection):  # what is special about the technology comes first
            names.sort(key=lambda name: (not fields[name].is_required(), name in StoreSection.model_fields))
        return {name: fields[name] for name in names}

    @property
    def extends_workload(self) -> bool:
        """Whether this is a store or a companion, which also has the keys of a workload."""
        return issubclass(self.model, WorkloadSection) and self.model is not WorkloadSection

    @property
    def own_keys(self) -> dict[str, FieldInfo]:
        """The keys for this section's table: all but those that it has unchanged from `workloads`."""
        if not self.extends_workload:
            return self.keys
        shared = WorkloadSection.model_fields
        own = {}
        for name, field in self.keys.items():
            if name not in shared or (field.description, field.default) != (
                shared[name].description,
                shared[name].default,
            ):
                own[name] = field
        return own

    def child(self, key: str) -> Place | None:
        """Return the section below a key, or None if the key holds plain values."""
        annotation = self.keys[key].annotation
        model = _section_in(annotation)
        if model is None:
            return None
        placeholder = [_NAME_PLACEHOLDERS.get(key, "<name>")] if get_origin(annotation) is dict else []
        rejected = {path.removeprefix(f"{key}.") for path in self.rejected if path.startswith(f"{key}.")}
        return Place((*self.path, key, *placeholder), model, frozenset(rejected))

    def descendants(self) -> Iterator[Place]:
        """Yield the sections below this one, each before its own."""
        for key in self.own_keys:
            if child := self.child(key):
                yield child
                yield from child.descendants()


TOP_LEVEL = Place((), Profile)


def render() -> str:
    """Return the page."""
    return markdown.page("Profile keys", "the models in support/holdfast", _blocks())


def readme_of(system: str) -> Path:
    """Return the README of an example system."""
    return markdown.ROOT / "support" / "holdfast_examples" / system.replace("-", "_") / "README.md"


def render_readme(system: str) -> str:
    """Return an example's README with a current table of its `own` keys. The text above the marker is kept."""
    written = _ANY_MARK.split(readme_of(system).read_text(encoding="utf-8"))[0]
    own = Place(("own",), own_sections()[system])
    blocks = ["## The keys of `own`", *_describe(own)]
    for place in own.descendants():
        blocks += [f"### `{place.name}`", *_describe(place)]
    return written + MARK + "\n" + "\n\n".join(filter(None, blocks)) + "\n"


def _blocks() -> Iterator[str]:
    yield _INTRODUCTION
    yield "## Top-level keys"
    yield _table(TOP_LEVEL)
    yield markdown.paragraph(
        "A plugin for another kind of store adds a top-level key of its own. The keys under `own` are listed in the "
        "README of each [example system](../../holdfast_examples/README.md)."
    )
    first_by_text: dict[tuple[str, ...], Place] = {}
    for place in TOP_LEVEL.descendants():
        is_top_level = len([key for key in place.path if not key.startswith("<")]) == 1
        yield f"{'##' if is_top_level else '###'} `{place.name}`"
        blocks = tuple(_describe(place))
        first = first_by_text.setdefault(blocks, place)
        yield from blocks if first is place else [f"See [`{first.name}`](#{markdown.anchor_of(first.name)})."]


def _describe(place: Place) -> Iterator[str]:
    """Yield a section's introduction, example and table."""
    introduction = [_with_code_spans(place.model.__doc__ or ""), _NOTES.get(place.name, "")]
    if "authority" in place.rejected:
        introduction = [introduction[0].replace("is verified only with `authority`", "is not verified")]
    if place.extends_workload:
        exceptions = " and ".join(f"`{key}`" for key in WorkloadSection.model_fields if key in place.rejected)
        takes = "also takes" if place.own_keys else "takes"
        introduction.append(f"This section {takes} the keys of [a workload](#workloadsname), except {exceptions}.")
    yield markdown.paragraph(" ".join(introduction))
    if example := _EXAMPLES.get(place.name):
        yield "<!-- example: alone -->\n" + markdown.code_block("yaml", [example])
    yield _table(place)


def _table(place: Place) -> str:
    descriptions = [field.description for field in place.own_keys.values()]
    rows = []
    for key, field in place.own_keys.items():
        description = field.description or ""
        if place is TOP_LEVEL and key in STORES:
            description = f"your {KINDS[key].title} stores, each under a name of your choice"
        elif descriptions.count(description) > 1 and (child := place.child(key)):  # one of several alternatives
            summary = " ".join(str(child.model.__doc__).split()).partition(". ")[0].removesuffix(".")
            description = f"{summary}. {description.partition('. ')[2]}"
        text = markdown.escape(markdown.sentence(_with_code_spans(description)))
        rows.append([f"`{field.title or key}`", _type_of_key(place, key), _default_of(field), text])
    return markdown.table(_HEADER, rows)


def _with_code_spans(text: str) -> str:
    """Put backticks around the placeholders, URLs and bits of YAML in a description."""
    for pattern in (_PATH, _LITERAL):
        parts = re.split(r"(`[^`]+`)", " ".join(text.split()))
        for index in range(0, len(parts), 2):
            parts[index] = pattern.sub(r"`\g<0>`", parts[index])
        text = "".join(parts)
    return text


def _default_of(field: FieldInfo) -> str:
    """Return the cell for a key's default: "required", a YAML value, or nothing if the key is unset by default."""
    if field.is_required():
        return "required"
    default = field.get_default(call_default_factory=True)
    if default is False:
        return "`false`"
    if not default or isinstance(default, BaseModel):
        return ""
    is_plain_text = isinstance(default, str) and yaml.safe_dump(default).startswith(default)
    return f"`{default if is_plain_text else json.dumps(default)}`"


def _type_of_key(place: Place, key: str) -> str:
    """Return the cell for a key's type, including the short forms that the loader converts."""
    field = place.keys[key]
    if field.title:  # stands for any number of keys that the user chooses
        return "string"
    child = place.child(key)
    link = f"[section](#{markdown.anchor_of(child.name)})" if child else ""
    text = _type_name(field.rebuild_annotation(), link)
    for validator in place.model.__pydantic_decorators__.field_validators.values():
        if key in validator.info.fields and validator.func is section_from_boolean:
            return f"{text} or boolean"
    if child and "_expand_shorthand" in child.model.__pydantic_decorators__.model_validators:
        return f"{text} or strings" if text.startswith("map") else f"{text} or string"
    return text


def _type_name(annotation: Any, section_link: str) -> str:
    """Return a type in the words of YAML, such as "list of strings"."""
    origin, arguments = get_origin(annotation), get_args(annotation)
    if origin is Annotated:
        name = _type_name(arguments[0], section_link)
        converters = [extra.func.__name__ for extra in arguments if isinstance(extra, BeforeValidator)]
        if "_as_list" in converters:
            return f"{_type_name(get_args(arguments[0])[0], section_link)} or list"
        return "map of strings or lists" if "_normalise_form_fields" in converters else name
    if origin in (Union, UnionType):
        names = [_type_name(form, section_link) for form in arguments if form is not NoneType]
        return " or ".join(dict.fromkeys(names)).replace("string or list of strings", "string or list")
    if origin is Literal:
        return " or ".join(f"`{value}`" for value in arguments)
    if origin in (list, tuple):
        return f"list of {_plural(_type_name(arguments[0], section_link))}"
    if origin is dict:
        values = _type_name(arguments[1], section_link)
        return "map" if values == "any" else f"map of {_plural(values)}"
    if section_of(annotation):
        return section_link
    return "any" if annotation is Any else _SCALARS[annotation]


def _plural(type_name: str) -> str:
    return re.sub(r"\b(string|integer|number|boolean|list|map|section)\b", r"\1s", type_name)


def _section_in(annotation: Any) -> type[BaseModel] | None:
    """Return the model in a type such as `dict[str, Model]` or `Model | None`, or None if it has none."""
    return section_of(annotation) or next(filter(None, map(_section_in, get_args(annotation))), None)
