"""Moved to `holdfast.verdicts.downtime`."""

from holdfast.verdicts.downtime import *  # noqa: F403
