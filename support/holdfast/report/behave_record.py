"""Records a run of plain `behave`, and ends any run's record according to its exit code."""

from __future__ import annotations

import errno
import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import wraps
from pathlib import Path
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.interrupts import CALLER_VARIABLE
from holdfast.base.os_errors import refusal_for
from holdfast.base.terminal import write
from holdfast.facts import folders
from holdfast.facts.commands import read_commands
from holdfast.report import result_files, run_record
from holdfast.report.dead_workers import report_run_failure
from holdfast.report.run_record import RunRecord
lazy from holdfast.report.attempts import read_failed_results

# Keys for behave's -D.
ONLY_FAILED_KEY = "only_failed"  # the run continues the one in HOLDFAST_RUN_DIR
FINISHED_IDS_KEY = "done"  # in a runner pod: the comma-separated ids of the scenarios that a lost pod had finished

_WRITE_ERRORS = (errno.ENOSPC, errno.EDQUOT, errno.EACCES, errno.EROFS, errno.EEXIST, errno.ENOTDIR)
_recorded_by_parent = False  # forked workers inherit it


def recorded(run: Callable[[Any], bool]) -> Callable[[Any], bool]:
    """Decorate the method `run` of a behave runner, so that the run is recorded from its first moment."""

    @wraps(run)
    def run_and_record(runner: Any) -> bool:
        with errors_as_exit_codes(), recording(runner.config) as record:
            if record is None:
                return run(runner)
            try:
                failed = run(runner)
            except SystemExit as ending:
                if isinstance(ending.__cause__, Refusal):
                    record.end_without_results(run_record.refusal_message(ending.__cause__))
                else:
                    end(record, runner.config, ending.code if isinstance(ending.code, int) else 1)
                raise
            end(record, runner.config, int(failed))
            return failed

    return run_and_record


@contextmanager
def recording(config: Any, *, junit: bool = True) -> Iterator[RunRecord | None]:
    """Begin the record of a behave run. Yield None in a dry run, or if the run is being recorded already."""
    global _recorded_by_parent
    _recorded_by_parent |= CALLER_VARIABLE in os.environ or FINISHED_IDS_KEY in config.userdata
    if config.dry_run or _recorded_by_parent or run_record.current():
        yield None
        return
    run_dir = folders.results_dir().parent
    with run_record.recording(run_dir) as record:
        if junit and config.junit:
            record.junit_files = {Path(config.junit_directory, folders.JUNIT_FILE).absolute()}
        folders.require_writable_results_dir()
        if not config.userdata.getbool(ONLY_FAILED_KEY):
            result_files.clear(run_dir / "results")
        record.publish_unfinished()
        record.use_folder(run_dir)
        yield record


def end(record: RunRecord, config: Any, code: int, explanation: str = "See the console output.") -> None:
    """End a run's record after behave has exited with this code. A run that has failed always gets a red result."""
    assert record.folder is not None
    results = record.folder / "results"
    if code == ExitCode.NO_DISK_SPACE:  # results are missing, so the run stays unfinished
        return
    if not folders.has_results(record.folder):
        if code == ExitCode.OK:  # the run has passed without holdfast's formatter, so JUnit must not show an error
            while record.junit_files:
                record.junit_files.pop().unlink(missing_ok=True)
        record.end_without_results(no_results_message(code))
        return
    if code not in (ExitCode.OK, ExitCode.NOTHING_RUN) and not read_failed_results(results):
        failed_commands = [str(command) for command in read_commands(results) if command.outcome != "succeeded"]
        message = " ".join(failed_commands) or f"The run failed with exit code {code}.\n{explanation}"
        report_run_failure(config, results, message)
    record.end()


def no_results_message(code: int) -> str:
    """Return what the summary and the chat say about a run that has ended without usable results."""
    if code == ExitCode.NO_DISK_SPACE:
        return "The run has not finished, because the disk is full."
    return f"Nothing was checked: the tests ended with exit code {code}."


@contextmanager
def errors_as_exit_codes() -> Iterator[None]:
    """Print an expected error in one line and exit with its code. behave would print a traceback, and exit with 1."""
    try:
        yield
    except KeyboardInterrupt:
        write(sys.stderr, "Interrupted. You can run the same command again.\n")
        raise SystemExit(int(ExitCode.INTERRUPTED)) from None
    except BrokenPipeError:
        raise SystemExit(int(ExitCode.UNREAD)) from None
    except (Refusal, OSError) as error:
        if isinstance(error, OSError) and error.errno not in _WRITE_ERRORS:
            raise  # such as from a team's step file, where the traceback shows the line
        refusal = refusal_for(error) if isinstance(error, OSError) else error
        write(sys.stderr, f"{refusal}\n")
        raise SystemExit(int(refusal.exit_code)) from None
