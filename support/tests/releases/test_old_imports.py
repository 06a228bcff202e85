"""The table of old names: an old import gives the very objects of today."""

from __future__ import annotations

import inspect
from importlib import import_module
from pathlib import Path
from pkgutil import resolve_name
from unittest import mock

import pytest

from holdfast.base.paths import package_dir
from holdfast.old_names import KEYWORDS, MODULES, NAMES, module_today
from support.tests.releases.frozen import installed


def file_of(module: str) -> Path | None:
    path = package_dir().parent.joinpath(*module.split("."))
    return next((file for file in (path.with_suffix(".py"), path / "__init__.py") if file.exists()), None)


def test_every_old_module_is_the_module_of_today_and_hides_none() -> None:
    for old in (old for old in MODULES if not old.startswith("support.")):
        assert file_of(old) is None, f"{old} is a module of today: choose another name for it"
        package, _, name = old.rpartition(".")
        today = import_module(module_today(old))
        assert import_module(old) is getattr(__import__(package, fromlist=[name]), name) is today
        assert today.__spec__.name == today.__name__ == module_today(old)


def test_every_module_of_15a9604_leads_somewhere() -> None:
    old = [old for old, new in MODULES.items() if old.startswith("support.") and not new.startswith("support.")]
    assert [name for name in old if not file_of(module_today(name)) and module_today(name) not in NAMES] == []


def test_every_old_name_is_the_object_of_today() -> None:
    for module in NAMES.keys() - {"support"}:
        for old, new in NAMES[module].items():
            if "." not in old:
                assert resolve_name(f"{module}:{old}") is resolve_name(new), f"{module}:{old} means something else"


def test_a_module_below_a_moved_package_is_loaded_once(wheel: Path, tmp_path: Path) -> None:
    code = """
import holdfast.web.visitors, holdfast.checks.web.visitors as today
from holdfast import web
from holdfast.clusters.embedded import cache
from holdfast.kube.kinds import *
assert holdfast.web.visitors is web.visitors is today and cache.__name__ == "holdfast.programs.cache"
assert Kind is ResourceKind
"""
    assert installed(wheel, tmp_path, "-c", code).stderr == ""


def test_a_patch_under_an_old_name_reaches_the_module_of_today() -> None:
    with mock.patch("holdfast.observer.ledger.row_of_note", "patched"):
        assert resolve_name("holdfast.verdicts.ledger:row_of_note") == "patched"


def test_a_patch_of_a_renamed_function_replaces_the_new_name_and_is_undone() -> None:
    pages = import_module("holdfast.checks.web.pages")
    original = pages.page_problem
    with mock.patch("holdfast.checks.web.pages.wrong_with", "patched"):
        assert pages.wrong_with == pages.page_problem == "patched"
    assert pages.wrong_with is pages.page_problem is original


def test_every_old_keyword_leads_to_a_parameter_and_hides_none() -> None:
    for module, functions in KEYWORDS.items():
        for name, new_names in functions.items():
            function = resolve_name(f"{module}:{name}")
            parameters = inspect.signature(function).parameters.keys()
            assert function.old_keywords == new_names
            assert parameters >= set(new_names.values()), name
            assert parameters.isdisjoint(new_names), name
            assert "." not in name or "self" in parameters, f"{name} is not an instance method"


@pytest.mark.parametrize("first", ["holdfast", "holdfast_lab"])
def test_the_lab_has_its_old_names_whichever_package_is_imported_first(wheel: Path, tmp_path: Path, first: str) -> None:
    assert installed(wheel, tmp_path, "-c", f"import {first}; from holdfast_lab import ADDABLE").stderr == ""


def test_a_module_with_old_names_still_has_its_source_and_lacks_other_names() -> None:
    kinds = import_module("holdfast.kube.kinds")
    assert "class ResourceKind" in inspect.getsource(kinds)
    with pytest.raises(AttributeError, match=r"module 'holdfast\.kube\.kinds' has no attribute 'Never'"):
        _ = kinds.Never
    with pytest.raises(ModuleNotFoundError, match=r"holdfast\.web\.never"):
        import_module("holdfast.web.never")


def test_a_moved_module_runs_under_its_old_name(wheel: Path, tmp_path: Path) -> None:
    names = ("holdfast.clusters.node_fault_timer", "holdfast_lab.node_fault_timer")
    old, today = (installed(wheel, tmp_path, "-m", name) for name in names)
    assert today.returncode != 0, "it needs arguments"
    assert (old.returncode, old.stderr.splitlines()[-1]) == (today.returncode, today.stderr.splitlines()[-1])


def test_the_table_costs_a_start_no_import_but_its_own(wheel: Path, tmp_path: Path) -> None:
    code = "import sys, typing, importlib.util; known = {*sys.modules}; import holdfast; print(*{*sys.modules} - known)"
    added = set(installed(wheel, tmp_path, "-c", code).stdout.split())
    assert added - {"__future__", "fcntl", "importlib.machinery"} == {"holdfast", "holdfast.old_names"}
