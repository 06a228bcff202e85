"""Does what `holdfast discover` does, on a fake API server with the objects of a YAML file. `sizes` measures it."""

import sys
from pathlib import Path

import yaml

from holdfast.discovery.discover import discover
from support.tests.discovery.arrangements import NS
from support.tests.discovery.controllers import installed

if __name__ == "__main__":
    api = installed(yaml.load_all(Path(sys.argv[1]).read_text(encoding="utf-8"), yaml.CSafeLoader))
    discovery = discover(api.cluster(), NS, "test")
    print(*discovery.lines(), discovery.profile(), sep="\n")  # noqa: T201
