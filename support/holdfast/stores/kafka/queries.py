"""Queries to Kafka's brokers, which run in the observer's pod.

kafka-python encodes the requests and implements SASL, and asyncio does the I/O. Its producer and consumer are not used:
they do not report which broker confirmed a record or whether it was sent, and they auto-create topics.
"""

from __future__ import annotations

import asyncio
import contextlib
import math
import re
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Mapping, Sequence
from typing import Any

from kafka import errors
from kafka.net.sasl import get_sasl_mechanism
from kafka.protocol import admin, consumer, metadata, sasl
from kafka.protocol.parser import KafkaProtocol
from kafka.record import MemoryRecords

from holdfast.plugin.probe import describe_network_error, tls_context

Json = Mapping[str, Any]
_OFFSETS_TOPIC = "__consumer_offsets"
_TRANSACTIONS_TOPIC = "__transaction_state"
_TOPIC_RESOURCE = 2
_BROKER_RESOURCE = 4
_REQUIRED_ACL_OPERATIONS = {3: "Read", 4: "Write", 6: "Delete"}
_DEBUGGING_REPLICA_ID = -2  # makes ListOffsets return the end of the log, which may lie beyond the high watermark
_GROUP_NAMES_TO_TRY = 60  # enough that one almost surely hashes to the wanted coordinator
_SESSION_RENEWAL_FRACTION = 0.85  # as in the Java client
_FETCH_BYTES = 2**19


class BrokerError(Exception):
    """A broker returned an error code. `name` is its name in the protocol, such as NOT_ENOUGH_REPLICAS."""

    def __init__(self, code: int, text: str | None = "") -> None:
        self.name = str(errors.for_code(code).message)
        super().__init__(f"{self.name}: {text}" if text else self.name)


REQUEST_ERRORS = (OSError, BrokerError)  # TimeoutError and SSLError are OSErrors


def check_response(response: Any) -> Any:
    """Return a broker's response unchanged, or raise `BrokerError` if it has an error code."""
    if response.error_code:
        raise BrokerError(response.error_code, getattr(response, "error_message", ""))
    return response


def format_request_error(error: Exception) -> str:
    """Return a short message for a network error or a broker's error."""
    return describe_network_error(error) if isinstance(error, OSError) else str(error)


class BrokerConnection:
    """A connection to one broker, for one request at a time. It opens on demand, and closes after any failure.

    It uses request versions that every Kafka from 3.3 on supports.
    """

    def __init__(self, login: Json, host: str, port: int) -> None:
        self._login = login
        self._host = host
        self._port = port
        self._streams: tuple[asyncio.StreamReader, asyncio.StreamWriter, Any] | None = None
        self._renew_at = math.inf  # before the broker ends the SASL session
        self.ip = ""
        self.throttled_s = 0.0  # the throttle time in the last Produce response

    async def open(self) -> None:
        """Connect and authenticate, unless the connection is still open and its SASL session is valid."""
        is_open = self._streams and not (self._streams[0].at_eof() or self._streams[1].is_closing())
        if is_open and time.monotonic() < self._renew_at:
            return
        self.close()
        tls = None if self._login["tls"] is None else tls_context(self._login["tls"])
        reader, writer = await asyncio.open_connection(self._host, self._port, ssl=tls)
        self._streams = (reader, writer, KafkaProtocol(client_id="holdfast"))
        self.ip = (writer.get_extra_info("peername") or [""])[0]
        if self._login["user"]:
            with self._close_on_error():
                await self._authenticate()

    async def send_request(self, request: Any) -> Any:
        """Send a request, connecting first if needed. Return the response, or None if the request expects none."""
        await self.open()
        with self._close_on_error():
            return await self._exchange(request)

    def close(self) -> None:
        if self._streams:
            self._streams[1].transport.abort()
        self._streams = None

    @contextlib.contextmanager
    def _close_on_error(self) -> Iterator[None]:
        """Close the connection if the block raises or is cancelled."""
        try:
            yield
        except BaseException:  # after a timeout, the late response would be mistaken for the next one
            self.close()
            raise

    async def _authenticate(self) -> None:
        """Log in with SASL. Raise `BrokerError` if the broker rejects the mechanism or the credentials."""
        name, user, password = (self._login[key] for key in ("mechanism", "user", "password"))
        handshake = await self._exchange(sasl.SaslHandshakeRequest[1](mechanism=name))
        if handshake.error_code:
            offered = ", ".join(handshake.mechanisms) or "no SASL"
            raise BrokerError(handshake.error_code, f"the broker offers {offered}")
        if name != "PLAIN":
            user = user.replace("=", "=3D").replace(",", "=2C")  # RFC 5802
        mechanism = get_sasl_mechanism(name)(
            sasl_mechanism=name, sasl_plain_username=user, sasl_plain_password=password
        )
        while not mechanism.is_done():
            step = await self._exchange(sasl.SaslAuthenticateRequest[1](auth_bytes=mechanism.auth_bytes()))
            mechanism.receive(bytes(check_response(step).auth_bytes))
            lifetime_ms = step.session_lifetime_ms or math.inf
            self._renew_at = time.monotonic() + _SESSION_RENEWAL_FRACTION * lifetime_ms / 1000

    async def _exchange(self, request: Any) -> Any:
        """Send a request on the open connection. Return the response, or None if the request expects none."""
        if not self._streams:
            raise ConnectionError("the connection was closed")
        reader, writer, protocol = self._streams
        protocol.send_request(request)
        writer.write(protocol.send_bytes())
        await writer.drain()
        while request.expect_response():
            if not (data := await reader.read(2**16)):
                raise ConnectionError("the broker has closed the connection")
            try:
                for _, response in protocol.receive_bytes(data):
                    if request.name == "ProduceRequest":
                        self.throttled_s = response.throttle_time_ms / 1000
                    return response
            except errors.KafkaError as error:
                raise ConnectionError("the connection ended with a response that is not in Kafka's protocol") from error
        return None


async def request_metadata(
    connection: BrokerConnection, topics: Sequence[str] | None, *, with_permissions: bool = False
) -> Any:
    """Fetch the broker's metadata for `topics`, or for all if that is None, without auto-creating any."""
    requested = None if topics is None else [(name,) for name in topics]
    return await connection.send_request(
        metadata.MetadataRequest[9](
            topics=requested, allow_auto_topic_creation=False, include_topic_authorized_operations=with_permissions
        )
    )


async def fetch_records(connection: BrokerConnection, topic: str, offset: int) -> list[tuple[int, str]]:
    """Fetch one response's worth of (offset, value) pairs from partition 0, starting at `offset`.

    Only the leader serves this version of the request.
    """
    wanted = consumer.FetchRequest.FetchTopic.FetchPartition(
        partition=0, fetch_offset=offset, partition_max_bytes=_FETCH_BYTES
    )
    response = await connection.send_request(
        consumer.FetchRequest[10](max_wait_ms=0, min_bytes=0, topics=[(topic, [wanted])])
    )
    partition = check_response(check_response(response).responses[0].partitions[0])
    records: list[tuple[int, str]] = []
    for batch in MemoryRecords(bytes(partition.records or b"")):
        for record in batch:
            if record.offset >= offset:
                records.append((record.offset, (record.value or b"").decode(errors="replace")))
    return records


async def find_coordinator(connection: BrokerConnection, group: str) -> Any:
    """Look up a consumer group's coordinator. This makes Kafka create its offsets topic if there is none."""
    return check_response(await connection.send_request(metadata.FindCoordinatorRequest[2](key=group, key_type=0)))


@contextlib.asynccontextmanager
async def _temporary_connection(arguments: Json, host: str, within: float) -> AsyncIterator[BrokerConnection]:
    """Provide a connection to `host` for a block that may take `within` seconds, and close it afterwards."""
    with contextlib.closing(BrokerConnection(arguments["login"], host, arguments["port"])) as connection:
        async with asyncio.timeout(within):
            yield connection


def _on_all_hosts(
    broker_query: Callable[[BrokerConnection, Json], Awaitable[Json]],
) -> Callable[[Json, float], Awaitable[Json]]:
    """Turn a query for one broker into one that runs on all `hosts` concurrently.

    Its result lists the responses under "each". The response of a host that failed has the error under "trouble".
    """

    async def query_host(arguments: Json, host: str, within: float) -> Json:
        try:
            async with _temporary_connection(arguments, host, within) as connection:
                return await broker_query(connection, arguments)
        except REQUEST_ERRORS as error:
            return {
                "trouble": format_request_error(error),
                "refusal": error.name if isinstance(error, BrokerError) else "",
            }

    async def query_all_hosts(arguments: Json, within: float) -> Json:
        return {"each": await asyncio.gather(*(query_host(arguments, host, within) for host in arguments["hosts"]))}

    return query_all_hosts


def _summarize_partitions(topic: Any) -> list[Json]:
    """Return the leader, epoch, replicas and in-sync replicas of each partition in a topic's metadata."""
    return [
        {
            "leader": partition.leader_id,
            "epoch": partition.leader_epoch,
            "replicas": partition.replica_nodes,
            "isr": partition.isr_nodes,
        }
        for partition in sorted(topic.partitions, key=lambda partition: partition.partition_index)
    ]


def _errors_by_topic(topics: Sequence[Any]) -> dict[str, str]:
    """Map the name of each topic whose metadata has an error to the name of that error."""
    return {topic.name: BrokerError(topic.error_code).name for topic in topics if topic.error_code}


async def _fetch_metadata(connection: BrokerConnection, arguments: Json) -> Json:
    """Return one broker's view of the cluster: all brokers, and the partitions or error of each of `topics`."""
    response = await request_metadata(connection, arguments["topics"])
    return {
        "brokers": [(broker.node_id, broker.host, broker.port) for broker in response.brokers],
        "topics": {topic.name: _summarize_partitions(topic) for topic in response.topics if topic.partitions},
        "errors": _errors_by_topic(response.topics),
    }


async def _fetch_settings(connection: BrokerConnection, arguments: Json) -> Json:
    """Return the configuration of `topics` and of the broker `node`, the internal topics, and the controller quorum.

    Anything that the account may not read is left out.
    """
    resources = [(_TOPIC_RESOURCE, name, arguments["topic_keys"]) for name in arguments["topics"]]
    resources.append((_BROKER_RESOURCE, str(arguments["node"]), arguments["broker_keys"]))
    results = (await connection.send_request(admin.DescribeConfigsRequest[2](resources=resources))).results
    configs: dict[tuple[int, str], Json] = {}
    for result in results:
        if not result.error_code:
            configs[result.resource_type, result.resource_name] = {item.name: item.value for item in result.configs}
    internal = (await request_metadata(connection, [_OFFSETS_TOPIC, _TRANSACTIONS_TOPIC])).topics
    quorum = await connection.send_request(admin.DescribeQuorumRequest[0](topics=[("__cluster_metadata", [(0,)])]))
    quorum_partitions: list[Any] = []
    for quorum_topic in quorum.topics:
        quorum_partitions.extend(partition for partition in quorum_topic.partitions if not partition.error_code)
    voters: list[int] = []
    for partition in quorum_partitions:
        voters.extend(voter.replica_id for voter in partition.current_voters)
    return {
        "topics": {name: config for (kind, name), config in configs.items() if kind == _TOPIC_RESOURCE},
        "broker": configs.get((_BROKER_RESOURCE, str(arguments["node"])), {}),
        "internal": {topic.name: _summarize_partitions(topic) for topic in internal if topic.partitions},
        "hidden": [name for name, error in _errors_by_topic(internal).items() if "AUTHORIZATION" in error],
        "controller": quorum_partitions[0].leader_id if quorum_partitions else None,
        "voters": voters,
    }


async def _create_topic(connection: BrokerConnection, arguments: Json) -> Json:
    """Create `topic` with one partition, or only validate the request if `rehearse` is set.

    Raise `BrokerError` if the topic exists, or if the account could not write, read and delete it.
    """
    name, milliseconds = arguments["topic"], arguments["milliseconds"]
    (topic_metadata,) = (await request_metadata(connection, [name], with_permissions=True)).topics
    if topic_metadata.partitions:
        raise BrokerError(errors.TopicAlreadyExistsError.errno)
    allowed = topic_metadata.authorized_operations or ()
    if missing := [operation for code, operation in _REQUIRED_ACL_OPERATIONS.items() if code not in allowed]:
        raise BrokerError(errors.TopicAuthorizationFailedError.errno, f"the account lacks {', '.join(missing)}")
    # Only the controller knows whether deletion is enabled, so try it while the topic does not exist yet.
    await _delete_topics(connection, [name], milliseconds)
    topic = (name, -1, -1, [(0, arguments["replicas"])], list(arguments["configs"].items()))
    request = admin.CreateTopicsRequest[5](topics=[topic], timeout_ms=milliseconds, validate_only=arguments["rehearse"])
    check_response((await connection.send_request(request)).topics[0])
    return {}


async def _delete_topics(connection: BrokerConnection, names: Sequence[str], timeout_ms: int) -> None:
    """Delete these topics, ignoring any that do not exist."""
    response = await connection.send_request(
        admin.DeleteTopicsRequest[5](topic_names=list(names), timeout_ms=timeout_ms)
    )
    for result in response.responses:
        if result.error_code != errors.UnknownTopicOrPartitionError.errno:
            check_response(result)


async def _list_consumer_groups(connection: BrokerConnection) -> list[str]:
    response = check_response(await connection.send_request(admin.ListGroupsRequest[2]()))
    return [group.group_id for group in response.groups]


async def _remove_topics(connection: BrokerConnection, arguments: Json) -> Json:
    """Delete `topics`. The caller has proved that they are holdfast's."""
    names = arguments["topics"]
    if names:
        await _delete_topics(connection, names, arguments["milliseconds"])
    return {"removed": names}


async def _remove_groups(connection: BrokerConnection, arguments: Json) -> Json:
    """Delete this broker's consumer groups that match `pattern`, and return their names under "removed".

    A group that cannot be deleted loses its offsets along with the topic, and then expires.
    """
    names = [name for name in await _list_consumer_groups(connection) if re.fullmatch(arguments["pattern"], name)]
    results = (await connection.send_request(admin.DeleteGroupsRequest[1](groups_names=names))).results if names else []
    return {"removed": [result.group_id for result in results if not result.error_code]}


async def _has_groups(connection: BrokerConnection, _: Json) -> Json:
    """Return, under "any", whether this broker coordinates any consumer group that the account can see."""
    return {"any": bool(await _list_consumer_groups(connection))}


async def _choose_group_name(connection: BrokerConnection, arguments: Json) -> Json:
    """Choose a consumer group name that starts with `topic` and, if possible, is coordinated by the broker `node`.

    Return the "group" and its "coordinator". The name is empty if the account may not use it.
    """
    try:
        for number in range(_GROUP_NAMES_TO_TRY):
            group = f"{arguments['topic']}.{number}"
            broker = await find_coordinator(connection, group)
            if broker.node_id == arguments["node"]:
                break
        # Kafka checks the group's ACL before the topic, so a commit for an absent topic tests it and stores nothing.
        trial_commit = consumer.OffsetCommitRequest[7](group_id=group, topics=[(f"{group}.absent", [(0, 0, -1, "")])])
        check_response((await connection.send_request(trial_commit)).topics[0].partitions[0])
    except BrokerError as error:
        if error.name not in ("GROUP_AUTHORIZATION_FAILED", "UNKNOWN_TOPIC_OR_PARTITION"):
            raise
        if error.name.startswith("GROUP"):
            return {"group": ""}
    return {"group": group, "coordinator": broker.node_id}


async def _read_records(connection: BrokerConnection, arguments: Json) -> Json:
    """Return one batch of "records" of `topic` from `offset` on, and the "end" offset of the leader's log."""
    wanted = [(arguments["topic"], [(0, -1, consumer.OffsetSpec.LATEST)])]
    ends = await connection.send_request(
        consumer.ListOffsetsRequest[5](replica_id=_DEBUGGING_REPLICA_ID, isolation_level=0, topics=wanted)
    )
    end = check_response(ends.topics[0].partitions[0]).offset
    return {"end": end, "records": await fetch_records(connection, arguments["topic"], arguments["offset"])}


async def _read_first_value(connection: BrokerConnection, arguments: Json) -> Json:
    """Return the `value` of the oldest record of `topic`: None if it has none, empty if that cannot be decoded."""
    offsets = []
    for position in (consumer.OffsetSpec.EARLIEST, consumer.OffsetSpec.LATEST):
        wanted = [(arguments["topic"], [(0, -1, position)])]
        response = await connection.send_request(
            consumer.ListOffsetsRequest[5](replica_id=-1, isolation_level=0, topics=wanted)
        )
        offsets.append(check_response(response.topics[0].partitions[0]).offset)
    start, end = offsets
    if start == end:
        return {"value": None}
    try:
        records = await fetch_records(connection, arguments["topic"], start)
    except errors.UnsupportedCodecError:  # holdfast compresses nothing
        records = []
    return {"value": records[0][1] if records else ""}


QUERIES = {
    "first_value": _on_all_hosts(_read_first_value),
    "look": _on_all_hosts(_fetch_metadata),
    "settings": _on_all_hosts(_fetch_settings),
    "create": _on_all_hosts(_create_topic),
    "remove_topics": _on_all_hosts(_remove_topics),
    "remove_groups": _on_all_hosts(_remove_groups),
    "has_groups": _on_all_hosts(_has_groups),
    "group": _on_all_hosts(_choose_group_name),
    "read": _on_all_hosts(_read_records),
}
