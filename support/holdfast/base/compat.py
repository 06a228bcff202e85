"""Keeps the released names of a class's members working where old_names.txt cannot: as keywords and as overrides."""

from __future__ import annotations

from functools import wraps
from inspect import Parameter, signature
from operator import attrgetter
from typing import Any


def keep_old_fields(record: type[Any], **new_names: str) -> None:
    """Let a frozen dataclass accept and return its fields under their old names, given as `old="new"`."""
    original_init = record.__init__

    @wraps(original_init)
    def init(self: object, *args: object, **keywords: object) -> None:
        for old, new in new_names.items():
            if old in keywords:  # it wins, because `dataclasses.replace` also passes the current value as `new`
                keywords[new] = keywords.pop(old)
        original_init(self, *args, **keywords)

    parameters = list(signature(original_init).parameters.values())
    for old, new in new_names.items():
        setattr(record, old, property(attrgetter(new), doc=f"The former name of `{new}`."))
        parameters.append(Parameter(old, Parameter.KEYWORD_ONLY, default=...))
    vars(init)["__signature__"] = signature(original_init).replace(parameters=parameters)
    record.__init__ = init


def keep_old_overrides(base: type[Any], **new_names: str) -> None:
    """Let subclasses define and use methods and class variables under either name, given as `old="new"`."""

    def define_both_names(cls: type) -> None:
        for old, new in new_names.items():
            # The nearest definition counts, which may be that of a mixin.
            members = next(vars(owner) for owner in cls.__mro__ if old in vars(owner) or new in vars(owner))
            if new not in members:
                setattr(cls, new, members[old])
            elif old not in members:
                setattr(cls, old, members[new])

    def init_subclass(cls: type[Any], /, **keywords: object) -> None:
        super(base, cls).__init_subclass__(**keywords)
        define_both_names(cls)

    define_both_names(base)
    base.__init_subclass__ = classmethod(init_subclass)  # type: ignore[assignment]
