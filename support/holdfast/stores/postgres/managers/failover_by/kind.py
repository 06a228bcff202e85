"""The key `failover_by`: something that holdfast cannot ask fails the database over."""

from __future__ import annotations

from typing import Any

from pydantic import Field, model_validator

from holdfast.stores.postgres.by_sql import BySql
from holdfast.stores.postgres.manager import ManagerKind
from holdfast.stores.postgres.section import ManagerSection


class AnyManagerSection(ManagerSection):
    """Any other failover manager. Its name alone will do: `failover_by: repmgr`."""

    hands_over = False

    name: str = Field(min_length=1)
    """what it is called"""

    @model_validator(mode="before")
    @classmethod
    def _a_name_will_do(cls, given: Any) -> Any:
        return {"name": given} if isinstance(given, str) else given

    @property
    def roles(self) -> tuple[str, str, str]:
        return "", "", ""


KIND = ManagerKind(AnyManagerSection, lambda database, _: BySql(database))
