"""Fits holdfast's formatter in with the formatters that a team has configured.

Allure has one plugin manager for each process, so a second Allure listener would crash or write every result twice.
holdfast therefore takes the place of allure-behave's formatter and hooks, and exports its results to their folders.
"""

from __future__ import annotations

import inspect
import sys
from itertools import zip_longest
from pathlib import Path
from typing import Any

import allure_commons
from allure_behave.formatter import AllureFormatter
from allure_behave.hooks import HOOKS, AllureHooks
from allure_commons.logger import AllureFileLogger
from behave.formatter._registry import select_formatter_class
from behave.formatter.base import StreamOpener

from holdfast.base.errors import ExitCode, Refusal
from holdfast.report.formatter import HoldfastFormatter
from holdfast.report.masked_stream import MaskedOutput
from holdfast.runner.workspace import FORMATTER

_DEFAULT_ALLURE_FOLDER = "allure-results"


def allure_folders(config: Any) -> list[Path]:
    """Return the output folder of each allure-behave formatter in behave's configuration."""
    folders = []
    for name, output in _with_outputs(config):
        if select_formatter_class(name) is AllureFormatter:
            folders.append(Path(output.name or _DEFAULT_ALLURE_FOLDER))
    return folders


def single_process_formatters(config: Any) -> list[str]:
    """Return the formatters that write one file or one JSON document, which several workers cannot share."""
    names = []
    for name, output in _with_outputs(config):
        writes_allure = issubclass(select_formatter_class(name), AllureFormatter)
        if not writes_allure and (output.name or name.startswith("json")):
            names.append(name)
    return names


def put_holdfast_first(config: Any) -> None:
    """Make holdfast's formatter the first one, so that all others get redacted messages, and remove allure-behave's.

    Raises Refusal for a team's subclass of AllureFormatter.
    """
    holdfast_formatters, subclasses, others = [], [], []
    for name, output in _with_outputs(config):
        formatter = select_formatter_class(name)
        if issubclass(formatter, HoldfastFormatter):
            holdfast_formatters.append((name, output))
        elif not issubclass(formatter, AllureFormatter):
            others.append((name, output))
        elif formatter is not AllureFormatter:
            subclasses.append(formatter)
    if subclasses:
        place = f"{inspect.getfile(subclasses[0])}: {subclasses[0].__name__}"
        problem = f"{place} would write Allure results without masking secrets."
        raise Refusal(problem, f"Derive it from {FORMATTER} instead of AllureFormatter.", ExitCode.USAGE)
    # A team's subclass of HoldfastFormatter wins over the class itself.
    holdfast_formatters.sort(key=lambda pair: select_formatter_class(pair[0]) is HoldfastFormatter)
    first = holdfast_formatters[0] if holdfast_formatters else (FORMATTER, StreamOpener("reports/results"))
    config.format = [name for name, _ in (first, *others)]
    config.outputs = [first[1], *(MaskedOutput(output) for _, output in others)]


def remove_allure_hooks(environment: dict[str, Any]) -> list[Path]:
    """Undo a call of `allure_report()` in the globals of environment.py, and return the folder that it named."""
    installed = set()
    for name in HOOKS:
        hook = environment.get(name)
        if getattr(hook, "__module__", "") != AllureHooks.__module__:
            continue
        if inspect.ismethod(hook):
            installed.add(environment.pop(name).__self__)
        else:  # allure-behave has wrapped a hook that existed already
            wrapped = inspect.getclosurevars(environment[name]).nonlocals
            environment[name] = wrapped["original"]
            installed.add(wrapped["allured"].__self__)
    folders = []
    for allure_hooks in installed:
        for plugin in allure_hooks.plugins:
            allure_commons.plugin_manager.unregister(plugin)
            if isinstance(plugin, AllureFileLogger):
                folders.append(plugin._report_dir)
    return folders


def _with_outputs(config: Any) -> list[tuple[str, Any]]:
    """Pair each formatter's name with its output, as behave does: a formatter without an output prints."""
    names = [name for name in config.format or () if name != "help"]
    return list(zip_longest(names, config.outputs[: len(names)], fillvalue=StreamOpener(stream=sys.stdout)))
