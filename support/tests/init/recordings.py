"""Entries of a HAR file, and the draft of a recording as data."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import yaml

from holdfast.journeys.drafting.recording import from_curl, from_har
from holdfast.journeys.drafting.writer import Drafted

HOME = "https://till.example.org"
TOKEN = "k8Zq3vN1xR7tB2mW9cL4sD6f"


def entry(
    line: str, status: int = 200, answer: Any = None, *, json_body: Any = None, form: Any = None, **more: Any
) -> Any:
    """`sent` and `got` are headers; `kind` is Chromium's type of the resource."""
    method, target = line.split()
    is_json = isinstance(answer, dict | list)
    request = {
        "method": method,
        "url": target if "://" in target else HOME + target,
        "headers": _named(more.get("sent")),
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
    response = {"status": status, "headers": _named(more.get("got")), "content": content}
    return {"_resourceType": kind, "request": request, "response": response}


def _named(headers: dict[str, str] | None) -> list[dict[str, str]]:
    return [{"name": name, "value": value} for name, value in (headers or {}).items()]


def sanitized(entries: list[Any]) -> list[Any]:
    """As Chromium exports by default, and without the pages that were left."""
    entries = json.loads(json.dumps(entries))
    for one in entries:
        for part in (one["request"], one["response"]):
            hidden = ("cookie", "set-cookie", "authorization")
            part["headers"] = [header for header in part["headers"] if header["name"].lower() not in hidden]
        if one["_resourceType"] == "document":
            del one["response"]["content"]["text"]
    return entries


class Draft:
    def __init__(self, read: Callable[[str], Drafted], file: Path, content: str) -> None:
        file.write_text(content, encoding="utf-8", newline="")
        drafted = read(str(file))
        self.text, self.told = drafted.profile, "\n".join([*drafted.lines, *drafted.unjoined])
        (self.site,) = yaml.safe_load(self.text)["web"].values()
        self.actions, self.journey = self.site["actions"], self.site.get("journey")


def of_har(folder: Path, entries: list[Any]) -> Draft:
    return Draft(from_har, folder / "till.har", json.dumps({"log": {"entries": entries}}))


def of_curl(folder: Path, commands: str) -> Draft:
    return Draft(from_curl, folder / "till.sh", commands)
