"""Kafka's producer and consumer, which run in the observer's pod. Neither sends anything twice."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from typing import Any, NamedTuple

from kafka.protocol.consumer import OffsetCommitRequest
from kafka.protocol.producer import ProduceRequest
from kafka.record import MemoryRecordsBuilder

from holdfast.plugin.probe import Consumed, LedgerProbe, Result
from holdfast.stores.kafka.queries import (
    REQUEST_ERRORS,
    BrokerConnection,
    BrokerError,
    check_response,
    fetch_records,
    find_coordinator,
    format_request_error,
    request_metadata,
)

_FIND_LEADER_TIMEOUT_S = 1.5
_CONNECT_TIMEOUT_S = 1.5
_RESPONSE_TIMEOUT_S = 3.0
_ROUND_TRIP_TIMEOUT_S = _FIND_LEADER_TIMEOUT_S + _CONNECT_TIMEOUT_S + _RESPONSE_TIMEOUT_S
_MAX_RECORDS_PER_POLL = 1000
# Any other error may come after the leader has appended the record, also NOT_LEADER_OR_FOLLOWER.
_ERRORS_BEFORE_APPEND = ("NOT_ENOUGH_REPLICAS", "TOPIC_AUTHORIZATION_FAILED")


class PartitionLeader(NamedTuple):
    """The leader of the test partition, according to one broker."""

    epoch: int
    host: str
    port: int


class _PartitionProbe(LedgerProbe):
    """The base of the producer and the consumer.

    It stays connected to the partition's leader until a request fails, and then asks all known brokers for the leader.
    """

    def __init__(self, spec: Mapping[str, Any], within: float) -> None:
        super().__init__(spec, within)
        self._login = spec["login"]
        self._topic = spec["topic"]
        self._key = spec["key"]
        self._suffixes: Mapping[str, str] = spec["suffixes"]  # what an advertised name needs outside its namespace
        self._fixed_broker_ip: str = spec.get("only", "")  # if set, no other broker is contacted
        self._port: int = spec["port"]
        self._connections: dict[tuple[str, int], BrokerConnection] = {}
        self._request_lock = asyncio.Lock()
        self._leader: PartitionLeader | None = None
        self._last_failed_epoch = -1
        bootstrap_addresses = [(self._fixed_broker_ip, self._port)] if self._fixed_broker_ip else spec["brokers"]
        for host, port in bootstrap_addresses:
            self._connection_to(host, port)

    def close(self) -> None:
        for connection in self._connections.values():
            connection.close()

    def _connection_to(self, host: str, port: int) -> BrokerConnection:
        """Return the cached connection to a broker. For a new broker, add one without opening it."""
        if (host, port) not in self._connections:
            self._connections[host, port] = BrokerConnection(self._login, host + self._suffixes.get(host, ""), port)
        return self._connections[host, port]

    async def _connect_to_leader(self) -> tuple[BrokerConnection, PartitionLeader]:
        """Return an open connection to the partition's leader, and that leader. Look it up if it is not cached."""
        leader = self._leader = self._leader or await self._find_leader()
        connection = self._connection_to(leader.host, leader.port)
        async with asyncio.timeout(_CONNECT_TIMEOUT_S):
            await connection.open()
        return connection, leader

    def _forget_leader(self) -> None:
        """Drop the cached leader after a failed request, and remember its epoch."""
        if self._leader:
            self._last_failed_epoch = self._leader.epoch
        self._leader = None

    async def _find_leader(self) -> PartitionLeader:
        """Ask all known brokers for the partition's leader. Raise ConnectionError if none reports one.

        Return the first leader that is newer than the last failed one, or else the newest. The first response alone is
        not reliable, because an isolated former leader still reports itself.
        """
        tasks = [asyncio.create_task(self._query_leader(connection)) for connection in list(self._connections.values())]
        old_leaders: list[PartitionLeader] = []
        errors: list[str] = []
        try:
            for completed in asyncio.as_completed(tasks):
                result = await completed
                if isinstance(result, str):
                    errors.append(result)
                elif result.epoch > self._last_failed_epoch:
                    return result
                else:
                    old_leaders.append(result)
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.wait(tasks)
        if not old_leaders:
            raise ConnectionError(f"no broker reports a leader: {'; '.join(sorted(set(errors)))}")
        return max(old_leaders)

    async def _query_leader(self, connection: BrokerConnection) -> PartitionLeader | str:
        """Return the partition's leader according to one broker, or an error message. Remember any new brokers."""
        try:
            async with asyncio.timeout(_FIND_LEADER_TIMEOUT_S):
                metadata = await request_metadata(connection, [self._topic])
            partition = check_response(check_response(metadata.topics[0]).partitions[0])
        except REQUEST_ERRORS as error:
            return format_request_error(error)
        if self._fixed_broker_ip:
            return PartitionLeader(partition.leader_epoch, self._fixed_broker_ip, self._port)
        for broker in metadata.brokers:
            self._connection_to(broker.host, broker.port)
        for broker in metadata.brokers:
            if broker.node_id == partition.leader_id:
                return PartitionLeader(partition.leader_epoch, broker.host, broker.port)
        return "the leader is not a registered broker"


class Producer(_PartitionProbe):
    """Produces one record per attempt. Attempts that start while a request is in flight form the next batch."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        # An attempt waits for the batch in flight, and then for its own.
        super().__init__(spec, 2 * _ROUND_TRIP_TIMEOUT_S)
        self._acks = -1 if spec["acks"] == "all" else int(spec["acks"])
        self._next_batch: list[int] = []
        self._results: dict[int, Result] = {}

    async def attempt(self, seq: int) -> Result:
        """Add the record with sequence number `seq` to the next batch, and return the result once that was sent."""
        self._next_batch.append(seq)
        async with self._request_lock:
            if seq in self._next_batch:
                self._results |= await self._send_batch()
            return self._results.pop(seq, None) or Result("info", "the record's batch was cancelled", key=self._key)

    async def _send_batch(self) -> dict[int, Result]:
        """Send all waiting records in one request, and return their results by sequence number."""
        batch, self._next_batch = self._next_batch, []
        try:
            connection, leader = await self._connect_to_leader()
        except REQUEST_ERRORS as error:
            self._forget_leader()
            return dict.fromkeys(batch, Result("fail", format_request_error(error), key=self._key))
        try:
            async with asyncio.timeout(_RESPONSE_TIMEOUT_S):
                response = await connection.send_request(self._build_produce_request(batch))
            base_offset = None
            if response is not None:  # with acks=0 there is no response
                base_offset = check_response(response.responses[0].partition_responses[0]).base_offset
        except REQUEST_ERRORS as error:
            self._forget_leader()
            not_appended = isinstance(error, BrokerError) and error.name in _ERRORS_BEFORE_APPEND
            throttled = isinstance(error, TimeoutError) and connection.throttled_s
            message = "throttled by a quota" if throttled else format_request_error(error)
            return dict.fromkeys(batch, Result("fail" if not_appended else "info", message, key=self._key))
        timeline = f"{leader.epoch:08X}"
        results: dict[int, Result] = {}
        for index, seq in enumerate(batch):
            offset = None if base_offset is None else base_offset + index
            results[seq] = Result("ok", position=offset, answered_by=connection.ip, timeline=timeline, key=self._key)
        return results

    def _build_produce_request(self, batch: list[int]) -> Any:
        """Build a Produce request with one test record for each sequence number in `batch`."""
        records = MemoryRecordsBuilder(magic=2, compression_type=0, batch_size=2**30)
        for seq in batch:
            records.append(None, None, str(self.note(seq)).encode())
        records.close()
        data = [(self._topic, [(0, bytes(records.buffer()))])]
        return ProduceRequest[8](acks=self._acks, timeout_ms=int(_RESPONSE_TIMEOUT_S * 1000), topic_data=data)


class Consumer(_PartitionProbe):
    """Consumes the test topic from the start. With a `group`, it commits before each fetch, as `commitSync` does."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, _ROUND_TRIP_TIMEOUT_S + _RESPONSE_TIMEOUT_S)
        self._group: str = spec["group"]
        self._coordinator: BrokerConnection | None = None
        self._offset = self._committed = 0
        self._last_poll_result = Result("ok")  # without its messages

    def intent(self, seq: int) -> Mapping[str, Any]:
        """Return no details of a planned write for the journal, because a consumer writes nothing."""
        del seq
        return {}

    async def attempt(self, seq: int) -> Result:
        """Poll once, and report the records that were delivered."""
        del seq
        if self._request_lock.locked():  # a slow poll is not a failure: consumers are judged by their deliveries
            return self._last_poll_result
        async with self._request_lock:
            try:
                records = await self._poll()
            except REQUEST_ERRORS as error:
                self._forget_leader()
                self._coordinator = None
                if isinstance(error, BrokerError) and error.name == "OFFSET_OUT_OF_RANGE":  # the log was truncated
                    self._offset = 0
                self._last_poll_result = Result("fail", format_request_error(error))
                return self._last_poll_result
        self._last_poll_result = Result("ok")
        if records:
            self._offset = records[-1][0] + 1
        deliveries = [Consumed("deliver", note, key=self._key, position=offset) for offset, note in records]
        return Result("ok", consumed=deliveries)

    async def _poll(self) -> list[tuple[int, str]]:
        """Commit the offset if needed, and fetch the next records as (offset, value) pairs."""
        connection, _ = await self._connect_to_leader()
        if self._group and self._committed != self._offset:
            async with asyncio.timeout(_RESPONSE_TIMEOUT_S):
                await self._commit(connection)
        async with asyncio.timeout(_RESPONSE_TIMEOUT_S):
            return (await fetch_records(connection, self._topic, self._offset))[:_MAX_RECORDS_PER_POLL]

    async def _commit(self, leader: BrokerConnection) -> None:
        """Commit the current offset to the group's coordinator, which is looked up through `leader`."""
        if not self._coordinator:
            broker = await find_coordinator(leader, self._group)
            self._coordinator = self._connection_to(broker.host, broker.port)
        offsets = [(self._topic, [(0, self._offset, -1, "")])]
        response = await self._coordinator.send_request(OffsetCommitRequest[7](group_id=self._group, topics=offsets))
        check_response(response.topics[0].partitions[0])
        self._committed = self._offset


def _create_probe(spec: Mapping[str, Any]) -> LedgerProbe:
    """Return a consumer if the spec has the key `group`, or else a producer."""
    return Consumer(spec) if "group" in spec else Producer(spec)


LONGEST_RUN_S = 12 * 3600.0  # the test topic keeps its records for a day
PROBE = _create_probe
