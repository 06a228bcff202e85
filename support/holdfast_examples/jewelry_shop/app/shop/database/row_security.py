"""Row-level security for migrations. Each table gets one policy, which is forced even on the table's owner."""

from django.db import migrations

_CURRENT_TENANT = "nullif(current_setting('app.current_tenant', true), '')::uuid"


def enable_row_security(table: str, column: str = "tenant_id") -> migrations.RunSQL:
    """Return a migration operation that restricts a table to the rows of the tenant in `app.current_tenant`.

    If that setting is missing, queries return no rows instead of failing.
    """
    return migrations.RunSQL(
        f"""
        ALTER TABLE {table} ENABLE ROW LEVEL SECURITY;
        ALTER TABLE {table} FORCE ROW LEVEL SECURITY;
        CREATE POLICY shop ON {table} USING ({column} = {_CURRENT_TENANT}) WITH CHECK ({column} = {_CURRENT_TENANT});
        """,
        f"""
        DROP POLICY shop ON {table};
        ALTER TABLE {table} NO FORCE ROW LEVEL SECURITY;
        ALTER TABLE {table} DISABLE ROW LEVEL SECURITY;
        """,
    )
