"""Reads from the configuration of nginx, Caddy or Apache httpd which paths it forwards, and to where."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase

from holdfast.discovery.virtual_hosts import DEFAULT, EXACT, NO_MATCH, Location, VirtualHost, select_locations
from holdfast.kube.routes import has_path_prefix, literal_prefix

_VARIABLE = re.compile(r"\{\$(\w+)(?::[^}]*)?\}|\$\{(\w+)\}|\$(\w+)")
# A quoted string, a comment, a word with placeholders such as ${name} or {host}, or a delimiter.
_WORD = re.compile(r""""[^"\n]*"|'[^'\n]*'|#.*|(?:\$?\{[\w.$:-]+\}|[^\s{};])+|[{};\n]""")
_NGINX_PASS = re.compile(r"\b(proxy|fastcgi|uwsgi|scgi|grpc)_pass\b")
_CADDY_PASS = re.compile(r"\b(reverse_proxy|php_fastcgi)\b")
_CADDY_ADDRESS = re.compile(r"(?:(https?)://)?([^:/]*)(?::(\d+))?")  # scheme, host and port
_APACHE_PASS = re.compile(r"""(?im)^[ \t]*ProxyPass[ \t]+"?(/[^\s"]*)"?[ \t]+"?([^\s"]+)""")
_APACHE_OTHER_PASS = re.compile(  # the forms that are recognised, but not followed
    r'(?im)^[ \t]*(ProxyPassMatch|ProxyPass(?=[ \t]+"?\w)|SetHandler(?=.*proxy:)'
    r"|RewriteRule(?=.*[\[,]P(?:roxy)?[,\]]))"
)
_APACHE_VIRTUAL_HOST = re.compile(r"(?is)<VirtualHost\s([^>]*)>(.*?)</VirtualHost>")
_MAX_DEPTH = 20  # of blocks; a file with more is not a proxy's configuration
_MAX_HOST_LENGTH = 253
_INCLUDES_FILE = "includes a file that may forward this page"
_CONDITIONAL = "forwards some requests by a condition, which may apply to this page"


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
    """Return the forwarding rules for requests to this host and port, or [] if no file has any.

    `host` is "" if it is not known. `variables` are the container's, which the proxy or its start script substitutes
    in the files.
    """
    files = [_expand(text, variables) for text in files]
    locations: list[Location] = []
    if any(map(_NGINX_PASS.search, files)):
        root = _Directive("", [])
        for text in files:
            root.children += _parse(text, terminator=";").children
        locations += select_locations(_nginx_servers(root, host, port), host, port)
    sites: list[VirtualHost] = []
    for text in filter(_CADDY_PASS.search, files):
        sites += _caddy_sites(_parse(text, terminator="\n"), host)
    if any(site.may_listen_on(port) for site in sites):
        sites.append(VirtualHost([], [str(port)], NO_MATCH))  # Caddy forwards nothing if no site matches the host
    locations += select_locations(sites, host, port)
    text = "\n".join(files)
    if _APACHE_PASS.search(text) or _APACHE_OTHER_PASS.search(text):
        locations += select_locations(_apache_virtual_hosts(text, host, port), host, port)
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


def _nginx_servers(root: _Directive, host: str, port: int) -> list[VirtualHost]:
    """Return the server blocks. Locations outside of any count for each that has an `include`."""
    servers: list[VirtualHost] = []
    for server in root.descendants():
        if server.name != "server" or not server.children:
            continue
        names = [name.lower() for name in server.arguments_of("server_name")]
        precedence = max((_nginx_precedence(name, host) for name in names), default=NO_MATCH)
        ports: list[str] = []
        for address, *options in [listen.arguments or ["80"] for listen in server.named("listen")] or [["80"]]:
            if not address.startswith(("127.", "localhost", "[::1]", "unix:")):
                ports.append(address.rpartition(":")[2])
                if ports[-1] == str(port) and {"default_server", "default"}.intersection(options):
                    precedence = max(precedence, DEFAULT)
        included = root.named("location") if _includes_file(server) else []
        locations = list(_nginx_locations(replace(server, children=[*server.children, *included]), root))
        has_unreadable_name = any(name.startswith("~") or "$" in name for name in names)
        servers.append(VirtualHost(locations, ports, precedence, has_unreadable_name))
    if root.named("location") and not any(server.may_listen_on(port) for server in servers):
        # The server block that includes them must be in the image.
        in_image = _Directive("server", [], root.named("location"))
        servers.append(VirtualHost(list(_nginx_locations(in_image, root)), [str(port)], DEFAULT))
    return servers


def _nginx_precedence(name: str, host: str) -> int:
    """Rank a `server_name`: first the exact name, then the longest like `*.example.org`, then those like `www.*`."""
    if host and name == host:
        return EXACT
    if name.startswith(("*.", ".")) and (host.endswith(name.removeprefix("*")) or name == f".{host}"):
        return DEFAULT + _MAX_HOST_LENGTH + len(name.removeprefix("*"))
    if name.endswith(".*") and host.startswith(name.removesuffix("*")):
        return DEFAULT + len(name)
    return NO_MATCH


def _includes_file(block: _Directive) -> bool:
    return any(not name.endswith("mime.types") for name in block.arguments_of("include"))


def _nginx_locations(server: _Directive, root: _Directive) -> Iterator[Location]:
    """Yield the locations of a server block. `root` is the whole configuration."""
    groups: dict[str, list[str]] = {}
    variables: dict[str, str] = {}
    for directive in root.descendants():
        if directive.name == "upstream" and directive.arguments:
            members = [member.arguments for member in directive.named("server") if member.arguments]
            groups[directive.arguments[0]] = [words[0] for words in members if {"backup", "down"}.isdisjoint(words[1:])]
        elif directive.name == "set" and len(directive.arguments) == 2:
            variables[directive.arguments[0].removeprefix("$")] = directive.arguments[1]

    def upstreams_of(block: _Directive) -> list[str]:
        local = {words[0].removeprefix("$"): words[-1] for child in block.named("set") if (words := child.arguments)}
        for child in block.children:
            if _NGINX_PASS.fullmatch(child.name) and child.arguments:
                target = _expand(child.arguments[0], variables | local)
                group = re.split(r"[/$]", target.rpartition("://")[2])[0]
                return groups.get(group, [target])
        return []

    blocks = [block for block in server.descendants() if block.name == "location" and block.arguments]
    if not any(block.arguments in (["/"], ["^~", "/"]) for block in blocks):
        # The server's own directives apply to requests that match no location.
        blocks.append(_Directive("location", ["/"], server.children))
    for block in blocks:
        if block.named("internal"):
            continue
        modifier, path = block.arguments[0], block.arguments[-1]
        upstreams = upstreams_of(block)
        for handler in _missing_file_handlers(block, blocks):
            upstreams = upstreams or upstreams_of(handler)
        doubt = ""
        if any(upstreams_of(condition) not in ([], upstreams) for condition in block.named("if")):
            doubt = _CONDITIONAL
        elif not upstreams and _includes_file(block):
            doubt = _INCLUDES_FILE
        elif not upstreams and any(child.name == "rewrite" for child in block.descendants()):
            doubt = "has a `rewrite`, which may lead this page to another location"
        if path.startswith("/") and not modifier.startswith("~"):
            replacement = _url_path("".join(block.arguments_of("proxy_pass")))
            yield Location(path, upstreams, modifier == "=", replacement, doubt)
        elif upstreams:
            for prefix in _literal_alternatives(path) or [""]:
                yield Location(prefix, upstreams, doubt=doubt)


def _missing_file_handlers(location: _Directive, locations: Sequence[_Directive]) -> Iterator[_Directive]:
    """Yield the blocks to which a location hands requests for missing files: an `if`, a named location or a script."""
    for condition in location.named("if"):
        if re.match(r"\(\s*!-[fe]\s", " ".join(condition.arguments)):
            yield condition
    fallbacks = (location.arguments_of("try_files") or location.arguments_of("index"))[-1:]
    fallbacks += [page.arguments[-1] for page in location.named("error_page") if {"404", "="} <= set(page.arguments)]
    for fallback in fallbacks:
        for other in locations:
            if other.arguments == [fallback] or (".php" in fallback and ".php" in other.arguments[-1]):
                yield other


def _literal_alternatives(regex: str) -> list[str]:
    """Return the prefixes that an expression such as `^/(api|v1)/` matches, or [] if it needs more than a prefix."""
    match = re.fullmatch(r"\^(/[\w/-]*)(?:\((?:\?:)?([\w/|-]+)\))?([\w/-]*)(?:\(?\.\*\)?|\((?:\?:)?/\|\$\))?\$?", regex)
    if not match:
        return []
    return [match[1] + alternative + match[3] for alternative in (match[2] or "").split("|")]


def _caddy_sites(root: _Directive, host: str) -> Iterator[VirtualHost]:
    """Yield a virtual host for each site address in a Caddyfile."""
    options: dict[str, str] = {}
    addresses: list[str] = []
    without_braces = _Directive("", [])  # the only site of a file needs none
    harmless_snippets = set()
    sites: list[tuple[list[str], _Directive]] = []
    for child in root.children:
        if not child.name:
            options = {option.name: "".join(option.arguments) for option in child.children}
        elif child.name.startswith(("(", "&(")):
            if not any(location.upstreams or location.doubt for location in _caddy_locations(child, "/", {})):
                harmless_snippets.add(child.name.strip("()"))
        elif re.match(r"localhost|[^@]*[.:$]", child.name):
            addresses += " ".join([child.name, *child.arguments]).replace(",", " ").split()
            if child.children:
                sites.append((addresses, child))
                addresses = []
        else:
            without_braces.children.append(child)
    if without_braces.children:
        sites.append((addresses or [":*"], without_braces))
    for addresses, site in sites:
        directives = [
            child for child in site.children if child.name != "import" or harmless_snippets.isdisjoint(child.arguments)
        ]
        locations = list(_caddy_locations(replace(site, children=directives), "/", {}))
        for address in addresses:
            yield _caddy_site(address.lower(), locations, host, options)


def _caddy_site(address: str, locations: Sequence[Location], host: str, options: Mapping[str, str]) -> VirtualHost:
    """Return the virtual host at a site address. Caddy prefers the exact name, then a wildcard, then no name."""
    match = _CADDY_ADDRESS.fullmatch(address)
    if not match or "$" in address:
        return VirtualHost(locations, ["*"], DEFAULT, has_unreadable_name=True)
    scheme, name, port = match.groups()
    default_port = options.get("http_port", "80") if scheme == "http" else options.get("https_port", "443")
    precedence = NO_MATCH
    if not name:
        precedence = DEFAULT
    elif name == host:
        precedence = EXACT
    elif name == f"*.{host.partition('.')[2]}":
        precedence = DEFAULT + 1
    return VirtualHost(locations, [port or default_port], precedence)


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
        if paths == [""] and any(_CADDY_PASS.fullmatch(each.name) for each in (child, *child.descendants())):
            yield Location(path, doubt=_CONDITIONAL)
        for prefix in paths:
            if _CADDY_PASS.fullmatch(child.name):
                yield Location(prefix, [*arguments, *child.arguments_of("to")])
            elif child.name == "file_server":
                yield Location(prefix)
            elif child.name in ("import", "invoke"):
                yield Location(prefix, doubt=f"has an `{child.name}` that may forward this page")
            else:
                for location in _caddy_locations(child, prefix, matchers):
                    yield replace(location, replacement="/") if child.name == "handle_path" else location


def _apache_virtual_hosts(text: str, host: str, port: int) -> list[VirtualHost]:
    """Return the VirtualHosts, which inherit the main server's rules, or the main server if none has this port."""
    main = _APACHE_VIRTUAL_HOST.sub("", text)
    virtual_hosts: list[VirtualHost] = []
    for addresses, body in _APACHE_VIRTUAL_HOST.findall(text):
        words = " ".join(re.findall(r"(?im)^[ \t]*Server(?:Name|Alias)[ \t]+(.*)", body)).lower().split()
        names = [word.strip('"').rpartition("://")[2].partition(":")[0] for word in words]
        locations = _apache_locations(f"{main}\n{body}")
        if re.search(r"(?im)^[ \t]*Include", body) and not any(location.path == "/" for location in locations):
            locations.append(Location("/", doubt=_INCLUDES_FILE))
        # Apache takes the first that matches, even if a later one has the exact name.
        precedence = DEFAULT + 1 if any(fnmatchcase(host, name) for name in names) else NO_MATCH
        ports = [address.strip('"').rpartition(":")[2] for address in addresses.split()]
        virtual_hosts.append(VirtualHost(locations, ports, precedence, any("$" in name for name in names)))
    if any(virtual_host.may_listen_on(port) for virtual_host in virtual_hosts):
        return virtual_hosts
    return [VirtualHost(_apache_locations(main), [str(port)], DEFAULT)]


def _apache_locations(text: str) -> list[Location]:
    """Return the ProxyPass rules that can apply. Apache uses the first that matches, and not the longest."""
    locations: list[Location] = []
    for path, target in _APACHE_PASS.findall(text):
        if not any(has_path_prefix(path, earlier.path) for earlier in locations):
            locations.append(Location(path, [] if target == "!" else [target], replacement=_url_path(target) or "/"))
    if other := _APACHE_OTHER_PASS.search(text):
        locations.append(Location("/", doubt=f"has a `{other[1]}` that may forward this page"))
    return locations
