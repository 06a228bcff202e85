"""The hooks of a watch, in place of the team's."""

from holdfast.commands.watch.hooks import before_features  # noqa: F401
from holdfast.runner.hooks import *  # noqa: F403
