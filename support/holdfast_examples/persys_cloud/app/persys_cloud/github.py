"""A stub of GitHub, which offers the OAuth sign-in for one user and serves one Git repository."""

import asyncio
import hmac
import secrets
import subprocess
import tempfile
from collections import deque
from pathlib import Path
from urllib.parse import parse_qsl, urlencode

from ref_common.errors import ServiceError
from ref_common.pages import application
from ref_common.web import Service
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import FileResponse, JSONResponse, RedirectResponse, Response
from starlette.routing import Route

from persys_cloud.settings import GitHub
from persys_cloud.web import read_body

USER = {"id": 4711, "login": "octo-anna", "name": "Anna Octo"}
REPOSITORIES = [
    {"name": "repo", "full_name": "test/repo", "private": False},
    {"name": "diary", "full_name": "octo-anna/diary", "private": True},
]
BRANCHES = {"main": "localhost/persys-web:1", "blue": "localhost/persys-web:2"}  # each with the image of its service
_COMPOSE = """name: ${{WORKLOAD_ID}}
services:
  site:
    image: {image}
    ports: ["${{WEB_PORT}}:80"]
    labels: {{workloadId: "${{WORKLOAD_ID}}"}}
    network_mode: bridge
"""
_HISTORY_SIZE = 5000  # enough for the requests, codes and tokens of a whole run


def make_repository(folder: Path) -> None:
    """Create a bare Git repository with a Compose file on each branch, which can be cloned as static files."""

    def git(*args: str, text: str = "") -> str:
        """Run git in the repository with `text` on stdin, and return its output."""
        command = ["git", f"--git-dir={folder}", "-c", "user.name=Anna", "-c", "user.email=anna@example.org", *args]
        return subprocess.run(command, input=text, check=True, capture_output=True, text=True).stdout.strip()

    git("init", "--bare", "--initial-branch=main")
    for branch, image in BRANCHES.items():
        file = git("hash-object", "-w", "--stdin", text=_COMPOSE.format(image=image))
        tree = git("mktree", text=f"100644 blob {file}\tdocker-compose.yml\n")
        git("update-ref", f"refs/heads/{branch}", git("commit-tree", tree, "-m", "A site"))
    git("update-server-info")


class GitHubStub:
    """The request handlers of the GitHub stub. It records the requests, so that tests can count them."""

    def __init__(self, settings: GitHub, repository: Path) -> None:
        self._settings, self._repository = settings, repository
        self._codes, self._tokens = deque[str](maxlen=_HISTORY_SIZE), deque[str](maxlen=_HISTORY_SIZE)
        self._calls = deque[tuple[str, str]](maxlen=_HISTORY_SIZE)

    def routes(self) -> list[Route]:
        """Return the stub's routes.

        The path segment `{way}` identifies a clone. If it starts with slow-<milliseconds>-, the clone takes that long.
        """
        return [
            Route("/login/oauth/authorize", self.authorize),
            Route("/login/oauth/access_token", self.exchange, methods=["POST"]),
            Route("/user", self.user),
            Route("/user/repos", self.user),
            Route("/git/test/{repository}.git/{file:path}", self.file),
            Route("/git/{way}/test/repo.git/{file:path}", self.file),
            Route("/canary/{name}", self.canary),
            Route("/_calls", self.calls),
        ]

    def _record_request(self, request: Request) -> None:
        """Record a request's path and correlation ID."""
        self._calls.append((request.url.path, request.headers.get("x-correlation-id", "")))

    async def authorize(self, request: Request) -> Response:
        """Authorise the application without a prompt, and redirect to its callback with a code."""
        self._record_request(request)
        params = request.query_params
        if params.get("client_id") != self._settings.github_client_id or "redirect_uri" not in params:
            raise HTTPException(404)
        code = secrets.token_hex(10)  # as long as GitHub's
        self._codes.append(code)
        query = urlencode({"code": code, "state": params.get("state", "")})
        return RedirectResponse(f"{params['redirect_uri']}?{query}", 302)

    async def exchange(self, request: Request) -> Response:
        """Exchange a single-use code for an access token. Like GitHub, report errors with the status 200."""
        self._record_request(request)
        params = dict(parse_qsl((await read_body(request)).decode()))
        secret = self._settings.github_client_secret.get_secret_value()
        if not hmac.compare_digest(params.get("client_secret", "").encode(), secret.encode()):
            return JSONResponse({"error": "incorrect_client_credentials"})
        if params.get("code") not in self._codes:
            return JSONResponse({"error": "bad_verification_code"})
        self._codes.remove(params["code"])
        token = f"gho_{secrets.token_hex(18)}"  # as long as GitHub's
        self._tokens.append(token)
        return JSONResponse({"access_token": token, "token_type": "bearer", "scope": "repo,user"})

    async def user(self, request: Request) -> Response:
        """Return the token's user, or that user's repositories, depending on the path."""
        self._record_request(request)
        if request.headers.get("authorization", "").removeprefix("Bearer ") not in self._tokens:
            raise ServiceError(401, "bad_credentials", "The token is not known.")
        return JSONResponse(REPOSITORIES if request.url.path.endswith("repos") else USER)

    async def file(self, request: Request) -> Response:
        """Serve a file of the Git repository.

        Each clone requests info/refs first and once, so record and delay that.
        """
        name, marker_parts = request.path_params["file"], request.path_params.get("way", "").split("-")
        if name == "info/refs":
            self._record_request(request)
            if marker_parts[0] == "slow" and marker_parts[1:] and marker_parts[1].isdecimal():
                await asyncio.sleep(int(marker_parts[1]) / 1000)  # seconds
        file = (self._repository / name).resolve()
        if not (file.is_relative_to(self._repository) and file.is_file()):
            raise HTTPException(404)
        return FileResponse(file, media_type="text/plain")

    async def canary(self, request: Request) -> Response:
        """Record a request to a canary URL, which tests use to detect injected commands."""
        self._record_request(request)
        return JSONResponse({})

    async def calls(self, request: Request) -> Response:
        """List the paths of the recorded requests whose path or correlation ID contains the query parameter
        `about`.
        """
        about = request.query_params.get("about", "")
        return JSONResponse(
            {"calls": [path for path, correlation_id in self._calls if about in path or about in correlation_id]}
        )


def main() -> None:
    """Serve until SIGTERM."""
    settings = GitHub.load()
    service = Service(settings)
    with tempfile.TemporaryDirectory() as folder:
        repository = Path(folder).resolve()
        make_repository(repository)
        app = application(GitHubStub(settings, repository).routes())
        service.run((service.wrap(app), settings.port), host=settings.listen_address)


if __name__ == "__main__":
    main()
