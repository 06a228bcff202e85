"""holdfast's settings from environment variables. They hold no secrets, so they are safe to print."""

from __future__ import annotations

import os
import secrets
import string
from collections.abc import Mapping
from dataclasses import asdict, dataclass
from typing import Literal, cast, get_args

from holdfast.base.errors import ExitCode, Refusal

Keep = Literal["none", "failed", "all"]

WORKER_VARIABLE = "HOLDFAST_WORKER"
IN_CLUSTER_VARIABLE = "HOLDFAST_IN_CLUSTER"  # set when holdfast itself runs in a pod

_RUN_ID_LENGTH = 6  # 36^6 ids make collisions unlikely, and keep the names of a run's objects short
_MAX_RUN_ID_LENGTH = 12  # leaves room in generated names of at most 60 characters
_RUN_ID_CHARACTERS = set(string.ascii_lowercase + string.digits)
_MIN_PATIENCE, _MAX_PATIENCE = 0.1, 20.0  # with less, everything times out; with more, a hung run blocks a whole night
_MIN_REQUEST_RATE = 10.0  # requests per second; fewer would give too few samples for a verdict during a fault


@dataclass(frozen=True, slots=True)
class RunSettings:
    """The settings of one run, read from environment variables."""

    patience: float  # multiplies every technical timeout
    keep: Keep  # which scenarios leave their data and objects behind
    run: str  # the run's id, which is part of the name of everything that it creates
    worker: str = ""  # this worker's number in a parallel run, otherwise empty

    def scale_rate(self, usual: float) -> float:
        """Return the usual requests per second, reduced on a slow host so that overload does not distort results."""
        return min(usual, max(_MIN_REQUEST_RATE, usual / self.patience))

    def lines(self) -> list[str]:
        """Return a line for each setting except `worker`, for the start of a run and the report's environment page."""
        return [f"{name} {value}" for name, value in asdict(self).items() if name != "worker"]


def settings_from(environment: Mapping[str, str] | None = None) -> RunSettings:
    """Read the settings from the environment (default: `os.environ`). Raises Refusal for an invalid value."""
    variables = os.environ if environment is None else environment
    return RunSettings(
        patience=patience_from(variables),
        keep=_validate_keep(variables.get("KEEP") or "none"),
        run=_validate_run_id(variables.get("HOLDFAST_RUN") or new_run_id()),
        worker=variables.get(WORKER_VARIABLE, ""),
    )


def patience_from(environment: Mapping[str, str]) -> float:
    """Return HOLDFAST_PATIENCE, the multiplier for technical timeouts. Raises Refusal if it is invalid."""
    text = environment.get("HOLDFAST_PATIENCE") or "1"
    try:
        factor = float(text)
    except ValueError:
        factor = 0.0
    if not _MIN_PATIENCE <= factor <= _MAX_PATIENCE:
        remedy = f"Give a number from {_MIN_PATIENCE:g} to {_MAX_PATIENCE:g}; the default is 1."
        raise Refusal(
            f'HOLDFAST_PATIENCE is "{text}", which is not a valid timeout multiplier.', remedy, ExitCode.USAGE
        )
    return factor


def _validate_keep(text: str) -> Keep:
    """Return the value of the KEEP variable, or raise Refusal if it is invalid."""
    if text not in get_args(Keep):
        raise Refusal(f'KEEP is "{text}".', f"Use one of: {', '.join(get_args(Keep))}.", ExitCode.USAGE)
    return cast(Keep, text)


def _validate_run_id(text: str) -> str:
    """Return the run id, or raise Refusal if it cannot be used in the names of Kubernetes objects."""
    if not set(text) <= _RUN_ID_CHARACTERS or len(text) > _MAX_RUN_ID_LENGTH:
        remedy = f"Use at most {_MAX_RUN_ID_LENGTH} lowercase letters and digits."
        raise Refusal(f'HOLDFAST_RUN is "{text}".', remedy, ExitCode.USAGE)
    return text


def new_run_id() -> str:
    """Return a new random run id."""
    return "".join(secrets.choice(sorted(_RUN_ID_CHARACTERS)) for _ in range(_RUN_ID_LENGTH))
