"""The hooks of a watch, in place of the team's. The second import replaces one hook of the first."""

from holdfast.runner.hooks import *  # noqa: F403

# isort: split
from holdfast.commands.watch.hooks import before_features  # noqa: F401
