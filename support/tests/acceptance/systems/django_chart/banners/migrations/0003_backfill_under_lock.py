"""Adds a column and fills it in one transaction, so the lock of ALTER TABLE blocks all readers until the end."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("banners", "0002_add_link"),)
    operations = (
        migrations.AddField("Banner", "summary", models.TextField(null=True)),
        migrations.RunSQL(
            [
                "SET LOCAL statement_timeout = 0",
                "UPDATE banners_banner SET summary = left(text, 20)",
                "SELECT pg_sleep(15)",  # the time that the update would take on a large table
            ],
            reverse_sql=migrations.RunSQL.noop,
        ),
    )
