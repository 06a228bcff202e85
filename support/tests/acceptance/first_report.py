"""Extracts the commands, SQL and profile line that the README and the manual tell a user to type."""

from __future__ import annotations

from support.tests.manual.pages import DOCS, README, Block, blocks_of, commands_of

_SET_UP = DOCS / "set-up.md"
_STORES = DOCS / "stores.md"


def first_screen() -> list[str]:
    """Return the commands above the README's first section: the first run and the project's tests."""
    first_section = _section_lines(README.read_text(encoding="utf-8"))[0][0]
    blocks = [block for block in blocks_of(README) if block.line < first_section]
    return [command.text for block in blocks for command in commands_of(block)]


def first_run() -> str:
    """Return the README's command for a user without a cluster."""
    (command,) = (command for command in first_screen() if command.startswith("HOLDFAST_PLATFORM=auto "))
    return command


def script(psql: str, namespace: str = "databases", more: str = "", kubeconfig: str = "") -> str:
    """Return the manual's steps to a PostgreSQL failover as a Bash script. It needs `holdfast` on the PATH.

    Run it in an empty folder. `psql` is a command that runs SQL as the database's administrator, and `more` is appended
    to the profile. `holdfast test` uses `kubeconfig` if one is given.
    """
    lines = ["set -eo pipefail"]
    for block in _blocks_of_postgres_section():
        if block.language == "sql":
            lines.append(f"{psql} <<'END'\n{block.text}END")
        elif block.language == "yaml":
            lines.append(f"sed -i 's|account: .*|{block.text.strip()}|' holdfast.yaml")
            lines.append(f"echo '{more}' >> holdfast.yaml")
        for command in commands_of(block):
            text = command.text.replace("databases", namespace)
            if text.startswith("holdfast profile check"):
                lines.append(_set_up_command("holdfast kubectl label namespace shop ").replace("shop", namespace))
            if text.startswith("holdfast test"):
                lines.append(_set_up_command("holdfast rights | "))
                if kubeconfig:
                    text = f"HOLDFAST_KUBECONFIG={kubeconfig} {text}"
            lines.append(text)
    return "\n".join(lines)


def _blocks_of_postgres_section() -> list[Block]:
    """Return the code blocks under the heading "PostgreSQL" of the page on stores."""
    sections = _section_lines(_STORES.read_text(encoding="utf-8"))
    blocks = []
    for block in blocks_of(_STORES):
        titles_above = [title for line, title in sections if line < block.line]
        if titles_above[-1:] == ["PostgreSQL"]:
            blocks.append(block)
    return blocks


def _set_up_command(start: str) -> str:
    """Return the first command of the set-up page that begins with this text."""
    commands = [command.text for block in blocks_of(_SET_UP) for command in commands_of(block)]
    return next(command for command in commands if command.startswith(start))


def _section_lines(markdown: str) -> list[tuple[int, str]]:
    """Return the line number and the title of each second-level heading."""
    numbered_lines = enumerate(markdown.splitlines(), start=1)
    return [(number, line.removeprefix("## ")) for number, line in numbered_lines if line.startswith("## ")]
