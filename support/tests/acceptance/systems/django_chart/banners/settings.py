"""The settings of the set-up `django`, with the application `banners` added."""

import settings as base
from settings import *  # noqa: F403

INSTALLED_APPS = [*base.INSTALLED_APPS, "banners"]
MIDDLEWARE = [*base.MIDDLEWARE, "banners.middleware.add_banner"]
MIGRATION_MODULES = {"banners": "banners_migrations"}  # a ConfigMap has no subfolders
