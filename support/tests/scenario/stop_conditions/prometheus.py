"""A real Prometheus that scrapes a page whose figures a test sets."""

from __future__ import annotations

import json
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler
from pathlib import Path

import httpx
from hamcrest import equal_to

from holdfast.base.waiting import eventually, steadily
from support.tests.fakes.certificates import served

_PATIENCE_S = 90.0  # on a busy machine; it takes five seconds to find its targets


@dataclass
class Prometheus:
    """Its address, and what it is given to scrape."""

    url: str = ""
    figures: dict[str, float] = field(default_factory=dict)  # series -> value

    def shows(self, series: str) -> list[float]:
        told = httpx.get(f"{self.url}/api/v1/query", params={"query": series}, trust_env=False, timeout=30)
        return [float(one["value"][1]) for one in told.raise_for_status().json()["data"]["result"]]

    def set(self, series: str, value: float) -> None:
        """Returns when Prometheus has scraped it."""
        self.figures = self.figures | {series: value}
        shown, again = equal_to([value]), (httpx.HTTPError,)
        eventually(lambda _: self.shows(series), shown, _PATIENCE_S, "Scraped", retrying=again, pause=steadily(0.05))


@contextmanager
def prometheus(folder: Path, host: str = "127.0.0.1") -> Iterator[Prometheus]:
    made = Prometheus()

    class Metrics(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(200)
            self.send_header("Content-Type", "text/plain; version=0.0.4")
            self.end_headers()
            self.wfile.write("".join(f"{name} {value}\n" for name, value in made.figures.items()).encode())

        def log_message(self, *_: object) -> None:
            """Quiet."""

    with served(Metrics, None) as port, socket.create_server((host, 0)) as free:
        address = f"{host}:{free.getsockname()[1]}"
        free.close()
        # A scrape that is late makes every series stale; `last_over_time` still has them.
        job = {"job_name": "shop", "scrape_interval": "250ms", "static_configs": [{"targets": [f"127.0.0.1:{port}"]}]}
        (folder / "prometheus.yml").write_text(json.dumps({"scrape_configs": [job]}))
        words = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={address}"]
        with subprocess.Popen(["prometheus", *words, "--log.level=error"], cwd=folder) as process:
            made.url = f"http://{address}"
            try:
                yield made
            finally:
                process.kill()
