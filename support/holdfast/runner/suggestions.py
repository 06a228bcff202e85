"""Explains a step that is undefined or ambiguous, with the steps that its author can write instead.

A suggestion is pasted without much thought, so it never checks less than the step that it replaces.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import cache, cached_property
from itertools import chain
from pathlib import Path
from typing import Any

from behave.model import Step
from behave.step_registry import StepRegistry

from holdfast.base.feature_files import features_of
from holdfast.base.paths import is_user_feature, system_of
from holdfast.journeys.step_text import CUSTOMER_PATTERN
from holdfast.language.own_steps import readings_of
from holdfast.language.wording import similarity
from holdfast.language.wording.names import find_missing_store, short_site_name
from holdfast.language.wording.reading import is_journey
from holdfast.language.wording.sentences import DURATION, ONLY_SUGGESTED
from holdfast.language.wording.tokens import Tokens, is_too_long, tokenize
from holdfast.language.wording.translator import Translator
from holdfast.migrations.steps import successors
from holdfast.profiles.stores import CACHE, DATABASE, QUEUE
from holdfast.profiles.systems import SYSTEMS
from holdfast.runner.inapplicable_steps import applicability_in
from holdfast.runner.step_examples import action_examples, unchecked_examples, with_sample_values

_STEP_TYPES = ("given", "when", "then")
_MAX_SUGGESTIONS = 3
_MAX_READINGS = 12
_TIME_LIMITS = {"when": ("for", "30", "seconds"), "then": ("within", "30", "seconds")}
_ACTION_HINT = """\
  To make this a step, name its requests under the website's `actions` in the profile (see `holdfast docs journeys`).
  For example, `opens the cart: {get: /cart}` gives the step "a customer opens the cart"."""
_JOURNEY_HINT = '  "Given customers are using the website" keeps repeating the actions that you list under `journey`.'
_COMMAND_HINT = """\
  To run a command, name it under `commands` in the profile (see `holdfast docs watch`).
  For example, `deploy: ./deploy.sh` gives the step: When the command "deploy" is run"""
_RATE_HINT = "  A step cannot set the number of users or their rate (see `holdfast docs measuring`)."
_WAIT_HINT = '  You need no step to wait: a Then step with "within" waits up to its limit.'
# Words around a customer's action that do not change what it is.
_ABLE = re.compile(r"^(?:(?:can|still) )+")
_REPEATED = re.compile(
    r"^(?:keeps?|continues? to|continues?) |^is (?=\w+ing\b)| (?:all the time|again and again|(?:every|each) second)$"
)
_TIME_LIMIT = re.compile(rf" within {DURATION}$")


class Suggester:
    """Suggests steps from the grammar, from the step definitions, and from the features in `folder`."""

    def __init__(self, step_registry: StepRegistry, folder: Path | None = None) -> None:
        self._registry = step_registry
        self._folder = folder
        self._translator: Translator | None = getattr(step_registry, "translator", None)
        self._applicability_in = cache(applicability_in)

    def describe(self, step: Any) -> str:
        """Return a paragraph that says what is wrong with a step, and what to write."""
        keyword = step.step_type.title()
        if is_too_long(step.name):
            return f"{step.location}: this step is undefined: {keyword} {step.name[:80]}...\n"
        if current := self._current_wordings(step):
            problem, heading = "undefined", "It has been reworded, and `holdfast upgrade` updates your features. Write:"
            texts = current
        elif readings_of(step, self._registry):
            problem, heading = "ambiguous", "Write the one that you mean:"
            texts = self._first_valid(step, self._meanings(step, tokenize(step.name), only_exact=True), _MAX_READINGS)
            texts = texts or self.similar_steps(step)
        else:
            problem, heading = "undefined", "Similar steps:"
            texts = self.similar_steps(step)
        lines = [f"{step.location}: this step is {problem}: {keyword} {step.name}"]
        for step_type in _STEP_TYPES:
            if problem == "undefined" and self._meaning_if_valid(step, step_type, step.name):
                lines.append(f"  It exists as a {step_type.title()} step: {step_type.title()} {step.name}")
        lines += (f"  {note}" for note in self._notes_on_names(step))
        if self._translator and self._translator.grammar.mentions("about a rate", tokenize(step.name)):
            lines.append(_RATE_HINT)
        if texts:
            lines += [f"  {heading}", *(f"    {keyword} " + text.replace("\n", "\n    And ") for text in texts)]
        elif len(lines) == 1:
            lines += self._hints(step)
        return "\n".join([*lines, ""])

    def _current_wordings(self, step: Any) -> list[str]:
        """Return today's text of a step from an earlier release. One that names no store has a text for each."""
        texts = []
        for store in (DATABASE, CACHE, QUEUE):
            candidates = ("\n".join(steps) for steps in successors(step.name, store))
            texts += self._first_valid(step, candidates, 1)
        return list(dict.fromkeys(texts))

    def _hints(self, step: Any) -> list[str]:
        """Return how to get a step that nothing can replace, or else where to look for one."""
        tokens = tokenize(step.name)
        if step.step_type == "when" and {"wait", "waits"} & set(tokens):
            return [_WAIT_HINT]
        if self._translator:
            grammar, profiles = self._translator.grammar, self._translator.profiles
            if step.step_type == "when" and grammar.mentions("about a command", tokens):
                return [_COMMAND_HINT]
            action = grammar.words_after("actor", tokens)
            is_state = step.step_type == "then" and "is" in action
            has_website = any(profile.web for profile in profiles)
            if has_website and action and not (is_state or grammar.mentions("about the platform", action)):
                return [_ACTION_HINT, _JOURNEY_HINT] if step.step_type == "given" else [_ACTION_HINT]
            names = ", ".join(dict.fromkeys(chain.from_iterable(profile.entries for profile in profiles)))
            is_fault = step.step_type == "when" and grammar.mentions("fault", tokens)
            if is_fault and names and not any(grammar.mentions(part, tokens) for part in ("checked part", "primary")):
                return [f"  A fault can hit only what the profile names: {names}. Add others under `workloads`."]
        word = similarity.search_word(step.name, self._examples[step.step_type])
        return [f"  No step means the same. Try `holdfast steps {word}`."] if word else []

    def _notes_on_names(self, step: Any) -> Iterator[str]:
        """Yield a warning if the suggestions may be about another store or website than the step names."""
        if self._translator is None:
            return
        tokens = tokenize(step.name)
        if missing := find_missing_store(tokens, self._translator.profiles):
            yield f'The profile has no store of the kind "{missing}".'
        if step.step_type != "when" and self._translator.grammar.mentions("named server", tokens):
            yield "Only a When step can name a store. The other steps then mean that one."
        words = {token.strip('"') for token in tokens}
        for profile in self._translator.profiles:
            for site in profile.web:
                if len(profile.web) > 1 and (site in words or short_site_name(site) in words):
                    yield f'To test "{site}", write "the website", and put the feature in features/web/{site}/.'

    def similar_steps(self, step: Any) -> list[str]:
        """Return up to three texts that are valid in a step's place. A text with a line break is two steps."""
        return self._first_valid(step, self._candidates(step), _MAX_SUGGESTIONS)

    def _candidates(self, step: Any) -> Iterator[str]:
        """Yield texts that say at least what the author wrote, the most likely first."""
        examples = self._examples[step.step_type]
        corrected = similarity.correct_typos(step.name, [*examples, *self._actions])
        tokens = tokenize(corrected)
        yield from self._meanings(step, tokens)
        yield corrected
        yield from self._journey_steps(step.step_type, corrected)
        yield from self._meanings(step, (*tokens, *_TIME_LIMITS.get(step.step_type, ())))
        for text in similarity.covering(step.step_type, corrected, examples):
            if not similarity.is_wider_fault(step.step_type, corrected, text):
                yield similarity.with_values_of(corrected, text)

    def _journey_steps(self, step_type: str, written: str) -> Iterator[str]:
        """Yield the steps for an action of the profile that is written in another form, as in "Maria keeps saving"."""
        if self._translator is None:
            return
        if person := re.match(rf"({CUSTOMER_PATTERN}) ", written):
            who, words = person[1], tokenize(written[person.end() :])
        else:
            who, words = "the customer", self._translator.grammar.words_after("actor", tokenize(written))
        doing = _ABLE.sub("", " ".join(words))
        before = after = ""
        if step_type == "given" and _REPEATED.search(doing):
            before, doing = "again and again ", _REPEATED.sub("", doing)
        if limit := _TIME_LIMIT.search(doing):
            after, doing = limit[0], doing[: limit.start()]
        for action in self._actions:
            # To check that somebody "is signed in" by signing in would pass with every session lost.
            is_state = step_type == "then" and bool({"is", "has"} & set(words) - set(tokenize(action)))
            if not is_state and similarity.ideas(doing) == similarity.ideas(action):
                yield f"{before}{who} {similarity.with_values_of(doing, action)}{after}"

    def _meanings(self, step: Any, tokens: Tokens, *, only_exact: bool = False) -> list[str]:
        """Return what the grammar makes of these words, by default including the meanings that are only close."""
        meanings = self._translator.grammar.meanings(step.step_type, tokens) if self._translator else []
        if only_exact:
            return [meaning for meaning in meanings if ONLY_SUGGESTED not in meaning]
        meanings.sort(key=lambda meaning: meaning.count(ONLY_SUGGESTED))
        return [meaning.replace(ONLY_SUGGESTED, "") for meaning in meanings]

    def _first_valid(self, step: Any, texts: Iterable[str], count: int) -> list[str]:
        """Return the first texts that are valid in a step's place, and that differ in more than their numbers."""
        by_meaning: dict[str, str] = {}
        for text in texts:
            meanings = [self._meaning_if_valid(step, step.step_type, line) for line in text.split("\n")]
            if all(meanings):
                by_meaning.setdefault(re.sub(r"\b\d+ ", "", meanings[0]), text)
            if len(by_meaning) == count:
                break
        return list(by_meaning.values())

    def _meaning_if_valid(self, step: Any, step_type: str, text: str) -> str:
        """Return what a text would mean in a step's file, or "" if it would be rejected there."""
        readings = readings_of(Step(step.filename, step.line, step_type, step_type, text), self._registry)
        if len(readings) != 1 or (self._translator and not self._applicability_in(step.filename)(readings[0])):
            return ""
        return readings[0].text

    @cached_property
    def _actions(self) -> list[str]:
        """An example of each action in the profiles, such as "buys 2 rings"."""
        return action_examples(self._translator.profiles) if self._translator else []

    @cached_property
    def _examples(self) -> dict[str, dict[str, None]]:
        """An ordered set of step texts for each step type, without journeys. Not all are valid for every profile."""
        examples: dict[str, dict[str, None]] = {step_type: {} for step_type in (*_STEP_TYPES, "step")}
        promised: set[str] = set()
        if self._translator:
            for example in unchecked_examples():
                if not is_journey(example.definition):
                    examples[example.step_type][example.text] = None
            for profile in self._translator.profiles:
                promised.update(folder for folder in profile.promises if folder in SYSTEMS)
            for step_type in _STEP_TYPES:
                for definition in self._registry.team_definitions(step_type):
                    if not is_journey(definition):
                        examples[step_type][with_sample_values(definition.pattern)] = None
        for _, feature in features_of(self._folder):
            if is_user_feature(feature.filename) or system_of(feature.filename) in promised:
                for step in chain.from_iterable(scenario.all_steps for scenario in feature.walk_scenarios()):
                    definition = self._registry.find_step_definition(step)
                    if definition and not is_journey(definition):
                        examples[step.step_type][step.name] = None
        return examples
