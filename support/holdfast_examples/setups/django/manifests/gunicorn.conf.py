"""How gunicorn serves Django."""

wsgi_app = "django.core.wsgi:get_wsgi_application()"
bind = "0.0.0.0:8000"
worker_class = "gthread"
# While the database is down, each request waits 2 s for the pool. At 30 requests/s, this leaves threads for the probes.
threads = 80
keepalive = 75  # longer than clients keep an idle connection: they close it, not the server
graceful_timeout = 5
