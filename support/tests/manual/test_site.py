"""The site builds strictly, and a reader can navigate and search it in a browser."""

import subprocess
import sys
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import pytest

from docs_site import collect
from docs_site.links import rewrite_links
from holdfast.commands import docs
from support.tests import screenshot
from support.tests.marks import marks_tests

# The search dialog is in a shadow DOM.
SEARCH = "[...document.body.children].find(child => child.shadowRoot)?.shadowRoot"


def build(folder):
    collect.collect(folder)
    command = [sys.executable, "-m", "zensical", "build", "--strict", "--config-file", folder / "zensical.toml"]
    return subprocess.run(command, capture_output=True, text=True, check=False)


@pytest.fixture(scope="module")
@marks_tests("servers")
def site_url(tmp_path_factory):
    folder = tmp_path_factory.mktemp("site")
    built = build(folder)
    assert built.returncode == 0, built.stderr
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=folder / "site")) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_a_search_finds_a_page_and_the_site_loads_nothing_from_elsewhere(site_url):
    with screenshot.new_page() as page:
        page.visit(f"{site_url}/index.html")
        page.wait_for(f"!!{SEARCH}?.querySelector('input')")
        page.evaluate("document.querySelector('.md-search__button').click()")
        page.evaluate(
            f"const field = {SEARCH}.querySelector('input'); field.value = 'k3d';"
            "field.dispatchEvent(new Event('input', {bubbles: true}))"
        )
        page.wait_for(f'!!{SEARCH}.querySelector(\'a[href*="set-up.html"][href*="#use-kind-or-k3d"]\')')
        assert [url for url in page.requests if not url.startswith((site_url, "data:", "blob:"))] == []


def test_a_reader_gets_from_the_feature_index_to_a_scenario(site_url):
    with screenshot.new_page() as page:
        page.visit(f"{site_url}/features/index.html")
        page.evaluate("document.querySelector('article a[href$=\"web/lost_pods.html\"]').click()")
        page.wait_for("document.body.innerText.includes('When a pod of the website is killed without warning')")


def test_a_wait_in_the_browser_continues_on_the_next_page(site_url):
    # On the first page the promise never resolves, so the navigation always interrupts this script.
    script = "location.search === '?next' || new Promise(() => { location.search = '?next' })"
    with screenshot.new_page() as page:
        page.visit(f"{site_url}/index.html")
        page.wait_for(script)
        assert page.evaluate("location.search") == "?next"


@pytest.mark.process
@pytest.mark.parametrize("target", ["../../features/README.md", "gone.md", "../../features/gone.feature", "#gone"])
def test_only_a_broken_link_fails_the_build(target, tmp_path, monkeypatch):
    for page in ("support/docs/index.md", *collect.MORE_NAVIGATION):
        (tmp_path / page).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / page).write_text("# A page\n")
    (tmp_path / "support/docs/index.md").write_text(f"# Home\n\n[A link]({target})\n")
    monkeypatch.setattr(collect, "ROOT", tmp_path)
    monkeypatch.setattr(docs, "shipped_dir", lambda: tmp_path)
    built = build(tmp_path / "manual")
    is_broken = "gone" in target
    assert (built.returncode != 0, "does not exist" in built.stderr) == (is_broken, is_broken), built.stderr


def test_links_follow_the_files_and_code_stays_as_it_is():
    published = {"a/page.md": "manual/page.md", "b/other.md": "manual/deep/other.md", "a/cat.png": "cat.png"}
    code = "`[x](../b/other.md)`\n```text\n[x](../b/other.md)\n```\n[y](https://example.org/a.md)\n"
    page = f"[`Other`\npage](../b/other.md#top) ![Cat](cat.png) [A test](../tests/test.py)\n{code}"
    expected = f"[`Other`\npage](deep/other.md#top) ![Cat](../cat.png) A test\n{code}"
    assert rewrite_links(page, "a/page.md", published.get) == expected
