"""Lists the profile's steps in a form that the Cucumber language server can read.

That server looks for Cucumber Expressions in the source files of the workspace. It cannot see an installed package, and
does not understand behave's `{name:Type}`. The list is JavaScript, because in Python it would take every text with a
dot or a backslash for a regular expression.
"""

from __future__ import annotations

import ast
import json
import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from holdfast.base.feature_files import team_features
from holdfast.commands.step_listing import TYPICAL_PROFILE
from holdfast.language import vocabulary
from holdfast.language.own_steps import registry
from holdfast.profiles import load_profile, profile_names
from holdfast.runner.step_examples import example_steps

_HEADER = """// Nothing runs this file. The Cucumber extension reads it to complete steps.
/* eslint-disable */
"""
_TOKEN = re.compile(
    r'(?P<string>"[^"]*")'
    r"|(?P<duration>(?<!\S)\d+(?:\.\d+)? (?:millisecond|second|minute|hour)s?\b)"
    r"|(?P<number>(?<!\S)\d+(?:\.\d+)?(?![^\s%]))"
    r"|(?P<percent>(?<=\d) ?%)"
    r"|(?P<any>\{[^{}]*\})"
    r"|[\\/({]"
)
_REPLACEMENTS = {"string": "{string}", "duration": "{duration}", "number": "{float}", "percent": "( )%", "any": "{}"}
_KEYWORDS = {"given": "Given", "when": "When", "then": "Then", "step": "Given"}
_DURATION_TYPE = 'defineParameterType({name: "duration", regexp: /[0-9.]+ ?[a-z]+|an? [a-z]+/})'


def render_glue(team_step_files: Iterable[Path]) -> str:
    """Return a definition for each step that fits the profile, and for the team's own steps that have parameters.

    Raises InvalidProfile.
    """
    profiles = profile_names() or [TYPICAL_PROFILE]
    for name in profiles:
        load_profile(name)
    with vocabulary.temporary_scope(vocabulary.scope_of([], profiles)):
        steps = [(example.step_type, example.text) for example in example_steps(profiles=profiles)]
        steps.extend(_accepted_steps_in_features())
    for file in team_step_files:
        for step_type, pattern in _team_patterns(file):
            if re.search("[{(/]", pattern):  # the server reads the plain ones itself
                steps.append((step_type, pattern))
    # The server ignores keywords, and would offer a step once for each.
    keywords = {_as_literal(text): _KEYWORDS[step_type] for step_type, text in steps}
    lines = [f"{keyword}({literal}, () => {{}})" for literal, keyword in keywords.items()]
    return "\n".join([_HEADER, _DURATION_TYPE, *sorted(lines), ""])


def _accepted_steps_in_features() -> Iterator[tuple[str, str]]:
    """Yield the type and text of holdfast's steps as the team has worded them, so that the editor knows these too."""
    for _, feature in team_features():
        for scenario in feature.walk_scenarios():
            for step in scenario.all_steps:
                if registry.find_step_definition(step):
                    yield step.step_type, step.name


def _team_patterns(file: Path) -> Iterator[tuple[str, str]]:
    """Yield the type and pattern of each step in a team's file. The file is not executed."""
    try:
        module = ast.parse(file.read_bytes())
    except SyntaxError, ValueError:  # `holdfast test` reports that
        return
    for node in ast.walk(module):
        for decorator in getattr(node, "decorator_list", ()):
            match decorator:
                case ast.Call(ast.Name(id=name) | ast.Attribute(attr=name), [ast.Constant(str(pattern)), *_]):
                    if name.lower() in _KEYWORDS:
                        yield name.lower(), pattern


def _as_literal(text: str) -> str:
    """Return a step as a JavaScript literal for the server, which undoes no escapes but those of quotes."""
    if "(?P<" in text:  # a pattern for behave's `re` matcher
        regex = re.sub(r"\?P<\w+>", "", text).removeprefix("^").removesuffix("$")
        return "/^" + re.sub(r"\\?/", r"\\/", regex) + "$/"
    return json.dumps(to_cucumber_expression(text), ensure_ascii=False).replace("\\\\", "\\")


def to_cucumber_expression(text: str) -> str:
    """Turn a step into an expression that also matches it with other numbers, durations and quoted texts."""

    def replace(token: re.Match[str]) -> str:
        return _REPLACEMENTS[token.lastgroup] if token.lastgroup else "\\" + token[0]

    return _TOKEN.sub(replace, text)
