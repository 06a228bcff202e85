"""Creates the table, with one banner."""

from django.db import migrations, models


class Migration(migrations.Migration):
    operations = (
        migrations.CreateModel(
            "Banner",
            [
                ("id", models.AutoField(primary_key=True)),
                ("text", models.TextField()),
                ("colour", models.TextField(null=True)),
            ],
        ),
        migrations.RunSQL("INSERT INTO banners_banner (text) VALUES ('Open as usual')"),
    )
