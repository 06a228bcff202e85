"""Drops a column that the pods of the previous version still select."""

from django.db import migrations


class Migration(migrations.Migration):
    dependencies = (("banners", "0003_backfill_under_lock"),)
    operations = (migrations.RemoveField("Banner", "colour"),)
