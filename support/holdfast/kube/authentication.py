"""Finds the current token or certificate of a context, for the `kubernetes` package to load.

The package cannot be left to find them. It reads a token file once. It runs an exec plugin without a timeout, before
every call in a token's last five minutes, and goes on anonymously if that fails. To renew an OIDC token, it asks the
provider without verifying its certificate, unless the kubeconfig names an authority.
"""

from __future__ import annotations

import base64
import json
import math
import os
import re
import subprocess
import sys
import threading
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime
from itertools import pairwise
from pathlib import Path
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.waiting import Deadline
from holdfast.kube.kinds import Json
from holdfast.kube.kubeconfig import Access

RENEWAL = "credential renewal"  # the name of its thread
_TOLD_AFTER_S = 5.0  # a slower plugin is named on stderr, to explain the wait
_WITHIN_S = 60.0  # longest wait for a program: a person may have to confirm in a browser
_GLANCE_S = 1.0  # how often a slow plugin's stderr is forwarded: it may prompt the user
_AGAIN_S = 10.0  # backoff after a useless answer, so that the plugin does not run for every request
_EARLY_S = 60.0  # before a credential expires, its renewal begins in the background
_TOKEN = re.compile("[!-~]+")  # visible ASCII: anything else cannot stand in a header
_SUCCESSORS = {  # of the auth providers that kubectl has removed
    "gcp": ("gke-gcloud-auth-plugin", "Install it, then run `gcloud container clusters get-credentials` again."),
    "azure": ("kubelogin", "Install it, then run `kubelogin convert-kubeconfig`."),
}


@dataclass(frozen=True, slots=True)
class Credential:
    """The credential of one request; empty if the context uses its kubeconfig's certificate or password, or nothing."""

    token: str = field(default="", repr=False)
    certificate: str = ""  # PEM, with its key: from a program
    key: str = field(default="", repr=False)
    ends: float = math.inf  # seconds since 1970


class SignIn:
    """The current credentials of one context. Thread-safe.

    A call in a credential's last minute starts the exec plugin in the background. Calls wait for the plugin only when
    the credential has expired or was rejected. No timer runs, so an idle process starts no plugin and can be forked.
    """

    def __init__(self, access: Access, *, told_after: float = _TOLD_AFTER_S, within: float = _WITHIN_S) -> None:
        self._access, self._told_after, self._within = access, told_after, within
        self._lock = threading.Lock()
        self._token = str(access.user.get("token") or "")  # the last good one
        self._answer: Credential | Refusal | None = None  # of the program
        self._renew_at = math.inf  # seconds since 1970: the next call of the program in the background
        self._not_before = 0.0  # on the monotonic clock: the next call of the program

    @property
    def remedy(self) -> str:
        if "auth-provider" in self._access.user:  # its token is renewed by kubectl, which writes it down
            return f"Let kubectl renew them: kubectl --context {self._access.context} version"
        return "Sign in again or choose another context."

    def credential(self, refused: Credential | None = None) -> Credential:
        """The credential for the next request; `refused` was just rejected. Raises Refusal if there is none."""
        user = self._access.user
        if user.get("tokenFile") or user.get("token"):
            return self._bearer(self._newest_token(user.get("tokenFile")))
        if user.get("username"):
            return Credential()
        if user.get("exec"):
            return self._from_program(refused)
        if user.get("auth-provider"):
            return self._bearer(_token_of(user["auth-provider"], self._access.context))
        return Credential()

    def _bearer(self, token: str) -> Credential:
        if _TOKEN.fullmatch(token):
            return Credential(token)
        sentence = f'The token of the context "{self._access.context}" is cut off or no token at all.'
        raise Refusal(sentence, "Copy it again, on one line.", ExitCode.MISSING_RIGHT)

    def _newest_token(self, file: str | None) -> str:
        """Reads the file for every request: it is rotated without notice, and reading is as cheap as stat."""
        try:
            self._token = (Path(file).read_text(encoding="utf-8") if file else "") or self._token
        except (OSError, UnicodeDecodeError) as error:
            if not self._token:
                sentence = f'The token of the context "{self._access.context}" cannot be read ({error}).'
                raise Refusal(sentence, "Sign in again or choose another context.", ExitCode.MISSING_RIGHT) from error
        return self._token.strip()

    def _from_program(self, refused: Credential | None) -> Credential:
        if current := self._usable(refused):
            if time.time() >= self._renew_at and self._lock.acquire(blocking=False):
                threading.Thread(target=self._renew, name=RENEWAL, daemon=True).start()
            return current
        with self._lock:  # concurrent callers share one answer, also that of a renewal
            if not self._usable(refused) and time.monotonic() >= self._not_before:
                before = self._answer
                self._keep(self._ask())
                new = isinstance(self._answer, Credential) and self._answer != before
                self._not_before = 0.0 if new else time.monotonic() + _AGAIN_S
            if isinstance(self._answer, Credential):
                return self._answer
            assert self._answer is not None
            raise self._answer

    def _usable(self, refused: Credential | None) -> Credential | None:
        answer = self._answer
        return answer if isinstance(answer, Credential) and answer != refused and time.time() < answer.ends else None

    def _renew(self) -> None:
        """Asks the plugin and releases the lock. If the plugin fails, the credential serves until it expires."""
        try:
            answer = self._ask()
            self._keep(answer if isinstance(answer, Credential) else self._answer)
        finally:
            self._lock.release()

    def _keep(self, answer: Credential | Refusal | None) -> None:
        if isinstance(answer, Credential):  # a plugin with a cache repeats itself: ask again after half of what is left
            self._renew_at = max(answer.ends - _EARLY_S, (time.time() + answer.ends) / 2)
        self._answer = answer

    def _ask(self) -> Credential | Refusal:
        try:
            return ask(self._access, self._told_after, self._within)
        except Refusal as refusal:
            return refusal


def ask(access: Access, told_after: float, within: float) -> Credential:
    """Runs a context's exec credential plugin. Raises Refusal with its last output line if it fails."""
    program = access.user["exec"]
    words = [str(program.get("command")), *map(str, program.get("args") or [])]
    name, context = _called(words), f'the context "{access.context}"'
    try:
        done = _run(words, _environment(access), f"waiting for `{name}` to sign in to {context}", told_after, within)
    except OSError as error:
        why = "is not installed" if isinstance(error, FileNotFoundError) else f"cannot be started ({error.strerror})"
        remedy = " ".join(str(program.get("installHint") or "Install it, or choose another context.").split())
        sentence = f"The program {words[0]}, which signs in to {context}, {why}."
        raise Refusal(sentence, remedy, ExitCode.MISSING_RIGHT) from error
    except subprocess.TimeoutExpired as late:
        sentence = f"`{name}` did not sign in to {context} within {within:g} s."
        raise Refusal(sentence, "Run it by hand to see what it waits for.", ExitCode.MISSING_RIGHT) from late
    if done.returncode:
        lines = (done.stdout + b"\n" + done.stderr).decode(errors="replace").split("\n")
        last = next((line.strip() for line in reversed(lines) if line.strip()), f"exit code {done.returncode}")
        sentence = f"`{name}` could not sign in to {context}: {last.rstrip('.')}."
        raise Refusal(sentence, "Sign in again or choose another context.", ExitCode.MISSING_RIGHT)
    try:
        return _credential_in(json.loads(done.stdout)["status"])
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        sentence = f"`{name}` answered with something else than credentials for {context}."
        raise Refusal(sentence, "Run it by hand to see its answer.", ExitCode.MISSING_RIGHT) from error


def _run(
    words: Sequence[str], environment: dict[str, str], waiting: str, told_after: float, within: float
) -> subprocess.CompletedProcess[bytes]:
    """Runs the plugin, forwarding its stderr while it is slow: it may prompt the user."""
    stdin = None if _at_terminal() else subprocess.DEVNULL
    pipe, shown, told = subprocess.PIPE, 0, False
    deadline, patience = Deadline(within), Deadline(told_after)
    with subprocess.Popen(words, stdin=stdin, stdout=pipe, stderr=pipe, env=environment) as process:
        while True:
            try:
                out, err = process.communicate(timeout=deadline.left(at_most=_GLANCE_S))
                return subprocess.CompletedProcess(words, process.returncode, out, err)
            except subprocess.TimeoutExpired as late:
                said = late.stderr or b""
                show(said[shown:].decode(errors="replace"))
                shown = len(said)
                if deadline.over:
                    process.kill()
                    raise
                if patience.over and not told:
                    show(f"{waiting}\n")
                    told = True
            except BaseException:  # Ctrl-C: leaving the block waits for the program's end
                process.kill()
                raise


def _environment(access: Access) -> dict[str, str]:
    program = access.user["exec"]
    spec: Json = {"interactive": _at_terminal()}
    if program.get("provideClusterInfo"):
        cluster = {key: value for key, value in access.cluster.items() if key != "extensions"}
        if authority := cluster.pop("certificate-authority", None):
            cluster.setdefault("certificate-authority-data", base64.b64encode(Path(authority).read_bytes()).decode())
        for extension in access.cluster.get("extensions") or []:
            if extension["name"] == "client.authentication.k8s.io/exec":  # the part that is meant for the program
                cluster["config"] = extension["extension"]
        spec["cluster"] = cluster
    told = {"apiVersion": program.get("apiVersion"), "kind": "ExecCredential", "spec": spec}
    own = {str(one["name"]): str(one["value"]) for one in program.get("env") or []}
    return {**os.environ, **own, "KUBERNETES_EXEC_INFO": json.dumps(told)}


def _at_terminal() -> bool:
    """Whether a plugin may prompt: in a background job the terminal would stop it."""
    try:
        return os.tcgetpgrp(0) == os.getpgrp()
    except OSError:  # standard input is no terminal
        return False


def show(text: str) -> None:
    """Writes to the real stderr."""
    if text and sys.__stderr__:  # not sys.stderr, which behave keeps for the report
        sys.__stderr__.write(text)
        sys.__stderr__.flush()


def _called(words: Sequence[str]) -> str:
    """A command without its options, which may hold secrets: "aws eks get-token"."""
    values = [before.startswith("-") and "=" not in before for before, _ in pairwise(words)]
    plain = [word for word, value in zip(words[1:], values, strict=True) if not (value or word.startswith("-"))]
    return " ".join([Path(words[0]).name, *plain])


def _credential_in(status: Any) -> Credential:
    token = status.get("token")
    certificate, key = status.get("clientCertificateData") or "", status.get("clientKeyData") or ""
    if not (token and _TOKEN.fullmatch(token)) and not (certificate and key):
        raise ValueError("neither a token nor a certificate with its key")
    end = status.get("expirationTimestamp")
    ends = datetime.fromisoformat(end).timestamp() if end else math.inf
    return Credential(token or "", certificate, key, ends)


def _token_of(provider: Json, context: str) -> str:
    """The OIDC token; raises Refusal for the auth providers that kubectl has removed."""
    name = str(provider.get("name"))
    if name == "oidc":
        return str((provider.get("config") or {}).get("id-token") or "")
    successor, remedy = _SUCCESSORS.get(name, ("a program (exec)", "Take the kubeconfig from your provider again."))
    sentence = f'The context "{context}" signs in by "{name}", which Kubernetes has replaced by {successor}.'
    raise Refusal(sentence, remedy, ExitCode.MISSING_RIGHT)
