"""The writers and the consumer of the log. An entry's position is its revision."""

import base64
import json

from holdfast.plugin.probe import Consumed, LedgerProbe, Result, exchange

_FETCH_LIMIT = 20  # the consumer fetches this many of the newest entries each time, so most are repeats


def encoded(text):
    """Encode text as base64, as etcd's JSON API requires."""
    return base64.b64encode(text.encode()).decode()


class LogProbe(LedgerProbe):
    """Writes to one etcd member, or consumes entries from it."""

    def __init__(self, spec):
        super().__init__(spec, 3.0)
        self._spec = spec

    def intent(self, seq):
        return {} if self._spec["consumes"] else super().intent(seq)

    async def attempt(self, seq):
        return await (self._consume() if self._spec["consumes"] else self._write(seq))

    async def _write(self, seq):
        entry = {"key": encoded(f"{self._spec['prefix']}{self.name}/{seq}"), "value": encoded(str(self.note(seq)))}
        reply = await self._post("kv/put", {**entry, "lease": self._spec["lease"]})
        if reply.status != 200:
            return Result("info" if reply.sent else "fail", reply.error or reply.body.decode())
        revision = int(reply.json()["header"]["revision"])
        return Result("ok", answered_by=self._spec["member"], timeline="00000001", position=revision)

    async def _consume(self):
        key_range = {"key": encoded(self._spec["prefix"]), "range_end": encoded(f"{self._spec['prefix']}~")}
        newest = {"sort_target": "MOD", "sort_order": "DESCEND", "limit": _FETCH_LIMIT}
        reply = await self._post("kv/range", key_range | newest)
        if reply.status != 200:
            return Result("fail", reply.error or reply.body.decode())
        entries = [(base64.b64decode(kv["value"]).decode(), kv["mod_revision"]) for kv in reply.json().get("kvs", [])]
        return Result("ok", consumed=[Consumed("deliver", note, position=int(revision)) for note, revision in entries])

    async def _post(self, path, body):
        url = f"http://{self._spec['member']}:{self._spec['port']}/v3/{path}"
        return await exchange(url, "POST", {}, json.dumps(body).encode(), self.within)


PROBE = LogProbe
