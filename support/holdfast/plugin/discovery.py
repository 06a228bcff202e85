"""What a store or a PostgreSQL manager needs to be recognised by `holdfast discover`.

Its `discover` gets the `Namespace` and the workloads in it, and yields a `Found` for each entry of the profile.
"""

from holdfast.discovery.namespace import Namespace
from holdfast.discovery.ways import Mentions, services_for_writes, with_ways
from holdfast.discovery.workload import DeclaredWorkload, Found, PromisesAtRisk
from holdfast.kube import Json

__all__ = [
    "DeclaredWorkload",
    "Found",
    "Json",
    "Mentions",
    "Namespace",
    "PromisesAtRisk",
    "services_for_writes",
    "with_ways",
]
