"""The public API for your own steps. That for plugins is in `holdfast.plugin`; all other modules are internal.

    from hamcrest import equal_to
    from holdfast import Context, expect, then

    @then('the page "{path}" is served')
    def page_is_served(context: Context, path: str) -> None:
        answer = context.world.installation.website.send("GET", path)  # from inside the cluster
        expect(answer.status, equal_to(200), "Customers do not get the page")

A step that raises `Broken` (as `expect` does) breaks its promise; one that raises `Unknown` could not be judged.
`inject(world, PodDeleted(namespace, pod.name), [pod])` injects a fault; declare its step `disruptive=True`.
Each name in `__all__` has a docstring, such as `help(holdfast.World)`; extending.md in the manual has a table.
"""

import sys
from importlib import import_module
from typing import TYPE_CHECKING

from holdfast import old_names

if TYPE_CHECKING:
    from holdfast.base.expect import expect
    from holdfast.base.matchers.base import without_complaints
    from holdfast.base.waiting import Broken, Unknown
    from holdfast.faults.pods import PodDeleted
    from holdfast.runner.grammar import given, then, when
    from holdfast.runner.vocabulary import Duration
    from holdfast.scenario.incident import let_happen as inject
    from holdfast.scenario.world import BehaveContext as Context
    from holdfast.scenario.world import World

try:
    import fcntl  # noqa: F401 (locks and workers need it, and what else only POSIX has)
except ImportError:
    sys.stderr.write("holdfast does not run on Windows. Run it in WSL 2, or in a Linux container.\n")
    raise SystemExit(2) from None  # ExitCode.USAGE

old_names.install(__name__)

__all__ = [
    "Broken",
    "Context",
    "Duration",
    "PodDeleted",
    "Unknown",
    "World",
    "expect",
    "given",
    "inject",
    "then",
    "when",
    "without_complaints",
]

# Imported on first use, which takes seconds that `holdfast --help` must not wait for.
_MODULES = {
    "base.expect": ["expect"],
    "base.matchers.base": ["without_complaints"],
    "base.waiting": ["Broken", "Unknown"],
    "faults.pods": ["PodDeleted"],
    "runner.grammar": ["given", "when", "then"],
    "runner.vocabulary": ["Duration"],
    "scenario.incident": ["inject"],
    "scenario.world": ["Context", "World"],
}
_INSIDE = {"Context": "BehaveContext", "inject": "let_happen"}

if not TYPE_CHECKING:  # a type checker would accept any name

    def __getattr__(name: str) -> object:
        for module in (module for module, names in _MODULES.items() if name in names):
            return getattr(import_module(f"holdfast.{module}"), _INSIDE.get(name, name))
        raise AttributeError(f"module 'holdfast' has no attribute {name!r}")
