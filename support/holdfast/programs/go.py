"""Runs the Go toolchain on one of our modules, with caches of its own in the folder of build results."""

from __future__ import annotations

import os
import re
import subprocess
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from urllib.parse import unquote

from holdfast.base.progress import ProgressReporter
from holdfast.programs import toolchain
from holdfast.programs.cache import mark_if_new, remove_if_marked
from holdfast.programs.commands import CommandFailed, run

COMPILERS = (os.cpu_count() or 1) + 1  # parallel jobs; the extra one uses the time spent waiting for the disk
_BUILD_CACHE = "go-build"
_MODULE_CACHE = "go-mod"
# Parallel downloads: enough to request every module within seconds, instead of after the large ones.
_DOWNLOADS = 64
# A line of `go mod download -x` with a proxy's error status.
_REFUSED = re.compile(r"^# get (?P<url>\S+)/@v/(?P<version>\S+)\.(?:info|mod|zip): (?P<why>[45]\d\d [^(]*)")


class ModuleUnavailable(Exception):
    """The module proxy does not serve a pinned module; the text names it."""


@dataclass(frozen=True)
class Go:
    """The toolchain for the module in `source`."""

    program: Path
    source: Path
    cache: Path

    @classmethod
    def for_module(cls, source: Path, cache: Path, progress: ProgressReporter) -> Go:
        """Find or download a Go version that is new enough for the module in `source`. Raises Refusal on failure."""
        (minimum,) = re.findall(r"^go (\S+)$", (source / "go.mod").read_text(), re.MULTILINE)
        for name in (_BUILD_CACHE, _MODULE_CACHE):
            mark_if_new(cache / name)
        return cls(toolchain.find(toolchain.go(minimum), progress), source, cache)

    def _env(self) -> dict[str, str]:
        """Return the environment variables for a static build that uses holdfast's own Go caches."""
        return {
            "GOROOT": "",  # ignore the user's setting, which may belong to another Go
            "GOTOOLCHAIN": "local",  # never fetch another one
            "GOWORK": "off",
            "GOCACHE": str(self.cache / _BUILD_CACHE),
            "TEST_TELEMETRY_DIR": str(self.cache / _BUILD_CACHE / "telemetry"),  # Go's counters stay out of ~/.config
            "GOMODCACHE": str(self.cache / _MODULE_CACHE),
            "GOFLAGS": "-modcacherw -buildvcs=false",  # the first so that the cache can be removed
            "CGO_ENABLED": "0",
        }

    def build(self, *arguments: str | Path, system: str = "linux", architecture: str = "") -> None:
        """Run `go build` for this GOOS and GOARCH, where "" means the host's. Raises CommandFailed."""
        # Compiler processes are short-lived, and garbage collection costs a fifth of their time.
        # So it stays off until they use half of the host's memory between them.
        memory_limit_mib = memory_gib() * 1024 / 2 / COMPILERS
        env = self._env() | {"GOGC": "off", "GOMEMLIMIT": f"{memory_limit_mib:.0f}MiB"}
        env |= {"GOOS": system, "GOARCH": architecture}
        run([self.program, "build", *arguments], cwd=self.source, env=env)

    def folder_of(self, module: str) -> Path:
        """Return the source folder of a required Go module, downloading it if necessary. Raises CommandFailed."""
        self.run_query("mod", "download", module)
        return Path(self.run_query("list", "-m", "-f", "{{.Dir}}", module).strip())

    def run_query(self, *arguments: str) -> str:
        """Run a Go command that does not compile, such as `go list`, and return its stdout. Raises CommandFailed."""
        env = self._env() | {"GOMAXPROCS": str(_DOWNLOADS)}
        return run([self.program, *arguments], cwd=self.source, env=env).stdout

    def download(self) -> None:
        """Download every pinned module. Raises ModuleUnavailable as soon as the proxy rejects one, or CommandFailed.

        Go itself would only report the rejection after all other downloads.
        """
        command = [str(self.program), "mod", "download", "-x"]
        error_lines: list[str] = []
        env = os.environ | self._env() | {"GOMAXPROCS": str(_DOWNLOADS)}
        proxies = self.run_query("env", "GOPROXY").strip()
        with subprocess.Popen(command, cwd=self.source, env=env, stderr=subprocess.PIPE, text=True) as process:
            try:
                for line in process.stderr or ():
                    refused = _REFUSED.match(line)
                    if refused and is_final_rejection(refused["url"], int(refused["why"][:3]), proxies):
                        module = self._module_from_url(refused["url"])
                        raise ModuleUnavailable(f"{module}@{unquote(refused['version'])} ({refused['why'].strip()})")
                    if not line.startswith("#"):
                        error_lines.append(line)
            except BaseException:
                process.kill()
                raise
        if process.returncode:
            raise CommandFailed(command[:3], process.returncode, _without_credentials("".join(error_lines)))

    def _module_from_url(self, url: str) -> str:
        """Return the name of the pinned module that a proxy URL refers to. Such URLs encode "A" as "!a"."""
        path = re.sub(r"!(.)", lambda letter: letter[1].upper(), unquote(url))
        pinned = (line.split()[0] for line in (self.source / "go.sum").read_text().splitlines())
        return max((name for name in pinned if path.endswith(f"/{name}")), key=len, default=_without_credentials(path))


def memory_gib() -> float:
    """Return the host's physical memory in GiB."""
    return os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30


def is_final_rejection(url: str, status: int, proxies: str) -> bool:
    """Return whether Go gives up after this HTTP status, instead of trying the next entry in the GOPROXY list.

    After a `,` Go continues only on 404 and 410. After a `|` it always continues.
    """
    for proxy, separator in re.findall(r"([^,|]+)([,|](?!off))?", _without_credentials(proxies)):
        if f"{proxy.strip().rstrip('/')}/" in _without_credentials(url):
            return not separator or (separator == "," and status not in (HTTPStatus.NOT_FOUND, HTTPStatus.GONE))
    return False


def _without_credentials(text: str) -> str:
    """Remove the user and password from all URLs in the text. GOPROXY may contain them."""
    return re.sub(r"://[^/@\s]+@", "://", text)


def remove_caches(cache: Path) -> None:
    """Remove Go's build and module caches, which are larger than all the built programs together."""
    for name in (_BUILD_CACHE, _MODULE_CACHE):
        remove_if_marked(cache / name)
