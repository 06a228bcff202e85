"""A listing is published once for each key, by one of the two sides."""

import hashlib
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from uuid import uuid4

from psycopg.rows import DictRow
from psycopg_pool import PoolTimeout
from ref_common.database import Database
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged

from svetu import listings_pb2 as rpc
from svetu.monolith.client import Listings, Unanswered
from svetu.monolith.router import MICROSERVICE
from svetu.monolith.way import Way, unavailable
from svetu.side import Connection, Side


class Publishing:
    """Writes down first what it is about to do: `open`, `sent` to the service, `done`."""

    def __init__(self, database: Database, side: Side, service: Listings) -> None:
        self._database, self._side, self._service = database, side, service

    async def publish(self, way: Way, message: rpc.CreateListingRequest, key: str) -> tuple[int, bool]:
        """The listing's id, and whether it was there already.

        What was sent to the service once is never done here. Raises Refusal.
        """
        async with self._transaction() as connection:
            intent = await self._intent(connection, key, message)
            if intent["state"] == "done":
                return intent["listing_id"], True
            if not way.fallback:
                way.go()
            if intent["state"] == "open" and (way.fallback or not way.decision.moved):
                reply, _ = await self._side.CreateListing(connection, way.customer, message)
                await self._done(connection, key, reply.listing.id)
                return reply.listing.id, False
        sent_before = intent["state"] == "sent"
        try:
            reply, beside = await self._service.ask(
                "CreateListing",
                message,
                way.customer,
                before=None if sent_before else lambda: self._about_to_send(key),
                x_idempotency_key=key,
            )
        except Unanswered as failure:
            if sent_before or failure.sent:
                if not sabotaged("fallback-on-unknown"):
                    raise unavailable("outcome_unknown") from failure
                key = str(uuid4())
            way.fall_back(failure)
            return await self.publish(way, message, key)
        except Refusal as refusal:
            if refusal.status < 500:  # else it is the monolith's own database that is away
                async with self._transaction() as connection:
                    await connection.execute("DELETE FROM create_intents WHERE key = %s", [key])
            raise
        way.served = MICROSERVICE
        async with self._database.transaction("outcome_unknown") as connection:
            await self._done(connection, key, reply.listing.id)
        return reply.listing.id, "x-idempotent-replay" in beside

    @asynccontextmanager
    async def _transaction(self) -> AsyncIterator[Connection]:
        """If the database is away before, nothing has happened; if it goes meanwhile, nobody knows."""
        try:
            async with self._database.transaction("outcome_unknown") as connection:
                yield connection
        except Refusal as refusal:
            if isinstance(refusal.__cause__, PoolTimeout):
                raise unavailable() from refusal
            raise

    async def _intent(self, connection: Connection, key: str, message: rpc.CreateListingRequest) -> DictRow:
        """What is known of this key; whoever uses it, too, waits. Raises Refusal 409 for other content."""
        digest = hashlib.sha256(message.SerializeToString(deterministic=True)).hexdigest()
        await connection.execute(
            "INSERT INTO create_intents (key, user_id, content_digest) VALUES (%s, %s, %s) ON CONFLICT DO NOTHING",
            [key, message.user_id, digest],
        )
        cursor = await connection.execute("SELECT * FROM create_intents WHERE key = %s FOR UPDATE", [key])
        (intent,) = await cursor.fetchall()
        if intent["content_digest"] != digest:
            raise Refusal(409, "key_conflict", "This key was used for another listing.")
        return intent

    async def _about_to_send(self, key: str) -> None:
        async with self._transaction() as connection:
            cursor = await connection.execute(
                "UPDATE create_intents SET state = 'sent' WHERE key = %s AND state <> 'done'", [key]
            )
            if not cursor.rowcount:  # the same request, sent twice at once: the other one was faster
                raise unavailable("outcome_unknown")

    async def _done(self, connection: Connection, key: str, listing_id: int) -> None:
        await connection.execute(
            "UPDATE create_intents SET state = 'done', listing_id = %s WHERE key = %s", [listing_id, key]
        )
