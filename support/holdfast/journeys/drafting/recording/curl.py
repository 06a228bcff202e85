"""Reads curl commands: those of a browser's "Copy as cURL", and those of a script with variables and jq."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import groupby
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

from holdfast.base.yaml_files import Unreadable
from holdfast.journeys.drafting.draft import Unusable
from holdfast.journeys.drafting.recording.credentials import is_credential
from holdfast.journeys.drafting.recording.exchange import FORM, Exchange, Recording
from holdfast.journeys.drafting.recording.files import text_of
from holdfast.journeys.drafting.recording.shell import Command, Pipeline, Shell, as_posix

WANTED = 'Give a file of curl commands, such as "Copy as cURL" in the browser\'s developer tools writes.'
UNKNOWN_HOST = "localhost"

Options = list[tuple[str, str]]

_MOST_MEGABYTES = 2
_STAND_IN = "7301946285"  # and five digits: a number fits into JSON with and without quotes
_SHORT = {"X": "request", "H": "header", "d": "data", "F": "form", "u": "user", "b": "cookie", "e": "referer"}
_SHORT |= {"T": "upload-file", "K": "config", "G": "get", "I": "head", "L": "location"}
_SHORT_WITH_VALUE = "XHdFubeTKAcCDEmoPQrtUwxyYz"
_WITH_VALUE = re.compile(
    r"""data.*|json|form|form-string|url|url-query|request|header|user|cookie|cookie-jar|referer|upload-file|config
    |user-agent|output|output-dir|write-out|dump-header|oauth2-bearer|aws-sigv4|max-time|max-redirs|max-filesize|range
    |connect-timeout|connect-to|resolve|retry|retry-delay|retry-max-time|limit-rate|speed-limit|speed-time|interface
    |proxy|proxy-user|proxy-header|proxy-cacert|noproxy|socks5|socks5-hostname|unix-socket|cacert|capath|cert|cert-type
    |key|key-type|pass|ciphers|tls-max|pinnedpubkey|netrc-file|trace|trace-ascii|stderr|keepalive-time|proto""",
    re.VERBOSE,
)
_URL = re.compile(rf"(?i)https?://|{_STAND_IN}|localhost\b|[\w-]+(\.[\w-]+)+(:\d+)?([/?]|$)|[\w-]+(:\d+|/)|\[")
_BEFORE = ("export", "local", "readonly", "sudo", "time", "env", "then", "do", "if", "else", "!", "{", "call")


def read(file: Path) -> Recording:
    """Raises Unreadable."""
    content = text_of(file, _MOST_MEGABYTES)
    if re.match(r'\s*\{\s*"log"', content):
        raise Unreadable("it is a recording for --har")
    if not re.search(r"\bcurl", content) or "\0" in content:
        raise Unreadable("it has no curl command")
    script = _Script(file.resolve().parent)
    for pipeline in Shell(as_posix(content), script.variable, script.output).pipelines():
        script.run(pipeline)
    if not (script.recording.exchanges or script.recording.left_out):
        raise Unreadable("it has no curl command")
    return script.recording


@dataclass(slots=True)
class _Script:
    """A value that only running it would tell gets a stand-in."""

    folder: Path
    recording: Recording = field(default_factory=lambda: Recording([]))
    variables: dict[str, str] = field(default_factory=dict)
    answers: dict[str, Exchange] = field(default_factory=dict)  # by the stand-in for all or a part of one

    def variable(self, name: str, default: str) -> str:
        if name not in self.variables:
            self._set(name, default or self._stand_in(f"{{env:{name}}}"))
        return self.variables[name]

    def output(self, pipelines: list[Pipeline]) -> str:
        for answer, path in reversed([self.run(one) for one in pipelines]):
            if answer:
                self.answers[stand_in := self._stand_in("{env:VALUE}")] = answer
                answer.gives[stand_in] = ("value", path)
                return stand_in
        is_uuid = any(one[0].words[:1] == ["uuidgen"] for one in pipelines)
        return self._stand_in("{uuid}" if is_uuid else f"{{env:VALUE_{pipelines[0][0].line}}}")

    def run(self, pipeline: Pipeline) -> tuple[Exchange | None, str]:
        """The answer that it prints, if any, and the JSONPath of the part that it prints."""
        answer, path, piped = None, "$", None
        for command in pipeline:
            words = command.words
            while words and (words[0] in _BEFORE or re.match(r"[A-Za-z_]\w*=", words[0], re.ASCII)):
                name, is_set, value = words.pop(0).partition("=")
                if is_set:
                    self._set(name, value)
            program = re.sub(r".*/|\.exe$", "", words[0]) if words else ""
            piped = piped if command.input is None else command.input
            if program == "curl":
                answer = self._curl(command, piped)
            elif program == "jq" and (found := re.search(r" (\.[\w.\[\]\"-]*)( |$)", " ".join(words))):
                answer, path = answer or self.answers.get(piped or ""), "$" + re.sub(r"\.(?=\[|$)", "", found[1])
            elif program in ("echo", "printf"):
                piped = words[-1]
            elif program not in ("cat", "tr", "tee"):
                answer = None
        return answer, path

    def _stand_in(self, placeholder: str) -> str:
        self.recording.stand_ins[text := f"{_STAND_IN}{len(self.recording.stand_ins):05d}"] = placeholder
        return text

    def _set(self, name: str, value: str) -> None:
        known = self.recording.stand_ins
        if answer := self.answers.get(value):
            answer.gives[value] = (name, answer.gives[value][1])
        if known.get(value, "").startswith("{env:VALUE"):
            known[value] = f"{{env:{name}}}"
        elif value not in known and is_credential(name, value):
            value = self._stand_in(f"{{env:{name}}}")
        self.variables[name] = value

    def _curl(self, command: Command, piped: str | None) -> Exchange | None:
        try:
            parts = groupby(_options(command.words[1:]), key=lambda one: one[0] in ("next", ":"))
            groups = [list(options) for is_next, options in parts if not is_next] or [[]]
            found = [self._exchange(url, options, piped) for options in groups for url in _urls(options)]
            self.recording.exchanges += found
        except Unusable as why:
            self.recording.left_out.append(f"the command in line {command.line}: {why}")
            return None
        return found[-1]

    def _exchange(self, url: str, options: Options, piped: str | None) -> Exchange:
        last = dict(options)
        if {"config", "upload-file", "aws-sigv4", "digest", "ntlm", "negotiate"} & last.keys():
            raise Unusable("--config, --upload-file, and authentication other than basic fit no action")
        data = [self._data(name, one, piped) for name, one in options if name.startswith("data") or name == "json"]
        queries = [self._data("data-urlencode", one, piped) for name, one in options if name == "url-query"]
        if "get" in last:
            queries, data = [*queries, *data], []
        if queries:
            url += ("&" if "?" in url else "?") + "&".join(queries)
        parts = [(name, *one.partition("=")[::2]) for name, one in options if name in ("form", "form-string")]
        method = "HEAD" if "head" in last else "POST" if data or parts else "GET"
        one = Exchange(last.get("request", method).upper(), url, _headers(options, url), follow="location" in last)
        one.kind = one.headers.get("sec-fetch-dest", "")
        if "json" in last:
            one.headers.setdefault("content-type", "application/json")
        if data:
            one.sends("&".join(data), one.headers.get("content-type", FORM))
        for option, name, value in parts:
            one.headers["content-type"] = "multipart/form-data"
            if option == "form" and value.startswith("@"):
                one.files.setdefault(name, []).append(Path(value[1:].partition(";")[0].strip('"')).name)
            elif option == "form" and value.startswith("<"):
                one.form.setdefault(name, []).append(self._file(value[1:].partition(";")[0], piped))
            else:
                one.form.setdefault(name, []).append(value.partition(";type=")[0].strip('"'))
        return one

    def _data(self, option: str, value: str, piped: str | None) -> str:
        if option == "data-urlencode":
            name, sign, content = re.split("([=@])", value, maxsplit=1) if re.search("[=@]", value) else ("", "", value)
            return f"{name}=" * bool(name) + quote(self._file(content, piped) if sign == "@" else content, safe="")
        return self._file(value[1:], piped).strip() if value[:1] == "@" and option != "data-raw" else value

    def _file(self, name: str, piped: str | None) -> str:
        if name == "-" and piped is not None:
            return piped
        try:
            if not (file := (self.folder / name).resolve()).is_relative_to(self.folder):
                raise Unusable("it sends a file from outside the folder of the commands")
            return text_of(file, _MOST_MEGABYTES)
        except (Unreadable, OSError, ValueError) as error:
            raise Unusable(f"it sends the file {name}, and {error}") from error


def _options(words: Sequence[str]) -> Iterator[tuple[str, str]]:
    """By their long names. One that is not known is taken for a switch."""
    rest = iter(re.sub("^[\u2013\u2014]", "--" if one[2:] else "-", one) for one in words)
    for word in rest:
        if word.startswith("--"):
            name, has_value, value = word[2:].partition("=")
            yield name, value if has_value or not _WITH_VALUE.fullmatch(name) else next(rest, "")
        elif word.startswith("-"):
            for place, letter in enumerate(word[1:], 2):
                if letter in _SHORT_WITH_VALUE:
                    yield _SHORT.get(letter, letter), word[place:] or next(rest, "")
                    break
                yield _SHORT.get(letter, letter), ""
        elif _URL.match(word):
            yield "url", word


def _urls(options: Options) -> list[str]:
    """Without the backslashes by which a browser keeps curl from expanding brackets."""
    found = [re.sub(r"\\([\[\]{}])", r"\1", one) for name, one in options if name == "url"]
    if not found:
        raise Unusable("it has no URL")
    whole = (one if re.match(r"\w+://", one) else f"http://{one}" for one in found)
    return [re.sub(rf"(?<=://)[^/@]*{_STAND_IN}[^/@]*(?=/|$)", UNKNOWN_HOST, one, count=1) for one in whole]


def _headers(options: Options, url: str) -> dict[str, str]:
    found, last = {}, dict(options)
    try:
        user = last.get("user") or unquote(urlsplit(url).netloc.rpartition("@")[0])
    except ValueError:
        user = ""
    if user:
        found["authorization"] = f"Basic {base64.b64encode(user.encode()).decode()}"
    if "oauth2-bearer" in last:
        found["authorization"] = f"Bearer {last['oauth2-bearer']}"
    if "=" in last.get("cookie", ""):  # else it is the name of a cookie jar
        found["cookie"] = last["cookie"]
    if "referer" in last:
        found["referer"] = last["referer"]
    pairs = (one.replace("\xa0", " ").partition(":") for name, one in options if name == "header")
    return found | {name.strip().lower(): value.strip() for name, _, value in pairs if value.strip()}
