"""Gets the current token or client certificate of a kubeconfig context, for the `kubernetes` package to use.

The package's own handling is not good enough. It reads a token file only once. It runs an exec plugin without a
timeout, before every call in a token's last five minutes, and continues anonymously if that fails. It renews an OIDC
token without verifying the provider's certificate, unless the kubeconfig names a CA.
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
from dataclasses import dataclass, field, replace
from datetime import datetime
from itertools import pairwise
from pathlib import Path
from typing import Any

import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.waiting import Deadline
from holdfast.kube.kinds import Json
lazy from holdfast.kube import oidc, proxies
lazy from holdfast.kube.kubeconfig import KubeContext

RENEWAL_THREAD = "credential renewal"  # the name of its thread
_ANNOUNCE_AFTER_S = 5.0  # a slower plugin is named on stderr, to explain the wait
_PLUGIN_TIMEOUT_S = 60.0  # long, because a person may have to confirm in a browser
_STDERR_POLL_S = 1.0  # how often a slow plugin's stderr is forwarded: it may prompt the user
_RETRY_DELAY_S = 10.0  # after a failure or an unchanged result, so that the plugin does not run for every request
_RENEWAL_MARGIN_S = 60.0  # background renewal begins this long before a credential expires
_TOKEN = re.compile("[!-~]+")  # visible ASCII: anything else is invalid in a header
_SUCCESSORS = {  # of the auth providers that kubectl has removed
    "gcp": ("gke-gcloud-auth-plugin", "Install it, then run `gcloud container clusters get-credentials` again."),
    "azure": ("kubelogin", "Install it, then run `kubelogin convert-kubeconfig`."),
}


@dataclass(frozen=True, slots=True)
class Credential:
    """The credential of one request; empty if the context uses its kubeconfig's certificate, or nothing."""

    token: str = field(default="", repr=False)
    certificate: str = ""  # PEM, from an exec plugin
    key: str = field(default="", repr=False)
    expires_at: float = math.inf  # Unix time
    login: str = field(default="", repr=False)  # "user:password", for basic authentication


class CredentialProvider:
    """The current credentials of one context. Thread-safe.

    A call in a credential's last minute starts the exec plugin in the background. Calls wait for the plugin only when
    the credential has expired or was rejected. No timer runs, so an idle process starts no plugin and can be forked.
    """

    def __init__(
        self, kube_context: KubeContext, *, announce_after: float = _ANNOUNCE_AFTER_S, within: float = _PLUGIN_TIMEOUT_S
    ) -> None:
        self._kube_context = kube_context
        self._announce_after = announce_after
        self._timeout = within
        self._lock = threading.Lock()
        self._token = str(kube_context.user.get("token") or "")  # the last good one
        self._plugin_result: Credential | Refusal | None = None
        self._renew_at = math.inf  # Unix time of the next background renewal
        self._not_before = 0.0  # monotonic time before which the plugin is not run again

    @property
    def remedy(self) -> str:
        """The advice to show when the API server rejects this context's credentials."""
        if "auth-provider" in self._kube_context.user:  # kubectl renews this token and saves it in the kubeconfig
            return f"Let kubectl renew them: kubectl --context {self._kube_context.context} version"
        return "Sign in again or choose another context."

    def credential(self, refused: Credential | None = None) -> Credential:
        """Return the credential for the next request, or raise Refusal. `refused` is one that was just rejected."""
        user, cluster = self._kube_context.user, self._kube_context.cluster
        may_leave_this_host = not self._kube_context.is_on_this_host or cluster.get(proxies.KUBECONFIG_KEY)
        if cluster["server"].startswith("http:") and may_leave_this_host:
            return Credential()  # like kubectl, send no secret over the network unencrypted
        if user.get("tokenFile") or user.get("token"):
            return self._bearer_credential(self._newest_token(user.get("tokenFile")))
        if user.get("username"):
            return Credential(login=f"{user['username']}:{user.get('password') or ''}")
        has_certificate = user.get("client-certificate") or user.get("client-certificate-data")
        if user.get("auth-provider") or (user.get("exec") and not has_certificate):
            return self._plugin_credential(refused)
        return Credential()

    def _bearer_credential(self, token: str) -> Credential:
        """Return a credential for a bearer token. Raises Refusal if the token is empty or has invalid characters."""
        if _TOKEN.fullmatch(token):
            return Credential(token)
        message = f'The token of the context "{self._kube_context.context}" is empty or has invalid characters.'
        raise Refusal(message, "Copy it again, on one line.", ExitCode.MISSING_RIGHT)

    def _newest_token(self, file: str | None) -> str:
        """Return the token from the file, or else the last good one.

        The file is read for every request, because it is rotated without notice and reading is as cheap as stat.
        """
        try:
            self._token = (Path(file).read_text(encoding="utf-8") if file else "") or self._token
        except (OSError, UnicodeDecodeError) as error:
            if not self._token:
                message = f'The token of the context "{self._kube_context.context}" cannot be read ({error}).'
                raise Refusal(message, "Sign in again or choose another context.", ExitCode.MISSING_RIGHT) from error
        return self._token.strip()

    def _plugin_credential(self, refused: Credential | None) -> Credential:
        """Return the exec plugin's credential, running the plugin if the cached one has expired or was rejected."""
        if current := self._cached_credential(refused):
            if time.time() >= self._renew_at and self._lock.acquire(blocking=False):
                threading.Thread(target=self._renew, name=RENEWAL_THREAD, daemon=True).start()
            return current
        with self._lock:  # concurrent callers share one plugin run, including a background renewal
            if not self._cached_credential(refused) and time.monotonic() >= self._not_before:
                previous = self._plugin_result
                self._cache_result(self._try_plugin())
                renewed = isinstance(self._plugin_result, Credential) and self._plugin_result != previous
                self._not_before = 0.0 if renewed else time.monotonic() + _RETRY_DELAY_S
            if isinstance(self._plugin_result, Credential):
                return self._plugin_result
            assert self._plugin_result is not None
            raise self._plugin_result

    def _cached_credential(self, refused: Credential | None) -> Credential | None:
        """Return the cached credential, or None if there is none, it has expired, or it is the rejected one."""
        result = self._plugin_result
        if isinstance(result, Credential) and result != refused and time.time() < result.expires_at:
            return result
        return None

    def _renew(self) -> None:
        """Run the exec plugin, then release the lock. If it fails, the old credential is used until it expires."""
        try:
            result = self._try_plugin()
            self._cache_result(result if isinstance(result, Credential) else self._plugin_result)
        finally:
            self._lock.release()

    def _cache_result(self, result: Credential | Refusal | None) -> None:
        """Store the exec plugin's credential or error, and schedule the credential's renewal."""
        if isinstance(result, Credential):  # a plugin may return its cached token: retry after half the remaining time
            self._renew_at = max(result.expires_at - _RENEWAL_MARGIN_S, (time.time() + result.expires_at) / 2)
        self._plugin_result = result

    def _try_plugin(self) -> Credential | Refusal:
        """Run the exec plugin or the auth provider, and return its credential or the error."""
        try:
            if provider := self._kube_context.user.get("auth-provider"):
                _require_oidc(str(provider.get("name")), self._kube_context.context)
                token = oidc.current_token(self._kube_context, self._timeout)
                return replace(self._bearer_credential(token), expires_at=oidc.expiry_of(token))
            return run_exec_plugin(self._kube_context, self._announce_after, self._timeout)
        except Refusal as refusal:
            return refusal


def run_exec_plugin(kube_context: KubeContext, announce_after: float, within: float) -> Credential:
    """Run a context's exec credential plugin, with a timeout of `within` seconds. Raises Refusal if it fails.

    After `announce_after` seconds, a line on stderr tells the user what holdfast is waiting for.
    """
    plugin = kube_context.user["exec"]
    argv = [str(plugin.get("command")), *map(str, plugin.get("args") or [])]
    name, context = _command_without_options(argv), f'the context "{kube_context.context}"'
    waiting_message = f"waiting for `{name}` to sign in to {context}"
    try:
        process = _run_plugin_process(argv, kube_context, waiting_message, announce_after, within)
    except OSError as error:
        problem = (
            "is not installed" if isinstance(error, FileNotFoundError) else f"cannot be started ({error.strerror})"
        )
        remedy = " ".join(str(plugin.get("installHint") or "Install it, or choose another context.").split())
        message = f"The program {argv[0]}, which signs in to {context}, {problem}."
        raise Refusal(message, remedy, ExitCode.MISSING_RIGHT) from error
    except subprocess.TimeoutExpired as timeout_error:
        message = f"`{name}` did not sign in to {context} within {within:g} s."
        raise Refusal(message, "Run it by hand to see what it waits for.", ExitCode.MISSING_RIGHT) from timeout_error
    if process.returncode:
        lines = (process.stdout + b"\n" + process.stderr).decode(errors="replace").split("\n")
        last = next((line.strip() for line in reversed(lines) if line.strip()), f"exit code {process.returncode}")
        message = f"`{name}` could not sign in to {context}: {last.rstrip('.')}."
        raise Refusal(message, "Sign in again or choose another context.", ExitCode.MISSING_RIGHT)
    try:
        return _parse_exec_credential(_parse_plugin_output(process.stdout)["status"])
    except (yaml.YAMLError, ValueError, KeyError, TypeError, AttributeError) as error:
        message = f"`{name}` did not return valid credentials for {context}."
        raise Refusal(message, "Run it by hand to see its output.", ExitCode.MISSING_RIGHT) from error


def _run_plugin_process(
    argv: Sequence[str], kube_context: KubeContext, waiting_message: str, announce_after: float, within: float
) -> subprocess.CompletedProcess[bytes]:
    """Run an exec plugin's process. While it is running, forward its stderr, because it may prompt the user."""
    environment = _plugin_environment(kube_context)
    stdin = None if _is_interactive(kube_context.user["exec"]) else subprocess.DEVNULL
    pipe = subprocess.PIPE
    forwarded_bytes = 0
    announced = False
    deadline, announce_at = Deadline(within), Deadline(announce_after)
    with subprocess.Popen(argv, stdin=stdin, stdout=pipe, stderr=pipe, env=environment) as process:
        while True:
            exit_code = process.poll()
            try:
                out, err = process.communicate(timeout=deadline.left(at_most=_STDERR_POLL_S))
                return subprocess.CompletedProcess(argv, process.returncode, out, err)
            except subprocess.TimeoutExpired as timeout_error:
                stderr_so_far = timeout_error.stderr or b""
                # A program that the plugin has started, such as a browser, may keep the pipes open.
                if exit_code is not None:
                    return subprocess.CompletedProcess(argv, exit_code, timeout_error.stdout or b"", stderr_so_far)
                write_to_real_stderr(stderr_so_far[forwarded_bytes:].decode(errors="replace"))
                forwarded_bytes = len(stderr_so_far)
                if deadline.over:
                    process.kill()
                    raise
                if announce_at.over and not announced:
                    write_to_real_stderr(f"{waiting_message}\n")
                    announced = True
            except BaseException:  # Ctrl-C: leaving the block waits for the program's end
                process.kill()
                raise


def _plugin_environment(kube_context: KubeContext) -> dict[str, str]:
    """Return the environment variables for a context's exec plugin, including KUBERNETES_EXEC_INFO."""
    plugin = kube_context.user["exec"]
    spec: Json = {"interactive": _is_interactive(plugin)}
    if plugin.get("provideClusterInfo"):
        cluster = {key: value for key, value in kube_context.cluster.items() if key != "extensions"}
        if authority := cluster.pop("certificate-authority", None):
            cluster.setdefault("certificate-authority-data", base64.b64encode(Path(authority).read_bytes()).decode())
        for extension in kube_context.cluster.get("extensions") or []:
            if extension["name"] == "client.authentication.k8s.io/exec":  # the part that is meant for the program
                cluster["config"] = extension["extension"]
        spec["cluster"] = cluster
    exec_info = {"apiVersion": plugin.get("apiVersion"), "kind": "ExecCredential", "spec": spec}
    plugin_variables = {str(variable["name"]): str(variable.get("value") or "") for variable in plugin.get("env") or []}
    return {**os.environ, **plugin_variables, "KUBERNETES_EXEC_INFO": json.dumps(exec_info)}


def _is_interactive(plugin: Json) -> bool:
    """Return whether a plugin may prompt the user, which is possible only in a terminal's foreground process."""
    if plugin.get("interactiveMode") == "Never":
        return False
    try:
        return os.tcgetpgrp(0) == os.getpgrp()
    except OSError:  # standard input is no terminal
        return False


def write_to_real_stderr(text: str) -> None:
    """Write to the real stderr, bypassing behave's output capture."""
    if text and sys.__stderr__:  # not sys.stderr, which behave keeps for the report
        sys.__stderr__.write(text)
        sys.__stderr__.flush()


def _command_without_options(argv: Sequence[str]) -> str:
    """Return a command for messages, such as "aws eks get-token". Its options are left out: they may hold secrets."""
    parts = [Path(argv[0]).name]
    for previous, argument in pairwise(argv):
        is_option_value = previous.startswith("-") and "=" not in previous
        if not is_option_value and not argument.startswith("-"):
            parts.append(argument)
    return " ".join(parts)


def _parse_plugin_output(output: bytes) -> Any:
    """Parse JSON, or else YAML, which kubectl accepts too."""
    try:
        return json.loads(output)
    except ValueError:
        return yaml.load(output, yaml.BaseLoader)  # noqa: S506 - this loader makes only text, lists and dicts


def _parse_exec_credential(status: Any) -> Credential:
    """Return the credential in an ExecCredential's `status`. Raises ValueError if it has none."""
    token = status.get("token")
    certificate, key = status.get("clientCertificateData") or "", status.get("clientKeyData") or ""
    if not (token and _TOKEN.fullmatch(token)) and not (certificate and key):
        raise ValueError("neither a token nor a certificate with its key")
    expiry = status.get("expirationTimestamp")
    expires_at = datetime.fromisoformat(expiry).timestamp() if expiry else math.inf
    return Credential(token or "", certificate, key, expires_at)


def _require_oidc(name: str, context: str) -> None:
    """Raise Refusal for the auth providers that kubectl has removed, which are all but `oidc`."""
    if name == "oidc":
        return
    successor, remedy = _SUCCESSORS.get(name, ("an exec plugin", "Get a new kubeconfig from your provider."))
    message = f'The context "{context}" uses the auth provider "{name}", which Kubernetes has replaced by {successor}.'
    raise Refusal(message, remedy, ExitCode.MISSING_RIGHT)
