"""Finds the secrets in the arguments and the environment of a team's command."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from holdfast.facts.stored_secrets import HARMLESS_VALUES, is_secret_name, secrets_in_text


def secrets_in_arguments(arguments: Sequence[str]) -> set[str]:
    """Return the parts of a command line that look like secrets."""
    secrets = set(secrets_in_text(" ".join(arguments)))
    for option, argument in pairwise(arguments):
        if option.startswith("--") and "=" not in option and is_secret_name(option) and not argument.startswith("--"):
            secrets.add(argument)
        name, _, value = argument.partition("=")
        if " " not in name and is_secret_name(name):
            secrets.add(value)  # it may have spaces or commas
    return secrets - {"", *HARMLESS_VALUES}


def secrets_in_environment(environment: Mapping[str, str]) -> Iterator[str]:
    """Yield the values of variables, and the parts of them, that look like secrets."""
    for name, value in environment.items():
        if is_secret_name(name) and value not in HARMLESS_VALUES:
            yield value
        yield from secrets_in_text(value)
