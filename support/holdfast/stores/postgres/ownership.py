"""The SQL conditions that prove that holdfast created a table, a schema or a row.

They are SQL because the observer runs them after a run has died, and so that check and removal share a transaction.
"""

from holdfast.plugin.ownership import COMMENT

# Not to_regclass, which raises an error if the account may not use the schema.
_TABLE = "(SELECT oid FROM pg_class WHERE relname = 'ledger' AND relnamespace = to_regnamespace('holdfast'))"
LEDGER_PATTERN = r"^[[:alnum:]_.-]+-[0-9a-f]{6}$"
TABLE_COMMENT = f"obj_description({_TABLE}, 'pg_class')"

# holdfast's table has these columns, and its ledger as the comment.
OWNS_TABLE = f"""coalesce(
    {TABLE_COMMENT} ~ '{LEDGER_PATTERN}' AND (
        SELECT string_agg(attname, ' ' ORDER BY attnum) FROM pg_attribute WHERE attrelid = {_TABLE} AND attnum > 0
    ) = 'ledger_id client seq payload checksum member timeline at',
    false
)"""  # noqa: S608 (constants of this file)
TABLE_IS_FOREIGN = f"({_TABLE} IS NOT NULL AND NOT {OWNS_TABLE})"
SCHEMA_IS_CLOSED = "coalesce(NOT has_schema_privilege(to_regnamespace('holdfast'), 'CREATE'), false)"

# A schema without the comment is holdfast's if the transaction that marked holdfast's table also created it.
OWNS_SCHEMA = f"""EXISTS (
    SELECT FROM pg_namespace AS space WHERE nspname = 'holdfast' AND (
        obj_description(space.oid, 'pg_namespace') = '{COMMENT}'
        OR {OWNS_TABLE} AND space.xmin = (
            SELECT xmin FROM pg_description WHERE classoid = 'pg_class'::regclass AND objoid = {_TABLE} AND objsubid = 0
        )
    )
)"""  # noqa: S608 (constants of this file)

# A writer's row has the checksum of `ledger_ids.checksum`. The rows of a diverged primary have a fixed text instead.
OWNS_ROW = """(
    checksum = left(encode(sha256(convert_to(concat_ws(chr(10), ledger_id, client, seq, payload), 'UTF8')), 'hex'), 8)
    OR ledger_id ~ '^hf:.+:own-way-' AND payload = 'a way of its own'
)"""
