"""Adds an optional column, which the pods of the previous version ignore."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("banners", "0001_initial"),)
    operations = (migrations.AddField("Banner", "link", models.TextField(null=True)),)
