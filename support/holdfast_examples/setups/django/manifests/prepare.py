"""Creates the database, its tables, the account `admin` and a first page, unless they already exist."""

import os

import django
import psycopg
from django.apps import apps
from django.core.management import call_command
from psycopg import sql

# Without a superuser password, this is a managed database, and its provider has created the role and the database.
user, variable = ("postgres", "SUPERUSER") if "SUPERUSER_PASSWORD" in os.environ else ("django", "POSTGRES")
with psycopg.connect(
    host=os.environ["POSTGRES_HOST"],
    user=user,
    password=os.environ[f"{variable}_PASSWORD"],
    target_session_attrs="read-write",
    connect_timeout=2,
    autocommit=True,
) as server:
    server.execute("SELECT pg_advisory_lock(1)")  # one pod at a time
    if not server.execute("SELECT 1 FROM pg_roles WHERE rolname = 'django'").fetchone():
        server.execute(sql.SQL("CREATE ROLE django LOGIN PASSWORD {}").format(os.environ["POSTGRES_PASSWORD"]))
    if not server.execute("SELECT 1 FROM pg_database WHERE datname = 'django'").fetchone():
        server.execute("CREATE DATABASE django OWNER django")

    django.setup()
    call_command("migrate", verbosity=0)
    accounts = apps.get_model("auth.User").objects
    if not accounts.filter(username="admin").exists():
        accounts.create_superuser("admin", password=os.environ["ADMIN_PASSWORD"])
    welcome = {"title": "Welcome", "content": "This page comes from the database."}
    page, _ = apps.get_model("flatpages.FlatPage").objects.get_or_create(url="/welcome/", defaults=welcome)
    page.sites.add(1)
