"""Idempotent publishing: each idempotency key creates one listing, in one of the two backends."""

import hashlib
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from uuid import uuid4

from psycopg.rows import DictRow
from psycopg_pool import PoolTimeout
from ref_common.database import Database
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged

from svetu import listings_pb2 as rpc
from svetu.monolith.client import ListingsClient, ServiceCallFailed
from svetu.monolith.request_routing import RequestRouting, unavailable
from svetu.monolith.router import MICROSERVICE
from svetu.repository import Connection, ListingRepository


class Publishing:
    """Publishes listings without duplicates, by first recording each request in the table create_intents.

    An intent's state goes from `open`, through `sent` if it goes to the listings service, to `done`.
    """

    def __init__(self, database: Database, side: ListingRepository, service: ListingsClient) -> None:
        self._database, self._side, self._service = database, side, service

    async def publish(self, routing: RequestRouting, message: rpc.CreateListingRequest, key: str) -> tuple[int, bool]:
        """Publish a listing. Return its id, and whether this idempotency key had already created it.

        A request that was ever sent to the listings service never falls back to the monolith, as that could create a
        duplicate. Raises ServiceError if the request is rejected or its outcome is unknown.
        """
        async with self._transaction() as connection:
            intent = await self._lock_intent(connection, key, message)
            if intent["state"] == "done":
                return intent["listing_id"], True
            if not routing.fallback:
                routing.record_dispatch()
            if intent["state"] == "open" and (routing.fallback or not routing.decision.moved):
                reply, _ = await self._side.CreateListing(connection, routing.customer, message)
                await self._mark_done(connection, key, reply.listing.id)
                return reply.listing.id, False
        sent_before = intent["state"] == "sent"
        try:
            reply, metadata = await self._service.call_method(
                "CreateListing",
                message,
                routing.customer,
                before_send=None if sent_before else lambda: self._mark_sent(key),
                x_idempotency_key=key,
            )
        except ServiceCallFailed as failure:
            if sent_before or failure.sent:
                if not sabotaged("fallback-on-unknown"):
                    raise unavailable("outcome_unknown") from failure
                key = str(uuid4())
            routing.fall_back(failure)
            return await self.publish(routing, message, key)
        except ServiceError as refusal:
            if refusal.status < 500:  # a 5xx means that the monolith's own database is down
                async with self._transaction() as connection:
                    await connection.execute("DELETE FROM create_intents WHERE key = %s", [key])
            raise
        routing.served_by = MICROSERVICE
        async with self._database.transaction("outcome_unknown") as connection:
            await self._mark_done(connection, key, reply.listing.id)
        return reply.listing.id, "x-idempotent-replay" in metadata

    @asynccontextmanager
    async def _transaction(self) -> AsyncIterator[Connection]:
        """Open a transaction. Raises ServiceError 503 if the database is down.

        The error code is temporarily_unavailable if nothing was started, and outcome_unknown if the database failed
        midway.
        """
        try:
            async with self._database.transaction("outcome_unknown") as connection:
                yield connection
        except ServiceError as refusal:
            if isinstance(refusal.__cause__, PoolTimeout):
                raise unavailable() from refusal
            raise

    async def _lock_intent(self, connection: Connection, key: str, message: rpc.CreateListingRequest) -> DictRow:
        """Lock and return the create_intents row for this idempotency key, inserting it if it is new.

        Other requests with the same key wait for the lock. Raises ServiceError 409 if the key was used for different
        content.
        """
        digest = hashlib.sha256(message.SerializeToString(deterministic=True)).hexdigest()
        await connection.execute(
            "INSERT INTO create_intents (key, user_id, content_digest) VALUES (%s, %s, %s) ON CONFLICT DO NOTHING",
            [key, message.user_id, digest],
        )
        cursor = await connection.execute("SELECT * FROM create_intents WHERE key = %s FOR UPDATE", [key])
        (intent,) = await cursor.fetchall()
        if intent["content_digest"] != digest:
            raise ServiceError(409, "key_conflict", "This key was used for another listing.")
        return intent

    async def _mark_sent(self, key: str) -> None:
        """Record that the request with this idempotency key is about to be sent to the listings service."""
        async with self._transaction() as connection:
            cursor = await connection.execute(
                "UPDATE create_intents SET state = 'sent' WHERE key = %s AND state <> 'done'", [key]
            )
            if not cursor.rowcount:  # a concurrent request with the same key has finished first
                raise unavailable("outcome_unknown")

    async def _mark_done(self, connection: Connection, key: str, listing_id: int) -> None:
        """Record that the request with this idempotency key has created the listing."""
        await connection.execute(
            "UPDATE create_intents SET state = 'done', listing_id = %s WHERE key = %s", [listing_id, key]
        )
