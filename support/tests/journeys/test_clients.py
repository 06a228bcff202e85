"""A team's own client as traffic: curl against the shop, and redis-cli and psql against real servers."""

import os
import signal
import subprocess
import threading
import time
from contextlib import ExitStack, contextmanager
from itertools import pairwise

import pytest
import yaml
from pydantic import ValidationError

from holdfast.base.errors import Refusal, Unknown
from holdfast.journeys import write_estimates
from holdfast.journeys.client import records
from holdfast.journeys.client import traffic as client_traffic
from holdfast.profiles import Profile
from holdfast.scenario.traffic.traffic_guard import start_traffic
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import downtime
from holdfast.verdicts.gaps import find_success_gaps, longest_success_gap
from support.tests.journeys.shop import ShopResponse
from support.tests.stores import postgres_lab
from support.tests.stores.lab import free_port, wait_until


def profile_with(client, **more):
    return Profile.model_validate({"promises": [], "cluster": {"namespace": "x"}, "clients": {"notes": client}, **more})


@pytest.fixture
def start(lab, monkeypatch):
    """Starts a client as the traffic of a new scenario."""
    monkeypatch.setattr(records, "PATIENCE_S", 3.0)
    monkeypatch.setattr(records, "VISIBILITY_TIMEOUT_S", 0.0)
    monkeypatch.setattr(records, "_RETRY_S", 0.05)

    def start(client, **more):
        scenario = lab.scenario_of(profile_with({"at_once": 30} | client, **more))
        start_traffic(scenario.world, client_traffic.start(scenario.world.installation, "notes"))
        return scenario

    yield start
    for scenario in lab.scenarios:
        scenario.run_clean_ups()


class Notes:
    """Stores the paths that are PUT to the shop. `status` is the response to every request, unless it is 0."""

    def __init__(self, shop):
        self.stored, self.status = set(), 0
        self._url = f"http://127.0.0.1:{shop.port}/notes/{{id}}"
        shop.hook = self._respond

    def _respond(self, request):
        if self.status:
            return ShopResponse(self.status)
        if request.method == "PUT":
            self.stored.add(request.path)
        elif request.path not in self.stored:
            return ShopResponse(404)
        elif request.method == "DELETE":
            self.stored.remove(request.path)
        return ShopResponse(200, "fine")

    def client(self, flags="-fsS"):
        methods = {"run": "PUT", "confirmed_by": "GET", "undone_by": "DELETE"}
        return {key: ["curl", "--noproxy", "*", flags, "-X", method, self._url] for key, method in methods.items()}


@pytest.fixture
def notes(lab):
    return Notes(lab.shop)


@contextmanager
def redis_server(folder, port):
    command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--appendonly", "yes"]
    with subprocess.Popen([*command, "--appendfsync", "always"], cwd=folder, stdout=subprocess.DEVNULL) as server:
        try:
            wait_until(lambda: redis(port, "ping") == "PONG", "Redis responds")
            yield server
        finally:
            server.kill()


def redis(port, *command):
    return subprocess.run(["redis-cli", "-p", str(port), *command], capture_output=True, text=True).stdout.strip()


def redis_client(port):
    commands = {"run": ["set", "{id}", "{id}"], "confirmed_by": ["get", "{id}"], "undone_by": ["del", "{id}"]}
    return {key: ["redis-cli", "-e", "-p", port, *command] for key, command in commands.items()}


# The profile.


@pytest.mark.parametrize(
    ("client", "more", "message"),
    [
        ({"run": "npm publish"}, {}, "no shell is used"),
        ({"run": ["a"], "read_only": True, "undone_by": ["b"]}, {}, "leave out `read_only`"),
        ({"run": ["a"]}, {"web": {"notes": {"url": "http://a.example"}}}, "give the client another name"),
        ({"run": ["a"]}, {"web": {"shop": {"url": "http://a.example", "client": "note"}}}, "the profile has notes"),
    ],
)
def test_mistakes_in_the_profile_are_named(client, more, message):
    with pytest.raises(ValidationError, match=message):
        profile_with(client, **more)


@pytest.mark.parametrize("confirmed_by", [None, ["b"]])
def test_a_websites_client_meets_the_need_for_a_write_if_it_is_read_back(confirmed_by):
    web = {"shop": {"url": "http://a.example", "client": "notes"}}
    profile = profile_with({"run": ["a"], "confirmed_by": confirmed_by}, web=web)
    assert bool(profile.unmet_need("web.write")) is not bool(confirmed_by)


def test_a_client_whose_writes_would_stay_is_refused_before_it_runs(start, tmp_path):
    client = {"run": ["touch", str(tmp_path / "ran")]}
    with pytest.raises(Refusal, match="nothing removes what it writes"):
        start(client)
    assert not (tmp_path / "ran").exists()
    assert "a run refuses this client" in write_estimates.describe_write_estimates(profile_with(client))[-1]
    allowed = profile_with(client, allow={"test_data": {"notes": "Only tests use this registry."}})
    client_traffic.require_writes_are_removed(allowed, "notes")


# Before the traffic.


@pytest.mark.process
@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"run": ["no-such-program"]}, "no-such-program could not be started"),
        ({"run": ["sh", "-c", "echo no route; exit 7"]}, "fails before any fault is injected: exit code 7: no route"),
        ({"run": ["sleep", "2.5"], "timeout_s": 4.9}, "healthy runs could exceed its timeout"),
        ({"confirmed_by": ["echo", "{id}"]}, "succeeds for an id that was never written"),
        ({"confirmed_by": ["true"]}, "it exits with 0 for any id"),
        ({"confirmed_by": ["false"]}, "does not find what `run` has just written"),
        ({"undone_by": ["true"]}, "`confirmed_by` still finds the record"),
    ],
)
def test_a_command_that_does_not_do_its_job_is_inconclusive(start, notes, change, message):
    with pytest.raises(Unknown, match=message):
        start(notes.client() | change)


@pytest.mark.process
def test_secrets_in_the_output_are_masked_in_the_journal(start, tmp_path, monkeypatch):
    monkeypatch.setenv("NPM_TOKEN", "k3y-0f-the-registry")
    script = f'test ! -e {tmp_path}/down || {{ echo "denied for $NPM_TOKEN and $2"; exit 1; }}'
    scenario = start({"run": ["sh", "-c", script, "sh", "--password", "s3cond-secret"], "read_only": True})
    scenario.wait_for_successes(1)
    (tmp_path / "down").touch()
    scenario.wait_for_attempts(2)
    assert scenario.errors() == {"exit code 1: denied for [redacted] and [redacted]"}


@pytest.mark.process
def test_a_program_that_disappears_ends_the_measurement_without_a_failure(start, tmp_path):
    (program := tmp_path / "client").symlink_to("/bin/true")
    scenario = start({"run": [str(program)], "read_only": True})
    scenario.wait_for_successes(1)
    program.unlink()
    journal = scenario.world.traffic.run.wait_end(60)
    assert (journal.interrupted, scenario.errors()) == (True, set())
    assert "client could not be started" in journal.end_reason


# Reading back and removing.


@pytest.mark.process
@pytest.mark.parametrize("flags", ["-fsS", "-fs"])
def test_exactly_the_lost_writes_are_found_and_all_others_removed(start, notes, flags):
    scenario = start(notes.client(flags))
    scenario.wait_for_successes(6)
    traffic = scenario.world.traffic
    lost = [f"{traffic.ledger}00000{seq}" for seq in (1, 4)]
    notes.stored -= {f"/notes/{record_id}" for record_id in lost}
    notes.status = 503
    scenario.wait_for_attempts(2)
    notes.status = 0
    verdict = scenario.ledger()
    assert (traffic.ids_of(verdict.lost), verdict.unknown_absent >= 2) == (", ".join(lost), True)
    assert (scenario.run_clean_ups(), notes.stored) == ([], set())


@pytest.mark.process
@pytest.mark.parametrize("flags", ["-fsS", "-fs"])
@pytest.mark.parametrize("status", [503, 404])
def test_a_service_that_is_down_has_lost_nothing_and_what_stays_is_reported(start, notes, flags, status):
    scenario = start(notes.client(flags))
    scenario.wait_for_successes(3)
    scenario.world.traffic.stop()
    notes.status = status
    with pytest.raises(Unknown, match="none is known to be lost"):
        scenario.ledger()
    (error,) = scenario.run_clean_ups()
    assert f'{len(notes.stored)} records of the client "notes" could not be removed' in error


@pytest.mark.process
def test_a_record_on_a_failing_shard_is_not_lost(start, notes, lab):
    scenario = start(notes.client())
    scenario.wait_for_successes(3)
    respond = lab.shop.hook
    lab.shop.hook = lambda request: ShopResponse(503) if request.path.endswith("000001") else respond(request)
    with pytest.raises(Unknown, match=r"1 confirmed write of .* could not be read back"):
        scenario.ledger()
    lab.shop.hook = respond


@pytest.mark.servers
def test_a_store_that_has_lost_everything_is_told_from_one_that_is_down(start, tmp_path):
    with redis_server(tmp_path, port := free_port()):
        scenario = start(redis_client(port))
        scenario.wait_for_successes()
        scenario.world.traffic.stop()
        redis(port, "flushall")
        verdict = scenario.ledger()
        assert len(verdict.lost) == verdict.confirmed >= 5
        assert (scenario.run_clean_ups(), redis(port, "dbsize")) == ([], "0")


@pytest.mark.servers
def test_psql_writes_reads_back_and_removes(start):
    with postgres_lab.running() as servers:
        servers.execute("CREATE TABLE notes (id text)")
        statements = {
            "run": "INSERT INTO notes VALUES ('{id}')",
            "confirmed_by": "SELECT id FROM notes WHERE id = '{id}'",
            "undone_by": "DELETE FROM notes WHERE id = '{id}'",
        }
        scenario = start({key: ["psql", servers.socket("postgres"), "-c", sql] for key, sql in statements.items()})
        scenario.wait_for_successes()
        servers.execute("DELETE FROM notes WHERE id LIKE '%000002'")
        assert scenario.ledger().lost == ["client-000002"]
        assert (scenario.run_clean_ups(), servers.execute("SELECT count(*) FROM notes")) == ([], 0)


# Downtime.


def test_a_slow_run_of_a_client_is_no_outage():
    attempts = [Attempt("client", at, at, at, at + 0.5, "ok", client_s=1.0) for at in range(0, 20, 4)]
    attempts.append(Attempt("client", 20, 20, 20, 23.0, "ok", client_s=3.0))
    assert longest_success_gap(find_success_gaps(attempts, 0)).lower == 0
    attempts[-1].client_s = 1.0
    assert longest_success_gap(find_success_gaps(attempts, 0)).lower == 1.5


class IndependentClient(threading.Thread):
    """Pings Redis one request after the other, and bounds the longest time without a response."""

    def __init__(self, port):
        super().__init__(daemon=True)
        self.port, self.successes, self.done = port, [], threading.Event()
        self.start()

    def run(self):
        while not self.done.wait(0.02):
            if redis(self.port, "ping") == "PONG":
                self.successes.append(time.monotonic())

    def downtime(self):
        self.done.set()
        return max(later - earlier for earlier, later in pairwise(self.successes))


@pytest.mark.servers
@pytest.mark.parametrize("fault", ["stopped", "hung"])
@pytest.mark.parametrize("client_s", [0, 0.7], ids=["quick", "slow"])
def test_the_bounds_enclose_what_an_independent_client_measures(start, tmp_path, fault, client_s):
    port = free_port()
    script = f"sleep {client_s}; redis-cli -e -p {port} ping && sleep {client_s}"
    with ExitStack() as stack:
        server = stack.enter_context(redis_server(tmp_path, port))
        scenario = start({"run": ["sh", "-c", script], "read_only": True, "at_once": 10})
        traffic = scenario.world.traffic
        traffic.warm_up(60)
        witness, since = IndependentClient(port), traffic.run.mark("fault")
        wait_until(lambda: witness.successes, "the independent client works")
        os.kill(server.pid, signal.SIGKILL if fault == "stopped" else signal.SIGSTOP)
        time.sleep(12)
        if fault == "stopped":
            stack.enter_context(redis_server(tmp_path, port))
        else:
            os.kill(server.pid, signal.SIGCONT)
        traffic.settle(since, 60)
        attempts, actual = traffic.stop().attempts(), witness.downtime()

    gap, bounds = longest_success_gap(find_success_gaps(attempts, since)), downtime(attempts, since)
    assert actual / 3 < gap.lower <= actual
    assert bounds.lower <= actual
    assert 12 <= min(gap.upper, bounds.upper) < 2 * actual


# A whole run.


@pytest.mark.servers
@pytest.mark.parametrize(("change", "exit_code"), [("ping", 0), ("flushall", 1)])
def test_a_watch_measures_a_client_without_a_website(tmp_path, change, exit_code):
    with redis_server(tmp_path, port := free_port()):
        profile = {"promises": [], "clients": {"notes": redis_client(port)}, "watch": {"max_downtime": "30s"}}
        (tmp_path / "holdfast.yaml").write_text(yaml.safe_dump(profile))
        environment = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}
        command = ["holdfast", "watch", "--", "redis-cli", "-p", str(port), change]
        watch = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=400)
        output = watch.stdout + watch.stderr
        assert (watch.returncode, redis(port, "dbsize")) == (exit_code, "0"), output
    assert 'Runs of the client "notes" started up to' in output
    assert ("are missing" in output) is bool(exit_code)
