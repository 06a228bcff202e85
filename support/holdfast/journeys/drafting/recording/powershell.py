"""Converts PowerShell's quoting of curl commands to that of a POSIX shell."""

from __future__ import annotations

import re
import shlex

_CONTINUATION = r" `[ \t]*\n"
# JSON with escaped quotes, which no other shell would accept: "{`"a`": 1}", '{\"a\": 1}' or '{""a"": 1}'.
_ESCAPED_JSON = re.compile(r"""[ =](?:"[\[{\s]{1,40}\\?`"|'[\[{\s]{1,40}(?:\\"|""\w))""")
_DOUBLED_QUOTES = re.compile(r' "[\[{\s]{1,40}\\?""\w')  # cmd.exe has them too
_TOKEN = re.compile(
    r"(?m)(?<!\S)#.*"
    r"|'(?P<single>(?:[^']|'')*+)'"
    r'|"(?P<double>(?:[^"`]|`[\s\S]|"")*+)"'
    r"|^[ \t]*\$(?:env:)?(?P<assigned>\w+)[ \t]*=[ \t]*"
    rf"|(?P<continuation>{_CONTINUATION})"
)
_ESCAPED_DOLLAR = "\0"  # a script with this character is rejected earlier
_ESCAPES = {"n": "\n", "r": "\r", "t": "\t", "$": _ESCAPED_DOLLAR}


def has_powershell_quoting(text: str) -> bool:
    """Return whether a script quotes JSON in a way that only PowerShell understands."""
    return bool(_ESCAPED_JSON.search(text) or (_DOUBLED_QUOTES.search(text) and re.search(_CONTINUATION, text)))


def as_posix(text: str) -> str:
    """Rewrite a script's strings, assignments and continued lines for a POSIX shell."""
    return _TOKEN.sub(_convert_token, text)


def _convert_token(token: re.Match[str]) -> str:
    if token["single"] is not None:
        return shlex.quote(_as_curl_receives(token["single"].replace("''", "'")))
    if token["double"] is not None:
        text = re.sub(r'(?s)`(.)|""', lambda escape: _ESCAPES.get(escape[1], escape[1] or '"'), token["double"])
        escaped = re.sub(r'[\\"`]', r"\\\g<0>", _as_curl_receives(text))
        return '"' + escaped.replace(_ESCAPED_DOLLAR, r"\$") + '"'
    if token["assigned"]:
        return f"{token['assigned']}="
    return " \\\n" if token["continuation"] else token[0]


def _as_curl_receives(argument: str) -> str:
    """Remove the second layer of escapes, which Windows PowerShell needs in order to pass a quote to a program.

    Newer versions need none, so the argument's first quote shows whether there is such a layer.
    """
    if re.match(r'[^"]*\\"', argument):
        return re.sub(r'(?<!\\)(\\++)"', lambda match: "\\" * (len(match[1]) // 2) + '"', argument)
    if re.match(r'[^"]*""\w', argument):
        return argument.replace('""', '"')
    return argument
