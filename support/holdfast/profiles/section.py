"""The base class of all sections of a profile, and support for sections that plugins define."""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable, Mapping
from typing import Any, ClassVar, get_args

from pydantic import BaseModel, ConfigDict, Field, GetJsonSchemaHandler, ValidationInfo, create_model, field_validator
from pydantic_core import core_schema


class Section(BaseModel):
    """A section of a profile. An unknown key is a mistake."""

    model_config = ConfigDict(
        extra="forbid", frozen=True, use_attribute_docstrings=True, allow_inf_nan=False, defer_build=True
    )

    def __init_subclass__(cls, **options: Any) -> None:
        """Register the subclass's file with `inspect`.

        Otherwise `inspect` would search all modules when pydantic reads the subclass's docstrings.
        """
        super().__init_subclass__(**options)
        if file := getattr(sys.modules.get(cls.__module__), "__file__", None):
            inspect.modulesbyfile.setdefault(file, cls.__module__)

    @classmethod
    def rejected_keys(cls) -> set[str]:
        """Return the keys that this section has only by inheritance or reuse, and that its validators reject.

        A key of a nested section is written as a path, such as "tls.authority". The reference, the JSON Schema and the
        hints for a misspelt key all leave these keys out.
        """
        return set()

    @field_validator("*", mode="before")
    @classmethod
    def _reject_booleans_as_numbers(cls, value: Any, info: ValidationInfo) -> Any:
        if any(isinstance(item, bool) for item in _values(value)):
            kind = cls.model_fields[info.field_name or ""].annotation
            if {int, float} & {kind, *get_args(kind)}:
                raise ValueError("write a number, not true or false")
        return value

    @field_validator("*")
    @classmethod
    def _no_amount_is_negative(cls, value: Any, info: ValidationInfo) -> Any:
        """Reject negative numbers, except in free-form values. A subclass may override this validator by name."""
        # The body of a request, for example, is free-form.
        is_free_form = Any in get_args(cls.model_fields[info.field_name or ""].annotation)
        if not is_free_form and any(isinstance(item, int | float) and item < 0 for item in _values(value)):
            raise ValueError("it cannot be negative")
        return value


def with_keys(name: str, base: type[Section], keys: Mapping[str, Any]) -> Any:
    """Create a subclass of `base` with the fields `keys`.

    Attribute docstrings are off during creation: the class has no source, so pydantic would search the whole stack.
    """
    model = create_model(name, __base__=base, __cls_kwargs__={"use_attribute_docstrings": False}, **keys)
    model.model_config["use_attribute_docstrings"] = True  # for its subclasses
    return model


def accepted_keys(section: type[BaseModel]) -> list[str]:
    """Return the keys that a profile may set in a section."""
    rejected = section.rejected_keys() if issubclass(section, Section) else set()
    return [key for key in section.model_fields if key not in rejected]


def _values(value: Any) -> list[Any]:
    """Return the values of a dict, the items of a list, or a scalar as a list of one."""
    if isinstance(value, dict):
        return list(value.values())
    return value if isinstance(value, list) else [value]


class LazySection:
    """A placeholder type for a plugin's section, so that the plugin is loaded only when a profile uses its key."""

    section: ClassVar[Callable[[], type[Section]]]

    @classmethod
    def of(cls, section: Callable[[], type[Section]]) -> Any:
        """Return a type annotation that calls `section` to load the real schema when a value is validated."""
        return type("Plugged", (cls,), {"section": staticmethod(section)})

    @classmethod
    def __get_pydantic_core_schema__(cls, *_: object) -> core_schema.CoreSchema:
        return core_schema.no_info_plain_validator_function(lambda value: cls.section().model_validate(value))

    @classmethod
    def __get_pydantic_json_schema__(cls, _: object, describe: GetJsonSchemaHandler) -> dict[str, Any]:
        section = cls.section()
        section.model_rebuild()
        return describe(section.__pydantic_core_schema__)


def section_of(annotation: Any) -> type[BaseModel] | None:
    """Return the pydantic model that an annotation stands for, loading a plugin's if necessary, or None."""
    if isinstance(annotation, type) and issubclass(annotation, LazySection):
        return annotation.section()
    return annotation if isinstance(annotation, type) and issubclass(annotation, BaseModel) else None


def with_plugin_keys(name: str, base: type[Section], plugins: Mapping[str, Any], description: str) -> Any:
    """Create a subclass of `base` with an optional key for each plugin, whose `section` defines that key's value.

    A plugin is loaded only when a profile uses its key.
    """

    def field_for(key: str) -> Any:
        return LazySection.of(lambda: plugins[key].section) | None, Field(None, description=description)

    return with_keys(name, base, {key: field_for(key) for key in plugins})
