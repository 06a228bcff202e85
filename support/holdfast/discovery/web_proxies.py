"""Reads from the configuration of nginx, Caddy or Apache httpd which paths it forwards, and to where."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase

from holdfast.kube.routes import literal_prefix

_VARIABLE = re.compile(r"\{\$(\w+)(?::[^}]*)?\}|\$\{(\w+)\}|\$(\w+)")
# A quoted string, a comment, a word with placeholders such as ${name} or {host}, or a delimiter.
_WORD = re.compile(r""""[^"\n]*"|'[^'\n]*'|#.*|(?:\$?\{[\w.$:-]+\}|[^\s{};])+|[{};\n]""")
_NGINX_PASS = re.compile(r"\b(proxy|fastcgi|uwsgi|scgi|grpc)_pass\b")
_CADDY_PASS = re.compile(r"\b(reverse_proxy|php_fastcgi)\b")
_APACHE_PASS = re.compile(r"""(?im)^[ \t]*ProxyPass[ \t]+"?(/[^\s"]*)"?[ \t]+"?([^\s"]+)""")
_MAX_DEPTH = 20  # of blocks; a file with more is not a proxy's configuration


@dataclass(frozen=True, slots=True)
class Location:
    """A path prefix, and the addresses to which a proxy forwards it. There are none if the proxy serves it itself."""

    path: str  # empty if it is not known, as for most regular expressions
    upstreams: Sequence[str] = ()  # as `host:port` or as URLs
    is_exact: bool = False  # whether paths below `path` do not match
    replacement: str = ""  # what the proxy puts in place of `path`, if anything


@dataclass(slots=True)
class _Directive:
    name: str
    arguments: list[str]
    children: list[_Directive] = field(default_factory=list)

    def named(self, name: str) -> list[_Directive]:
        return [child for child in self.children if child.name == name]

    def arguments_of(self, name: str) -> list[str]:
        """Return the arguments of all children with this name."""
        arguments: list[str] = []
        for child in self.named(name):
            arguments += child.arguments
        return arguments

    def descendants(self) -> Iterator[_Directive]:
        for child in self.children:
            yield child
            yield from child.descendants()


def locations_in(files: Sequence[str], variables: Mapping[str, str], host: str, port: int) -> list[Location]:
    """Return the locations that apply to requests for this host on this port. It is empty if no file forwards any.

    `variables` are the container's, which the proxy or its start script substitutes in the files.
    """
    files = [_expand(text, variables) for text in files]
    locations: list[Location] = []
    if any(map(_NGINX_PASS.search, files)):
        root = _Directive("", [])
        for text in files:
            root.children += _parse(text, terminator=";").children
        locations += _nginx_locations(root, host, port)
    for text in files:
        if _CADDY_PASS.search(text):
            locations += _caddy_locations(_parse(text, terminator="\n"), "/", {})
        for path, target in _APACHE_PASS.findall(text):
            locations.append(Location(path, [] if target == "!" else [target], replacement=_url_path(target) or "/"))
    return locations


def _url_path(url: str) -> str:
    """Return the path of a URL that a proxy forwards to, or "" if it has none or that depends on variables."""
    match = re.fullmatch(r"\w+://[^/$]+(/[^$]*)", url)
    return match[1] if match else ""


def _expand(text: str, variables: Mapping[str, str]) -> str:
    return _VARIABLE.sub(lambda match: variables.get(match[1] or match[2] or match[3]) or match[0], text)


def _parse(text: str, terminator: str) -> _Directive:
    """Parse directives with blocks in braces. Text in another format gives meaningless directives, but no error."""
    stack = [_Directive("", [])]
    words: list[str] = []
    for word in _WORD.findall(text):
        if word not in ("{", "}", terminator):
            if word not in (";", "\n") and not word.startswith("#"):
                words.append(word.strip("\"'"))
            continue
        if words or word == "{":
            stack[-1].children.append(_Directive(words[0] if words else "", words[1:]))
        words = []
        if word == "{":
            stack.append(stack[-1].children[-1])
        elif word == "}" and len(stack) > 1:
            stack.pop()
        if len(stack) > _MAX_DEPTH:
            return _Directive("", [])
    return stack[0]


def _nginx_locations(root: _Directive, host: str, port: int) -> Iterator[Location]:
    """Yield the locations of the server block that takes the request, and those in files that it may include."""
    groups: dict[str, list[str]] = {}
    variables: dict[str, str] = {}
    for directive in root.descendants():
        if directive.name == "upstream" and directive.arguments:
            groups[directive.arguments[0]] = [
                server.arguments[0] for server in directive.named("server") if server.arguments
            ]
        elif directive.name == "set" and len(directive.arguments) == 2:
            variables[directive.arguments[0].removeprefix("$")] = directive.arguments[1]

    def upstreams_of(block: _Directive) -> list[str]:
        own = {words[0].removeprefix("$"): words[-1] for child in block.named("set") if (words := child.arguments)}
        for child in block.children:
            if _NGINX_PASS.fullmatch(child.name) and child.arguments:
                target = _expand(child.arguments[0], variables | own)
                group = re.split(r"[/$]", target.rpartition("://")[2])[0]
                return groups.get(group, [target])
        return []

    blocks = [*_nginx_server(root, host, port).descendants(), *root.named("location")]
    blocks = [block for block in blocks if block.name == "location" and block.arguments]
    for block in blocks:
        modifier, path = block.arguments[0], block.arguments[-1]
        upstreams = upstreams_of(block)
        # `try_files` hands a request for a missing file to a named location, or to a script such as /index.php.
        fallback = (block.arguments_of("try_files") or block.arguments_of("index") or [""])[-1]
        for other in blocks:
            is_script = ".php" in fallback and ".php" in other.arguments[-1]
            if not upstreams and (other.arguments == [fallback] or is_script):
                upstreams = upstreams_of(other)
        if block.named("internal"):
            continue
        if path.startswith("/") and not modifier.startswith("~"):
            yield Location(path, upstreams, modifier == "=", _url_path("".join(block.arguments_of("proxy_pass"))))
        elif upstreams:
            for prefix in _literal_alternatives(path) or [""]:
                yield Location(prefix, upstreams)


def _literal_alternatives(regex: str) -> list[str]:
    """Return the prefixes that an expression such as `^/(api|v1)/` matches, or [] if it needs more than a prefix."""
    match = re.fullmatch(r"\^(/[\w/-]*)(?:\((?:\?:)?([\w/|-]+)\))?([\w/-]*)(?:\(?\.\*\)?|\((?:\?:)?/\|\$\))?\$?", regex)
    if not match:
        return []
    return [match[1] + alternative + match[3] for alternative in (match[2] or "").split("|")]


def _nginx_server(root: _Directive, host: str, port: int) -> _Directive:
    """Return the server block that takes requests for this host on this port."""

    def rank(server: _Directive) -> tuple[bool, ...]:
        listen = server.arguments_of("listen") or ["80"]
        has_port = any(word.rpartition(":")[2] == str(port) for word in listen)
        has_host = any(fnmatchcase(host, name) for name in server.arguments_of("server_name"))
        forwards = any(_NGINX_PASS.fullmatch(directive.name) for directive in server.descendants())
        return has_port, has_host, forwards, "default_server" in listen

    servers = [directive for directive in root.descendants() if directive.name == "server" and directive.children]
    return max(servers, key=rank, default=_Directive("", []))


def _caddy_locations(block: _Directive, path: str, matchers: Mapping[str, Sequence[str]]) -> Iterator[Location]:
    """Yield the locations in a block of a Caddyfile that applies to `path`. `matchers` has named matchers' paths."""
    matchers = dict(matchers)
    for child in block.children:
        if child.name.startswith("@"):
            matchers[child.name] = (
                child.arguments[1:] if child.arguments[:1] == ["path"] else child.arguments_of("path")
            )
    for child in block.children:
        matcher, arguments = "", child.arguments
        if arguments and arguments[0][:1] in ("/", "@", "*"):
            matcher, *arguments = arguments
        paths = [path]
        if matcher.startswith("@"):
            paths = [literal_prefix(glob) for glob in matchers.get(matcher, ()) if glob.startswith("/")] or [""]
        elif matcher.startswith("/"):
            paths = [literal_prefix(matcher)]
        for prefix in paths:
            if _CADDY_PASS.fullmatch(child.name):
                yield Location(prefix, [*arguments, *child.arguments_of("to")])
            elif child.name == "file_server":
                yield Location(prefix)
            else:
                for location in _caddy_locations(child, prefix, matchers):
                    yield replace(location, replacement="/") if child.name == "handle_path" else location
