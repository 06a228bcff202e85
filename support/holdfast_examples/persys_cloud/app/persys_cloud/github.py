"""A stand-in for GitHub: signs one person in as GitHub does, and serves one repository."""

import asyncio
import hmac
import secrets
import subprocess
import tempfile
from collections import deque
from pathlib import Path
from urllib.parse import parse_qsl, urlencode

from ref_common.errors import Refusal
from ref_common.pages import application
from ref_common.web import Service
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import FileResponse, JSONResponse, RedirectResponse, Response
from starlette.routing import Route

from persys_cloud.settings import GitHub
from persys_cloud.web import body_of

USER = {"id": 4711, "login": "octo-anna", "name": "Anna Octo"}
REPOSITORIES = [
    {"name": "repo", "full_name": "test/repo", "private": False},
    {"name": "diary", "full_name": "octo-anna/diary", "private": True},
]
BRANCHES = {"main": "localhost/persys-web:1", "blue": "localhost/persys-web:2"}  # each with the image of its service
_COMPOSE = 'services:\n  site:\n    image: {image}\n    ports: ["${{WEB_PORT}}:80"]\n'
_REMEMBERED = 5000  # calls, codes and tokens: those of a whole run


def make_repository(folder: Path) -> None:
    """A bare repository that can be cloned from its files."""

    def git(*words: str, text: str = "") -> str:
        command = ["git", f"--git-dir={folder}", "-c", "user.name=Anna", "-c", "user.email=anna@example.org", *words]
        return subprocess.run(command, input=text, check=True, capture_output=True, text=True).stdout.strip()

    git("init", "--bare", "--initial-branch=main")
    for branch, image in BRANCHES.items():
        file = git("hash-object", "-w", "--stdin", text=_COMPOSE.format(image=image))
        tree = git("mktree", text=f"100644 blob {file}\tcompose.yaml\n")
        git("update-ref", f"refs/heads/{branch}", git("commit-tree", tree, "-m", "A site"))
    git("update-server-info")


class StandIn:
    """Its pages. It remembers who has asked for which, so that tests can count."""

    def __init__(self, settings: GitHub, repository: Path) -> None:
        self._settings, self._repository = settings, repository
        self._codes, self._tokens = deque[str](maxlen=_REMEMBERED), deque[str](maxlen=_REMEMBERED)
        self._calls = deque[tuple[str, str]](maxlen=_REMEMBERED)

    def routes(self) -> list[Route]:
        """`way` tells clones apart; one that begins with slow-<milliseconds>- takes so long."""
        return [
            Route("/login/oauth/authorize", self.authorize),
            Route("/login/oauth/access_token", self.exchange, methods=["POST"]),
            Route("/user", self.user),
            Route("/user/repos", self.user),
            Route("/git/test/repo.git/{file:path}", self.file),
            Route("/git/{way}/test/repo.git/{file:path}", self.file),
            Route("/canary/{name}", self.canary),
            Route("/_calls", self.calls),
        ]

    def _note(self, request: Request) -> None:
        self._calls.append((request.url.path, request.headers.get("x-correlation-id", "")))

    async def authorize(self, request: Request) -> Response:
        """The person agrees, and is sent back with a code."""
        self._note(request)
        asked = request.query_params
        if asked.get("client_id") != self._settings.github_client_id or "redirect_uri" not in asked:
            raise HTTPException(404)
        self._codes.append(code := secrets.token_hex(10))  # as long as GitHub's
        return RedirectResponse(
            f"{asked['redirect_uri']}?{urlencode({'code': code, 'state': asked.get('state', '')})}", 302
        )

    async def exchange(self, request: Request) -> Response:
        """A token for a code, once. GitHub tells of mistakes with the status 200."""
        self._note(request)
        asked = dict(parse_qsl((await body_of(request)).decode()))
        secret = self._settings.github_client_secret.get_secret_value()
        if not hmac.compare_digest(asked.get("client_secret", "").encode(), secret.encode()):
            return JSONResponse({"error": "incorrect_client_credentials"})
        if asked.get("code") not in self._codes:
            return JSONResponse({"error": "bad_verification_code"})
        self._codes.remove(asked["code"])
        self._tokens.append(token := f"gho_{secrets.token_hex(18)}")  # as long as GitHub's
        return JSONResponse({"access_token": token, "token_type": "bearer", "scope": "repo,user"})

    async def user(self, request: Request) -> Response:
        """Whose token it is, or the repositories of that person."""
        self._note(request)
        if request.headers.get("authorization", "").removeprefix("Bearer ") not in self._tokens:
            raise Refusal(401, "bad_credentials", "The token is not known.")
        return JSONResponse(REPOSITORIES if request.url.path.endswith("repos") else USER)

    async def file(self, request: Request) -> Response:
        """One file of the repository. Each clone asks for the list of branches once, and first."""
        name, way = request.path_params["file"], request.path_params.get("way", "").split("-")
        if name == "info/refs":
            self._note(request)
            if way[0] == "slow" and way[1:] and way[1].isdecimal():
                await asyncio.sleep(int(way[1]) / 1000)  # seconds
        file = (self._repository / name).resolve()
        if not (file.is_relative_to(self._repository) and file.is_file()):
            raise HTTPException(404)
        return FileResponse(file, media_type="text/plain")

    async def canary(self, request: Request) -> Response:
        """Nobody has a reason to ask for this."""
        self._note(request)
        return JSONResponse({})

    async def calls(self, request: Request) -> Response:
        """The paths of all calls that have the text `about` in their path or in their correlation id."""
        about = request.query_params.get("about", "")
        return JSONResponse({"calls": [path for path, purpose in self._calls if about in path or about in purpose]})


def main() -> None:
    """Serve until SIGTERM."""
    settings = GitHub.load()
    service = Service(settings)
    with tempfile.TemporaryDirectory() as folder:
        make_repository(repository := Path(folder).resolve())
        pages = application(StandIn(settings, repository).routes())
        service.run((service.wrap(pages), settings.port), host=settings.listen_address)


if __name__ == "__main__":
    main()
