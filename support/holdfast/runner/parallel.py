"""Runs behave's scenarios in several processes: `behave --runner=holdfast.runner.parallel:ParallelRunner --jobs 2`.

The parent loads features, hooks and steps, then forks workers; each of them runs the hooks of the run for itself, so
no connection and no thread is older than its process. All share one folder of results. The parent hands out scenarios,
prints what each one printed in one piece, and makes the summary and the exit code from what the workers told.
"""

from __future__ import annotations

import multiprocessing
import os
import signal
import sys
import threading
from collections import deque
from collections.abc import Iterable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from multiprocessing.connection import Connection, wait
from typing import Any

from holdfast.base.interrupts import ONCE_MORE, handled_by, raised
from holdfast.base.terminal import HEARTBEAT_THREAD
from holdfast.clusters import choice
from holdfast.kube.authentication import RENEWAL
from holdfast.report import result_files
from holdfast.report.child_output import redacted_descriptor
from holdfast.report.dead_workers import report_lost
from holdfast.report.folders import RUN_DIR_VARIABLE, reports_dir, results_dir
from holdfast.runner.console.workers import WorkersConsole
from holdfast.runner.formatter_setup import single_process_formatters
from holdfast.runner.guard import NothingRunGuard
from holdfast.runner.lanes import Lanes, lanes_of, room_in
from holdfast.runner.order import DEFAULT_JOBS, Order, Unit, is_chosen, order_of, seed_from
from holdfast.runner.run_hooks import hooks_for
from holdfast.runner.runner import HoldfastRunner
from holdfast.runner.subjects import subject_of
from holdfast.runner.team_hooks import SHARED_SETUP
from holdfast.runner.transfer import mark_lost, unpack
from holdfast.runner.worker import Console, work

_FORK = multiprocessing.get_context("fork")
_LAST_S = (
    60.0  # seconds for a worker to end after its last word: calls under way in its threads have limits of their own
)


@dataclass(slots=True)
class _Worker:
    number: int
    channel: Connection
    console: Console
    unit: Unit | None  # what it runs now
    held: str = ""  # what it has printed of a red scenario, while others print, too
    begun: bool = False
    told_to_end: bool = False
    ended: bool = False
    in_lanes: bool = False  # whether it has lived beside faults of other workers, whose end releases its Lease
    process: Any = None

    def take_held(self) -> str:
        text, self.held = self.held, ""
        return text


class ParallelRunner(HoldfastRunner):
    """behave's runner with workers. Its own process is connected to nothing while they live."""

    def run_all(self) -> bool:
        """Runs the chosen scenarios; whether the run has failed."""
        if self._why_one_process:
            _say(f"Running in one process, in the order of the files, because {self._why_one_process}.\n")
            return super().run_all()
        _prepare_results()
        order = order_of(self.features, self.config, seed_from())
        if not (order.beside or order.alone):
            return self._run_nothing()
        # Once: a kubeconfig may change before the last worker reads it.
        where = choice.settle(lambda line: _say(f"{line}\n"))
        crew = _Crew(self, order, where)
        failed = crew.run()
        self._report()
        return failed

    def run(self) -> bool:
        with ExitStack() as self._redacting:
            return super().run()

    def load_step_definitions(self, extra_step_paths: Iterable[str] | None = None) -> None:
        """Load the steps, and decide whether workers run. If they do, only they may create the formatters."""
        super().load_step_definitions(extra_step_paths)
        self._why_one_process = _obstacle_to_workers(self.config, self.team_hooks)
        self._outputs, self._formats = self.config.outputs, self.config.format
        if self.config.dry_run:
            return
        if not self._why_one_process:
            self.config.outputs, self.config.format = [], []
            return
        self._redacting.enter_context(redacted_descriptor("stdout"))
        self._redacting.enter_context(redacted_descriptor("stderr"))
        for output in self.config.outputs:
            if not output.name:
                output.stream = sys.stdout

    def work(self, worker: _Worker, channel: Connection, others: Sequence[Connection]) -> None:
        """In a worker's process: its life."""
        for other in others:
            other.close()  # a worker must notice when its parent is gone, not keep the line open for another
        self.config.outputs, self.config.format = self._outputs, self._formats
        assert worker.unit is not None
        work(self, worker.number, channel, worker.console, worker.unit.key)

    def _run_nothing(self) -> bool:
        """Nothing was chosen: the hook of the run may still say why, such as an unknown tag."""
        failed = super().run_all()
        NothingRunGuard(self.config).end()
        return failed

    def _report(self) -> None:
        reporters = [*self.config.reporters, NothingRunGuard(self.config)]
        for feature in self.features:
            for scenario in feature.walk_scenarios():
                if not is_chosen(scenario, self.config) and not scenario.status.is_final():
                    scenario.mark_skipped()
            for reporter in reporters:
                reporter.feature(feature)
        for reporter in reporters:
            reporter.end()


class _Crew:
    """The workers of one run and what is left for them to do."""

    def __init__(self, runner: ParallelRunner, order: Order, where: choice.Choice) -> None:
        self._runner, self._config = runner, runner.config
        self._profiles, self._room = where.profiles, hooks_for(where.platform).scheduler(where.profiles)
        self._beside, self._alone = deque(order.beside), deque(order.alone)
        self._jobs = max(1, int(self._config.jobs))
        self._workers: list[_Worker] = []
        self._idle: list[_Worker] = []
        self._failed = self._begun_once = False
        self._numbers = 0
        self._width = 1 if not order.beside else min(self._jobs, len(order.beside))
        self._order, self._where, self._lanes = order, where, Lanes()
        total = sum(map(self._is_promised, [*order.beside, *order.alone]))
        self._console = WorkersConsole(self._config, total, shown=runner.has_console)

    def _plan(self) -> None:
        """Takes what may run side by side out of what runs alone, and says how the run goes."""
        promised = {unit: self._profile_of(unit) for unit in filter(self._is_promised, self._alone)}
        self._lanes = lanes_of(promised, self._profiles, lambda: min(self._jobs, room_in(self._where)))
        self._alone = deque(unit for unit in self._alone if unit not in self._lanes)
        beside, alone = (list(filter(self._is_promised, units)) for units in (self._beside, self._alone))
        told, width = Order(self._order.seed, beside, alone, len(self._lanes)), max(self._width, self._lanes.width)
        _say(f"{told}; {width} workers.\n" if width > 1 else f"{told}; one worker.\n")

    def _is_promised(self, unit: Unit) -> bool:
        return not subject_of(self._runner.features[unit.feature]).missing

    def run(self) -> bool:
        """Works until nothing is left; whether anything has failed."""
        for thread in threading.enumerate():
            if thread.name == RENEWAL:  # a credential plugin may be at work in the background
                thread.join()
        if threading.active_count() != 1:
            raise RuntimeError(f"threads before the workers were forked: {threading.enumerate()}")
        with self._console.opened(), handled_by(raised):
            try:
                self._plan()
                self._make_room_at_once()
                while self._staff():
                    self._listen()
            except KeyboardInterrupt:
                self._stop()
            finally:
                self._room.give_back()
        return self._failed

    def _make_room_at_once(self) -> None:
        """A system that will have the machine for itself has it from the start, where no other one is tested."""
        units = filter(self._is_promised, [*self._beside, *self._alone])
        if self._alone and not self._lanes and len({self._namespace_of(unit) for unit in units}) == 1:
            self._make_room(self._alone[0])

    def _staff(self) -> bool:
        """Starts workers while there is something for them to do; whether any is running."""
        while self._beside and len(self._workers) < self._width:
            self._start(self._beside.popleft())
        while self._lanes_begin() and len(self._workers) < self._lanes.width and (unit := self._next_in_lane()):
            self._start(unit)
        if not self._workers and self._alone:
            self._start(self._next_alone())
        return bool(self._workers)

    def _start(self, unit: Unit) -> None:
        ours, theirs = _FORK.Pipe()
        self._numbers += 1
        with self._console.forking(self._numbers) as events:
            worker = _Worker(self._numbers, ours, Console(events), unit)
            self._workers.append(worker)
            channels = [each.channel for each in self._workers]
            worker.process = _FORK.Process(target=self._runner.work, args=(worker, theirs, channels))
            worker.process.start()
        theirs.close()

    def _listen(self) -> None:
        ready = wait([worker.channel for worker in self._workers], self._console.every_s)
        for worker in [each for each in self._workers if each.channel in ready]:
            try:
                self._hear(worker, *worker.channel.recv())
            except (EOFError, OSError):
                self._gone(worker)
        if not self._console.catch_up():  # as after `| head`: what runs now is the last
            self._runner.unread = self._failed = True
            self._drop_rest()
        self._hand_out()

    def _hear(self, worker: _Worker, word: str, *told: Any) -> None:
        if word == "begun":
            worker.begun = True
            _say(told[0] if not self._begun_once else "")  # every worker says the same of the run
            self._begun_once = True
        elif word == "red":
            worker.held = told[0]
            if len(self._running()) == 1:
                _say(worker.take_held())
        elif word == "done":
            _, state, text = told
            assert worker.unit is not None
            promised = self._is_promised(worker.unit)  # of the others it was said once that they are skipped
            self._done(worker, state)
            _say(worker.take_held() + text if promised else "")
        else:
            worker.ended = True
            self._failed |= told[0]
            _say(told[1])

    def _done(self, worker: _Worker, state: dict[str, Any]) -> None:
        assert worker.unit is not None
        feature, scenario = self._model(worker.unit)
        unpack(feature, scenario, state)
        undefined = [step for step in scenario.all_steps if step.status.name == "undefined"]
        self._runner.undefined_steps.extend(undefined)
        for other in self._workers if worker.unit in self._lanes else ():
            other.in_lanes = True
        worker.unit = None
        self._idle.append(worker)
        red = scenario.status.has_failed() or bool(state["around"])
        self._failed |= red
        if red and self._config.stop:
            self._drop_rest()

    def _hand_out(self) -> None:
        """Gives idle workers what they may do now. What runs alone waits until all other processes have ended."""
        while self._idle:
            staying = [worker for worker in self._workers if not worker.told_to_end]
            if self._beside:
                self._send(self._idle.pop(), self._beside.popleft())
            elif self._lanes or any(unit in self._lanes for unit in self._running()):
                # Idle ones wait: all workers share the run's Lease, and one that ends releases it.
                if not (self._lanes_begin() and (unit := self._next_in_lane())):
                    return
                self._send(self._idle.pop(), unit)
            elif len(staying) > 1 or not self._alone or self._idle[-1].in_lanes:
                self._send(self._idle.pop(), None)
            elif len(self._workers) == 1:
                self._send(self._idle.pop(), self._next_alone())
            else:
                return

    def _running(self) -> list[Unit]:
        return [worker.unit for worker in self._workers if worker.unit]

    def _lanes_begin(self) -> bool:
        """Whether no harmless scenario is left, which a fault would disturb."""
        return not self._beside and all(unit in self._lanes for unit in self._running())

    def _next_in_lane(self) -> Unit | None:
        if unit := self._lanes.take(self._running()):
            self._room.make_for(*(self._profiles[name].cluster.namespace for name in self._lanes.profiles))
        return unit

    def _next_alone(self) -> Unit:
        self._make_room(unit := self._alone.popleft())
        return unit

    def _make_room(self, unit: Unit) -> None:
        """Only the system of which this scenario speaks is awake: the others would take a share of the machine."""
        if namespace := self._namespace_of(unit):
            self._room.make_for(namespace)

    def _namespace_of(self, unit: Unit) -> str:
        profile = self._profiles.get(self._profile_of(unit))
        return profile.cluster.namespace if profile else ""

    def _profile_of(self, unit: Unit) -> str:
        return subject_of(self._runner.features[unit.feature]).profile

    def _send(self, worker: _Worker, unit: Unit | None) -> None:
        worker.unit, worker.told_to_end = unit, unit is None
        try:
            worker.channel.send(unit.key if unit else None)
        except OSError:
            return  # it has died; the next listening finds its end

    def _gone(self, worker: _Worker) -> None:
        """A process has ended: in good order, by a refusal of its own, or it was killed."""
        worker.process.join(_LAST_S)
        if worker.process.is_alive():
            worker.process.kill()
            worker.process.join()
        worker.channel.close()
        self._workers.remove(worker)
        self._console.forget(worker.number)
        self._idle = [each for each in self._idle if each is not worker]
        code = worker.process.exitcode
        if worker.ended and code == 0:
            if worker.unit is not None:
                self._drop_rest()  # the run's own hook failed, or the run was stopped: nothing more can be run
            return
        self._failed = True
        words = worker.take_held() + worker.console.take()
        if not worker.begun and code > 0:
            self._refuse(code, words)
        _say(words)
        self._lose(worker, f"signal {-code}" if code < 0 else f"exit code {code}")

    def _lose(self, worker: _Worker, how: str) -> None:
        words = f"Not judged: the process that ran this scenario has died ({how})."
        if worker.unit is None:
            _say(f"Worker {worker.number} has died ({how}).\n")
            return
        _, scenario = self._model(worker.unit)
        mark_lost(scenario, words)
        report_lost(self._config, scenario, words)
        self._console.lost(worker.number, scenario, words)
        if not worker.begun or self._config.stop:
            self._drop_rest()

    def _refuse(self, code: int, words: str) -> None:
        """A worker cannot run at all and has said why: so cannot the others, and one of them says it."""
        sys.stderr.write(words)
        self._kill_all()  # none of them has begun, or it will be found dead by the janitor
        raise SystemExit(code)

    def _drop_rest(self) -> None:
        self._beside.clear()
        self._lanes.clear()
        self._alone.clear()

    def _stop(self) -> None:
        """Ctrl-C: every worker ends its scenario in good order, evidence and clean-up first."""
        self._failed = True
        self._drop_rest()
        self._runner.abort(reason="KeyboardInterrupt")
        try:
            _say(f"\nStopping: what runs now is ended in good order. {ONCE_MORE}\n")
            self._end_all()
        except KeyboardInterrupt:
            with handled_by(lambda *_: None):  # there is no quicker way
                self._kill_all()
                for worker in (one for one in self._workers if one.unit):
                    _say(worker.take_held())
                    self._lose(worker, "a second signal; the janitor reverts its faults")

    def _end_all(self) -> None:
        for worker in self._workers:
            if worker.process.is_alive():
                os.kill(worker.process.pid, signal.SIGTERM)
        while self._workers:
            self._listen()

    def _kill_all(self) -> None:
        for worker in self._workers:
            worker.process.kill()
            worker.process.join()

    def _model(self, unit: Unit) -> tuple[Any, Any]:
        feature = self._runner.features[unit.feature]
        return feature, feature.walk_scenarios()[unit.scenario]


def _prepare_results() -> None:
    """One folder for all workers; that of an earlier run without a folder of its own is emptied here, once."""
    if RUN_DIR_VARIABLE not in os.environ:
        result_files.clear(results_dir())
        os.environ[RUN_DIR_VARIABLE] = str(reports_dir())


def _say(text: str) -> None:
    sys.stdout.write(text)
    sys.stdout.flush()


def _obstacle_to_workers(config: Any, team_hooks: set[str]) -> str:
    """Return why the scenarios must run in one process, or an empty string."""
    if formatters := single_process_formatters(config):
        return f'workers cannot share the output of the formatter "{formatters[0]}"'
    for thread in threading.enumerate():
        if thread is not threading.main_thread() and thread.name not in (RENEWAL, HEARTBEAT_THREAD):
            return f'your steps or hooks have started the thread "{thread.name}", which workers would not have'
    shared_hooks = ", ".join(sorted(team_hooks & SHARED_SETUP))
    if shared_hooks and DEFAULT_JOBS in config.userdata:
        return f"workers would repeat your {shared_hooks}. If that does no harm, pass --jobs 2"
    return ""
