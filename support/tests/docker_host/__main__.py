"""The command line: `python -m support.tests.docker_host up` and `down`."""

from __future__ import annotations

import argparse
import shlex
import sys

from holdfast.base.errors import Refusal
from holdfast.programs.commands import CommandFailed

from . import host


def main() -> None:
    """Run the command. `up` prints the test user's environment variables on stdout."""
    parser = argparse.ArgumentParser(prog="python -m support.tests.docker_host", description="The Docker test host.")
    parser.add_argument("command", choices=["up", "down"])
    parser.add_argument("--without-kind", action="store_true", help="build neither the node image nor Traefik's")
    arguments = parser.parse_args()
    try:
        if arguments.command == "down":
            host.down()
            return
        user = host.up(with_kind=not arguments.without_kind)
    except Refusal as refusal:
        sys.exit(str(refusal))
    except CommandFailed as failed:
        sys.exit(f"{failed.output}\n{failed}")
    for name, value in user.environment.items():
        sys.stdout.write(f"{name}={shlex.quote(value)}\n")


if __name__ == "__main__":
    main()
