"""The features, steps, hooks and behave settings of earlier releases work with the library of today's wheel."""

from __future__ import annotations

import ast
import json
import shutil
from decimal import Decimal
from pathlib import Path
from pkgutil import resolve_name

import pytest

from holdfast import old_names
from support.tests.releases import uses
from support.tests.releases.frozen import (
    CHECKOUT,
    KEEP,
    installed,
    python,
    unpack,
    with_todays_library,
    with_todays_tests,
)

CONTROLS = {"15a9604": 202, "16cc32e4": 384, "92e8eda2": 400}


def sources(old: Path) -> dict[str, ast.Module]:
    return {file.name: ast.parse(file.read_text()) for file in (old / "environment.py", *old.glob("steps/*.py"))}


def test_every_imported_name_exists_and_takes_the_old_arguments(old: Path, wheel: Path, tmp_path: Path) -> None:
    files = [old / "environment.py", *old.glob("steps/*.py")]
    (tmp_path / "support").mkdir()
    shutil.copy(CHECKOUT / "support/__init__.py", tmp_path / "support")
    ran = installed(wheel, old, uses.__file__, "support,holdfast,holdfast_examples", *files, PYTHONPATH=str(tmp_path))
    assert ran.stdout + ran.stderr == "", f"{KEEP}\n{ran.stdout}{ran.stderr}"


def test_a_lost_name_and_a_changed_signature_are_noticed() -> None:
    tree = ast.parse("from support import expect, gone\nfrom support import errors\nerrors.Gone\nerrors.Refusal()")
    assert [use.split(":")[0] for use in sorted(uses.broken_uses(tree, ("support",)))] == ["1", "3", "4"]


@pytest.fixture(scope="module")
def defined() -> set[str]:
    """The names of all methods and fields in today's code."""
    defined = {*dir(str), *dir(dict), *dir(list), *dir(Decimal), *dir(Path)}
    defined |= {"_runner", "abort", "effective_tags", "has_failed", "skip", "suites", "table", "headings", "cells"}
    for pattern in ("holdfast/**/*.py", "holdfast_lab/**/*.py", "holdfast_examples/*/binding/**/*.py"):
        for file in (CHECKOUT / "support").glob(pattern):
            for node in ast.walk(ast.parse(file.read_text())):
                if isinstance(node, ast.FunctionDef):
                    defined.add(node.name)
                elif isinstance(node, ast.Name | ast.Attribute) and isinstance(node.ctx, ast.Store):
                    defined.add(node.id if isinstance(node, ast.Name) else node.attr)
    defined |= {name.partition(".")[2] for names in old_names.NAMES.values() for name in names}
    return defined


def test_every_method_and_field_that_old_steps_use_is_still_defined(old: Path, defined: set[str]) -> None:
    """By name only: the type of an object is not known before its step runs."""
    lost = []
    for name, tree in sources(old).items():
        imports = (node for node in tree.body if isinstance(node, ast.ImportFrom))
        modules = {alias.asname or alias.name for node in imports for alias in node.names}
        used = (node for node in ast.walk(tree) if isinstance(node, ast.Attribute) and node.attr not in defined)
        lost += [
            f"{name}:{usage.lineno}: {ast.unparse(usage)}" for usage in used if ast.unparse(usage.value) not in modules
        ]
    assert not lost, "\n".join(lost)


def test_stores_answer_to_the_old_name_of_a_method() -> None:
    for name in ("postgres.cluster:Postgres", "redis.cluster:Redis"):
        store = object.__new__(resolve_name(f"support.components.{name}"))
        assert store.unrest == store.unsettled


def test_old_features_pass_a_dry_run_with_the_old_steps_hooks_and_settings(
    old: Path, wheel: Path, tmp_path: Path
) -> None:
    home = with_todays_library(unpack(old.name, tmp_path), wheel)
    ran = python(home, "-m", "support.cli", "test", "--dry-run")
    assert (ran.returncode, "All steps are defined." in ran.stdout) == (0, True), ran.stdout[-3000:] + ran.stderr


def test_old_features_pass_a_dry_run_with_todays_steps(old: Path, wheel: Path, tmp_path: Path) -> None:
    home = with_todays_library(unpack(old.name, tmp_path), wheel)
    shutil.rmtree(home / "steps")
    shutil.copytree(CHECKOUT / "steps", home / "steps")
    for name in ("environment.py", "pyproject.toml"):
        shutil.copy(CHECKOUT / name, home)
    ran = python(home, "-m", "behave", "--dry-run")
    assert (ran.returncode, "All steps are defined." in ran.stdout) == (0, True), ran.stdout[-3000:] + ran.stderr


def test_old_steps_pass_against_a_healthy_fake_and_fail_against_a_broken_one(
    old: Path, wheel: Path, tmp_path: Path
) -> None:
    """The release's own controls and steps really run, in today's fake world."""
    home = with_todays_tests(tmp_path / "checkout", wheel)
    shutil.copytree(old / "support/tests/controls/features", tmp_path / "features")
    shutil.copytree(old / "steps", tmp_path / "steps")
    shutil.copy(CHECKOUT / "support/tests/controls/environment.py", tmp_path)
    (tmp_path / "steps/fake.py").write_text(
        "from behave import given\n"
        """@given('a shop whose "{name}" is "{state}"')\n"""
        "def fake(context, name, state): context.world.set_up(name, broken=state == 'broken')\n"
    )
    formatter = "support.evidence.formatter:HoldfastFormatter"
    variables = {"HOLDFAST_RUN_DIR": str(tmp_path), "PYTHONPATH": f"{home}:{home / 'support'}"}
    ran = python(tmp_path, "-m", "behave", "features", "-f", formatter, "-o", "unused", **variables)
    results = [json.loads(file.read_text()) for file in tmp_path.glob("results/*-result.json")]
    assert len(results) >= 2 * CONTROLS[old.name], ran.stdout[-3000:] + ran.stderr
    wanted = {"well": "passed", "broken": "failed"}
    wrong = [
        f"{result['name']}: {result['status']}: {result.get('statusDetails', {}).get('message')}"
        for result in results
        if result["status"] != wanted[result["parameters"][0]["value"]]
    ]
    assert not wrong, "\n".join(wrong)
