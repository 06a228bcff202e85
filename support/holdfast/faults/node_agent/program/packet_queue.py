"""Holds packets back in a netfilter queue, and lets each pass after a delay. It never reads their content.

The queue belongs to its socket. When this process ends, the kernel discards what it holds, and TCP sends that again.
"""

from __future__ import annotations

import contextlib
import errno
import socket
import struct
import time
from collections import deque

from holdfast.faults.node_agent.program.kernel import Netlink, attribute, attributes, message

# From linux/netfilter/nfnetlink_queue.h.
_NETFILTER = 12
_PACKET, _CONFIG, _VERDICT_UP_TO = 0x300, 0x302, 0x303  # types of messages
_COMMAND, _PARAMETERS, _MAX_LENGTH, _MASK, _FLAGS = 1, 2, 3, 4, 5  # attributes of _CONFIG
_PACKET_HEADER, _VERDICT_HEADER = 1, 2
_BIND, _COPY_METADATA, _ACCEPT = 1, 1, 1
_PASS_WHEN_FULL, _NO_SEGMENTATION = 1, 4
_MAX_PACKETS = 10_000
_NUMBERS = range(0x8000, 0x8010)  # several faults may delay the calls of one pod, each with a queue of its own


class DelayQueue:
    """A queue in the network namespace in which this object is created. A rule sends packets to its `number`."""

    def __init__(self, delay_s: float) -> None:
        self.number = _NUMBERS[0]
        self.packet_count = 0
        self._delay_s = delay_s
        self._held: deque[tuple[float, int]] = deque()  # when each packet is due, and its id
        self._netlink = Netlink(_NETFILTER)

    def open(self) -> None:
        """Create the queue, and set `number` to the first one that is free. Raise OSError if the kernel cannot."""
        flags = _PASS_WHEN_FULL | _NO_SEGMENTATION
        settings = [
            attribute(_COMMAND, struct.pack("!BxH", _BIND, 0)),
            attribute(_PARAMETERS, struct.pack("!IB", 0, _COPY_METADATA)),
            attribute(_MAX_LENGTH, _MAX_PACKETS),
            attribute(_MASK, flags),
            attribute(_FLAGS, flags),
        ]
        for number in _NUMBERS:
            self.number = number
            try:
                self._netlink.request(self._message(_CONFIG, *settings))
            except OSError as error:
                is_taken = error.errno in (errno.EPERM, errno.EBUSY)
                if not is_taken or number == _NUMBERS[-1]:
                    raise
            else:
                return

    def release_due(self) -> None:
        """Let the packets pass that have waited for the whole delay."""
        self._release(time.monotonic())

    def release_all(self) -> None:
        """Let every packet pass now."""
        self._release(float("inf"))

    def _release(self, due_by: float) -> None:
        self._note_new_packets()
        last_id = None
        while self._held and self._held[0][0] <= due_by:
            _, last_id = self._held.popleft()
        if last_id is not None:
            verdict = attribute(_VERDICT_HEADER, struct.pack("!II", _ACCEPT, last_id))
            self._netlink.send(self._message(_VERDICT_UP_TO, verdict))

    def _note_new_packets(self) -> None:
        with contextlib.suppress(OSError):  # the socket has overflowed, and the kernel has let those packets pass
            for kind, body in self._netlink.receive_queued():
                if kind == _PACKET:
                    (packet_id,) = struct.unpack_from("!I", dict(attributes(body[4:]))[_PACKET_HEADER])
                    self._held.append((time.monotonic() + self._delay_s, packet_id))
                    self.packet_count += 1

    def _message(self, kind: int, *content: bytes) -> bytes:
        return message(kind, 0, struct.pack("!BBH", socket.AF_UNSPEC, 0, self.number) + b"".join(content))
