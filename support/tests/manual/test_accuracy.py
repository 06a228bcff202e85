"""The accuracy that the README and the manual state is the one that accuracy.csv shows."""

import csv

import pytest

from support.tests.manual.pages import DOCS, README, name_of


def distance_s(comparison):
    """Return how far the client's range lies from holdfast's bounds, or 0 if they overlap."""
    client_below = float(comparison["holdfast_min_s"]) - float(comparison["client_max_s"])
    client_above = float(comparison["client_min_s"]) - float(comparison["holdfast_max_s"])
    return max(client_below, client_above, 0)


def accuracy_statement():
    comparisons = list(csv.DictReader((DOCS / "accuracy.csv").read_text(encoding="utf-8").splitlines()))
    different = [row for row in comparisons if row["different_outage"]]
    distances = [distance_s(row) for row in comparisons if not row["different_outage"]]
    misses = [distance for distance in distances if distance > 0]
    farthest = max(distance_s(row) for row in different if row["holdfast_min_s"])
    return (
        f"In {distances.count(0)} of {len(comparisons)} comparisons, the downtime that an independent client measured "
        f"overlapped holdfast's bounds. In {len(misses)}, it lay up to {max(misses):.1f} s outside them. "
        f"In the other {len(different)}, the two saw different outages, "
        f"and some figures were more than {farthest // 10 * 10:.0f} s apart."
    )


@pytest.mark.parametrize("page", [README, DOCS / "measuring.md"], ids=name_of)
def test_the_stated_accuracy_is_computed_from_the_comparisons(page):
    assert accuracy_statement() in " ".join(page.read_text(encoding="utf-8").split())
