"""The store kind `stream`, which features call a queue. It bypasses the observer, so it works only locally."""

from redis import Redis

from holdfast.plugin.probe import read_note
from holdfast.plugin.store import (
    MAX_PROBE_RUN_S,
    AtLeastOnce,
    BaseStore,
    InOrder,
    Kind,
    ProbePlan,
    ReadPlace,
    StoredRow,
    StoreProbe,
    StoreSection,
    Writers,
    WritersSpec,
    new_ledger,
)


class StreamSection(StoreSection):
    """A Redis with one stream."""

    noun, has_leader = "queue", False


class Stream(BaseStore):
    """A Redis Stream that is treated as an ordered queue with at-least-once delivery."""

    checkers = (AtLeastOnce(final_acks=True), InOrder())

    def server(self):
        """Return a new client for the Redis server."""
        return Redis(host=self.member_to_lose().ip, port=self.entry.port, decode_responses=True, protocol=2)

    def unsettled(self, deadline):
        with self.server() as server:
            return [] if server.ping() else ["it does not respond"]

    def risks(self, deadline):
        return []

    def write(self):
        ledger, settings = new_ledger(self.system), {"host": self.member_to_lose().ip, "port": self.entry.port}
        with self.server() as server:
            server.xgroup_create(ledger, "group", "0", mkstream=True)
        probes = [StoreProbe("toy_queue.probe", name, 20, ledger, settings) for name in ("producer", "consumer")]
        run = self.system.observer.start(ProbePlan(probes, MAX_PROBE_RUN_S))
        return Writers(run, ledger, "producer", specification=WritersSpec(consumers=["consumer"]))

    def read_places(self, traffic):
        def drain():
            with self.server() as server:
                for start in ("0", ">"):  # what was delivered and not acknowledged, then what was never delivered
                    for _, entries in server.xreadgroup("group", "me", {traffic.ledger: start}):
                        for entry_id, fields in entries:
                            server.xack(traffic.ledger, "group", entry_id)
                            note = read_note(fields["note"])
                            yield StoredRow(note.client, note.seq, note.checksum)

        return [ReadPlace("the queue", drain, drains=True)]


KIND = Kind("Redis Streams", StreamSection, Stream, requires=("redis",))
