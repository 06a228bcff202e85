"""holdfast's folders: what is shipped, the user's workspace, the build cache and the embedded cluster's state."""

from __future__ import annotations

import os
from functools import cache
from pathlib import Path

BEHAVE_CONFIG_FILES = ("behave.ini", ".behaverc", "setup.cfg", "tox.ini", "pyproject.toml")  # highest priority first
PROFILE_FILE = "holdfast.yaml"  # the default profile, which also marks the root of a workspace
_CLONE_FILES = ("support/holdfast/base/paths.py", "features/requirements", "steps")

_project_dir: Path | None = None
NO_SYSTEM = "suite"  # the system of a feature that is not in any system's folder


def cache_dir() -> Path:
    """Return the build cache folder: $HOLDFAST_CACHE, or else `holdfast` in the user's cache folder."""
    if configured := os.environ.get("HOLDFAST_CACHE"):
        return Path(configured).expanduser().absolute()
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "holdfast"


def state_dir() -> Path:
    """Return the folder for the embedded cluster's kubeconfig and disks: $HOLDFAST_STATE, or else the XDG default."""
    if configured := os.environ.get("HOLDFAST_STATE"):
        return Path(configured).expanduser().absolute()
    return Path(os.environ.get("XDG_DATA_HOME") or Path.home() / ".local/share") / "holdfast"


@cache
def package_dir() -> Path:
    """Return the folder of the `holdfast` package. Nothing is ever written there."""
    return Path(__file__).resolve().parents[1]


def examples_dir() -> Path:
    """Return the folder of the example systems and fixtures, which is installed next to the library."""
    return package_dir().with_name("holdfast_examples")


def default_example() -> str:
    """Return the name of the example system that commands use by default."""
    return (examples_dir() / "default.txt").read_text(encoding="utf-8").strip()


@cache
def is_checkout() -> bool:
    """Return whether holdfast runs from its source tree (an editable install) rather than from a wheel."""
    return not (package_dir() / "shipped").is_dir()


@cache
def clone_dir() -> Path | None:
    """Return holdfast's Git clone: the source of an editable install, or one that contains the cwd, or else None."""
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
    """Return the folder where behave runs and reports go: the nearest with a holdfast.yaml, the clone, or the cwd."""
    for folder, profile_file in _profile_locations(_project_dir or os.getcwd()):
        if os.path.isfile(profile_file):
            return folder
    return clone_dir() or Path.cwd()


@cache
def _profile_locations(start: Path | str) -> list[tuple[Path, str]]:
    """Return a folder and its parents, each with the path that a holdfast.yaml would have there."""
    return [(folder, str(folder / PROFILE_FILE)) for folder in (Path(start), *Path(start).parents)]


def resolved_source_file(file: str | Path) -> Path:
    """Return the real path of a feature or step file. It is cached, because every step is checked several times."""
    return _resolve(os.getcwd(), file)


@cache
def _resolve(folder: str, file: str | Path) -> Path:
    return Path(folder, file).resolve()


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
    """Return the feature folders that come with holdfast and with installed system plugins."""
    from importlib.metadata import entry_points  # slow to import

    plugin_folders = (point.load().features for point in entry_points(group="holdfast.systems"))
    return [shipped_dir() / "features", *(Path(folder).resolve() for folder in plugin_folders if folder)]


def feature_dirs() -> list[Path]:
    """Return all existing feature folders, without duplicates: the shipped ones, then the workspace's."""
    return [folder for folder in dict.fromkeys([*shipped_features(), workspace_dir() / "features"]) if folder.is_dir()]


def is_user_feature(feature_file: str | Path) -> bool:
    """Return whether a feature file is the user's rather than a shipped one."""
    path = os.path.abspath(feature_file) + os.sep
    return not any(path.startswith(os.path.join(folder, "")) for folder in shipped_features())


def is_trusted_shipped_file(file: Path) -> bool:
    """Return whether a file comes with holdfast, whose tests have checked it, and lies outside the workspace.

    In a clone the shipped files are the workspace's, so the user may have edited them.
    """
    return file.is_relative_to(shipped_dir() / "features") and workspace_dir() != shipped_dir()


def system_of(filename: str) -> str:
    """Return the system that a feature file belongs to: its top folder under `features`, or else its parent folder."""
    parts = Path(filename).parts[:-1]
    if "features" not in parts and not Path(filename).is_absolute():  # behave may have started inside features/
        parts = path_in_workspace(filename).parts[:-1]
    if "features" in parts:
        below = parts[len(parts) - parts[::-1].index("features") :]
        return below[0] if below else NO_SYSTEM
    return parts[-1] if parts else NO_SYSTEM
