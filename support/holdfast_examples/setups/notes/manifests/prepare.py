"""Makes the tables, and a place for notes into which everybody may write. Nothing is changed where both are there."""

import multiprocessing
import time

from kinto.core.scripts import migrate
from pyramid.paster import bootstrap
from webob import Request


def prepare() -> None:
    env = bootstrap("/etc/notes/kinto.ini")
    migrate(env)
    for path in ("/v1/buckets/notes", "/v1/buckets/notes/collections/notes"):
        answer = Request.blank(path, method="PUT").get_response(env["app"])
        if answer.status_int not in (200, 201):  # it was there, or it was made
            raise SystemExit(f"{path}: {answer.status}")


# The database may still be on its way, and the other instance may be making the tables at this very moment.
while True:
    attempt = multiprocessing.get_context("fork").Process(target=prepare)
    attempt.start()
    attempt.join()
    if attempt.exitcode == 0:
        break
    time.sleep(1)
