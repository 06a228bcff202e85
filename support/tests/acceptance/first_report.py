"""Extracts the commands, SQL and profile line that the README and the quickstart tell a user to type."""

from __future__ import annotations

import re
import textwrap

from holdfast.base.paths import project_dir

_TITLE = "\n## Test your own database\n"
_CODE = re.compile(r"^```(\w+)\n(.*?)^```$|((?:^ {4}[^\n]+\n)+)", re.DOTALL | re.MULTILINE)


def first_screen() -> list[str]:
    """Return the commands above the README's first section: the embedded run and the project's tests."""
    text = (project_dir() / "README.md").read_text(encoding="utf-8").partition("\n## ")[0]
    return [textwrap.dedent(commands).strip() for _, _, commands in _CODE.findall(text) if commands]


def embedded_run() -> str:
    """Return the README's command for a user without a cluster."""
    (command,) = (block for block in first_screen() if block.startswith("HOLDFAST_PLATFORM=embedded "))
    return command


def script(psql: str, namespace: str = "databases", more: str = "", kubeconfig: str = "") -> str:
    """Return the quickstart's steps up to the first failover as a Bash script. It needs `holdfast` on the PATH.

    Run it in an empty folder. `psql` is a command that runs SQL as the database's administrator, and `more` is appended
    to the profile. `holdfast test` uses `kubeconfig` if one is given.
    """
    page = (project_dir() / "support/docs/quickstart.md").read_text(encoding="utf-8")
    section = page.partition(_TITLE)[2].partition("\n## ")[0]
    lines = ["set -eo pipefail"]
    for language, text, commands in _CODE.findall(section):
        if language == "sql":
            lines.append(f"{psql} <<'END'\n{text}END")
        elif language == "yaml":
            lines.append(f"sed -i 's|account: .*|{text.strip()}|' holdfast.yaml\necho '{more}' >> holdfast.yaml")
        else:
            lines.append(textwrap.dedent(commands).replace("databases", namespace))
    whole = "\n".join(lines)
    return (
        whole.replace("\nholdfast test", f"\nHOLDFAST_KUBECONFIG={kubeconfig} holdfast test") if kubeconfig else whole
    )
