"""holdfast's hooks for behave. Hooks that you define below run in addition to them."""

from holdfast.runner.hooks import *  # noqa: F403
