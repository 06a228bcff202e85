"""Reads the startup settings of a Redis server or Sentinel from its pod template and ConfigMaps."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence
from typing import Any

from holdfast.plugin.discovery import DeclaredWorkload, Json
from holdfast.stores.redis import hints, startup_directives

_SPACE = r"""[\s"']+"""  # between a directive and its value, in a file, a command or a script
_DEFAULT_DOWN_AFTER_MS = 30000
_OPTIONS_ONLY_COMMAND = re.compile(r"(redis|valkey)-server( --|$)|--")
_CONFIG_SET_APPENDONLY = re.compile(r"(?i)\bconfig\s+set\s+appendonly\s+\S+")  # as in a hook or a probe's script
_STOCK_IMAGE = re.compile(r"(.*/)?(redis|valkey)([:@].*)?")  # images whose default command sets no options


class RedisStartupConfig:
    """The startup settings of one Redis or Sentinel container, as far as the manifests show them.

    As in Redis, the last occurrence of a directive wins, and arguments override files.
    """

    def __init__(self, workload: DeclaredWorkload, container: Json, *, sentinel: bool = False) -> None:
        self._workload = workload
        self._container = container
        self._is_sentinel = sentinel
        ignored_files = hints.SERVER_FILES if sentinel else hints.SENTINEL_FILES
        self._sources = workload.sources(container)
        self._text = _CONFIG_SET_APPENDONLY.sub("", workload.text(container, ignored_files))
        self._directives = startup_directives.directives(self._sources)

    def last_match(self, regex: str) -> str:
        """Search the manifests, and return the first non-empty group of the last match, or else an empty string."""
        matches = list(re.finditer(regex, self._text, re.MULTILINE))
        if not matches:
            return ""
        return next(filter(None, matches[-1].groups()), "")

    def certain_value(self, directive: str, default: str = "") -> str:
        """Return a directive's value at startup, or an empty string if the manifests leave any doubt.

        `default` is Redis's built-in value. It applies if the whole configuration is readable and lacks the directive.
        """
        if self._directives is not None:
            value = self._directives.get(directive, default)
        elif argument := self._command_line_value(directive):
            value = argument
        else:  # a script may choose among several values, or include more files
            values = self._mentioned_values(directive)
            value = values.pop() if len(values) == 1 and not re.search(r"\binclude\s", self._text) else ""
        return value if re.fullmatch(r"[\w-]+", value) else ""

    def _command_line_value(self, directive: str) -> str:
        """Return the value of `--<directive>` on the server's command line in a startup script.

        Return an empty string if the option is absent, if the script has several such command lines, or if a shell
        variable after the option could override it.
        """
        lines = re.findall(r"(?:redis|valkey|keydb)-server\b(.*)", self._sources.command.replace("\\\n", " "))
        if len(lines) != 1 or "-server" in lines[0]:
            return ""
        # Drop standard input and the other options with their values: variables there cannot override this option.
        line = re.sub(rf"""\s<.*|--(?!{directive}\b)[\w-]+\s+("[^"]*"|(?!--)\S+)""", "", lines[0])
        match = re.search(rf".*--{directive}{_SPACE}([\w-]+)[^$]*$", line)
        return match[1] if match else ""

    def _mentioned_values(self, directive: str) -> set[str]:
        """Return every value that the manifests give for a directive, whether or not it takes effect."""
        variable = "|_AOF_ENABLED=" if directive == "appendonly" else ""
        return set(re.findall(rf"(?:(?<![\w.]){directive}{_SPACE}{variable})([^\s\"']+)", self._text))

    @property
    def may_enable_aof(self) -> bool:
        """Whether anything in the manifests might enable the append-only file at startup."""
        return bool(self._mentioned_values("appendonly") - {"no"})

    @property
    def is_stock(self) -> bool:
        """Whether the container runs a standard Redis or Valkey image with its default command."""
        return not self._sources.command and bool(_STOCK_IMAGE.fullmatch(self._container.get("image", "")))

    @property
    def data_directory(self) -> str:
        """The absolute path of Redis's data directory (`dir`), or an empty string if the manifests do not show it."""
        default = self._container.get("workingDir") or ""
        is_stock_image = _STOCK_IMAGE.fullmatch(self._container.get("image", ""))
        if not default and is_stock_image and _OPTIONS_ONLY_COMMAND.match(self._sources.command):
            default = "/data"
        path, *other_paths = self._mentioned_values("dir") or [default]
        return path if not other_paths and re.fullmatch(r"/[\w/.-]*", path) else ""

    @property
    def shows_arguments(self) -> bool:
        """Whether the manifests show the server's command line and never mention `appendonly`.

        In that case, only a configuration file outside the manifests can set it.
        """
        return bool(re.search(r"(redis|valkey|keydb)-server\s+\S", self._text)) and "appendonly" not in self._text

    @property
    def replicates(self) -> bool:
        """Whether the manifests mention `replicaof` or `slaveof` anywhere."""
        return bool(re.search("replicaof|slaveof", self._text))

    @property
    def is_replica(self) -> bool:
        """Whether every pod starts as a replica, because of `--replicaof`. False if a script decides for each pod."""
        command = self._sources.command
        return bool(_OPTIONS_ONLY_COMMAND.match(command) and re.search(r"--(replicaof|slaveof)\b", command))

    @property
    def appendonly(self) -> str:
        """The `appendonly` setting at startup: "yes", "no", or an empty string if the manifests do not show it."""
        if value := self.certain_value("appendonly", "no"):
            return value
        if value := self.last_match(rf"(?:_AOF_ENABLED=|appendonly{_SPACE})(yes|no)\b"):
            return value
        return "no" if self._seems_complete and "appendonly" not in self._text else ""

    @property
    def _seems_complete(self) -> bool:
        """Whether the manifests seem to hold the whole configuration, so that Redis's defaults apply to the rest."""
        if self._directives is not None:
            return True
        has_config_file = re.search(r"^\s*save\s", self._text, re.MULTILINE)
        return bool(has_config_file or _OPTIONS_ONLY_COMMAND.match(self._sources.command))

    @property
    def is_fully_known(self) -> bool:
        """Whether every directive with which the server starts can be read from the manifests."""
        return self._directives is not None

    def leaves_default(self, directive_pattern: str) -> bool:
        """Return whether the configuration seems to be complete, and does not mention a directive."""
        return self._seems_complete and not re.search(directive_pattern, self._text)

    @property
    def disables_snapshots(self) -> bool:
        """Whether RDB snapshots are turned off with an empty `save` directive."""
        return bool(re.search(r"""\bsave(\s+(""|'')| {2}| $)""", self._text, re.MULTILINE))

    @property
    def likely_eviction_settings(self) -> tuple[str, str]:
        """The last `maxmemory-policy` and `maxmemory` in the manifests. A script may choose others."""
        return self.last_match(rf"maxmemory-policy{_SPACE}([\w-]+)"), self.last_match(rf"maxmemory{_SPACE}([^\s\"']+)")

    @property
    def master_name(self) -> str:
        """The name under which this Sentinel monitors the master, or "" if the manifests do not show it."""
        directive = r"sentinel (?:monitor|down-after-milliseconds|failover-timeout|parallel-syncs) ([\w.-]+) "
        return self.last_match(directive) or self.last_match(hints.MASTER_NAME)

    @property
    def quorum(self) -> int:
        """The number of Sentinels that must agree that the master is down, or 0 if the manifests do not show it."""
        return int(self.last_match(r"sentinel monitor \S+ \S+ \S+ (\d+)") or self.last_match(r'QUORUM="?(\d+)') or 0)

    @property
    def down_after_ms(self) -> int:
        """The Sentinel's `down-after-milliseconds`, explicit or default, or 0 if the manifests do not show it."""
        if explicit_ms := self.stated_down_after_ms:
            return explicit_ms
        return _DEFAULT_DOWN_AFTER_MS if "sentinel monitor" in self._text else 0

    @property
    def stated_down_after_ms(self) -> int:
        """The down-after-milliseconds that the manifests give as a number; 0 if they give none."""
        return int(self.last_match(r"down-after-milliseconds \S+ (\d+)|DOWN_AFTER(?:_MS|_MILLISECONDS)?=(\d+)") or 0)

    @property
    def allows_empty_password(self) -> bool:
        """Whether the manifests say explicitly that no password is required."""
        return bool(hints.WITHOUT_PASSWORD.search(self._text))

    def login(self) -> dict[str, Any]:
        """Return the profile's `password`, `user` and `tls` values for this container, without the empty ones."""
        login = {"password": self._find_password_reference(), "user": self._find_user(), "tls": self._detect_tls()}
        return {key: value for key, value in login.items() if value}

    def _find_password_reference(self) -> str:
        """Return where the password is stored, as `<secret>/<key>` or `env:<VARIABLE>`, or else an empty string.

        For a server, the last resort is the only password in a mounted Secret.
        """
        sources = self._sources
        variable_patterns: Sequence[str] = (
            hints.SENTINEL_PASSWORD_VARIABLES if self._is_sentinel else hints.PASSWORD_VARIABLES
        )
        if self._is_sentinel and "auth-pass" in self._text and "requirepass" not in self._text:
            variable_patterns = variable_patterns[:1]  # the Sentinel has the servers' password only to log in to them
        requirepass = re.search(r"--requirepass[ =](\"?\$\(cat [^)]*|\S+)", sources.command)
        reference = sources.resolve_credential(requirepass[1] if requirepass else "")
        if not reference:
            reference = self._workload.password(self._container, variable_patterns)[0]
        if not reference and not self._is_sentinel:
            reference = sources.mounted_key("(?i)pass|^auth$")
        return reference

    def _find_user(self) -> str:
        """Return the ACL user from a server's environment. It is empty for the default user and for Sentinels."""
        users = [value for name, value in self._sources.settings.items() if hints.USER_VARIABLES.fullmatch(name)]
        if self._is_sentinel or not users or users[0] == "default":
            return ""
        return users[0]

    def cli_command(self, port: int) -> str:
        """Return the redis-cli or valkey-cli command that logs in from a shell inside the container.

        Return an empty string if a password is needed, but no variable or file in the container provides it.
        """
        login = self.login()
        password = self._password_expression(login.get("password", ""))
        if "password" in login and not password:
            return ""
        program = "valkey-cli" if "valkey" in self._text else "redis-cli"
        command = [program, "-p", self.last_match(rf"tls-port{_SPACE}([1-9]\d*)") or str(port)]
        if "user" in login:
            command += ["--user", login["user"]]
        if "tls" in login:
            for kind, option in (("ca-cert", "--cacert"), ("cert", "--cert"), ("key", "--key")):
                if file := self.last_match(rf"tls-{kind}-file{_SPACE}(/[^\s\"']+)"):
                    command += [option, file]
            command.append("--tls")
        environment = f'REDISCLI_AUTH="{password}" ' if password else ""
        return environment + shlex.join(command)

    def _password_expression(self, reference: str) -> str:
        """Return shell text that expands to the password in the container, such as `$PASSWORD`, or an empty string.

        `reference` is the password's location as a profile gives it.
        """
        sources = self._sources
        variables = [name for name, secret in sources.secrets.items() if secret == reference]
        variables = variables or re.findall(r"^env:(\w+)", reference)
        for name in variables:
            for path in (sources.settings.get(f"{name}_FILE"), sources.settings.get(name)):
                if path and sources.secret_at_path(path):
                    return f"$(cat {shlex.quote(path)})"
        return f"${variables[0]}" if variables else ""

    def _detect_tls(self) -> object:
        """Return the profile's `tls` value for this container: False, True, or a client certificate and key.

        The server's certificate doubles as the client certificate, because the server is known to accept it.
        """
        has_tls_arguments = hints.TLS_ARGUMENTS.search(self._sources.command.replace("\\\n", " "))
        if not has_tls_arguments and not hints.TLS.search(self._text):
            return False
        files = [
            self.last_match(rf"tls-{kind}-file{_SPACE}(/[^\s\"']+)|TLS_{kind.upper()}(?:_FILE)?=(/\S+)")
            for kind in ("cert", "key")
        ]
        certificate, key = map(self._sources.secret_at_path, files)
        verifies_clients = self.last_match(rf"tls-auth-clients{_SPACE}(yes|no)|TLS_AUTH_CLIENTS=(yes|no)") != "no"
        if certificate and key and verifies_clients:
            return {"certificate": certificate, "key": key}
        return True
