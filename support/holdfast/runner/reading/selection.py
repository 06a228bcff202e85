"""What the command line chooses: files, each once and readable, and scenarios by name."""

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
from holdfast.base.feature_files import Unreadable, features_of, shared, teams_topics, text_of
from holdfast.base.feature_settings import use_language
from holdfast.base.paths import is_own, workspace_dir
from holdfast.base.releases import moved_feature
from holdfast.base.topics import ALL
from holdfast.report.labels import name_of
from holdfast.runner import workspace
from holdfast.runner.earlier_selections import fits
from holdfast.runner.order import harm_of
from holdfast.runner.reading import mistakes, tag_syntax
from holdfast.runner.shared_faults import renamed
from holdfast.runner.tags import refuse_unknown_tags, spelt_out, tags_in, words_of_selection


def checked(arguments: Sequence[str]) -> list[str]:
    """The arguments for behave, with names as patterns. Raises Refusal for a selection that behave cannot read."""
    words = list(_names_as_patterns([*workspace.from_here(arguments)]))
    config = settings_of(words)
    words = [*workspace.missing_options(config), *words]
    rows = _shown_as(config.name, (feature for _, feature in features_of())) if config.name else []
    return [*words, *(f"--name={pattern}" for pattern in rows if pattern not in config.name)]


def settings_of(arguments: Sequence[str]) -> Any:
    """behave's settings with these arguments, as it will have them in the workspace. Raises Refusal."""
    try:
        with contextlib.chdir(workspace_dir()):
            config = spelt_out(Configuration([*arguments]))
            use_language(config.lang)
            choose_as_reported(config, ())
            return config
    except TagExpressionError as error:
        raise tag_syntax.unreadable(error) from error
    except re.error as error:
        sentence = f'"{error.pattern!s}" is no regular expression: {error.msg}.'
        raise Refusal(sentence, "Write a backslash before a bracket that stands for itself.", ExitCode.USAGE) from error
    except ConfigError as error:
        raise Refusal(f"behave cannot use its settings: {error}", "", ExitCode.USAGE) from error


def refuse_mistakes(arguments: Sequence[str]) -> None:
    """Raises Refusal for what behave would refuse first with these arguments, before a cluster is made for it."""
    config = settings_of(arguments)
    with contextlib.chdir(workspace_dir()):
        config.paths = workspace.places(config.paths)
        refuse_mistakes_of(config)


def refuse_mistakes_of(config: Any, *, shipped: bool = True) -> None:
    """The same for settings whose paths are resolved."""
    expressions = tag_syntax.as_written(config)
    words_of_selection(expressions)  # rejects a mix of syntaxes, which would be misread below
    try:
        features = _features_at(spelt_out(config))
    except TagExpressionError as error:
        raise tag_syntax.unreadable(error) from error
    refuse_unknown_tags(expressions, named=features, shipped=shipped, harmless=_is_harmless(features, config))


def _is_harmless(features: Iterable[tuple[Path, Any]], config: Any) -> bool:
    """Return whether the tags select at least one scenario, and none that injects a fault."""
    selected = []
    for _, feature in features:
        for scenario in feature.walk_scenarios():
            if scenario.should_run_with_tags(config.tag_expression):
                selected.append(scenario.effective_tags)
    return bool(selected) and not any(tags & {"disruptive", "destructive"} for tags in selected)


def named_features(arguments: Sequence[str]) -> list[tuple[Path, Any]]:
    """The `shared` features that the paths among these arguments stand for, with their files. Raises Refusal."""
    config = settings_of(arguments)
    with contextlib.chdir(workspace_dir()):
        config.paths = workspace.places(config.paths)
        return _features_at(config)


def _features_at(config: Any) -> list[tuple[Path, Any]]:
    files = dict.fromkeys(Path(one.filename).absolute() for one in locations(config, lambda _: None))
    return [(file, feature) for file in files if (feature := shared(file, config.lang))]


def choose_as_reported(config: Any, features: Iterable[Any]) -> None:
    """Lets --name choose scenarios also by the names that results have, such as "Rows (2)", and by earlier names."""
    if config.name:
        config.name_re = config.build_name_re([*config.name, *_shown_as(config.name, features), *renamed(config.name)])


def locations(config: Any, say: Callable[[str], object]) -> list[Any]:
    """The places to run. A file with mistakes refuses the run, unless nothing in it can have been asked for.

    Those of one file stand together: behave would else run it twice, and the later result would hide the earlier.
    """
    by_file: dict[Path, list[Any]] = {}
    for location in _named(config.paths):
        if not config.exclude(location):
            same = by_file.setdefault(Path(location.filename).resolve(), [])
            location.filename = same[0].filename if same else location.filename
            same.append(location)
    found, features = [], []
    for places in by_file.values():
        file = Path(places[0].filename).absolute()
        try:
            feature = shared(file, config.lang)
        except Unreadable as why:
            if may_be_meant(file, config):
                remedy = "Mend it, or name the files or tags to run without it."
                raise Refusal(str(why), remedy, ExitCode.USAGE) from why
            say(f"{why} It is left out: none of the chosen tags is in it.\n")
            continue
        found += places
        features += [feature] if feature and may_be_meant(file, config) else []
    mistakes.refuse(mistakes.of_form(features))
    words = [] if all(map(is_own, by_file)) else re.findall(r"[\w.-]+", str(config.tags))
    for topic in sorted(one for one in teams_topics() if one in words and ALL + one not in words):
        say(f"Your own features have @{topic}, so it means only those. @{ALL}{topic} means the shipped ones, too.\n")
    return found


def may_be_meant(file: Path, config: Any) -> bool:
    """Certain is only that a selection without "not" finds nothing where none of its tags stands."""
    if re.search(r"\bnot\b", " ".join(tag_syntax.expressions_of(config))):
        return True
    try:
        text = text_of(file, errors="replace")
    except OSError:
        return True
    written = set(re.findall(r"@([^\s@]+)", text))
    with contextlib.suppress(Unreadable):  # not every tag stands in the text
        written.update(tags_in(feature) if (feature := shared(file, config.lang)) else ())
    templates = any("<" in tag for tag in written)  # filled by the rows of an outline
    return templates or any(map(config.tag_expression.check, (written, written - {"nightly"})))


def _named(paths: Sequence[str]) -> list[Any]:
    try:
        return list(collect_feature_locations(paths))
    except (FileNotFoundError, InvalidFilenameError, InvalidFileLocationError) as error:
        remedy = f"{moved_feature(str(error))}Name a .feature file or a folder, as seen from {Path.cwd()}."
        raise Refusal(f"There is no feature at {error}.", remedy, ExitCode.USAGE) from error


def _names_as_patterns(arguments: Sequence[str]) -> Iterator[str]:
    """behave takes a name for a regular expression; one that is none is meant as it is written."""
    for before, word in zip(["", *arguments], arguments, strict=False):
        joined = re.match(r"--name=|-n(?=.)", word)
        option = joined[0] if joined and before not in ("--name", "-n") else ""
        yield option + _pattern(word.removeprefix(option)) if option or before in ("--name", "-n") else word


def _pattern(name: str) -> str:
    try:
        re.compile(name)
    except re.error:
        return re.escape(name)
    return name


def _shown_as(names: Sequence[str], features: Iterable[Any]) -> list[str]:
    """A pattern for behave's own name of each scenario that the results or `profile check` show as one of these.

    Words of a fault count only where the names choose nothing else: no selection that works breaks more by them.
    """
    scenarios = [one for feature in features for one in feature.walk_scenarios()]
    named = [one for one in scenarios if any(fits(name, [name_of(one), one.name]) for name in names)]
    named += [one for one in scenarios if any(_is_listed_as(name, one) for name in names)]
    if not (named or renamed(names)):
        named = [one for one in scenarios if any(fits(name, _faults(one)) for name in names)]
    own = dict.fromkeys(one.name for one in named if not any(re.search(name, one.name) for name in names))
    return [f"^{re.escape(one)}$" for one in own]


def _faults(scenario: Any) -> list[str]:
    breaks = harm_of(set(map(str, scenario.effective_tags)))
    return [step.name for step in scenario.steps if step.step_type == "when"] if breaks else []


def _is_listed_as(name: str, scenario: Any) -> bool:
    """Whether the name is a line of the list of faults, such as "DB-111: one database crashes"."""
    ids, _, sentence = name.strip().partition(": ")
    return sentence in _faults(scenario) and not {*ids.split()}.isdisjoint(scenario.effective_tags)
