"""holdfast's folders: what is shipped, the user's workspace, the build cache and the embedded cluster's state."""

from __future__ import annotations

import os
from pathlib import Path

PROFILE_FILE = "holdfast.yaml"  # the default profile, which also marks the root of a workspace


def cache_dir() -> Path:
    """Folder of everything that can be built again: $HOLDFAST_CACHE, else `holdfast` in the user's cache folder."""
    own = os.environ.get("HOLDFAST_CACHE")
    return (
        Path(own).expanduser().absolute()
        if own
        else Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "holdfast"
    )


def state_dir() -> Path:
    """Folder of the embedded cluster (kubeconfig, disks): $HOLDFAST_STATE, else `holdfast` in the user's data."""
    own = os.environ.get("HOLDFAST_STATE")
    return (
        Path(own).expanduser().absolute()
        if own
        else Path(os.environ.get("XDG_DATA_HOME") or Path.home() / ".local/share") / "holdfast"
    )


def package_dir() -> Path:
    """The folder of the package `holdfast`. Nothing is ever written there."""
    return Path(__file__).resolve().parents[1]


def examples_dir() -> Path:
    """The folder of the example systems and set-ups, which is installed beside the library."""
    return package_dir().with_name("holdfast_examples")


def default_example() -> str:
    """The example system that a command uses when nothing names one."""
    return (examples_dir() / "default.txt").read_text(encoding="utf-8").strip()


def is_checkout() -> bool:
    """Whether holdfast runs from its source tree (an editable install) rather than from a wheel."""
    return not (package_dir() / "shipped").is_dir()


def shipped_dir() -> Path:
    """The folder that holds the shipped `features/`, `steps/` and the renderer's settings in `reports/`."""
    return package_dir().parents[1] if is_checkout() else package_dir() / "shipped"


def workspace_dir() -> Path:
    """Where behave runs and reports go: the nearest folder with a holdfast.yaml, else the checkout or the cwd."""
    here = Path.cwd()
    marked = (folder for folder in (here, *here.parents) if os.path.isfile(folder / PROFILE_FILE))
    return next(marked, shipped_dir() if is_checkout() else here)


def shipped_and_own(name: str) -> list[Path]:
    """The shipped folder of this name and the workspace's, if they exist; in the checkout they are the same."""
    return [home / name for home in dict.fromkeys((shipped_dir(), workspace_dir())) if (home / name).is_dir()]


def is_own(feature_file: str | Path) -> bool:
    """Whether a feature is the user's rather than a shipped one."""
    return not Path(os.path.abspath(feature_file)).is_relative_to(shipped_dir() / "features")


project_dir = shipped_dir  # its name in release 0.1
