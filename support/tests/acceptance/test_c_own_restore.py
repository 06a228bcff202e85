"""A restore drill with a team's own manifest, in the set-up `single`."""

import json
from pathlib import Path

import pytest
import yaml

from holdfast.profiles.files import file_of
from support.tests.acceptance.conftest import HOLDFAST

pytestmark = [pytest.mark.acceptance, pytest.mark.usefixtures("_delivered")]
FILES = Path(__file__).with_name("own_restore")
LOAD = 'python3 -c "$FETCH" | gunzip | psql --set=ON_ERROR_STOP=1'


@pytest.fixture(scope="module")
def _delivered(run):
    up = run(HOLDFAST, "up", "--with", "single")
    assert up.code == 0, up.problem
    kubectl = (HOLDFAST, "kubectl", "-n", "single")
    assert run(*kubectl, "apply", "-f", str(FILES / "archive.yaml")).code == 0
    assert run(*kubectl, "wait", "--for=condition=Ready", "pod/archive", "--timeout=300s").code == 0
    yield
    run(*kubectl, "delete", "-f", str(FILES / "archive.yaml"))


def drill(run, folder, old="", new="", rpo=300, command="test --tags @PG-116"):
    """Run holdfast with `old` replaced by `new` in the manifest, and assert that no restored object remains."""
    profile = yaml.safe_load(file_of("single").read_text()) | {"observer": {"image": "localhost/holdfast/observer:1"}}
    way = {"file": "restore.yaml", "server": {"app": "restored"}, "user": "postgres", "cronjob": "dump"}
    profile["postgres"]["orders"]["restore"] = {"namespace": "single-restore", "rto_s": 600, "rpo_s": rpo}
    profile["postgres"]["orders"]["restore"]["manifest"] = way
    (folder / "holdfast.yaml").write_text(yaml.safe_dump(profile))
    (folder / "restore.yaml").write_text((FILES / "restore.yaml").read_text().replace(old, new))
    variables = {"HOLDFAST_PROFILE": None, "HOLDFAST_PLATFORM": "embedded"}
    ran = run("bash", "-c", f"cd {folder} && {HOLDFAST} {command}", env=variables)
    left = run(HOLDFAST, "kubectl", "-n", "single-restore", "get", "pod,job,svc,secret,netpol,pvc", "-o", "name")
    assert not [line for line in left.text.splitlines() if "/" in line and " " not in line]
    return ran


def check_in(folder):
    document = json.loads((folder / "reports/latest/results.json").read_text())
    return next(check for check in document["checks"] if "PG-116" in check["promises"])


def test_the_teams_job_restores_the_dump_and_both_figures_are_exported(run, tmp_path):
    ran = drill(run, tmp_path)
    assert ran.code == 0, ran.problem
    time, loss = (check_in(tmp_path)["restore"][key] for key in ("time", "loss"))
    assert 0 < time["lower_s"] < time["upper_s"] <= time["limit_s"] == 600
    assert 0 < loss["upper_s"] <= loss["limit_s"] == 300
    assert 'figure="loss"' in (tmp_path / "reports/latest/metrics.prom").read_text()


@pytest.mark.parametrize(
    ("old", "new", "verdict", "expected"),
    [
        (LOAD, "exit 3", "broken", "the Job load has failed (load exited with 3)"),
        (LOAD, "true", "broken", "The restored copy is empty"),
        ("localhost/holdfast/postgres:1", "localhost/holdfast/absent:1", "not known", "ErrImageNeverPull"),
    ],
    ids=["fails", "empty", "no-image"],
)
def test_a_restore_that_goes_wrong_ends_long_before_its_time(run, tmp_path, old, new, verdict, expected):
    ran = drill(run, tmp_path, old, new, rpo=5)
    assert check_in(tmp_path)["verdict"] == verdict, ran.problem
    assert expected in " ".join(ran.text.split())
    assert ran.seconds < 600


def test_profile_check_refuses_a_live_claim(run, tmp_path):
    claim = "persistentVolumeClaim: {claimName: data-postgres-0}"
    ran = drill(run, tmp_path, "emptyDir: {}", claim, rpo=5, command="profile check")
    assert ran.code == 2, ran.problem
    for expected in ("uses the live PVC data-postgres-0", "a copy by `manifest`", "[postgres-backup-rare]"):
        assert expected in " ".join(ran.text.split())
