"""What a store's `probe.py` and `queries.py` need in the observer's pod, where the other public modules are absent.

`PROBE` is a subclass of `LedgerProbe` whose `attempt` returns a `Result`. `exchange` sends one HTTP request.
"""

from holdfast.observer.agent.ledger_ids import read_note
from holdfast.observer.agent.probes import LedgerProbe
from holdfast.observer.agent.result import Consumed, Result
from holdfast.observer.agent.web import Reply, exchange

__all__ = ["Consumed", "LedgerProbe", "Reply", "Result", "exchange", "read_note"]
