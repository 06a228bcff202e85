"""Questions to Kafka's brokers, asked in the observer's pod.

kafka-python encodes the requests and signs in, and asyncio carries them. Its producer and consumer are not used: they
do not tell which broker has confirmed a record or whether it was sent, and they ask for topics to be created.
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

from holdfast.plugin.probe import tls_context, words_of

Json = Mapping[str, Any]
_OFFSETS, _TRANSACTIONS = "__consumer_offsets", "__transaction_state"
_TOPIC, _BROKER = 2, 4  # types of resource
_OPERATIONS = {3: "Read", 4: "Write", 6: "Delete"}
_REPLICA_ITSELF = -2  # as a replica's id: the end of the log, which may lie beyond the high watermark
_CANDIDATES = 60  # names for a group, of which one almost surely has the wanted coordinator
_OF_SESSION = 0.85  # as the Java client
_FETCH_BYTES = 2**19


class Refused(Exception):
    """A broker has answered with an error, which `name` gives as the protocol does."""

    def __init__(self, code: int, text: str | None = "") -> None:
        self.name = str(errors.for_code(code).message)
        super().__init__(f"{self.name}: {text}" if text else self.name)


TROUBLE = (OSError, Refused)  # TimeoutError and SSLError are OSErrors


def checked(answer: Any) -> Any:
    """The same answer. Raises Refused if it has an error code."""
    if answer.error_code:
        raise Refused(answer.error_code, getattr(answer, "error_message", ""))
    return answer


def said(error: Exception) -> str:
    """A failure in words."""
    return words_of(error) if isinstance(error, OSError) else str(error)


class Line:
    """A connection to one broker, for one request at a time. It is made when needed, and dropped at any failure.

    The versions of the requests are those that every Kafka from 3.3 on speaks.
    """

    def __init__(self, login: Json, host: str, port: int) -> None:
        self._login, self._host, self._port = login, host, port
        self._streams: tuple[asyncio.StreamReader, asyncio.StreamWriter, Any] | None = None
        self._renew_at = math.inf  # before the broker ends the SASL session
        self.ip = ""
        self.throttled_s = 0.0  # for which the broker has said, at the last write, that it ignores this client

    async def open(self) -> None:
        """Connects and signs in, unless the connection still stands."""
        stands = self._streams and not (self._streams[0].at_eof() or self._streams[1].is_closing())
        if stands and time.monotonic() < self._renew_at:
            return
        self.close()
        tls = None if self._login["tls"] is None else tls_context(self._login["tls"])
        reader, writer = await asyncio.open_connection(self._host, self._port, ssl=tls)
        self._streams = (reader, writer, KafkaProtocol(client_id="holdfast"))
        self.ip = (writer.get_extra_info("peername") or [""])[0]
        if self._login["user"]:
            with self._dropped_at_failure():
                await self._sign_in()

    async def ask(self, request: Any) -> Any:
        """The response; None where the request has none."""
        await self.open()
        with self._dropped_at_failure():
            return await self._exchange(request)

    def close(self) -> None:
        if self._streams:
            self._streams[1].transport.abort()
        self._streams = None

    @contextlib.contextmanager
    def _dropped_at_failure(self) -> Iterator[None]:
        try:
            yield
        except BaseException:  # also a timeout: the late response would be taken for the next one
            self.close()
            raise

    async def _sign_in(self) -> None:
        name, user, password = (self._login[key] for key in ("mechanism", "user", "password"))
        offer = await self._exchange(sasl.SaslHandshakeRequest[1](mechanism=name))
        if offer.error_code:
            raise Refused(offer.error_code, f"it offers {', '.join(offer.mechanisms) or 'no SASL'}")
        user = user if name == "PLAIN" else user.replace("=", "=3D").replace(",", "=2C")  # RFC 5802
        talk = get_sasl_mechanism(name)(sasl_mechanism=name, sasl_plain_username=user, sasl_plain_password=password)
        while not talk.is_done():
            step = await self._exchange(sasl.SaslAuthenticateRequest[1](auth_bytes=talk.auth_bytes()))
            talk.receive(bytes(checked(step).auth_bytes))
            self._renew_at = time.monotonic() + _OF_SESSION * (step.session_lifetime_ms or math.inf) / 1000

    async def _exchange(self, request: Any) -> Any:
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
                raise ConnectionError("the connection has ended with an answer in another protocol") from error
        return None


async def describe(line: Line, topics: Sequence[str] | None, *, rights: bool = False) -> Any:
    """The broker's metadata of these topics, or of all. No topic is created by asking."""
    named = None if topics is None else [(name,) for name in topics]
    return await line.ask(
        metadata.MetadataRequest[9](
            topics=named, allow_auto_topic_creation=False, include_topic_authorized_operations=rights
        )
    )


async def fetch(line: Line, topic: str, offset: int) -> list[tuple[int, str]]:
    """The offsets and values from there on, as many as one response has. In this version only the leader answers."""
    wanted = consumer.FetchRequest.FetchTopic.FetchPartition(
        partition=0, fetch_offset=offset, partition_max_bytes=_FETCH_BYTES
    )
    answer = await line.ask(consumer.FetchRequest[10](max_wait_ms=0, min_bytes=0, topics=[(topic, [wanted])]))
    records = MemoryRecords(bytes(checked(checked(answer).responses[0].partitions[0]).records or b""))
    found = ((one.offset, one.value or b"") for batch in records for one in batch)
    return [(at, value.decode(errors="replace")) for at, value in found if at >= offset]


async def coordinator(line: Line, group: str) -> Any:
    """The broker that keeps a group's offsets. Kafka creates its offsets topic for this question, if there is none."""
    return checked(await line.ask(metadata.FindCoordinatorRequest[2](key=group, key_type=0)))


@contextlib.asynccontextmanager
async def _line(question: Json, host: str, within: float) -> AsyncIterator[Line]:
    with contextlib.closing(Line(question["login"], host, question["port"])) as line:
        async with asyncio.timeout(within):
            yield line


def _of_each(ask: Callable[[Line, Json], Awaitable[Json]]) -> Callable[[Json, float], Awaitable[Json]]:
    """A query that asks all `hosts` at once, and gives the answer or the `trouble` of each."""

    async def one(question: Json, host: str, within: float) -> Json:
        try:
            async with _line(question, host, within) as line:
                return await ask(line, question)
        except TROUBLE as error:
            return {"trouble": said(error), "refusal": error.name if isinstance(error, Refused) else ""}

    async def query(question: Json, within: float) -> Json:
        return {"each": await asyncio.gather(*(one(question, host, within) for host in question["hosts"]))}

    return query


def _partitions(topic: Any) -> list[Json]:
    return [
        {"leader": one.leader_id, "epoch": one.leader_epoch, "replicas": one.replica_nodes, "isr": one.isr_nodes}
        for one in sorted(topic.partitions, key=lambda one: one.partition_index)
    ]


def _errors(topics: Sequence[Any]) -> dict[str, str]:
    return {one.name: Refused(one.error_code).name for one in topics if one.error_code}


async def _look(line: Line, question: Json) -> Json:
    """What one broker knows of the brokers, and of `topics`."""
    told = await describe(line, question["topics"])
    return {
        "brokers": [(one.node_id, one.host, one.port) for one in told.brokers],
        "topics": {one.name: _partitions(one) for one in told.topics if one.partitions},
        "errors": _errors(told.topics),
    }


async def _settings(line: Line, question: Json) -> Json:
    """Of `topics`, of Kafka's own topics, of the broker `node` and of the controllers, as far as the account sees."""
    resources = [(_TOPIC, name, question["topic_keys"]) for name in question["topics"]]
    resources.append((_BROKER, str(question["node"]), question["broker_keys"]))
    results = (await line.ask(admin.DescribeConfigsRequest[2](resources=resources))).results
    seen = {
        (one.resource_type, one.resource_name): {config.name: config.value for config in one.configs}
        for one in results
        if not one.error_code
    }
    internal = (await describe(line, [_OFFSETS, _TRANSACTIONS])).topics
    quorum = await line.ask(admin.DescribeQuorumRequest[0](topics=[("__cluster_metadata", [(0,)])]))
    led = [one for topic in quorum.topics for one in topic.partitions if not one.error_code]
    return {
        "topics": {name: found for (kind, name), found in seen.items() if kind == _TOPIC},
        "broker": seen.get((_BROKER, str(question["node"])), {}),
        "internal": {one.name: _partitions(one) for one in internal if one.partitions},
        "hidden": [name for name, error in _errors(internal).items() if "AUTHORIZATION" in error],
        "controller": led[0].leader_id if led else None,
        "voters": [voter.replica_id for one in led for voter in one.current_voters],
    }


async def _create(line: Line, question: Json) -> Json:
    """Makes `topic` with one partition, unless it could not be used and removed. With `rehearse`, nothing is made."""
    name, milliseconds = question["topic"], question["milliseconds"]
    (told,) = (await describe(line, [name], rights=True)).topics
    if told.partitions:
        raise Refused(errors.TopicAlreadyExistsError.errno)
    allowed = told.authorized_operations or ()
    if lacking := [word for code, word in _OPERATIONS.items() if code not in allowed]:
        raise Refused(errors.TopicAuthorizationFailedError.errno, f"the account lacks {', '.join(lacking)}")
    await _delete(line, [name], milliseconds)  # of a topic that is not there: only the controller knows if it deletes
    topic = (name, -1, -1, [(0, question["replicas"])], list(question["configs"].items()))
    request = admin.CreateTopicsRequest[5](topics=[topic], timeout_ms=milliseconds, validate_only=question["rehearse"])
    checked((await line.ask(request)).topics[0])
    return {}


async def _delete(line: Line, names: Sequence[str], milliseconds: int) -> None:
    answer = await line.ask(admin.DeleteTopicsRequest[5](topic_names=list(names), timeout_ms=milliseconds))
    for one in answer.responses:
        if one.error_code != errors.UnknownTopicOrPartitionError.errno:
            checked(one)


async def _groups(line: Line) -> list[str]:
    return [one.group_id for one in checked(await line.ask(admin.ListGroupsRequest[2]())).groups]


async def _remove_topics(line: Line, question: Json) -> Json:
    """Delete `topics`. The caller has proved that they are holdfast's."""
    names = question["topics"]
    if names:
        await _delete(line, names, question["milliseconds"])
    return {"removed": names}


async def _remove_groups(line: Line, question: Json) -> Json:
    """Those of this broker that match `pattern`. One that stays loses its offsets with the topic, and expires."""
    names = [name for name in await _groups(line) if re.fullmatch(question["pattern"], name)]
    results = (await line.ask(admin.DeleteGroupsRequest[1](groups_names=names))).results if names else []
    return {"removed": [one.group_id for one in results if not one.error_code]}


async def _has_groups(line: Line, _: Json) -> Json:
    return {"any": bool(await _groups(line))}


async def _group(line: Line, question: Json) -> Json:
    """A name that begins with `topic`, of a group that the broker `node` coordinates if it coordinates any.

    Empty where the account may not use it.
    """
    try:
        for number in range(_CANDIDATES):
            found = await coordinator(line, group := f"{question['topic']}.{number}")
            if found.node_id == question["node"]:
                break
        nothing = consumer.OffsetCommitRequest[7](group_id=group, topics=[(f"{group}.absent", [(0, 0, -1, "")])])
        checked((await line.ask(nothing)).topics[0].partitions[0])  # the right to Read is checked before the topic
    except Refused as refusal:
        if refusal.name not in ("GROUP_AUTHORIZATION_FAILED", "UNKNOWN_TOPIC_OR_PARTITION"):
            raise
        if refusal.name.startswith("GROUP"):
            return {"group": ""}
    return {"group": group, "coordinator": found.node_id}


async def _read(line: Line, question: Json) -> Json:
    """The records of `topic` from `offset` on, as many as one response has, and the `end` of the leader's log."""
    wanted = [(question["topic"], [(0, -1, consumer.OffsetSpec.LATEST)])]
    ends = await line.ask(consumer.ListOffsetsRequest[5](replica_id=_REPLICA_ITSELF, isolation_level=0, topics=wanted))
    end = checked(ends.topics[0].partitions[0]).offset
    return {"end": end, "records": await fetch(line, question["topic"], question["offset"])}


async def _first_value(line: Line, question: Json) -> Json:
    """Return the `value` of the oldest record of `topic`: None if it has none, empty if that cannot be decoded."""
    offsets = []
    for position in (consumer.OffsetSpec.EARLIEST, consumer.OffsetSpec.LATEST):
        wanted = [(question["topic"], [(0, -1, position)])]
        answer = await line.ask(consumer.ListOffsetsRequest[5](replica_id=-1, isolation_level=0, topics=wanted))
        offsets.append(checked(answer.topics[0].partitions[0]).offset)
    start, end = offsets
    if start == end:
        return {"value": None}
    try:
        records = await fetch(line, question["topic"], start)
    except errors.UnsupportedCodecError:  # holdfast compresses nothing
        records = []
    return {"value": records[0][1] if records else ""}


QUERIES = {
    "first_value": _of_each(_first_value),
    "look": _of_each(_look),
    "settings": _of_each(_settings),
    "create": _of_each(_create),
    "remove_topics": _of_each(_remove_topics),
    "remove_groups": _of_each(_remove_groups),
    "has_groups": _of_each(_has_groups),
    "group": _of_each(_group),
    "read": _of_each(_read),
}
