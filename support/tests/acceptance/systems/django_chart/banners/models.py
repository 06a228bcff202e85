"""The model in each version of the application. All versions share one image, so a variable selects the fields."""

import os

from django.db import models

VERSION = int(os.environ["APP_VERSION"])


class Banner(models.Model):
    id = models.AutoField(primary_key=True)
    text = models.TextField(db_index=VERSION >= 5)
    if VERSION >= 2:
        link = models.TextField(null=True)
    if VERSION >= 3:
        summary = models.TextField(null=True)
    if VERSION < 4:
        colour = models.TextField(null=True)
