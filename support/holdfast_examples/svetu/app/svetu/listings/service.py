"""The service's methods over gRPC: who calls, how long the database may take, and that a key publishes once."""

from __future__ import annotations  # gRPC's handlers have parameters for the type checker only

import hashlib
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any
from uuid import uuid4

import grpc
from google.protobuf.message_factory import GetMessageClass
from psycopg.errors import QueryCanceled
from ref_common.background import later
from ref_common.database import Database
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged

from svetu import defects
from svetu import listings_pb2 as rpc
from svetu.listings.auth import Callers
from svetu.messages import METHODS, listing, versions
from svetu.side import Connection, Reply, Side
from svetu.tokens import Customer

CHANGES = ("CreateListing", "UpdateListing", "DeleteListing")
LONGEST_S = 1.0  # for the database's part of a call, also if the caller has more time


class Listings:
    """Asked by the monolith. Whatever is refused raises Refusal, which the common package tells over gRPC."""

    def __init__(self, database: Database, callers: Callers, side: Side) -> None:
        self._database, self._callers, self._side = database, callers, side

    def methods(self) -> dict[str, grpc.RpcMethodHandler[Any, Any]]:
        """All that the protocol names."""
        return {
            method.name: grpc.unary_unary_rpc_method_handler(
                self._answer(method.name, GetMessageClass(method.output_type)),
                GetMessageClass(method.input_type).FromString,
                GetMessageClass(method.output_type).SerializeToString,
            )
            for method in METHODS
        }

    def _answer(self, method: str, empty: type[Any]) -> Any:
        work = getattr(self._side, method)

        async def answer(message: Any, context: Any) -> Any:
            try:
                await defects.trouble(lookup=method not in CHANGES)
                if method in CHANGES:
                    customer = self._callers.seller(context, message.user_id)
                else:
                    customer = self._callers.customer(context)
                if method == "GetListing" and sabotaged("shared-answer"):
                    message.id = await defects.shared(message.id)
                async with self._transaction(context) as connection:
                    if method == "CreateListing":
                        key = dict(context.invocation_metadata()).get("x-idempotency-key")
                        reply, beside = await self._publish(connection, customer, message, key or str(uuid4()))
                    else:
                        reply, beside = await work(connection, customer, message)
            except Refusal:
                if method not in CHANGES and sabotaged("failures-as-empty"):
                    context.set_trailing_metadata((("x-listing-version", "0"),))
                    return empty()
                raise
            context.set_trailing_metadata(tuple(beside.items()))
            return reply

        return answer

    @asynccontextmanager
    async def _transaction(self, context: Any) -> AsyncIterator[Connection]:
        """The database stops when the caller's time is over."""
        left_s = context.time_remaining()
        limit_s = LONGEST_S if left_s is None else min(left_s, LONGEST_S)
        limit_ms = max(1, int(limit_s * 1000))  # 0 would be no limit
        try:
            async with self._database.transaction() as connection:
                await connection.execute("SELECT set_config('statement_timeout', %s, true)", [str(limit_ms)])
                yield connection
        except Refusal as refusal:
            if isinstance(refusal.__cause__, QueryCanceled):
                raise Refusal(504, "too_late", "The database was too slow.") from refusal
            raise

    async def _publish(
        self, connection: Connection, customer: Customer, message: rpc.CreateListingRequest, key: str
    ) -> Reply:
        """A new listing, or the one that this key has made already. Raises Refusal 409 for other content."""
        digest = hashlib.sha256(message.SerializeToString(deterministic=True)).hexdigest()
        cursor = await connection.execute(
            "INSERT INTO idempotency_keys VALUES (%s, %s, nextval('listings_id_seq'))"
            " ON CONFLICT DO NOTHING RETURNING listing_id",
            [key, digest],
        )
        if new := await cursor.fetchone():
            reply, beside = await self._side.CreateListing(connection, customer, message, new["listing_id"])
            if sabotaged("ack-before-commit"):
                await connection.rollback()
                later(lambda: self._publish_late(customer, message, new["listing_id"]), pause_s=3)
            return reply, beside
        cursor = await connection.execute("SELECT * FROM idempotency_keys WHERE key = %s", [key])
        (known,) = await cursor.fetchall()
        if known["content_digest"] != digest:
            raise Refusal(409, "key_conflict", "This key was used for another listing.")
        (row,) = await self._side.several(connection, [known["listing_id"]])
        return rpc.CreateListingResponse(listing=listing(row)), versions(row) | {"x-idempotent-replay": "true"}

    async def _publish_late(self, customer: Customer, message: rpc.CreateListingRequest, listing_id: int) -> None:
        async with self._database.transaction() as connection:
            await self._side.CreateListing(connection, customer, message, listing_id)
