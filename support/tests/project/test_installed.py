"""The wheel in a new venv, used from a team's repository and from an empty folder."""

from __future__ import annotations

import io
import os
import shutil
import subprocess
import tarfile
import zipfile
from collections.abc import Callable, Iterator
from importlib import metadata
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode
from holdfast.base.paths import examples_dir, shipped_dir
from holdfast.commands.test import archives
from support.tests.fakes.small_api import small_api
from support.tests.installed import shared

pytestmark = pytest.mark.wheel

PROFILE = """
promises: [web]
cluster: {namespace: shop}
workloads: {server: {deployment: site, replicas: 2, port: 8080}}
web: {site: {url: "http://site", workloads: [server]}}
"""
FEATURE = """Feature: Prices
  @pricing @AB-123
  Scenario: A ring has its price
    Then a ring costs 5
  @sale
  Scenario: A ring is on sale
    Then a ring costs 4
"""
STEPS = """
from hamcrest import equal_to
from holdfast import *
from support import PRICE

@then("a ring costs {price:d}")
def ring_costs(context, price):
    assert isinstance(context.world, World) and context.hooked
    expect(PRICE, equal_to(price), "A ring has another price")

@when("we break it", disruptive=True)
def we_break_it(context): ...
"""
HOOK = "\ndef before_scenario(context, scenario):\n    context.hooked = context.world.scenario\n"
_POD = {"metadata": {"labels": {"app": "site"}}, "spec": {"containers": [{"name": "site", "image": "site"}]}}
ANY_OBJECT = {
    "metadata": {"name": "site"},
    "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "site"}}, "template": _POD},
    "status": {},
    "items": [],
    "gitVersion": "v1.34.0",
}
Command = Callable[..., tuple[int, str]]


@pytest.fixture(scope="module")
def programs(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    def files() -> dict[Path, float]:
        found = found_in.parent.glob("lib/*/site-packages/holdfast*/**/*")
        return {path: path.stat().st_mtime for path in found if path.is_file() and path.suffix != ".pyc"}

    found_in = shared(tmp_path_factory)
    before = files()
    yield found_in
    assert files() == before, "something was written into the installed package"


@pytest.fixture
def run(programs: Path, tmp_path: Path) -> Iterator[Command]:
    """Runs a command in `tmp_path`, or in `cwd` below it; the only cluster that it knows is a mock."""

    def command(line: str, cwd: str | Path = "", **variables: str) -> tuple[int, str]:
        program, *words = line.split()
        done = subprocess.run(
            [programs / program, *words], cwd=tmp_path / cwd, env=known | variables, capture_output=True, text=True
        )
        assert "Traceback" not in done.stderr, done.stderr
        return done.returncode, done.stdout + done.stderr

    known = {name: value for name, value in os.environ.items() if not name.startswith(("PYTHON", "HOLDFAST"))}
    with small_api() as api:
        api.body = ANY_OBJECT
        known["HOLDFAST_KUBECONFIG"] = str(api.write_kubeconfig(tmp_path, {"token": "good"}))
        known["HOLDFAST_STATE"] = str(tmp_path / ".state")
        yield command


@pytest.fixture
def team(run: Command, tmp_path: Path) -> Path:
    assert run("holdfast init")[0] == ExitCode.OK
    files = {
        "holdfast.yaml": PROFILE,
        "support/__init__.py": "PRICE = 5",
        "steps/prices.py": STEPS,
        "features/prices/prices.feature": FEATURE,
        "environment.py": (tmp_path / "environment.py").read_text() + HOOK,
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    return tmp_path


def test_the_wheel_has_all_that_is_shipped_and_no_tests(programs: Path) -> None:
    names = set(zipfile.ZipFile(next(programs.parents[1].glob("dist/*.whl"))).namelist())
    packages = {name.split("/")[0] for name in names if "dist-info" not in name}
    assert packages == {"holdfast", "holdfast_lab", "holdfast_examples"}
    assert [name for name in names if "/tests/" in name] == []
    homes = {f"holdfast/shipped/{name}": shipped_dir() / name for name in ("features", "steps")}
    for prefix, home in (homes | {"holdfast_examples": examples_dir()}).items():
        files = [path.relative_to(home) for path in home.rglob("*") if path.is_file()]
        wanted = [path for path in files if not {"tests", "__pycache__", "ref_testing.py"} & set(path.parts)]
        assert {f"{prefix}/{path}" for path in wanted} - names == set()
    assert {"holdfast/py.typed", "holdfast/shipped/reports/allurerc.mjs", "holdfast/shipped/.ci/uv"} <= names


@pytest.mark.parametrize(
    ("line", "code", "told"),
    [
        ("--version", ExitCode.OK, "holdfast 0."),
        ("test --dry-run", ExitCode.OK, "All steps are defined."),
        ("test --dry-run features/redis", ExitCode.OK, "All steps are defined."),
        ("catalogue", ExitCode.OK, "WB-101"),
        ("steps database", ExitCode.OK, "When the primary database crashes"),
        ("report", ExitCode.NOTHING_RUN, "There are no results"),
        ("profile check notes --offline", ExitCode.OK, "is valid"),
        ("prove JS-S-08", ExitCode.UNSAFE_TARGET, "only sabotages example systems"),
    ],
)
def test_commands_work_in_an_empty_folder(run: Command, line: str, code: int, told: str) -> None:
    ended, text = run(f"holdfast {line}")
    assert (ended, told in text) == (code, True), text[-2000:]


@pytest.mark.parametrize("profile", ["sentinel", "patroni", "cnpg", "notes"])
def test_the_general_features_use_no_step_of_an_example(run: Command, profile: str) -> None:
    ended, text = run(f"holdfast test --dry-run --profile {profile}")
    assert (ended, "All steps are defined." in text) == (ExitCode.OK, True), text[-2000:]


def test_what_a_minimal_profile_lacks_is_skipped_and_refuses_no_run(run: Command, tmp_path: Path) -> None:
    (tmp_path / "holdfast.yaml").write_text(
        PROFILE.replace("[web]", "[web, postgres, database, redis]")
        + "redis: {sessions: {statefulset: redis, replicas: 1}}\n"
        + "postgres: {orders: {statefulset: db, replicas: 1, service: db, account: {secret: db/password, user: u}}}\n"
    )
    ended, text = run("holdfast test --dry-run")
    assert (ended, "All steps are defined." in text) == (ExitCode.OK, True), text[-2000:]


def test_the_wheel_uses_the_features_and_steps_of_a_clone(run: Command, tmp_path: Path) -> None:
    clone = tmp_path / "clone"
    for name in ("features", "steps", "support/holdfast"):
        shutil.copytree(shipped_dir() / name, clone / name, ignore=shutil.ignore_patterns("__pycache__"))
    for name in ("environment.py", "pyproject.toml"):
        shutil.copy(shipped_dir() / name, clone / name)
    feature = clone / "features/web/public_address.feature"
    feature.write_text(feature.read_text().replace("Feature: A website", "Feature: An edited website"))
    for line, cwd in (("behave", clone), ("holdfast test", clone / "features")):
        code, text = run(f"{line} --dry-run --tags @smoke", cwd=cwd)
        assert (code, text.count("at its public address"), "An edited" in text) == (ExitCode.OK, 1, True), text
    assert run("holdfast catalogue", cwd=clone)[1].count("WB-101") == 1


def test_rbac_permissions_include_those_for_faults(run: Command) -> None:
    assert "pods/eviction" in run("holdfast rights --profile notes")[1]


def test_a_team_is_shown_the_steps_that_fit_its_profile(run: Command, team: Path) -> None:
    text = run("holdfast steps")[1]
    assert ("a ring costs" in text, "no requests fail" in text, "salesperson" in text) == (True, True, False), text
    assert run("holdfast steps --profile holdfast.yaml")[1] == text
    assert "Steps of svetu" in run("holdfast steps svetu")[1]


def test_the_list_of_steps_is_the_same_in_every_process(run: Command, team: Path) -> None:
    seeds = ("0", "3")  # they put a set of "database" and "cache" in different orders
    assert len({run("holdfast steps", PYTHONHASHSEED=seed)[1] for seed in seeds}) == 1


def test_plain_behave_takes_the_promised_features_beside_the_teams(run: Command, team: Path) -> None:
    code, text = run("behave --dry-run --tags @smoke")
    features = [line.partition(" (")[0] for line in text.splitlines() if line.startswith("Feature:")]
    assert code == ExitCode.OK, text
    assert {"Feature: Our own promises", "Feature: A website at its public address"} <= set(features)
    assert not [title for title in features if "database" in title or "shop" in title]


def test_a_path_means_the_teams_folder_if_it_has_one(run: Command, team: Path) -> None:
    assert "A website at its public address" in run("holdfast test --dry-run features/web")[1]
    (team / "features/prices").rename(team / "features/web")
    text = run("holdfast test --dry-run features/web")[1]
    assert ("Feature: Prices" in text, "A website at its" in text, "is left out" in text) == (True, False, True), text


@pytest.mark.parametrize(
    ("tag", "told"),
    [("@disruptiv", "Did you mean @disruptive?"), ("@needs.node.2", "@needs.nodes.2?"), ("@mine", "Write @disruptive")],
)
def test_own_tags_are_free_but_guards_are_checked(run: Command, team: Path, tag: str, told: str) -> None:
    (team / "my.feature").write_text(f"Feature: Mine\n  {tag}\n  Scenario: Harm\n    When we break it\n")
    code, text = run("holdfast test --dry-run my.feature")
    assert (code != ExitCode.OK, told in text) == (True, True), text


def test_the_teams_features_alone_decide_a_run(run: Command, team: Path) -> None:
    code, text = run("holdfast test --tags @pricing --junit --junit-directory out prices", cwd="features")
    assert (code, "1 scenario passed\n" in text) == (ExitCode.OK, True), text
    assert "A ring has its price" in (team / "reports/latest/index.html").read_text()
    assert (team / "reports/latest/summary.md").read_text().startswith("**1 scenario passed**")
    assert list((team / "features/out").glob("*.xml"))
    code, text = run("holdfast test features/prices", HOLDFAST_RUN_DIR="mine")
    assert (code, "1 of 2 scenarios failed" in text) == (ExitCode.PROMISE_BROKEN, True), text
    assert ("\n  broken  A ring is on sale\n" in text, "site-packages" in text) == (True, False), text
    assert "A ring has another price" in (summary := (team / "mine/summary.md").read_text())
    assert "A ring is on sale (features/prices/prices.feature:6)" in summary
    code, text = run("holdfast test features/prices", HOLDFAST_RUN_DIR="mine")
    assert (code, "results of another run" in text) == (ExitCode.USAGE, True), text


def test_results_that_cannot_be_saved_refuse_the_run(run: Command, team: Path) -> None:
    code, text = run("holdfast test", HOLDFAST_RUN_DIR="holdfast.yaml/below")  # root may write any folder
    assert (code, "Results cannot be written" in text) == (ExitCode.USAGE, True), text


@pytest.mark.parametrize("of_team", [True, False])
def test_what_is_sent_to_a_pod_runs_there(
    run: Command, team: Path, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch, of_team: bool
) -> None:
    pod = tmp_path_factory.mktemp("pod")
    (team / "secret.txt").touch()
    monkeypatch.chdir(team if of_team else shipped_dir())
    with tarfile.open(fileobj=io.BytesIO(archives.pack_archive(archives.runner_files("project", [])))) as archive:
        archive.extractall(pod)
    code, text = run("behave --dry-run --tags @smoke", cwd=pod / "project", PYTHONPATH=str(pod / archives.PACKAGES))
    assert (code, "A website at its" in text, "Our own promises" in text) == (ExitCode.OK, True, of_team), text
    assert not list(pod.rglob("secret.txt"))
    (sent,) = metadata.distributions(name="holdfast", path=[str(pod / archives.PACKAGES)])
    assert (sent.version, sent.requires) == (metadata.version("holdfast"), metadata.requires("holdfast"))


def test_init_keeps_a_behave_project_as_it_is(run: Command, tmp_path: Path) -> None:
    files = {
        "pyproject.toml": '[tool.behave]\ncolor = "off"\n',
        "features/environment.py": HOOK,
        "features/steps/prices.py": STEPS.replace("from support import PRICE", "PRICE = 5"),
        "features/prices.feature": FEATURE,
        "holdfast.yaml": PROFILE,
    }
    (tmp_path / "features/steps").mkdir(parents=True)
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    assert "below [tool.behave] in pyproject.toml" in run("holdfast init --namespace shop")[1]
    assert {name: (tmp_path / name).read_text() for name in files} == files
    assert not [name for name in ("behave.ini", "environment.py", "steps") if (tmp_path / name).exists()]
    code, text = run("holdfast test --tags @pricing")
    assert (code, "1 scenario passed\n" in text) == (ExitCode.OK, True), text
