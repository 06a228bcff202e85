"""The promises themselves: plain behave, the whole run with its report, and proofs that the run can turn red."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
from collections.abc import Sequence
from pathlib import Path

import pytest

from holdfast.base.paths import default_example, shipped_dir
from holdfast.facts import folders
from holdfast.observer import token
from holdfast.observer.in_cluster import AgentClient
from holdfast.profiles.files import file_of
from holdfast_lab import kubectl
from holdfast_lab.embedded.platform import EmbeddedProvider
from support.tests.acceptance import accounts
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, Run, ask_database, within

pytestmark = pytest.mark.acceptance

# One order for CI, so that two runs can be compared; everybody else gets another one each time.
SEED = "2026"
WHOLE = pytest.mark.whole(part="jewelry-shop")
# A switch inside the application, which takes two restarts of it, and a setting of the database, which CI has time for.
QUICK_PROOFS = (pytest.param("JS-S-08", marks=WHOLE), pytest.param("JS-S-74", marks=pytest.mark.every_time))
SHOP = {"name": "epic", "value": "jewelry-shop"}  # results of other systems say that these are not delivered


@pytest.mark.every_time
def test_plain_behave_is_green(run: Run) -> None:
    assert run(HOLDFAST, "up").code == 0  # the tests before have restarted a machine: the shop is whole again
    smoke = run(BEHAVE, "--tags", "@smoke")
    assert smoke.code == 0, smoke.problem
    assert re.search(r"[1-9]\d* scenarios? passed, 0 failed", smoke.text), smoke.text


@pytest.mark.every_time
def test_the_cache_really_fails_over(run: Run) -> None:
    """The database does in test_c_first_report.py."""
    ran = run(BEHAVE, "--tags", "@JS-602", "--name", "its primary crashes")
    assert ran.code == 0, ran.problem
    assert "1 scenario passed, 0 failed" in ran.text


# Everything that breaks nothing, and the loss of the cache's leader. The database loses its leader in test_c_rights.py
# and test_c_first_report.py, and the minute of JS-102 is watched in test_d_away.py. `.ci/run jewelry-shop` takes all.
CHOSEN = ("--tags", "@JS-602 or not (@disruptive or @destructive or @JS-102)")


@pytest.mark.parametrize("selection", [CHOSEN, pytest.param((), marks=WHOLE)], ids=["chosen", "whole"])
def test_every_promise_is_kept_and_the_report_says_so(run: Run, selection: Sequence[str]) -> None:
    whole = run(HOLDFAST, "test", "--seed", SEED, *selection)
    results = sorted(max((folders.reports_dir() / "runs").glob("*/results")).glob("*-result.json"))
    shop_results = [result for result in map(json.loads, map(Path.read_text, results)) if SHOP in result["labels"]]
    red = [result for result in shop_results if result["status"] not in ("passed", "skipped")]
    messages = [f"{result['name']}: {result.get('statusDetails', {}).get('message')}" for result in red]
    assert whole.code == 0, "\n\n".join(messages) + whole.text[-1000:]  # characters: the summary
    assert {result["status"] for result in shop_results} == {"passed"}, messages
    assert re.search(r"All \d+ scenarios passed", whole.text), whole.text[-1000:]
    assert "--seed" in whole.text, "the order can be repeated"
    assert (folders.reports_dir() / "latest" / "catalogue.html").stat().st_size > 10_000  # bytes: all promises
    page = folders.reports_dir() / "latest" / "index.html"
    assert page.stat().st_size > 100_000  # bytes: a page with its program and its data inside


@pytest.mark.parametrize("sabotage", QUICK_PROOFS)
@pytest.mark.changes("jewelry-shop/*")
def test_a_broken_shop_turns_red_with_the_cause(run: Run, sabotage: str) -> None:
    proof = run(HOLDFAST, "prove", sabotage)
    assert proof.code == 0, proof.text[-6000:]
    assert f"{sabotage} " in proof.text
    assert ": caught" in proof.text


def _open_intents(*kinds: str) -> list[str]:
    asked = ["-n", "holdfast", "get", "configmaps", "-l", "holdfast.dev/intent", "-o", "json"]
    items = json.loads(kubectl.run(EmbeddedProvider(), asked))["items"]
    return [item["metadata"]["name"] for item in items if not kinds or item["data"]["kind"] in kinds]


@pytest.mark.parametrize(
    "promise", [pytest.param("JS-506", marks=pytest.mark.every_time), pytest.param("JS-511", marks=pytest.mark.killed)]
)
@pytest.mark.usefixtures("unharmed")
def test_a_fault_does_not_outlive_a_killed_run(run: Run, tmp_path: Path, promise: str) -> None:
    """SIGKILL while a member is frozen, or its machine without power: within 30 s after its deadline all is back."""
    # A fault is refused while the system recovers from the one before.
    assert _becomes_healthy(run)
    log = (tmp_path / "run").open("w+")
    words = [BEHAVE, "--tags", f"@{promise}"]
    # Few customers: on a slow host the usual number overloads the shop, and holdfast then refuses the fault.
    (profile := tmp_path / "shop.yaml").write_text(f"{file_of(default_example()).read_text()}\nmost_per_second: 5\n")
    env = {**os.environ, "HOLDFAST_PROFILE": str(profile), "HOLDFAST_PLATFORM": "embedded"}
    run_of_fault = subprocess.Popen(words, cwd=shipped_dir(), env=env, stdout=log, stderr=log, start_new_session=True)
    try:
        begun = within(120, lambda: bool(_open_intents("processes-frozen", "machine-power-off")))
        assert begun, f"no fault was begun: {(tmp_path / 'run').read_text()}"
        # A fault is recorded before it is injected. A kill in between would leave nothing to revert.
        assert within(30, _fault_is_in_effect), f"the fault had no effect: {(tmp_path / 'run').read_text()}"
    finally:
        os.killpg(run_of_fault.pid, signal.SIGKILL)
        run_of_fault.wait()
    # The freeze lasts 45 s; 30 s are the promise after its deadline; 30 s for a busy machine.
    assert within(105, lambda: not _open_intents() and not _frozen()), f"still open: {_open_intents()}, {_frozen()}"
    assert all(node.powered for node in EmbeddedProvider().status().nodes)
    # The janitor ends its probes when it mends; one on a machine that was away is told when it is back.
    assert within(30, lambda: not _probing()), f"still making requests: {_probing()}"


def _fault_is_in_effect() -> bool:
    """Return whether the recorded fault has powered off its node, or frozen its processes."""
    if _open_intents("machine-power-off"):
        return not all(node.powered for node in EmbeddedProvider().status().nodes)
    return bool(_frozen())


def _becomes_healthy(run: Run) -> bool:
    """Whether every part is there, and each store has its leader and its copies, in the promised time."""
    return within(120, lambda: run(BEHAVE, "--tags", "@smoke and (@JS-101 or @JS-501 or @JS-601)").code == 0)


def test_what_killed_runs_left_behind_is_removed_by_the_next_run(run: Run) -> None:
    left = "select (select count(*) from tenants where slug like 'e2e-%') || ':' || (select count(*) from probe.ledger)"
    leases = ["-n", "holdfast", "get", "leases", "-l", "holdfast.dev/run-lease=true", "-o", "name"]
    # The janitor keeps the life sign of a dead run until all is mended and told, for 90 s at most.
    assert within(105, lambda: not kubectl.run(EmbeddedProvider(), leases).strip())
    assert ask_database(run, left) != "0:0", "the runs of the tests before this one have left something"
    assert run(BEHAVE, "--tags", "@JS-205").code == 0
    assert ask_database(run, left) == "0:0"
    # Nobody else waits for it: the former leader may have to be restarted before it copies the new one.
    assert _becomes_healthy(run)


def _probing() -> dict[str, int]:
    """Observers that still carry out a plan, and how many."""
    cluster, found = accounts.administrator(), {}
    for pod in cluster.list("pods", "holdfast", "holdfast.dev/role=observer"):
        name = pod["metadata"]["name"]
        agent = AgentClient(cluster, pod["spec"]["nodeName"], name, headers=token.headers_for(cluster, pod))
        if running := agent.call("GET", "clock", None, 10)["running"]:
            found[name] = running
    return found


def _frozen() -> list[str]:
    """Database members with a stopped process, asked from the kernel inside them."""
    script = "grep -l '^State:.T' /proc/[0-9]*/status 2>/dev/null || true"
    members = [f"jewelry-shop-db-{number}" for number in range(3)]
    asked = {
        m: kubectl.run(EmbeddedProvider(), ["-n", "jewelry-shop", "exec", m, "--", "sh", "-c", script]) for m in members
    }
    return [member for member, stopped in asked.items() if stopped.strip()]
