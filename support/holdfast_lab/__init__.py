"""The lab: creates local clusters, deploys the example systems to them, and sabotages those systems.

The lab imports the library, which discovers it through `holdfast.clusters.lab`. Every command loads this module and
`plugin`.
"""

from __future__ import annotations

from pathlib import Path

from holdfast.base.paths import state_dir
from holdfast.programs.optional import why_unavailable

EMBEDDED = "embedded"
METRICS_SERVER = "metrics-server"
# The optional programs that `holdfast up --add` takes, each with the tag of the scenarios that need it.
OPTIONAL_PROGRAM_TAGS = {
    METRICS_SERVER: "needs.metrics",
    "jaeger": "needs.traces",
    "dapr": "needs.own.dapr",
    "seaweedfs": "",  # never added automatically, because it changes how the set-up `cnpg` fails over
}
# Annotation on an example's namespace: a comma-separated list of the optional programs that it was deployed without.
OMITTED_PROGRAMS_ANNOTATION = "holdfast.dev/without"


def kubeconfigs() -> dict[str, Path]:
    """Return the kubeconfig path of each local platform, in the order in which `holdfast up` prefers them."""
    state = state_dir()
    return {"kind": state / "kind-kubeconfig", "k3d": state / "k3d-kubeconfig", EMBEDDED: state / "kubeconfig"}


def missing_program_reason(program: str) -> str:
    """Return the skip reason for a scenario that needs an optional program that the local cluster does not have."""
    return why_unavailable(program) or f"needs {program}, which is not installed: `holdfast up --add {program}` adds it"
