"""The steps of a watch, in place of the team's."""

import holdfast.commands.watch.steps  # noqa: F401
