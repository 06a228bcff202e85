"""The guards, and the revert of a run that is halted, stopped by a condition, or killed."""

import os
import signal
import subprocess
import sys
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

from holdfast.base.errors import ExitCode, Refusal, Skipped
from holdfast.base.stops import StopMarker, TrippedCondition
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.faults import means
from holdfast.faults.pods import PodDeleted
from holdfast.faults.stop import StopMonitor
from holdfast.platforms.compose.faults import records
from holdfast.platforms.compose.faults.plan import predict
from holdfast.platforms.faults import PodLoss
from holdfast.scenario.guards.pod_data.on_compose import ContainerDataLocator
from support.tests.compose.faults.lab import IMAGE, LASTING, Lab, soon
from support.tests.compose.projects import docker
from support.tests.compose.slow import WHOLE, slow

MEANS = {"hang": means.FREEZE, "stop": means.HOLD_DOWN, "cut": means.DROP}


def states(lab):
    return [(container.status, container.started_at) for container in lab.project.containers()]


def holdfast(lab, folder, *arguments, **broken):
    (folder / "holdfast.yaml").write_text(yaml.safe_dump(lab.settings | broken))
    command = [Path(sys.executable).with_name("holdfast"), *arguments]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=180)


@pytest.mark.parametrize(
    ("kind", "service", "error", "words"),
    [
        ("stop", "unlabelled", Refusal, "The service unlabelled has not opted in to faults"),
        ("cut", "hosted", Skipped, "uses the host's network"),
        ("cut", "sharer", Skipped, "owner-1, which would be hit too"),
        ("cut", "owner", Skipped, "sharer-1 uses the network of"),
        ("stop", "owner", Skipped, "sharer-1 shares the network namespace"),
    ],
)
def test_a_run_and_the_profile_check_reject_the_same_faults(lab, kind, service, error, words):
    before = states(lab)
    with pytest.raises(error, match=words):
        predict(lab.project, lab.profile, MEANS[kind], service, hits_all=False)
    with lab.session() as session, pytest.raises(error, match=words):
        session.runner.inject(lab.lasting(kind, service, 20))
    assert states(lab) == before


def test_no_container_outside_the_project_is_hit_by_name_or_through_a_namespace(lab):
    labels = [f"--label={label}" for label in ("holdfast.dev/faults=allowed", f"com.docker.compose.project={lab.name}")]
    name = f"{lab.name}-web-9"
    docker(
        "run",
        "--detach",
        f"--name={name}",
        f"--pid=container:{lab.container('web').id}",
        *labels,
        IMAGE,
        "sleep",
        "300",
    )
    try:
        target = lab.target("web")
        stranger = replace(target, pods=[replace(target.pods[0], name=name)])
        with lab.session() as session:
            with pytest.raises(Refusal, match="belongs to none of the profile's services"):
                session.runner.inject(lab.faults.lose(stranger, PodLoss.CRASH))
            with pytest.raises(Skipped, match=f"{name} shares the PID namespace"):
                session.runner.inject(lab.faults.lose(target, PodLoss.CRASH))
            injection = session.runner.inject(lab.lasting("hang", "web", 60))
            assert docker("top", name, "-o", "pid,state").split()[-1] == "S"
            session.runner.end(injection)
    finally:
        docker("rm", "--force", name)


def test_a_fault_for_kubernetes_is_skipped(lab):
    with lab.session() as session, pytest.raises(Skipped, match="it is about Kubernetes"):
        session.runner.inject(PodDeleted(lab.name, lab.container("web").name))


def test_the_only_container_is_spared_under_lacks_destructive(lab):
    careful = Lab(lab.name, lacks={"destructive": "shared"})
    with careful.session() as session, pytest.raises(Refusal, match="leave web without a healthy"):
        session.runner.inject(careful.lasting("stop", "web", 20))


def test_one_run_at_a_time(lab):
    with lab.session("first"):
        with pytest.raises(Refusal, match=r"Another run \(first\)") as refused, lab.session("second"):
            pass
        assert refused.value.exit_code == ExitCode.CONFLICT
    with lab.session("second"):
        pass


def test_a_fault_is_recorded_before_it_starts(lab):
    seen = []

    def mark(_):
        seen.append((lab.answers("web"), [record.intent.kind for record in records.read_all(lab.project)]))

    with lab.session() as session:
        session.runner.end(session.runner.inject(lab.lasting("stop", "web", 60), [SimpleNamespace(mark=mark)]))
    assert seen[0] == (True, ["containers-stopped", "containers-running"])


def test_data_on_a_tmpfs_is_found_and_scratch_files_are_not(lab):
    def found(of=lab):
        return [finding.text for finding in ContainerDataLocator(of.project, of.profile).assess("volatile").at_risk]

    volatile = lab.container("volatile").id
    docker("exec", volatile, "sh", "-c", "echo 1 > /tmp/upload.part; echo 1 > /own.sqlite")
    assert found() == []
    docker("exec", volatile, "sh", "-c", "echo 1 > /srv/data/invoice.pdf; echo 1 > /tmp/orders.sqlite")
    assert [text.split()[0] for text in found()] == ["/srv/data", "/tmp"]
    assert found(Lab(lab.name, workloads={"volatile": {"service": "volatile", "stateless": "copies"}})) == []


@contextmanager
def doomed_run(lab, kind):
    """Yield a run in its own process group, with the fault in effect, and the name of its lease."""
    command = [sys.executable, "-m", "support.tests.compose.faults.lab", lab.name, kind]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, start_new_session=True) as run:
        try:
            lease = run.stdout.readline().strip()
            assert lease
            assert lab.container("fragile").status == "exited" if kind == "crash" else not lab.answers("web")
            yield run, lease
        finally:
            run.kill()


def kill_janitor(lease):
    """Kill the janitor that the test's own run has started: its command line has that run's random lease."""
    (pid,) = subprocess.check_output(["pgrep", "-f", f"faults.janitor .* {lease}$"], text=True).split()
    os.kill(int(pid), signal.SIGKILL)


@pytest.mark.parametrize("kill", [slow(os.kill), os.killpg])
@pytest.mark.parametrize("kind", [*LASTING, "crash"])
def test_a_fault_is_reverted_after_sigkill(lab, kind, kill):
    with doomed_run(lab, kind) as (run, _):
        kill(run.pid, signal.SIGKILL)
        assert soon(lambda: lab.answers("web") and lab.container("fragile").status == "running")


@WHOLE
def test_a_suspended_run_loses_its_lease_and_its_fault(lab):
    with doomed_run(lab, "stop") as (run, _):
        os.kill(run.pid, signal.SIGSTOP)
        assert soon(lambda: lab.answers("web"), 60)


def test_halt_reverts_the_fault_of_a_run_that_died_with_its_janitor_even_with_an_invalid_profile(lab, tmp_path):
    with doomed_run(lab, "stop") as (run, lease):
        kill_janitor(lease)
        run.kill()
        status = holdfast(lab, tmp_path, "status")
        assert f"active fault of run doomed: {lab.name}-web-1 (containers-stopped)" in status.stdout, status
        assert not lab.answers("web")
        halted = holdfast(lab, tmp_path, "halt", misspelt=True)
    assert (halted.returncode, f"started {lab.name}-web-1" in halted.stdout) == (0, True), halted


@WHOLE
def test_the_next_run_reverts_it_too(lab):
    with doomed_run(lab, "stop") as (run, lease):
        kill_janitor(lease)
        run.kill()
        assert soon(lambda: lease not in lab.left_behind())
        with lab.session():
            assert lab.container("web").status == "running"


@pytest.mark.parametrize("kind", [slow("hang"), "stop", slow("cut")])
def test_halt_stops_a_live_run(lab, kind, tmp_path):
    with lab.session() as session:
        session.runner.inject(lab.lasting(kind, "web", 300))
        halted = holdfast(lab, tmp_path, "halt")
        assert (halted.returncode, "run run will stop" in halted.stdout) == (0, True), halted
        assert soon(lambda: lab.answers("web"), 10)
        with pytest.raises(Refusal, match="stopped with `holdfast halt`"):
            session.check_lease()


@pytest.mark.parametrize("kind", [slow("hang"), "stop", slow("cut")])
def test_a_stop_condition_ends_the_fault(lab, kind, tmp_path):
    trips = []
    conditions = SimpleNamespace(prepare=lambda: None, read=lambda: next(iter(trips), None))
    stop = StopMonitor(StopMarker(tmp_path), conditions)
    with lab.session(stop=stop) as session:
        session.runner.inject(lab.lasting(kind, "web", 300))
        trips.append(TrippedCondition("errors were too high", "", SYSTEM_CLOCK.now()))
        assert soon(lambda: lab.answers("web"))
        session.runner.end_all()
        assert "Every fault was ended within" in str(stop.close())
