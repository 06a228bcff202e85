"""Databases and caches alike: who saves data in them all the time, by the words of the features."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from holdfast.scenario.installation import Installation
from holdfast.scenario.traffic import Traffic
from holdfast.stores.postgres.writer import write
from holdfast.stores.redis.writer import write_copied

WRITERS: Mapping[str, Callable[[Installation], Traffic]] = {"database": write, "cache": write_copied}
