"""Adds an index, which blocks no reader."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("banners", "0004_drop_colour"),)
    operations = (migrations.AlterField("Banner", "text", models.TextField(db_index=True)),)
