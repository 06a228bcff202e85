"""The producer and the consumer of the queue."""

from redis.asyncio import Redis

from holdfast.plugin.probe import Consumed, LedgerProbe, Result


def position_of(entry_id):
    """Convert a stream entry's id into an integer with the same ordering."""
    milliseconds, number = entry_id.split("-")
    return int(milliseconds) * 2**16 + int(number)


class QueueProbe(LedgerProbe):
    """Produces or consumes messages. The consumer skips every tenth acknowledgement, to cause a redelivery."""

    def __init__(self, spec):
        super().__init__(spec, 5.0)
        self._spec = spec

    def intent(self, seq):
        return {} if self.name == "consumer" else super().intent(seq)

    async def attempt(self, seq):
        async with Redis(host=self._spec["host"], port=self._spec["port"], decode_responses=True, protocol=2) as server:
            if self.name != "consumer":
                entry_id = await server.xadd(self.ledger, {"note": str(self.note(seq))})
                return Result("ok", position=position_of(entry_id))
            _, entries, *_ = await server.xautoclaim(self.ledger, "group", "me", 0)
            for _, new in await server.xreadgroup("group", "me", {self.ledger: ">"}, count=1):
                entries += new
            consumed = []
            for entry_id, fields in entries:
                consumed.append(Consumed("deliver", fields["note"], position=position_of(entry_id)))
                if seq % 10:
                    await server.xack(self.ledger, "group", entry_id)
                    consumed.append(Consumed("ack", fields["note"]))
            return Result("ok", consumed=consumed)


PROBE = QueueProbe
