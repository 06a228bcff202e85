"""Opens a report in a real browser, without a window: for the manual's pictures and for the tests of the report.

python -m support.tests.screenshot reports/latest/index.html picture.png ["name of a scenario"]
"""

from __future__ import annotations

import base64
import json
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import httpx
import websocket
from hamcrest import is_

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.waiting import eventually
from support.tests.patience import HUNG_S

_BROWSERS = ("chromium", "chromium-browser", "google-chrome")
# Nothing but the page: no account, no updates, no fonts or lists from the network.
_FLAGS = (
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--hide-scrollbars",
    "--remote-debugging-port=0",
    "--remote-allow-origins=*",
)
_COLOURS = "prefers-color-scheme"
_KEY_CODES = {"Tab": 9, "Enter": 13, " ": 32, "ArrowDown": 40}
_KEY_TEXTS = {"Enter": "\r", " ": " "}
_CONTROL = 2  # the bit of the Ctrl key
_BODIES = "[document, ...[...document.querySelectorAll('iframe')].map(f => f.contentDocument)].map(d => d.body)"
# The DevTools errors for a script that was running, or about to run, while the browser replaced the document.
_NAVIGATION_ERRORS = (
    "Inspected target navigated or closed",
    "Execution context was destroyed",
    "Cannot find default execution context",
)


class NavigationError(RuntimeError):
    """The browser loaded another document before a command finished."""


class Page:
    """A page in the browser, driven by the DevTools protocol."""

    def __init__(self, address: str) -> None:
        self._socket = websocket.create_connection(address, timeout=HUNG_S, skip_utf8_validation=True)
        self._number = 0
        self.requests: list[str] = []  # every address that the page asked for
        for domain in ("Page", "Network", "Runtime"):
            self._command(f"{domain}.enable")

    def open(self, file: Path, place: str = "", *, width: int = 1280, height: int = 1600, mobile: bool = False) -> None:
        """Load a report at the URL fragment `place`, and wait until it has rendered."""
        self.visit(f"{file.absolute().as_uri()}{place}", width=width, height=height, mobile=mobile)
        self.wait_for("document.querySelector('#app') && document.querySelector('#app').textContent.length > 50")

    def visit(self, url: str, *, width: int = 1280, height: int = 1600, mobile: bool = False) -> None:
        """Load any page in a window of this size. A `mobile` browser shrinks a page that has no viewport tag."""
        size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": mobile}
        self._command("Emulation.setDeviceMetricsOverride", **size)
        self._command("Page.navigate", url=url)
        self.wait_for("document.readyState === 'complete'")

    def evaluate(self, script: str) -> Any:
        """The value of a JavaScript expression."""
        response = self._command("Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True)
        return response.get("result", {}).get("value")

    def wait_for(self, script: str) -> None:
        """Wait until a JavaScript expression is true, also if the browser loads another document meanwhile."""
        reason = f"the page never had: {script}"
        eventually(lambda _: bool(self.evaluate(script)), is_(True), HUNG_S, reason, retrying=(NavigationError,))

    def text(self) -> str:
        """Return the visible text, including iframes such as a scenario's description."""
        return str(self.evaluate(f"{_BODIES}.map(body => body.innerText).join('\\n')"))

    def wait_for_image(self, name: str) -> None:
        shown = f"i => i.alt === {json.dumps(name)} && i.naturalWidth > 0"
        self.wait_for(f"{_BODIES}.some(body => [...body.querySelectorAll('img')].some({shown}))")

    def click(self, text: str) -> None:
        """Wait for the innermost element with exactly this text, and click it."""
        wanted = json.dumps(text)
        element = (
            "[...document.querySelectorAll('#app *, #first *, #to-first')]"
            f".filter(e => e.innerText && e.innerText.trim() === {wanted}).pop()"
        )
        self.wait_for(f"!!({element})")
        self.evaluate(f"({element}).click()")

    def click_with_mouse(self, selector: str) -> None:
        """Click the first element that a CSS selector matches as a user does, who may also select and copy."""
        element = f"document.querySelector({json.dumps(selector)})"
        self.evaluate(f"{element}.scrollIntoView({{block: 'center'}})")
        box = self.evaluate(f"{element}.getClientRects()[0].toJSON()")
        position = {"x": box["x"] + box["width"] / 2, "y": box["y"] + box["height"] / 2}
        for event in ("mousePressed", "mouseReleased"):
            self._command("Input.dispatchMouseEvent", type=event, button="left", clickCount=1, **position)

    def press(self, key: str, *, control: bool = False) -> None:
        """Press a letter, or one of `_KEY_CODES`."""
        code = _KEY_CODES.get(key) or ord(key.upper())
        event = {"key": key, "windowsVirtualKeyCode": code, "modifiers": _CONTROL if control else 0}
        self._command("Input.dispatchKeyEvent", type="keyDown", text=_KEY_TEXTS.get(key, ""), **event)
        self._command("Input.dispatchKeyEvent", type="keyUp", **event)

    def type(self, text: str) -> None:
        """Type into the field that has the focus."""
        self._command("Input.insertText", text=text)

    def paste(self) -> str:
        """Return what Ctrl+V puts into an empty field of the first page."""
        self.evaluate(
            "(field = document.querySelector('#first').appendChild(document.createElement('textarea'))).focus()"
        )
        self.press("v", control=True)
        return str(self.evaluate("field.remove(), field.value"))

    def picture(self) -> bytes:
        """A PNG of what is visible."""
        return base64.b64decode(self._command("Page.captureScreenshot", format="png")["data"])

    def imitate(self, media: str = "screen", colours: str = "light") -> None:
        """Shows the page as on a screen or in print, with a light or a dark theme."""
        self._command("Emulation.setEmulatedMedia", media=media, features=[{"name": _COLOURS, "value": colours}])

    def pdf(self) -> bytes:
        """The page printed on A4."""
        return base64.b64decode(self._command("Page.printToPDF", paperWidth=8.27, paperHeight=11.69)["data"])

    def close(self) -> None:
        self._socket.close()

    def _command(self, method: str, **parameters: Any) -> dict[str, Any]:
        self._number += 1
        self._socket.send(json.dumps({"id": self._number, "method": method, "params": parameters}))
        while True:
            message = json.loads(self._socket.recv())
            if message.get("method") == "Network.requestWillBeSent":
                self.requests.append(message["params"]["request"]["url"])
            if message.get("id") == self._number:
                if "error" in message:
                    error = message["error"]["message"]
                    kind = NavigationError if error.startswith(_NAVIGATION_ERRORS) else RuntimeError
                    raise kind(f"{method}: {error}")
                result: dict[str, Any] = message["result"]
                return result


def browser() -> str:
    """Return the path of Chromium. Raise Refusal if it is not installed."""
    found = next((path for path in map(shutil.which, _BROWSERS) if path), None)
    if found is None:
        raise Refusal("No Chromium is installed.", "On Debian: apt-get install chromium.", ExitCode.USAGE)
    return found


@contextmanager
def new_page() -> Iterator[Page]:
    """Start a headless browser with a temporary user profile, and yield its page."""
    with tempfile.TemporaryDirectory(prefix="holdfast-browser-", ignore_cleanup_errors=True) as home:
        command = [browser(), *_FLAGS, f"--user-data-dir={home}", "about:blank"]
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            port_file = Path(home) / "DevToolsActivePort"
            eventually(lambda _: _has_written_port(port_file), is_(True), HUNG_S, "the browser never came up")
            page = Page(_debugger_url(int(port_file.read_text().split()[0])))
            try:
                yield page
            finally:
                page.close()
        finally:
            process.terminate()
            process.wait(HUNG_S)


def _has_written_port(port_file: Path) -> bool:
    return port_file.exists() and len(port_file.read_text().split()) > 1


def _debugger_url(port: int) -> str:
    pages = httpx.get(f"http://127.0.0.1:{port}/json/list", timeout=HUNG_S, trust_env=False).json()
    return next(str(page["webSocketDebuggerUrl"]) for page in pages if page["type"] == "page")


def main(arguments: list[str]) -> int:
    if len(arguments) not in (2, 3):
        sys.stderr.write(f"{__doc__}\n")
        return int(ExitCode.USAGE)
    with new_page() as page:
        page.open(Path(arguments[0]), "#/" if len(arguments) == 3 else "", width=1200, height=1500)
        if len(arguments) == 3:
            page.click(arguments[2])
            page.wait_for("!!document.querySelector('iframe')")  # the description, with its chart
        Path(arguments[1]).write_bytes(page.picture())
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except Refusal as refusal:
        sys.stderr.write(f"{refusal}\n")
        sys.exit(int(refusal.exit_code))
