"""holdfast's folders: what is shipped, the user's workspace, the build cache and the embedded cluster's state."""

from __future__ import annotations

import os
from functools import cache
from pathlib import Path

BEHAVE_CONFIG_FILES = ("behave.ini", ".behaverc", "setup.cfg", "tox.ini", "pyproject.toml")  # highest priority first
PROFILE_FILE = "holdfast.yaml"  # the default profile, which also marks the root of a workspace
_CLONE_FILES = ("support/holdfast/base/paths.py", "features/requirements", "steps")

_project_dir: Path | None = None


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


@cache
def package_dir() -> Path:
    """The folder of the package `holdfast`. Nothing is ever written there."""
    return Path(__file__).resolve().parents[1]


def examples_dir() -> Path:
    """The folder of the example systems and set-ups, which is installed beside the library."""
    return package_dir().with_name("holdfast_examples")


def default_example() -> str:
    """The example system that a command uses when nothing names one."""
    return (examples_dir() / "default.txt").read_text(encoding="utf-8").strip()


@cache
def is_checkout() -> bool:
    """Whether holdfast runs from its source tree (an editable install) rather than from a wheel."""
    return not (package_dir() / "shipped").is_dir()


@cache
def clone_dir() -> Path | None:
    """Return the clone of holdfast that is in use: the source of an editable install, or the one we were started in."""
    if is_checkout():
        return package_dir().parents[1]
    here = Path.cwd()
    for folder in (here, *here.parents):
        if all(os.path.exists(folder / name) for name in _CLONE_FILES):
            return folder
    return None


@cache
def shipped_dir() -> Path:
    """Return the folder with the shipped `features/`, `steps/` and the renderer's settings in `reports/`.

    In a clone, its files take the place of the wheel's copies. Otherwise every feature and step would exist twice.
    """
    return clone_dir() or package_dir() / "shipped"


def workspace_dir() -> Path:
    """Where behave runs and reports go: the nearest folder with a holdfast.yaml, else the clone or the cwd."""
    here = _project_dir or Path.cwd()
    marked = (folder for folder in (here, *here.parents) if os.path.isfile(folder / PROFILE_FILE))
    return next(marked, clone_dir() or Path.cwd())


def path_in_workspace(path: str | Path) -> Path:
    """Return a path relative to the workspace, or unchanged if it lies outside."""
    absolute, workspace = Path(os.path.abspath(path)), workspace_dir()
    return absolute.relative_to(workspace) if absolute.is_relative_to(workspace) else Path(path)


def use_workspace_of(project: Path | None) -> None:
    """Search for the workspace from this folder, wherever behave starts or a hook moves. None restores the default."""
    global _project_dir
    _project_dir = project.resolve() if project else None


@cache
def shipped_features() -> list[Path]:
    """The folders of features that come with holdfast, and with the packages that add a system."""
    from importlib.metadata import entry_points  # slow to import

    added = (point.load().features for point in entry_points(group="holdfast.systems"))
    return [shipped_dir() / "features", *(Path(folder).resolve() for folder in added if folder)]


def feature_dirs() -> list[Path]:
    """The shipped folders of features and the workspace's, if it has one; in the checkout that is a shipped one."""
    return [one for one in dict.fromkeys([*shipped_features(), workspace_dir() / "features"]) if one.is_dir()]


def is_own(feature_file: str | Path) -> bool:
    """Whether a feature is the user's rather than a shipped one."""
    return not any(map(Path(os.path.abspath(feature_file)).is_relative_to, shipped_features()))


project_dir = shipped_dir  # its name in release 0.1
