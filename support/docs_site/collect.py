"""Collects the manual, the features and the examples' READMEs in one folder, from which Zensical builds the site.

python -m docs_site.collect FOLDER
"""

from __future__ import annotations

import json
import shutil
import sys
from pathlib import Path

from docs_site.links import rewrite_links
from holdfast.base.paths import shipped_dir
from holdfast.commands.docs import manual_dir, pages_by_name

ROOT = shipped_dir()
_OTHER_PAGES = ("features/**/*.md", "features/**/*.feature", "support/holdfast_*/**/README.md")
MORE_NAVIGATION = ("features/README.md", "features/glossary.md", "support/holdfast_examples/README.md")


def collect(folder: Path) -> None:
    """Write the site's settings and pages into `folder`."""
    site_paths = _site_paths()

    def published_path(path: str) -> str | None:
        # A link to a file that does not exist is left broken, so that the build fails.
        return site_paths.get(path) if (ROOT / path).exists() else f"{path}.md"

    shutil.rmtree(folder / "pages", ignore_errors=True)
    for path, site_path in site_paths.items():
        source, copy = ROOT / path, folder / "pages" / site_path
        copy.parent.mkdir(parents=True, exist_ok=True)
        if source.suffix == ".md":
            copy.write_text(rewrite_links(source.read_text("utf-8"), path, published_path), "utf-8")
        elif source.suffix == ".feature":
            copy.write_text(f"# {source.name}\n\n````gherkin\n{source.read_text('utf-8')}````\n", "utf-8")
        else:
            shutil.copy(source, copy)

    navigation = [page.relative_to(manual_dir()).as_posix() for page in pages_by_name().values()]
    settings = Path(__file__).with_name("zensical.toml").read_text("utf-8")
    (folder / "zensical.toml").write_text(f"{settings}nav = {json.dumps([*navigation, *MORE_NAVIGATION])}\n", "utf-8")


def _site_paths() -> dict[str, str]:
    """Return the path in the site of each published file, by its path in the repository."""
    paths = {}
    for file in manual_dir().rglob("*.*"):
        paths[file.relative_to(ROOT).as_posix()] = file.relative_to(manual_dir()).as_posix()
    for pattern in _OTHER_PAGES:
        for file in ROOT.glob(pattern):
            path = file.relative_to(ROOT)
            paths[path.as_posix()] = path.with_suffix(".md").as_posix()
    return paths


if __name__ == "__main__":
    collect(Path(sys.argv[1]))
