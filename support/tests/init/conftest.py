"""The lab, in which drafts are tried."""

from support.tests.journeys.conftest import lab

__all__ = ["lab"]
