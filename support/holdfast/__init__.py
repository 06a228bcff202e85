"""The public API for your own steps. Plugins also use `holdfast.plugin`. All other modules are internal.

    from hamcrest import equal_to
    from holdfast import Context, expect, then

    @then('the page "{path}" is served')
    def page_is_served(context: Context, path: str) -> None:
        response = context.world.installation.website.send("GET", path)  # from inside the cluster
        expect(response.status, equal_to(200), "Customers do not get the page")

A step that raises `Broken` (as `expect` does) breaks its promise; one that raises `Unknown` is inconclusive.
`inject(world, PodDeleted(namespace, pod.name), [pod])` injects a fault; declare its step `disruptive=True`.
`ScenarioFaults(world)` ends faults. `attach_text` and `attach_table` add to the report; `mask_secrets` hides values.
Each name in `__all__` has a docstring, such as `help(holdfast.World)`; `holdfast docs python-api` has a table.
"""

import sys
from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from holdfast.base.english import format_value
    from holdfast.base.errors import Broken, Skipped, Unknown
    from holdfast.base.expect import expect
    from holdfast.base.explanation import Explanation
    from holdfast.base.matchers.base import ComplaintMatcher, without_complaints
    from holdfast.base.waiting import Deadline, eventually, throughout
    from holdfast.facts.attach import attach_table, attach_text
    from holdfast.facts.redaction import mask_secrets
    from holdfast.faults.pods import PodDeleted
    from holdfast.kube.client import Cluster
    from holdfast.kube.errors import ApiError, NotFound
    from holdfast.language.grammar import given, then, when
    from holdfast.language.vocabulary import Duration
    from holdfast.observer.clients.http import HttpRequest, HttpResponse
    from holdfast.observer.clients.sql import SqlClient, SqlError
    from holdfast.observer.run import ObserverError
    from holdfast.scenario.fault_control import ScenarioFaults
    from holdfast.scenario.incident import inject
    from holdfast.scenario.platform.installation import HttpClient, Installation
    from holdfast.scenario.platform.workloads import Pod, Workload
    from holdfast.scenario.world import Context, World

try:
    import fcntl  # noqa: F401 (locks and workers need this and other POSIX features)
except ImportError:
    sys.stderr.write("holdfast does not run on Windows. Run it in WSL 2, or in a Linux container.\n")
    raise SystemExit(2) from None  # ExitCode.USAGE

__all__ = [
    "ApiError",
    "Broken",
    "Cluster",
    "ComplaintMatcher",
    "Context",
    "Deadline",
    "Duration",
    "Explanation",
    "HttpClient",
    "HttpRequest",
    "HttpResponse",
    "Installation",
    "NotFound",
    "ObserverError",
    "Pod",
    "PodDeleted",
    "ScenarioFaults",
    "Skipped",
    "SqlClient",
    "SqlError",
    "Unknown",
    "Workload",
    "World",
    "attach_table",
    "attach_text",
    "eventually",
    "expect",
    "format_value",
    "given",
    "inject",
    "mask_secrets",
    "then",
    "throughout",
    "when",
    "without_complaints",
]

# Where each name is defined. It is imported on first use, which takes seconds that `holdfast --help` must not wait for.
_MODULES = {
    "ApiError": "kube.errors",
    "Broken": "base.errors",
    "Cluster": "kube.client",
    "ComplaintMatcher": "base.matchers.base",
    "Context": "scenario.world",
    "Deadline": "base.waiting",
    "Duration": "language.vocabulary",
    "Explanation": "base.explanation",
    "HttpClient": "scenario.platform.installation",
    "HttpRequest": "observer.clients.http",
    "HttpResponse": "observer.clients.http",
    "Installation": "scenario.platform.installation",
    "NotFound": "kube.errors",
    "ObserverError": "observer.run",
    "Pod": "scenario.platform.workloads",
    "PodDeleted": "faults.pods",
    "ScenarioFaults": "scenario.fault_control",
    "Skipped": "base.errors",
    "SqlClient": "observer.clients.sql",
    "SqlError": "observer.clients.sql",
    "Unknown": "base.errors",
    "Workload": "scenario.platform.workloads",
    "World": "scenario.world",
    "attach_table": "facts.attach",
    "attach_text": "facts.attach",
    "eventually": "base.waiting",
    "expect": "base.expect",
    "format_value": "base.english",
    "given": "language.grammar",
    "inject": "scenario.incident",
    "mask_secrets": "facts.redaction",
    "then": "language.grammar",
    "throughout": "base.waiting",
    "when": "language.grammar",
    "without_complaints": "base.matchers.base",
}

if not TYPE_CHECKING:  # a type checker would accept any name

    def __getattr__(name: str) -> object:
        if name not in _MODULES:
            raise AttributeError(f"module 'holdfast' has no attribute {name!r}")
        return getattr(import_module(f"holdfast.{_MODULES[name]}"), name)
