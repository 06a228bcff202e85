"""Transfers a dump from its volume to the restored copy. It runs in pods, and uses only the standard library.

`serve` mounts the volume read-only, and exits after one transfer. `fetch` runs in the copy's pod, decompresses the
dump, and checks that it is complete. An error is one line, `holdfast-dump <kind>: <text>`, which never quotes the dump.
"""

from __future__ import annotations

import bz2
import gzip
import hmac
import io
import json
import lzma
import os
import re
import socket
import sys
import time
import urllib.error
import urllib.request
import zlib
from collections.abc import Callable, Mapping
from datetime import UTC, datetime
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import IO, Any

ERROR_PREFIX = "holdfast-dump"
# The kinds of `DumpError`.
MISSING = "missing"
EMPTY = "empty"
TRUNCATED = "cut"
UNKNOWN = "unknown"  # not the backup's fault
_CHUNK_BYTES = 1 << 20
_HEAD_BYTES = 2048
_EARLY_S = 60  # a file server has its own clock
_LATE_S = 2  # Kubernetes reports whole seconds
_IO_TIMEOUT_S = 60.0
_DECOMPRESSORS: Mapping[bytes, Callable[[Any], Any]] = {
    b"\x1f\x8b": gzip.open,
    b"BZh": bz2.open,
    b"\xfd7zXZ": lzma.open,
}
_DECOMPRESSION_ERRORS = (EOFError, zlib.error, gzip.BadGzipFile, lzma.LZMAError)
_DUMP_SUFFIX = re.compile(r"(sql|dump|dmp|backup|bak|tar|gz|bz2|xz)$")
_OPENING_LINE = re.compile(rb"^-- PostgreSQL database (cluster )?dump\r?$", re.MULTILINE)
_CLOSING_LINE = re.compile(rb"^-- PostgreSQL database (cluster )?dump complete\r?$", re.MULTILINE)


class DumpError(Exception):
    """An error in finding or transferring a dump. holdfast parses its message from the pod's log."""

    def __init__(self, kind: str, text: str) -> None:
        super().__init__(f"{ERROR_PREFIX} {kind}: {text}")


def format_of(head: bytes) -> str:
    """Detect a dump's format from its first bytes: "archive" for pg_restore, "sql" for psql, or "" for neither."""
    if head.startswith(b"PGDMP") or (head.startswith(b"toc.dat") and head[257:262] == b"ustar"):
        return "archive"
    return "sql" if _OPENING_LINE.search(head) else ""


def _decompress(stream: io.BufferedReader[Any]) -> IO[bytes]:
    """Return a stream that decompresses gzip, bzip2 or xz data, or the same stream if it is not compressed."""
    start = stream.peek(8)
    return next((opener(stream) for magic, opener in _DECOMPRESSORS.items() if start.startswith(magic)), stream)


def _may_be_dump(file: Path) -> bool:
    """Return whether a file's name or first bytes suggest a dump. A damaged compressed file counts as one."""
    if _DUMP_SUFFIX.search(file.name):
        return True
    with file.open("rb") as stream:
        try:
            return bool(format_of(_decompress(stream).read(_HEAD_BYTES)))
        except _DECOMPRESSION_ERRORS:
            return True


def find_dump(config: Mapping[str, Any]) -> Path:
    """Return the dump file that the backup Job wrote. Raise `DumpError` if there is none, or if it is ambiguous.

    It must have been modified between the times `taken` and `finished` in `config`. A failed Job may have overwritten
    it, so a file from before `until` is the fallback.
    """
    folder = Path(config["folder"])
    mtimes = {file: file.stat().st_mtime for file in folder.glob(config["files"]) if file.is_file()}
    recent = [file for file in sorted(mtimes, key=mtimes.__getitem__) if mtimes[file] >= config["taken"] - _EARLY_S]
    dumps = [file for file in recent if not file.is_symlink() and _may_be_dump(file)]
    for end in (config["finished"], config["until"]):
        if candidates := [file for file in dumps if mtimes[file] <= end + _LATE_S]:
            return _select_for_database(candidates, folder, config["database"])
    if dumps:
        raise DumpError(UNKNOWN, f"a later backup has replaced the dump ({dumps[-1].name}); run the drill again")
    if recent and mtimes[recent[-1]] <= config["finished"] + _LATE_S and recent[-1].stat().st_size > _HEAD_BYTES:
        raise DumpError(UNKNOWN, f"{recent[-1].name} has an unsupported format; use `restore.manifest` instead")
    for path in (folder, *folder.glob("**/*")):  # raise for an unreadable folder, which glob silently skips
        if path.is_dir() and path.name != "lost+found":
            next(path.iterdir(), None)
    newest = f"{datetime.fromtimestamp(max(mtimes.values(), default=0), UTC):%Y-%m-%d %H:%M} UTC"
    detail = f"the newest file is from {newest}" if mtimes else "there is no file"
    raise DumpError(MISSING, f"the Job has succeeded, but left no dump that matches {config['files']} ({detail})")


def _select_for_database(files: list[Path], folder: Path, database: str) -> Path:
    """Return the newest dump of `database` among `files`, which are sorted oldest first.

    Files whose names differ only in digits are versions of the same dump. Raise `DumpError` if the choice is ambiguous.
    """
    if any(file.name == "toc.dat" for file in files):
        raise DumpError(UNKNOWN, "the directory format is not supported; use `restore.manifest` instead")
    series = {re.sub(r"\d{2,}", "", str(file.relative_to(folder))): file for file in files}
    matching = [file for name, file in series.items() if database in re.split(r"[-./]", name)]
    matching = matching or [file for name, file in series.items() if database in name]
    candidates = matching or list(series.values())
    if len(candidates) > 1:
        names = ", ".join(sorted(str(file.relative_to(folder)) for file in candidates)[:4])
        raise DumpError(UNKNOWN, f"the Job has left several dumps ({names}); select one with `restore.pg_dump.files`")
    return candidates[0]


def serve(config: Mapping[str, Any], token: str, address: tuple[str, int]) -> None:
    """Serve the dump over HTTP until one request with the right token has been handled."""
    handled = []

    class Handler(BaseHTTPRequestHandler):
        timeout = _IO_TIMEOUT_S

        def do_GET(self) -> None:
            """Send the dump, or 403 for a wrong token, or 409 with the reason why no dump can be sent."""
            if not hmac.compare_digest(self.headers.get("Authorization", "").encode(), token.encode()):
                return self.send_error(403)
            handled.append(True)
            try:
                file = find_dump(config)
                stream = file.open("rb")
            except (DumpError, OSError, ValueError) as error:
                reason = f"user {os.getuid()} cannot read the dumps ({error}); give the CronJob's pod a `runAsUser`"
                dump_error = error if isinstance(error, DumpError) else DumpError(UNKNOWN, reason)
                message = str(dump_error).encode(errors="replace")
                self._send_headers(409, len(message), "")
                self.wfile.write(message)
                return None
            with stream:
                return self._send_file(stream, file.name)

        def _send_file(self, stream: IO[bytes], name: str) -> None:
            """Send the file. Withhold its last chunk if it changed meanwhile, so that the client notices."""
            before = os.fstat(stream.fileno())
            self._send_headers(200, before.st_size, name)
            chunk = stream.read(_CHUNK_BYTES)
            while next_chunk := stream.read(_CHUNK_BYTES):
                self.wfile.write(chunk)
                chunk = next_chunk
            if os.fstat(stream.fileno()).st_mtime_ns == before.st_mtime_ns:
                self.wfile.write(chunk)

        def _send_headers(self, status: int, length: int, name: str) -> None:
            self.send_response(status)
            self.send_header("Content-Length", str(length))
            self.send_header("Name", json.dumps(name))
            self.end_headers()

    class Server(HTTPServer):
        address_family = socket.AF_INET6 if ":" in address[0] else socket.AF_INET

    with Server(address, Handler) as server:
        while not handled:
            server.handle_request()


class _CheckedBody(io.RawIOBase):
    """A response body that raises `DumpError` if it ends early, so that this is not mistaken for a truncated dump."""

    def __init__(self, response: Any) -> None:
        self._response, self._remaining = response, int(response.headers["Content-Length"])

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        count: int = self._response.readinto(buffer)
        if not count and self._remaining:
            raise DumpError(UNKNOWN, "the dump has changed while it was read, or the pod that serves it has stopped")
        self._remaining -= count
        return count


def _request_dump(url: str, token: str, timeout_s: float) -> Any:
    """Request the dump and return the response, retrying connection errors for `timeout_s`. Raises `DumpError`."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    deadline = time.monotonic() + timeout_s
    while True:
        try:
            return opener.open(urllib.request.Request(url, headers={"Authorization": token}), timeout=_IO_TIMEOUT_S)  # noqa: S310
        except urllib.error.HTTPError as error:
            kind, _, text = error.read().decode().removeprefix(f"{ERROR_PREFIX} ").partition(": ")
            raise (DumpError(kind, text) if error.code == 409 else DumpError(UNKNOWN, str(error))) from error
        except OSError as error:
            if time.monotonic() > deadline:
                raise DumpError(UNKNOWN, f"the pod that reads the dump does not respond at {url} ({error})") from error
            time.sleep(0.5)


def fetch(url: str, token: str, folder: Path, timeout_s: float) -> Path:
    """Download and decompress the dump as dump.sql or dump.archive, and return its path. Raises `DumpError`."""
    with _request_dump(url, token, timeout_s) as response:
        description = f"{json.loads(response.headers['Name'])} ({response.headers['Content-Length']} bytes)"
        try:
            return _save_dump(_decompress(io.BufferedReader(_CheckedBody(response), _CHUNK_BYTES)), folder, description)
        except _DECOMPRESSION_ERRORS as error:
            raise DumpError(
                TRUNCATED, f"the dump {description} is cut off or damaged: it cannot be unpacked"
            ) from error
        except (OSError, HTTPException) as error:
            message = f"the dump {description} could not be transferred ({error}); check `restore.pg_dump.size`"
            raise DumpError(UNKNOWN, message) from error


def _save_dump(stream: IO[bytes], folder: Path, description: str) -> Path:
    """Write the dump into `folder`, and return its path. Raise `DumpError` if it is empty, truncated or unsupported."""
    chunk = head = stream.read(_HEAD_BYTES)
    if not (suffix := format_of(head)):
        if len(head) < _HEAD_BYTES:
            problem = "not a PostgreSQL dump" if head else "empty"
            raise DumpError(EMPTY, f"the dump {description} is {problem}")
        raise DumpError(UNKNOWN, f"{description} has an unsupported format; use `restore.manifest` instead")
    # pg_dumpall writes a closing line after each database, so look for the one that closes the whole cluster.
    unfinished = b"database cluster dump" in head
    tail = b""
    file = folder / f"dump.{suffix}"
    with file.open("wb") as stored:
        while chunk:
            stored.write(chunk)
            tail = tail[-_HEAD_BYTES:] + chunk
            unfinished = unfinished and b"\n-- PostgreSQL database cluster dump complete" not in tail
            chunk = stream.read(_CHUNK_BYTES)
    if suffix == "sql" and (unfinished or not _CLOSING_LINE.search(tail[-256:])):
        raise DumpError(TRUNCATED, f"the dump {description} is cut off: it lacks its closing line")
    return file


def main(command: str) -> None:
    """Run `serve` or `fetch` with the configuration from the environment, and exit with the message of any error."""
    config, token = json.loads(os.environ["ORDER"]), os.environ["TOKEN"]
    try:
        if command == "serve":
            serve(config, token, (os.environ["POD_IP"], config["port"]))
        else:
            fetch(config["url"], token, Path(config["folder"]), config["patience"])
    except DumpError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main(sys.argv[1])
