"""How the set-up `sentinel` starts, with its programs replaced by small scripts."""

from __future__ import annotations

import os
import signal
import subprocess
import time
from pathlib import Path

import pytest

from holdfast_lab.systems import SETUPS
from support.tests.patience import HUNG_S

pytestmark = pytest.mark.process

SCRIPT = SETUPS / "sentinel" / "manifests" / "redis.sh"
ROUNDS = 3  # of asking and sleeping, after which a script counts as waiting
OWN, OTHER, FIRST = "10.0.0.7", "10.0.0.8", "10.0.0.5"

# `-h` names the file with an answer: the role of a server, the master and then the copies that a Sentinel knows.
REDIS_CLI = """#!/bin/bash
while [[ $1 == -* ]]; do [[ $1 == -h ]] && host=$2; [[ $1 == --raw ]] && shift || shift 2; done
file="$ANSWERS/${host%%.redis*}"
[[ -s $file ]] || exit 1
read -r first copies <"$file"
case "$1 $2" in
  "ROLE ") echo "$first"; echo 0 ;;
  *get-master*) [[ $REDISCLI_AUTH == watch ]] && printf '%s\\n6379\\n' "$first" ;;
  *replicas) for host in $copies; do printf 'name\\n%s:6379\\nip\\n%s\\nport\\n6379\\n' "$host" "$host"; done ;;
esac
"""
PROGRAMS = {
    "redis-cli": REDIS_CLI,
    "getent": f'#!/bin/bash\n[[ $2 == redis-0.redis ]] && echo "{FIRST}      redis-0.redis.caches.svc.cluster.local"\n',
    "sleep": '#!/bin/bash\necho >> "$ANSWERS/slept"\n',
    "redis-server": "#!/bin/bash\ncat\n",
    "redis-sentinel": '#!/bin/bash\ncat "$1"\n',
}


def start(folder: Path, what: str, answers: dict[str, str], *, own: str = OWN) -> tuple[int | None, str]:
    """Exit code and output; None for one that waits."""
    for place in ("bin", "answers", "data"):
        (folder / place).mkdir(exist_ok=True)
    for name, text in PROGRAMS.items():
        (folder / "bin" / name).write_text(text)
        (folder / "bin" / name).chmod(0o755)
    for name, answer in answers.items():
        (folder / "answers" / name).write_text(f"{answer}\n")
    environment = {
        "PATH": f"{folder / 'bin'}:{os.environ['PATH']}",
        "ANSWERS": str(folder / "answers"),
        "REDIS_FOLDER": str(folder / "data"),
        "POD_NAME": "redis-sentinel-1",
        "POD_IP": own,
        "REDISCLI_AUTH": "word",
        "SENTINEL_PASSWORD": "watch",
    }
    with (folder / "output").open("w") as output:
        process = subprocess.Popen(["bash", SCRIPT, what], env=environment, stdout=output, start_new_session=True)
    deadline, slept = time.monotonic() + HUNG_S, folder / "answers" / "slept"
    slept.write_text("")
    while process.poll() is None and len(slept.read_text()) < ROUNDS:
        assert time.monotonic() < deadline
        time.sleep(0.02)  # seconds between two looks
    code = process.poll()
    if code is None:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()
    return code, (folder / "output").read_text()


def test_at_the_very_beginning_the_first_server_is_master(tmp_path: Path) -> None:
    code, told = start(tmp_path, "server", {}, own=FIRST)
    assert code == 0
    assert "requirepass word\nmasterauth word\nappendonly yes\n" in told
    assert "replicaof" not in told


@pytest.mark.parametrize(
    ("answers", "master"),
    [
        ({"redis-0": "master", FIRST: "master"}, FIRST),
        ({"redis-sentinel-1": OTHER, OTHER: "master"}, OTHER),
        ({"redis-sentinel-2": OWN}, ""),
    ],
    ids=["no Sentinel yet", "another master", "it was master itself"],
)
def test_a_server_takes_the_role_that_it_is_given(tmp_path: Path, answers: dict[str, str], master: str) -> None:
    code, told = start(tmp_path, "server", answers)
    assert code == 0
    assert told.partition("replicaof ")[2] == (f"{master} 6379\n" if master else "")


@pytest.mark.parametrize("what", ["server", "sentinel"])
@pytest.mark.parametrize("answers", [{"redis-sentinel-0": OTHER}, {"redis-sentinel-0": OTHER, OTHER: "slave"}, {}])
def test_a_server_waits_until_a_master_responds(tmp_path: Path, what: str, answers: dict[str, str]) -> None:
    assert start(tmp_path, what, answers) == (None, "")


def test_a_sentinel_knows_the_master_by_address_and_keeps_its_id(tmp_path: Path) -> None:
    answers = {"redis-sentinel-0": OTHER, OTHER: "master"}
    code, told = start(tmp_path, "sentinel", answers)
    assert code == 0
    assert f"sentinel monitor mymaster {OTHER} 6379 2\nsentinel auth-pass mymaster word\n" in told
    assert len(told.partition("sentinel myid ")[2].split()[0]) == 40  # as Redis demands
    assert start(tmp_path, "sentinel", answers)[1] == told


@pytest.mark.parametrize(
    ("answers", "counts"),
    [
        ({}, False),
        ({"localhost": "master"}, True),
        ({"localhost": "slave"}, True),
        ({"localhost": "slave", "redis-sentinel-0": f"{OTHER} 10.0.0.9 {OWN}"}, True),
        ({"localhost": "slave", "redis-sentinel-0": f"{OTHER} {OWN}", "redis-sentinel-2": f"{OTHER} 10.0.0.71"}, False),
    ],
    ids=["it does not answer", "a master", "no Sentinel yet", "known", "unknown to one"],
)
def test_a_replica_is_started_once_every_sentinel_has_discovered_it(
    tmp_path: Path, answers: dict[str, str], counts: bool
) -> None:
    assert (start(tmp_path, "known", answers)[0] == 0) is counts
