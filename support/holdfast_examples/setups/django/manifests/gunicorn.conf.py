"""How gunicorn serves Django."""

wsgi_app = "django.core.wsgi:get_wsgi_application()"
bind = "0.0.0.0:8000"
worker_class = "gthread"
# Without the database a request waits 2 s for the pool. At 30 a second, threads are still free for the probes.
threads = 80
keepalive = 75  # longer than clients keep an idle connection: they close it, not the server
graceful_timeout = 5
