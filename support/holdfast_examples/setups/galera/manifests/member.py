"""Starts a Galera member, which joins the primary component or bootstraps one if there is none.

Only the most advanced member may bootstrap, and only after every member has reported its position. While waiting, this
script serves its own position on POSITION_PORT. It then execs mariadbd, passing on its arguments.
"""

from __future__ import annotations

import fcntl
import os
import re
import socket
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

POSITION_PORT = 4569
NO_POSITION = ("00000000-0000-0000-0000-000000000000", -1)  # the position of a member without data
PRIMARY, NON_PRIMARY = "Primary", "non-Primary"  # values of wsrep_cluster_status
STUCK_S = 10  # how long members that have lost quorum are given to regain it by themselves


def recover_position(data: Path, server: list[str]) -> tuple[str, int]:
    """Return the cluster UUID and sequence number of the last transaction in InnoDB.

    `server` is mariadbd's command line. Return NO_POSITION if the data is missing or partial. Exit if recovery fails.
    """
    if not (data / "mysql").is_dir() or (data / "sst_in_progress").exists():
        return NO_POSITION
    command = [*server, "--wsrep-recover", "--wsrep-cluster-address=gcomm://"]  # required, but not used
    log = subprocess.run(command, capture_output=True, text=True, check=False).stderr
    if not (match := re.search(r"Recovered position: ([\w-]+):(-?\d+)", log)):
        sys.exit(f"{log}\nThe position of this member cannot be recovered.")
    return match[1], int(match[2])


def serve_position(address: str, seqno: int) -> None:
    """Tell the other Galera members how recent this member's data is. Never returns.

    Every TCP client of POSITION_PORT receives `seqno`, the number of this member's last transaction.
    """
    with socket.create_server((address, POSITION_PORT)) as listener:
        while True:
            with listener.accept()[0] as connection:
                connection.send(b"%d" % seqno)


def sql(host: str, statement: str) -> str:
    """Run a statement on a member as root, and return the last word of its output, or "" if there is none."""
    command = [
        "timeout",
        "3",
        "mariadb",
        "--no-defaults",
        "--connect-timeout=1",
        "-h",
        host,
        "-uroot",
        "-Ne",
        statement,
    ]
    environment = {**os.environ, "MYSQL_PWD": os.environ["MARIADB_ROOT_PASSWORD"]}
    fields = subprocess.run(command, env=environment, capture_output=True, text=True, check=False).stdout.split()
    return fields[-1] if fields else ""


def state_of(host: str) -> int | str:
    """Ask another Galera member for its state.

    A member that is waiting to start gives the number of its last transaction. A running one gives its
    wsrep_cluster_status, such as "Primary". Return "" if it is unreachable.
    """
    try:
        with socket.create_connection((host, POSITION_PORT), timeout=1) as connection:
            return int(connection.recv(32))
    except (OSError, ValueError):
        return sql(host, "SHOW STATUS LIKE 'wsrep_cluster_status'")


def await_turn(this_member: str, seqno: int, others: list[str]) -> list[str]:
    """Wait until this member may start. Return the members to join, or [] if it must bootstrap the cluster.

    It bootstraps if all members are waiting and its last transaction number, `seqno`, is the highest. Members that are
    stuck without quorum are shut down, so that they restart and take part in this comparison.
    """
    last_change, previous_states = time.monotonic(), None
    while True:
        with ThreadPoolExecutor() as threads:
            states = dict(zip(others, threads.map(state_of, others), strict=True))
        if states != previous_states:
            sys.stderr.write(f"At position {seqno}; the others: {states}\n")
            last_change, previous_states = time.monotonic(), states
        if running := [host for host, state in states.items() if state == PRIMARY]:
            return running
        waiting = {host: state for host, state in states.items() if isinstance(state, int)}
        if len(waiting) == len(others) and all(
            (-seqno, this_member) < (-state, host) for host, state in waiting.items()
        ):
            return []
        stuck = [host for host, state in states.items() if state == NON_PRIMARY]
        if len(waiting) + len(stuck) == len(others) and time.monotonic() - last_change > STUCK_S:
            for host in stuck:  # it will restart and then report its position
                sql(host, "SET wsrep_on = OFF; SHUTDOWN")  # with wsrep on, it would reject even SHUTDOWN
        time.sleep(0.5)


def main() -> None:
    """Start this pod's MariaDB server, which joins the Galera cluster or bootstraps it.

    First lock the data volume and find the last committed transaction. Then wait until a cluster is running, or this
    member is known to have the newest data. Finally replace this process with mariadbd.
    """
    data, address, this_member = Path(os.environ["DATA"]), os.environ["POD_IP"], os.environ["MEMBER"]
    server = ["mariadbd", *sys.argv[1:], f"--datadir={data}"]
    lock = os.open(data.parent, os.O_RDONLY)  # the server of a pod that was deleted by force may still run
    fcntl.flock(lock, fcntl.LOCK_EX)
    os.set_inheritable(lock, True)
    uuid, seqno = recover_position(data, server)
    threading.Thread(target=serve_position, args=(address, seqno), daemon=True).start()
    running = await_turn(this_member, seqno, [host for host in os.environ["MEMBERS"].split() if host != this_member])
    if running:
        data.mkdir(exist_ok=True)
    else:
        subprocess.run(["bash", Path(__file__).with_name("install.sh"), data], check=True)
        (data / "grastate.dat").write_text(f"version: 2.1\nuuid: {uuid}\nseqno: -1\nsafe_to_bootstrap: 1\n")
    server += [f"--wsrep-cluster-address=gcomm://{','.join(running)}", f"--wsrep-start-position={uuid}:{seqno}"]
    os.execvp(server[0], [*server, f"--wsrep-node-address={address}"])  # noqa: S606


if __name__ == "__main__":
    main()
