"""What each step of a workflow does. Any of them may be repeated; what one returns, the later ones know."""

import hashlib
import time
from contextlib import suppress

import httpx

from bud_stack import kinds
from bud_stack.cluster import objects
from bud_stack.cluster.kubernetes import OBJECTS, RIGHTS, Failed, Kubernetes
from bud_stack.cluster.means import Means
from bud_stack.web import Json

LOOK_S = 0.5  # between two looks at something that takes its time
GONE_S = 15  # until the instances of a model have ended; each has 8
RESTARTS = 2  # after which an instance counts as one that keeps crashing
QUESTIONS = 5  # of the benchmark
KNOWN_EVERYWHERE_S = 5  # until every machine leads the address of a new model to its instances


class Cancelled(Exception):
    """Whoever ordered the work does not want it any more."""


class Steps:
    """The steps of one job, each under its own name."""

    def __init__(self, means: Means, job: Json) -> None:
        self._means, self._job, self._name = means, job, objects.name_of(job["id"])

    def go_on(self, after_s: float = 0) -> None:
        """Raises Cancelled when nobody wants that."""
        self._means.pause(after_s)
        if self._means.surely("SELECT 1 FROM job WHERE id = %s AND cancel_requested_at IS NOT NULL", self._job["id"]):
            raise Cancelled

    def _cluster(self) -> Kubernetes:
        return self._means.cluster(self._job["configuration"])

    def determine_cluster_platform(self) -> Json:
        """Its version."""
        with self._cluster() as cluster:
            return {"version": cluster.call("GET", "/version").get("gitVersion")}

    def check_duplicate_config(self) -> None:
        """Address and namespace are this job's from now on."""
        job, access = self._job, self._means.access(self._job["configuration"])
        own = (job["id"], job["name"], access.server, access.namespace, job["configuration"])
        self._means.surely("INSERT INTO cluster VALUES (%s, %s, %s, %s, %s) ON CONFLICT DO NOTHING", *own)
        if not self._means.surely("SELECT 1 FROM cluster WHERE id = %s", job["id"]):
            raise Failed("The cluster is already onboarded")

    def verify_cluster_connection(self) -> None:
        """The cluster grants every right that will be needed."""
        with self._cluster() as cluster:
            if missing := next((f"{verb} {kind}" for verb, kind in RIGHTS if not cluster.may(verb, kind)), ""):
                raise Failed(f"The access file has a missing permission: {missing}")

    def configure_cluster(self) -> None:
        """It gets the platform's mark."""
        mark = objects.mark(self._job["id"])
        with self._cluster() as cluster:
            cluster.apply(mark)
            if cluster.get("configmaps", objects.MARK).get("data") != mark["data"]:
                raise Failed("The cluster does not keep what it is given")

    def fetch_cluster_info(self) -> Json:
        """Its size."""
        with self._cluster() as cluster:
            cluster.room()
            machines = cluster.machines()
        return {
            "cpu_count": sum(one["cpu_m"] for one in machines) // 1000,  # whole cores
            "total_nodes": len(machines),
            "available_nodes": sum(one["status"] == "Ready" for one in machines),
        }

    def transfer_model_to_cluster(self) -> Json:
        """Unless it is damaged; what its instances need."""
        try:
            models = self._means.models.get("/model-info/catalogue").raise_for_status().json()["models"]
            model = {one["uri"]: one for one in models}[self._job["model"]]
            card = self._means.models.get(f"/model-info/artefacts/{model['name']}").raise_for_status()
        except (httpx.HTTPError, KeyError, ValueError) as error:
            raise Failed("The model service has not handed out the model") from error
        if hashlib.sha256(card.content).hexdigest() != model["card_sha256"]:
            raise Failed("The model is damaged: its checksum is not that of the catalogue")
        with self._cluster() as cluster:
            cluster.apply(objects.card(self._job, card.text))
        return {name: model[name] for name in ("need_cpu_m", "need_memory_mi")}

    def deploy_to_engine(self) -> Json:
        """Where its instances will be asked."""
        with self._cluster() as cluster:
            cluster.apply(objects.deployment(self._job, self._means.settings.engine_image))
            address = cluster.apply(objects.service(self._job))["spec"]["clusterIP"]
            return {"url": f"http://{address}:{objects.PORT}", "namespace": cluster.access.namespace}

    def verify_deployment_status(self) -> None:
        """Until all instances are ready."""
        end = time.monotonic() + self._means.settings.verify_timeout_s
        with self._cluster() as cluster:
            while True:
                status = cluster.get("deployments", self._name).get("status", {})
                if status.get("readyReplicas", 0) >= self._job["replicas"]:
                    return
                pods = cluster.listed("pods", f"{objects.DEPLOYMENT_ID}={self._job['id']}")
                counts = [one["restartCount"] for pod in pods for one in pod["status"].get("containerStatuses", [])]
                restarts = max(counts, default=0)
                if restarts >= RESTARTS or time.monotonic() > end:
                    raise Failed("The model keeps crashing" if restarts else "The model has not become ready in time")
                self.go_on(LOOK_S)

    def run_performance_benchmark(self) -> None:
        """It answers some questions."""
        question = {"messages": [{"role": "user", "content": "Are you there?"}], "max_tokens": 1}
        end, answered = time.monotonic() + KNOWN_EVERYWHERE_S, 0
        # A connection is made within a second, or its first packet went nowhere; models speak plain HTTP.
        patience = httpx.Timeout(self._means.settings.upstream_timeout_s, connect=1)
        with httpx.Client(base_url=self._job["url"], timeout=patience, trust_env=False, verify=False) as model:  # noqa: S501
            while answered < QUESTIONS:
                try:
                    model.post("/v1/chat/completions", json=question).raise_for_status()
                    answered += 1
                except httpx.HTTPError as error:
                    if not isinstance(error, httpx.ConnectError | httpx.ConnectTimeout) or time.monotonic() > end:
                        raise Failed("The model answers only with errors") from error
                    self.go_on(LOOK_S)

    def delete_namespace(self) -> None:
        """The workload of a deployment goes; a cluster that is away is waited for as long as it is known."""
        deployed = "SELECT id::text FROM deployment JOIN job USING (id) WHERE workflow_id = %s"
        for row in self._means.surely(deployed, self._job["deployed_by"]):
            while self._means.surely("SELECT 1 FROM cluster WHERE id = %s", self._job["cluster_id"]):
                with suppress(Failed):
                    self._remove(row["id"])
                    break
                self._means.pause(self._means.settings.status_sync_s)
            self._means.surely("DELETE FROM deployment WHERE id = %s", row["id"])

    def delete_cluster(self) -> None:
        """It is forgotten; one that is away keeps the mark."""
        with suppress(Failed), self._cluster() as cluster:
            cluster.delete("configmaps", objects.MARK)
        self._means.surely("DELETE FROM cluster WHERE id = %s", self._job["cluster_id"])

    def remove_objects(self) -> None:
        """Everything that a failed or cancelled job has made."""
        own = self._job["id"]
        if self._job["kind"] == kinds.DEPLOYMENT:
            self._remove(own)
            self._means.surely("DELETE FROM deployment WHERE id = %s", own)
        elif self._job["kind"] == kinds.ONBOARDING:
            with suppress(Failed), self._cluster() as cluster:  # where it was never let in it has left nothing
                if cluster.get("configmaps", objects.MARK).get("data") == objects.mark(own)["data"]:
                    cluster.delete("configmaps", objects.MARK)
            self._means.surely("DELETE FROM cluster WHERE id = %s", own)

    def _remove(self, deployment: str) -> None:
        end = time.monotonic() + GONE_S
        with self._cluster() as cluster:
            for kind in OBJECTS:
                cluster.delete(kind, objects.name_of(deployment))
            while cluster.listed("pods", f"{objects.DEPLOYMENT_ID}={deployment}"):
                if time.monotonic() > end:
                    raise Failed("Instances of the model are still in the cluster")
                self._means.pause(LOOK_S)
