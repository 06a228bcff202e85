"""The fault targets that only the marketplace's features can name."""

from __future__ import annotations

from holdfast_examples.common.binding import shared_faults
from holdfast_examples.svetu.binding.api import COPIER

OWN = shared_faults.pod_victims("sync service", COPIER)
