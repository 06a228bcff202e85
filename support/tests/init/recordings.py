"""Entries of a HAR file, and the draft of a recording as data."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import yaml

from holdfast.journeys.drafting.recording import from_curl, from_har
from holdfast.journeys.drafting.writer import DraftedProfile

HOME = "https://till.example.org"
TOKEN = "k8Zq3vN1xR7tB2mW9cL4sD6f"


def entry(
    line: str, status: int = 200, answer: Any = None, *, json_body: Any = None, form: Any = None, **more: Any
) -> Any:
    """Build a HAR entry for a request `line` such as "GET /a", with the response body `answer`.

    `sent` and `got` are the request and response headers. `kind` is Chromium's resource type.
    """
    method, target = line.split()
    is_json = isinstance(answer, dict | list)
    request = {
        "method": method,
        "url": target if "://" in target else HOME + target,
        "headers": _har_headers(more.get("sent")),
    }
    if form is not None:
        request["postData"] = {"mimeType": "application/x-www-form-urlencoded", "text": urlencode(form, doseq=True)}
    elif json_body is not None:
        request["postData"] = {"mimeType": "application/json", "text": json.dumps(json_body)}
    content = {
        "mimeType": "application/json" if is_json else "text/html",
        "text": json.dumps(answer) if is_json else answer,
    }
    kind = more.get("kind", "fetch" if is_json or json_body is not None or method == "DELETE" else "document")
    response = {"status": status, "headers": _har_headers(more.get("got")), "content": content}
    return {"_resourceType": kind, "request": request, "response": response}


def _har_headers(headers: dict[str, str] | None) -> list[dict[str, str]]:
    return [{"name": name, "value": value} for name, value in (headers or {}).items()]


def sanitized(entries: list[Any]) -> list[Any]:
    """Return the entries as Chromium exports them by default: without credential headers or the bodies of pages."""
    entries = json.loads(json.dumps(entries))
    for har_entry in entries:
        for part in (har_entry["request"], har_entry["response"]):
            hidden = ("cookie", "set-cookie", "authorization")
            part["headers"] = [header for header in part["headers"] if header["name"].lower() not in hidden]
        if har_entry["_resourceType"] == "document":
            del har_entry["response"]["content"]["text"]
    return entries


class Draft:
    """The profile that `read` drafts from a recording, parsed, together with the printed output."""

    def __init__(self, read: Callable[[str], DraftedProfile], file: Path, content: str) -> None:
        file.write_text(content, encoding="utf-8", newline="")
        drafted = read(str(file))
        self.text, self.output = drafted.profile, "\n".join([*drafted.messages, *drafted.standalone_messages])
        (self.site,) = yaml.safe_load(self.text)["web"].values()
        self.actions, self.journey = self.site.get("actions", {}), self.site.get("journey")
        uncommented = re.sub(r"(?m)^( {6})# ", r"\1", self.text).replace("# actions:", "actions:")
        (site,) = yaml.safe_load(uncommented)["web"].values()
        self.all_actions = site["actions"]  # including those that are commented out


def draft_from_har(folder: Path, entries: list[Any]) -> Draft:
    """Write these entries to a HAR file in the folder, and draft a profile from it."""
    return Draft(from_har, folder / "till.har", json.dumps({"log": {"entries": entries}}))


def draft_from_curl(folder: Path, commands: str) -> Draft:
    """Write these curl commands to a file in the folder, and draft a profile from it."""
    return Draft(from_curl, folder / "till.sh", commands)
