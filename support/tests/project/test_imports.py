"""The layout's rules: imports go one way, and each technology stays in its folder."""

from __future__ import annotations

import ast
import re
import sys
from collections.abc import Callable, Iterator, Mapping
from functools import cache
from graphlib import CycleError, TopologicalSorter
from importlib import import_module
from pathlib import PurePosixPath as Name

import pytest

from holdfast.base.paths import shipped_dir

Files = Mapping[str, str]  # path below support/, or below the checkout for steps/ -> text

# Low to high. A module imports only from its own folder and from lower layers, not from a neighbour.
_LAYERS = (
    "base",
    "kube migrations programs verdicts",
    "findings profiles",
    "observer",
    "clusters facts",
    "faults",
    "platforms",
    "scenario",
    "discovery",
    "stores journeys",
    "checks",
    "plugin report watch",
    "language",
    "runner",
    "__init__ commands",
    "cli",
)
_LAYER = {name: level for level, names in enumerate(_LAYERS) for name in names.split()}
_TEMPLATE = "holdfast/commands/init/template/"  # a team's files, which use the public API
_AGENT = "holdfast/observer/agent"  # runs in a pod without the library, so it lies below all layers
_SEAM = "holdfast/plugin"
_IN_THE_OBSERVER = ("probe.py", "queries.py")
_SHARED = ("common", "setups")  # folders beside the examples
_EXAMPLE_WORDS = ("jewelry", "persys", "shops?", "sales?")  # beside their names and the ids of their promises

_MIGRATIONS = "holdfast/migrations/"  # the only folder that knows of earlier releases; it may name stores and examples
_SCENARIO_IDS = "holdfast/report/scenario_ids.yaml"  # lists the examples' scenarios too
# File or folder -> the stored data that it loads, and so has converted.
_MAY_IMPORT_MIGRATIONS = {
    "holdfast/commands/init/__init__.py": "an unchanged profile template",
    "holdfast/commands/uninstall/": "objects in the cluster",
    "holdfast/commands/upgrade/": "profiles and features",
    "holdfast/faults/intents.py": "fault records",
    "holdfast/faults/janitor.py": "an installed janitor",
    "holdfast/observer/agents.py": "an installed observer",
    "holdfast/profiles/__init__.py": "profiles",
    "holdfast/profiles/files.py": "the path of a profile",
    "holdfast/report/changes.py": "outcomes.json",
    "holdfast/report/verdict.py": "results",
    "holdfast/runner/suggestions.py": "the message for an undefined step",
}
# They say what `holdfast upgrade` is for.
_MAY_MENTION_RELEASES = (_MIGRATIONS, "holdfast/commands/upgrade/", "holdfast/cli.py", "holdfast/runner/suggestions.py")
# "Released" alone is no sign: a platform releases versions, locks and stock too.
_RELEASE_MENTION = re.compile(
    r"\b(?:c1a437c|15a9604|16cc32e4|92e8eda2|c32943d3|(?:releases?|before) 0\.\d"
    r"|(?:earlier|older|old|former|previous) releases?"
    r"|released (?:name|word|text|title|step|method|field|default|plugin|profile))",
    re.IGNORECASE,
)
# The words that people use for any website, such as "the shop".
_WORDINGS = tuple(f"holdfast/language/wording/{table}.yaml" for table in ("synonyms", "offers"))
_FOR_MANAGERS = "holdfast/plugin/postgres.py"
# File -> why its code may name a store or manager outside that one's folder.
_MAY_NAME_STORES = {
    _FOR_MANAGERS: "is public",
    "holdfast/stores/postgres/failures.py": "has the words of a feature: Patroni on the primary database",
    "holdfast/findings/rules.py": "a general rule has the values that fix it in the charts of stores",
    "holdfast/stores/postgres/hints.py": "recognises the images and variables of managers as PostgreSQL's",
    "holdfast/observer/observer.py": "sends RESP queries to the agent",
    "holdfast/observer/agent/queries.py": "has the short names of their queries",
    "holdfast/observer/bundle.py": "`Observer.ask_redis` works for any profile, so its client is always sent",
    "holdfast/scenario/guards/failover_managers.py": "lists the failover managers that are known to lose data",
}
# The only files of the examples that may import internal modules. The docstring of each says why.
_MAY_USE_INTERNALS = (
    "holdfast_examples/bud_stack/binding/lock.py",
    "holdfast_examples/bud_stack/binding/work/targets.py",
    "holdfast_examples/common/binding/capabilities.py",
    "holdfast_examples/common/binding/inspections.py",
    "holdfast_examples/common/binding/log_checks.py",
    "holdfast_examples/common/binding/overrides.py",
    "holdfast_examples/common/binding/shared_faults.py",
    "holdfast_examples/common/binding/stores.py",
    "holdfast_examples/common/binding/telemetry.py",
    "holdfast_examples/hello_dd/binding/calls.py",
    "holdfast_examples/hello_dd/binding/load.py",
    "holdfast_examples/jewelry_shop/binding/background/child_killed.py",
    "holdfast_examples/jewelry_shop/binding/reconnection.py",
    "holdfast_examples/jewelry_shop/binding/leftovers.py",
    "holdfast_examples/jewelry_shop/binding/rate_limits.py",
    "holdfast_examples/jewelry_shop/binding/resource_values.py",
    "holdfast_examples/jewelry_shop/binding/sales/baskets.py",
    "holdfast_examples/persys_cloud/binding/reporting.py",
    "holdfast_examples/persys_cloud/binding/packet_drop.py",
    "holdfast_examples/persys_cloud/binding/scaled_up.py",
    "holdfast_examples/persys_cloud/binding/victims.py",
    "holdfast_examples/svetu/binding/grpc.py",
    "steps/examples/bud_stack_steps.py",
    "steps/examples/health_steps.py",
)
_IMPURE = {"asyncio", "httpx", "io", "os", "pathlib", "random", "socket", "subprocess", "sys", "threading", "time"}


@cache
def checkout() -> Files:
    root, found = shipped_dir(), {}
    for file in (*(root / "steps").rglob("*"), *(root / "support").rglob("*")):
        if file.suffix in (".py", ".yaml", ".feature", ".ini") and not any(
            part.startswith(".") for part in file.relative_to(root).parts
        ):
            found[file.relative_to(root).as_posix().removeprefix("support/")] = file.read_text(encoding="utf-8")
    return found


def _below(files: Files, folder: str, suffix: str = ".py") -> Files:
    return {path: text for path, text in files.items() if path.startswith(folder) and path.endswith(suffix)}


def _examples(files: Files) -> set[str]:
    return {Name(path).parts[1] for path in _below(files, "holdfast_examples/", "/binding/system.py")} - {*_SHARED}


def _bindings(files: Files) -> Files:
    return {path: text for path, text in _below(files, "holdfast_examples/").items() if "/binding/" in path}


def _kinds(files: Files) -> list[Name]:
    """The folder of each store and manager."""
    return [Name(path).parent for path in _below(files, "holdfast/stores/", "/kind.py")]


@cache
def _imports(path: str, text: str) -> list[Name]:
    """Return a file's imports as paths, including those inside functions, under TYPE_CHECKING and by name."""

    def below(node: ast.AST) -> Iterator[str]:
        for child in ast.iter_child_nodes(node):
            if isinstance(child, ast.Import):
                yield from (alias.name for alias in child.names)
            elif isinstance(child, ast.ImportFrom):
                package = Name(path).parts[: -child.level] if child.level else ()
                yield from (".".join([*package, *filter(None, [child.module]), alias.name]) for alias in child.names)
            elif not isinstance(child, ast.expr):
                yield from below(child)

    by_name = re.findall(r'import_module\(\s*"([\w.]+)"', text)
    return [Name(*name.split(".")) for name in (*below(ast.parse(text)), *by_name)]


def _edges(files: Files, folder: str) -> Iterator[tuple[Name, Name]]:
    for path, text in _below(files, folder).items():
        yield from ((Name(path), imported) for imported in _imports(path, text))


def _words(text: str) -> str:
    """Return the text in lower case, split at CamelCase, underscores and hyphens. PostgreSQL stays one word."""
    return re.sub(r"[_-]|(?<=[a-z])(?=[A-Z][a-z])", " ", text).lower()


def _code(text: str) -> str:
    """Return the source without comments and docstrings, which may cite a technology as a reason."""
    tree = ast.parse(text)
    for node in ast.walk(tree):
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
            node.value = ast.Constant(None)
    return ast.unparse(tree)


def without_layer(files: Files) -> list[str]:
    there = {Name(path).parts[1].removesuffix(".py") for path in _below(files, "holdfast/")}
    return sorted(there ^ _LAYER.keys())


def upward_imports(files: Files) -> Iterator[str]:
    for path, imported in _edges(files, "holdfast/"):
        here, (package, there, *_) = path.with_suffix("").parts[1], (*imported.parts, "__init__")
        if package == "holdfast":
            there = there if there in _LAYER else "__init__"  # a name of the public API
            wrong = there != here and _LAYER[there] >= _LAYER.get(here, 0) and not imported.is_relative_to(_AGENT)
        else:
            wrong = package.startswith("holdfast_") or package in ("steps", "support")
        if wrong and not path.is_relative_to(_TEMPLATE) and not _is_on_the_seam(path, imported):
            yield f"{path} imports {imported}"


def report_in_steps(files: Files) -> Iterator[str]:
    """Steps record facts, and the report reads them afterwards."""
    for path, imported in _edges(files, "steps/"):
        if imported.is_relative_to("holdfast/report"):
            yield f"{path} imports {imported}"


def library_in_the_agent(files: Files) -> Iterator[str]:
    for path, imported in _edges(files, _AGENT + "/"):
        if imported.parts[0] == "holdfast" and not imported.is_relative_to(_AGENT):
            yield f"{path} imports {imported}"


def impure_verdicts(files: Files) -> Iterator[str]:
    """Yield imports that would let verdict code read a clock, file or socket, or draw a random number."""
    for path, imported in _edges(files, "holdfast/verdicts/"):
        if imported.parts[0] in _IMPURE:
            yield f"{path} imports {imported}"


def cycles(files: Files) -> list[str]:
    """Return a description of one import cycle between modules, or an empty list."""
    sources = {**_below(files, "holdfast/"), **_below(files, "holdfast_lab/"), **_bindings(files)}
    modules = {path.removesuffix(".py").removesuffix("/__init__"): path for path in sources}
    graph = {}
    for module, path in modules.items():
        homes = (str(name if str(name) in modules else name.parent) for name in _imports(path, sources[path]))
        graph[module] = set() if path.startswith(_TEMPLATE) else set(homes) - {module}
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as error:
        return [" imports ".join(reversed(error.args[1]))]
    return []


def foreign_examples(files: Files) -> Iterator[str]:
    """An example imports no other and no steps; only a file in steps/examples/ with its name imports it."""
    examples = _examples(files)
    for path, imported in (*_edges(files, "holdfast_examples/"), *_edges(files, "steps/")):
        in_steps = path.parts[0] == "steps"
        other = next((name for name in imported.parts[:2] if name in examples), "")
        is_its_own = path.match(f"steps/examples/{other}*") if in_steps else path.parts[1] == other
        if (other and not is_its_own) or (imported.parts[0] == "steps" and not in_steps):
            yield f"{path} imports {imported}"


def internals_in_examples(files: Files) -> Iterator[str]:
    """Teams copy from the examples, so their bindings and steps import only public names."""
    for path, text in {**_bindings(files), **_below(files, "steps/examples/")}.items():
        if path not in _MAY_USE_INTERNALS:
            yield from (f"{path} imports {imported}" for imported in _imports(path, text) if _is_internal(imported))


def _is_internal(imported: Name) -> bool:
    if imported.parent == Name("holdfast") or imported.parent.parent == Name(_SEAM):
        return imported.name not in import_module(".".join(imported.parent.parts)).__all__
    return imported.parts[0] in ("holdfast", "holdfast_lab")


def foreign_stores(files: Files) -> Iterator[str]:
    """Within the library a store or manager is reached only through its seam."""
    kinds = _kinds(files)
    for path, imported in _edges({path: text for path, text in files.items() if path != _FOR_MANAGERS}, "holdfast/"):
        if any(imported.is_relative_to(kind) and not path.is_relative_to(kind) for kind in kinds):
            yield f"{path} imports {imported}"


def beyond_the_seam(files: Files) -> Iterator[str]:
    """A store imports what a plugin could: its own folder, and the public modules that exist where the file runs."""
    for kind in (folder for folder in _kinds(files) if len(folder.parts) == 3):
        for path, imported in _edges(files, f"{kind}/"):
            in_pod, package = path.name in _IN_THE_OBSERVER, imported.parts[0]
            if imported.is_relative_to(kind):  # so the host needs no client, and the observer no library
                allowed = in_pod == (f"{imported.relative_to(kind).parts[0]}.py" in _IN_THE_OBSERVER)
            elif package == "holdfast":
                allowed = imported.is_relative_to(_SEAM) and (not in_pod or imported.is_relative_to(f"{_SEAM}/probe"))
            else:
                allowed = in_pod or package in (*sys.stdlib_module_names, "hamcrest", "packaging", "pydantic", "yaml")
            if not allowed:
                yield f"{path} imports {imported}"


def _is_on_the_seam(path: Name, imported: Name) -> bool:
    """Such a store is a plugin that is shipped: nothing in the library imports it."""
    in_a_store = path.is_relative_to("holdfast/stores") and len(path.parts) > 3 and path.parts[2] != "common"
    return in_a_store and imported.is_relative_to(_SEAM)


def named_examples(files: Files) -> Iterator[str]:
    catalogues = [files[f"holdfast_examples/{name}/sabotages/catalogue.yaml"] for name in _examples(files)]
    ids = {re.findall(r"\b([A-Z]{2})-S-\d", text)[0] for text in catalogues}  # its own sabotages come first
    words = re.compile(rf"\b({'|'.join([*map(_words, _examples(files)), *_EXAMPLE_WORDS])})\b")
    promises = re.compile(rf"\b(?:{'|'.join(ids)})-(?:[A-Z]-)?\d+")
    for path, text in _below(files, "holdfast/", "").items():
        if not path.startswith((_MIGRATIONS, _SCENARIO_IDS, *_WORDINGS)):
            yield from (f"{path} names {word}" for word in {*words.findall(_words(text)), *promises.findall(text)})


def named_stores(files: Files) -> Iterator[str]:
    """Yield each file whose code names a store outside that store's folder, for example in a hard-coded list."""
    kinds = [kind for kind in _kinds(files) if kind.name != "manifest"]  # that way to restore is no product
    for path, text in _below(files, "holdfast/").items():
        if not path.startswith((_MIGRATIONS, *_MAY_NAME_STORES)):
            own_kinds = {
                kind.name for kind in kinds if Name(path).is_relative_to(kind)
            }  # a manager may be a way to restore too
            foreign = [kind.name for kind in kinds if kind.name not in own_kinds and kind.name in text.lower()]
            code = _words(_code(text)) if foreign else ""
            yield from (f"{path} names {name}" for name in foreign if re.search(rf"\b{name}(ql|ctl)?\b", code))


def migrations_outside_loaders(files: Files) -> Iterator[str]:
    for path, imported in (*_edges(files, "holdfast"), *_edges(files, "steps/")):
        is_allowed = str(path).startswith((_MIGRATIONS, *_MAY_IMPORT_MIGRATIONS)) or "tests" in path.parts
        if imported.is_relative_to(_MIGRATIONS) and not is_allowed:
            yield f"{path} imports {imported}"


def mentions_of_releases(files: Files) -> Iterator[str]:
    for path, text in files.items():
        is_product = path.startswith(("holdfast", "steps/", "plugins/")) and "/tests/" not in path
        if is_product and not path.startswith(_MAY_MENTION_RELEASES):
            prose = re.sub(r"\s*\n[\s#]*", " ", text)
            yield from (f"{path} mentions {words!r}" for words in _RELEASE_MENTION.findall(prose))


Rule = Callable[[Files], Iterator[str] | list[str]]
_BREACHES: list[tuple[Rule, str, str]] = [
    (without_layer, "holdfast/backups/restore.py", ""),
    (without_layer, "holdfast/backups.py", ""),
    (upward_imports, "holdfast/kube/new.py", "def late():\n    from holdfast.scenario import world"),
    (upward_imports, "holdfast/checks/new.py", "import holdfast.report.verdict"),
    (report_in_steps, "steps/new_steps.py", "from holdfast.report import verdict"),
    (upward_imports, "holdfast/base/new.py", "from ..kube import client"),
    (upward_imports, "holdfast/checks/new.py", "from holdfast import then"),
    (upward_imports, "holdfast/runner/new.py", "import holdfast_examples"),
    (upward_imports, "holdfast/runner/new.py", "from holdfast_lab import delivery"),
    (
        upward_imports,
        "holdfast/scenario/new.py",
        "if TYPE_CHECKING:\n    from holdfast.stores.common.store import Store",
    ),
    (library_in_the_agent, "holdfast/observer/agent/new.py", "from holdfast.base import errors"),
    (impure_verdicts, "holdfast/verdicts/new.py", "import time"),
    (cycles, "holdfast/stores/redis/new.py", "if TYPE_CHECKING:\n    from . import kind"),
    (cycles, "holdfast/stores/redis/new.py", 'def late():\n    return import_module("holdfast.stores.redis.kind")'),
    (cycles, "holdfast_examples/svetu/binding/settings.py", "if TYPE_CHECKING:\n    from . import system"),
    (internals_in_examples, "holdfast_examples/svetu/binding/new.py", "from holdfast.base.errors import Unknown"),
    (internals_in_examples, "holdfast_examples/common/binding/new.py", "from holdfast import kube"),
    (internals_in_examples, "steps/examples/new_steps.py", "import holdfast.scenario.world"),
    (foreign_examples, "holdfast_examples/svetu/binding/new.py", "from holdfast_examples.hello_dd import binding"),
    (foreign_examples, "holdfast_examples/common/binding/new.py", "from holdfast_examples import svetu"),
    (foreign_examples, "holdfast_examples/svetu/binding/new.py", "from steps import svetu_steps"),
    (foreign_examples, "steps/svetu_steps.py", "import holdfast_examples.svetu.binding"),
    (foreign_examples, "steps/examples/new_steps.py", "import holdfast_examples.svetu.binding"),
    (foreign_stores, "holdfast/stores/redis/new.py", "from holdfast.stores.postgres import cluster"),
    (foreign_stores, "holdfast/stores/postgres/new.py", "from .managers.patroni import manager"),
    (foreign_stores, "holdfast/checks/new.py", "from holdfast.stores import redis"),
    (beyond_the_seam, "holdfast/stores/toy/kind.py", "from holdfast.base.waiting import Unknown"),
    (beyond_the_seam, "holdfast/stores/toy/kind.py", "from ..base import BaseStore"),
    (beyond_the_seam, "holdfast/stores/toy/kind.py", "import pika"),
    (beyond_the_seam, "holdfast/stores/toy/kind.py", "from .queries import connect"),
    (beyond_the_seam, "holdfast/stores/toy/probe.py", "from holdfast.plugin.store import Unknown"),
    (beyond_the_seam, "holdfast/stores/toy/queries.py", "from . import section"),
    (upward_imports, "holdfast/stores/common/new.py", "from holdfast.plugin.store import Unknown"),
    (migrations_outside_loaders, "holdfast/runner/new.py", "from holdfast.migrations import titles"),
    (migrations_outside_loaders, "steps/new_steps.py", "from holdfast import migrations"),
    (mentions_of_releases, "holdfast/report/new.py", "# as an earlier\n# release stored it"),
    (mentions_of_releases, "holdfast_examples/svetu/binding/new.py", "# the cell of 15a9604"),
    (mentions_of_releases, "steps/new_steps.py", "old = new  # its released name, from release 0.1"),
    (named_examples, "holdfast/checks/web/new.py", "# as in hello-dd"),
    (named_examples, "holdfast/checks/web/new.py", "class ShopPage: ..."),
    (named_examples, "holdfast/runner/new.yaml", "promise: JS-503"),
    (named_stores, "holdfast/profiles/new.py", "KINDS = ('postgres', 'redis')"),
    (named_stores, "holdfast/stores/redis/new.py", "title = 'PostgreSQL'"),
    (named_stores, "holdfast/stores/postgres/new.py", "managed = entry.cnpg"),
]


@pytest.mark.parametrize("rule", dict.fromkeys(rule for rule, _, _ in _BREACHES))
def test_the_checkout_keeps_the_rule(rule: Rule) -> None:
    assert list(rule(checkout())) == []


@pytest.mark.parametrize(("rule", "path", "text"), _BREACHES, ids=range(len(_BREACHES)))
def test_a_breach_is_found(rule: Rule, path: str, text: str) -> None:
    # Only the files that tell which stores and examples there are: the whole checkout would take a second each.
    markers = ("/kind.py", "/binding/system.py", "/sabotages/catalogue.yaml")
    few = {name: text for name, text in checkout().items() if name.endswith(markers)}
    few["holdfast/stores/redis/kind.py"] += "from . import new\n"
    few["holdfast/stores/toy/kind.py"] = ""
    assert set(rule({**few, path: text})) - set(rule(few))


@pytest.mark.parametrize("path", _MAY_NAME_STORES)
def test_each_exemption_is_still_needed(path: str) -> None:
    kinds = {name: "" for name in checkout() if name.endswith("/kind.py")}
    assert list(named_stores({**kinds, str(Name(path).with_name("copy.py")): checkout()[path]}))


@pytest.mark.parametrize("path", _MAY_IMPORT_MIGRATIONS)
def test_each_loader_still_imports_migrations(path: str) -> None:
    assert any(imported.is_relative_to(_MIGRATIONS) for _, imported in _edges(checkout(), path))


@pytest.mark.parametrize("path", _MAY_USE_INTERNALS)
def test_an_exempt_binding_still_uses_internals_and_says_so(path: str) -> None:
    text = checkout()[path]
    assert any(_is_internal(imported) for imported in _imports(path, text))
    assert "Uses holdfast's internal modules" in ast.get_docstring(ast.parse(text))
