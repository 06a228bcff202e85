"""The public modules: they document themselves, and the manual's examples need no other."""

from __future__ import annotations

import ast
import inspect
import re
import subprocess
import sys
from importlib import import_module

import pytest

from holdfast.base.paths import shipped_dir
from support.tests.manual.pages import DOCS, blocks_of
from support.tests.observer.pod import output_in_pod
from support.tests.reference.python_api import PUBLIC_MODULES


def exported_names(module: str) -> list[str]:
    return import_module(module).__all__


def private_imports(source: str) -> list[str]:
    nodes = [node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Import | ast.ImportFrom)]
    names = [f"{getattr(node, 'module', '')}.{alias.name}".strip(".") for node in nodes for alias in node.names]
    public = {f"{module}.{name}" for module in PUBLIC_MODULES for name in exported_names(module)}
    return [name for name in names if re.match(r"holdfast(_lab|_examples)?\.", name) and name not in public]


@pytest.mark.parametrize("module", PUBLIC_MODULES)
def test_each_public_class_and_function_has_a_docstring_of_its_own(module: str) -> None:
    objects = [getattr(import_module(module), name) for name in exported_names(module)]
    defined = [thing for thing in objects if inspect.isclass(thing) or inspect.isfunction(thing)]
    generated = [thing for thing in defined if (thing.__doc__ or "").startswith(f"{thing.__name__}(")]  # by dataclass
    assert [thing for thing in defined if not thing.__doc__ or thing in generated] == []


def test_the_plugins_and_the_pages_import_only_public_names() -> None:
    files = [file.read_text() for file in shipped_dir().glob("support/plugins/*/holdfast_*/*.py")]
    assert files
    blocks = blocks_of(DOCS / "extending.md")
    sources = [*files, *(block.text for block in blocks if block.language == "python")]
    assert [name for source in sources for name in private_imports(source)] == []


def test_a_private_import_is_noticed() -> None:
    source = "import holdfast.kube\nfrom holdfast import then, web\nfrom holdfast.stores.common.store import Store"
    assert private_imports(source) == ["holdfast.kube", "holdfast.web", "holdfast.stores.common.store.Store"]


@pytest.mark.process
def test_the_pod_has_the_module_for_probes(tmp_path) -> None:
    code = "from holdfast.plugin.probe import *; print(LedgerProbe.__name__)"
    assert output_in_pod(tmp_path, "-c", code) == "LedgerProbe"


@pytest.mark.process
def test_no_public_module_imports_a_client_that_it_does_not_need() -> None:
    code = "import sys, holdfast.plugin.system; print(*sys.modules)"
    code += "; import holdfast.plugin.store, holdfast.plugin.discovery; print(*sys.modules)"
    system, store = (
        set(line.split()) for line in subprocess.check_output([sys.executable, "-c", code], text=True).splitlines()
    )
    assert system & {"holdfast.kube", "holdfast.scenario", "behave"} == set()
    assert store & {"holdfast_lab", "holdfast_examples", "psycopg", "redis"} == set()
