"""Reads curl commands: those of a browser's "Copy as cURL", and those of a script with variables and jq."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import groupby
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

from holdfast.base.yaml_files import UnreadableYaml
from holdfast.journeys.drafting.draft import UnsupportedRequest
from holdfast.journeys.drafting.recording.credentials import is_credential
from holdfast.journeys.drafting.recording.exchange import FORM, Exchange, Recording, parse_json_or_none
from holdfast.journeys.drafting.recording.files import read_text_file
from holdfast.journeys.drafting.recording.shell import Pipeline, ShellCommand, ShellParser, as_posix

FORMAT_HINT = 'Give a file of curl commands, for example from "Copy as cURL" in the browser\'s developer tools.'
UNKNOWN_HOST = "localhost"

Options = list[tuple[str, str]]

_MAX_MEGABYTES = 2
_DUMMY_PREFIX = "7301946285"  # followed by five digits; a number is valid in JSON with or without quotes
_LONG_OPTION_NAMES = {
    "X": "request",
    "H": "header",
    "d": "data",
    "F": "form",
    "u": "user",
    "b": "cookie",
    "e": "referer",
}
_LONG_OPTION_NAMES |= {"T": "upload-file", "K": "config", "G": "get", "I": "head", "L": "location"}
_SHORT_WITH_VALUE = "XHdFubeTKAcCDEmoPQrtUwxyYz"
_LONG_WITH_VALUE = re.compile(
    r"""data.*|json|form|form-string|url|url-query|request|header|user|cookie|cookie-jar|referer|upload-file|config
    |user-agent|output|output-dir|write-out|dump-header|oauth2-bearer|aws-sigv4|max-time|max-redirs|max-filesize|range
    |connect-timeout|connect-to|resolve|retry|retry-delay|retry-max-time|limit-rate|speed-limit|speed-time|interface
    |proxy|proxy-user|proxy-header|proxy-cacert|noproxy|socks5|socks5-hostname|unix-socket|cacert|capath|cert|cert-type
    |key|key-type|pass|ciphers|tls-max|pinnedpubkey|netrc-file|trace|trace-ascii|stderr|keepalive-time|proto""",
    re.VERBOSE,
)
_URL = re.compile(rf"(?i)https?://|{_DUMMY_PREFIX}|localhost\b|[\w-]+(\.[\w-]+)+(:\d+)?([/?]|$)|[\w-]+(:\d+|/)|\[")
_COMMAND_PREFIXES = ("export", "local", "readonly", "sudo", "time", "env", "then", "do", "if", "else", "!", "{", "call")


def read(file: Path) -> Recording:
    """Parse a file of curl commands into requests, without running it. Raises UnreadableYaml if it has none."""
    content = read_text_file(file, _MAX_MEGABYTES)
    if re.match(r'\s*\{\s*"log"', content):
        raise UnreadableYaml("it is a HAR recording, which --har reads")
    if not re.search(r"\bcurl", content) or "\0" in content:
        raise UnreadableYaml("it has no curl command")
    script = _ScriptSimulator(file.resolve().parent)
    for pipeline in ShellParser(as_posix(content), script.variable, script.output).pipelines():
        script.run(pipeline)
    if not (script.recording.exchanges or script.recording.left_out):
        raise UnreadableYaml("it has no curl command")
    return script.recording


@dataclass(slots=True)
class _ScriptSimulator:
    """Collects the requests of a shell script without running it. Values known only at run time get unique dummies."""

    folder: Path
    recording: Recording = field(default_factory=lambda: Recording([]))
    variables: dict[str, str] = field(default_factory=dict)
    responses: dict[str, Exchange] = field(default_factory=dict)  # by the dummy value for (part of) the response

    def variable(self, name: str, default: str) -> str:
        """Return a shell variable's value. An unset one gets its default, or else a dummy that becomes {env:NAME}."""
        if name not in self.variables:
            self._set_variable(name, default or self._new_dummy_value(f"{{env:{name}}}"))
        return self.variables[name]

    def output(self, pipelines: list[Pipeline]) -> str:
        """Simulate a $(...) substitution, and return a dummy value that stands for its output."""
        for exchange, path in reversed([self.run(pipeline) for pipeline in pipelines]):
            if exchange:
                dummy = self._new_dummy_value("{env:VALUE}")
                self.responses[dummy] = exchange
                exchange.script_variables[dummy] = ("value", path)
                return dummy
        is_uuid = any(pipeline[0].words[:1] == ["uuidgen"] for pipeline in pipelines)
        return self._new_dummy_value("{uuid}" if is_uuid else f"{{env:VALUE_{pipelines[0][0].line}}}")

    def run(self, pipeline: Pipeline) -> tuple[Exchange | None, str]:
        """Simulate a pipeline.

        Return the exchange whose response it prints, if any, and the JSONPath that jq selects.
        """
        exchange, path, stdin = None, "$", None
        for command in pipeline:
            words = command.words
            while words and (words[0] in _COMMAND_PREFIXES or re.match(r"[A-Za-z_]\w*=", words[0], re.ASCII)):
                name, is_set, value = words.pop(0).partition("=")
                if is_set:
                    self._set_variable(name, value)
            program = re.sub(r".*/|\.exe$", "", words[0]) if words else ""
            stdin = stdin if command.input is None else command.input
            if program == "curl":
                exchange = self._record_curl_command(command, stdin)
            elif program == "jq" and (jq_filter := re.search(r" (\.[\w.\[\]\"-]*)( |$)", " ".join(words))):
                exchange = exchange or self.responses.get(stdin or "")
                path = "$" + re.sub(r"\.(?=\[|$)", "", jq_filter[1])
            elif program in ("echo", "printf"):
                stdin = words[-1]
            elif program not in ("cat", "tr", "tee"):
                exchange = None
        return exchange, path

    def _new_dummy_value(self, placeholder: str) -> str:
        """Return a unique dummy value, which the drafted actions will have `placeholder` in place of."""
        dummy = f"{_DUMMY_PREFIX}{len(self.recording.placeholder_by_dummy):05d}"
        self.recording.placeholder_by_dummy[dummy] = placeholder
        return dummy

    def _set_variable(self, name: str, value: str) -> None:
        """Simulate a variable assignment.

        A literal credential is replaced by a dummy, to keep it out of the profile.
        """
        placeholders = self.recording.placeholder_by_dummy
        if exchange := self.responses.get(value):
            exchange.script_variables[value] = (name, exchange.script_variables[value][1])
        if placeholders.get(value, "").startswith("{env:VALUE"):
            placeholders[value] = f"{{env:{name}}}"
        elif value not in placeholders and is_credential(name, value):
            value = self._new_dummy_value(f"{{env:{name}}}")
        self.variables[name] = value

    def _record_curl_command(self, command: ShellCommand, stdin: str | None) -> Exchange | None:
        """Add a curl command's requests to the recording. Return the last, or None if the command is unsupported."""
        exchanges: list[Exchange] = []
        try:
            parts = groupby(_parse_options(command.words[1:]), key=lambda option: option[0] in ("next", ":"))
            groups = [list(options) for is_next, options in parts if not is_next] or [[]]
            for options in groups:
                exchanges.extend(self._build_exchange(url, options, stdin) for url in _extract_urls(options))
        except UnsupportedRequest as error:
            self.recording.left_out.append(f"the command in line {command.line}: {error}")
            return None
        self.recording.exchanges += exchanges
        return exchanges[-1]

    def _build_exchange(self, url: str, options: Options, stdin: str | None) -> Exchange:
        """Build the request that curl would send to this URL with these options.

        Raises UnsupportedRequest for unsupported ones.
        """
        last_values = dict(options)
        if {"config", "upload-file", "aws-sigv4", "digest", "ntlm", "negotiate"} & last_values.keys():
            raise UnsupportedRequest("--config, --upload-file, and authentication other than basic are not supported")
        data = [
            self._resolve_data_option(name, value, stdin)
            for name, value in options
            if name.startswith("data") or name == "json"
        ]
        queries = [
            self._resolve_data_option("data-urlencode", value, stdin) for name, value in options if name == "url-query"
        ]
        if "get" in last_values:
            queries, data = [*queries, *data], []
        if queries:
            url += ("&" if "?" in url else "?") + "&".join(queries)
        parts = [(option, value) for option, value in options if option in ("form", "form-string")]
        method = "POST" if data or parts else "GET"
        if "head" in last_values:
            method = "HEAD"
        exchange = Exchange(
            last_values.get("request", method).upper(),
            url,
            _build_headers(options, url),
            follow="location" in last_values,
        )
        exchange.kind = exchange.headers.get("sec-fetch-dest", "")
        if "json" in last_values:
            exchange.headers.setdefault("content-type", "application/json")
        if data:
            exchange.set_body("&".join(data), exchange.headers.get("content-type", FORM))
        if _is_garbled_json(exchange.text):  # its credentials could not be recognised
            raise UnsupportedRequest("its body is not valid JSON: check the quotes, or send it with -d @body.json")
        for option, part in parts:
            name, _, value = part.partition("=")
            exchange.headers["content-type"] = "multipart/form-data"
            if option == "form" and value.startswith("@"):
                exchange.files.setdefault(name, []).append(Path(value[1:].partition(";")[0].strip('"')).name)
            elif option == "form" and value.startswith("<"):
                exchange.form.setdefault(name, []).append(self._read_data_file(value[1:].partition(";")[0], stdin))
            else:
                exchange.form.setdefault(name, []).append(value.partition(";type=")[0].strip('"'))
        return exchange

    def _resolve_data_option(self, option: str, value: str, stdin: str | None) -> str:
        """Return the text that one --data or --json option sends, reading any @file and URL-encoding as curl does."""
        if option == "data-urlencode":
            name, sign, content = re.split("([=@])", value, maxsplit=1) if re.search("[=@]", value) else ("", "", value)
            if sign == "@":
                content = self._read_data_file(content, stdin)
            encoded = quote(content, safe="")
            return f"{name}={encoded}" if name else encoded
        return self._read_data_file(value[1:], stdin).strip() if value[:1] == "@" and option != "data-raw" else value

    def _read_data_file(self, name: str, stdin: str | None) -> str:
        """Return the content of a file that curl would send.

        Raises UnsupportedRequest unless it is readable in the script's folder.
        """
        if name == "-" and stdin is not None:
            return stdin
        try:
            if not (file := (self.folder / name).resolve()).is_relative_to(self.folder):
                raise UnsupportedRequest("it sends a file from outside the folder of the curl script")
            return read_text_file(file, _MAX_MEGABYTES)
        except (UnreadableYaml, OSError, ValueError) as error:
            raise UnsupportedRequest(f"it sends the file {name}, and {error}") from error


def _is_garbled_json(text: str) -> bool:
    """Return whether a body that did not parse begins like a JSON object. One document on each line is fine."""
    looks_like_json = re.match(r"""['\s\[]*\{\s*([\\`'"^]|\w+\s*:)""", text)
    return bool(looks_like_json) and parse_json_or_none(text.partition("\n")[0]) is None


def _parse_options(arguments: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield (long option name, value) for curl's arguments. An unknown option is assumed to take no value."""
    # Word processors turn leading hyphens into dashes.
    remaining = (re.sub("^[\u2013\u2014]", "--" if argument[2:] else "-", argument) for argument in arguments)
    for argument in remaining:
        if argument.startswith("--"):
            name, has_value, value = argument[2:].partition("=")
            yield name, value if has_value or not _LONG_WITH_VALUE.fullmatch(name) else next(remaining, "")
        elif argument.startswith("-"):
            for value_start, letter in enumerate(argument[1:], 2):
                if letter in _SHORT_WITH_VALUE:
                    yield _LONG_OPTION_NAMES.get(letter, letter), argument[value_start:] or next(remaining, "")
                    break
                yield _LONG_OPTION_NAMES.get(letter, letter), ""
        elif _URL.match(argument):
            yield "url", argument


def _extract_urls(options: Options) -> list[str]:
    """Return the absolute URLs of a curl command, or raise UnsupportedRequest if it has none.

    Backslashes that browsers put before brackets are removed, and a host from an unset variable becomes localhost.
    """
    urls = [re.sub(r"\\([\[\]{}])", r"\1", url) for name, url in options if name == "url"]
    if not urls:
        raise UnsupportedRequest("it has no URL")
    absolute = (url if re.match(r"\w+://", url) else f"http://{url}" for url in urls)
    return [re.sub(rf"(?<=://)[^/@]*{_DUMMY_PREFIX}[^/@]*(?=/|$)", UNKNOWN_HOST, url, count=1) for url in absolute]


def _build_headers(options: Options, url: str) -> dict[str, str]:
    """Return the request headers that a curl command sets, with lowercase names."""
    headers, last_values = {}, dict(options)
    try:
        user = last_values.get("user") or unquote(urlsplit(url).netloc.rpartition("@")[0])
    except ValueError:
        user = ""
    if user:
        headers["authorization"] = f"Basic {base64.b64encode(user.encode()).decode()}"
    if "oauth2-bearer" in last_values:
        headers["authorization"] = f"Bearer {last_values['oauth2-bearer']}"
    if "=" in last_values.get("cookie", ""):  # else it is the name of a cookie jar
        headers["cookie"] = last_values["cookie"]
    if "referer" in last_values:
        headers["referer"] = last_values["referer"]
    pairs = (header.replace("\xa0", " ").partition(":") for name, header in options if name == "header")
    return headers | {name.strip().lower(): value.strip() for name, _, value in pairs if value.strip()}
