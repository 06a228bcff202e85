"""Splits a shell script into commands and words, without running anything or reading environment variables.

`shlex` is not enough: it supports neither $'...', which browsers write, nor variables, $(...) and here-documents.
"""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from holdfast.base.yaml_files import UnreadableYaml
from holdfast.journeys.drafting.recording import powershell
from holdfast.journeys.drafting.recording.files import TooLarge

_SPACE_OR_COMMENT = re.compile(r"(?:[^\S\n]|\\[^\S\n]*\n|(?<!\S)#.*)*")
_OPERATOR = re.compile(r"&&|\|\||[;&|()\n]")
_REDIRECTION = re.compile(r"<<<|<<-?|[\d&]?>>?&?|<")
_VARIABLE = re.compile(r"\$(?:env:)?([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)(?::?[-=]([^{}]*)|:?\?[^{}]*)?\}", re.ASCII)
_ESCAPE = re.compile(r"\\u([0-9a-fA-F]{1,4})|((?:\\x[0-9a-fA-F]{1,2})+)|\\([0-7]{1,3})|\\(.)", re.DOTALL)
_ESCAPED_CHARACTERS = {"n": "\n", "r": "\r", "t": "\t", "\\": "\\", "'": "'", '"': '"'}
_STRAIGHTEN_QUOTES = str.maketrans("\u2018\u2019\u201c\u201d", "''\"\"")
# Signs of cmd.exe syntax: a caret before a quote, at the end of a line, or in text that a browser has escaped.
_CMD_CARETS = re.compile(
    r"""(?m)curl(\.exe)? +\^"|^(?>[^'\n]*?curl).* \^[ \t]*$|^curl(\.exe)? "http.*(\^\\\^"|\^&\w+=|\^%\^?[0-9A-F]{2})"""
)
_CMD_DOUBLED_QUOTES = re.compile(r'"\[?\{""\w+"":|; name=""\w|"%"[0-9A-F]{2}')  # how Firefox escapes quotes for cmd.exe
_MAX_TOKENS = 100_000  # words, operators and line ends; 2 MB of a browser's commands have fewer
_MAX_NESTING = 10  # of $(...)


@dataclass(slots=True)
class ShellCommand:
    """One shell command, with its line number and its arguments after expansion."""

    line: int
    words: list[str] = field(default_factory=list)
    input: str | None = None  # a here-document


Pipeline = list[ShellCommand]


@dataclass(slots=True)
class ShellParser:
    """A parser for a subset of POSIX shell syntax.

    It calls `variable(name, default)` to expand a variable, and `output(pipelines)` to expand a $(...).
    """

    text: str
    variable: Callable[[str, str], str]
    output: Callable[[list[Pipeline]], str]
    position: int = 0
    level: int = 0
    _line_ends: list[int] = field(init=False)
    _token_count: int = field(default=0, init=False)

    def __post_init__(self) -> None:
        self._line_ends = [match.start() for match in re.finditer("\n", self.text)]

    def pipelines(self, in_substitution: bool = False) -> Iterator[Pipeline]:
        """Yield the script's pipelines lazily, so that the caller can apply an assignment before the next is expanded.

        With `in_substitution`, stop at the parenthesis that closes a $(...). Raises UnreadableYaml for a syntax error.
        """
        start = self.position
        pipeline = [ShellCommand(self._line_number())]
        here_documents: list[tuple[ShellCommand, str, bool]] = []
        while self._consume(_SPACE_OR_COMMENT) and self.position < len(self.text):
            self._token_count += 1
            if self._token_count > _MAX_TOKENS:
                raise TooLarge(f"it has more than {_MAX_TOKENS} words and lines")
            if not pipeline[-1].words:
                pipeline[-1].line = self._line_number()
            if redirection := self._consume(_REDIRECTION):
                self._consume(_SPACE_OR_COMMENT)
                quoted = self.text[self.position : self.position + 1] in "'\""
                word = self._read_word()
                if redirection[0] == "<<<":
                    pipeline[-1].input = word
                elif redirection[0].startswith("<<"):
                    here_documents.append((pipeline[-1], word, quoted))
            elif not (operator := self._consume(_OPERATOR)):
                pipeline[-1].words.append(self._read_word())
            elif operator[0] == "|":
                pipeline.append(ShellCommand(self._line_number()))
            else:
                while operator[0] == "\n" and here_documents:
                    self._read_here_document(*here_documents.pop(0))
                if operator[0] == "\n" and (not pipeline[-1].words or re.match(r"\s*--?[A-Za-z]", self._peek())):
                    continue  # after a |, or where the backslash before an option was lost
                yield pipeline
                if in_substitution and operator[0] == ")":
                    return
                pipeline = [ShellCommand(self._line_number())]
        if in_substitution:
            raise self._unclosed_error("$(", start)
        yield pipeline

    def _peek(self) -> str:
        """Return the next 80 characters without consuming them."""
        return self.text[self.position : self.position + 80]

    def _line_number(self) -> int:
        """Return the line number of the parser's position, starting at 1."""
        return bisect_left(self._line_ends, self.position) + 1

    def _unclosed_error(self, construct: str, start: int) -> UnreadableYaml:
        """Return the error for a quote, $( or here-document that opens at offset `start` and is never closed."""
        self.position = start
        return UnreadableYaml(f"the {construct} in line {self._line_number()} is never closed")

    def _consume(self, pattern: re.Pattern[str] | str) -> re.Match[str] | None:
        """Match the pattern at the current position and advance past it. Return None if it does not match."""
        if match := re.compile(pattern).match(self.text, self.position):
            self.position = match.end()
        return match

    def _read_word(self) -> str:
        """Consume one shell word, and return it with quotes removed and escapes and variables expanded."""
        word, start = "", self.position
        while True:
            if match := self._consume(r"'([^']*)'|\\[^\S\n]*\n|\\(.)"):
                word += match[1] or match[2] or ""
            elif match := self._consume(r"(?s)\$'((?:[^'\\]|\\.)*)'"):
                word += (
                    _ESCAPE.sub(_decode_escape, match[1]).encode("utf-16", "surrogatepass").decode("utf-16", "replace")
                )
            elif self._consume('"'):
                word += self._read_quoted_text('"')
                if not self._consume('"'):
                    raise self._unclosed_error("quote", start)
            elif self._consume(r"\$?'"):
                raise self._unclosed_error("quote", start)
            elif match := self._consume(r"(?:[^\s'\"\\$;&|()<>]|&(?=\w+=))+|\\\Z"):  # people forget to quote a query
                word += match[0]
            elif self._peek()[:1] == "$":
                word += self._read_expansion()
            else:
                return word

    def _read_quoted_text(self, end: str) -> str:
        """Consume and expand text as inside double quotes, up to the character `end` or the end of the input."""
        word = ""
        while self.position < len(self.text) and self.text[self.position] != end:
            if match := self._consume(r'\\\n|\\([\\"$`])|([^\\"$]+|[\\"])'):
                word += match[1] or match[2] or ""
            else:
                word += self._read_expansion()
        return word

    def _read_expansion(self) -> str:
        """Consume a $NAME, ${NAME} or $(...) and return its value. Any other $ is returned literally."""
        if match := self._consume(_VARIABLE):
            return self.variable(match[1] or match[2], match[3] or "")
        if not self._consume(r"\$\("):
            self.position += 1
            return "$"
        if self.level == _MAX_NESTING:
            raise UnreadableYaml(f"line {self._line_number()} nests $(...) more than {_MAX_NESTING} levels deep")
        self.level += 1
        commands = list(self.pipelines(in_substitution=True))
        self.level -= 1
        return self.output(commands)

    def _read_here_document(self, command: ShellCommand, delimiter: str, quoted: bool) -> None:
        """Consume a here-document, and store it as the command's input.

        It is expanded unless its delimiter was quoted.
        """
        if not (match := self._consume(rf"(?sm)(.*?)^[ \t]*{re.escape(delimiter)}[ \t]*$")):
            raise self._unclosed_error("here-document", self.position - 1)
        inner = ShellParser(match[1], self.variable, self.output, level=self.level)
        command.input = match[1] if quoted else inner._read_quoted_text("")


def as_posix(text: str) -> str:
    """Convert commands copied for cmd.exe or PowerShell, or from a terminal or a manual, to POSIX shell syntax."""
    text = re.sub(r"\r\n?", "\n", re.sub(r"\x1b\[[\d;]*m", "", text))  # a terminal's colours
    text = re.sub(r"(?m)^[ \t]*(```.*|~~~.*|(::|REM\b|//).*|[$%>] +(?=curl|-))", "", text)
    if re.search(r"curl[^'\"\n]{0,200}\s[\u2018\u201c]|\s-[A-Za-z] [\u2018\u201c]", text):
        text = text.translate(_STRAIGHTEN_QUOTES)
    if powershell.has_powershell_quoting(text):
        return powershell.as_posix(text)
    if _CMD_DOUBLED_QUOTES.search(text) and re.search(r'(?m)^curl(\.exe)? "http', text):
        text = re.sub(r'"((?:[^"]|"")*+)"', lambda match: '"' + match[1].replace('""', '\\"') + '"', text)
        text = re.sub(r'"\^\n\n?"', "\n", text).replace(" ^\n", " \\\n")
    elif _CMD_CARETS.search(text):
        text = re.sub(r"\^\n\n|\^[ \t]*(\n)|\^(.)", lambda match: "\\\n" if match[1] else match[2] or "\n", text)
    else:
        return re.sub(r" `[ \t]*\n", " \\\\\n", text)
    # Within double quotes, a Windows program treats backslashes much as a POSIX shell does.
    return re.sub(r"(\\.)|[$`]", lambda match: match[1] or f"\\{match[0]}", text)


def _decode_escape(match: re.Match[str]) -> str:
    """Return the text for one backslash escape in a $'...' string."""
    code_point, hex_bytes, octal, character = match.groups()
    if character:
        return _ESCAPED_CHARACTERS.get(character, match[0])
    if not hex_bytes:
        return chr(int(octal, 8) if octal else int(code_point, 16))
    data = bytes(int(digits, 16) for digits in hex_bytes.split("\\x")[1:])
    try:
        return data.decode()
    except UnicodeError:  # Firefox writes a character's code point instead of its UTF-8 bytes
        return data.decode("latin-1")
