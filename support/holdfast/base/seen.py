"""The earlier home of the names in `shortening` and `plain_text`."""

from holdfast.base.plain_text import SEEN, TIMELINE
from holdfast.base.plain_text import shorten_message as shortened
from holdfast.base.shortening import MORE, WHOLE, merged, says

__all__ = ["MORE", "SEEN", "TIMELINE", "WHOLE", "merged", "says", "shortened"]
