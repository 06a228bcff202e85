"""Splits the text of a shell script into commands and words. It runs nothing, and reads no variable of this host.

`shlex` knows neither $'...', which browsers write, nor variables, $(...) and here-documents.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from holdfast.base.yaml_files import Unreadable

_GAP = re.compile(r"(?:[^\S\n]|\\[^\S\n]*\n|(?<!\S)#.*)*")
_OPERATOR = re.compile(r"&&|\|\||[;&|()\n]")
_REDIRECTION = re.compile(r"<<<|<<-?|[\d&]?>>?&?|<")
_VARIABLE = re.compile(r"\$(?:env:)?([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)(?::?[-=]([^{}]*)|:?\?[^{}]*)?\}", re.ASCII)
_ESCAPE = re.compile(r"\\u([0-9a-fA-F]{1,4})|((?:\\x[0-9a-fA-F]{1,2})+)|\\([0-7]{1,3})|\\(.)", re.DOTALL)
_LETTERS = {"n": "\n", "r": "\r", "t": "\t", "\\": "\\", "'": "'", '"': '"'}
_TYPESET = str.maketrans("\u2018\u2019\u201c\u201d", "''\"\"")
# For cmd: a caret before a quote or at the end of a line, or one in a text that a browser has escaped.
_CARETS = re.compile(
    r"""(?m)curl(\.exe)? +\^"|^[^'\n]*curl.* \^[ \t]*$|^curl(\.exe)? "http.*(\^\\\^"|\^&\w+=|\^%\^?[0-9A-F]{2})"""
)
_DOUBLED = re.compile(r'"\[?\{""\w+"":|; name=""\w|"%"[0-9A-F]{2}')  # quotes, as Firefox has them for cmd
_MOST_LEVELS = 10  # of $(...)


@dataclass(slots=True)
class Command:
    line: int
    words: list[str] = field(default_factory=list)
    input: str | None = None  # a here-document


Pipeline = list[Command]


@dataclass(slots=True)
class Shell:
    """`variable` gets a name and its default; `output` gives the text for the commands of a $(...)."""

    text: str
    variable: Callable[[str, str], str]
    output: Callable[[list[Pipeline]], str]
    at: int = 0
    level: int = 0

    def pipelines(self, inner: bool = False) -> Iterator[Pipeline]:
        """One by one, so that a variable is set before the next is read. Raises Unreadable."""
        begun = self.at
        pipeline, documents = [Command(self._line())], list[tuple[Command, str, bool]]()
        while self._take(_GAP) and self.at < len(self.text):
            if not pipeline[-1].words:
                pipeline[-1].line = self._line()
            if redirection := self._take(_REDIRECTION):
                self._take(_GAP)
                quoted, word = self.text[self.at : self.at + 1] in "'\"", self._word()
                if redirection[0] == "<<<":
                    pipeline[-1].input = word
                elif redirection[0].startswith("<<"):
                    documents.append((pipeline[-1], word, quoted))
            elif not (operator := self._take(_OPERATOR)):
                pipeline[-1].words.append(self._word())
            elif operator[0] == "|":
                pipeline.append(Command(self._line()))
            else:
                while operator[0] == "\n" and documents:
                    self._document(*documents.pop(0))
                if operator[0] == "\n" and (not pipeline[-1].words or re.match(r"\s*--?[A-Za-z]", self._ahead())):
                    continue  # after a |, or where the backslash before an option was lost
                yield pipeline
                if inner and operator[0] == ")":
                    return
                pipeline = [Command(self._line())]
        if inner:
            raise self._open("$(", begun)
        yield pipeline

    def _ahead(self) -> str:
        return self.text[self.at : self.at + 80]

    def _line(self) -> int:
        return self.text.count("\n", 0, self.at) + 1

    def _open(self, what: str, place: int) -> Unreadable:
        self.at = place
        return Unreadable(f"the {what} in line {self._line()} is never closed")

    def _take(self, pattern: re.Pattern[str] | str) -> re.Match[str] | None:
        if found := re.compile(pattern).match(self.text, self.at):
            self.at = found.end()
        return found

    def _word(self) -> str:
        word, begun = "", self.at
        while True:
            if found := self._take(r"'([^']*)'|\\[^\S\n]*\n|\\(.)"):
                word += found[1] or found[2] or ""
            elif found := self._take(r"(?s)\$'((?:[^'\\]|\\.)*)'"):
                word += _ESCAPE.sub(_unescaped, found[1]).encode("utf-16", "surrogatepass").decode("utf-16", "replace")
            elif self._take('"'):
                word += self._quoted('"')
                if not self._take('"'):
                    raise self._open("quote", begun)
            elif self._take(r"\$?'"):
                raise self._open("quote", begun)
            elif found := self._take(r"(?:[^\s'\"\\$;&|()<>]|&(?=\w+=))+|\\\Z"):  # people forget to quote a query
                word += found[0]
            elif self._ahead()[:1] == "$":
                word += self._expanded()
            else:
                return word

    def _quoted(self, end: str) -> str:
        word = ""
        while self.at < len(self.text) and self.text[self.at] != end:
            if found := self._take(r'\\\n|\\([\\"$`])|([^\\"$]+|[\\"])'):
                word += found[1] or found[2] or ""
            else:
                word += self._expanded()
        return word

    def _expanded(self) -> str:
        if found := self._take(_VARIABLE):
            return self.variable(found[1] or found[2], found[3] or "")
        if not self._take(r"\$\("):
            self.at += 1
            return "$"
        if self.level == _MOST_LEVELS:
            raise Unreadable(f"line {self._line()} has more than {_MOST_LEVELS} $( in one another")
        self.level += 1
        commands = list(self.pipelines(inner=True))
        self.level -= 1
        return self.output(commands)

    def _document(self, command: Command, end: str, quoted: bool) -> None:
        if not (found := self._take(rf"(?sm)(.*?)^[ \t]*{re.escape(end)}[ \t]*$")):
            raise self._open("here-document", self.at - 1)
        inner = Shell(found[1], self.variable, self.output, level=self.level)
        command.input = found[1] if quoted else inner._quoted("")


def as_posix(text: str) -> str:
    """Also what was copied for the cmd or PowerShell of Windows, or from a manual."""
    text = re.sub(r"\r\n?", "\n", re.sub(r"\x1b\[[\d;]*m", "", text))  # a terminal's colours
    text = re.sub(r"(?m)^[ \t]*(```.*|~~~.*|(::|REM\b|//).*|[$%>] +(?=curl|-))", "", text)
    if re.search(r"(?m)^.*curl[^'\"\n]*\s[\u2018\u201c]|\s-[A-Za-z] [\u2018\u201c]", text):
        text = text.translate(_TYPESET)
    if _DOUBLED.search(text) and re.search(r'(?m)^curl(\.exe)? "http', text):
        text = re.sub(r'"((?:[^"]|"")*+)"', lambda one: '"' + one[1].replace('""', '\\"') + '"', text)
        text = re.sub(r'"\^\n\n?"', "\n", text).replace(" ^\n", " \\\n")
    elif _CARETS.search(text):
        text = re.sub(r"\^\n\n|\^[ \t]*(\n)|\^(.)", lambda one: "\\\n" if one[1] else one[2] or "\n", text)
    else:
        return re.sub(r" `[ \t]*\n", " \\\\\n", text)
    # Within double quotes, a program of Windows reads backslashes much as a POSIX shell does.
    return re.sub(r"(\\.)|[$`]", lambda one: one[1] or f"\\{one[0]}", text)


def _unescaped(found: re.Match[str]) -> str:
    if found[4]:
        return _LETTERS.get(found[4], found[0])
    if not found[2]:
        return chr(int(found[3], 8) if found[3] else int(found[1], 16))
    data = bytes(int(one, 16) for one in found[2].split("\\x")[1:])
    try:
        return data.decode()
    except UnicodeError:  # Firefox writes a character by its number
        return data.decode("latin-1")
