"""Keeps the import names of earlier releases working, by the table in old_names.txt.

Every start imports this module, and so does the observer's pod: it needs only the lightest of the standard library.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import find_spec
from operator import attrgetter
from types import CodeType, ModuleType
from typing import Any

_SUPPORT = "support"  # the package of release 15a9604
MODULES: dict[str, str] = {}  # old module -> new module
NAMES: dict[str, dict[str, str]] = {}  # module -> old name, or Class.member -> "module:name"


def module_today(name: str) -> str:
    """Follows every move of a module and of its packages. The result need not exist."""
    old = today = name.partition(".")[0]
    for part in name.split(".")[1:]:
        old, today = f"{old}.{part}", f"{today}.{part}"
        if new := MODULES.get(old) or MODULES.get(today):
            today = module_today(new)
    return today


def name_today(module: str, name: str) -> tuple[str, str]:
    """Follows every move of a module-level name, and imports its module. The result need not exist."""
    if module == _SUPPORT:  # outside a checkout there is no such package, or it is a team's
        return module, name
    today = module_today(module)
    new = NAMES.get(module, {}).get(name) if _is_support(module) else None
    if not new and name not in vars(import_module(today)):
        anywhere = NAMES[_SUPPORT].get(name) if _is_support(module) else None
        new = today + anywhere if anywhere else NAMES.get(today, {}).get(name)
    return name_today(*new.split(":")) if new else (today, name)


def exists(module: str) -> bool:
    """Whether the module can be imported. Its packages are imported to find out."""
    try:
        return module in sys.modules or find_spec(module) is not None
    except ModuleNotFoundError:
        return False


def install(package: str) -> None:
    """Makes the old names importable in every top-level package whose name begins like this."""
    sys.meta_path.insert(0, _Finder(package))  # first: else a moved package's files would be loaded a second time
    sys.meta_path.append(_ExampleStepsFinder())  # last: a team's own file of the same name wins


def _is_support(module: str) -> bool:
    return module.startswith(f"{_SUPPORT}.")


def _read_table() -> None:
    with open(os.path.join(os.path.dirname(__file__), "old_names.txt"), encoding="utf-8") as table:
        moves = [line.split() for line in table if line.strip() and not line.startswith("#")]
    MODULES.update((old, new) for old, new in moves if ":" not in old)
    for old, new in moves:
        module, _, name = old.partition(":")
        if name:
            NAMES.setdefault(module if _is_support(module) else module_today(module), {})[name] = new
        elif not _is_support(module):  # `from package import module` asks for it below the package's name of today
            package, _, name = module.rpartition(".")
            MODULES[f"{module_today(package)}.{name}"] = new


class _ModuleWithOldNames(ModuleType):
    """Looks up in the table what the module itself lacks."""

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


class _AliasLoader:
    """Loads a module that has moved, or whose names all have."""

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        return ModuleType(spec.name)

    def exec_module(self, module: ModuleType) -> None:
        # Imported now: `inspect` asks every module for attributes, also in the middle of another import.
        today = import_module(module_today(module.__name__))
        module.__class__ = _ModuleWithOldNames
        if not _is_support(module.__name__):  # those stay stand-ins: some of their names mean something else today
            sys.modules[module.__name__] = today

    def get_code(self, name: str) -> CodeType:
        """Returns what `python -m` runs."""
        run = f"import runpy; runpy.run_module({module_today(name)!r}, run_name='__main__', alter_sys=True)"
        return compile(run if module_today(name) != name else "", name, "exec")


class _AddingLoader:
    """Loads a module of today with its usual loader, and adds the names that it and its classes had."""

    def __init__(self, loader: Any) -> None:
        self._loader = loader

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: ModuleType) -> None:
        self._loader.exec_module(module)
        module.__class__ = _ModuleWithOldNames
        for old, new in NAMES[module.__name__].items():
            owner, _, member = old.partition(".")
            if member:
                setattr(getattr(module, owner), member, property(attrgetter(new.rpartition(".")[2])))


class _Finder:
    def __init__(self, package: str) -> None:
        self._package = package

    def find_spec(self, name: str, path: Sequence[str] | None, target: object = None) -> ModuleSpec | None:
        del target
        if not (path is not None and name.startswith(self._package)):
            return None
        alias: Any = _AliasLoader()
        if (today := module_today(name)) != name:
            if not (exists(today) and (spec := find_spec(today))):
                return None
            return ModuleSpec(name, alias, origin=spec.origin, is_package=spec.submodule_search_locations is not None)
        if name not in NAMES:
            return None
        if not (spec := PathFinder.find_spec(name, path)):
            return ModuleSpec(name, alias)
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
