"""A `fail_over` that fails, hangs or changes nothing gives no verdict, and shows no secret."""

import json
from pathlib import Path

import pytest
import yaml

from holdfast.base.errors import ExitCode
from holdfast.profiles.files import file_of
from support.tests.acceptance import accounts
from support.tests.acceptance.conftest import HOLDFAST

pytestmark = [pytest.mark.acceptance, pytest.mark.usefixtures("_examples_asleep", "_delivered")]
ARGUMENT, VARIABLE = "sesame-in-an-argument", "sesame-in-a-variable"
SAYS = 'echo $$ > pid; echo "the cloud has heard $1 and $CLOUD_LOGIN"'


@pytest.fixture(scope="module")
def _delivered(run):
    was_there = run(HOLDFAST, "kubectl", "get", "namespace", "outside").code == 0
    up = run(HOLDFAST, "up", "--with", "outside")
    assert up.code == 0, up.problem
    yield
    if not was_there:
        run(HOLDFAST, "down", "--with", "outside")


def in_workspace(run, folder, ending, *words, **more):
    """Run holdfast with a `fail_over` script whose last line is `ending`."""
    profile = (
        yaml.safe_load(file_of("outside").read_text()) | {"observer": {"image": "localhost/holdfast/observer:1"}} | more
    )
    profile["postgres"]["pages"] |= {"fail_over": ["./cloud", ARGUMENT], "back_within_s": 5}
    (folder / "holdfast.yaml").write_text(yaml.safe_dump(profile))
    (folder / "cloud").write_text(f"#!/bin/sh\n{SAYS}\n{ending}\n")
    (folder / "cloud").chmod(0o755)
    variables = {"HOLDFAST_PROFILE": None, "HOLDFAST_PLATFORM": "embedded", "CLOUD_LOGIN": VARIABLE}
    return run("bash", "-c", f"cd {folder} && {HOLDFAST} {' '.join(words)}", env=variables)


@pytest.mark.parametrize(
    ("ending", "expected"),
    [("exit 3", "failed with exit code 3"), ("exec sleep 900", "hung and was killed"), ("exit 0", "changed nothing")],
    ids=["fails", "hangs", "idle"],
)
def test_a_command_without_effect_is_inconclusive_and_shows_no_secret(run, tmp_path, ending, expected):
    ran = in_workspace(run, tmp_path, ending, "test", "--tags", "@PG-115")
    assert ran.code == 1, ran.problem
    results = [json.loads(file.read_text()) for file in tmp_path.glob("reports/**/*-result.json")]
    assert [result["status"] for result in results if result["status"] != "skipped"] == [
        "broken"
    ]  # Allure's word for unknown
    assert f"the command `fail_over` (cloud) {expected}" in " ".join(ran.text.split())
    assert "the cloud has heard <argument 1> and $CLOUD_LOGIN" in ran.text
    assert not Path(f"/proc/{(tmp_path / 'pid').read_text().strip()}").exists()
    written = [file for file in (tmp_path / "reports").rglob("*") if file.is_file()]
    assert any(b"the cloud has heard" in file.read_bytes() for file in written)
    assert "sesame" not in ran.text
    assert not [file for file in written if b"sesame-in" in file.read_bytes()]


@pytest.mark.parametrize("command", ["profile check", "test --dry-run"])
def test_the_owner_is_warned_and_nothing_is_run(run, tmp_path, command):
    ran = in_workspace(run, tmp_path, "exit 0", command)
    assert ran.code == 0, ran.problem
    assert "a failover of pages.outside.test with `cloud`. That affects all its users, and cannot be undone" in ran.text
    assert "sesame" not in ran.text
    assert not (tmp_path / "pid").exists()


@pytest.mark.parametrize(
    ("option", "more", "why"),
    [
        ("", {"allow": {}}, "does not name pages.outside.test under `allow.fail_over`"),
        ("", {"stop_when": {"health": {"url": "http://django:8000/healthz"}}}, "cannot be undone"),
        ("--in-cluster", {}, "with --in-cluster"),
    ],
    ids=["no consent", "stop_when", "in cluster"],
)
def test_it_is_skipped_with_the_reason(run, tmp_path, request, option, more, why):
    if option:
        more = {"observer": {"image": request.getfixturevalue("runner_image")}}
        accounts.grant(roles := in_workspace(run, tmp_path, "exit 0", "rights").text)
        request.addfinalizer(lambda: accounts.withdraw(roles))
    ran = in_workspace(run, tmp_path, "exit 0", "test", "--tags", "@PG-115", option, **more)
    assert ran.code == ExitCode.NOTHING_RUN, ran.problem
    assert why in " ".join(ran.text.split())
    assert not (tmp_path / "pid").exists()
