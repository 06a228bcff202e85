"""The steps of the workflows. Each is safe to repeat, and its result is merged into the job for later steps."""

import hashlib
import time
from contextlib import suppress

import httpx

from bud_stack import kinds
from bud_stack.cluster import objects
from bud_stack.cluster.clients import Clients
from bud_stack.cluster.kubernetes import OBJECTS, REQUIRED_PERMISSIONS, ClusterError, Kubernetes
from bud_stack.web import Json

POLL_INTERVAL_S = 0.5  # the poll interval
TERMINATION_TIMEOUT_S = 15  # for a model's pods to terminate; their grace period is 8 s
RESTARTS = 2  # after which a pod counts as crash-looping
BENCHMARK_REQUESTS = 5  # requests in the benchmark
SERVICE_PROPAGATION_S = 5  # until every node routes a new Service to its pods


class Cancelled(Exception):
    """The user has cancelled the job."""


class Steps:
    """The steps of one job. Each is a method with the name that `kinds.STEPS` gives it."""

    def __init__(self, clients: Clients, job: Json) -> None:
        self._clients, self._job, self._name = clients, job, objects.name_of(job["id"])

    def raise_if_cancelled(self, after_s: float = 0) -> None:
        """Wait `after_s` seconds, and then raise Cancelled if the user has cancelled the job."""
        self._clients.pause(after_s)
        if self._clients.execute_with_retry(
            "SELECT 1 FROM job WHERE id = %s AND cancel_requested_at IS NOT NULL", self._job["id"]
        ):
            raise Cancelled

    def _open_cluster(self) -> Kubernetes:
        """Return a client for the job's cluster."""
        return self._clients.cluster(self._job["configuration"])

    def determine_cluster_platform(self) -> Json:
        """Return the cluster's Kubernetes version."""
        with self._open_cluster() as cluster:
            return {"version": cluster.call("GET", "/version").get("gitVersion")}

    def check_duplicate_config(self) -> None:
        """Register the cluster's server and namespace for this job.

        Raise ClusterError if another job has registered them.
        """
        job, kubeconfig = self._job, self._clients.kubeconfig(self._job["configuration"])
        values = (job["id"], job["name"], kubeconfig.server, kubeconfig.namespace, job["configuration"])
        self._clients.execute_with_retry(
            "INSERT INTO cluster VALUES (%s, %s, %s, %s, %s) ON CONFLICT DO NOTHING", *values
        )
        if not self._clients.execute_with_retry("SELECT 1 FROM cluster WHERE id = %s", job["id"]):
            raise ClusterError("The cluster is already onboarded")

    def verify_cluster_connection(self) -> None:
        """Raise ClusterError unless the kubeconfig has every RBAC permission that the platform needs."""
        with self._open_cluster() as cluster:
            for verb, kind in REQUIRED_PERMISSIONS:
                if not cluster.is_allowed(verb, kind):
                    raise ClusterError(f"The access file has a missing permission: {verb} {kind}")

    def configure_cluster(self) -> None:
        """Create the ConfigMap that marks the cluster as managed by the platform, and read it back."""
        mark = objects.marker_config_map(self._job["id"])
        with self._open_cluster() as cluster:
            cluster.apply(mark)
            if cluster.get("configmaps", objects.MARKER_NAME).get("data") != mark["data"]:
                raise ClusterError("The cluster does not keep what it is given")

    def fetch_cluster_info(self) -> Json:
        """Return the cluster's CPU and node counts. Raise ClusterError if its namespace has no ResourceQuota."""
        with self._open_cluster() as cluster:
            cluster.capacity()
            nodes = cluster.nodes()
        return {
            "cpu_count": sum(node["cpu_m"] for node in nodes) // 1000,  # whole cores
            "total_nodes": len(nodes),
            "available_nodes": sum(node["status"] == "Ready" for node in nodes),
        }

    def transfer_model_to_cluster(self) -> Json:
        """Download the model, verify its checksum, and store it in the cluster.

        Return the CPU and memory that a pod needs.
        """
        try:
            models = self._clients.models.get("/model-info/catalogue").raise_for_status().json()["models"]
            model = {entry["uri"]: entry for entry in models}[self._job["model"]]
            card = self._clients.models.get(f"/model-info/artefacts/{model['name']}").raise_for_status()
        except (httpx.HTTPError, KeyError, ValueError) as error:
            raise ClusterError("The model service has not handed out the model") from error
        if hashlib.sha256(card.content).hexdigest() != model["card_sha256"]:
            raise ClusterError("The model is damaged: its checksum is not that of the catalogue")
        with self._open_cluster() as cluster:
            cluster.apply(objects.card_config_map(self._job, card.text))
        return {name: model[name] for name in ("need_cpu_m", "need_memory_mi")}

    def deploy_to_engine(self) -> Json:
        """Create the model's Deployment and Service, and return its URL and namespace."""
        with self._open_cluster() as cluster:
            cluster.apply(objects.deployment(self._job, self._clients.settings.engine_image))
            address = cluster.apply(objects.service(self._job))["spec"]["clusterIP"]
            return {"url": f"http://{address}:{objects.PORT}", "namespace": cluster.access.namespace}

    def verify_deployment_status(self) -> None:
        """Wait until all the model's pods are ready. Raise ClusterError if they keep crashing, or on a timeout."""
        deadline = time.monotonic() + self._clients.settings.verify_timeout_s
        with self._open_cluster() as cluster:
            while True:
                status = cluster.get("deployments", self._name).get("status", {})
                if status.get("readyReplicas", 0) >= self._job["replicas"]:
                    return
                pods = cluster.list_objects("pods", f"{objects.DEPLOYMENT_ID}={self._job['id']}")
                restarts = 0
                for pod in pods:
                    for container in pod["status"].get("containerStatuses", []):
                        restarts = max(restarts, container["restartCount"])
                if restarts >= RESTARTS or time.monotonic() > deadline:
                    raise ClusterError(
                        "The model keeps crashing" if restarts else "The model has not become ready in time"
                    )
                self.raise_if_cancelled(POLL_INTERVAL_S)

    def run_performance_benchmark(self) -> None:
        """Send the model a few inference requests. Raise ClusterError unless they succeed."""
        request = {"messages": [{"role": "user", "content": "Are you there?"}], "max_tokens": 1}
        deadline = time.monotonic() + SERVICE_PROPAGATION_S
        successes = 0
        # If connecting takes over a second, the first packet was dropped. Models serve plain HTTP.
        timeout = httpx.Timeout(self._clients.settings.upstream_timeout_s, connect=1)
        with httpx.Client(base_url=self._job["url"], timeout=timeout, trust_env=False, verify=False) as model:  # noqa: S501
            while successes < BENCHMARK_REQUESTS:
                try:
                    model.post("/v1/chat/completions", json=request).raise_for_status()
                    successes += 1
                except httpx.HTTPError as error:
                    if not isinstance(error, httpx.ConnectError | httpx.ConnectTimeout) or time.monotonic() > deadline:
                        raise ClusterError("The model answers only with errors") from error
                    self.raise_if_cancelled(POLL_INTERVAL_S)

    def delete_namespace(self) -> None:
        """Delete a deployed model's Kubernetes objects. Despite the step's name, the namespace stays.

        If the cluster is unreachable, retry for as long as it is registered.
        """
        query = "SELECT id::text FROM deployment JOIN job USING (id) WHERE workflow_id = %s"
        for row in self._clients.execute_with_retry(query, self._job["deployed_by"]):
            while self._clients.execute_with_retry("SELECT 1 FROM cluster WHERE id = %s", self._job["cluster_id"]):
                with suppress(ClusterError):
                    self._remove_model(row["id"])
                    break
                self._clients.pause(self._clients.settings.status_sync_s)
            self._clients.execute_with_retry("DELETE FROM deployment WHERE id = %s", row["id"])

    def delete_cluster(self) -> None:
        """Unregister the cluster. Its marker ConfigMap stays behind if the cluster is unreachable."""
        with suppress(ClusterError), self._open_cluster() as cluster:
            cluster.delete("configmaps", objects.MARKER_NAME)
        self._clients.execute_with_retry("DELETE FROM cluster WHERE id = %s", self._job["cluster_id"])

    def remove_objects(self) -> None:
        """Roll back everything that a failed or cancelled job has created."""
        job_id = self._job["id"]
        if self._job["kind"] == kinds.DEPLOYMENT:
            self._remove_model(job_id)
            self._clients.execute_with_retry("DELETE FROM deployment WHERE id = %s", job_id)
        elif self._job["kind"] == kinds.ONBOARDING:
            with (
                suppress(ClusterError),
                self._open_cluster() as cluster,
            ):  # without access, the job cannot have created anything
                if (
                    cluster.get("configmaps", objects.MARKER_NAME).get("data")
                    == objects.marker_config_map(job_id)["data"]
                ):
                    cluster.delete("configmaps", objects.MARKER_NAME)
            self._clients.execute_with_retry("DELETE FROM cluster WHERE id = %s", job_id)

    def _remove_model(self, deployment_id: str) -> None:
        """Delete a model's Kubernetes objects, and wait for its pods to terminate. Raise ClusterError on a timeout."""
        deadline = time.monotonic() + TERMINATION_TIMEOUT_S
        with self._open_cluster() as cluster:
            for kind in OBJECTS:
                cluster.delete(kind, objects.name_of(deployment_id))
            while cluster.list_objects("pods", f"{objects.DEPLOYMENT_ID}={deployment_id}"):
                if time.monotonic() > deadline:
                    raise ClusterError("Instances of the model are still in the cluster")
                self._clients.pause(POLL_INTERVAL_S)
