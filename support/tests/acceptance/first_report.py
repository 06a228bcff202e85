"""The way to a first report as the README has it: its commands, its SQL and its line of a profile, as one script."""

from __future__ import annotations

import re
import textwrap

from holdfast.base.paths import project_dir

_TITLE = "\n## Test your own database\n"
_CODE = re.compile(r"^```(\w+)\n(.*?)^```$|((?:^ {4}[^\n]+\n)+)", re.DOTALL | re.MULTILINE)


def first_screen() -> list[str]:
    """The commands above the README's first heading: the main job, then the project's tests."""
    text = (project_dir() / "README.md").read_text(encoding="utf-8").partition("\n## ")[0]
    return [commands.strip() for _, _, commands in _CODE.findall(text)]


def script(psql: str, namespace: str = "databases", more: str = "", kubeconfig: str = "") -> str:
    """What a user types, for Bash, ending at the first command that fails.

    `psql` runs SQL as an administrator of the database, `more` is a further line of the profile, and the run itself
    signs in with `kubeconfig`, where one is given.
    """
    section = (project_dir() / "README.md").read_text(encoding="utf-8").partition(_TITLE)[2].partition("\n## ")[0]
    lines = ["set -eo pipefail"]
    for language, text, commands in _CODE.findall(section):
        if language == "sql":
            lines.append(f"{psql} <<'END'\n{text}END")
        elif language == "yaml":
            lines.append(f"sed -i 's|account: .*|{text.strip()}|' orders.yaml\necho '{more}' >> orders.yaml")
        else:
            lines.append(textwrap.dedent(commands).replace("databases", namespace))
    whole = "\n".join(lines)
    return (
        whole.replace("\nholdfast test", f"\nHOLDFAST_KUBECONFIG={kubeconfig} holdfast test") if kubeconfig else whole
    )
