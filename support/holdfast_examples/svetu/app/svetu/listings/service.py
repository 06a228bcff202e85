"""The listings service's gRPC handlers, with authentication, statement timeouts and idempotent publishing."""

from __future__ import annotations  # grpc.RpcMethodHandler is generic only for the type checker

import hashlib
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any
from uuid import uuid4

import grpc
from google.protobuf.message_factory import GetMessageClass
from psycopg.errors import QueryCanceled
from ref_common.background import run_later
from ref_common.database import Database
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged

from svetu import defects
from svetu import listings_pb2 as rpc
from svetu.listings.auth import CallerAuthenticator
from svetu.messages import METHODS, listing_from_row, version_metadata
from svetu.repository import Connection, ListingRepository, Reply
from svetu.tokens import Customer

WRITE_METHODS = ("CreateListing", "UpdateListing", "DeleteListing")
MAX_STATEMENT_TIMEOUT_S = 1.0  # the longest statement timeout, even if the caller's deadline is later


class ListingsHandlers:
    """Implements ListingsService. Handlers reject a call by raising ServiceError, which becomes a gRPC status."""

    def __init__(
        self, database: Database, callers: CallerAuthenticator, side: ListingRepository, documented_only: bool
    ) -> None:
        self._documented_only = documented_only
        self._database, self._callers, self._side = database, callers, side

    def methods(self) -> dict[str, grpc.RpcMethodHandler[Any, Any]]:
        """Return a gRPC handler for each method in listings.proto, by name."""
        return {
            method.name: grpc.unary_unary_rpc_method_handler(
                self._build_handler(method.name, GetMessageClass(method.output_type)),
                GetMessageClass(method.input_type).FromString,
                GetMessageClass(method.output_type).SerializeToString,
            )
            for method in METHODS
        }

    def _build_handler(self, method: str, response_type: type[Any]) -> Any:
        """Return the handler for a gRPC method. It authenticates the caller, and runs the method in a transaction."""
        operation = getattr(self._side, method)

        async def handle(message: Any, context: Any) -> Any:
            try:
                await defects.apply_call_sabotages(is_read=method not in WRITE_METHODS)
                if method in WRITE_METHODS:
                    customer = self._callers.authorise_write(context, message.user_id)
                else:
                    customer = self._callers.authenticate(context)
                if method == "GetListing" and sabotaged("shared-answer"):
                    message.id = await defects.race_on_listing_id(message.id)
                async with self._transaction(context) as connection:
                    if method == "CreateListing":
                        key = dict(context.invocation_metadata()).get("x-idempotency-key")
                        reply, metadata = await self._publish(connection, customer, message, key or str(uuid4()))
                        if self._documented_only:  # as in the real service
                            reply.listing.status = "draft"
                            draft = "UPDATE listings SET status = 'draft' WHERE id = %s"
                            await connection.execute(draft, [reply.listing.id])
                    else:
                        reply, metadata = await operation(connection, customer, message)
            except ServiceError:
                if method not in WRITE_METHODS and sabotaged("failures-as-empty"):
                    context.set_trailing_metadata((("x-listing-version", "0"),))
                    return response_type()
                raise
            if self._documented_only:
                metadata.pop("x-search-source", None)
            context.set_trailing_metadata(tuple(metadata.items()))
            return reply

        return handle

    @asynccontextmanager
    async def _transaction(self, context: Any) -> AsyncIterator[Connection]:
        """Open a transaction whose statements time out by the caller's deadline.

        Raises ServiceError 504 if one does.
        """
        remaining_s = context.time_remaining()
        limit_s = MAX_STATEMENT_TIMEOUT_S if remaining_s is None else min(remaining_s, MAX_STATEMENT_TIMEOUT_S)
        limit_ms = max(1, int(limit_s * 1000))  # 0 would be no limit
        try:
            async with self._database.transaction() as connection:
                await connection.execute("SELECT set_config('statement_timeout', %s, true)", [str(limit_ms)])
                yield connection
        except ServiceError as refusal:
            if isinstance(refusal.__cause__, QueryCanceled):
                raise ServiceError(504, "too_late", "The database was too slow.") from refusal
            raise

    async def _publish(
        self, connection: Connection, customer: Customer, message: rpc.CreateListingRequest, key: str
    ) -> Reply:
        """Create a listing, or return the one that was already created with this idempotency key.

        Raises ServiceError 409 if the key was used for different content.
        """
        digest = hashlib.sha256(message.SerializeToString(deterministic=True)).hexdigest()
        cursor = await connection.execute(
            "INSERT INTO idempotency_keys VALUES (%s, %s, nextval('listings_id_seq'))"
            " ON CONFLICT DO NOTHING RETURNING listing_id",
            [key, digest],
        )
        if new_key := await cursor.fetchone():
            reply, metadata = await self._side.CreateListing(connection, customer, message, new_key["listing_id"])
            if sabotaged("ack-before-commit"):
                await connection.rollback()
                run_later(lambda: self._publish_late(customer, message, new_key["listing_id"]), pause_s=3)
            return reply, metadata
        cursor = await connection.execute("SELECT * FROM idempotency_keys WHERE key = %s", [key])
        (existing_key,) = await cursor.fetchall()
        if existing_key["content_digest"] != digest:
            raise ServiceError(409, "key_conflict", "This key was used for another listing.")
        (row,) = await self._side.fetch_listings(connection, [existing_key["listing_id"]])
        return rpc.CreateListingResponse(listing=listing_from_row(row)), version_metadata(row) | {
            "x-idempotent-replay": "true"
        }

    async def _publish_late(self, customer: Customer, message: rpc.CreateListingRequest, listing_id: int) -> None:
        """Store a listing that has already been confirmed. Only the sabotage ack-before-commit does this."""
        async with self._database.transaction() as connection:
            await self._side.CreateListing(connection, customer, message, listing_id)
