"""The user without root who runs the tests, with a Docker client in the home folder."""

from __future__ import annotations

import pwd
from dataclasses import dataclass
from pathlib import Path

from holdfast.programs.commands import run

from .daemon.programs import BUILDX, CLIENT, COMPOSE, docker_files
from .layout import SOCKET, USER


@dataclass(frozen=True)
class User:
    """A system user who may use the daemon."""

    name: str
    uid: int
    gid: int
    home: Path

    @property
    def environment(self) -> dict[str, str]:
        """The variables with which this user's `docker` finds its plugins and the daemon, even if HOME is changed."""
        return {
            "HOME": str(self.home),
            "PATH": f"{self.home}/bin:/usr/bin:/bin",
            "DOCKER_HOST": f"unix://{SOCKET}",
            "DOCKER_CONFIG": str(self.home / ".docker"),
        }

    def command(self, *arguments: str | Path) -> list[str]:
        """Return a command that runs a program as this user. It may start with more variables, as for `env`."""
        become_user = ["setpriv", f"--reuid={self.uid}", f"--regid={self.gid}", "--clear-groups"]
        variables = [f"{name}={value}" for name, value in self.environment.items()]
        return [*become_user, "env", f"USER={self.name}", *variables, *map(str, arguments)]


def create() -> User:
    """Create the user if it is missing, and give it the client, buildx and Compose."""
    try:
        pwd.getpwnam(USER)
    except KeyError:
        run(["useradd", "--system", "--user-group", "--create-home", "--shell=/bin/bash", USER])
    entry = pwd.getpwnam(USER)
    user = User(USER, entry.pw_uid, entry.pw_gid, Path(entry.pw_dir))
    owner = [f"--owner={user.uid}", f"--group={user.gid}"]
    plugins = user.home / ".docker" / "cli-plugins"
    run(["install", *owner, "--directory", user.home / "bin", plugins.parent, plugins])
    run(["install", *owner, "--compare", docker_files() / CLIENT, user.home / "bin"])
    run(["install", *owner, "--compare", docker_files() / BUILDX, docker_files() / COMPOSE, plugins])
    return user
