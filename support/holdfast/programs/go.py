"""Runs the Go toolchain on one of our modules, with caches of its own in the folder of build results."""

from __future__ import annotations

import os
import re
import subprocess
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from urllib.parse import unquote

from holdfast.base.progress import Steps
from holdfast.programs import toolchain
from holdfast.programs.cache import remove
from holdfast.programs.commands import CommandFailed, run

COMPILERS = (os.cpu_count() or 1) + 1  # at once; one more than processors, for the time in which one waits for the disk
_CACHES = ("go-build", "go-mod")
# Downloads at once: enough that every module is asked for within seconds, and not only after the large ones.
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
    def for_module(cls, source: Path, cache: Path, steps: Steps) -> Go:
        """Raises Refusal when no Go that is new enough can be had."""
        (minimum,) = re.findall(r"^go (\S+)$", (source / "go.mod").read_text(), re.MULTILINE)
        return cls(toolchain.find(toolchain.go(minimum), steps), source, cache)

    def _env(self) -> dict[str, str]:
        return {
            "GOOS": "linux",  # whatever the host runs
            "GOROOT": "",  # that of the program, not of another Go of the user's
            "GOTOOLCHAIN": "local",  # never fetch another one
            "GOWORK": "off",
            "GOCACHE": str(self.cache / _CACHES[0]),
            "GOMODCACHE": str(self.cache / _CACHES[1]),
            "GOFLAGS": "-modcacherw -buildvcs=false",  # the first so that the cache can be removed
            "CGO_ENABLED": "0",
        }

    def build(self, *words: str | Path, architecture: str = "") -> None:
        """`go build`. Raises CommandFailed."""
        # Compilers live for seconds: to collect garbage costs them a fifth of their time. All together they may take
        # half of the memory before they begin with it.
        env = self._env() | {"GOGC": "off", "GOMEMLIMIT": f"{memory_gib() * 1024 / 2 / COMPILERS:.0f}MiB"}
        env |= {"GOARCH": architecture} if architecture else {}
        run([self.program, "build", *words], cwd=self.source, env=env)

    def folder_of(self, module: str) -> Path:
        """Where a module that this one requires lies, downloaded if need be. Raises CommandFailed."""
        self.ask("mod", "download", module)
        return Path(self.ask("list", "-m", "-f", "{{.Dir}}", module).strip())

    def ask(self, *words: str) -> str:
        """What a Go command that compiles nothing prints. Raises CommandFailed."""
        return run([self.program, *words], cwd=self.source, env=self._env() | {"GOMAXPROCS": str(_DOWNLOADS)}).stdout

    def download(self) -> None:
        """Download every pinned module. Raises ModuleUnavailable at the first refusal, CommandFailed otherwise.

        Go itself would report a refusal only after all other downloads.
        """
        command, told = [str(self.program), "mod", "download", "-x"], list[str]()
        env = os.environ | self._env() | {"GOMAXPROCS": str(_DOWNLOADS)}
        proxies = self.ask("env", "GOPROXY").strip()
        with subprocess.Popen(command, cwd=self.source, env=env, stderr=subprocess.PIPE, text=True) as process:
            try:
                for line in process.stderr or ():
                    if (refused := _REFUSED.match(line)) and is_final(refused["url"], int(refused["why"][:3]), proxies):
                        module = self._named_by(refused["url"])
                        raise ModuleUnavailable(f"{module}@{unquote(refused['version'])} ({refused['why'].strip()})")
                    told += [] if line.startswith("#") else [line]
            except BaseException:
                process.kill()
                raise
        if process.returncode:
            raise CommandFailed(command[:3], process.returncode, _without_credentials("".join(told)))

    def _named_by(self, url: str) -> str:
        """The pinned module at the end of a proxy's URL, where a capital letter is written as `!` and its small one."""
        path = re.sub(r"!(.)", lambda letter: letter[1].upper(), unquote(url))
        pinned = (line.split()[0] for line in (self.source / "go.sum").read_text().splitlines())
        return max((name for name in pinned if path.endswith(f"/{name}")), key=len, default=_without_credentials(path))


def memory_gib() -> float:
    """The host's memory in GiB."""
    return os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30


def is_final(url: str, status: int, proxies: str) -> bool:
    """Whether Go asks no other source of this GOPROXY after that answer: `,` goes on after 404 and 410, `|` always."""
    for proxy, separator in re.findall(r"([^,|]+)([,|](?!off))?", _without_credentials(proxies)):
        if f"{proxy.strip().rstrip('/')}/" in _without_credentials(url):
            return not separator or (separator == "," and status not in (HTTPStatus.NOT_FOUND, HTTPStatus.GONE))
    return False


def _without_credentials(text: str) -> str:
    """GOPROXY may hold a user and a password."""
    return re.sub(r"://[^/@\s]+@", "://", text)


def forget(cache: Path) -> None:
    """Remove Go's caches: they are larger than all that is built."""
    for name in _CACHES:
        remove(cache / name)
