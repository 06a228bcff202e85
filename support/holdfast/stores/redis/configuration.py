"""What the pod template of a server or a Sentinel tells of its settings."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from importlib import import_module
from types import ModuleType
from typing import Any

from holdfast.discovery.hints import hint, pattern
from holdfast.discovery.workload import DeclaredWorkload
from holdfast.findings.finding import Finding
from holdfast.kube import Json
from holdfast.stores.redis import start

_SPACE = r"""[\s"']+"""  # between a directive and its value, in a file, a command or a script
_USUAL_SILENCE_MS = 30000
_PLAIN_START = re.compile(r"(redis|valkey)-server( --|$)|--")
_AFTER_START = re.compile(r"(?i)\bconfig\s+set\s+appendonly\s+\S+")  # as in a hook or a probe's script
_STOCK = re.compile(r"(.*/)?(redis|valkey)([:@].*)?")  # images whose own command sets nothing


class Configuration:
    """Of one container. As Redis reads them, the last line counts, and arguments come after files."""

    def __init__(self, workload: DeclaredWorkload, container: Json, *, sentinel: bool = False) -> None:
        self._workload, self._container, self._sentinel = workload, container, sentinel
        foreign = pattern("redis.server_files" if sentinel else "redis.sentinel_files")
        self._sources, self._text = workload.sources(container), _AFTER_START.sub("", workload.text(container, foreign))
        self._exact = start.directives(self._sources)

    def said(self, words: str) -> str:
        """What the last match of a pattern has captured; empty when there is none."""
        found = [next(filter(None, one.groups()), "") for one in re.finditer(words, self._text, re.MULTILINE)]
        return found[-1] if found else ""

    def stated(self, directive: str, default: str = "") -> str:
        """The value with which it certainly starts, or nothing. `default`: Redis's own."""
        if self._exact is not None:
            value = self._exact.get(directive, default)
        elif given := self._argument(directive):
            value = given
        else:  # a script may choose among several, or include more
            values = self._values(directive)
            value = values.pop() if len(values) == 1 and not re.search(r"\binclude\s", self._text) else ""
        return value if re.fullmatch(r"[\w-]+", value) else ""

    def _argument(self, directive: str) -> str:
        """On the only command line of a script, where it comes after every file and no variable follows it."""
        lines = re.findall(r"(?:redis|valkey|keydb)-server\b(.*)", self._sources.command.replace("\\\n", " "))
        # Neither standard input nor the value of another option can override it.
        line = re.sub(rf"""\s<.*|--(?!{directive}\b)[\w-]+\s+("[^"]*"|(?!--)\S+)""", "", "".join(lines))
        found = re.search(rf".*--{directive}{_SPACE}([\w-]+)[^$]*$", line) if len(lines) == 1 else None
        return found[1] if found and "-server" not in lines[0] else ""

    def _values(self, directive: str) -> set[str]:
        variable = "|_AOF_ENABLED=" if directive == "appendonly" else ""
        return set(re.findall(rf"(?:(?<![\w.]){directive}{_SPACE}{variable})([^\s\"']+)", self._text))

    @property
    def may_append(self) -> bool:
        """Whether anything in its manifests may switch the append-only file on at the start."""
        return bool(self._values("appendonly") - {"no"})

    @property
    def is_stock(self) -> bool:
        """Whether it is the usual image with the image's own command."""
        return not self._sources.command and bool(_STOCK.fullmatch(self._container.get("image", "")))

    @property
    def folder(self) -> str:
        """The absolute path of its `dir`; empty when that cannot be seen."""
        plain = _STOCK.fullmatch(self._container.get("image", "")) and _PLAIN_START.match(self._sources.command)
        usual = self._container.get("workingDir") or ("/data" if plain else "")
        found, *others = self._values("dir") or [usual]
        return found if not others and re.fullmatch(r"/[\w/.-]*", found) else ""

    @property
    def shows_arguments(self) -> bool:
        """Whether the server's command line is in the manifests, and leaves `appendonly` to a file."""
        return bool(re.search(r"(redis|valkey|keydb)-server\s+\S", self._text)) and "appendonly" not in self._text

    @property
    def replicates(self) -> bool:
        return bool(re.search("replicaof|slaveof", self._text))

    @property
    def is_replica(self) -> bool:
        """Whether every pod is one: a script would decide that for each."""
        command = self._sources.command
        return bool(_PLAIN_START.match(command) and re.search(r"--(replicaof|slaveof)\b", command))

    @property
    def appends(self) -> str:
        """Whether it keeps an append-only file: yes, no, or empty when that cannot be seen."""
        if said := self.stated("appendonly", "no") or self.said(rf"(?:_AOF_ENABLED=|appendonly{_SPACE})(yes|no)\b"):
            return said
        return "no" if self._seems_whole and "appendonly" not in self._text else ""

    @property
    def _seems_whole(self) -> bool:
        """A configuration, or a command line without one, that leaves Redis's default for what it does not set."""
        whole = re.search(r"^\s*save\s", self._text, re.MULTILINE) or _PLAIN_START.match(self._sources.command)
        return bool(self._exact is not None or whole)

    @property
    def is_exact(self) -> bool:
        """Whether every directive with which the server starts can be read from the manifests."""
        return self._exact is not None

    def leaves_default(self, directive_pattern: str) -> bool:
        """Return whether the configuration seems to be complete, and does not mention a directive."""
        return self._seems_whole and not re.search(directive_pattern, self._text)

    @property
    def disables_snapshots(self) -> bool:
        """Whether `save` is set to nothing."""
        return bool(re.search(r"""\bsave(\s+(""|'')| {2}| $)""", self._text, re.MULTILINE))

    @property
    def likely_eviction_settings(self) -> tuple[str, str]:
        """The last `maxmemory-policy` and `maxmemory` in the manifests. A script may choose others."""
        return self.said(rf"maxmemory-policy{_SPACE}([\w-]+)"), self.said(rf"maxmemory{_SPACE}([^\s\"']+)")

    @property
    def master(self) -> str:
        """The name under which a Sentinel watches it."""
        directive = r"sentinel (?:monitor|down-after-milliseconds|failover-timeout|parallel-syncs) ([\w.-]+) "
        return self.said(directive) or self.said(hint("redis.master_name"))

    @property
    def quorum(self) -> int:
        return int(self.said(r"sentinel monitor \S+ \S+ \S+ (\d+)") or self.said(r'QUORUM="?(\d+)') or 0)

    @property
    def silent_ms(self) -> int:
        """How long a Sentinel bears a silent master; 0 when that cannot be seen."""
        return self.stated_down_after_ms or (_USUAL_SILENCE_MS if "sentinel monitor" in self._text else 0)

    @property
    def stated_down_after_ms(self) -> int:
        """The down-after-milliseconds that the manifests give as a number; 0 if they give none."""
        return int(self.said(r"down-after-milliseconds \S+ (\d+)|DOWN_AFTER(?:_MS|_MILLISECONDS)?=(\d+)") or 0)

    @property
    def is_open(self) -> bool:
        """Whether it is said to want no password."""
        return bool(pattern("redis.without_password").search(self._text))

    def login(self) -> dict[str, Any]:
        """The profile's keys for signing in. For a server, a mounted Secret's only password counts, too."""
        sources, guessing = self._sources, not self._sentinel
        passwords = hint("redis.sentinel_passwords" if self._sentinel else "redis.passwords")
        if self._sentinel and "auth-pass" in self._text and "requirepass" not in self._text:
            passwords = passwords[:1]  # it has the servers' password only to sign in there
        demanded = sources.meant_by(
            "".join(re.findall(r"--requirepass[ =](\"?\$\(cat [^)]*|\S+)", sources.command)[:1])
        )
        password = demanded or self._workload.password(self._container, passwords)[0]
        password = password or (sources.mounted_key("(?i)pass|^auth$") if guessing else "")
        users = [value for name, value in sources.settings.items() if pattern("redis.users").fullmatch(name)]
        found = {"password": password, "user": "".join(one for one in users[:1] if one != "default" and guessing)}
        return {key: value for key, value in (found | {"tls": self._tls()}).items() if value}

    def client(self, port: int) -> str:
        """How a shell in its container calls it, signed in by its own variable or file; empty when there is none."""
        login, sources = self.login(), self._sources
        place, program = login.get("password", ""), "valkey-cli" if "valkey" in self._text else "redis-cli"
        named = [name for name, its in sources.secrets.items() if its == place] or re.findall(r"^env:(\w+)", place)
        if place and not named:
            return ""
        files = [one for name in named for one in (sources.settings.get(f"{name}_FILE"), sources.settings.get(name))]
        read = [f"$(cat {shlex.quote(one)})" for one in files if one and sources.file(one)] or [
            f"${one}" for one in named
        ]
        words = [program, "-p", self.said(rf"tls-port{_SPACE}([1-9]\d*)") or str(port)]
        words += ["--user", login["user"]] if "user" in login else []
        for kind, option in (("ca-cert", "--cacert"), ("cert", "--cert"), ("key", "--key")) if "tls" in login else ():
            file = self.said(rf"tls-{kind}-file{_SPACE}(/[^\s\"']+)")
            words += [option, file] if file else []
        words += ["--tls"] if "tls" in login else []
        return "".join(f'REDISCLI_AUTH="{one}" ' for one in read[:1]) + shlex.join(words)

    def _tls(self) -> object:
        """The server's own certificate is one that it accepts of a client."""
        by_arguments = pattern("redis.tls_arguments").search(self._sources.command.replace("\\\n", " "))
        if not by_arguments and not pattern("redis.tls").search(self._text):
            return False
        files = [
            self.said(rf"tls-{kind}-file{_SPACE}(/[^\s\"']+)|TLS_{kind.upper()}(?:_FILE)?=(/\S+)")
            for kind in ("cert", "key")
        ]
        certificate, key = map(self._sources.file, files)
        wanted = self.said(rf"tls-auth-clients{_SPACE}(yes|no)|TLS_AUTH_CLIENTS=(yes|no)") != "no"
        return {"certificate": certificate, "key": key} if certificate and key and wanted else True

    # Released methods, which holdfast no longer calls.

    def risks(self, endangered: str) -> Iterator[Finding]:
        yield from _rules().detect_no_aof_in_manifests(self, endangered)
        yield from _rules().detect_eviction_in_manifests(self)

    def split_risks(self) -> Iterator[Finding]:
        yield from _rules().detect_writes_alone_in_manifests(self)


def _rules() -> ModuleType:
    """Load rules.py for the released methods. It imports this module, so it cannot be imported at the top."""
    return import_module("holdfast.stores.redis.rules")
