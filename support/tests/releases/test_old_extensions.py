"""What a release's extending.md taught works with today's wheel: a team's steps, a system, and the etcd plugin."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

from holdfast.commands.init import init
from support.tests.releases import uses
from support.tests.releases.frozen import CHECKOUT, KEEP, installed, python, unpack, with_todays_tests


@pytest.fixture(scope="module")
def files(plugin_release: str, tmp_path_factory: pytest.TempPathFactory) -> Path:
    return unpack(plugin_release, tmp_path_factory.mktemp(plugin_release)) / "support"


def shown(files: Path, language: str) -> list[str]:
    return re.findall(rf"```{language}\n(.*?)```", (files / "docs/extending.md").read_text(), re.DOTALL)


def test_what_plugins_import_and_the_page_names_takes_the_old_arguments(files: Path, wheel: Path) -> None:
    page = (files / "docs/extending.md").read_text()
    linked = re.findall(r"\[`(?!holdfast`)(\w+)`\]\(\.\./(holdfast/\S+)\.py\)", page)
    for module, names in re.findall(r"^\| \[`(holdfast[\w.]*)`\].*\| (.*) \|$", page, re.MULTILINE):
        linked += [(name, module) for name in re.findall(r"`(\w+)`", names)]
    assert len(linked) >= 7
    Path("page.py").write_text("".join(f"from {path.replace('/', '.')} import {name}\n" for name, path in linked))
    plugins = files.glob("plugins/**/*.py")
    ran = installed(wheel, Path.cwd(), uses.__file__, "holdfast", "page.py", *plugins)
    assert ran.stdout + ran.stderr == "", f"{KEEP}\n{ran.stdout}{ran.stderr}"


def test_a_teams_repository_with_its_steps_a_system_and_etcd_passes_a_dry_run(
    files: Path, wheel: Path, old_plugin: Path, tmp_path: Path
) -> None:
    team = shutil.copytree(files / "holdfast/init/template", tmp_path / "team")
    steps, system, *_ = shown(files, "python")
    texts = {
        "team/holdfast.yaml": (
            "promises: [bakery, database, web]\ncluster: {namespace: bakery}\nown: {ovens: 2}\n"
            "etcd: {registry: {statefulset: etcd, replicas: 3, service: etcd}}\n"
            "workloads: {server: {deployment: site, replicas: 2, port: 8080}}\n"
            "web: {site: {url: 'http://site', workloads: [server]}}\n"
        ),
        "team/steps/page_steps.py": steps,
        "team/features/prices.feature": f"Feature: Prices\n{shown(files, 'gherkin')[0]}",
        "bakery.py": system,
        "bakery_steps.py": 'from holdfast import then\nthen("the shelf has {loaf:Loaf}")(lambda context, loaf: None)\n',
        "features/bakery/shelf.feature": "Feature: Shelf\n  Scenario: Rye\n    Then the shelf has rye\n",
        "bakery-1.dist-info/METADATA": "Metadata-Version: 2.1\nName: bakery\nVersion: 1\n",
        "bakery-1.dist-info/entry_points.txt": "[holdfast.systems]\nbakery = bakery:SYSTEM\n",
    }
    for name, text in texts.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    ran = installed(wheel, team, "-m", "holdfast.cli", "test", "--dry-run", PYTHONPATH=f"{old_plugin}:{tmp_path}")
    wanted = ("All steps are defined.", "the shelf has rye", '"/prices" is served', "the primary database crashes")
    assert (ran.returncode, [text for text in wanted if text not in ran.stdout]) == (0, []), ran.stdout + ran.stderr


def test_the_old_plugin_discovers_and_writes_to_etcd_through_a_real_agent(
    wheel: Path, old_plugin: Path, tmp_path: Path
) -> None:
    home = with_todays_tests(tmp_path / "checkout", wheel)
    code = f"""
import holdfast, holdfast_etcd, pytest
assert holdfast.__file__.startswith("{home}") and holdfast_etcd.__file__.startswith("{old_plugin}")
chosen = "discover or one_writer"
pytest.main(["-q", "--pyargs", "support.tests.stores.test_etcd", "-k", chosen, "--basetemp={tmp_path}/t"])
"""
    path = f"{old_plugin}:{home}:{home / 'support'}:{CHECKOUT / 'support/holdfast_examples/common'}"
    ran = python(home, "-c", code, PYTHONPATH=path)
    assert re.search(r"^2 passed, \d+ deselected", ran.stdout, re.MULTILINE), ran.stdout[-5000:] + ran.stderr


def test_init_replaces_the_unchanged_template_of_a_release(files: Path, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    shutil.copy(files / "holdfast/init/template/holdfast.yaml", tmp_path)
    assert "created holdfast.yaml" in list(init(lambda: "# discovered\n"))
    assert (tmp_path / "holdfast.yaml").read_text() == "# discovered\n"
