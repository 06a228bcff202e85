"""A real Prometheus that scrapes metrics whose values a test sets."""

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

from holdfast.base.waiting import eventually, fixed_interval
from support.tests.fakes.certificates import running_http_server

_SCRAPE_TIMEOUT_S = 90.0  # on a busy machine; it takes five seconds to find its targets


@dataclass
class Prometheus:
    """A running Prometheus server, and the metrics that it scrapes."""

    url: str = ""
    series_values: dict[str, float] = field(default_factory=dict)  # series -> value

    def query(self, series: str) -> list[float]:
        """Query Prometheus for the current values of a series."""
        response = httpx.get(f"{self.url}/api/v1/query", params={"query": series}, trust_env=False, timeout=30)
        return [float(sample["value"][1]) for sample in response.raise_for_status().json()["data"]["result"]]

    def set(self, series: str, value: float) -> None:
        """Set the value of a series, and wait until Prometheus has scraped it."""
        self.series_values = self.series_values | {series: value}
        has_value, retried_errors = equal_to([value]), (httpx.HTTPError,)
        eventually(
            lambda _: self.query(series),
            has_value,
            _SCRAPE_TIMEOUT_S,
            "Scraped",
            retrying=retried_errors,
            pause=fixed_interval(0.05),
        )


@contextmanager
def prometheus(folder: Path, host: str = "127.0.0.1") -> Iterator[Prometheus]:
    """Run Prometheus and a metrics endpoint for it to scrape, with their files in `folder`."""
    server = Prometheus()

    class Metrics(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(200)
            self.send_header("Content-Type", "text/plain; version=0.0.4")
            self.end_headers()
            self.wfile.write("".join(f"{name} {value}\n" for name, value in server.series_values.items()).encode())

        def log_message(self, *_: object) -> None:
            """Suppress the access log."""

    with running_http_server(Metrics, None) as port, socket.create_server((host, 0)) as reserved_port:
        address = f"{host}:{reserved_port.getsockname()[1]}"
        reserved_port.close()
        # A scrape that is late makes every series stale; `last_over_time` still has them.
        job = {"job_name": "shop", "scrape_interval": "250ms", "static_configs": [{"targets": [f"127.0.0.1:{port}"]}]}
        (folder / "prometheus.yml").write_text(json.dumps({"scrape_configs": [job]}))
        arguments = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={address}"]
        with subprocess.Popen(["prometheus", *arguments, "--log.level=error"], cwd=folder) as process:
            server.url = f"http://{address}"
            try:
                yield server
            finally:
                process.kill()
