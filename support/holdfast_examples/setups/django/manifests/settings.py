"""Settings for Django's admin site with flat pages. Every call to the database or the cache has a timeout."""

import os
from typing import Any
from urllib.parse import quote

SECRET_KEY = os.environ["SECRET_KEY"]
ALLOWED_HOSTS = ["*"]  # the kubelet's probes use the pod's IP address
ROOT_URLCONF = "urls"
SITE_ID = 1
STATIC_URL = "/static/"
TIME_ZONE = "UTC"
USE_I18N = False

INSTALLED_APPS = [
    f"django.contrib.{name}" for name in ("admin", "auth", "contenttypes", "flatpages", "messages", "sessions", "sites")
]
INSTALLED_APPS += os.environ.get("MORE_APPS", "").split()
MIDDLEWARE = [
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.common.CommonMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "django.contrib.messages.middleware.MessageMiddleware",
]
_PAGES = {
    "flatpages/default.html": "<!doctype html><title>{{ flatpage.title }}</title>{{ flatpage.content }}",
    "healthz.txt": "ok",
}
_LOADERS = [("django.template.loaders.locmem.Loader", _PAGES), "django.template.loaders.app_directories.Loader"]
TEMPLATES = [
    {
        "BACKEND": "django.template.backends.django.DjangoTemplates",
        "OPTIONS": {
            "loaders": [("django.template.loaders.cached.Loader", _LOADERS)],
            "context_processors": [
                "django.template.context_processors.request",
                "django.contrib.auth.context_processors.auth",
                "django.contrib.messages.context_processors.messages",
            ],
        },
    }
]

# A short reconnect_timeout ends the pool's exponential back-off: the next request makes it try again.
_POOL: dict[str, Any] = {"min_size": 2, "max_size": 8, "timeout": 2, "reconnect_timeout": 2}
if os.environ.get("SABOTAGE") == "spent-pool":
    from spent_pool import OPTIONS

    _POOL |= OPTIONS
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": os.environ["POSTGRES_HOST"],
        "NAME": "django",
        "USER": "django",
        "PASSWORD": os.environ["POSTGRES_PASSWORD"],
        "CONN_HEALTH_CHECKS": True,
        "OPTIONS": {
            "pool": _POOL,
            "target_session_attrs": "read-write",  # a former primary may be behind the Service for a moment
            "connect_timeout": 2,
            "tcp_user_timeout": 4000,
            "keepalives_idle": 2,
            "keepalives_interval": 1,
            "options": "-c statement_timeout=8s",
        },
    }
}
if os.environ.get("SABOTAGE") == "any-server":
    del DATABASES["default"]["OPTIONS"]["target_session_attrs"]
CACHES = {
    "default": {
        "BACKEND": "django.core.cache.backends.redis.RedisCache",
        "LOCATION": f"redis://{os.environ['REDIS_HOST']}:6379",
        "OPTIONS": {"password": os.environ["REDIS_PASSWORD"], "socket_connect_timeout": 1, "socket_timeout": 1},
    }
}
SESSION_ENGINE = "django.contrib.sessions.backends.cached_db"
if os.environ.get("SABOTAGE") == "sessions-in-memory":
    CACHES["memory"] = {"BACKEND": "django.core.cache.backends.locmem.LocMemCache"}
    SESSION_ENGINE, SESSION_CACHE_ALIAS = "django.contrib.sessions.backends.cache", "memory"
MESSAGE_STORAGE = "django.contrib.messages.storage.cookie.CookieStorage"  # unread ones do not pile up in the session

CELERY_BROKER_URL = f"redis://:{quote(os.environ['REDIS_PASSWORD'], safe='')}@{os.environ['REDIS_HOST']}:6379/1"
CELERY_BROKER_TRANSPORT_OPTIONS: dict[str, float] = {"socket_connect_timeout": 1, "socket_timeout": 5}
if os.environ.get("SABOTAGE") != "celery-defaults":
    CELERY_TASK_ACKS_LATE = True  # by default a job leaves the queue when it begins, and dies with its worker
    CELERY_WORKER_PREFETCH_MULTIPLIER = 1
    # Redis does not notice that a worker has died. Another worker requeues its jobs when they are older than the
    # visibility timeout (default: 1 h), which must be longer than any job. By default it checks every 100 s, under a
    # lock that stays held for 300 s if its holder is killed.
    CELERY_BROKER_TRANSPORT_OPTIONS |= {
        "visibility_timeout": int(os.environ.get("VISIBILITY_TIMEOUT_S", "15")),
        "unacked_restore_interval": 2,
        "unacked_restore_throttle": 1,
        "unacked_mutex_expire": 5,
    }

LOGGING = {
    "version": 1,
    "disable_existing_loggers": False,
    "handlers": {"console": {"class": "logging.StreamHandler"}},
    # Django's default handler renders an email to the admins for every error, even if no admins are configured.
    "loggers": {"django": {"handlers": ["console"], "level": "ERROR"}},
}
