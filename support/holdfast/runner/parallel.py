"""Runs behave's scenarios in several processes: `behave --runner=holdfast.runner.parallel:ParallelRunner --jobs 2`.

The parent loads features, hooks and steps, and then forks the workers. Each worker runs `before_all` and `after_all`
itself, so it inherits no connection and no thread. All share one results folder. The parent assigns the scenarios,
prints each scenario's output in one piece, and builds the summary and the exit code from the workers' messages.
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

from holdfast.base.interrupts import SECOND_INTERRUPT_HINT, handle_signals, raise_keyboard_interrupt
from holdfast.base.terminal import HEARTBEAT_THREAD, write
from holdfast.kube.authentication import RENEWAL_THREAD
from holdfast.report.child_output import redacted_descriptor
from holdfast.report.dead_workers import report_lost_scenario
from holdfast.runner.console.workers import WorkersConsole
from holdfast.runner.empty_run_guard import NothingRunGuard
from holdfast.runner.feature_targets import target_of_feature
from holdfast.runner.formatter_setup import single_process_formatters
from holdfast.runner.lanes import Lanes, parallel_capacity, plan_lanes
from holdfast.runner.order import DEFAULT_JOBS, RunOrder, WorkUnit, is_scenario_selected, plan_run_order, seed_from
from holdfast.runner.platform_choice import PlatformChoice, choose_and_export
from holdfast.runner.runner import HoldfastRunner
from holdfast.runner.team_hooks import SHARED_SETUP
from holdfast.runner.transfer import mark_lost, unpack
from holdfast.runner.worker import WorkerOutput, run_worker

_FORK = multiprocessing.get_context("fork")
# How long a worker may take to exit after its last message. Calls in its threads have their own timeouts.
_EXIT_TIMEOUT_S = 60.0


@dataclass(slots=True)
class _Worker:
    """The parent's record of one worker process."""

    number: int
    channel: Connection
    console: WorkerOutput
    unit: WorkUnit | None  # the scenario that it is running
    deferred_output: str = ""  # of a failed scenario; held back while other workers print too
    begun: bool = False
    told_to_end: bool = False
    ended: bool = False
    shared_lease: bool = False  # whether other workers injected faults meanwhile; their exit releases its Lease too
    process: Any = None

    def take_deferred_output(self) -> str:
        """Return the output that was held back, and clear it."""
        text, self.deferred_output = self.deferred_output, ""
        return text


class ParallelRunner(HoldfastRunner):
    """A behave runner that runs scenarios in worker processes. The parent keeps no connection open meanwhile."""

    def run_all(self) -> bool:
        """Run the selected scenarios, in workers if possible. Return whether the run failed."""
        if self._why_one_process:
            _print_and_flush(f"Running in one process, in the order of the files, because {self._why_one_process}.\n")
            return super().run_all()
        order = plan_run_order(self.features, self.config, seed_from())
        if not (order.parallel or order.serial):
            return self._run_nothing()
        # Choose the platform once, here: the kubeconfig may change before the last worker reads it.
        platform_choice = choose_and_export(lambda line: _print_and_flush(f"{line}\n"))
        pool = _WorkerPool(self, order, platform_choice)
        failed = pool.run()
        self._run_reporters()
        return failed

    def run(self) -> bool:
        """Run behave, undo any redirection of the output afterwards, and return whether the run failed."""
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

    def work(self, worker: _Worker, channel: Connection, inherited_pipes: Sequence[Connection]) -> None:
        """Run scenarios in a forked worker process, after closing the pipes that it has inherited from the parent."""
        for other in inherited_pipes:
            other.close()  # otherwise a worker would not notice when the parent dies
        self.config.outputs, self.config.format = self._outputs, self._formats
        assert worker.unit is not None
        run_worker(self, worker.number, channel, worker.console, worker.unit.key)

    def _run_nothing(self) -> bool:
        """Handle an empty selection.

        `before_all` still runs, because it may report the cause, such as an unknown tag.
        """
        failed = super().run_all()
        NothingRunGuard(self.config).end()
        return failed

    def _run_reporters(self) -> None:
        """Pass the workers' results to behave's reporters, which write the summary and the JUnit file."""
        reporters = [*self.config.reporters, NothingRunGuard(self.config)]
        for feature in self.features:
            for scenario in feature.walk_scenarios():
                if not is_scenario_selected(scenario, self.config) and not scenario.status.is_final():
                    scenario.mark_skipped()
            for reporter in reporters:
                reporter.feature(feature)
        for reporter in reporters:
            reporter.end()


class _WorkerPool:
    """The worker processes of a run, and the queues of scenarios that remain.

    The queues run in this order: `_parallel` has the non-disruptive scenarios, `_lanes` the disruptive ones of profiles
    that are independent of each other, and `_serial` those that must run alone.
    """

    def __init__(self, runner: ParallelRunner, order: RunOrder, platform_choice: PlatformChoice) -> None:
        self._runner, self._config = runner, runner.config
        self._profiles = platform_choice.profiles
        self._scheduler = platform_choice.hooks.scheduler(platform_choice.profiles)
        self._parallel, self._serial = deque(order.parallel), deque(order.serial)
        self._jobs = max(1, int(self._config.jobs))
        self._workers: list[_Worker] = []
        self._idle: list[_Worker] = []
        self._failed = self._header_printed = False
        self._full_disk: OSError | None = None
        self._last_worker_number = 0
        self._max_workers = 1 if not order.parallel else min(self._jobs, len(order.parallel))
        self._order, self._platform_choice, self._lanes = order, platform_choice, Lanes()
        total = sum(map(self._has_target, [*order.parallel, *order.serial]))
        self._console = WorkersConsole(self._config, total, shown=runner.has_console)

    def _plan(self) -> None:
        """Move the disruptive scenarios of independent profiles into parallel queues, and print the run's plan."""
        profile_by_unit = {unit: self._profile_of(unit) for unit in filter(self._has_target, self._serial)}
        self._lanes = plan_lanes(
            profile_by_unit, self._profiles, lambda: min(self._jobs, parallel_capacity(self._platform_choice.cluster))
        )
        self._serial = deque(unit for unit in self._serial if unit not in self._lanes)
        parallel, serial = (list(filter(self._has_target, units)) for units in (self._parallel, self._serial))
        order = RunOrder(self._order.seed, parallel, serial, len(self._lanes))
        worker_count = max(self._max_workers, self._lanes.concurrency)
        _print_and_flush(f"{order}; {worker_count} workers.\n" if worker_count > 1 else f"{order}; one worker.\n")

    def _has_target(self, unit: WorkUnit) -> bool:
        """Return whether a profile of this run covers the scenario's feature."""
        return not target_of_feature(self._runner.features[unit.feature]).skip_reason

    def run(self) -> bool:
        """Run all queued scenarios, and return whether any failed."""
        for thread in threading.enumerate():
            if thread.name == RENEWAL_THREAD:  # a credential plugin may be at work in the background
                thread.join()
        if threading.active_count() != 1:
            raise RuntimeError(f"threads before the workers were forked: {threading.enumerate()}")
        with self._console.opened(), handle_signals(raise_keyboard_interrupt):
            try:
                self._plan()
                self._reserve_host_early()
                while self._start_workers():
                    self._poll_workers()
            except KeyboardInterrupt:
                self._handle_interrupt()
            finally:
                self._dismiss_workers()
                self._scheduler.release_capacity()
        if self._full_disk:
            raise self._full_disk
        return self._failed

    def _reserve_host_early(self) -> None:
        """If only one system is tested and it has serial scenarios, give it the whole host from the start."""
        units = filter(self._has_target, [*self._parallel, *self._serial])
        if self._serial and not self._lanes and len({self._namespace_of(unit) for unit in units}) == 1:
            self._reserve_host(self._serial[0])

    def _start_workers(self) -> bool:
        """Start as many workers as the queues allow, and return whether any worker is running."""
        while self._parallel and len(self._workers) < self._max_workers:
            self._fork_worker(self._parallel.popleft())
        while (
            self._lanes_may_start() and len(self._workers) < self._lanes.concurrency and (unit := self._next_in_lane())
        ):
            self._fork_worker(unit)
        if not self._workers and self._serial:
            self._fork_worker(self._next_serial())
        return bool(self._workers)

    def _fork_worker(self, unit: WorkUnit) -> None:
        """Fork a worker that begins with this scenario."""
        parent_end, worker_end = _FORK.Pipe()
        self._last_worker_number += 1
        with self._console.forking(self._last_worker_number) as events:
            worker = _Worker(self._last_worker_number, parent_end, WorkerOutput(events), unit)
            self._workers.append(worker)
            channels = [other.channel for other in self._workers]
            worker.process = _FORK.Process(target=self._runner.work, args=(worker, worker_end, channels))
            worker.process.start()
        worker_end.close()

    def _poll_workers(self) -> None:
        """Wait for the workers' messages and handle them. Then update the console, and assign work to idle workers."""
        ready = wait([worker.channel for worker in self._workers], self._console.poll_interval_s)
        for worker in [other for other in self._workers if other.channel in ready]:
            try:
                self._handle_message(worker, *worker.channel.recv())
            except EOFError, OSError:
                self._reap_worker(worker)
        if not self._console.show_new_events():  # as after `| head`: what runs now is the last
            self._runner.pipe_closed = self._failed = True
            self._clear_queues()
        self._assign_work()

    def _handle_message(self, worker: _Worker, kind: str, *payload: Any) -> None:
        """Handle a worker's message: "begun", "red" (a step failed), "done" (a scenario), "disk full" or "ended"."""
        if kind == "begun":
            worker.begun = True
            if not self._header_printed:  # every worker prints the same header
                _print_and_flush(payload[0])
            self._header_printed = True
        elif kind == "red":
            worker.deferred_output = payload[0]
            if len(self._running_units()) == 1:
                _print_and_flush(worker.take_deferred_output())
        elif kind == "done":
            _, state, output = payload
            assert worker.unit is not None
            has_target = self._has_target(worker.unit)  # the others were reported as skipped at the start
            self._record_result(worker, state)
            if has_target:
                _print_and_flush(worker.take_deferred_output() + output)
        elif kind == "disk full":
            self._full_disk = payload[0]
            self._clear_queues()
        else:
            failed, output = payload
            worker.ended = True
            self._failed |= failed
            _print_and_flush(output)

    def _record_result(self, worker: _Worker, state: dict[str, Any]) -> None:
        """Copy a finished scenario's result into the parent's model, and mark its worker as idle."""
        assert worker.unit is not None
        feature, scenario = self._find_scenario(worker.unit)
        unpack(feature, scenario, state)
        undefined = [step for step in scenario.all_steps if step.status.name == "undefined"]
        self._runner.undefined_steps.extend(undefined)
        if worker.unit in self._lanes:
            for other in self._workers:
                other.shared_lease = True
        worker.unit = None
        self._idle.append(worker)
        failed = scenario.status.has_failed() or bool(state["around"])
        self._failed |= failed
        if failed and self._config.stop:
            self._clear_queues()

    def _assign_work(self) -> None:
        """Give each idle worker a scenario, or tell it to exit.

        Serial scenarios wait until only one worker is left.
        """
        while self._idle:
            staying = [worker for worker in self._workers if not worker.told_to_end]
            if self._parallel:
                self._send(self._idle.pop(), self._parallel.popleft())
            elif self._lanes or any(unit in self._lanes for unit in self._running_units()):
                # Idle ones wait: all workers share the run's Lease, and one that ends releases it.
                if not (self._lanes_may_start() and (unit := self._next_in_lane())):
                    return
                self._send(self._idle.pop(), unit)
            elif len(staying) > 1 or not self._serial or self._idle[-1].shared_lease:
                self._send(self._idle.pop(), None)
            elif len(self._workers) == 1:
                self._send(self._idle.pop(), self._next_serial())
            else:
                return

    def _running_units(self) -> list[WorkUnit]:
        """Return the scenarios that the workers are running now."""
        return [worker.unit for worker in self._workers if worker.unit]

    def _lanes_may_start(self) -> bool:
        """Return whether the disruptive scenarios of independent profiles may start.

        They wait until all non-disruptive scenarios have finished, because their faults would disturb those.
        """
        return not self._parallel and all(unit in self._lanes for unit in self._running_units())

    def _next_in_lane(self) -> WorkUnit | None:
        """Pop a disruptive scenario that can run in parallel now, and reserve host capacity.

        Return None if none can.
        """
        if unit := self._lanes.pop_next(self._running_units()):
            namespaces: list[str] = []
            for name in self._lanes.profiles:
                namespaces += self._profiles[name].namespaces
            self._scheduler.reserve_for(*namespaces)
        return unit

    def _next_serial(self) -> WorkUnit:
        """Pop the next scenario that must run alone, and reserve the host's capacity for its system."""
        unit = self._serial.popleft()
        self._reserve_host(unit)
        return unit

    def _reserve_host(self, unit: WorkUnit) -> None:
        """On a lab cluster, pause all systems except the one that this scenario tests, to free up the host."""
        if profile := self._profiles.get(self._profile_of(unit)):
            self._scheduler.reserve_for(*profile.namespaces)

    def _namespace_of(self, unit: WorkUnit) -> str:
        """Return the namespace that a scenario tests, or "" if it has no profile."""
        profile = self._profiles.get(self._profile_of(unit))
        return profile.cluster.namespace if profile else ""

    def _profile_of(self, unit: WorkUnit) -> str:
        """Return the name of the profile that a scenario runs with."""
        return target_of_feature(self._runner.features[unit.feature]).profile

    def _send(self, worker: _Worker, unit: WorkUnit | None) -> None:
        """Send a worker its next scenario, or None to make it exit."""
        worker.unit, worker.told_to_end = unit, unit is None
        try:
            worker.channel.send(unit.key if unit else None)
        except OSError:
            return  # the worker has died, which the next poll detects

    def _reap_worker(self, worker: _Worker) -> None:
        """Reap a worker that has closed its pipe, whether it finished normally, could not start, or was killed."""
        worker.process.join(_EXIT_TIMEOUT_S)
        if worker.process.is_alive():
            worker.process.kill()
            worker.process.join()
        worker.channel.close()
        self._workers.remove(worker)
        self._console.remove_worker(worker.number)
        self._idle = [other for other in self._idle if other is not worker]
        code = worker.process.exitcode
        if worker.ended and code == 0:
            if worker.unit is not None:
                self._clear_queues()  # the run's own hook failed, or the run was stopped: nothing more can be run
            return
        self._failed = True
        if self._full_disk:
            return
        output = worker.take_deferred_output() + worker.console.read_and_clear()
        if not worker.begun and code > 0:
            self._exit_on_startup_failure(code, output)
        _print_and_flush(output)
        self._report_dead_worker(worker, f"signal {-code}" if code < 0 else f"exit code {code}")

    def _report_dead_worker(self, worker: _Worker, cause: str) -> None:
        """Report that a worker has died, and record its scenario as inconclusive."""
        message = f"Inconclusive: the process that ran this scenario has died ({cause})."
        if worker.unit is None:
            _print_and_flush(f"Worker {worker.number} has died ({cause}).\n")
            return
        _, scenario = self._find_scenario(worker.unit)
        mark_lost(scenario, message)
        report_lost_scenario(self._config, scenario, message)
        self._console.show_lost_scenario(worker.number, scenario, message)
        if not worker.begun or self._config.stop:
            self._clear_queues()

    def _exit_on_startup_failure(self, code: int, output: str) -> None:
        """Print the output of a worker that could not start, and exit with its code. The others would fail alike."""
        sys.stderr.write(output)
        self._kill_workers()  # if one has started after all, the janitor reverts its faults
        raise SystemExit(code)

    def _clear_queues(self) -> None:
        """Empty the queues, so that no other scenario starts."""
        self._parallel.clear()
        self._lanes.clear()
        self._serial.clear()

    def _handle_interrupt(self) -> None:
        """Handle Ctrl-C: let every worker clean up its scenario and exit. A second Ctrl-C kills them."""
        self._failed = True
        self._clear_queues()
        self._runner.abort(reason="KeyboardInterrupt")
        try:
            _print_and_flush(f"\nStopping: the running scenarios are being cleaned up. {SECOND_INTERRUPT_HINT}\n")
            self._terminate_workers()
        except KeyboardInterrupt:
            with handle_signals(lambda *_: None):  # there is no quicker way
                self._kill_workers()
                for worker in (other for other in self._workers if other.unit):
                    _print_and_flush(worker.take_deferred_output())
                    self._report_dead_worker(worker, "a second signal; the janitor reverts its faults")

    def _terminate_workers(self) -> None:
        """Send SIGTERM to every worker, and wait until all have exited."""
        for worker in self._workers:
            if worker.process.is_alive():
                os.kill(worker.process.pid, signal.SIGTERM)
        while self._workers:
            self._poll_workers()

    def _dismiss_workers(self) -> None:
        """Make the workers that an error has left behind clean up and exit. They would wait for work forever."""
        for worker in self._workers:
            worker.channel.close()
            if worker.process:
                worker.process.terminate()

    def _kill_workers(self) -> None:
        for worker in self._workers:
            worker.process.kill()
            worker.process.join()

    def _find_scenario(self, unit: WorkUnit) -> tuple[Any, Any]:
        """Return behave's feature and scenario objects for a unit of work."""
        feature = self._runner.features[unit.feature]
        return feature, feature.walk_scenarios()[unit.scenario]


def _print_and_flush(text: str) -> None:
    write(sys.stdout, text)  # if nobody reads it any more, the workers must still be stopped


def _obstacle_to_workers(config: Any, team_hooks: set[str]) -> str:
    """Return why the scenarios must run in one process, or an empty string."""
    if formatters := single_process_formatters(config):
        return f'workers cannot share the output of the formatter "{formatters[0]}"'
    for thread in threading.enumerate():
        if thread is not threading.main_thread() and thread.name not in (RENEWAL_THREAD, HEARTBEAT_THREAD):
            return f'your steps or hooks have started the thread "{thread.name}", which workers would not have'
    shared_hooks = ", ".join(sorted(team_hooks & SHARED_SETUP))
    if shared_hooks and DEFAULT_JOBS in config.userdata:
        return f"workers would repeat your {shared_hooks}. If that does no harm, pass --jobs 2"
    return ""
