"""The Kubernetes platform over a fake cluster, for the tests that build a `Suite` or an `Installation`."""

from holdfast.clusters.existing import ExistingProvider
from holdfast.runner.kubernetes_platform import KubernetesPlatform


def on_cluster(cluster, provider=None):
    return KubernetesPlatform(cluster, provider or ExistingProvider([], ""))
