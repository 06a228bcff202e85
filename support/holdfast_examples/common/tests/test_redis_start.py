"""The role in which redis-start.sh starts Redis, with small scripts in place of Redis and the Sentinels."""

from __future__ import annotations

import os
import signal
import subprocess
from contextlib import suppress
from pathlib import Path

import pytest
from ref_testing import PROCESS_TIMEOUT_S, until

pytestmark = pytest.mark.servers

SCRIPT = Path(__file__).parents[1] / "images" / "redis" / "redis-start.sh"
OWN, OTHER = "redis-1.redis-headless.shop.svc.cluster.local", "redis-2.redis-headless.shop.svc.cluster.local"

# A fake redis-cli. `-h <Sentinel>` selects the file with that Sentinel's response.
# Without -h, it responds as the local server. The file `clients` lists the Sentinels that are connected to it.
REDIS_CLI = """#!/bin/bash
while [[ $1 == -* ]]; do [[ $1 == -h ]] && watcher=$2; [[ $1 == --raw ]] && shift || shift 2; done
case "$1" in
  ROLE) echo >> "$ANSWERS/looks"; cat "$ANSWERS/role"; exit ;;
  CLIENT) for one in $(cat "$ANSWERS/clients"); do echo "id=1 name=sentinel-${one}0000000-cmd age=1"; done; exit ;;
  CONFIG) echo "$*" >> "$ANSWERS/set"; echo OK; exit ;;
esac
file="$ANSWERS/${watcher%%.*}"
[[ -s $file ]] || exit 1
read -r master flags < "$file"
case "$2" in
  MASTER) printf 'name\\nmymaster\\nip\\n%s\\nport\\n6379\\nflags\\n%s\\n' "$master" "$flags" ;;
  MYID) number=${watcher#redis-sentinel-}; echo "${number:0:1}000000000000000000000000000000000000000" ;;
  GET-MASTER-ADDR-BY-NAME) printf '%s\\n6379\\n' "$master" ;;
esac
"""


def start(
    folder: Path, answers: list[str], *, ends: str = "open", role: str = "slave", connected: str = "", **settings: str
) -> str:
    """Run the start script, and return its output, which includes the configuration that it passed to Redis.

    `ends` is the state to wait for: `waiting` for the Sentinels, `open` for writes, or still `closed` after a poll.
    """
    programs, responses = folder / "bin", folder / "answers"
    programs.mkdir()
    responses.mkdir()
    for name, text in (("redis-cli", REDIS_CLI), ("redis-server", "#!/bin/bash\ncat\n")):
        (programs / name).write_text(text)
        (programs / name).chmod(0o755)
    for number, answer in enumerate(answers):
        (responses / f"redis-sentinel-{number}").write_text(answer and f"{answer}\n")
    (responses / "role").write_text(f"{role}\n")
    (responses / "clients").write_text(connected)
    (responses / "looks").touch()
    environment = {
        "PATH": f"{programs}:{os.environ['PATH']}",
        "ANSWERS": str(responses),
        "REDIS_FOLDER": str(folder),
        "POD_NAME": "redis-1",
        "POD_NAMESPACE": "shop",
        "POD_IP": "10.0.0.7",
        "CLUSTER_DOMAIN": "cluster.local",
        "REDISCLI_AUTH": "word",
        "REDIS_START_ROLE": "sentinel",
        "REDIS_PERSISTENCE": "yes",
        "REDIS_MIN_REPLICAS": "1",
        "REDIS_MAX_LAG_S": "3",
        "REDIS_MASTER_NAME": "mymaster",
        **settings,
    }
    with (folder / "output").open("w") as output:
        process = subprocess.Popen([SCRIPT], env=environment, stdout=output, start_new_session=True)
    try:
        if ends == "waiting":
            until(lambda: "waiting until" in (folder / "output").read_text())
        else:
            assert process.wait(PROCESS_TIMEOUT_S) == 0
            # A second poll shows that the first one did not enable writes.
            until(lambda: commands(folder) if ends == "open" else len((responses / "looks").read_text()) > 1)
    finally:
        with suppress(ProcessLookupError):  # it may all have ended by itself
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()
    return (folder / "output").read_text()


def commands(folder: Path) -> str:
    """Return the CONFIG commands that the server received after it started."""
    file = folder / "answers" / "set"
    return file.read_text() if file.exists() else ""


def test_it_starts_as_master_if_two_sentinels_name_it(tmp_path):
    output = start(tmp_path, [f"{OWN} master", f"{OWN} master", ""])
    assert "replicaof" not in output
    assert "appendonly yes" in output


def test_it_recognizes_itself_by_its_ip_address(tmp_path):
    output = start(tmp_path, ["10.0.0.7 master", "10.0.0.7 master", ""])
    assert "replicaof" not in output


def test_it_starts_as_a_replica_if_another_server_is_master(tmp_path):
    output = start(tmp_path, [f"{OTHER} master", f"{OWN} master", f"{OTHER} master"])
    assert f"replicaof {OTHER} 6379" in output


@pytest.mark.parametrize(
    "answers",
    [
        ["", "", ""],
        [f"{OWN} master", "", ""],
        [f"{OWN} master", f"{OTHER} master", ""],
        [f"{OWN} master,s_down,o_down,failover_in_progress", f"{OWN} master", f"{OWN} master"],
    ],
    ids=["nobody answers", "one alone", "no agreement", "failover under way"],
)
def test_it_waits_rather_than_guesses(tmp_path, answers):
    assert "appendonly" not in start(tmp_path, answers, ends="waiting")


def test_the_by_name_sabotage_ignores_the_sentinels(tmp_path):
    output = start(tmp_path, [f"{OWN} master"] * 3, REDIS_START_ROLE="by-name")
    assert "replicaof redis-0.redis-headless.shop.svc.cluster.local 6379" in output


def test_a_replica_lifts_the_write_block_immediately(tmp_path):
    output = start(tmp_path, [f"{OTHER} master"] * 3, role="slave")
    assert "min-replicas-to-write 1000" in output
    assert commands(tmp_path) == "CONFIG SET min-replicas-to-write 1\n"


@pytest.mark.parametrize(
    ("answers", "connected", "opens"),
    [
        ([f"{OWN} master"] * 3, "0 1", True),
        ([f"{OWN} master", f"{OWN} master", f"{OWN} master,s_down,disconnected"], "0 1", True),
        (["10.0.0.7 master", "10.0.0.7 master", ""], "0 1", True),
        ([f"{OWN} master"] * 3, "0", False),
        ([f"{OWN} master"] * 3, "", False),
        ([f"{OWN} master", f"{OWN} master,s_down", f"{OWN} master"], "0 1", False),
        ([f"{OWN} master,s_down", f"{OWN} master,s_down,o_down", f"{OWN} master"], "0 1 2", False),
    ],
    ids=["all", "two of three", "by address", "one connected", "none connected", "others see it", "down for two"],
)
def test_a_master_accepts_writes_once_two_connected_sentinels_confirm_it(tmp_path, answers, connected, opens):
    start(tmp_path, answers, ends="open" if opens else "closed", role="master", connected=connected)
    assert bool(commands(tmp_path)) == opens


def test_a_replica_promoted_before_the_first_poll_accepts_writes(tmp_path):
    output = start(tmp_path, [f"{OWN} master"] * 3, role="master", connected="0 1 2", REDIS_START_ROLE="by-name")
    assert "replicaof redis-0" in output
    assert commands(tmp_path) == "CONFIG SET min-replicas-to-write 1\n"


def test_a_replaced_master_keeps_blocking_writes(tmp_path):
    answers = [f"{OTHER} master"] * 3
    start(tmp_path, answers, ends="closed", role="master", connected="0 1 2", REDIS_START_ROLE="by-name")
    assert commands(tmp_path) == ""
