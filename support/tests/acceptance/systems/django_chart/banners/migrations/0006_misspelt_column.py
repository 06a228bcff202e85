"""Fails and is rolled back, so Helm gives up before it replaces a pod."""

from django.db import migrations


class Migration(migrations.Migration):
    dependencies = (("banners", "0005_index_text"),)
    operations = (migrations.RunSQL("UPDATE banners_banner SET sumary = text"),)
