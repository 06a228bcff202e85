"""Resolves and validates what the command line selects: feature files, tags and scenario names."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

from behave.configuration import Configuration
from behave.exception import ConfigError, InvalidFileLocationError, InvalidFilenameError
from behave.runner_util import collect_feature_locations
from behave.tag_expression.parser import TagExpressionError

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import UnreadableFeature, features_of, read_cached, read_unicode_text
from holdfast.base.feature_settings import use_language
from holdfast.base.paths import is_user_feature, workspace_dir
from holdfast.runner import workspace
from holdfast.runner.tags import expand_tag_aliases, tag_names_in_expressions, tags_in, validate_tags
lazy from holdfast.runner.reading import allure_plan, behave_settings, mistakes, names, tag_syntax, unrequested_faults


def prepare_behave_arguments(arguments: Sequence[str]) -> list[str]:
    """Return the arguments to pass to behave, with default options added and each --name as a regular expression.

    Raises Refusal for a selection that behave cannot parse.
    """
    prepared = list(_names_as_patterns([*workspace.with_absolute_paths(arguments)]))
    config = parse_behave_config(prepared)
    prepared = [*workspace.missing_options(config), *prepared]
    if unrequested_faults.FROM_HOLDFAST not in config.userdata:
        prepared = ["-D", unrequested_faults.FROM_HOLDFAST, *prepared]
    extra_patterns = names.extra_patterns(config.name, (feature for _, feature in features_of())) if config.name else []
    return [*prepared, *(f"--name={pattern}" for pattern in extra_patterns if pattern not in config.name)]


def parse_behave_config(arguments: Sequence[str]) -> Any:
    """Return the configuration that behave will have in the workspace with these arguments.

    Raises Refusal if they are invalid.
    """
    try:
        with contextlib.chdir(workspace_dir()):
            behave_settings.require_valid()
            config = expand_tag_aliases(Configuration([*arguments]))
            use_language(config.lang)
            return config
    except TagExpressionError as error:
        raise tag_syntax.invalid_expression_error(error) from error
    except re.error as error:
        problem = f'"{error.pattern!s}" is not a valid regular expression: {error.msg}.'
        raise Refusal(problem, "Escape a literal bracket with a backslash.", ExitCode.USAGE) from error
    except ConfigError as error:
        raise Refusal(f"behave cannot use its settings: {error}", "", ExitCode.USAGE) from error


def validate_arguments(arguments: Sequence[str]) -> None:
    """Raise Refusal for invalid tags, feature files or test plans, so that no cluster is created in vain."""
    config = parse_behave_config(arguments)
    if plan := allure_plan.plan_file():
        allure_plan.read_plan(plan)
    with contextlib.chdir(workspace_dir()):
        config.paths = workspace.resolve_feature_paths(config.paths)
        validate_config(config)


def validate_config(config: Any, *, shipped: bool = True) -> None:
    """Raise Refusal if a behave configuration, whose paths are resolved, has invalid tags or feature files.

    With `shipped=False`, the tags in the shipped features are not checked, which is faster.
    """
    expressions = tag_syntax.raw_expressions(config)
    tag_names_in_expressions(expressions)  # rejects a mix of syntaxes, which would be misread below
    try:
        features = _features_at(expand_tag_aliases(config))
    except TagExpressionError as error:
        raise tag_syntax.invalid_expression_error(error) from error
    validate_tags(expressions, named=features, shipped=shipped, harmless=_is_harmless(features, config))


def _is_harmless(features: Iterable[tuple[Path, Any]], config: Any) -> bool:
    """Return whether the tags select at least one scenario, and none that injects a fault."""
    selected = []
    for _, feature in features:
        for scenario in feature.walk_scenarios():
            if scenario.should_run_with_tags(config.tag_expression):
                selected.append(scenario.effective_tags)
    return bool(selected) and not any(tags & {"disruptive", "destructive"} for tags in selected)


def named_features(arguments: Sequence[str]) -> list[tuple[Path, Any]]:
    """Return (file, parsed feature) for the paths in these arguments. Raise Refusal if they are invalid.

    The features are cached, so do not modify them.
    """
    config = parse_behave_config(arguments)
    with contextlib.chdir(workspace_dir()):
        config.paths = workspace.resolve_feature_paths(config.paths)
        return _features_at(config)


def _features_at(config: Any) -> list[tuple[Path, Any]]:
    """Return (file, parsed feature) for each feature file under the configuration's paths."""
    files = dict.fromkeys(Path(location.filename).absolute() for location in locations(config, lambda _: None))
    return [(file, feature) for file in files if (feature := read_cached(file, config.lang))]


def extend_name_filter(config: Any, features: Iterable[Any]) -> None:
    """Make --name also match the names shown in the report, such as "Rows (2)", and the steps of faults."""
    if config.name:
        config.name_re = config.build_name_re([*config.name, *names.extra_patterns(config.name, features)])


def locations(config: Any, write: Callable[[str], object]) -> list[Any]:
    """Return the feature locations to run. Raise Refusal for an invalid file, unless the tags cannot select it.

    Locations in one file are kept together. Otherwise behave would run the file twice, and the later result would hide
    the earlier one. To start sooner, a run leaves out the shipped files of which it would run and show nothing.
    """
    by_file: dict[Path, list[Any]] = {}
    for location in _collect_locations(config.paths):
        if not config.exclude(location):
            same_file = by_file.setdefault(Path(location.filename).resolve(), [])
            location.filename = same_file[0].filename if same_file else location.filename
            same_file.append(location)
    selected, features = [], []
    for file_locations in by_file.values():
        file = Path(file_locations[0].filename).absolute()
        try:
            feature = read_cached(file, config.lang)
        except UnreadableFeature as error:
            if may_be_selected(file, config):
                remedy = "Fix the file, or select files or tags that exclude it."
                raise Refusal(str(error), remedy, ExitCode.USAGE) from error
            write(f"{error} The file is left out, because it has none of the selected tags.\n")
            continue
        is_selectable = may_be_selected(file, config)
        if is_selectable or is_user_feature(file) or config.show_skipped or config.dry_run:
            selected += file_locations
        if feature and is_selectable:
            features.append(feature)
    mistakes.raise_if_any(mistakes.find_structure_errors(features))
    return selected


def may_be_selected(file: Path, config: Any) -> bool:
    """Return whether --tags might select a scenario in this file, which need not be valid Gherkin.

    It is False only if the expression has no "not" and the file's tags do not satisfy it.
    """
    if re.search(r"\bnot\b", " ".join(tag_syntax.expressions_of(config))):
        return True
    try:
        text = read_unicode_text(file, errors="replace")
    except OSError:
        return True
    tags = set(re.findall(r"@([^\s@]+)", text))
    with contextlib.suppress(UnreadableFeature):  # parsing adds implied tags, which are not in the text
        if feature := read_cached(file, config.lang):
            tags.update(tags_in(feature))
    has_placeholder = any("<" in tag for tag in tags)  # filled by the rows of an outline
    return has_placeholder or any(map(config.tag_expression.check, (tags, tags - {"nightly"})))


def _collect_locations(paths: Sequence[str]) -> list[Any]:
    """Return the feature locations under these paths. Raise Refusal if a path is missing or invalid."""
    try:
        return list(collect_feature_locations(paths))
    except (FileNotFoundError, InvalidFilenameError, InvalidFileLocationError) as error:
        remedy = f"Name a .feature file or a folder, relative to {Path.cwd()}."
        raise Refusal(f"There is no feature at {error}.", remedy, ExitCode.USAGE) from error


def _names_as_patterns(arguments: Sequence[str]) -> Iterator[str]:
    """Yield the arguments, with each --name value escaped unless it is a valid regular expression."""
    for previous, argument in zip(["", *arguments], arguments, strict=False):
        if previous in ("--name", "-n"):
            yield _escape_if_invalid(argument)
        elif option := re.match(r"--name=|-n(?=.)", argument):
            yield option[0] + _escape_if_invalid(argument.removeprefix(option[0]))
        else:
            yield argument


def _escape_if_invalid(name: str) -> str:
    """Return a name unchanged if it is a valid regular expression, and escaped otherwise."""
    try:
        re.compile(name)
    except re.error:
        return re.escape(name)
    return name
