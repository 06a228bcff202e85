"""The API for a store's `probe.py` and `queries.py`. They run in the observer's pod, which has no other public module.

`PROBE` is a subclass of `LedgerProbe` whose `attempt` returns a `Result`. The probe's `spec` holds the `settings` of
the `StoreProbe`, whose keys must not be `kind`, `name`, `rate` or `ledger`. `exchange` sends one HTTP request.

A consumer is another `StoreProbe` in the plan, which `PROBE` recognises by a setting of your choice. Its `intent`
returns `{}`. Its result lists the received messages in order of arrival, each with its `key` and `position`:
`consumed=[Consumed("deliver", note), Consumed("ack", note, "ok")]`. Use the outcome `info` only if that list may be
incomplete; the check for lost messages is then inconclusive. The check of their order is inconclusive if a message
first arrives while the queue is being drained, after a later message.

`QUERIES` in `queries.py` maps names to functions of `(question, within)`: the request and a timeout in seconds. Request
and response are JSON. The arguments `kind`, `within` and `at` are reserved, and `seconds` and `error` are added to the
response. A plain function runs in a thread. An `async` one must not block, and must finish before the timeout. An
exception makes the scenario inconclusive.
"""

from holdfast.observer.agent.blocking import BlockingProbe
from holdfast.observer.agent.failure import describe_network_error
from holdfast.observer.agent.ledger_ids import read_note
from holdfast.observer.agent.names import short_name
from holdfast.observer.agent.probes import LedgerProbe
from holdfast.observer.agent.result import Consumed, Result
from holdfast.observer.agent.tls import Tls, authority_file, certificate_file, tls_context
from holdfast.observer.agent.web import Reply, exchange

__all__ = [
    "BlockingProbe",
    "Consumed",
    "LedgerProbe",
    "Reply",
    "Result",
    "Tls",
    "authority_file",
    "certificate_file",
    "describe_network_error",
    "exchange",
    "read_note",
    "short_name",
    "tls_context",
]
