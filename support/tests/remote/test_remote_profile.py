"""A profile without `cluster`, against a real website and a real Redis."""

import pytest
import redis

from holdfast.base.errors import ExitCode
from support.tests.stores.lab import free_port, listening

WRITE = {"path": "/notes", "body": {"id": "{id}"}, "read": "/notes/{id}", "remove": "/notes/{id}"}
PASSWORD = "s3same-open"
RELEASE = """Feature: Releases
  @disruptive
  Scenario: A release is hardly noticed
    Given customers are using the website
    When the command "deploy" is run
    Then customers are served again within 20 seconds
"""


@pytest.fixture
def cache(tmp_path):
    port = free_port("127.0.0.1")
    command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--dir", str(tmp_path)]
    with listening([*command, "--appendonly", "yes", "--requirepass", PASSWORD], "127.0.0.1", port):
        yield port


def cache_at(port):
    return {"sessions": {"external": {"host": "127.0.0.1", "port": port}, "password": "env:SESSIONS"}}


def test_the_smoke_test_covers_the_website_and_the_store(team, site, cache):
    team.profile(promises=["web", "redis"], web={"notes": {"url": site.url}}, redis=cache_at(cache))
    assert team.run("holdfast", "init")[0] == ExitCode.OK
    code, output = team.run("behave", "--tags", "@smoke", SESSIONS=PASSWORD)
    assert code == ExitCode.OK, output
    assert "3 scenarios passed" in output, output
    code, output = team.test("--tags", "@RD-113")
    assert code != ExitCode.OK
    assert "Set the environment variable SESSIONS" in output, output


def test_scenarios_with_faults_are_skipped_and_that_is_not_green(team, site):
    team.profile(promises=["web"], web={"notes": {"url": site.url, "write": WRITE}})
    code, output = team.test("--tags", "not @smoke")
    assert code == ExitCode.NOTHING_RUN, output
    skips = [line for line in output.splitlines() if line.startswith("Skipped WB")]
    assert any("WB-103" in line and "it injects a fault" in line for line in skips), output
    assert any("WB-113" in line and "it is about Kubernetes" in line for line in skips), output
    assert not site.requests


@pytest.mark.parametrize(("lose", "expected"), [(False, ExitCode.OK), (True, ExitCode.PROMISE_BROKEN)])
def test_a_watch_reads_the_journeys_writes_back(team, site, lose, expected):
    team.profile(promises=["web"], web={"notes": {"url": site.url, "write": WRITE}})
    code, output = team.watch("--max-downtime", "10s", "--", team.release(site, 1, lose=lose))
    assert code == expected, output
    assert ("each confirmed write is read back ... failed" in output) == lose, output
    assert not site.notes


def test_a_watch_writes_to_a_store_and_removes_its_data(team, cache):
    allow = {"test_data": {"127.0.0.1": "only tests use it"}}
    team.profile(promises=["redis"], redis=cache_at(cache), allow=allow)
    code, output = team.watch("--max-downtime", "10s", "--", "sh", "-c", "echo $SESSIONS", SESSIONS=PASSWORD)
    assert code == ExitCode.OK, output
    assert "each confirmed write is read back ... passed" in output
    assert PASSWORD not in output + team.all_written()
    with redis.Redis(port=cache, password=PASSWORD) as client:
        assert client.keys() == []


def test_the_command_step_measures_a_release(team, site):
    team.profile(promises=[], web={"notes": {"url": site.url}}, commands={"deploy": [team.release(site, 1)]})
    team.write("features/releases.feature", RELEASE)
    code, output = team.test()
    assert code == ExitCode.OK, output
    assert "1 scenario passed" in output
    assert site.release


@pytest.mark.parametrize(
    ("key", "step"),
    [({"rate": "2 users"}, ""), ({"rate": "50 users"}, "Given the website is used twice a second\n    ")],
    ids=["in the profile", "in a step"],
)
def test_a_rate_that_the_team_has_set_is_all_that_is_sent(team, site, key, step):
    commands = {"deploy": [team.release(site, 0)]}
    team.profile(promises=["web"], web={"notes": {"url": site.url, **key}}, commands=commands)
    team.write("features/release.feature", RELEASE.replace("Given", f"{step}Given"))
    code, output = team.test("features/release.feature")
    assert code == ExitCode.OK, output
    scheduled = site.requested_at[-20:]
    assert scheduled[-1] - scheduled[0] == pytest.approx(19 / 2, abs=1.5)


def test_a_rate_above_the_profiles_ceiling_is_refused(team, site):
    team.profile(promises=["web"], web={"notes": {"url": site.url, "rate": "20 users"}}, most_per_second=5)
    code, output = team.watch("--", "touch", "ran")
    assert code == ExitCode.COMMAND_NOT_RUN, output
    assert 'The rate "20 users" is more than the 5 requests a second' in output
