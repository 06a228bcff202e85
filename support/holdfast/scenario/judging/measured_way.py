"""Moved to `holdfast.scenario.judging.judgement`."""

from holdfast.scenario.judging.judgement import *  # noqa: F403
