"""Masks the secrets in the arguments and the output of a team's command."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence

from holdfast.base.waiting import Deadline
from holdfast.facts.command_secrets import secrets_in_arguments, secrets_in_environment
from holdfast.facts.redaction import MASK
from holdfast.facts.stored_secrets import OutputMasker
from holdfast.kube import ApiError

_RETRY_AFTER_S = 30.0  # an API server that is down must not delay every line of output


class CommandMasker(OutputMasker):
    """Knows the secrets in a command's arguments and environment, and every value that the Secrets have had."""

    def __init__(
        self, arguments: Sequence[str], environment: Mapping[str, str], read_stored: Callable[[], Iterable[str]]
    ) -> None:
        super().__init__([*secrets_in_arguments(arguments), *secrets_in_environment(environment)])
        self._arguments = arguments
        self._read_stored = read_stored
        self._pause = Deadline(0)

    def refresh(self, *, force: bool = False) -> None:
        """Read the Secrets again, because the command may have changed them. After an error, pause unless forced."""
        if not (force or self._pause.over):
            return
        try:
            self.add(self._read_stored())
        except ApiError:
            self._pause = Deadline(_RETRY_AFTER_S)

    def masked_arguments(self) -> list[str]:
        """Return the command's arguments without secrets."""
        secrets = secrets_in_arguments(self._arguments)  # also those that are too short to be masked in a text
        return [MASK if argument in secrets else self.mask(argument) for argument in self._arguments]
