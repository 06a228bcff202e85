"""Creates Kinto's tables and a publicly writable collection for notes, unless they already exist."""

import multiprocessing
import time

from kinto.core.scripts import migrate
from pyramid.paster import bootstrap
from webob import Request


def prepare() -> None:
    """Run Kinto's migrations, and create the bucket and collection `notes`."""
    env = bootstrap("/etc/notes/kinto.ini")
    migrate(env)
    for path in ("/v1/buckets/notes", "/v1/buckets/notes/collections/notes"):
        response = Request.blank(path, method="PUT").get_response(env["app"])
        if response.status_int not in (200, 201):  # it already existed, or was created
            raise SystemExit(f"{path}: {response.status}")


# Retry, because the database may still be starting, or the other pod may be creating the tables at the same time.
while True:
    attempt = multiprocessing.get_context("fork").Process(target=prepare)
    attempt.start()
    attempt.join()
    if attempt.exitcode == 0:
        break
    time.sleep(1)
