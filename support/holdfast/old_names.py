"""Keeps the Python names of earlier releases working, using the table in old_names.txt.

Every command imports this module, and so does the observer. It must only import fast parts of the standard library.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Sequence
from functools import cached_property, wraps
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import find_spec
from types import CodeType, ModuleType
from typing import Any

_SUPPORT = "support"  # the package of release 15a9604
_OWN_PACKAGES = ("holdfast", "holdfast_lab", "holdfast_examples")
MODULES: dict[str, str] = {}  # old module -> new module
NAMES: dict[str, dict[str, str]] = {}  # module -> old name, or Class.member -> "module:name"
KEYWORDS: dict[str, dict[str, dict[str, str]]] = {}  # module -> function, or Class.method -> old keyword -> new


def module_today(name: str) -> str:
    """Return the current name of a module that may have moved, alone or with its package. It need not exist."""
    old = today = name.partition(".")[0]
    for part in name.split(".")[1:]:
        old, today = f"{old}.{part}", f"{today}.{part}"
        if new := MODULES.get(old) or MODULES.get(today):
            today = module_today(new)
    return today


def name_today(module: str, name: str) -> tuple[str, str]:
    """Return the current module and name of a function, class or constant. This imports the module."""
    if module == _SUPPORT:  # outside a checkout there is no such package, or it is a team's
        return module, name
    today = module_today(module)
    new = NAMES.get(module, {}).get(name) if _is_support(module) else None
    if not new and name not in vars(import_module(today)):
        anywhere = NAMES[_SUPPORT].get(name) if _is_support(module) else None
        new = today + anywhere if anywhere else NAMES.get(today, {}).get(name)
    return name_today(*new.split(":")) if new else (today, name)


def exists(module: str) -> bool:
    """Return whether the module can be imported. Its packages are imported to find out."""
    try:
        return module in sys.modules or find_spec(module) is not None
    except ModuleNotFoundError:
        return False


def install(package: str) -> None:
    """Make the old names importable in every top-level package whose name starts with `package`."""
    sys.meta_path.insert(0, _Finder(package))  # first, or a moved package's files would be loaded twice
    sys.meta_path.append(_ExampleStepsFinder())  # last: a team's own file of the same name wins
    for name in NAMES.keys() & sys.modules.keys():
        # Such as holdfast_lab, while it is importing holdfast. The entry is None if its import has been blocked.
        if name.startswith(package) and "." not in name and sys.modules[name] is not None:
            sys.modules[name].__class__ = _ModuleWithOldNames


def _is_support(module: str) -> bool:
    """Return whether the module is in the package `support`, where release 15a9604 had all its code."""
    return module.startswith(f"{_SUPPORT}.")


def _read_table() -> None:
    """Fill `MODULES`, `NAMES` and `KEYWORDS` from old_names.txt."""
    with open(os.path.join(os.path.dirname(__file__), "old_names.txt"), encoding="utf-8") as table:
        renames = [line.split() for line in table if line.strip() and not line.startswith("#")]
    MODULES.update((old, new) for old, new in renames if ":" not in old)
    for old, new in list(MODULES.items()):
        if not _is_support(old):  # `from package import module` looks for it below the package's current name
            package, _, name = old.rpartition(".")
            MODULES[f"{module_today(package)}.{name}"] = new

    by_module: dict[str, dict[str, str]] = {}
    for old, new in renames:
        module, _, name = old.partition(":")
        if name.endswith(")"):
            function, _, keyword = name.removesuffix(")").partition("(")
            KEYWORDS.setdefault(module_today(module), {}).setdefault(function, {})[keyword] = new
            by_module.setdefault(module, {})
        elif name:
            in_same_module = new.startswith(":") and module != _SUPPORT
            by_module.setdefault(module, {})[name] = module + new if in_same_module else new
    for module, names in by_module.items():
        NAMES.setdefault(module if _is_support(module) else module_today(module), {}).update(names)


class _OldMember:
    """The old name of a method or attribute. Reading, setting and deleting it act on the new name."""

    def __init__(self, old: str, new: str) -> None:
        self.old = old
        self.new = new

    def __get__(self, instance: Any, owner: type) -> Any:
        target = owner if instance is None else instance
        lookup = target
        for base in owner.__mro__:
            if isinstance(vars(base).get(self.old), _OldMember):
                break
            if self.old in vars(base):
                # An override is calling `super().old()`. Skip its class, where the new name is that override again.
                lookup = super(base, target)
        return getattr(lookup, self.new)

    def __set__(self, instance: object, value: object) -> None:
        object.__setattr__(instance, self.new, value)  # a frozen dataclass may be setting its own field

    def __delete__(self, instance: object) -> None:
        delattr(instance, self.new)


def with_old_keywords(function: Callable[..., Any], new_names: dict[str, str]) -> Callable[..., Any]:
    """Return a wrapper of the function that also accepts its old keywords (the keys of `new_names`)."""

    @wraps(function)
    def call(*args: object, **keywords: object) -> Any:
        for old, new in new_names.items():
            if old in keywords:  # it wins, because `dataclasses.replace` also passes the current value as `new`
                keywords[new] = keywords.pop(old)
        return function(*args, **keywords)

    vars(call)["old_keywords"] = new_names
    return call


def _accept_old_fields(cls: type[Any]) -> None:
    """Let the constructor of a dataclass accept the old names of its fields, including the inherited ones."""
    constructor = cls.__init__
    code = getattr(getattr(constructor, "__wrapped__", constructor), "__code__", None)
    if code is None or hasattr(constructor, "old_keywords") or not hasattr(cls, "__dataclass_fields__"):
        return
    parameters = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
    new_names = {}
    for base in cls.__mro__:
        for member in vars(base).values():
            if isinstance(member, _OldMember) and member.new in parameters and member.old not in parameters:
                new_names[member.old] = member.new
    if new_names:
        cls.__init__ = with_old_keywords(constructor, new_names)


def _new_accepting_old_fields(cls: type[Any], /, *_: object, **keywords: object) -> object:
    """Serve as `__new__` of a plugin's dataclass, whose constructor does not exist yet in `__init_subclass__`."""
    if keywords:
        _accept_old_fields(cls)
    return object.__new__(cls)


def _adopt_override(subclass: type[Any], old: str, new: str) -> None:
    """If the subclass overrides a member under its old name, make that the override of the new name too."""
    # The nearest definition counts, which may be that of a mixin.
    members = next(vars(base) for base in subclass.__mro__ if old in vars(base) or new in vars(base))
    if new in members or isinstance(members[old], _OldMember):
        return
    override = members[old]
    if isinstance(override, cached_property):
        # Only a property takes precedence over the value that `super().old` caches under the new name.
        override = property(override.__get__, lambda instance, value: setattr(instance, old, value))
    setattr(subclass, new, override)
    if not hasattr(override, "__get__"):  # a default value, which an instance may replace
        setattr(subclass, old, _OldMember(old, new))


def _adopt_fields(subclass: type[Any], new_names: dict[str, str]) -> None:
    """Let a plugin's subclass, in case it becomes a dataclass, declare and accept fields under their old names."""
    declared = vars(subclass).get("__annotations__", {})
    if declared.keys() & new_names.keys():
        subclass.__annotations__ = {new_names.get(name, name): hint for name, hint in declared.items()}
    elif not any(new in getattr(subclass, "__dataclass_fields__", ()) for new in new_names.values()):
        return
    if not any("__new__" in vars(base) for base in subclass.__mro__ if base is not object):
        type.__setattr__(subclass, "__new__", staticmethod(_new_accepting_old_fields))


def add_old_members(cls: type[Any], new_names: dict[str, str]) -> None:
    """Let callers use, and subclasses override, the class's members by their old names (the keys of `new_names`)."""
    for old, new in new_names.items():
        setattr(cls, old, _OldMember(old, new))
    _accept_old_fields(cls)
    original_hook = vars(cls).get("__init_subclass__")

    def init_subclass(subclass: type[Any], /, **keywords: object) -> None:
        for old, new in new_names.items():
            _adopt_override(subclass, old, new)
        if subclass.__module__.partition(".")[0] not in _OWN_PACKAGES:
            _adopt_fields(subclass, new_names)
        if original_hook:
            original_hook.__func__(subclass, **keywords)
        else:
            super(cls, subclass).__init_subclass__(**keywords)

    cls.__init_subclass__ = classmethod(init_subclass)  # type: ignore[assignment]


class _ModuleWithOldNames(ModuleType):
    """A module that looks up missing attributes in the table of old names."""

    def __getattr__(self, name: str) -> Any:
        module = self.__spec__.name if self.__spec__ else self.__name__
        if name == "__all__":  # for `import *`
            today = import_module(module_today(module))
            names = (*vars(today), *NAMES.get(today.__name__, ()))
            return vars(today).get(name) or [name for name in names if name.isidentifier() and name[0] != "_"]
        if _is_support(module) and "__path__" in vars(self) and name[0] != "_" and exists(f"{module}.{name}"):
            return import_module(f"{module}.{name}")
        home, new = name_today(module, name)
        if (home, new) == (module, name):
            raise AttributeError(f"module {module!r} has no attribute {name!r}", name=name, obj=self)
        return getattr(import_module(home), new)

    def __setattr__(self, name: str, value: object) -> None:
        is_submodule = isinstance(value, ModuleType)  # which `import` binds in its package
        super().__setattr__(name if is_submodule else _name_in_module(self, name), value)

    def __delattr__(self, name: str) -> None:
        super().__delattr__(_name_in_module(self, name))


def _name_in_module(module: ModuleType, name: str) -> str:
    """Return the name that the module's own code now uses for `name`, so that patching an old name has an effect."""
    if name not in NAMES.get(module.__name__, ()):
        return name
    home, new = name_today(module.__name__, name)
    return new if home == module.__name__ else name


class _AliasLoader:
    """Loads an old module name as an alias of the current module."""

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        return ModuleType(spec.name)

    def exec_module(self, module: ModuleType) -> None:
        # Imported now: `inspect` asks every module for attributes, also in the middle of another import.
        today = import_module(module_today(module.__name__))
        module.__class__ = _ModuleWithOldNames
        if not _is_support(module.__name__):  # those stay stand-ins: some of their names mean something else today
            sys.modules[module.__name__] = today

    def get_code(self, name: str) -> CodeType:
        """Return the code that `python -m` runs for an old module name."""
        run = f"import runpy; runpy.run_module({module_today(name)!r}, run_name='__main__', alter_sys=True)"
        return compile(run if module_today(name) != name else "", name, "exec")


class _AddingLoader:
    """Loads a current module with its usual loader, then adds the old names to it and to its classes."""

    def __init__(self, loader: Any) -> None:
        self._loader = loader

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: ModuleType) -> None:
        self._loader.exec_module(module)
        module.__class__ = _ModuleWithOldNames
        members_by_class: dict[str, dict[str, str]] = {}
        for old, new in NAMES[module.__name__].items():
            class_name, _, member = old.partition(".")
            if member:
                members_by_class.setdefault(class_name, {})[member] = new.rpartition(".")[2]
            elif new.partition(":")[2] in vars(module).get("__all__", ()):
                module.__all__.append(old)  # for `import *`
        for class_name, new_names in members_by_class.items():
            add_old_members(getattr(module, class_name), new_names)
        for function, new_names in KEYWORDS.get(module.__name__, {}).items():
            class_name, _, name = function.rpartition(".")
            owner = getattr(module, class_name) if class_name else module
            setattr(owner, name, with_old_keywords(getattr(owner, name), new_names))


class _Finder:
    """An import hook for the modules that have moved, or that contain renamed names."""

    def __init__(self, package: str) -> None:
        self._package = package

    def find_spec(self, name: str, path: Sequence[str] | None, target: object = None) -> ModuleSpec | None:
        del target
        if not name.startswith(self._package):
            return None
        alias: Any = _AliasLoader()
        if (today := module_today(name)) != name:
            if not (exists(today) and (spec := find_spec(today))):
                return None
            return ModuleSpec(name, alias, origin=spec.origin, is_package=spec.submodule_search_locations is not None)
        if name not in NAMES:
            return None
        if not (spec := PathFinder.find_spec(name, path)):
            return None if path is None else ModuleSpec(name, alias)
        if spec.loader:  # in the observer's pod, most packages are bare folders without one
            spec.loader = _AddingLoader(spec.loader)  # type: ignore[assignment]  # importlib.abc is slow to import
        return spec


class _ExampleStepsFinder:
    """Finds a file of the shipped `steps/examples/` for an import that looks for it in `steps/`."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: object = None) -> ModuleSpec | None:
        del target
        if not name.endswith("_steps"):
            return None
        for folder in sys.path if path is None else path:
            if os.path.isfile(os.path.join(folder, "failure_steps.py")):  # marks it in a wheel and in any clone
                return PathFinder.find_spec(name, [os.path.join(folder, "examples")])
        return None


_read_table()
