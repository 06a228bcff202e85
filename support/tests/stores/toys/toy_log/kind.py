"""The store kind `peers`, which has no leader: every member confirms writes."""

import base64

from holdfast.plugin.store import (
    MAX_PROBE_RUN_S,
    AtLeastOnce,
    BaseStore,
    Converged,
    InOrder,
    Kind,
    ProbePlan,
    StoreProbe,
    StoreSection,
    Unknown,
    Writers,
    WritersSpec,
    new_ledger,
    row_of_note,
)
from toy_log.probe import encoded


class PeersSection(StoreSection):
    """An etcd cluster, used as a log."""

    by_pod, has_leader = True, False

    port: int = 2379
    """the client port of every member"""
    service: str
    """the headless Service"""
    reversed: bool = False
    """whether members list the newest entry first, which breaks the promise of order"""


class Peers(BaseStore):
    """An etcd cluster that is treated as a leaderless, ordered log."""

    @property
    def checkers(self):
        return [AtLeastOnce(), InOrder(), Converged()]

    def unsettled(self, deadline):
        """Return an error for each member that does not respond."""
        errors = []
        for pod in self.holders():
            try:
                self._post(pod, "kv/range", key=encoded("/holdfast/"))
            except Unknown as error:
                errors.append(str(error))
        return errors

    def risks(self, deadline):
        return self.ephemeral_data_risks()

    def write(self):
        """Start a consumer, and a writer on each member. Downtime is measured on the last, which no fault hits."""
        ledger, pods = new_ledger(self.system), sorted(self.ready_pods(), key=lambda pod: pod.name, reverse=True)
        lease = self._post(pods[0], "lease/grant", TTL=3600)["ID"]
        self.system.clean_up("remove the log", lambda: self._post(pods[0], "lease/revoke", ID=lease))

        def probe(name, pod, rate, *, consumes=False):
            member = f"{pod.name}.{self.entry.service}.{self.system.namespace}"
            settings = {"member": member, "port": self.entry.port, "prefix": f"/holdfast/{ledger}/", "lease": lease}
            return StoreProbe("toy_log.probe", name, rate, ledger, settings | {"consumes": consumes})

        writers = [probe(f"to-{pod.name}", pod, 5 if number else 20) for number, pod in enumerate(pods)]
        run = self.system.observer.start(
            ProbePlan([*writers, probe("reader", pods[0], 1, consumes=True)], MAX_PROBE_RUN_S)
        )
        first, *others = (writer.name for writer in writers)
        spec = WritersSpec(extra_writers=others, consumers=["reader"], max_rate=0)
        return Writers(run, ledger, first, members=self, specification=spec)

    def stored(self, pod, traffic):
        """Yield the test writes that this member has, in the order of their revisions."""
        prefix = f"/holdfast/{traffic.ledger}/"
        order = {"sort_target": "MOD", "sort_order": "DESCEND" if self.entry.reversed else "ASCEND"}
        response = self._post(pod, "kv/range", key=encoded(prefix), range_end=encoded(f"{prefix}~"), **order)
        for entry in response.get("kvs", []):
            *_, client, seq = base64.b64decode(entry["key"]).decode().split("/")
            yield row_of_note(traffic.ledger, client, int(seq), base64.b64decode(entry["value"]).decode())

    def _post(self, pod, path, **body):
        """POST a request to a member's JSON API, and return the response. Raise Unknown if it fails."""
        url = f"http://{pod.ip}:{self.entry.port}/v3/{path}"
        response = self.system.observer.ask_http(url, method="POST", json=body, within=5.0)
        if response.status != 200:
            raise Unknown(f"{pod.name} does not respond: {response.error or response.text.strip()}")
        return response.json()


KIND = Kind("etcd as a log", PeersSection, Peers)
