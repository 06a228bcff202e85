"""Each fault has its effect for a client that knows nothing of holdfast, and leaves the project as it was."""

import pytest

from holdfast.base.errors import Skipped
from holdfast.faults.node_agent.dependency import Destination
from holdfast.faults.node_agent.effects import bidirectional_rules
from holdfast.faults.node_agent.program.network import DNS
from holdfast.faults.proof import FaultFailed
from holdfast.platforms.faults import PacketDrop, PodLoss
from support.tests.compose.faults.lab import LASTING, Lab, soon
from support.tests.compose.projects import docker
from support.tests.compose.slow import WHOLE, slow
from support.tests.docker_host.layout import BRIDGE_ADDRESS


def good_stops(lab):
    return docker("logs", lab.container("web").id).count("stopping in good order")


@pytest.mark.parametrize(
    ("loss", "by_policy"), [(PodLoss.CRASH, True), slow(PodLoss.KILL, True), (PodLoss.SHUTDOWN, False)]
)
def test_a_lost_server_comes_back_with_its_files(lab, loss, by_policy):
    before, stops = lab.container("web"), good_stops(lab)
    docker("exec", before.id, "touch", f"/{loss.name}")
    with lab.session() as session:
        session.runner.end(session.runner.inject(lab.faults.lose(lab.target("web"), loss)))
        assert soon(lambda: lab.answers("web"))
        assert not session.runner.start_exited()
    after = lab.container("web")
    assert after.started_at > before.started_at
    assert after.restarts == (before.restarts + 1 if by_policy else 0)
    assert good_stops(lab) - stops == (0 if by_policy else 1)
    docker("exec", after.id, "test", "-e", f"/{loss.name}")


def test_a_service_without_a_restart_policy_stays_down_until_the_scenario_ends(lab):
    fault = lab.faults.lose(lab.target("fragile"), PodLoss.CRASH)
    assert [(risk.code, risk.about) for risk in fault.risks] == [("no-restart-policy", "fragile")]
    with lab.session() as session:
        session.runner.end(session.runner.inject(fault))
        assert not soon(lambda: lab.container("fragile").status != "exited", 2)
        (finding,) = session.runner.start_exited()
    assert finding.text == "the service fragile has no restart policy"
    assert "restart: unless-stopped" in finding.changes[0].text
    assert lab.container("fragile").status == "running"


@WHOLE
def test_a_service_that_exits_beside_the_target_is_started_again_too(lab):
    with lab.session() as session:
        injection = session.runner.inject(lab.lasting("hang", "web", 60))
        docker("exec", lab.container("fragile").id, "sh", "-c", "kill 1")
        assert soon(lambda: lab.container("fragile").status == "exited")
        session.runner.end(injection)
        assert [finding.code for finding in session.runner.start_exited()] == ["no-restart-policy"]


@pytest.mark.parametrize("kind", LASTING)
def test_a_lasting_fault_ends_on_time_by_itself(lab, kind):
    before = lab.container("web")
    with lab.session() as session:
        injection = session.runner.inject(lab.lasting(kind, "web", 8))
        assert not lab.answers("web")
        assert lab.answers("db")
        assert soon(lambda: lab.answers("web"))
        session.runner.end(injection)
        assert not session.runner.start_exited()
    if kind != "stop":
        after = lab.container("web")
        assert (after.started_at, after.networks) == (before.started_at, before.networks)


@WHOLE
def test_a_health_check_can_cure_a_hang(lab):
    before = lab.container("watched")
    with lab.session() as session:
        injection = session.runner.inject(lab.lasting("hang", "watched", 120))
        assert soon(lambda: lab.container("watched").restarts == before.restarts + 1)
        session.runner.end(injection)


def test_a_cut_from_one_service_spares_the_clients(lab):
    (addresses,) = lab.faults.network.addresses(lab.profile, "db").values()
    drop = PacketDrop("from db", bidirectional_rules(1, addresses=sorted(addresses)), [(min(addresses), 8000)])
    with lab.session() as session:
        injection = session.runner.inject(lab.drop("web", 60, drop))
        assert "is no longer reachable" in injection.proof
        assert lab.call_time("web", "db") is None
        assert lab.answers("web")
        session.runner.end(injection)
        assert lab.call_time("web", "db")


@pytest.mark.parametrize(("target", "peer"), [("web", "db"), slow("db", "web")])
def test_a_cut_also_blocks_the_published_port_of_a_store(lab, target, peer):
    workloads = {name: {"service": name, "port": 8000} for name in ("web", "fragile")}
    shop = Lab(lab.name, workloads=workloads, redis={"db": {"service": "db", "replicas": 1}})
    port = lab.published_port("db", BRIDGE_ADDRESS)
    (addresses,) = lab.faults.network.addresses(lab.profile, peer).values()
    drop = PacketDrop("cut", bidirectional_rules(1, addresses=sorted(addresses)), [(min(addresses), 8000)])
    assert lab.call_time("web", BRIDGE_ADDRESS, port=port)
    with shop.session() as session:
        injection = session.runner.inject(shop.drop(target, 120, drop))
        assert lab.call_time("web", BRIDGE_ADDRESS, port=port) is None
        assert lab.answers("web")
        assert lab.call_time("fragile", "db")
        session.runner.end(injection)
    assert lab.call_time("web", BRIDGE_ADDRESS, port=port)


@WHOLE
def test_a_cut_from_dns_spares_the_addresses(lab):
    (addresses,) = lab.faults.network.addresses(lab.profile, "db").values()
    drop = PacketDrop("from DNS", [{"way": "in", "share": 1, "other_ports": [53]}], [DNS])
    with lab.session() as session:
        injection = session.runner.inject(lab.drop("web", 60, drop))
        assert lab.call_time("web", "db") is None
        assert lab.call_time("web", min(addresses))
        session.runner.end(injection)
        assert lab.call_time("web", "db")


@WHOLE
def test_packets_are_delayed_or_the_fault_is_skipped_without_netem(lab):
    fault = lab.faults.network.delay(lab.profile, [lab.container("web").name], 60, "run", 0.3)
    with lab.session() as session:
        try:
            injection = session.runner.inject(fault)
        except Skipped as skip:
            assert "the kernel of Docker's host has no netem" in str(skip)  # noqa: PT017
            pytest.skip("no netem")
        assert lab.call_time("web", "db", 5) >= 0.3
        session.runner.end(injection)


@pytest.mark.parametrize("by_name", [False, slow(True)])
def test_a_dependency_answers_late(lab, by_name, monkeypatch):
    destination = Destination("db", (), "db", 8000) if by_name else lab.faults.network.destination(lab.profile, "db")
    fault = lab.faults.network.disturb_calls(lab.profile, [lab.container("web").name], 60, "run", destination, 2.0)
    times, ask = [], fault.request_proofs
    monkeypatch.setattr(fault, "request_proofs", lambda: times.append(lab.call_time("web", "db", 10)) or ask())
    with lab.session() as session:
        injection = session.runner.inject(fault)
        assert "are held for 2 s" in injection.proof
        assert times[-1] >= 2
        session.runner.end(injection)
        assert lab.call_time("web", "db") < 2


@pytest.mark.parametrize(("kind", "command"), [("stop", "start"), slow("cut", "restart")])
def test_a_fault_that_ends_too_early_proves_nothing(lab, kind, command):
    with lab.session() as session:
        injection = session.runner.inject(lab.lasting(kind, "web", 60))
        docker(command, lab.container("web").id)
        with pytest.raises(FaultFailed, match="ended too early"):
            session.runner.end(injection)
        session.runner.end_all()


@pytest.mark.parametrize("kind", ["hang", "cut"])
@WHOLE
def test_a_killed_helper_leaves_no_fault_and_no_verdict(lab, kind):
    with lab.session() as session:
        injection = session.runner.inject(lab.lasting(kind, "web", 60))
        docker("rm", "--force", injection.remedies[0].container)
        with pytest.raises(FaultFailed, match="ended too early"):
            session.runner.end(injection)
        session.runner.end_all()
        assert lab.answers("web")
