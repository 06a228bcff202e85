"""The WSGI application that gunicorn loads."""

import os
from importlib import import_module

from django.core.wsgi import get_wsgi_application

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")
application = get_wsgi_application()
# Import these before the fork, so that the workers share their memory and the first request is not slow.
for module in ("shop.urls", "celery.app.amqp", "celery.app.control", "encodings.idna"):
    import_module(module)
