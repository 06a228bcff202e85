"""The shell scripts on real processes in a PID namespace: the right ones are found, stopped, resumed and killed."""

import shutil

import pytest
from hamcrest import equal_to

from holdfast.base.waiting import eventually
from holdfast.faults import scripts
from holdfast.faults.scripts import Processes
from holdfast.stores.postgres.cluster import SERVER
from holdfast.stores.postgres.managers.patroni.kind import SUPERVISOR
from holdfast.stores.redis.cluster import SERVER_PROCESSES as REDIS_SERVER
from support.tests.fakes.pid_namespace import PYTHON, container, needs_root

pytestmark = [pytest.mark.servers, needs_root]
SERVES = "import socket, time; s = socket.create_server(('', 8080)); open('ready', 'w'); time.sleep(99)"


def program(folder, name, source="sleep"):
    return shutil.copy(shutil.which(source), folder / name)


def states(running, pids):
    """The kernel's letters, but S for R, too: whoever has just been resumed may be at work."""
    return {line.split()[1].replace("R", "S") for line in running.exec(scripts.states(pids)).stdout.splitlines()}


def found(running, which, port=0):
    result = running.exec(scripts.find([which], port))
    assert result.returncode == 0, result.stderr
    return [int(word) for word in result.stdout.split()]


@pytest.fixture
def cache(tmp_path):
    """A Redis below a launcher that lives on without it."""
    script = f"{program(tmp_path, 'redis-server')} 99 & until grep -q redis /proc/$!/comm; do :; done; >ready; sleep 99"
    with container(tmp_path, "sh", "-c", script) as running:
        yield running


def test_a_frozen_process_resumes_on_expiry(cache):
    pids = [int(word) for word in cache.exec(scripts.freeze([REDIS_SERVER], 4.0)).stdout.split()]
    assert (states(cache, pids), cache.names(pids)) == ({"T"}, ["redis-server"])
    eventually(lambda _: states(cache, pids), equal_to({"S"}), 20.0, "the end that was armed before the stop")


def test_a_frozen_process_can_be_resumed_early(cache):
    pids = [int(word) for word in cache.exec(scripts.freeze([REDIS_SERVER], 60.0)).stdout.split()]
    assert states(cache, pids) == {"T"}
    assert cache.exec(scripts.resume()).returncode == 0
    assert states(cache, pids) == {"S"}


def test_a_kill_returns_when_the_process_has_exited(cache):
    pids = found(cache, REDIS_SERVER)
    assert cache.exec(scripts.kill([REDIS_SERVER])).returncode == 0
    assert states(cache, pids) <= {"gone", "Z"}


def test_a_whole_container_is_all_but_its_launcher(cache):
    assert {"redis-server", "sleep"} <= set(cache.names(found(cache, Processes.CONTAINER)))
    assert 1 not in found(cache, Processes.CONTAINER)


@pytest.mark.parametrize("make", [scripts.kill, lambda which: scripts.freeze(which, 5.0)])
@pytest.mark.parametrize("which", [SERVER, SUPERVISOR])
def test_without_the_process_nothing_is_touched(cache, make, which):
    result = cache.exec(make([REDIS_SERVER, which]))
    assert (result.returncode, result.stderr.strip()) == (scripts.NO_PROCESS, f"no such process: {which}")
    assert states(cache, found(cache, REDIS_SERVER)) == {"S"}


@pytest.mark.parametrize("port", [0, 8080])
@pytest.mark.parametrize("which", [Processes.APPLICATION, Processes.MAIN, Processes.CONTAINER])
def test_a_log_helper_is_not_taken_for_a_server_that_is_process_1(tmp_path, which, port):
    with container(tmp_path, "sh", "-c", f'sleep 99 & exec {PYTHON} -c "{SERVES}"') as running:
        for command in (scripts.freeze([which], 5.0, port), scripts.kill([which], port)):
            assert running.exec(command).returncode == scripts.PROCESS_1
        assert states(running, [1, 2]) == {"S"}


def test_the_server_is_found_by_its_listening_port(tmp_path):
    with container(tmp_path, "sh", "-c", f'sleep 99 & ({PYTHON} -c "{SERVES}"; true) & wait') as running:
        (name,) = running.names(found(running, Processes.APPLICATION, 8080))
    assert name.startswith("python")


def test_patroni_is_found_below_runit(tmp_path):
    """As in Spilo: a shell is the first child, and runsv has the word on its command line."""
    (tmp_path / "patroni").write_text("import time; open('ready', 'w'); time.sleep(99)")
    runsv = f"{program(tmp_path, 'runsv', 'sh')} -c '{PYTHON} {tmp_path}/patroni postgres.yml; true' patroni"
    with container(tmp_path, "sh", "-c", f"({runsv}; true) & wait") as running:
        (name,) = running.names(found(running, SUPERVISOR))
    assert name.startswith("python")


@pytest.fixture
def workers(tmp_path):
    """A launcher has started a program with two children, and then something else."""
    started = f"{program(tmp_path, 'celery', 'bash')} -c 'sleep 99 & sleep 99 & >ready; wait'"
    with container(tmp_path, "sh", "-c", f"{started} & sleep 99 & wait") as running:
        yield running


def test_without_a_listener_the_first_child_of_the_launcher_is_stopped_with_its_children(workers):
    pids = [int(word) for word in workers.exec(scripts.freeze([Processes.APPLICATION], 60, 8080)).stdout.split()]
    assert (workers.names(pids)[0], len(pids), states(workers, pids)) == ("celery", 3, {"T"})
    assert states(workers, set(found(workers, Processes.CONTAINER)) - set(pids)) - {"gone"} == {"S"}


def test_only_a_child_of_the_main_process_is_killed(workers):
    main, first, other = found(workers, Processes.APPLICATION)
    assert workers.exec(scripts.kill_child(main)).returncode == scripts.NO_PROCESS
    assert workers.exec(scripts.kill_child(first)).returncode == 0
    eventually(lambda _: states(workers, [first]) <= {"gone", "Z"}, equal_to(True), 20.0, "the signal takes effect")
    assert states(workers, [main, other]) == {"S"}


def test_pid_1_of_a_shared_namespace_belongs_to_no_container(workers):
    foreign = [word.replace("ours() { ", 'ours() { [ "$1" -ne 1 ] && ') for word in scripts.find([Processes.MAIN])]
    result = workers.exec([word.replace("$(below 0)", "1 $(below 1)") for word in foreign])
    assert workers.names(result.stdout.split()) == ["celery"]
